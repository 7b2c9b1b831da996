// The holder's side of `watch`; `watches.ts` has the design. A find can subscribe to an id. The holder then
// sends one notice as soon as its response would be different, which ends the subscription. Notices travel by
// long poll: each watcher keeps a PING open, and the PONG lists the changed ids.

import { binaryText } from '../../base/id/bytes.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { type Key, keyOfId } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { randomFraction } from '../../base/runtime/random.js';
import { processOf } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { idsInPart } from '../../base/wire/frames.js';
import type { Exact, News, Poll } from '../../base/wire/messages.js';
import type { Session } from '../../net/session/session.js';
import type { Confirmer } from '../confirm/confirmer.js';
import type { HostChecks } from '../confirm/host-checks.js';
import { type HostCopy, hostKeyOf, isHostCopy, isUsableUnasked } from '../contacts/copy.js';
import type { NodeDeps } from '../deps.js';
import { times } from '../times.js';

export interface WatchersDeps extends Pick<NodeDeps, 'options' | 'alarms' | 'contacts' | 'routing'> {
  readonly confirmer: Pick<Confirmer, 'valueOf'>;
  readonly hostChecks: Pick<HostChecks, 'ask' | 'askWithin'>;
}

interface Watcher {
  /** A random token for the watcher's subscriptions, which lets it detect that we have lost them. Never 0. */
  readonly lease: number;
  readonly ids: Set<ContactId>;
  readonly changed: Set<ContactId>;
  /** The last response and its poll number. A retried poll gets the same ids, so that no notice is lost. */
  last?: { readonly number: number; readonly ids: readonly ContactId[] };
  heardAt: number;
  /** Answers the open poll. */
  wake?: () => void;
}

interface Watched {
  readonly key: Key;
  readonly watchers: Set<Watcher>;
  /** A fingerprint of the id's copies, taken when the first watcher subscribed. */
  readonly copies: string;
  /**
   * The contact that this node returned to the watchers, encoded by `textOf`. Absent until the first response
   * is ready.
   */
  told?: string;
}

/** How long to wait for a host to confirm a copy. */
const WAIT_MS = 2_000;
/** Lease tokens range from 1 to this. */
const MAX_LEASE = 2 ** 32 - 1;

export class Watchers {
  readonly #deps: WatchersDeps;
  // Keyed by process. Has at most limits.watchers entries.
  readonly #watchers = new LazyMap<string, Watcher>();
  // Has at most one entry for each subscription.
  readonly #watched = new LazyMap<ContactId, Watched>();
  // The total number of subscriptions, at most limits.watchedForOthers.
  #size = 0;
  #isRunning = false;

  constructor(deps: WatchersDeps) {
    this.#deps = deps;
  }

  get size(): number {
    return this.#size;
  }

  /**
   * Subscribes the node to one notice, sent when `answer` becomes outdated. Returns the token that the node must
   * present in its polls, or 0 if we have too many subscriptions.
   */
  add(id: ContactId, node: EncodedContact, answer: Exact | undefined | Promise<Exact | undefined>): number {
    const { runtime } = this.#deps.options;
    const known = this.#watchers.get(processOf(node));
    const isFull =
      known === undefined
        ? this.#watchers.size >= limits.watchers
        : known.ids.size + known.changed.size >= limits.watches;
    if (isFull || this.#size >= limits.watchedForOthers) return 0;
    const lease = 1 + Math.floor(randomFraction(runtime) * MAX_LEASE);
    const watcher: Watcher = known ?? { lease, ids: new Set(), changed: new Set(), heardAt: 0 };
    watcher.heardAt = runtime.now();
    this.#watchers.set(processOf(node), watcher);
    const watched = this.#watched.get(id) ?? {
      key: keyOfId(id),
      watchers: new Set(),
      copies: this.#fingerprintOfCopies(id),
    };
    this.#watched.set(id, watched);
    if (!watcher.ids.has(id)) this.#size++;
    watcher.ids.add(id);
    watched.watchers.add(watcher);
    void Promise.resolve(answer).then((exact) =>
      this.#notifyIfChanged(id, watched, textOf(exact?.contact, exact?.facts.silence === 'all')),
    );
    void this.#monitorWhileWatched();
    return watcher.lease;
  }

  /** Resolves when there are notices for the peer, or after times.pollMs. */
  async poll({ lease, number, ended }: Poll, { peer, isProved }: Session): Promise<News> {
    const { options, alarms } = this.#deps;
    const watcher = peer && this.#watchers.get(processOf(peer));
    if (watcher?.lease !== lease || !isProved) return { isLeased: false, changed: [] };
    watcher.heardAt = options.runtime.now();
    // `ended` lists the ids to unsubscribe from. The watcher may have subscribed to one again while this poll was
    // on its way. So send a notice for each, which makes the watcher renew a subscription that it still needs.
    for (const id of ended) if (watcher.ids.has(id)) this.#notifyAndUnsubscribe(watcher, id);
    if (watcher.last?.number === number) return { isLeased: true, changed: watcher.last.ids };
    // If an earlier poll of this watcher is still open, answer it now.
    watcher.wake?.();
    requeueUnacknowledged(watcher, number);
    if (watcher.changed.size === 0)
      await new Promise<void>((resolve) => {
        const alarm = alarms.after(times.pollMs, resolve);
        watcher.wake = () => {
          alarm.cancel();
          resolve();
        };
      });
    if (watcher.last?.number !== number) {
      // Another poll may have been answered while this one waited.
      requeueUnacknowledged(watcher, number);
      watcher.last = { number, ids: idsInPart(watcher.changed) };
    }
    return { isLeased: true, changed: watcher.last.ids };
  }

  /** Called when a copy or our own registration of the id may have changed. */
  #onChange(id: ContactId): void {
    const watched = this.#watched.get(id);
    if (watched !== undefined && watched.copies !== this.#fingerprintOfCopies(id))
      this.#notifyAll(id, watched);
  }

  /**
   * While there are watchers, looks for changes to their ids, and drops the watchers that have stopped
   * polling.
   */
  async #monitorWhileWatched(): Promise<void> {
    if (this.#isRunning) return;
    this.#isRunning = true;
    const { options, alarms, contacts } = this.#deps;
    contacts.held.onChange = (id) => this.#onChange(id);
    const stopListening = contacts.registrations.onChange(({ id }) => this.#onChange(id));
    while (this.#watchers.size > 0) {
      await alarms.sleep(times.pollMs);
      for (const [node, watcher] of this.#watchers) {
        if (options.runtime.now() - watcher.heardAt < times.watchLeaseMs) continue;
        for (const id of watcher.ids) this.#notifyAndUnsubscribe(watcher, id);
        this.#watchers.delete(node);
      }
      void this.#checkAll();
    }
    stopListening();
    this.#isRunning = false;
  }

  /**
   * Detects changes that nobody announces, such as a crashed host. Each host is pinged about just one of its
   * copies. If the host does not confirm that copy, all its watched copies are checked at once.
   */
  async #checkAll(): Promise<void> {
    const { options, contacts, hostChecks, confirmer, routing } = this.#deps;
    const hosts = new Map<string, Promise<boolean>>();
    const doesHostConfirm = (copy: HostCopy) => {
      const key = hostKeyOf(copy.contact, copy.host);
      const answer =
        hosts.get(key) ??
        hostChecks.askWithin(copy, WAIT_MS, 0).then(({ type }) => type === 'confirmed' || type === 'trusted');
      hosts.set(key, answer);
      return answer;
    };
    const check = async ([id, watched]: [ContactId, Watched]) => {
      // The watched id may be a node's id, of which holders keep no copies. If we reported the id as absent
      // and the routing table now has that node, the watchers must find it again.
      const hasNodeAppeared = watched.told === '' && routing.get(id) !== undefined;
      if (hasNodeAppeared || routing.isTooFarToHold(watched.key)) return this.#notifyAll(id, watched);
      const held = contacts.held.copiesOf(id).filter(isHostCopy);
      const haveAllHostsConfirmed = !(await Promise.all(held.map(doesHostConfirm))).includes(false);
      // Ask the hosts about copies that have not been confirmed recently, in case this node has missed a
      // withdrawal. There is no need to wait: `ask` removes a withdrawn copy, and that notifies the watchers.
      const since = options.runtime.now() - limits.cacheMs;
      if (haveAllHostsConfirmed) {
        for (const copy of held) if (!isUsableUnasked(copy, since)) void hostChecks.ask(copy);
      }
      // Recompute the value. If a host has failed its check, `maxAgeMs: 0` demands a new confirmation of each
      // copy.
      const needs = {
        maxAgeMs: haveAllHostsConfirmed ? limits.republishMs : 0,
        waitMs: WAIT_MS,
        alive: true,
      };
      const value = contacts.orListedDuringRestart(id, await confirmer.valueOf(contacts.copiesOf(id), needs));
      if (watched.told !== undefined)
        this.#notifyIfChanged(id, watched, textOf(value?.contact, value?.silent === 'host'));
    };
    await Promise.all([...this.#watched].map(check));
  }

  /** Notifies the watchers if `value` differs from what they were told. The first call only records the value. */
  #notifyIfChanged(id: ContactId, watched: Watched, value: string): void {
    watched.told ??= value;
    if (watched.told !== value) this.#notifyAll(id, watched);
  }

  #notifyAll(id: ContactId, { watchers }: Watched): void {
    for (const watcher of watchers) this.#notifyAndUnsubscribe(watcher, id);
  }

  #notifyAndUnsubscribe(watcher: Watcher, id: ContactId): void {
    const { watchers } = this.#watched.get(id) as Watched;
    watchers.delete(watcher);
    if (watchers.size === 0) this.#watched.delete(id);
    watcher.ids.delete(id);
    this.#size--;
    watcher.changed.add(id);
    watcher.wake?.();
  }

  #fingerprintOfCopies(id: ContactId): string {
    const { held, registrations } = this.#deps.contacts;
    const contacts = [registrations.own(id), ...held.copiesOf(id).map(({ contact }) => contact)];
    return contacts
      .map((contact) => textOf(contact))
      .sort()
      .join();
  }
}

/**
 * Queues the notices of the last response again, unless the poll with this `number` directly follows it. Only
 * that proves that the response arrived: a watcher that gives up on a poll starts again with an unrelated number.
 */
function requeueUnacknowledged({ last, changed }: Watcher, number: number): void {
  if (last === undefined || number === (last.number + 1) >>> 0) return;
  for (const id of last.ids) changed.add(id);
}

/**
 * The contact's bytes as a string, for detecting changes. Returns '' both if there is no contact and if its
 * host is unresponsive, because a watch reports either case as `undefined`.
 */
export function textOf(contact: EncodedContact | undefined, isHostSilent = false): string {
  return contact === undefined || isHostSilent ? '' : binaryText(contact.bytes);
}
