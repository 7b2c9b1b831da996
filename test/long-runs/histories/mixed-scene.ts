// A history in which half of the nodes, or all, run an earlier release.

import { DisgoverError } from '../../../src/index.js';
import { SeededRandom } from '../../../src/testing/seeded-random.js';
import { type Build, current } from '../../histories/finds/build.js';
import { type Asked, find } from '../../histories/finds/checks.js';
import type { FindHistory } from '../../histories/finds/history.js';
import { FindScene } from '../../histories/finds/scene.js';
import type { Machine, Place } from '../../histories/finds/timeline.js';
import type { Print } from '../../histories/scene.js';

export type Network = 'released' | 'mixed';
/** The nodes that run the release in both networks, and those that are new in the mixed one. */
export type Half = 'kept' | 'upgraded';

export class MixedScene extends FindScene {
  /** Every wrong answer. `failures` has only the first of each kind. */
  readonly wrong: { readonly kind: string; readonly half: Half }[] = [];
  readonly #released: Build;
  readonly #network: Network;
  /** `alive` and `maxAgeMs` came in 0.4.0, together with claims. */
  readonly #lacksAlive: boolean;

  constructor(history: FindHistory, released: Build, network: Network, print?: Print) {
    super(history, print);
    this.#released = released;
    this.#network = network;
    this.#lacksAlive = !('claim' in released.Disgover.prototype);
  }

  override buildOf(place: Place): Build {
    return this.#network === 'mixed' && this.#halfOf(place) === 'upgraded' ? current : this.#released;
  }

  protected override onStarted(machine: Machine): void {
    if (this.buildOf(machine) === current) this.note(machine, 'is new');
    else this.#adapt(machine);
  }

  override fail(kind: string, machine: Machine | undefined, text: string): void {
    const isReleased = machine !== undefined && this.buildOf(machine) !== current;
    // The release tries arbiters on invented contacts, which is no answer.
    if (isReleased && kind === 'invented contact') return;
    // Such a find was judged without its options.
    if (isReleased && this.#lacksAlive && /^find \w+ \{"(alive|maxAgeMs)"/.test(text)) return;
    // Up to 0.8, a member answers from its list alone unless the find is `fresh`.
    const readsList = isReleased && this.isMember(machine) && /^find \w+ \{(?!"fresh")/.test(text);
    if (readsList && this.kit.rule === 'set' && /^set (lacks|has lost)/.test(kind)) return;
    // Up to 0.8, a reader does not remember the sets that it has read.
    if (isReleased && kind === 'set shrinks') return;
    this.wrong.push({ kind, half: machine === undefined ? 'kept' : this.#halfOf(machine) });
    super.fail(kind, machine, text);
  }

  /** One of each two slots. The choice is random, because odd slots have another transport. */
  #halfOf({ slot }: Place): Half {
    const kept = new SeededRandom(1_000 * this.history.seed + (slot >> 1)).integer(2);
    return slot % 2 === kept ? 'kept' : 'upgraded';
  }

  /** The release has another class of errors, and may lack `alive` and `maxAgeMs`. */
  #adapt(machine: Machine): void {
    const { node } = machine;
    for (const name of ['find', 'register', 'unregister', 'ping'] as const) {
      const call = (node[name] as (...given: unknown[]) => Promise<unknown>).bind(node);
      const adapted = (target: { name: string }, asked?: Asked) =>
        this.#lacksAlive && (asked?.alive || asked?.maxAgeMs)
          ? find(this, machine, target.name, {})
          : call(target, asked).catch(asOurs);
      Object.assign(node, { [name]: adapted });
    }
  }
}

function asOurs(error: DisgoverError): never {
  if (error.name !== 'DisgoverError') throw error;
  throw Object.create(DisgoverError.prototype, {
    code: { value: error.code },
    message: { value: error.message },
  });
}
