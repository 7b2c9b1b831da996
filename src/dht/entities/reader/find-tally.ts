// Collects the responses of one find, and computes its value. It does no I/O.

import { closestOf } from '../../../base/id/closest-list.ts';
import type { Key } from '../../../base/id/key.ts';
import { addressesOf } from '../../../base/wire/addresses.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import type { Unsure } from '../../../base/wire/messages.ts';
import { isDialableWith } from '../../../base/wire/reach.ts';
import { type Copy, isSameHost } from '../contacts/copy.ts';
import { haveSameHosts } from '../contacts/parts.ts';
import type { Values } from '../contacts/values.ts';
import type { HolderCounts } from './verdict.ts';

/**
 * A find asks this many holders if one holder's response is not enough. That is the case for a contact that may
 * be a set, because each holder may lack some elements. It is also the case if the holder skipped a contact that the arbiter prefers,
 * because it could not reach that contact's host. Another holder may be able to.
 */
const MIN_COPIES_IF_INCOMPLETE = 3;

export interface TallyOptions {
  readonly key: Key;
  /** The number of holders of an id. */
  readonly replicas: number;
  /** How many holders must answer with a contact. */
  readonly agree: number;
  /** The result of this node's previous find of the id. */
  readonly incumbent?: Copy | undefined;
  /** A watch may have a previous result although the cache has dropped it, as when its host leaves the routing table. */
  readonly isForWatch?: boolean;
  /** Whether the caller wants no contact or part of an unresponsive host. */
  readonly alive?: boolean;
}

/**
 * - `holder`: one of the closest nodes.
 * - `bridge`: a node that searched another transport for us.
 * - `other`: any other node. It may not know all hosts of the id.
 */
export type Role = 'holder' | 'bridge' | 'other';

interface Answer {
  readonly node: EncodedContact;
  readonly key: Key;
  readonly role: Role;
  readonly copy: Copy | undefined;
  /**
   * Why the response may lack a copy. With `unconfirmed`, another holder has handed one over, and its host does not respond.
   * Such a node knows no more than that holder did, so it has no vote on whether the copy has ended.
   */
  readonly unsure: Unsure | undefined;
}

/**
 * A node can respond twice: with its own copy, and with the result of searching another transport for us. This
 * is the map key for the latter. Ids have no spaces, so it cannot collide with one.
 */
const bridgeKeyOf = (id: string) => ` ${id}`;

/** Whether the copy is a set to which an unresponsive host has contributed. */
const hasSilentParts = ({ silent }: Copy) => silent === 'parts';

/** Whether the copy's host is not marked as unresponsive. */
function hasResponsiveHost(copy: Copy): boolean {
  return copy.silent !== 'host';
}

export class FindTally {
  readonly #values: Values;
  readonly #options: TallyOptions;
  // The responses, keyed by node id or by `bridgeKeyOf`. At most one entry per request, plus our own.
  readonly #answers = new Map<string, Answer>();
  /** The copies that holders and bridges have returned, except those of unresponsive hosts. */
  readonly #confirmedCopies: Copy[] = [];
  /** For `#isOutvotedSet`: copies are in one group if their senders have the same role and transports. */
  readonly #votingGroupOf = new WeakMap<Copy, string>();

  constructor(values: Values, options: TallyOptions) {
    this.#values = values;
    this.#options = options;
  }

  /** Counts a node's response. Returns whether the search now has enough copies to end. */
  add(node: EncodedContact, role: Role, copy: Copy | undefined, unsure?: Unsure): boolean {
    const answerKey = role === 'bridge' ? bridgeKeyOf(node.id) : node.id;
    if (copy !== undefined) {
      const isConfirmed = role !== 'other' && hasResponsiveHost(copy);
      if (isConfirmed && !this.#isAlreadyCounted(answerKey)) this.#confirmedCopies.push(copy);
      if (unsure !== 'unconfirmed')
        this.#votingGroupOf.set(copy, role + node.addresses.map(({ type }) => type));
    }
    this.#answers.set(answerKey, { node, key: node.key, role, copy, unsure });
    // A bridge has run a whole search on another transport, so its copy is enough by itself.
    if (role === 'bridge' && copy !== undefined) return true;
    return this.#hasEnoughCopies();
  }

  /** A node can be asked twice, but only its first confirmed copy counts. */
  #isAlreadyCounted(answerKey: string): boolean {
    const earlierCopy = this.#answers.get(answerKey)?.copy;
    return earlierCopy !== undefined && this.#confirmedCopies.includes(earlierCopy);
  }

  /** Whether the confirmed copies collected so far are enough to end the search. */
  #hasEnoughCopies(): boolean {
    const copies = this.#confirmedCopies;
    if (copies.length < this.#options.agree) return false;
    if (this.#isUnclearWhetherSetHostsRespond() || this.#wouldFailOver() || this.lacksAwaitedPart)
      return false;
    if (copies.length >= MIN_COPIES_IF_INCOMPLETE) return true;
    const mayBeIncomplete = (copy: Copy) => copy.silent !== undefined || this.#values.mayBeSet(copy);
    return !copies.some(mayBeIncomplete);
  }

  /** Whether each holder so far has returned a set with leases, but has left out a part that it was only handed. */
  get lacksAwaitedPart(): boolean {
    const copies = this.#confirmedCopies;
    if (copies.length === 0 || this.#options.alive) return false;
    return copies.every((copy) => this.#abstains(copy) && this.#values.isLeasedSet(copy));
  }

  /** Whether the copy's sender awaits the confirmation of another copy, and so has no vote. */
  #abstains(copy: Copy): boolean {
    return !this.#votingGroupOf.has(copy);
  }

  /**
   * Whether the responses so far would replace the previous result with a second-best contact. The search then hears all
   * holders. If only a few of them reach the better host, the result would otherwise depend on the order of responses.
   */
  #wouldFailOver(): boolean {
    const { incumbent, isForWatch = false } = this.#options;
    if (!this.isOutranked) return false;
    if (incumbent === undefined) return isForWatch;
    return !this.#confirmedCopies.some((copy) => isSameHost(copy, incumbent));
  }

  /**
   * Whether the search must go on to learn if all hosts of a set respond. Each holder reports either "all hosts
   * respond" or "some do not". Once a holder has reported the latter, this is true until one of the two reports
   * has come from half of the holders.
   */
  #isUnclearWhetherSetHostsRespond(): boolean {
    const holdersMissingAHost = this.#confirmedCopies.filter(hasSilentParts).length;
    if (holdersMissingAHost === 0) return false;
    const holdersReachingAll = this.#confirmedCopies.length - holdersMissingAHost;
    return Math.max(holdersMissingAHost, holdersReachingAll) < this.#options.replicas / 2;
  }

  /**
   * Whether every confirmed copy is only second best: its holder knows a contact that the arbiter prefers, but got
   * no response from that contact's host.
   */
  get isOutranked(): boolean {
    return (
      this.#confirmedCopies.length > 0 && this.#confirmedCopies.every((copy) => copy.silent === 'winner')
    );
  }

  /**
   * The latest confirmed copy from each host, except the sets that `#isOutvotedSet` rejects. `ownCopy` is this
   * node's own registration, and replaces the holders' copies of that registration.
   */
  confirmedCopies(ownCopy?: Copy): readonly Copy[] {
    const holderCopies = this.#confirmedCopies.filter((copy) => !this.#isOutvotedSet(copy));
    if (ownCopy === undefined) return this.#values.latestPerHost(holderCopies);
    const copiesOfOtherHosts = holderCopies.filter((copy) => !isSameHost(copy, ownCopy));
    return this.#values.latestPerHost([ownCopy, ...copiesOfOtherHosts]);
  }

  /**
   * Whether to ignore this copy of a set, because most holders agree on a different version. That applies in two cases:
   * - The set has leases, and one of its hosts is unresponsive. This copy may then have missed that host's last change.
   * - The set is full, so that the two versions cannot be merged.
   */
  #isOutvotedSet(copy: Copy): boolean {
    if ((!copy.isMerge && !hasSilentParts(copy)) || this.#abstains(copy)) return false;
    // Compare only copies from nodes with the same transports. Other transports reach other hosts of the set.
    const group = this.#votingGroupOf.get(copy);
    const votes = this.#confirmedCopies.filter((other) => this.#votingGroupOf.get(other) === group);
    // Sets with leases agree if they have the same hosts, since one of those may be in the middle of an update.
    const hasMajority = (one: Copy) =>
      votes.filter((vote) => vote.contact.equals(one.contact) || haveSameHosts(vote, one)).length >
      votes.length / 2;
    const majority = hasMajority(copy) ? undefined : votes.find(hasMajority);
    const mayBeOutdated = hasSilentParts(copy) && !copy.isGrowOnly;
    return majority !== undefined && (mayBeOutdated || this.#values.excludeEachOther(majority, copy));
  }

  /** Whether half of the responses with an unresponsive host's copy give that host up. The others may only have begun to ask it. */
  get hasHalfGivenUp(): boolean {
    const silent = [...this.#answers.values()].filter(({ copy }) => copy?.silent === 'host');
    return silent.filter(({ copy }) => copy?.isGivenUp).length >= Math.max(1, silent.length / 2);
  }

  /** The confirmed copies from nodes that are not holders, such as former holders. */
  get nonHolderCopies(): readonly Copy[] {
    return [...this.#answers.values()].flatMap(({ role, copy }) =>
      role === 'other' && copy !== undefined && hasResponsiveHost(copy) ? copy : [],
    );
  }

  /**
   * The copies of unresponsive hosts, if at least half of the holders have them. A copy that only a minority
   * has is ignored, because those holders may have missed its withdrawal.
   */
  get widelyHeldSilentCopies(): readonly Copy[] {
    const answers = [...this.#answers.values()];
    return answers.flatMap(({ role, copy }) => {
      if (copy?.silent !== 'host') return [];
      // A node that searched for us has already checked that half of its holders have the copy, so we accept it.
      return role === 'bridge' || this.#isHeldByHalf(copy, answers) ? copy : [];
    });
  }

  /** Whether a response has the copy of an unresponsive host, however few nodes hold it. */
  get hasSilentCopy(): boolean {
    return [...this.#answers.values()].some(({ copy }) => copy?.silent === 'host');
  }

  /**
   * Counts the holders by their responses.
   * @param lostNodes The nodes that failed or left during the search.
   */
  countHolders(holders: readonly EncodedContact[], lostNodes: readonly EncodedContact[]): HolderCounts {
    const answers = holders.map(({ id }) => this.#answers.get(id) ?? this.#answers.get(bridgeKeyOf(id)));
    return {
      count: answers.length,
      unanswered: answers.filter((answer) => answer === undefined).length,
      replaced: this.#countReplacedHolders(holders, lostNodes),
      withSilentCopy: answers.filter((answer) => answer?.copy?.silent === 'host').length,
      joiningOrClosing: answers.filter(
        (answer) => answer?.unsure === 'joining' || answer?.unsure === 'closing',
      ).length,
    };
  }

  /** How many nodes were holders when the search began, and are not holders now. */
  #countReplacedHolders(holders: readonly EncodedContact[], lostNodes: readonly EncodedContact[]): number {
    if (lostNodes.length === 0) return 0;
    const holdersAtStart = closestOf(this.#options.key, [...holders, ...lostNodes], this.#options.replicas);
    return holdersAtStart.filter((node) => !holders.some(({ id }) => id === node.id)).length;
  }

  hasAnswerOf({ id }: EncodedContact): boolean {
    return this.#answers.has(id);
  }

  /**
   * Whether at least half of the responding holders have this contact. If the contact was merged from several
   * (`isMerge`), a holder with any copy of the id counts.
   */
  #isHeldByHalf({ contact, isMerge }: Copy, answers: readonly Answer[]): boolean {
    const reachableByHost = answersReachableBy(contact, answers);
    const closest = closestOf(this.#options.key, reachableByHost, this.#options.replicas);
    const hasCopy = ({ copy }: Answer) => copy !== undefined && (isMerge || copy.contact.equals(contact));
    const voters = closest.filter((answer) => hasCopy(answer) || answer.unsure !== 'unconfirmed');
    const doAllAbstain = voters.length === 0 && closest.length > 0;
    return !doAllAbstain && voters.filter(hasCopy).length >= voters.length / 2;
  }
}

/** The answers of nodes that share a transport with the contact's host. Only they can have received a copy. */
function answersReachableBy(contact: EncodedContact, answers: readonly Answer[]): readonly Answer[] {
  const hostTransports = new Set(addressesOf(contact).map(({ type }) => type));
  return answers.filter(({ node, role }) => {
    if (role === 'bridge') return false;
    // A contact without an address may have come over any transport.
    return hostTransports.size === 0 || isDialableWith(hostTransports, node);
  });
}
