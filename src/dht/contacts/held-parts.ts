// The held parts of one set, one for each host, and the arbiter's merge of the live ones.

import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

/** A replica of a contact or of a part. */
export interface Copy {
  /** `away`: we have left the k closest. `returned`: we are back. An announce or confirmation clears it. */
  lapse?: 'away' | 'returned' | undefined;
}

export interface HeldPart extends Copy {
  readonly contact: EncodedContact;
  readonly until: number;
  readonly announcer?: ContactId | undefined;
}

export type Merge = (a: EncodedContact, b: EncodedContact) => EncodedContact;

export class HeldParts {
  readonly #merge: Merge;
  // By host. Bounded by limits.partsOfContact.
  readonly #parts = new Map<string, HeldPart>();
  /** The cached merge. Cleared when a part changes or ends. */
  #merged: EncodedContact | undefined;
  #bytes = 0;

  constructor(merge: Merge) {
    this.#merge = merge;
  }

  get size(): number {
    return this.#parts.size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  values(): Iterable<HeldPart> {
    return this.#parts.values();
  }

  get(host: string): HeldPart | undefined {
    return this.#parts.get(host);
  }

  /** Replaces the host's previous part. A new host is ignored if the set is full. */
  keep(host: string, part: HeldPart): void {
    const before = this.#parts.get(host);
    if (before === undefined && this.size >= limits.partsOfContact) return;
    this.#parts.set(host, part);
    this.#bytes += cost(host, part) - (before === undefined ? 0 : cost(host, before));
    if (before === undefined) this.#merged &&= this.#merge(this.#merged, part.contact);
    else if (!before.contact.equals(part.contact)) this.#merged = undefined;
    for (const contact of [part.contact, before?.contact, this.#merged]) contact?.forgetParsed();
  }

  clear(): void {
    for (const host of this.#parts.keys()) this.end(host);
  }

  end(host: string): void {
    const part = this.#parts.get(host);
    if (part === undefined) return;
    this.#parts.delete(host);
    this.#bytes -= cost(host, part);
    this.#merged = undefined;
  }

  drop(contact: EncodedContact): void {
    for (const [host, part] of this.#parts) if (part.contact.equals(contact)) this.end(host);
  }

  dropExpired(now: number): void {
    for (const [host, { until }] of this.#parts) if (until <= now) this.end(host);
  }

  /** The merge of the live parts, and when the first of them expires. */
  merged(now: number): Omit<HeldPart, 'announcer'> | undefined {
    this.dropExpired(now);
    if (this.size === 0) return undefined;
    this.#merged ??= this.#mergeAll();
    let until = Number.POSITIVE_INFINITY;
    for (const part of this.#parts.values()) until = Math.min(until, part.until);
    return { contact: this.#merged, until };
  }

  #mergeAll(): EncodedContact {
    let merged = Array.from(this.#parts.values(), ({ contact }) => contact);
    // Merge in pairs, so that most merges are of small sets.
    while (merged.length > 1) {
      merged = merged.flatMap((contact, i) => {
        if (i % 2 === 1) return [];
        const next = merged[i + 1];
        return next === undefined ? contact : this.#merge(contact, next);
      });
    }
    for (const { contact } of this.#parts.values()) contact.forgetParsed();
    return merged[0] as EncodedContact;
  }
}

/** The memory that a part takes. Its bytes count twice, because the cached merge also contains them. */
function cost(host: string, { contact }: HeldPart): number {
  return 2 * contact.bytes.length + host.length + limits.heldEntryOverheadBytes;
}
