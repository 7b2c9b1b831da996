// The writes of clients. Each is checked against the record and the list, and becomes an event of the record.

import type { Cidr } from '../../base/address/cidr.js';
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
import { AgentMaintenance } from './agent-maintenance.js';
import { type Check, checkTtl, readChecks } from './check.js';
import { CheckPolicy } from './check-policy.js';
import type { Report } from './check-state.js';
import { contains, digestOf, filledFields, type Given, nextVersion } from './contact-versions.js';
import { etagOf } from './etag.js';
import { readHandle, writeHandle } from './handle.js';
import type { Probe } from './probe.js';
import { Prober } from './prober.js';
import { Reconciler } from './reconciler.js';
import { keptState, type RecordEvent, type RegistrationRecord, stateOf } from './record.js';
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
  /** They follow `check`. The worst check decides the health. */
  readonly checks?: readonly Check[] | undefined;
  /** The registration replaces no other, and is listed only while no other is. */
  readonly standby?: boolean | undefined;
  /** Whether the put passes a TTL check that fails. Default true. */
  readonly isHeartbeat?: boolean;
  /** The registration begins in this maintenance. */
  readonly maintenance?: Health | undefined;
  /** Its error refuses a handle whose record is gone, because a successor may not be known yet. */
  readonly whyNotReady?: () => DisgoverError | undefined;
  /** The address of the client. It decides what checks may connect to. Default: this machine. */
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
  /** Further networks that checks may connect to. */
  readonly checkNetworks?: readonly Cidr[];
  /** Why the agent is not admitted, if it is not. Only writes of clients call it. */
  readonly whyNotAdmitted: () => string | undefined;
}

/** The checks of a put, and the first results that are known. */
interface Checked {
  readonly checks: readonly Check[];
  readonly remote: string | undefined;
  readonly results: Map<Check, Health | undefined>;
}

const ID_BYTES = 24;
/** How long a delete of an unknown id waits for a row that may be on its way. */
const IN_FLIGHT_MS = 300;

export class Registry implements RowListener {
  readonly #parts: RegistryParts;
  readonly #records: Records;
  readonly #rivals: Rivals;
  readonly #prober: Prober;
  readonly #maintenance: AgentMaintenance;
  readonly #reconciler: Reconciler;
  readonly #storedTombstones: StoredTombstones;

  constructor(parts: RegistryParts) {
    this.#parts = parts;
    this.#rivals = new Rivals(parts.rows);
    const policy = new CheckPolicy({ runtime: parts.runtime, networks: parts.checkNetworks ?? [] });
    this.#prober = new Prober({ ...parts, policy });
    this.#records = new Records({
      ...parts,
      prober: this.#prober,
      onPublished: (id, cause) => this.#reconciler.onPublished(id, cause),
    });
    this.#maintenance = new AgentMaintenance({ ...parts, records: this.#records });
    this.#reconciler = new Reconciler({ ...parts, records: this.#records, rivals: this.#rivals });
    this.#storedTombstones = new StoredTombstones({ ...parts, save: (id) => this.onTombstone(id) });
  }

  /** Lists the stored records again, except those that were deleted or have moved meanwhile. */
  restore(): Promise<void> {
    this.#storedTombstones.settle();
    this.#maintenance.restore();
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

  /** The record of an id at this agent. Its checks may hold secrets. */
  record(id: ContactId): RegistrationRecord | undefined {
    return this.#records.get(id);
  }

  records(): Iterable<RegistrationRecord> {
    return this.#records.all();
  }

  /** The records that have a check with this id. */
  withCheck(checkId: string): readonly RegistrationRecord[] {
    return this.#records.withCheck(checkId);
  }

  /** Calls the listener when a record begins, ends or changes, except for renewals that change nothing. */
  onChange(listener: (id: ContactId) => void): void {
    this.#records.onChange(listener);
  }

  get agentMaintenance(): Health | undefined {
    return this.#records.agentMaintenance;
  }

  /** Begins the maintenance of all present and later records, or ends it without a reason. */
  setAgentMaintenance(reason: string | undefined): Promise<void> {
    return this.#maintenance.set(reason);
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
    const { ttl, from } = options;
    if (ttl !== undefined) checkTtl(ttl);
    const checks = readChecks(options.check, options.checks);
    const checked: Checked = { checks, remote: this.#prober.admit(checks, from), results: new Map() };
    const id =
      contact.id === undefined
        ? contactIdOfBytes(this.#parts.runtime.randomBytes(ID_BYTES))
        : parseContactId(contact.id);
    // The first probe runs outside the id's queue, so a concurrent delete is ordered before this put.
    if (unprobed(this.#records.get(id), checked).length > 0) await this.#probe(id, checked, options);
    const { ended, ...registered } = await this.#records.run(id, () =>
      this.#put({ ...contact, id }, checked, options),
    );
    if (ended.length > 0) await this.#rivals.dropped(ended);
    return registered;
  }

  /** Renews the lease, and passes the TTL checks. Resolves to `undefined` if this agent has neither. */
  async renew(id: ContactId, options: WriteOptions = {}): Promise<Lease | undefined> {
    const record = await this.#change(id, { type: 'renew' }, options);
    return record && leaseOf(record);
  }

  /**
   * Sets the result of one check, and renews the lease. Resolves to false if this agent has no such check.
   * @throws DisgoverError `ERR_OUTCOME_UNKNOWN` for a failure that counts now but is not stored.
   */
  async report(id: ContactId, report: Report, options: WriteOptions = {}): Promise<boolean> {
    const record = await this.#change(id, { type: 'report', report }, options);
    if (record === undefined || stateOf(record, report.check) === undefined) return false;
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
    checked: Checked,
    options: PutOptions,
  ): Promise<Registered & { readonly ended: readonly Listing[] }> {
    const { id } = given;
    const { ttl, standby, isHeartbeat = true, maintenance } = options;
    const { checks, remote, results } = checked;
    let before = this.#check(id, options, !standby);
    const notReady = options.handle !== undefined && before === undefined && options.whyNotReady?.();
    if (notReady) throw notReady;
    if (unprobed(before, checked).length > 0) {
      await this.#probe(id, checked, options);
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
    const isRenewal = isHeartbeat && (ttl !== undefined || checks.some((check) => check.ttl));
    const isSame = same && isRenewal && same.isStandby === isStandby && tombstones.length === 0;
    const stamp = isSame ? same.stamp : next;
    const handle = options.handle === undefined ? next : readHandle(options.handle).handle;
    const filled = same?.filled ?? filledFields(given, contact);
    const terms = { contact, stamp, handle, digest, filled, isStandby, ttl, ...(remote && { remote }) };
    const answer = contact.contact;
    const record = (await this.#records.apply(
      id,
      { type: 'put', terms, checks, results, isHeartbeat, maintenance },
      tombstones,
    )) as RegistrationRecord;
    const listed = this.#parts.rows.directory.find(id);
    const isMerged =
      listed !== undefined && listed !== contact && !isStandby && this.#rivals.areParts(contact, listed);
    return {
      contact: isMerged ? listed.contact : answer,
      isNew,
      handle: writeHandle(record),
      health: this.#records.healthOf(record),
      ended,
      ...(ttl !== undefined && leaseOf(record)),
    };
  }

  async #probe(id: ContactId, checked: Checked, { authorize }: PutOptions): Promise<void> {
    const checks = unprobed(this.#check(id, { authorize }), checked);
    for (const [check, result] of await this.#prober.first(checks, checked.remote))
      checked.results.set(check, result);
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
    const isOwn = record && !isTakeOver && (record.isStandby || isFailing(this.#records.healthOf(record)));
    expect?.(isOwn ? record.contact.contact : this.#rivals.current(id, record));
    return record;
  }
}

/** The new checks of a put that still need a first result. */
function unprobed(record: RegistrationRecord | undefined, { checks, results }: Checked): readonly Check[] {
  return checks.filter(
    (check) => !check.ttl && !check.status && !results.has(check) && !keptState(record, check),
  );
}

/** Without a lease, the time of the shortest TTL check. */
function leaseOf({ ttl, expiresAt, checks = [] }: RegistrationRecord): Lease | undefined {
  for (const { check, dueAt } of ttl === undefined ? checks : [])
    if (check.ttl !== undefined && check.ttl < (ttl ?? Infinity)) [ttl, expiresAt] = [check.ttl, dueAt];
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
