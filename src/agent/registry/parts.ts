// Builds this agent's part of a set from the contacts of its clients (see clients.ts).

import { descriptionOf } from '../../base/arbiter/described.ts';
import { declaredSetOf } from '../../base/arbiter/sets.ts';
import type { ArbiterFunction } from '../../base/contracts/arbiter.ts';
import { Refusal } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { EncodedContact } from '../../base/wire/contact-codec.ts';
import { canonicalJsonWithout } from '../../base/wire/json.ts';
import type { AgentRows } from '../../cluster/hosting/agent-rows.ts';
import { contains } from '../../dht/entities/host/contact-match.ts';
import { type Contact, DisgoverError } from '../../index.ts';
import { contributorsOf, type Sharing } from './clients.ts';
import { type Given, nextVersion, versionAfter } from './contact-versions.ts';
import type { Handle } from './handle.ts';
import { clientsOf, type RegistrationRecord, type Terms } from './record.ts';
import type { Rivals } from './rivals.ts';

/** A set has no more elements than this. */
const MAX_CLIENTS = limits.largeSetEntries;

type Version = Pick<Terms, 'contact' | 'filled'>;

export class Parts {
  readonly #rows: AgentRows;
  readonly #rivals: Rivals;

  constructor(rows: AgentRows, rivals: Rivals) {
    this.#rows = rows;
    this.#rivals = rivals;
  }

  /** True also for the contacts of a custom arbiter that does not say. */
  mayBeSet(contact: Given): boolean {
    return this.#rows.host.versions.kindOf(contact as Contact) !== 'single';
  }

  /** Whether the holders may keep elements of this contact after the host that added them has left. */
  mayKeepElements(contact: Contact): boolean {
    return this.mayBeSet(contact) && !this.#rows.host.isPart(contact);
  }

  isGrowOnly(contact: Contact | undefined): boolean {
    return contact !== undefined && this.#rows.host.versions.kindOf(contact) === 'grow-only';
  }

  /** Whether the record is known to be a part of a set. An undeclared arbiter shows that only by a merge. */
  isPart(record: RegistrationRecord): boolean {
    const { contact } = record;
    if (record.clients !== undefined) return true;
    if (!this.mayBeSet(contact.contact)) return false;
    if (this.#rivals.isPart(contact)) return true;
    // The list lacks former hosts, and those outside the cluster.
    const known = this.#rows.host.versions.rival(contact.id, false);
    return known !== undefined && this.#rivals.areParts(contact, EncodedContact.from(known));
  }

  /** Whether a custom arbiter declares that the contact is no set. The shipped ones merge such a contact into a set. */
  isDeclaredNoSet(given: Given): boolean {
    const arbiter = this.#rows.rules.ruleOf(given.id);
    return descriptionOf(arbiter) === undefined && declaredSetOf(arbiter, given) === false;
  }

  /** Whether a further client adds to the record, instead of replacing it. */
  isShared(record: RegistrationRecord): boolean {
    if (record.clients !== undefined) return true;
    return (
      isShareable(record) && this.mayBeSet(record.contact.contact) && this.#rivals.isPart(record.contact)
    );
  }

  /** Whether the arbiter would merge a put with the other contact. */
  addsTo(other: EncodedContact, given: Given): boolean {
    return this.mayBeSet(given) && this.#rivals.areParts(other, nextVersion(this.#rows.host, given));
  }

  /**
   * The place of a put among the record's clients, or `undefined` if it simply replaces the record.
   * @throws DisgoverError `ERR_SET_FULL`.
   */
  sharingOf(
    record: RegistrationRecord,
    given: Given,
    put: Pick<Terms, 'digest' | 'ttl'>,
    held: Handle | undefined,
  ): Sharing | undefined {
    if (!this.isShared(record) && !(isShareable(record) && this.addsTo(record.contact, given)))
      return undefined;
    const clients = clientsOf(record);
    const own = held
      ? clients.find(({ handle }) => handle === held.handle)
      : this.#anonymousClientOf(clients, given, put);
    const others = clients.filter((client) => client !== own);
    if (others.length === 0 && !(record.clients && this.mayBeSet(given))) return undefined;
    return { own, others: others.length < MAX_CLIENTS ? others : this.#withOneFewer(others) };
  }

  /**
   * The client that a put without a handle continues. With leases, all such puts count as one client, which can thus remove
   * elements. Without leases, a put continues one that it repeats, or whose elements and `ttl` it has.
   */
  #anonymousClientOf(
    clients: readonly RegistrationRecord[],
    given: Given,
    { digest, ttl }: Pick<Terms, 'digest' | 'ttl'>,
  ) {
    const { host } = this.#rows;
    const anonymous = clients.filter(({ hasOwnHandle }) => !hasOwnHandle);
    const repeated = anonymous.find((client) => client.digest === digest);
    if (repeated !== undefined) return repeated;
    const next = nextVersion(host, given);
    if ([next, ...clients.map(({ contact }) => contact)].some(({ contact }) => host.isPart(contact)))
      return anonymous[0];
    // A full set has hundreds of clients, which are too many to merge at each put.
    const isGrowOnly = this.isGrowOnly(next.contact);
    const isContinued = ({ contact }: RegistrationRecord) =>
      isGrowOnly
        ? contains(next.contact.data, contact.contact.data)
        : this.#rivals.decide(contact, next).equals(next);
    return anonymous.findLast((client) => client.ttl === ttl && isContinued(client));
  }

  /** Permanent puts never end by themselves, so the two oldest become one. */
  #withOneFewer(clients: readonly RegistrationRecord[]): readonly RegistrationRecord[] {
    const [first, second] = clients.filter(({ ttl, hasOwnHandle }) => ttl === undefined && !hasOwnHandle);
    if (first === undefined || second === undefined)
      throw new DisgoverError(
        'SET_FULL',
        `this agent has ${MAX_CLIENTS} clients of the set: register at another agent`,
      );
    const joined = { ...second, contact: this.joined(first.contact, second.contact) };
    return [joined, ...clients.filter((client) => client !== first && client !== second)];
  }

  /** One client's elements after another put. If they do not fit together, the set has the earlier ones. */
  joined(earlier: EncodedContact, later: EncodedContact): EncodedContact {
    const contact = this.#rivals.decide(earlier, later);
    return isOverfull(contact, later) ? later : contact;
  }

  /** The part of a set with leases after a put. @throws DisgoverError `ERR_SET_FULL`; as `node.register`. */
  withOthers(put: Version, others: readonly Version[]): EncodedContact {
    if (others.length === 0) return put.contact;
    const rest = this.#merge(others);
    const contact = this.#rivals.decide(rest, put.contact);
    const { countDropped } = this.#rows.rules.ruleOf(contact.id) as ArbiterFunction;
    // A merge of a custom arbiter that is too large counts as a fault, after which the incumbent stays.
    const isLost = countDropped
      ? [rest, put.contact].some((one) => countDropped(contact.contact, one.contact) > 0)
      : contact.equals(rest) && !this.#rivals.decide(put.contact, rest).equals(rest);
    if (isOverfull(contact, put.contact) || isLost) throw partFullError();
    return this.#nextOf({ contact, filled: put.filled }, contact);
  }

  /** Updates the part after a client has come, gone, failed or recovered. Without leases, it loses no element. */
  updated(before: RegistrationRecord | undefined, record: RegistrationRecord): RegistrationRecord {
    // A grow-only set has the elements already. Only the other fields, such as an address, follow the latest healthy client.
    const from = this.isGrowOnly(record.contact.contact) ? -1 : 0;
    const contributors = contributorsOf(record).slice(from);
    // A put has built its part from all clients.
    const former = (before?.contact === record.contact ? contributorsOf(before) : clientsOf(record)).slice(
      from,
    );
    const isSame =
      former.length === contributors.length &&
      former.every((one) => contributors.some(({ contact }) => contact === one.contact));
    if (isSame) return record;
    const next = this.#partOf(contributors, record);
    const isLeased = [record.contact, next].some(({ contact }) => this.#rows.host.isPart(contact));
    const contact = isLeased ? next : this.#rivals.decide(record.contact, next);
    return contact.isLarge || hasSameContent(record, contact) ? record : { ...record, contact };
  }

  #partOf(clients: readonly Version[], part: Version): EncodedContact {
    const contact = this.#merge(clients);
    try {
      return this.#nextOf({ contact, filled: part.filled }, part.contact);
    } catch {
      // A lease must end even if the arbiter refuses to make another version.
      return contact;
    }
  }

  #merge(clients: readonly Version[]): EncodedContact {
    return clients.map(({ contact }) => contact).reduce((a, b) => this.#rivals.decide(a, b));
  }

  /** `previous` counts at a start, when the node may know only an earlier version, or none. */
  #nextOf(version: Version, previous: EncodedContact): EncodedContact {
    const { host } = this.#rows;
    const latest = host.versions.latest(previous.id) ?? previous.contact;
    return versionAfter(host, version, host.arbitrate(latest, previous.contact));
  }
}

/** A custom merge may lack the address and the version that `put` has. The next start adds them, so they must fit too. */
export function isOverfull(part: EncodedContact, put: EncodedContact): boolean {
  return part !== put && EncodedContact.encode({ ...put.contact, ...part.contact }) instanceof Refusal;
}

export function partFullError(): DisgoverError {
  return new DisgoverError(
    'SET_FULL',
    "this agent's part of the set has no room left: register at another agent",
  );
}

/** A standby, a declared service and a service of Consul's API each have one writer. */
export function isShareable({ isStandby, isDeclared, isOfConsul }: Partial<Terms>): boolean {
  return !isStandby && !isDeclared && !isOfConsul;
}

function hasSameContent({ contact, filled }: Version, other: EncodedContact): boolean {
  const ignored = ['transport', ...filled];
  return canonicalJsonWithout(ignored, contact.contact) === canonicalJsonWithout(ignored, other.contact);
}
