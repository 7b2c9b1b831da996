// A history in which half of the nodes, or all, run an earlier release.

import { DisgoverError } from '../../../src/index.ts';
import { SeededRandom } from '../../../src/testing/seeded-random.ts';
import { type Build, current } from '../../histories/finds/build.ts';
import type { FindHistory } from '../../histories/finds/history.ts';
import { FindScene } from '../../histories/finds/scene.ts';
import type { Machine, Place } from '../../histories/finds/timeline.ts';
import type { Print } from '../../histories/scene.ts';

export type Network = 'released' | 'mixed';
/** The nodes that run the release in both networks, and those that are new in the mixed one. */
export type Half = 'kept' | 'upgraded';

export class MixedScene extends FindScene {
  /** Every wrong answer. `failures` has only the first of each kind. */
  readonly wrong: { readonly kind: string; readonly half: Half }[] = [];
  /** A result that rests on a node of the release may be 30 s old. */
  override readonly hasNotices = false;
  readonly #released: Build;
  readonly #network: Network;

  constructor(history: FindHistory, released: Build, network: Network, print?: Print) {
    super(history, print);
    this.#released = released;
    this.#network = network;
  }

  override buildOf(place: Place): Build {
    return this.#network === 'mixed' && this.#halfOf(place) === 'upgraded' ? current : this.#released;
  }

  protected override onStarted(machine: Machine): void {
    if (this.buildOf(machine) === current) this.note(machine, 'is new');
    else this.#adapt(machine);
  }

  override fail(kind: string, machine: Machine | undefined, text: string): void {
    this.wrong.push({ kind, half: machine === undefined ? 'kept' : this.#halfOf(machine) });
    super.fail(kind, machine, text);
  }

  /** One of each two slots. The choice is random, because odd slots have another transport. */
  #halfOf({ slot }: Place): Half {
    const kept = new SeededRandom(1_000 * this.history.seed + (slot >> 1)).integer(2);
    return slot % 2 === kept ? 'kept' : 'upgraded';
  }

  /** The release has another class of errors. */
  #adapt({ node }: Machine): void {
    for (const name of ['find', 'register', 'unregister', 'claim', 'ping'] as const) {
      const call = (node[name] as (...given: unknown[]) => Promise<unknown>).bind(node);
      Object.assign(node, { [name]: (...given: unknown[]) => call(...given).catch(asOurs) });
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
