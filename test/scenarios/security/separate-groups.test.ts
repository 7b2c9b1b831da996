// @slow

import { expect } from 'chai';
import { idOf } from '../../support/ids.ts';
import { ID_OF_KEY, SimulatedGroup, type StartOptions } from '../../support/simulated-group.ts';
import { sized } from '../../support/size.ts';
import { A, B } from './secrets.ts';

interface Side {
  readonly name: string;
  readonly options: StartOptions;
}

const CHURN_MINUTES = sized(2, 5);
const NODES = sized(4, 6);
const ENTITIES = sized(12, 40);

/** Two groups that are told of each other's nodes as seeds, and share an address where first one, then the other listens. */
class TwoGroups {
  readonly nodes: SimulatedGroup;
  readonly sides: readonly [Side, Side];
  /** The names of hosts of a side that run now. */
  readonly running: readonly [Set<string>, Set<string>] = [new Set(), new Set()];
  /** Ids of all nodes and entities that were ever of a side. */
  readonly ids: readonly [Set<string>, Set<string>] = [new Set(), new Set()];
  readonly refused = new Map<string, number>();
  readonly faults: string[] = [];
  found = 0;
  #started = 0;
  #registered = 0;

  constructor(seed: number, sides: readonly [Side, Side]) {
    this.nodes = new SimulatedGroup(seed, ID_OF_KEY, { latencyMs: { min: 5, max: 50 } });
    this.sides = sides;
  }

  get runtime() {
    return this.nodes.runtime;
  }

  async start(side: 0 | 1, host = `${this.sides[side].name}-${this.#started++}`): Promise<void> {
    const node = await this.nodes.start(host, this.seeds(), this.sides[side].options);
    node.on('refused', ({ code }) => this.refused.set(code, (this.refused.get(code) ?? 0) + 1));
    this.running[side].add(host);
    this.ids[side].add(node.id);
  }

  /** The shared address, and nodes of both. */
  seeds(): string[] {
    return ['shared', ...this.running.flatMap((hosts) => [...hosts].slice(0, 3))];
  }

  async stop(side: 0 | 1, host: string): Promise<void> {
    this.running[side].delete(host);
    if (this.runtime.random() < 0.5) this.nodes.kill(host);
    else await this.nodes.take(host).close();
  }

  any(side: 0 | 1): string {
    const hosts = [...this.running[side]];
    return hosts[this.runtime.integer(hosts.length)] as string;
  }

  /** Something happens to a side. */
  async step(side: 0 | 1): Promise<void> {
    const chance = this.runtime.random();
    if (chance < 0.15 && this.running[side].size < NODES + 2) await this.start(side);
    else if (chance < 0.3 && this.running[side].size > NODES - 2) await this.stop(side, this.any(side));
    else if (chance < 0.6) {
      // Ids that both sides use, now and then.
      const id = idOf(`entity ${this.#registered++ % ENTITIES}`);
      await this.nodes.get(this.any(side)).register({ id, data: side });
    } else {
      await this.find(side, this.any(side), idOf(`entity ${this.runtime.integer(ENTITIES)}`));
      const [other] = [...this.ids[(1 - side) as 0 | 1]].slice(-1);
      await this.find(side, this.any(side), other as string);
    }
  }

  /** Each find returns a contact of the asking side. */
  async find(side: 0 | 1, host: string, id: string): Promise<void> {
    try {
      const found = await this.nodes.get(host).find(id);
      if (found === undefined) return;
      this.found++;
      if (found.data !== side && !this.ids[side].has(found.id)) this.faults.push(`${host} found ${id}`);
    } catch (fault) {
      if (!['ERR_NO_NODES', 'ERR_LOOKUP_TIMEOUT'].includes((fault as { code: string }).code)) throw fault;
    }
  }

  /** Looks through all that every node knows. */
  check(): void {
    for (const side of [0, 1] as const) {
      for (const host of this.running[side]) {
        for (const { id } of this.nodes.get(host).snapshot().nodes)
          if (!this.ids[side].has(id)) this.faults.push(`${host} knows ${id}`);
      }
    }
  }

  /** Churn may have taken most hosts, so each node that runs registers an id, which the other side uses too. */
  async registerAtAll(): Promise<void> {
    for (const side of [0, 1] as const)
      for (const [i, host] of [...this.running[side]].entries())
        await this.nodes
          .get(host)
          .register({ id: idOf(`entity ${i}`), data: side })
          // All seeds of its own side may have gone.
          .catch((fault) => expect(fault.code).to.equal('ERR_UNCONFIRMED'));
  }

  /** Asks every node for every id there was: what it holds and has cached answers, too. */
  async findAll(): Promise<void> {
    for (const side of [0, 1] as const) {
      for (const host of this.running[side]) {
        for (const id of this.ids[(1 - side) as 0 | 1]) await this.find(side, host, id);
        for (let i = 0; i < ENTITIES; i++) await this.find(side, host, idOf(`entity ${i}`));
      }
    }
  }
}

describe('two groups that meet at one seed address', () => {
  const pairs: readonly [string, readonly [Side, Side], readonly string[]][] = [
    [
      'of different names',
      [
        { name: 'red', options: { group: 'red' } },
        { name: 'blue', options: { group: 'blue' } },
      ],
      ['GROUP_MISMATCH'],
    ],
    [
      'of one name and different secrets',
      [
        { name: 'red', options: { secret: A } },
        { name: 'blue', options: { secret: B } },
      ],
      ['BAD_SECRET'],
    ],
    [
      'of one name, one with a secret and one without',
      [
        { name: 'red', options: { secret: A } },
        { name: 'blue', options: {} },
      ],
      ['BAD_SECRET'],
    ],
  ];
  for (const [what, sides, codes] of pairs) {
    it(`stay apart through ${CHURN_MINUTES} minutes of churn: ${what}`, async () => {
      const groups = new TwoGroups(7, sides);
      const { nodes, runtime, faults } = groups;
      await nodes.run(async () => {
        await groups.start(0, 'shared');
        for (let i = 0; i < NODES; i++) for (const side of [0, 1] as const) await groups.start(side);
        let owner: 0 | 1 = 0;
        for (const endMs = runtime.now() + CHURN_MINUTES * 60_000; runtime.now() < endMs;) {
          await runtime.sleep(sized(3_000, 1_000) + runtime.integer(2_000));
          for (const side of [0, 1] as const) await groups.step(side);
          groups.check();
          // Every minute the shared address has another owner.
          const now: 0 | 1 = Math.floor((endMs - runtime.now()) / 60_000) % 2 === 0 ? 0 : 1;
          if (now !== owner) {
            if (groups.running[owner].has('shared')) await groups.stop(owner, 'shared');
            await groups.start(now, 'shared');
            owner = now;
          }
        }
        await groups.registerAtAll();
        await groups.findAll();
        groups.check();
      });
      expect(faults).to.deep.equal([]);
      expect(groups.found).to.be.greaterThan(sized(15, 100));
      expect([...groups.refused.keys()]).to.include.members([...codes]);
    });
  }
});
