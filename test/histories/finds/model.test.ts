import { expect } from 'chai';
import { type Entry, expected, faultOf, hasOneOutcome, isStricter, type Rule, type View } from './model.ts';

const NOW = 1_000_000;

/** The value is also the host. */
function entry(value: number, rank: number, { from = 0, endedAt = Infinity, ttlMs = 3_600_000 } = {}): Entry {
  return {
    host: value,
    values: [value],
    rank,
    ttlMs,
    from,
    sureAt: from,
    calledAt: from,
    endingAt: endedAt,
    endedAt,
  };
}

/** By default the network is calm, and the hosts of ended entries are dead. */
function allowed(rule: Rule, entries: Entry[], view: Partial<View> = {}) {
  return expected(rule, entries, {
    from: NOW,
    to: NOW,
    maxAgeMs: 30_000,
    isAlive: false,
    isCalm: true,
    noticeMs: Infinity,
    signOfEnd: () => 'proof',
    reaches: (host) => entries.some((one) => one.host === host && one.endedAt === Infinity),
    isGivenUp: () => false,
    isDenied: () => false,
    isExpectedBack: () => false,
    isTrusted: () => false,
    isHandedOver: () => true,
    hasSurvived: () => true,
    wasFoundWith: () => false,
    ...view,
  });
}

describe('the model of finds', () => {
  const ended = { endedAt: 500_000 };

  it('allows only the best living entry', () => {
    const entries = [entry(1, 1), entry(2, 2), entry(3, 3, ended)];
    const want = allowed('greatest', entries);
    expect(hasOneOutcome('greatest', want)).to.equal(true);
    expect([[1], [2], [3], undefined].map((values) => faultOf(entries, want, values))).to.deep.equal([
      'outranked contact',
      undefined,
      'ended contact',
      'miss of a living id',
    ]);
  });

  it('allows no miss while a host is expected back', () => {
    const entries = [entry(1, 1, { endedAt: NOW - 10_000 })];
    expect(allowed('greatest', entries).canMiss).to.equal(true);
    expect(allowed('greatest', entries, { isExpectedBack: () => true }).canMiss).to.equal(false);
  });

  it('lets a find be behind by its maxAgeMs', () => {
    const entries = [entry(1, 1), entry(2, 2, { from: NOW - 20_000 })];
    expect(allowed('greatest', entries).may).to.deep.equal([1, 2]);
    expect(allowed('greatest', entries, { maxAgeMs: 0 }).may).to.deep.equal([2]);
  });

  it('allows no miss while an id moves between hosts that are reached', () => {
    const entries = [entry(1, 1, { endedAt: NOW - 5_000 }), entry(2, 2, { from: NOW - 6_000 })];
    expect(allowed('greatest', entries, { reaches: () => true }).canMiss).to.equal(false);
  });

  it("allows a dead host's contact, unless it is expired or denied, or the find asks for a living one", () => {
    const entries = [entry(1, 1, ended)];
    expect(allowed('greatest', entries)).to.deep.include({ may: [1], canMiss: true });
    expect(allowed('greatest', [entry(1, 1, { ...ended, ttlMs: 10_000 })]).may).to.deep.equal([]);
    expect(allowed('greatest', entries, { isDenied: () => true }).may).to.deep.equal([]);
    expect(allowed('greatest', entries, { isAlive: true }).may).to.deep.equal([]);
  });

  it('gives a tie to the later call, or to either of two concurrent ones', () => {
    expect(allowed('later wins a tie', [entry(2, 1), entry(1, 1, { from: 9_000 })]).may).to.deep.equal([1]);
    expect(allowed('later wins a tie', [entry(2, 1), entry(1, 1, { from: 9 })]).may).to.deep.equal([2, 1]);
  });

  it('does not demand a signed version that is older than an ended one', () => {
    expect(allowed('signed', [entry(1, 10), entry(2, 20, ended)]).canMiss).to.equal(true);
  });

  it('keeps an acknowledged element whose host has ended, unless the set has leases', () => {
    const entries = [{ ...entry(1, 0, ended), isAcknowledged: true }];
    const denied = { isDenied: () => true };
    expect(faultOf(entries, allowed('set', entries, denied), undefined)).to.equal('set has vanished');
    expect(faultOf(entries, allowed('set', entries, denied), [1])).to.equal(undefined);
    expect(allowed('set with leases', entries, denied).may).to.deep.equal([]);
  });

  it('does not allow an element of a set that has expired, even if its name is used again', () => {
    const expired = { ...entry(1, 0, ended), ttlMs: 60_000, isAcknowledged: true };
    expect(allowed('set', [expired]).may).to.deep.equal([]);
    expect(allowed('set', [expired, { ...entry(2, 0), from: 900_000 }]).may).to.deep.equal([2]);
  });

  it('keeps the member of a dead host in a set, but not in a set with leases', () => {
    const entries = [entry(1, 0), { ...entry(2, 0, ended), isAcknowledged: true }];
    const faultOfSet = (rule: Rule, values: number[]) =>
      faultOf(entries, allowed(rule, entries, { isAlive: true }), values);
    expect(faultOfSet('set', [1])).to.equal('set has lost its merge');
    expect(faultOfSet('set with leases', [1, 2])).to.equal('ended contact');
    expect(faultOfSet('set with leases', [1])).to.equal(undefined);
  });

  context('while links and holders are sound', () => {
    // A host has just stopped, so the network is not calm.
    const sound = { isCalm: false, noticeMs: 1_000 };
    const [justOver, justUnder] = [NOW - 1_001, NOW - 999];

    it('allows a replaced version for a second', () => {
      const updatedAt = (at: number) => [entry(1, 1, { endedAt: at }), entry(2, 2, { from: at })];
      expect(allowed('greatest', updatedAt(justUnder), sound).may).to.deep.equal([1, 2]);
      expect(allowed('greatest', updatedAt(justOver), sound).may).to.deep.equal([2]);
    });

    it('allows the miss of a new name for a second', () => {
      expect(allowed('greatest', [entry(1, 1, { from: justUnder })], sound).canMiss).to.equal(true);
      expect(allowed('greatest', [entry(1, 1, { from: justOver })], sound).canMiss).to.equal(false);
    });

    it('allows a withdrawn contact, or that of a host whose port refuses, for a second', () => {
      expect(allowed('greatest', [entry(1, 1, { endedAt: justUnder })], sound).may).to.deep.equal([1]);
      expect(allowed('greatest', [entry(1, 1, { endedAt: justOver })], sound).may).to.deep.equal([]);
    });

    it('allows a host that has only hung up, unless a living one has the name or the find asks for one', () => {
      const [dead, backup] = [entry(2, 2, { endedAt: justOver }), entry(1, 1)];
      const view = { ...sound, signOfEnd: () => 'hang-up' as const };
      expect(allowed('greatest', [dead], view).may).to.deep.equal([2]);
      expect(allowed('greatest', [dead, backup], view).may).to.deep.equal([1]);
      expect(allowed('greatest', [dead], { ...view, isAlive: true }).may).to.deep.equal([]);
    });

    it('allows a host that has ended without a sign for 30 s, also beside a living one', () => {
      const view = { ...sound, signOfEnd: () => undefined };
      const mayAt = (endedAt: number) =>
        allowed('greatest', [entry(1, 1), entry(2, 2, { endedAt })], view).may;
      expect(mayAt(NOW - 29_000)).to.deep.equal([1, 2]);
      expect(mayAt(NOW - 33_000)).to.deep.equal([1]);
    });

    it('demands a new member of a set, and drops an ended one only if the set has leases', () => {
      const entries = [entry(1, 0, { endedAt: justOver }), entry(2, 0, { from: justOver })];
      expect(allowed('set', entries, sound)).to.deep.include({ must: [2], may: [1, 2] });
      expect(allowed('set with leases', entries, sound)).to.deep.include({ must: [2], may: [2] });
    });

    it('allows more time on slow links, but never more than maxAgeMs', () => {
      const entries = [entry(1, 1), entry(2, 2, { from: NOW - 3_000 })];
      expect(allowed('greatest', entries, { noticeMs: 3_500 }).may).to.deep.equal([1, 2]);
      expect(allowed('greatest', entries, { noticeMs: 3_500, maxAgeMs: 0 }).may).to.deep.equal([2]);
    });

    it('lets a slow host lose to a worse one, but allows no miss', () => {
      const want = allowed('greatest', [entry(1, 1), entry(2, 2)], { ...sound, noticeMs: 3_500 });
      expect(want).to.deep.include({ may: [1, 2], canMiss: false });
    });

    it('is stricter than otherwise only soon after a change', () => {
      const isStricterAt = (from: number) => {
        const entries = [entry(1, 1), entry(2, 2, { from })];
        return isStricter(allowed('greatest', entries, sound), allowed('greatest', entries));
      };
      expect([justUnder, justOver, NOW - 33_000].map(isStricterAt)).to.deep.equal([false, true, false]);
    });
  });
});
