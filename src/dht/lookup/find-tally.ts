// Decides the result of one find from the replies: found, absent, or ask the host. It does no I/O.
//
// A replica may be stale, because a node that is no longer among the k closest misses updates and
// withdrawals. Only the host knows the current contact, so it decides every doubtful case.

import { compareDistance } from '../../base/id/distance.js';
import type { Key } from '../../base/id/key.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { LookupEnd } from './lookup.js';
import type { QueryStep } from './run-lookup.js';
import type { HostCheck } from './verify-with-host.js';

/** A find for a contact that is registered here ends once this many holders have returned it unchanged. */
const ECHOES = 3;
/** A find for a set asks at least this many holders. A new holder may not know all hosts of the set yet. */
const HOLDERS_OF_SET = 3;
/** A contact is in doubt if this many closer nodes lack it. A single such node has usually just joined. */
const DISPUTING_NODES = 2;

/** The contact in one reply, by how far it can be trusted. At most one field is set. */
export interface Reply {
  /** The arbiter's result for this reply and the earlier ones. */
  readonly found?: EncodedContact | undefined;
  /** This node has a tombstone for the contact. Its host may have registered it again. */
  readonly withdrawn?: EncodedContact;
  /** The contact comes from a former holder. */
  readonly stale?: EncodedContact;
}

/** `isConclusive`: the miss may be cached; with `ask-host`, only if no host confirms a contact. */
export type Verdict =
  | { readonly type: 'found'; readonly contact: EncodedContact }
  | { readonly type: 'absent'; readonly isConclusive: boolean }
  | { readonly type: 'ask-host'; readonly isConclusive: boolean; readonly checks: readonly HostCheck[] };

export interface TallyRules {
  /** Whether the contact is a set that several hosts share. */
  isShared(contact: EncodedContact): boolean;
  /** Whether the contact is a merge of several hosts' contacts. */
  isMerged(contact: EncodedContact): boolean;
  /** Whether the contact can be used without asking its host. */
  isFresh(contact: EncodedContact): boolean;
  /** Whether we are a member of a cluster whose complete list lacks the contact. */
  isUnlisted(contact: EncodedContact): boolean;
}

export interface FindStart {
  /** How many holders must answer with the contact. */
  readonly agree: number;
  /** Whether the lookup also asks nodes with other transports to search for us. */
  readonly onBehalf: boolean;
  /** The contact that is registered at this node. */
  readonly own?: EncodedContact | undefined;
  /** The contact that this node would answer with, and whether it may be out of date. */
  readonly local?: EncodedContact | undefined;
  readonly isLocalStale?: boolean;
}

export class FindTally {
  readonly #rules: TallyRules;
  readonly #start: FindStart;
  // The keys of nodes that answered with and without the contact. Bounded by the requests of a lookup.
  readonly #having: Key[] = [];
  readonly #lacking: Key[] = [];
  #current: EncodedContact | undefined;
  #withdrawn: EncodedContact | undefined;
  #stale: EncodedContact | undefined;
  #isSet: boolean;
  #agreed: number;
  #echoes = 0;
  #isFoundOnBehalf = false;
  /** Whether nodes outside our reach may have the id and were not asked. */
  #hasGaps = false;

  constructor(rules: TallyRules, start: FindStart) {
    const { agree, own, local, isLocalStale } = start;
    const trusted = isLocalStale ? undefined : local;
    const known = trusted ?? own;
    this.#rules = rules;
    this.#start = start;
    this.#isSet = known !== undefined && rules.isShared(known);
    const merges = agree > 1 || this.#isSet;
    this.#agreed = merges && trusted !== undefined ? 1 : 0;
    if (merges || own !== undefined) this.#current = known;
    if (this.#current === undefined) this.#stale = local;
  }

  /** The best contact so far. */
  get current(): EncodedContact | undefined {
    return this.#current;
  }

  /** Counts a reply or a failure. Returns true once enough holders have answered. */
  add(step: QueryStep, { found, withdrawn, stale }: Reply): boolean {
    const { agree, own, onBehalf } = this.#start;
    if (step.type === 'failed' ? step.isOnBehalf : step.nodes.beyond && !onBehalf) this.#hasGaps = true;
    if (step.type === 'failed') return false;
    const hasContact = (found ?? withdrawn) !== undefined;
    (hasContact ? this.#having : this.#lacking).push(step.peer.key);
    if (hasContact && step.isOnBehalf) this.#isFoundOnBehalf = true;
    this.#withdrawn ??= withdrawn;
    this.#stale ??= stale;
    if (found === undefined) return false;
    this.#current = found;
    this.#isSet ||= this.#rules.isShared(found);
    if (agree === 1 && !this.#isSet && own?.equals(found)) return ++this.#echoes === ECHOES;
    return ++this.#agreed >= (this.#isSet ? Math.max(agree, HOLDERS_OF_SET) : agree);
  }

  /** The result of the find. `end`: why the lookup ended; `undefined` if `add` has returned true. */
  verdict(end: LookupEnd | undefined): Verdict {
    const current = this.#current;
    if (current !== undefined && this.#rules.isFresh(current)) return this.#verdictOn(current);
    const withdrawn = this.#withdrawn;
    const stale = current ?? this.#stale;
    const checks: HostCheck[] = [];
    if (withdrawn)
      checks.push({ contact: withdrawn, ifSilent: 'drop', isUndisputed: !this.#isDisputed(withdrawn) });
    if (stale) checks.push({ contact: stale, ifSilent: 'drop' });
    const isConclusive = end === 'closest' && !this.#hasGaps;
    return checks.length === 0
      ? { type: 'absent', isConclusive }
      : { type: 'ask-host', isConclusive, checks };
  }

  #verdictOn(contact: EncodedContact): Verdict {
    // No single host can confirm a set or a merged contact.
    if (this.#start.own !== undefined || this.#isSet) return { type: 'found', contact };
    const ifRefused = this.#rules.isUnlisted(contact) ? 'drop' : 'keep';
    const isDoubtful = ifRefused === 'drop' || this.#isDisputed(contact);
    if (!isDoubtful || this.#rules.isMerged(contact)) return { type: 'found', contact };
    return { type: 'ask-host', isConclusive: false, checks: [{ contact, ifSilent: 'keep', ifRefused }] };
  }

  /**
   * Whether several nodes without the contact are closer to its key than all nodes that have it. In a fast
   * growing network a holder may not know that closer nodes have replaced it.
   */
  #isDisputed(contact: EncodedContact): boolean {
    const isCloser = (key: Key) =>
      this.#having.every((other) => compareDistance(contact.key, key, other) < 0);
    return !this.#isFoundOnBehalf && this.#lacking.filter(isCloser).length >= DISPUTING_NODES;
  }
}
