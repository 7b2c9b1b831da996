// Resolves an id to its contact: from the registrations, the replicas or the cache, or else by a lookup.

import type { FindOptions } from '../../base/call-options.js';
import type { Runtime } from '../../base/contracts/runtime.js';
import { DisgoverError, Refusal } from '../../base/errors.js';
import { bytesOfContactId, type ContactId } from '../../base/id/contact-id.js';
import { keyOf } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import type { Abortable } from '../../base/runtime/abort.js';
import { haveSameAddresses } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Extensions } from '../../net/extensions.js';
import type { Arbitration } from '../contacts/arbitrate.js';
import type { Contacts } from '../contacts/contacts.js';
import type { Reports } from '../reports.js';
import type { Quarantine } from '../routing/quarantine.js';
import { FindTally, type Reply, type TallyRules } from './find-tally.js';
import type { LookupEnd } from './lookup.js';
import type { LookupRunner, RunOptions } from './lookup-runner.js';
import type { QueryStep } from './run-lookup.js';
import { SingleFlight } from './single-flight.js';
import { type LookupOutcome, type LookupStep, stepOf } from './trace.js';
import { type HostCheck, type VerifyParts, verifyWithHost } from './verify-with-host.js';

/**
 * A find ends after this many of the k closest nodes have answered without the id. Up to 5 of 20 holders may
 * lack a live contact: if more miss an announce, the host repeats it within seconds.
 */
const DENIALS = 8;

/** How long a find waits for the host's answer, if silence would not make it drop the contact. */
const HOST_MS = 1_000;

const INCOMPLETE: ReadonlySet<string> = new Set(['ERR_NO_NODES', 'ERR_LOOKUP_TIMEOUT']);

export interface FinderParts extends VerifyParts {
  readonly options: { readonly runtime: Pick<Runtime, 'now'>; readonly arbiterAdmission?: unknown };
  readonly contacts: Contacts;
  readonly self: { readonly contact: EncodedContact };
  readonly arbitration: Arbitration;
  /** Extensions may know contacts too, for example from the member list of a cluster. */
  readonly extensions: Pick<Extensions, 'isEmpty' | 'find' | 'areVetted' | 'covers'>;
  readonly lookupRunner: LookupRunner;
  readonly handOver: { isInDoubt(contact: EncodedContact): boolean };
  /** Contacts that the application has reported as unreachable. */
  readonly unreachable: Quarantine;
  readonly reports: Pick<Reports, 'refused'>;
}

interface SearchOptions extends Omit<FindOptions, 'signal'> {
  readonly signal?: Abortable | undefined;
  /** Whether nodes with other transports may be asked to search for us. */
  readonly onBehalf: boolean;
}

const NOTHING: Reply = Object.freeze({});

export class Finder {
  readonly #parts: FinderParts;
  readonly #rules: TallyRules;
  readonly #searches = new SingleFlight<EncodedContact | undefined>();

  constructor(parts: FinderParts) {
    this.#parts = parts;
    this.#rules = {
      isShared: (contact) => parts.contacts.isShared(contact),
      isMerged: (contact) => parts.arbitration.isOfSeveral(contact),
      isFresh: (contact) => this.#ifFresh(contact) !== undefined,
      isUnlisted: (contact) =>
        parts.extensions.covers(parts.self.contact.id) && !parts.extensions.find(contact.id)?.equals(contact),
    };
  }

  /** The number of searches in progress. */
  get size(): number {
    return this.#searches.size;
  }

  find(id: ContactId, options: FindOptions = {}): Promise<EncodedContact | undefined> {
    const search = { ...options, onBehalf: true };
    return this.#parts.extensions.isEmpty ? this.#find(id, search) : this.#findListed(id, search);
  }

  /** Finds with extensions. Their contact beats the cache; the arbiter compares it with a lookup's result. */
  async #findListed(id: ContactId, options: SearchOptions): Promise<EncodedContact | undefined> {
    options.signal?.throwIfAborted();
    const { fresh = false, agree = 1 } = options;
    const { contacts, arbitration, extensions } = this.#parts;
    // Prefer our own hosted contact, unless an extension checks copies or other hosts share the id.
    const isOwn = !extensions.areVetted && contacts.hosted(id) && !contacts.registrations.isPart(id);
    if (isOwn && !fresh) return this.#find(id, options);
    const known = fresh || agree > 1 ? undefined : this.#listed(id);
    // If we host the id, we may know that a node outside the cluster list has displaced or extended it.
    const current = known && contacts.registrations.current(id);
    const rival = current !== contacts.registrations.own(id) ? this.#ifFresh(current) : undefined;
    const orListed = (error: unknown) => {
      // The list may have contacts of a host that restarts, while no node is left to ask.
      const isAlone = error instanceof DisgoverError && error.code === 'ERR_NO_NODES';
      if (isAlone && agree === 1 && extensions.areVetted && this.#listed(id)) return undefined;
      throw error;
    };
    const found = known === undefined ? await this.#find(id, options).catch(orListed) : rival;
    const listed = known ?? this.#listed(id);
    return listed && found ? arbitration.decide(listed, found) : (found ?? listed);
  }

  /** The contact that an extension has for the id. */
  #listed(id: ContactId): EncodedContact | undefined {
    const { contacts, extensions, options, unreachable } = this.#parts;
    const listed = extensions.find(id);
    if (listed === undefined || unreachable.holdsContact(listed, options.runtime.now())) return undefined;
    if (extensions.areVetted) return listed;
    if (options.arbiterAdmission === undefined) return this.#ifUsable(listed);
    const observed = contacts.pinged(listed);
    return observed instanceof Refusal ? undefined : this.#ifUsable(observed.current);
  }

  /** Finds an id for a node that has fewer transports. Returns the contact with its remaining TTL. */
  async findFor(
    id: ContactId,
    signal: Abortable,
  ): Promise<{ readonly contact: EncodedContact; readonly ttlMs: number } | undefined> {
    const contact = await this.#find(id, { signal, timeoutMs: limits.onBehalfMs, onBehalf: false });
    if (contact === undefined) return undefined;
    const { contacts } = this.#parts;
    const ttlMs = contacts.cache.ttlMs(id);
    return (ttlMs === 0 && contacts.exact(id)) || { contact, ttlMs };
  }

  async #find(id: ContactId, options: SearchOptions): Promise<EncodedContact | undefined> {
    options.signal?.throwIfAborted();
    const { contacts, handOver } = this.#parts;
    const { fresh = false, agree = 1, paths = 1, timeoutMs, onBehalf } = options;
    const isRegistered = contacts.registrations.has(id);
    if (agree === 1) {
      // A fresh find still trusts this node's own contact, but a registered entity may have moved.
      const known = this.#ifFresh(fresh && !isRegistered ? contacts.hosted(id) : contacts.findLocally(id));
      if (known !== undefined && !(fresh && isRegistered) && !handOver.isInDoubt(known)) return known;
      if (!fresh && contacts.cache.isMissing(id)) return undefined;
    }
    const isThorough = fresh || agree > 1 || paths > 1;
    // Ids contain no spaces.
    const key = `${id} ${agree} ${paths} ${timeoutMs} ${onBehalf} ${isThorough}`;
    return this.#searches.join(key, options.signal, (signal) =>
      this.#search(id, agree, {
        paths,
        signal,
        onBehalf,
        oneWillDo: agree === 1,
        burst: agree === 1,
        ...(!isThorough && { denials: DENIALS }),
        ...(timeoutMs !== undefined && { timeoutMs }),
      }),
    );
  }

  /** Yields the steps of a lookup until one finds the id. Asks the network even if the id is known here. */
  async *lookup(id: ContactId, options: RunOptions): AsyncGenerator<LookupStep, LookupOutcome, undefined> {
    const target = { id: bytesOfContactId(id) };
    const key = keyOf(target.id);
    const deadline = this.#deadlineOf(options);
    let last: { readonly step: QueryStep; readonly contact: EncodedContact } | undefined;
    let revived: typeof last;
    const isFound = (step: QueryStep): boolean => {
      const { found, withdrawn } = this.#replyIn(step, id);
      if (withdrawn !== undefined) revived ??= { step, contact: withdrawn };
      if (found !== undefined) last = { step, contact: found };
      return found !== undefined;
    };
    const run = { ...options, onBehalf: true, oneWillDo: true, burst: true };
    const steps = this.#parts.lookupRunner.steps({ target }, run, isFound);
    try {
      for (let next = await steps.next(); ; next = await steps.next()) {
        if (next.done) return (next.value ?? 'found') as LookupOutcome; // 'no-nodes' throws
        if (revived?.step === next.value) {
          const check = { contact: revived.contact, ifSilent: 'drop' } as const;
          const hosted = await this.#verify(check, deadline, options.signal);
          if (hosted !== undefined) {
            yield stepOf(next.value, key, hosted.contact);
            return 'found';
          }
        }
        yield stepOf(next.value, key, last?.step === next.value ? last.contact.contact : undefined);
      }
    } finally {
      // Also stops the lookup if the caller leaves its loop early.
      await steps.return('closest');
    }
  }

  /** Runs the lookup, and asks the host if the replies leave a doubt. */
  async #search(id: ContactId, agree: number, options: RunOptions): Promise<EncodedContact | undefined> {
    const { contacts, lookupRunner } = this.#parts;
    const own = contacts.registrations.own(id);
    const local = this.#ifUsable(contacts.exact(id)?.contact);
    const isLocalStale = local !== undefined && this.#mayBeOutdated(local);
    const onBehalf = options.onBehalf === true;
    const tally = new FindTally(this.#rules, { agree, onBehalf, own, local, isLocalStale });
    const deadline = this.#deadlineOf(options);
    const visit = (step: QueryStep) => tally.add(step, this.#replyIn(step, id, tally.current));
    let end: LookupEnd | undefined;
    try {
      end = await lookupRunner.run({ target: { id: bytesOfContactId(id) } }, options, visit);
    } catch (error) {
      // Too few holders have answered. The best contact so far is better than an error.
      if (tally.current && error instanceof DisgoverError && INCOMPLETE.has(error.code)) return tally.current;
      throw error;
    }
    const verdict = tally.verdict(end);
    if (verdict.type === 'found') return verdict.contact;
    for (const check of verdict.type === 'ask-host' ? verdict.checks : []) {
      const confirmed = await this.#verify(check, deadline, options.signal);
      if (confirmed !== undefined) return confirmed;
    }
    if (verdict.isConclusive) contacts.cache.missed(id);
    return undefined;
  }

  #deadlineOf({ timeoutMs = limits.lookupMs }: RunOptions): number {
    return this.#parts.options.runtime.now() + timeoutMs;
  }

  async #verify(check: HostCheck, deadline: number, signal?: Abortable): Promise<EncodedContact | undefined> {
    const leftMs = deadline - this.#parts.options.runtime.now();
    const ms = check.ifSilent === 'keep' ? Math.min(leftMs, HOST_MS) : leftMs;
    return this.#ifUsable(await verifyWithHost(check, this.#parts, ms, signal));
  }

  /** Passes the contact in a reply to the arbiter. `earlier` is the result of the previous replies. */
  #replyIn(step: QueryStep, id: ContactId, earlier?: EncodedContact): Reply {
    if (step.type === 'failed' || step.nodes.exact === undefined) return NOTHING;
    const { contact, ttlSeconds } = step.nodes.exact;
    const { contacts, reports } = this.#parts;
    if (this.#ifUsable(contact) === undefined) return NOTHING;
    if (contact.id === id && this.#isFromFormerHolder(step, contact, ttlSeconds)) return { stale: contact };
    const observed =
      contact.id === id
        ? contacts.found(contact, { ttlMs: ttlSeconds * 1_000, from: step.peer.contact, earlier })
        : new Refusal('ID_MISMATCH', `asked ${id} got ${contact.id}`);
    if (observed instanceof Refusal) {
      reports.refused(step.peer.contact.id, observed);
      return NOTHING;
    }
    return observed.current === undefined
      ? { withdrawn: contact }
      : { found: this.#ifUsable(observed.current) };
  }

  /**
   * Whether the reply may be stale: its sender has left the k closest, or gives a TTL of 0 because it has yet
   * to ask the host. False for a reply from the host, and for a set, which only holders have in full.
   */
  #isFromFormerHolder({ peer, isOnBehalf }: QueryStep, contact: EncodedContact, ttlSeconds: number): boolean {
    if (isOnBehalf || (peer.isHolder && ttlSeconds !== 0) || contact.parse() instanceof Refusal) return false;
    return !haveSameAddresses(contact, peer.contact) && !this.#parts.contacts.isShared(contact);
  }

  /** Whether the local copy may have missed an update. */
  #mayBeOutdated(contact: EncodedContact): boolean {
    const { contacts, handOver } = this.#parts;
    return (
      contacts.isHeldElsewhere(contact) || handOver.isInDoubt(contact) || this.#ifFresh(contact) === undefined
    );
  }

  /** The contact, if it can be used without asking its host. */
  #ifFresh(contact: EncodedContact | undefined): EncodedContact | undefined {
    return contact && this.#parts.contacts.staleness(contact) === undefined
      ? this.#ifUsable(contact)
      : undefined;
  }

  #ifUsable(contact: EncodedContact | undefined): EncodedContact | undefined {
    const { contacts, unreachable, options } = this.#parts;
    if (contact === undefined || contacts.staleness(contact) === 'ended') return undefined;
    return unreachable.holdsContact(contact, options.runtime.now()) ? undefined : contact;
  }
}
