// An id → its contact: registrations and held contacts, then the cache, then a walk that stops at the first exact match.

import type { FindOptions } from '../../base/call-options.js';
import type { Runtime } from '../../base/contracts/runtime.js';
import { DisgoverError, Refusal } from '../../base/errors.js';
import { bytesOfContactId, type ContactId } from '../../base/id/contact-id.js';
import { keyOf } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import type { Abortable } from '../../base/runtime/abort.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Extensions } from '../../net/extensions.js';
import type { Arbitration } from '../contacts/arbitrate.js';
import type { Contacts } from '../contacts/contacts.js';
import type { Reports } from '../reports.js';
import type { Quarantine } from '../routing/quarantine.js';
import { Votes } from './dispute.js';
import { heardOfFormerHolder } from './former-holders.js';
import type { LookupRunner, RunOptions } from './lookup-runner.js';
import type { QueryStep } from './run-lookup.js';
import { SingleFlight } from './single-flight.js';
import { type LookupOutcome, type LookupStep, stepOf } from './trace.js';
import { type VerifyOptions, type VerifyParts, verifyWithHost } from './verify-with-host.js';

/** So many holders have to repeat what is registered here before a find believes that nothing has changed. */
const ECHOES = 3;

/** So many holders are asked for a set at least: one that has begun to hold it a moment ago may not have heard of all its hosts. */
const HOLDERS_OF_SET = 3;

/**
 * So many of the k closest nodes have to deny an id, where they are more. A host announces an entity again within seconds when a quarter of them has
 * not heard, which is 5 of 20.
 */
const DENIALS = 8;

/** How long a find waits for the host of a contact that holders vouch for. */
const HOST_MS = 1_000;

const INCOMPLETE: ReadonlySet<string> = new Set(['ERR_NO_NODES', 'ERR_LOOKUP_TIMEOUT']);

/** The neighbours of this part in the node. Its constructor may use only those that `Engine` makes earlier. */
export interface FinderParts extends VerifyParts {
  readonly options: { readonly runtime: Pick<Runtime, 'now'>; readonly arbiterAdmission?: unknown };
  readonly contacts: Contacts;
  readonly self: { readonly contact: EncodedContact };
  readonly arbitration: Arbitration;
  /** What extensions know of an id: the list of a cluster. */
  readonly extensions: Pick<Extensions, 'isEmpty' | 'find' | 'areVetted' | 'covers'>;
  readonly lookupRunner: LookupRunner;
  readonly handOver: { isInDoubt(contact: EncodedContact): boolean };
  /** Contacts that the application found not to work. */
  readonly unreachable: Quarantine;
  readonly reports: Pick<Reports, 'refused'>;
}

interface SearchOptions extends Omit<FindOptions, 'signal'> {
  readonly signal?: Abortable | undefined;
  /** Whether nodes with a wider reach may be asked to search on our behalf. */
  readonly onBehalf: boolean;
}

/** What one answer of a lookup says of the id. */
interface Heard {
  /** The contact of the id after this answer. */
  readonly found?: EncodedContact | undefined;
  /** The contact in the answer, if this node remembers that it was withdrawn. */
  readonly withdrawn?: EncodedContact;
}

const NOTHING: Heard = Object.freeze({});

export class Finder {
  readonly #parts: FinderParts;
  readonly #searches = new SingleFlight<EncodedContact | undefined>();

  constructor(parts: FinderParts) {
    this.#parts = parts;
  }

  /** Walks under way. */
  get size(): number {
    return this.#searches.size;
  }

  find(id: ContactId, options: FindOptions = {}): Promise<EncodedContact | undefined> {
    const search = { ...options, onBehalf: true };
    return this.#parts.extensions.isEmpty ? this.#find(id, search) : this.#findListed(id, search);
  }

  /** Where extensions know contacts, too: theirs come before the cache, and meet what a thorough search brings. */
  async #findListed(id: ContactId, options: SearchOptions): Promise<EncodedContact | undefined> {
    options.signal?.throwIfAborted();
    const { fresh = false, agree = 1 } = options;
    const { contacts, arbitration, extensions } = this.#parts;
    // Only an extension that vets copies may know better than the host itself, unless others share the id.
    const isOwn = !extensions.areVetted && contacts.hosted(id) && !contacts.registrations.isPart(id);
    if (isOwn && !fresh) return this.#find(id, options);
    const known = fresh || agree > 1 ? undefined : this.#listed(id);
    // The host of a contact may know of nodes outside the list that have displaced it or added to it.
    const current = known && contacts.registrations.current(id);
    const rival = current !== contacts.registrations.own(id) ? this.#ifFresh(current) : undefined;
    const found = known === undefined ? await this.#find(id, options) : rival;
    const listed = known ?? this.#listed(id);
    return listed && found ? arbitration.decide(listed, found) : (found ?? listed);
  }

  /** What an extension knows of the id. */
  #listed(id: ContactId): EncodedContact | undefined {
    const { contacts, extensions, options, unreachable } = this.#parts;
    const listed = extensions.find(id);
    if (listed === undefined || unreachable.holdsContact(listed, options.runtime.now())) return undefined;
    if (extensions.areVetted) return listed;
    if (options.arbiterAdmission === undefined) return this.#ifUsable(listed);
    const observed = contacts.pinged(listed);
    return observed instanceof Refusal ? undefined : this.#ifUsable(observed.current);
  }

  /** On behalf of a node that reaches less: what this node finds itself, and for how long it is vouched for. */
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
      // Of the node itself nobody else knows better; an entity that is registered here may have moved.
      const known = this.#ifFresh(fresh && !isRegistered ? contacts.hosted(id) : contacts.findLocally(id));
      if (known !== undefined && !(fresh && isRegistered) && !handOver.isInDoubt(known)) return known;
      if (!fresh && contacts.cache.isMissing(id)) return undefined;
    }
    const isThorough = fresh || agree > 1 || paths > 1;
    // An id has no space in it.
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

  /** The steps of a walk to the id, which ends with the first that found it. Asks the network even for what is known here. */
  async *lookup(id: ContactId, options: RunOptions): AsyncGenerator<LookupStep, LookupOutcome, undefined> {
    const target = { id: bytesOfContactId(id) };
    const key = keyOf(target.id);
    const deadline = this.#deadlineOf(options);
    let last: { readonly step: QueryStep; readonly contact: EncodedContact } | undefined;
    let revived: typeof last;
    const isFound = (step: QueryStep): boolean => {
      const { found, withdrawn } = this.#heardIn(step, id);
      if (withdrawn !== undefined) revived ??= { step, contact: withdrawn };
      if (found !== undefined) last = { step, contact: found };
      return found !== undefined;
    };
    const steps = this.#parts.lookupRunner.steps(
      { target },
      { ...options, onBehalf: true, oneWillDo: true, burst: true },
      isFound,
    );
    try {
      for (let next = await steps.next(); ; next = await steps.next()) {
        if (next.done) return (next.value ?? 'found') as LookupOutcome; // where nobody is, the walk has thrown
        if (revived?.step === next.value) {
          const hosted = await this.#verify(revived.contact, {
            deadline,
            signal: options.signal,
            ifSilent: 'drop',
          });
          if (hosted !== undefined) {
            yield stepOf(next.value, key, hosted.contact);
            return 'found';
          }
        }
        yield stepOf(next.value, key, last?.step === next.value ? last.contact.contact : undefined);
      }
    } finally {
      // Also where the caller leaves the loop at the step just yielded.
      await steps.return('closest');
    }
  }

  async #search(
    id: ContactId,
    agree: number,
    options: RunOptions & { readonly signal: Abortable },
  ): Promise<EncodedContact | undefined> {
    const { arbitration, contacts, lookupRunner } = this.#parts;
    const own = contacts.registrations.own(id);
    const exact = this.#ifUsable(contacts.exact(id)?.contact);
    const vouched = exact === undefined || this.#mayBeOutdated(exact) ? undefined : exact;
    const stored = vouched ?? own;
    let isSet = stored !== undefined && contacts.isShared(stored);
    let standing = agree > 1 || own !== undefined || isSet ? stored : undefined;
    let agreed = vouched !== undefined && (agree > 1 || isSet) ? 1 : 0;
    let echoes = 0;
    let isSure = true;
    // The word of nodes that may have missed later changes.
    let doubtful = standing === undefined ? exact : undefined;
    // A holder has it, and this node remembers its withdrawal: its host may have registered it again.
    let revived: EncodedContact | undefined;
    const votes = new Votes();
    const { signal } = options;
    const deadline = this.#deadlineOf(options);
    const visit = (step: QueryStep): boolean => {
      if (isUnsure(step, options)) isSure = false;
      const { found, withdrawn } = this.#heardIn(step, id, standing);
      votes.add(step, (found ?? withdrawn) !== undefined);
      revived ??= withdrawn;
      if (found === undefined) {
        doubtful ??= this.#ifUsable(heardOfFormerHolder(step, id, contacts));
        return false;
      }
      standing = found;
      isSet ||= contacts.isShared(found);
      if (agree === 1 && !isSet && own?.equals(found)) return ++echoes === ECHOES;
      return ++agreed >= (isSet ? Math.max(agree, HOLDERS_OF_SET) : agree);
    };
    try {
      const end = await lookupRunner.run({ target: { id: bytesOfContactId(id) } }, options, visit);
      if (standing !== undefined && this.#ifFresh(standing) === undefined)
        [doubtful, standing] = [standing, undefined];
      // No single host speaks for a set.
      if (standing && own === undefined && !isSet) {
        const ifRefused = this.#isUnlisted(standing) ? 'drop' : 'keep';
        if ((ifRefused === 'drop' || votes.dispute(standing)) && !arbitration.isOfSeveral(standing)) {
          const soon = Math.min(deadline, this.#deadlineOf({ timeoutMs: HOST_MS }));
          return await this.#verify(standing, { deadline: soon, signal, ifSilent: 'keep', ifRefused });
        }
      }
      if (standing === undefined && revived !== undefined) {
        const isUndisputed = !votes.dispute(revived);
        standing = await this.#verify(revived, { deadline, signal, ifSilent: 'drop', isUndisputed });
      }
      if (standing === undefined && doubtful !== undefined)
        standing = await this.#verify(doubtful, { deadline, signal, ifSilent: 'drop' });
      if (standing === undefined && isSure && end === 'closest') contacts.cache.missed(id);
      return standing;
    } catch (error) {
      // Fewer than were wanted have answered, or only we ourselves: what is known is better than nothing.
      const isShort = error instanceof DisgoverError && INCOMPLETE.has(error.code);
      if (standing === undefined || !isShort) throw error;
      return standing;
    }
  }

  #deadlineOf({ timeoutMs = limits.lookupMs }: RunOptions): number {
    return this.#parts.options.runtime.now() + timeoutMs;
  }

  async #verify(contact: EncodedContact, options: VerifyOptions): Promise<EncodedContact | undefined> {
    return this.#ifUsable(await verifyWithHost(contact, this.#parts, options));
  }

  /** `earlier`: the contact after the answers before this one. */
  #heardIn(step: QueryStep, id: ContactId, earlier?: EncodedContact): Heard {
    if (step.type === 'failed' || step.nodes.exact === undefined) return NOTHING;
    const { contact, ttlSeconds } = step.nodes.exact;
    const { contacts, reports } = this.#parts;
    if (this.#ifUsable(contact) === undefined || heardOfFormerHolder(step, id, contacts)) return NOTHING;
    const observed =
      contact.id === id
        ? contacts.found(contact, {
            ttlMs: ttlSeconds * 1_000,
            from: step.peer.contact,
            earlier,
          })
        : new Refusal('ID_MISMATCH', `asked ${id} got ${contact.id}`);
    if (observed instanceof Refusal) {
      reports.refused(step.peer.contact.id, observed);
      return NOTHING;
    }
    return observed.current === undefined
      ? { withdrawn: contact }
      : { found: this.#ifUsable(observed.current) };
  }

  /** Whether a complete list lacks the contact. It may be left from a member that has another address now. */
  #isUnlisted(contact: EncodedContact): boolean {
    const { extensions, self } = this.#parts;
    return extensions.covers(self.contact.id) && !extensions.find(contact.id)?.equals(contact);
  }

  /** Whether the contact is left from an earlier time as its holder. */
  #mayBeOutdated(contact: EncodedContact): boolean {
    const { contacts, handOver } = this.#parts;
    return (
      contacts.isHeldElsewhere(contact) || handOver.isInDoubt(contact) || this.#ifFresh(contact) === undefined
    );
  }

  /** The contact, if it is usable without a word from its host. */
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

/** Whether there are nodes that might know more than was asked for. */
function isUnsure(step: QueryStep, { onBehalf }: RunOptions): boolean {
  if (step.type === 'failed') return step.isOnBehalf === true;
  return step.nodes.beyond === true && !onBehalf;
}
