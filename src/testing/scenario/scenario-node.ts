// A node of a scenario. The object stays the same across restarts.

import type { Disgover } from '../../node/disgover.js';

export interface ScenarioNode {
  readonly index: number;
  /** Also the name of its host. */
  readonly name: string;
  /** The id that it has, or had when it was last up. */
  readonly id: string;
  /** Undefined while it is down, or starting. */
  readonly node: Disgover | undefined;
  readonly isUp: boolean;
  /** How often it was started. */
  readonly starts: number;
  /** The ids of the entities that it hosts. They are registered again after each restart. */
  readonly entities: ReadonlySet<string>;
}
