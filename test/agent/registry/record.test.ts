import { expect } from 'chai';
import {
  healthOf,
  type RecordEvent,
  type RegistrationRecord,
  rowStateOf,
  type Terms,
  type Transition,
  transition,
} from '../../../src/agent/registry/record.js';
import { EncodedContact } from '../../../src/base/wire/contact-codec.js';
import type { Health } from '../../../src/cluster/index.js';
import { idOf } from '../../../src/index.js';

const START = 1_767_225_600_000;
const contact = EncodedContact.from({ id: idOf('db'), vectorClock: 0 });
const terms: Terms = { contact, stamp: 7, handle: 7, digest: 123_456, filled: ['vectorClock'] };
const tcp = { tcp: '127.0.0.1:5432' };
const refused: Health = { status: 'critical', reason: 'ECONNREFUSED' };
const slow: Health = { status: 'warning', reason: 'slow' };
const backup: Health = { status: 'maintenance', reason: 'backup' };

function put(more: Partial<Terms> = {}, result?: Health, isHeartbeat = true): RecordEvent {
  return { type: 'put', terms: { ...terms, ...more }, result, isHeartbeat };
}

/** The record after events at the start. It is frozen, so a transition that changes it throws. */
function recordOf(...events: RecordEvent[]): RegistrationRecord {
  let record: RegistrationRecord | undefined;
  for (const event of events) record = Object.freeze(transition(record, event, START).record);
  return record as RegistrationRecord;
}

const after = (seconds: number, record: RegistrationRecord | undefined, event: RecordEvent) =>
  transition(record, event, START + 1_000 * seconds);

/** The effects that a transition asks for. */
const effectsOf = ({ record: _, ...effects }: Transition) => JSON.parse(JSON.stringify(effects));

describe('the record of a registration', () => {
  describe('at a put', () => {
    it('is stored first, and has no timer without a lease or a check', () => {
      expect(after(0, undefined, put())).to.deep.equal({ record: terms, store: 'first' });
    });

    it('starts its lease and its TTL check', () => {
      const next = after(0, undefined, put({ ttl: 30, check: { ttl: 5 } }));
      expect(effectsOf(next)).to.deep.equal({ store: 'first', leaseMs: 30_000, checkMs: 5_000 });
      expect(next.record).to.include({ expiresAt: START + 30_000, dueAt: START + 5_000, result: undefined });
    });

    it('has the first result of a new check, and probes again after the interval', () => {
      const next = after(0, undefined, put({ check: tcp }, refused));
      expect([healthOf(next.record), next.checkMs]).to.deep.equal([refused, 10_000]);
      expect(after(0, undefined, put({ check: { ...tcp, interval: 3 } })).checkMs).to.equal(3_000);
    });

    it('keeps failing if the check is the same, and keeps the rhythm of its probes', () => {
      const before = recordOf(put({ check: tcp }, refused));
      const next = after(4, before, put({ check: { ...tcp } }));
      expect(healthOf(next.record)).to.equal(refused);
      expect(effectsOf(next)).to.deep.equal({ store: 'first' });
      const probed = after(10, next.record, { type: 'probed', check: tcp, result: undefined });
      expect(healthOf(probed.record)).to.equal(undefined);
    });

    for (const times of [{ interval: 3 }, { timeout: 1 }])
      it(`keeps failing if the check has another ${Object.keys(times)}, and plans the next probe`, () => {
        const check = { interval: 5, ...tcp };
        const next = after(4, recordOf(put({ check }, refused)), put({ check: { ...check, ...times } }));
        expect([healthOf(next.record), next.checkMs]).to.deep.equal([
          refused,
          'interval' in times ? 3_000 : 5_000,
        ]);
      });

    it('takes the result of a check with another target', () => {
      const next = after(4, recordOf(put({ check: tcp }, refused)), put({ check: { tcp: '127.0.0.1:1' } }));
      expect(healthOf(next.record)).to.equal(undefined);
    });

    it('loses the lease, the check and its result if the put has none', () => {
      const before = recordOf(put({ ttl: 30, check: { ttl: 5 } }), { type: 'report', result: refused });
      expect(after(1, before, put()).record).to.deep.equal(terms);
    });

    it('passes a failing TTL check only if the put is a heartbeat', () => {
      const check = { ttl: 5 };
      const before = recordOf(put({ check }), { type: 'report', result: refused });
      expect(healthOf(after(1, before, put({ check })).record)).to.equal(undefined);
      expect(healthOf(after(1, before, put({ check }, undefined, false)).record)).to.equal(refused);
    });

    it('stays in maintenance', () => {
      const before = recordOf(put(), { type: 'maintenance', maintenance: backup });
      for (const check of [undefined, tcp, { ttl: 5 }])
        expect(healthOf(after(1, before, put({ check })).record)).to.equal(backup);
    });
  });

  describe('at a renewal', () => {
    it('restarts the lease, and keeps its contact, stamp and handle', () => {
      const next = after(20, recordOf(put({ ttl: 30 })), { type: 'renew' });
      expect(effectsOf(next)).to.deep.equal({ store: 'first', leaseMs: 30_000 });
      expect(next.record).to.include({ ...terms, expiresAt: START + 50_000 });
    });

    it('passes a TTL check, also without a lease', () => {
      const before = recordOf(put({ check: { ttl: 5 } }), { type: 'overdue', dueAt: START + 5_000 });
      const { record } = after(9, before, { type: 'renew' });
      expect(record).to.include({ result: undefined, dueAt: START + 14_000 });
    });

    it('keeps failing a TCP check', () => {
      const before = recordOf(put({ ttl: 30, check: tcp }, refused));
      expect(healthOf(after(1, before, { type: 'renew' }).record)).to.equal(refused);
    });
  });

  describe('at a result of its check', () => {
    it('takes a reported pass or warning once it is stored, and a failure at once', () => {
      const before = recordOf(put({ check: { ttl: 5 } }));
      for (const [result, store] of [
        [undefined, 'first'],
        [slow, 'first'],
        [refused, 'later'],
      ] as const) {
        const next = after(2, before, { type: 'report', result });
        expect(next.record).to.include({ result, dueAt: START + 7_000 });
        expect(effectsOf(next)).to.deep.equal({ store, checkMs: 5_000 });
      }
    });

    it('takes a changed result of a probe at once, and stores it later', () => {
      const changes = [
        [undefined, refused],
        [refused, undefined],
        [refused, { ...refused, reason: 'ETIMEDOUT' }],
      ];
      for (const [first, result] of changes) {
        const next = after(10, recordOf(put({ check: tcp }, first)), { type: 'probed', check: tcp, result });
        expect(healthOf(next.record)).to.equal(result);
        expect(effectsOf(next)).to.deep.equal({ store: 'later', checkMs: 10_000 });
      }
    });

    it('stores nothing for the same result', () => {
      const record = recordOf(put({ check: tcp }, refused));
      const next = after(10, record, { type: 'probed', check: tcp, result: { ...refused } });
      expect(next).to.deep.equal({ record, checkMs: 10_000 });
    });

    it('fails a TTL check that is overdue, also after a warning', () => {
      const before = recordOf(put({ check: { ttl: 5 } }), { type: 'report', result: slow });
      const { record, store } = after(5, before, { type: 'overdue', dueAt: START + 5_000 });
      expect([healthOf(record)?.status, store]).to.deep.equal(['critical', 'later']);
    });

    it('keeps the reason of a reported failure when the check is overdue', () => {
      const record = recordOf(put({ check: { ttl: 5 } }), { type: 'report', result: refused });
      expect(after(5, record, { type: 'overdue', dueAt: START + 5_000 })).to.deep.equal({ record });
    });
  });

  describe('in maintenance', () => {
    it('hides the result of its check until the maintenance ends', () => {
      const begun = after(1, recordOf(put({ check: tcp })), { type: 'maintenance', maintenance: backup });
      const probed = after(10, begun.record, { type: 'probed', check: tcp, result: refused });
      const ended = after(11, probed.record, { type: 'maintenance', maintenance: undefined });
      expect([begun, probed, ended].map(({ record }) => healthOf(record))).to.deep.equal([
        backup,
        backup,
        refused,
      ]);
      expect([begun.store, ended.store]).to.deep.equal(['first', 'first']);
    });
  });

  describe('ends', () => {
    const record = recordOf(put({ ttl: 30 }));

    it('by a delete once that is stored', () => {
      for (const before of [record, undefined])
        expect(after(1, before, { type: 'delete' })).to.deep.equal({ record: undefined, store: 'first' });
    });

    for (const event of [{ type: 'superseded' }, { type: 'lease end', expiresAt: START + 30_000 }] as const)
      it(`at once at the event "${event.type}"`, () => {
        expect(after(30, record, event)).to.deep.equal({ record: undefined, store: 'later' });
      });
  });

  describe('is left alone', () => {
    const leased = { ttl: 30, check: { ttl: 30 } };
    const late: Record<string, [RegistrationRecord, RecordEvent]> = {};
    for (const [what, event] of Object.entries({
      renewed: { type: 'renew' } as const,
      replaced: put(leased),
      removed: put(),
    })) {
      const record = after(29, recordOf(put(leased)), event).record as RegistrationRecord;
      late[`the end of a lease that was ${what}`] = [
        record,
        { type: 'lease end', expiresAt: START + 30_000 },
      ];
      late[`the timer of a TTL check that was ${what}`] = [
        record,
        { type: 'overdue', dueAt: START + 30_000 },
      ];
    }
    late['the probe of a check that was removed and added again'] = [
      recordOf(put({ check: tcp }), put(), put({ check: { ...tcp } })),
      { type: 'probed', check: tcp, result: refused },
    ];
    for (const [what, [record, event]] of Object.entries(late))
      it(`by ${what}`, () => {
        expect(after(30, record, event)).to.deep.equal({ record });
      });

    it('by all events but a put once it has ended', () => {
      const events: RecordEvent[] = [
        { type: 'renew' },
        { type: 'report', result: undefined },
        { type: 'maintenance', maintenance: backup },
        { type: 'revised', contact },
        { type: 'superseded' },
        { type: 'restored' },
        ...Object.values(late).map(([, event]) => event),
      ];
      for (const event of events)
        expect(after(1, undefined, event), event.type).to.deep.equal({ record: undefined });
    });
  });

  describe('at a restart', () => {
    const restored = (seconds: number, ...events: RecordEvent[]) =>
      after(seconds, recordOf(...events), { type: 'restored' });

    it('keeps the remaining time of its lease and of its TTL check, and stores nothing', () => {
      const next = restored(4, put({ ttl: 30, check: { ttl: 5 } }));
      expect(effectsOf(next)).to.deep.equal({ leaseMs: 26_000, checkMs: 1_000 });
    });

    it('gets at most a full lease and a full TTL if the clock was set back', () => {
      const next = restored(-3_600, put({ ttl: 30, check: { ttl: 5 } }));
      expect(effectsOf(next)).to.deep.equal({ leaseMs: 30_000, checkMs: 5_000 });
    });

    it('ends if its lease has expired', () => {
      expect(restored(30, put({ ttl: 30 }))).to.deep.equal({ record: undefined, store: 'later' });
    });

    it('fails if its TTL check is overdue, and keeps its lease', () => {
      const next = restored(5, put({ ttl: 30, check: { ttl: 5 } }));
      expect(healthOf(next.record)?.status).to.equal('critical');
      expect(effectsOf(next)).to.deep.equal({ store: 'later', leaseMs: 25_000 });
    });

    it('keeps failing, and is probed within a second', () => {
      const next = restored(3_600, put({ check: tcp }, refused));
      expect(healthOf(next.record)).to.equal(refused);
      expect(next.checkMs).to.be.within(0, 999);
    });
  });

  it('keeps its stamp, handle, lease and health in another version, which is stored first', () => {
    const before = recordOf(put({ ttl: 30, check: tcp }, refused));
    const later = EncodedContact.from({ id: contact.id, vectorClock: 1 });
    const next = after(1, before, { type: 'revised', contact: later });
    expect(next).to.deep.equal({ record: { ...before, contact: later }, store: 'first' });
  });

  it('publishes its stamp, its health and whether it is a standby', () => {
    expect(rowStateOf(recordOf(put({ ttl: 30 })))).to.deep.equal({ stamp: 7 });
    expect(rowStateOf(recordOf(put({ isStandby: true })))).to.include({ stamp: 7, isStandby: true });
    expect(rowStateOf(recordOf(put({ check: tcp }, refused)))).to.include({ stamp: 7, health: refused });
  });
});
