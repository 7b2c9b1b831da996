// The bytes of the parts with which a host keeps its book of names at a node.

import { binaryText } from '../id/bytes.js';
import type { Key } from '../id/key.js';
import { ByteReader } from './byte-reader.js';
import type { ByteWriter } from './byte-writer.js';
import { readStamp, writeStamp } from './copy-parts.js';
import { ANY_AGE } from './layout.js';
import type { BookChanges, Pledged, Token } from './messages.js';

export const TOKEN_BYTES = 12;
/** This many tokens fit into one request, with room for the parts of extensions. */
export const TOKENS_AT_ONCE = 250;
/** In a request: the host knows of no book. In a response: the node has not renewed one. */
export const NO_EDITION = 0;

export function tokenOf(key: Key): Token {
  return binaryText(key.subarray(0, TOKEN_BYTES));
}

export function writeBookChanges(to: ByteWriter, changes: BookChanges): void {
  writeToken(to, changes.book);
  writeStamp(writeStamp(to, changes.edition), changes.number).u32(changes.leaseMs);
  to.u8(Number(changes.hasMore) + (changes.ends ? 2 : 0));
  for (const tokens of [changes.added, changes.removed]) {
    to.u16(tokens.length);
    for (const token of tokens) writeToken(to, token);
  }
}

export function readBookChanges(bytes: Uint8Array): BookChanges {
  const reader = new ByteReader(bytes);
  const book = readToken(reader);
  const edition = readStamp(reader);
  const number = readStamp(reader);
  const leaseMs = reader.u32('lease');
  const flags = reader.u8('flags');
  const added = readList(reader, readToken);
  const removed = readList(reader, readToken);
  return { book, edition, number, leaseMs, hasMore: (flags & 1) > 0, ends: (flags & 2) > 0, added, removed };
}

export function writePledged(to: ByteWriter, pledged: Pledged): void {
  writeStamp(to, pledged.edition)
    .u32(Math.min(pledged.listenedMs, ANY_AGE))
    .u32(Math.min(pledged.countedMs, ANY_AGE));
  to.u8(Number(pledged.isFull)).u32(pledged.refusedMs).u16(pledged.refused.length);
  for (const index of pledged.refused) to.u16(index);
}

export function readPledged(bytes: Uint8Array): Pledged {
  const reader = new ByteReader(bytes);
  return {
    edition: readStamp(reader),
    listenedMs: reader.u32('listened'),
    countedMs: reader.u32('counted'),
    isFull: reader.u8('full') === 1,
    refusedMs: reader.u32('refused for'),
    refused: readList(reader, (from) => from.u16('refused')),
  };
}

function writeToken(to: ByteWriter, token: Token): void {
  for (let i = 0; i < TOKEN_BYTES; i++) to.u8(token.charCodeAt(i));
}

function readToken(reader: ByteReader): Token {
  return binaryText(reader.raw(TOKEN_BYTES, 'token'));
}

function readList<Item>(reader: ByteReader, read: (reader: ByteReader) => Item): Item[] {
  const items: Item[] = [];
  for (let left = reader.u16('count'); left > 0; left--) items.push(read(reader));
  return items;
}
