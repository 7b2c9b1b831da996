// Reads the language-neutral vectors of test/vectors, and turns their form of a message into ours.

import { readFileSync } from 'node:fs';
import { contactIdOfBytes, parseContactId } from '../../src/base/id/contact-id.js';
import { keyOfBytes } from '../../src/base/id/key.js';
import { EncodedContact } from '../../src/base/wire/contact-codec.js';
import type { Claim, Message, Target } from '../../src/base/wire/messages.js';
import { idBytesOf } from './ids.js';

type Json = Record<string, unknown>;

/** A message as the vectors write it: ids in base64, other bytes in hexadecimal, contacts as objects. */
export type MessageVector = Json & { readonly type: Message['type'] };

export function readVectors<Shape>(name: string): Shape {
  return JSON.parse(readFileSync(new URL(`../vectors/${name}.json`, import.meta.url), 'utf8')) as Shape;
}

export function bytesOfHex(hex: string): Uint8Array {
  return new Uint8Array(Buffer.from(hex, 'hex'));
}

export function hexOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('hex');
}

export function messageOf(vector: MessageVector): Message {
  const {
    contact,
    announced,
    lifetimes,
    withdrawn,
    contacts,
    conflicts,
    nonce,
    id,
    expectedId,
    target,
    exact,
    claims,
    handedOver,
    ...rest
  } = vector;
  return {
    ...rest,
    ...(contact !== undefined && { contact: EncodedContact.from(contact) }),
    ...(announced !== undefined && { announced: withLifetimes(listOf(announced), lifetimes) }),
    ...(withdrawn !== undefined && { withdrawn: listOf(withdrawn) }),
    ...(contacts !== undefined && { contacts: listOf(contacts) }),
    ...(conflicts !== undefined && { conflicts: listOf(conflicts) }),
    ...(nonce !== undefined && { nonce: bytesOfHex(nonce as string) }),
    ...(id !== undefined && { id: idBytesOf(parseContactId(id)) }),
    ...(expectedId !== undefined && { expectedId: idBytesOf(parseContactId(expectedId)) }),
    ...(claims !== undefined && { claims: (claims as Json[]).map(claimOf) }),
    ...(handedOver !== undefined && {
      handedOver: (handedOver as Json[]).map((each) => ({
        ...each,
        contact: EncodedContact.from(each.contact),
      })),
    }),
    ...(target !== undefined && { target: targetOf(target as Json) }),
    ...(exact !== undefined && {
      exact: { ...(exact as Json), contact: EncodedContact.from((exact as Json).contact) },
    }),
  } as unknown as Message;
}

/** The way back: what a decoded message says, in the form of the vectors. */
export function vectorOf(message: Message): Json {
  const fields = Object.entries(message).map(([field, value]) => [field, plain(field, value)]);
  const lifetimes = (message.type === 'findNode' ? message.announced : []).map(
    ({ lifetimeSeconds = 0 }) => lifetimeSeconds,
  );
  return { ...Object.fromEntries(fields), ...(lifetimes.some((seconds) => seconds > 0) && { lifetimes }) };
}

function plain(field: string, value: unknown): unknown {
  if (value instanceof EncodedContact) return value.contact;
  if (Array.isArray(value)) return value.map((item) => plain(field, item));
  if (value instanceof Uint8Array) {
    return field === 'id' || field === 'expectedId' ? contactIdOfBytes(value) : hexOf(value);
  }
  return typeof value === 'object' && value !== null ? vectorOf(value as Message) : value;
}

function listOf(contacts: unknown): EncodedContact[] {
  return (contacts as unknown[]).map((contact) => EncodedContact.from(contact));
}

/** `lifetimes`: in seconds, 0 for as long as usual. */
function withLifetimes(announced: EncodedContact[], lifetimes: unknown = []): EncodedContact[] {
  for (const [i, seconds] of (lifetimes as number[]).entries())
    if (seconds > 0) Object.assign(announced[i] as EncodedContact, { lifetimeSeconds: seconds });
  return announced;
}

function claimOf({ id, hash }: Json): Claim {
  return { id: idBytesOf(parseContactId(id)), hash: bytesOfHex(hash as string) };
}

function targetOf(target: Json): Target {
  return 'key' in target
    ? { key: keyOfBytes(bytesOfHex(target.key as string)) }
    : { id: idBytesOf(parseContactId(target.id)) };
}
