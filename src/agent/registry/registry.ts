// The writes of clients. Each is checked against the record and the list, and becomes an event of the record.

import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { AgentRows, RowListener } from '../../cluster/agent-rows.js';
import type { Row } from '../../cluster/directory/batch.js';
import type { Listing } from '../../cluster/directory/merged-contacts.js';
import { type Health, isFailing, unhealthy } from '../../cluster/directory/row-state.js';
import { addressOf } from '../../cluster/member.js';
import { startOf } from '../../cluster/twins/process.js';
import {
  bytesOfContactId,
  type Contact,
  type ContactId,
  type ContactInput,
  contactIdOfBytes,
  type Disgover,
  DisgoverError,
  type FindOptions,
  type Logger,
  parseContactId,
  type Runtime,
} from '../../index.js';
import type { Store } from '../store/store.js';
import { type Check, checkCheck, checkTtl, isSameCheck } from './check.js';
import { contains, digestOf, filledFields, type Given, nextVersion } from './contact-versions.js';
import { etagOf } from './etag.js';
import { readHandle, writeHandle } from './handle.js';
import type { Probe } from './probe.js';
import { Reconciler } from './reconciler.js';
import { healthOf, type RecordEvent, type RegistrationRecord } from './record.js';
import { Records } from './records.js';
import { restore } from './restore.js';
import { HOST_MS, isLiving, Rivals } from './rivals.js';
import { StoredTombstones } from './stored-tombstones.js';
import { deleteByTakeOver } from './take-over.js';

/** If one of the functions throws, the call ends with this error and has changed nothing. */
export interface WriteOptions {
  /** Gets the current contact, failing or not. No other write of the id at this agent intervenes. */
  readonly expect?: ((current: Contact | undefined) => void) | undefined;
  /** Called with each contact that the write could change or end, also those of stopped agents. */
  readonly authorize?: ((contact: Contact) => void) | undefined;
  /** From an earlier put: the call acts only on that registration. @throws DisgoverError `ERR_SUPERSEDED`. */
  readonly handle?: string | undefined;
}

export interface PutOptions extends WriteOptions {
  /** Length of the lease in seconds, an integer from 5 to 86400. Default: no expiry. */
  readonly ttl?: number | undefined;
  readonly check?: Check | undefined;
  /** The registration replaces no other, and is listed only while no other is. */
  readonly standby?: boolean | undefined;
  /** Whether the put passes a TTL check that fails. Default true. */
  readonly isHeartbeat?: boolean;
  /** The registration begins in this maintenance. */
  readonly maintenance?: Health | undefined;
  /** The state in which a new TTL check starts. Default: passing. */
  readonly initial?: Health | undefined;
  /** Its error refuses a handle whose record is gone, because a successor may not be known yet. */
  readonly whyNotReady?: () => DisgoverError | undefined;
  /** The address of the client. Checks may only connect to this host. Default: this machine. */
  readonly from?: string | undefined;
}

export interface Lease {
  /** Seconds. */
  readonly ttl: number;
  /** End of the lease in seconds since the Unix epoch, rounded up. */
  readonly expires: number;
}

export interface Registered extends Partial<Lease> {
  /** For a set, the merge of all parts. */
  readonly contact: Contact;
  /** Whether no living member had registered the id before. */
  readonly isNew: boolean;
  readonly handle: string;
  readonly health: Health | undefined;
}

export interface RegistryParts {
  readonly node: Disgover;
  readonly rows: AgentRows;
  readonly store: Store;
  readonly runtime: Runtime;
  readonly log: Logger;
  readonly probe: Probe;
  /** Why the agent is not admitted, if it is not. Only writes of clients call it. */
  readonly whyNotAdmitted: () => string | undefined;
}

/** The first result of a new TCP or HTTP check. */
interface Probed extends Pick<PutOptions, 'initial'> {
  readonly isProbed: boolean;
}

const ID_BYTES = 24;
/** Longest wait for the first result of a check. Clients give up after 10 seconds. */
const FIRST_PROBE_MS = 5_000;
/** How long a delete of an unknown id waits for a row that may be on its way. */
const IN_FLIGHT_MS = 300;

export class Registry implements RowListener {
  readonly #parts: RegistryParts;
  readonly #records: Records;
  readonly #rivals: Rivals;
  readonly #reconciler: Reconciler;
  readonly #storedTombstones: StoredTombstones;

  constructor(parts: RegistryParts) {
    this.#parts = parts;
    this.#rivals = new Rivals(parts.rows);
    this.#records = new Records({
      ...parts,
      onPublished: (id, cause) => this.#reconciler.onPublished(id, cause),
    });
    this.#reconciler = new Reconciler({ ...parts, records: this.#records, rivals: this.#rivals });
    this.#storedTombstones = new StoredTombstones({ ...parts, save: (id) => this.onTombstone(id) });
  }

  /** Lists the stored records again, except those that were deleted or have moved meanwhile. */
  restore(): Promise<void> {
    this.#storedTombstones.settle();
    return restore({
      ...this.#parts,
      host: this.#parts.rows.host,
      records: this.#records,
      rivals: this.#rivals,
    });
  }

  /** Number of entities that are registered through this agent. */
  get size(): number {
    return this.#records.size;
  }

  /** The listed contact of an id, whichever member hosts it. */
  get(id: ContactId): Contact | undefined {
    return this.#parts.rows.directory.find(id)?.contact;
  }

  /** As `node.find`. Without other nodes, a lone node or a tombstone proves that the id is absent. */
  find(id: ContactId, options: FindOptions): Promise<Contact | undefined> {
    const { node, rows } = this.#parts;
    // The id is passed as bytes. As text, a client's bare name would cause a warning in the agent's log.
    return node.find(bytesOfContactId(id), options).catch((error) => {
      const isAbsent = node.state === 'alone' || rows.rules.tombstones.of(id).length > 0;
      if (error?.code === 'ERR_NO_NODES' && isAbsent) return undefined;
      throw error;
    });
  }

  /** The rows of an id that fail, or whose agent may return. */
  unlisted(id: ContactId): readonly Listing[] {
    const { directory } = this.#parts.rows;
    return directory
      .listings(id)
      .filter(({ status, state }) => state && ['failing', 'hidden'].includes(status));
  }

  /** When a listed id was last registered, in Unix milliseconds. For library hosts, their start time. */
  registeredAt(id: ContactId): number {
    const { directory, members } = this.#parts.rows;
    const times = directory.listings(id).map(({ origin, state, status }) => {
      const host = members.get(origin);
      if (status !== 'counts' || host === undefined) return 0;
      return state === undefined ? startOf(host.contact) : state.stamp / 1_000;
    });
    return Math.max(0, ...times);
  }

  /** The rows of a member, listed or not. */
  rowsOf(member: ContactId): readonly Row[] {
    return this.#parts.rows.directory.origin(member)?.living() ?? [];
  }

  /**
   * Registers or changes an entity. If another member hosts it, it moves to this agent. Resolves when the
   * record is stored and published. @throws as `node.register` and `Records.apply`; DisgoverError
   * `ERR_BAD_TTL`, `ERR_BAD_CHECK`, `ERR_REVISION_CONFLICT`, `ERR_NOT_READY`.
   */
  async put(contact: ContactInput, options: PutOptions = {}): Promise<Registered> {
    const { ttl, check, from } = options;
    if (ttl !== undefined) checkTtl(ttl);
    if (check !== undefined) checkCheck(check, from);
    const id =
      contact.id === undefined
        ? contactIdOfBytes(this.#parts.runtime.randomBytes(ID_BYTES))
        : parseContactId(contact.id);
    // The first probe runs outside the id's queue, so a concurrent delete is ordered before this put.
    const probed = this.#needsProbe(this.#records.get(id), check) && (await this.#probe(id, options));
    const { ended, ...registered } = await this.#records.run(id, () =>
      this.#put({ ...contact, id }, { ...options, ...probed }),
    );
    if (ended.length > 0) await this.#rivals.dropped(ended);
    return registered;
  }

  /** Renews the lease, and passes a TTL check. Resolves to `undefined` if this agent has neither. */
  async renew(id: ContactId, options: WriteOptions = {}): Promise<Lease | undefined> {
    const record = await this.#change(id, { type: 'renew' }, options);
    return record && leaseOf(record);
  }

  /**
   * Sets the result of the check, and renews. Resolves to false if the entity is not registered here.
   * @throws DisgoverError `ERR_OUTCOME_UNKNOWN` for a failure that counts now but is not stored.
   */
  async report(id: ContactId, result: Health | undefined, options: WriteOptions = {}): Promise<boolean> {
    if ((await this.#change(id, { type: 'report', result }, options)) === undefined) return false;
    if (!this.#records.isUnsaved(id)) return true;
    throw new DisgoverError(
      'OUTCOME_UNKNOWN',
      'the failure is not stored, so a restart may undo it: repeat it',
    );
  }

  /** Begins maintenance, or ends it without a reason. @throws DisgoverError `ERR_HOSTED_ELSEWHERE`. */
  async setMaintenance(
    id: ContactId,
    reason: string | undefined,
    options: WriteOptions = {},
  ): Promise<boolean> {
    const maintenance = reason === undefined ? undefined : unhealthy('maintenance', reason);
    if (await this.#change(id, { type: 'maintenance', maintenance }, options)) return true;
    const others = this.#rivals.all(id);
    const other = others.find(isLiving) ?? others[0];
    if (other === undefined) return false;
    throw new DisgoverError('HOSTED_ELSEWHERE', `${this.#rivals.hostOf(other)} hosts it: ask there`);
  }

  /** Deletes the record of this agent, and no other. Resolves to false if there is none. */
  release(id: ContactId, options: WriteOptions = {}): Promise<boolean> {
    return this.#records.run(id, async () => {
      if (this.#check(id, options) === undefined) return false;
      await this.#records.apply(id, { type: 'delete' });
      return true;
    });
  }

  /**
   * Deletes at any agent. False if there is none.
   * @throws DisgoverError `ERR_HOSTED_ELSEWHERE`, `ERR_NOT_READY`.
   */
  async delete(id: ContactId, options: WriteOptions = {}): Promise<boolean> {
    if (options.handle !== undefined) return this.release(id, options);
    const attempt = () => this.#records.run(id, () => this.#delete(id, options));
    const ended = (await attempt()) ?? ((await this.#appears(id, options)) ? await attempt() : undefined);
    if (ended === undefined || ended.length === 0) return ended !== undefined;
    await this.#rivals.dropped(ended);
    // The host's answer may reveal changes and moves that were in flight when the delete began.
    await this.#records.run(id, async () => {
      const late = this.#rivals.all(id).some((one) => one.state && !one.state.isStandby && isLiving(one));
      if (late && !this.#records.get(id) && !this.#parts.whyNotAdmitted()) await this.#delete(id, options);
    });
    return true;
  }

  /** Ends a record that a newer entry has replaced, even if the store fails. */
  supersede(id: ContactId): void {
    this.#records.later(id, () => this.#records.apply(id, { type: 'superseded' }));
  }

  onListings(id: ContactId, listings: readonly Listing[]): void {
    if (listings.some(({ status }) => status !== 'hidden')) this.#storedTombstones.load(id);
    const record = this.#records.get(id);
    const isAlone =
      listings.length === 1 && listings[0]?.contact === record?.contact && listings[0]?.status !== 'deleted';
    if (record !== undefined && (record.isStandby || !isAlone)) this.#reconciler.review(id);
  }

  onMember(id: ContactId): void {
    this.#storedTombstones.onMember(id);
  }

  onTombstone(id: ContactId): void {
    this.#records.saveTombstones(id);
  }

  /** Stops leases and checks, and refuses further writes. The next start restores the records. */
  close(): Promise<void> {
    this.#reconciler.stop();
    return this.#records.close();
  }

  async #put(
    given: Given,
    options: PutOptions & Partial<Probed>,
  ): Promise<Registered & { readonly ended: readonly Listing[] }> {
    const { id } = given;
    const { ttl, check, standby, isHeartbeat = true } = options;
    let before = this.#check(id, options, !standby);
    const notReady = options.handle !== undefined && before === undefined && options.whyNotReady?.();
    if (notReady) throw notReady;
    let result = options.initial;
    if (!options.isProbed && this.#needsProbe(before, check)) {
      result = (await this.#probe(id, options)).initial;
      before = this.#check(id, options, !standby);
    }
    const isStandby = standby || undefined;
    const isNew = this.#rivals.current(id, before) === undefined;
    const digest = digestOf(given);
    if (isStandby && before && !before.isStandby && before.digest !== digest && options.handle === undefined)
      throw new DisgoverError('REVISION_CONFLICT', 'this agent has the primary: give the standby to another');
    // Clients repeat a registration to renew it. A new version each time would cause traffic to all members.
    const isRepeated =
      before?.digest === digest && (isStandby || !this.#rivals.winnerOver({ ...before, isStandby }));
    const contact = before && isRepeated ? before.contact : this.#versionOf(given, before, isStandby);
    if (before === undefined) this.#rivals.checkOwner(contact);
    const ended = isStandby ? [] : this.#rivals.of(contact);
    for (const rival of ended) this.#checkWins(contact, rival);
    const tombstones = this.#rivals.tombstonesFor(ended);
    if (tombstones.length > 0 || (ended.length > 0 && (!before || before.isStandby))) this.#checkAdmitted();
    const next = this.#records.nextStamp(id);
    const same = before?.contact === contact ? before : undefined;
    // A renewal keeps its stamp and is not gossiped. Other puts must outrank tombstones in flight.
    const isRenewal = isHeartbeat && (ttl ?? check?.ttl) !== undefined;
    const isSame = same && isRenewal && same.isStandby === isStandby && tombstones.length === 0;
    const stamp = isSame ? same.stamp : next;
    const handle = options.handle === undefined ? next : readHandle(options.handle).handle;
    const filled = same?.filled ?? filledFields(given, contact);
    const terms = { contact, stamp, handle, digest, filled, isStandby, ttl, check };
    const answer = contact.contact;
    const record = (await this.#records.apply(
      id,
      { type: 'put', terms, result, isHeartbeat, maintenance: options.maintenance },
      tombstones,
    )) as RegistrationRecord;
    const listed = this.#parts.rows.directory.find(id);
    const isMerged =
      listed !== undefined && listed !== contact && !isStandby && this.#rivals.areParts(contact, listed);
    return {
      contact: isMerged ? listed.contact : answer,
      isNew,
      handle: writeHandle(record),
      health: healthOf(record),
      ended,
      ...(ttl !== undefined && leaseOf(record)),
    };
  }

  #needsProbe(record: RegistrationRecord | undefined, check: Check | undefined): boolean {
    return check !== undefined && check.ttl === undefined && !isSameCheck(record?.check, check);
  }

  async #probe(id: ContactId, { check, authorize }: PutOptions): Promise<Probed> {
    this.#check(id, { authorize });
    return { isProbed: true, initial: await this.#records.timers.probe(check as Check, FIRST_PROBE_MS) };
  }

  /** The arbiter's choice between the client's contact and that of the record. */
  #versionOf(
    given: Given,
    before: RegistrationRecord | undefined,
    isStandby: boolean | undefined,
  ): EncodedContact {
    const { host } = this.#parts.rows;
    const next = nextVersion(host, given);
    if (before === undefined || isStandby || host.isPart(next.contact)) return next;
    const kept = this.#rivals.decide(before.contact, next);
    if (!kept.equals(before.contact)) return kept;
    if (contains(kept.contact, { ...given, transport: kept.contact.transport }) || this.#rivals.isPart(kept))
      return before.contact;
    throw conflictWith(kept.contact);
  }

  #checkWins(contact: EncodedContact, rival: Listing): void {
    if (!this.#rivals.decide(rival.contact, contact).equals(rival.contact) || rival.contact.equals(contact))
      return;
    // A stopped host loses its name to any put, unless the client has sent back an outdated version.
    if (!isLiving(rival) && !this.#winsAsNewVersion(contact, rival)) return;
    // An arbiter without versions may decide by the address alone, which must not stop a move.
    if (rival.state === undefined || etagOf(contact.contact) !== etagOf(rival.contact.contact))
      throw conflictWith(rival.contact.contact);
  }

  #winsAsNewVersion({ contact: { id, data } }: EncodedContact, rival: Listing): boolean {
    const next = nextVersion(this.#parts.rows.host, { id, ...(data !== undefined && { data }) });
    return this.#rivals.decide(rival.contact, next).equals(next);
  }

  /** Resolves to the deleted rows of other hosts; `undefined` if the list has no such entity. */
  async #delete(id: ContactId, options: WriteOptions): Promise<readonly Listing[] | undefined> {
    const rivals = this.#rivals;
    const record = this.#check(id, options);
    const listed = this.#parts.rows.directory.find(id);
    const others = record?.isStandby ? [] : rivals.all(id);
    const isListed = ({ contact }: Listing) => listed?.equals(contact) === true;
    const parts = others.filter(({ contact }) => rivals.isPart(contact));
    const singles = others.filter((other) => !parts.includes(other));
    const program = singles.find(
      (other) => !other.state && isListed(other) && !rivals.isOfEarlierRelease(other),
    );
    // A standby is deleted if it is listed or only standbys are left, unless this agent has a record itself.
    const isLast = listed === undefined && singles.every(({ state }) => state?.isStandby);
    const ended = singles.filter(
      (other) => other.state && (!other.state.isStandby || (!record && (isListed(other) || isLast))),
    );
    const earlier = singles.filter((other) => rivals.isOfEarlierRelease(other));
    if (record === undefined) {
      if (program) throw hostedByProgram(rivals.hostOf(program));
      if (parts[0])
        throw new DisgoverError(
          'HOSTED_ELSEWHERE',
          `it is a set: delete the part of ${rivals.hostOf(parts[0])} there`,
        );
      if (ended.length + earlier.length === 0) return undefined;
    }
    const tombstones = rivals.tombstonesFor(ended);
    if (tombstones.length + earlier.length > 0) this.#checkAdmitted();
    else if (record === undefined) return undefined;
    await this.#records.apply(id, { type: 'delete' }, tombstones);
    for (const listing of earlier) await deleteByTakeOver(this.#parts.node, rivals, listing);
    return ended;
  }

  /** A write on an outdated list would end the registrations of others much later, at the next admission. */
  #checkAdmitted(): void {
    const cause = this.#parts.whyNotAdmitted();
    if (cause !== undefined)
      throw new DisgoverError('NOT_READY', `${cause}, so it cannot end the registration of another host`);
  }

  /** Waits for a row of the id. @throws as `node.find`; DisgoverError `ERR_HOSTED_ELSEWHERE`. */
  async #appears(id: ContactId, { authorize }: WriteOptions): Promise<boolean> {
    const { rows } = this.#parts;
    const hasRow = () => this.#rivals.all(id).some(isLiving);
    if (rows.members.living > 1 && (await this.#rivals.until(hasRow, IN_FLIGHT_MS))) return true;
    const found = await this.find(id, { fresh: true, timeoutMs: HOST_MS });
    if (!found || hasRow() || this.#records.get(id)) return hasRow();
    authorize?.(found);
    throw hostedByProgram(`the node at ${addressOf(found)}`);
  }

  #change(id: ContactId, event: RecordEvent, options: WriteOptions): Promise<RegistrationRecord | undefined> {
    return this.#records.run(id, async () => this.#check(id, options) && this.#records.apply(id, event));
  }

  /**
   * Checks rights, handle and conditions. Returns the record, unless a tombstone has just ended it.
   * Conditions refer to a standby or failing record of this agent, unless the write takes over the name.
   */
  #check(
    id: ContactId,
    { expect, authorize, handle }: WriteOptions,
    isTakeOver = false,
  ): RegistrationRecord | undefined {
    const stored = this.#records.get(id);
    const record = stored && !this.#rivals.isDeleted(stored) ? stored : undefined;
    if (authorize !== undefined)
      for (const { contact } of [record ?? [], this.#rivals.all(id)].flat()) authorize(contact.contact);
    const held = handle === undefined ? undefined : readHandle(handle);
    if (held !== undefined && held.handle !== record?.handle) {
      const successor = this.#rivals.successorOf(id, held);
      const place = record ? 'this agent' : successor && this.#rivals.hostOf(successor);
      if (place) throw new DisgoverError('SUPERSEDED', `${place} has another registration in its place`);
    }
    const isOwn = record && !isTakeOver && (record.isStandby || isFailing(healthOf(record)));
    expect?.(isOwn ? record.contact.contact : this.#rivals.current(id, record));
    return record;
  }
}

/** Without a lease, the time of the TTL check. */
function leaseOf({
  check,
  dueAt,
  ttl = check?.ttl,
  expiresAt = dueAt,
}: RegistrationRecord): Lease | undefined {
  return ttl === undefined || expiresAt === undefined
    ? undefined
    : { ttl, expires: Math.ceil(expiresAt / 1_000) };
}

function conflictWith(kept: Contact): DisgoverError {
  const advice = 'change that one, delete it, or register a standby';
  return new DisgoverError('REVISION_CONFLICT', `have ${etagOf(kept)}, which the arbiter keeps: ${advice}`);
}

function hostedByProgram(host: string): DisgoverError {
  return new DisgoverError(
    'HOSTED_ELSEWHERE',
    `${host} hosts it with the library: only that program can unregister it`,
  );
}
