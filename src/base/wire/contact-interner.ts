// Interns recently decoded contacts: equal bytes give the same object. A contact that peers name often is
// then copied, hashed and parsed once (bench: `micro decode`).

import { limits } from '../limits.js';
import { EncodedContact } from './contact-codec.js';
import { copyOf } from './slab.js';

const PAIRS = limits.contactsMet / 2;

export class ContactInterner {
  // A two-way set-associative cache. The first slot of each pair holds the more recently used contact.
  readonly #slots = new Array<EncodedContact | undefined>(limits.contactsMet);
  #nodes = 0;

  /** Counts a running node and returns its release function. The last release empties the cache. */
  open(): () => void {
    this.#nodes++;
    return () => {
      if (--this.#nodes === 0) this.#slots.fill(undefined);
    };
  }

  /** The contact between `start` and `end` of the frame. The caller has checked its lengths. */
  contactIn(frame: Uint8Array, start: number, end: number): EncodedContact {
    if (end - start > limits.contactMetBytes) return EncodedContact.ofBytes(copyOf(frame, start, end));
    const slots = this.#slots;
    const first = 2 * (hashOfId(frame, start) % PAIRS);
    const newer = slots[first];
    if (newer !== undefined && holds(newer.bytes, frame, start, end)) return newer;
    const older = slots[first + 1];
    slots[first + 1] = newer;
    if (older !== undefined && holds(older.bytes, frame, start, end)) {
      slots[first] = older;
      return older;
    }
    const contact = EncodedContact.ofBytes(copyOf(frame, start, end), true);
    slots[first] = contact;
    return contact;
  }
}

/** Shared by all nodes of the process. */
export const interner = new ContactInterner();

export function contactIn(frame: Uint8Array, start: number, end: number): EncodedContact {
  return interner.contactIn(frame, start, end);
}

/** The FNV-1a hash of the contact's id. Crafted collisions can only evict the two entries of one pair. */
function hashOfId(frame: Uint8Array, start: number): number {
  const end = start + 1 + (frame[start] as number);
  let hash = 0x811c9dc5;
  for (let at = start + 1; at < end; at++) hash = Math.imul(hash ^ (frame[at] as number), 0x01000193);
  return hash >>> 0;
}

function holds(bytes: Uint8Array, frame: Uint8Array, start: number, end: number): boolean {
  if (bytes.length !== end - start) return false;
  for (let i = 0; i < bytes.length; i++) if (bytes[i] !== frame[start + i]) return false;
  return true;
}
