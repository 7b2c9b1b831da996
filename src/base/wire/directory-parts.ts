// The bytes of the optional parts for claims, watches and shares. A reader throws a Refusal if a part is too short.

import { Refusal } from '../errors.js';
import { bytesOfContactId, type ContactId } from '../id/contact-id.js';
import { ByteReader } from './byte-reader.js';
import type { ByteWriter } from './byte-writer.js';
import { readAll, readHost, readStamp, writeStamp } from './copy-parts.js';
import type { Share } from './messages.js';
import { type Poll, type Reserve, VERDICTS, type Vote, type WatchNotices } from './messages.js';

export function writeReserved(to: ByteWriter, reserved: readonly Reserve[]): void {
  for (const { id, closer, deadStamp } of reserved)
    writeStamp(to.short(bytesOfContactId(id)).u8(closer), deadStamp);
}

export function readReserved(bytes: Uint8Array): readonly Reserve[] {
  return readAll(bytes, (reader) => ({
    id: readId(reader),
    closer: reader.u8('closer'),
    deadStamp: readStamp(reader),
  }));
}

export function writeVotes(to: ByteWriter, votes: readonly Vote[]): void {
  for (const { verdict, knowsCloser, stamp } of votes)
    writeStamp(to.u8(VERDICTS.indexOf(verdict)).u8(Number(knowsCloser)), stamp);
}

export function readVotes(bytes: Uint8Array): readonly Vote[] {
  return readAll(bytes, (reader) => ({
    verdict: VERDICTS[reader.u8('verdict')] ?? 'abstains',
    knowsCloser: reader.u8('knows closer') === 1,
    stamp: readStamp(reader),
  }));
}

export function writePoll(to: ByteWriter, { subscription, number, ended }: Poll): void {
  writeIds(to.u32(subscription).u32(number), ended);
}

export function readPoll(bytes: Uint8Array): Poll {
  const reader = new ByteReader(bytes);
  return { subscription: reader.u32('subscription'), number: reader.u32('number'), ended: readIds(reader) };
}

export function writeNotices(to: ByteWriter, { isSubscribed, changed }: WatchNotices): void {
  writeIds(to.u8(Number(isSubscribed)), changed);
}

export function readNotices(bytes: Uint8Array): WatchNotices {
  const reader = new ByteReader(bytes);
  return { isSubscribed: reader.u8('subscribed') === 1, changed: readIds(reader) };
}

export function writeShare(to: ByteWriter, { number, wantsSettled, ids }: Share): void {
  writeIds(to.u32(number).u8(Number(wantsSettled)), ids);
}

export function readShare(bytes: Uint8Array): Share {
  const reader = new ByteReader(bytes);
  return { number: reader.u32('number'), wantsSettled: reader.u8('settled') === 1, ids: readIds(reader) };
}

export function writeIds(to: ByteWriter, ids: readonly ContactId[]): void {
  for (const id of ids) to.short(bytesOfContactId(id));
}

/** Reads ids up to the end of the part. */
export function readIds({ bytes, at }: ByteReader): readonly ContactId[] {
  return readAll(bytes.subarray(at), readId);
}

function readId(reader: ByteReader): ContactId {
  const id = readHost(reader);
  if (id === undefined) throw new Refusal('BAD_ID', 'an id of 0 bytes');
  return id;
}
