// Keeps a set without leases from shrinking for this node's finds and watches.
//
// Problem: a search may hear other nodes than the last one did. Behind a partition, the nodes that stand in for the holders
// have only what hosts have announced since. And just after it has healed, the holders lack what the stand-ins have. But a
// result cannot simply be merged with the last one, because the set may have been deleted, and its name used again.
//
// So the node remembers the versions that a search has read, each with its sources: the nodes that returned it. A source's
// response to a later search replaces its version. If a result lacks elements of a version that is left, the sources are asked. One
// that has dropped its version shows that the set has ended. Otherwise the elements stay, also if the sources are
// unresponsive.
//
// Invariant: a result lacks elements of an earlier one only if a source has dropped them, or all sources have exited and
// this node is no host of the set. That holds for as long as a replica can live, and for as many sets as the cache can hold.

import { LRUCache } from 'lru-cache';
import { provesExit } from '../../../base/evidence.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import { limits } from '../../../base/limits.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { Freshness } from '../../../base/wire/messages.js';
import type { Arbitration } from '../../arbitration/arbitrate.js';
import type { KademliaDeps } from '../../kademlia/deps.js';
import type { Contacts } from '../contacts/contacts.js';
import { asConfirmed, asMerge, type Copy } from '../contacts/copy.js';

export interface EarlierReadsDeps extends Pick<KademliaDeps, 'options' | 'alarms' | 'self' | 'findNode'> {
  readonly arbitration: Arbitration;
  readonly contacts: Contacts;
}

/** What a node has told a search. Without a copy, it is sure that it has none. */
export interface HolderResponse {
  readonly node: EncodedContact;
  readonly copy: Copy | undefined;
}

interface EndedSearch {
  readonly startedAt: number;
  readonly holderResponses: readonly HolderResponse[];
}

interface Version {
  readonly set: Copy;
  sources: EncodedContact[];
}

/** What one search has read. */
interface SetRead {
  readonly versions: readonly Version[];
  readonly endedAt: number;
  /** Until then, the sources are not asked again, because unresponsive ones would delay each find. */
  standsUntil: number;
  /** Whether this node had registered a part of the set at the time. */
  readonly isOfHost: boolean;
}

/** What a source says about its version. `unknown`: it has exited, or is joining or closing. */
type Testimony = 'mayHave' | 'dropped' | 'unknown';

/** A read outlasts a search only across a partition, or if the two overlap. Beyond this many, the latest are not remembered. */
const MAX_READS_OF_SET = 16;

export class EarlierReads {
  readonly #deps: EarlierReadsDeps;
  // As in the cache, a version counts as the number of contacts that its bytes would fill.
  #reads: LRUCache<ContactId, readonly SetRead[]> | undefined;

  constructor(deps: EarlierReadsDeps) {
    this.#deps = deps;
  }

  /**
   * Remembers the responses of a search, and resolves to its result with the elements that it must not lack. Never rejects.
   * @param freshness Its `waitMs` limits the wait for the sources.
   */
  async complete(
    id: ContactId,
    found: Copy | undefined,
    { holderResponses: responses, startedAt }: EndedSearch,
    freshness: Freshness,
  ): Promise<Copy | undefined> {
    // A search that has overlapped a read may have heard the same sources, but earlier.
    const earlier = this.#readsOf(id).filter(
      (read) => read.endedAt > startedAt || !isReplacedBy(responses, read),
    );
    const seen = new Set([...earlier, ...this.#readOf(responses, found)]);
    this.#store(id, [...seen]);
    // With `alive`, a set without a responsive host is not found, whatever its elements.
    if (found === undefined && freshness.alive) return found;
    const sets: Copy[] = [];
    const deadline = this.#now + freshness.waitMs;
    // Other searches may end while the sources are asked, so their reads are judged in a further round. After the deadline no
    // source is asked, which ends the loop.
    for (let reads = earlier; reads.length > 0; reads = this.#readsOf(id).filter((read) => !seen.has(read))) {
      for (const read of reads) seen.add(read);
      const left = { ...freshness, waitMs: deadline - this.#now };
      const verdicts = await Promise.all(reads.map((read) => this.#mustAdd(read, found, left)));
      const obsolete = reads.filter((_, i) => !verdicts[i]);
      this.#store(
        id,
        this.#readsOf(id).filter((read) => !obsolete.includes(read)),
      );
      sets.push(...reads.flatMap(({ versions }, i) => (verdicts[i] ? versions.map(({ set }) => set) : [])));
    }
    if (sets[0] === undefined) return found;
    const result = found ?? { ...asConfirmed(sets[0], this.#now), silent: 'host' };
    const { arbitration } = this.#deps;
    const contact = sets.reduce((merge, set) => arbitration.decide(set.contact, merge), result.contact);
    return asMerge({ ...result, contact });
  }

  /** The remembered versions of the id's set, which may have more than this node's own copies. */
  versionsOf(id: ContactId): readonly Copy[] {
    return this.#readsOf(id).flatMap(({ versions }) => versions.map(({ set }) => asMerge(set)));
  }

  /** The address of a node that has closed may never refuse a connection, and would then look like a partition. */
  onGoodbye({ id }: EncodedContact): void {
    for (const reads of this.#reads?.values() ?? [])
      for (const version of reads.flatMap(({ versions }) => versions))
        version.sources = version.sources.filter((node) => node.id !== id);
  }

  get #now(): number {
    return this.#deps.options.runtime.now();
  }

  #readsOf(id: ContactId): readonly SetRead[] {
    const isUnexpired = ({ set }: Version) => set.expiresAt > this.#now;
    return this.#reads?.get(id)?.filter(({ versions }) => versions.some(isUnexpired)) ?? [];
  }

  #store(id: ContactId, allReads: readonly SetRead[]): void {
    if (allReads.length === 0) return void this.#reads?.delete(id);
    const reads = allReads.slice(0, MAX_READS_OF_SET);
    const size = reads
      .flatMap(({ versions }) => versions)
      .reduce((sum, { set }) => sum + Math.ceil(set.contact.bytes.length / limits.contactBytes), 0);
    this.#reads ??= new LRUCache({ maxSize: limits.cacheEntries });
    this.#reads.set(id, reads, { size });
  }

  /** The read to remember, or none if no response has a set without leases. */
  #readOf(responses: readonly HolderResponse[], found: Copy | undefined): SetRead[] {
    const versions: Version[] = [];
    for (const { node, copy } of responses) {
      if (copy === undefined || !this.#deps.contacts.values.isGrowOnlySet([copy])) continue;
      node.keepBytes();
      const same = versions.find(({ set }) => set.contact.equals(copy.contact));
      if (same !== undefined) {
        same.sources.push(node);
        continue;
      }
      // Usually the version is the result, which the cache keeps anyway.
      const contact = found?.contact.equals(copy.contact) ? found.contact : copy.contact;
      contact.keepBytes();
      versions.push({ set: { ...copy, contact }, sources: [node] });
    }
    return versions.length === 0
      ? []
      : [{ versions, endedAt: this.#now, standsUntil: -Infinity, isOfHost: this.#isHostOf(versions) }];
  }

  #isHostOf([version]: readonly Version[]): boolean {
    return version !== undefined && this.#deps.contacts.registrations.has(version.set.contact.id);
  }

  /** Whether the read has elements that the result lacks, and its set has not ended. */
  async #mustAdd(read: SetRead, found: Copy | undefined, freshness: Freshness): Promise<boolean> {
    const { versions } = read;
    if (found !== undefined && !versions.some(({ set }) => this.#wouldGrow(found.contact, set.contact)))
      return false;
    if (this.#now < read.standsUntil || freshness.waitMs <= 0) return true;
    const timeIsUp = this.#deps.alarms.sleep(freshness.waitMs).then((): Testimony => 'mayHave');
    const testimonies = await Promise.all(
      versions.flatMap(({ set, sources }) =>
        sources.map((node) => Promise.race([this.#ask(node, set.contact, freshness), timeIsUp])),
      ),
    );
    // A set ends only with its last host.
    const isStillHosted = read.isOfHost && this.#isHostOf(versions);
    if (testimonies.includes('dropped') || !(isStillHosted || testimonies.includes('mayHave'))) return false;
    read.standsUntil = this.#now + limits.cacheMs;
    return true;
  }

  async #ask(source: EncodedContact, set: EncodedContact, freshness: Freshness): Promise<Testimony> {
    const { arbitration, contacts, self } = this.#deps;
    const testimonyOf = (current: EncodedContact | undefined) =>
      current !== undefined && arbitration.includes(current, set) ? 'mayHave' : 'dropped';
    if (source.id === self.contact.id)
      return testimonyOf(contacts.values.arbitrate(contacts.copiesOf(set.id))?.contact);
    const query = {
      target: { id: set.idBytes },
      exactWillDo: true,
      // The source may wait for hosts, and must still respond in time.
      freshness: { ...freshness, alive: false, waitMs: Math.floor(freshness.waitMs / 2) },
      valuesAtHand: () => [set],
    };
    try {
      const { exact, unsure } = await this.#deps.findNode(source, query, {});
      if (unsure !== undefined) return 'unknown';
      const isValid =
        exact?.contact.id === set.id && !contacts.screening.refusalOf(exact.contact, { from: source });
      return testimonyOf(isValid ? exact.contact : undefined);
    } catch (error) {
      return provesExit(error) ? 'unknown' : 'mayHave';
    }
  }

  #wouldGrow(found: EncodedContact, set: EncodedContact): boolean {
    const { arbitration } = this.#deps;
    return (
      arbitration.mayBeSet(found) && !arbitration.isLeasedSet(found) && !arbitration.includes(found, set)
    );
  }
}

/** Whether one source of each version has responded again. That is the usual case, and needs no merge. */
function isReplacedBy(responses: readonly HolderResponse[], { versions }: SetRead): boolean {
  // The result may leave out the copy of an unresponsive host.
  const hasResponded = ({ id }: EncodedContact) =>
    responses.some(({ node, copy }) => node.id === id && copy?.silent !== 'host');
  return versions.every(({ sources }) => sources.some(hasResponded));
}
