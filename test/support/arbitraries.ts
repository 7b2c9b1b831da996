// What fast-check makes contacts, ids, keys and messages of.

import * as fc from 'fast-check';
import { type ContactId, contactIdOfBytes } from '../../src/base/id/contact-id.ts';
import { type Key, keyOfBytes } from '../../src/base/id/key.ts';
import { limits } from '../../src/base/limits.ts';
import { EncodedContact } from '../../src/base/wire/contact-codec.ts';
import { ANY_AGE, LEASE_UNIT_MS, MAX_STAMP } from '../../src/base/wire/layout.ts';
import { type Message, SILENCES, UNSURE } from '../../src/base/wire/messages.ts';
import { TOKEN_BYTES, TOKENS_AT_ONCE } from '../../src/base/wire/pledge-parts.ts';
import { character } from './characters.ts';

const forbidden = ['__proto__', 'constructor', 'prototype'];

export const idBytes = fc.uint8Array({ minLength: 1, maxLength: limits.idBytes });
export const contactId: fc.Arbitrary<ContactId> = idBytes.map(contactIdOfBytes);
export const key: fc.Arbitrary<Key> = fc.uint8Array({ minLength: 32, maxLength: 32 }).map(keyOfBytes);

/** Keys that often share their first or last bytes with each other: where comparisons go wrong. */
export const nearKey: fc.Arbitrary<Key> = fc
  .record({
    fill: fc.constantFrom(0x00, 0x7f, 0x80, 0xff),
    changes: fc.array(fc.tuple(fc.constantFrom(0, 1, 15, 30, 31), fc.nat(255)), { maxLength: 3 }),
  })
  .map(({ fill, changes }) => {
    const bytes = new Uint8Array(32).fill(fill);
    for (const [at, value] of changes) bytes[at] = value;
    return keyOfBytes(bytes);
  });

const text = fc.string({ unit: character, maxLength: 12 });
const field = fc.oneof(
  { weight: 8, arbitrary: text },
  { weight: 1, arbitrary: fc.constantFrom('toString', 'hasOwnProperty', 'length', '', '1', '10', '2', 'é') },
);
const number = fc
  .oneof(fc.maxSafeInteger(), fc.double({ noNaN: true, noDefaultInfinity: true }))
  .filter((each) => !Number.isInteger(each) || Number.isSafeInteger(each))
  .map((each) => (Object.is(each, -0) ? 0 : each));

/** A JSON value that a contact may hold, as it is after a round trip: no -0, nothing undefined. */
export const json: fc.Arbitrary<unknown> = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { depthSize: 'small', withCrossShrink: true },
    fc.constantFrom(null, true, false),
    number,
    text,
    fc.array(tie('value'), { maxLength: 5 }),
    fc.dictionary(
      field.filter((name) => !forbidden.includes(name)),
      tie('value'),
      { maxKeys: 5, noNullPrototype: true },
    ),
  ),
})).value;

export const address = fc.record(
  { type: fc.constantFrom('tcp', 'ws', 'quic', ''), host: text, port: fc.nat(70_000) },
  { requiredKeys: ['type'] },
);

/** Contacts as applications write them; those that turn out longer than 3 KiB are left out. */
export const contact: fc.Arbitrary<object> = fc
  .record(
    {
      id: contactId,
      data: json,
      transport: fc.oneof(address, fc.array(address, { maxLength: limits.addressesInContact })),
      vectorClock: fc.oneof(fc.maxSafeNat(), json),
      anything: json,
    },
    { requiredKeys: ['id'], noNullPrototype: true },
  )
  .filter((value) => EncodedContact.encode(value) instanceof EncodedContact);

export const encodedContact = contact.map((value) => EncodedContact.from(value));

const requestId = fc.nat({ max: 2 ** 32 - 1 });
const code = fc.string({ maxLength: 40 });
const few = fc.array(encodedContact, { maxLength: 4 });

const flag = fc.constant(true);
const maybe = <Value>(value: fc.Arbitrary<Value>) => fc.option(value, { nil: undefined });
const stamp = fc.integer({ min: 1, max: MAX_STAMP });
const origin = { stamp: fc.oneof(fc.constant(0), stamp), host: maybe(contactId) };
const leaseMs = fc
  .integer({ min: 1, max: limits.registrationMs / LEASE_UNIT_MS })
  .map((units) => units * LEASE_UNIT_MS);
const share = fc.record({
  number: requestId,
  wantsSettled: fc.boolean(),
  ids: fc.array(contactId, { maxLength: 3 }),
});
const indexes = fc.array(fc.nat(limits.contactsInAnnounce - 1), { minLength: 1, maxLength: 4 });
const question = fc.record({ host: maybe(contactId), isOutranked: fc.boolean() });
const confirmation = fc.record(
  { ...origin, isStarting: fc.boolean(), better: fc.record({ ...origin, contact: encodedContact }) },
  { requiredKeys: ['stamp', 'host', 'isStarting'] },
);
const freshness = fc.record({
  maxAgeMs: fc.oneof(fc.nat(ANY_AGE - 1), fc.constant(Infinity)),
  waitMs: fc.nat(2 ** 16 - 1),
  alive: fc.boolean(),
});
const copy = fc
  .record(
    {
      ...origin,
      ageMs: fc.nat(ANY_AGE),
      isMerge: fc.boolean(),
      silence: fc.constantFrom(...SILENCES),
      leaseMs,
      parts: fc.array(fc.tuple(fc.nat(2 ** 32 - 1), stamp), { minLength: 1, maxLength: 4 }),
    },
    { requiredKeys: ['stamp', 'host', 'ageMs', 'isMerge', 'silence'] },
  )
  .filter(({ isMerge, parts }) => isMerge || parts === undefined);
const stamped = fc
  .tuple(encodedContact, maybe(stamp), maybe(leaseMs))
  .map(([each, at, ms]) => Object.assign(each, { stamp: at, leaseMs: ms }));
const silentMs = fc.integer({ min: 1, max: 0xffff }).map((seconds) => 1_000 * seconds);
const handedOver = fc.record(
  { contact: encodedContact, ttlSeconds: requestId, origin: fc.record(origin), silentMs },
  { requiredKeys: ['contact', 'ttlSeconds', 'origin'] },
);
const u32 = fc.nat(2 ** 32 - 1);
const u48 = fc.oneof(fc.constant(0), stamp);
const token = fc
  .uint8Array({ minLength: TOKEN_BYTES, maxLength: TOKEN_BYTES })
  .map((bytes) => String.fromCharCode(...bytes));
const tokens = fc.array(token, { maxLength: 3 });
const book = fc.record({
  book: token,
  edition: u48,
  number: u48,
  leaseMs: u32,
  hasMore: fc.boolean(),
  ends: fc.boolean(),
  added: tokens,
  removed: tokens,
});
const keeperState = {
  matureMs: fc.integer({ min: 1 - 2 ** 31, max: 2 ** 31 - 1 }),
  maxLeaseMs: u32,
  isInConflict: fc.boolean(),
};
const seating = fc
  .uniqueArray(text, { minLength: 1, maxLength: limits.keepers })
  .chain((names) =>
    fc.record({ ...keeperState, seat: fc.constantFrom(...names), list: fc.constant(names.toSorted()) }),
  );
const asksOwner = fc.constantFrom('keeper' as const, 'host' as const);
const pledged = fc.record({
  ...keeperState,
  edition: u48,
  countedMs: u32,
  isFull: fc.boolean(),
  refusedMs: u32,
  refused: fc.array(fc.nat(TOKENS_AT_ONCE - 1), { maxLength: 4 }),
});

const has = fc.array(fc.uint8Array({ minLength: 16, maxLength: 16 }), { maxLength: 2 });
// Short, so that these parts fit beside the others.
const ids = fc.array(fc.uint8Array({ minLength: 1, maxLength: 40 }).map(contactIdOfBytes), { maxLength: 3 });

export const message: fc.Arbitrary<Message> = fc.oneof(
  fc.record(
    {
      type: fc.constant('hello' as const),
      minVersion: requestId,
      maxVersion: requestId,
      nonce: fc.uint8Array({ minLength: 16, maxLength: 16 }),
      group: fc.string({ maxLength: 21, unit: character }).filter((name) => Buffer.byteLength(name) <= 64),
      expectedId: idBytes,
      isKeeper: flag,
      contact: encodedContact,
    },
    { requiredKeys: ['type', 'minVersion', 'maxVersion', 'nonce', 'group', 'contact'] },
  ),
  fc.record(
    { type: fc.constant('close' as const), code, hasWithdrawn: flag },
    { requiredKeys: ['type', 'code'] },
  ),
  fc.record(
    {
      type: fc.constant('ping' as const),
      requestId,
      id: idBytes,
      question,
      book,
      asksSeating: flag,
      asksOwner,
      has,
      changed: ids,
      renewal: fc.record({ isWatched: fc.boolean(), ids }),
    },
    { requiredKeys: ['type', 'requestId', 'id'] },
  ),
  fc.record(
    {
      type: fc.constant('pong' as const),
      requestId,
      contact: encodedContact,
      confirmation,
      pledged,
      seating,
      isOwnerSilent: flag,
      isSame: flag,
      changed: ids,
    },
    { requiredKeys: ['type', 'requestId'] },
  ),
  fc.record(
    {
      type: fc.constant('findNode' as const),
      requestId,
      target: fc.oneof(fc.record({ id: idBytes }), fc.record({ key })),
      announced: fc.array(stamped, { maxLength: 4 }),
      withdrawn: few,
      handedOver: fc.array(handedOver, { minLength: 1, maxLength: 1 }),
      host: contactId,
      freshness,
      watch: flag,
      lease: fc.constantFrom('new' as const, 'inUse' as const),
      share,
      known: fc.array(fc.nat(2 ** 32 - 1), { maxLength: 30 }),
      has,
      closing: fc.record({ withdrawsAll: fc.boolean() }),
    },
    { requiredKeys: ['type', 'requestId', 'target', 'announced', 'withdrawn'] },
  ),
  fc.record(
    {
      type: fc.constant('nodes' as const),
      requestId,
      exact: fc.record({ contact: encodedContact, ttlSeconds: requestId }),
      contacts: few,
      conflicts: few,
      copy,
      waited: flag,
      deferred: flag,
      declined: indexes,
      notHeld: indexes,
      same: fc.record({ place: fc.nat(255), ttlSeconds: u32, isConflict: fc.boolean() }),
      unsure: fc.constantFrom(...UNSURE),
      hasMore: flag,
      missed: fc.array(u32, { maxLength: 20 }),
      withdrewAll: flag,
      renewMs: u32,
    },
    { requiredKeys: ['type', 'requestId', 'contacts', 'conflicts'] },
  ),
  fc.record({ type: fc.constant('error' as const), requestId, code }),
);
