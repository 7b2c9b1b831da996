import { expect } from 'chai';
import { type Absence, type Claim, type Host, positionOf } from './facts.js';
import { Model } from './model.js';

/** Eight settled hosts, in the order of their distance to the name. The first three are its holders. */
class Group {
  now = 0;
  readonly model = new Model({ k: 20, replicas: 3, hasSkew: false }, ['cart'], () => this.now);
  readonly owner: Claim;

  constructor(terms: Pick<Claim, 'leaseMs'> = {}) {
    for (let slot = 0; slot < 8; slot++) {
      const position = positionOf('cart') ^ BigInt(slot + 1);
      const times = { beganAt: 0, startedAt: 0, stoppedAt: Infinity };
      this.model.hosts.push({
        slot,
        position,
        isClientOnly: false,
        absences: [],
        hasCrashed: false,
        ...times,
      });
    }
    this.model.onChange();
    this.now = 100_000;
    this.owner = this.win(6, terms);
    this.now += 10_000;
  }

  host(slot: number): Host {
    return this.model.hosts[slot] as Host;
  }

  win(slot: number, terms = {}): Claim {
    const times = { calledAt: this.now, wonAt: this.now, endedAt: Infinity };
    const holders = { copies: 3, lostHolders: new Set<Host>() };
    const claim = { name: 'cart', value: slot, host: this.host(slot), ...terms, ...times, ...holders };
    this.model.add(claim);
    return claim;
  }

  stop(slots: number[], hasCrashed: boolean): void {
    for (const slot of slots) Object.assign(this.host(slot), { stoppedAt: this.now, hasCrashed });
    this.model.onChange();
  }

  /** The owner has been absent for `ms`, and still is. */
  absent(type: Absence['type'], ms: number): Absence {
    const absence = { type, from: this.now, to: Infinity };
    this.owner.host.absences.push(absence);
    this.model.onAbsence();
    this.now += ms;
    return absence;
  }

  judgeRival(): string | undefined {
    return this.model.judgeWin(this.win(7))?.broken;
  }
}

describe('the model of owners', () => {
  const cases: [
    title: string,
    leaseMs: number | undefined,
    happen: (group: Group) => unknown,
    isWrong: boolean,
  ][] = [
    ['all holders have closed', undefined, (group) => group.stop([0, 1, 2], false), true],
    ['two of three holders have crashed', undefined, (group) => group.stop([0, 1], true), true],
    ['all holders have crashed', undefined, (group) => group.stop([0, 1, 2], true), false],
    ['the owner is busy', undefined, (group) => group.absent('busy', 30_000), true],
    ['the owner has paused for 4 s', undefined, (group) => group.absent('pause', 4_000), true],
    ['the owner has paused for 6 s', undefined, (group) => group.absent('pause', 6_000), false],
    ['the owner has paused for less than its lease', 13_000, (group) => group.absent('pause', 6_000), true],
    ['the owner is cut off', undefined, (group) => group.absent('cut', 6_000), false],
    ['the owner is cut off, and has a lease', 5_000, (group) => group.absent('cut', 6_000), true],
  ];
  for (const [title, leaseMs, happen, isWrong] of cases)
    it(`${isWrong ? 'forbids' : 'allows'} a second owner if ${title}`, () => {
      const group = new Group(leaseMs === undefined ? {} : { leaseMs });
      happen(group);
      expect(group.judgeRival() !== undefined).to.equal(isWrong);
    });

  it('lets an owner lose its claim only for a cause', () => {
    const group = new Group({ leaseMs: 5_000 });
    expect(group.model.judgeLoss(group.owner)).to.equal('a living owner loses its claim');
    group.absent('cut', 4_000);
    expect(group.model.judgeLoss(group.owner)).to.equal(undefined);
  });

  it('expects an owner to learn of its successor within a minute after its return', () => {
    const group = new Group();
    const absence = group.absent('pause', 6_000);
    group.judgeRival();
    absence.to = group.now;
    group.now += 59_000;
    expect(group.model.judgeRunning(group.owner)).to.equal(undefined);
    group.now += 2_000;
    expect(group.model.judgeRunning(group.owner)).to.equal('an owner is not told of its successor');
  });
});
