// `watch` follows the value of an id.
//
// Problem: repeating a find on a timer is either slow or expensive. But pushed updates can get lost, the
// holder that sends them can crash, and a crashed host announces nothing.
//
// Steps:
// 1. Run a fresh find that leaves out unresponsive hosts. Its requests also subscribe to the next change.
// 2. Long-poll up to two holders whose responses matched the result (`listener.ts`).
// 3. A holder sends a notice when its copies change or a host stops responding (`watchers.ts`). The notice
//    contains only the id, and ends the subscription.
// 4. After a notice, go back to step 1. Readers get the result if it differs from the last one that they saw.
//
// Invariant: once an id stops changing, each reader eventually gets its current value.
//
// Why it holds: a holder reads the value and subscribes the watcher in one request, so no change falls
// between the two. The holder repeats a notice until a poll acknowledges it. A notice that arrives during a
// find causes another find. So does a failed poll or a lost subscription, and a failed find is retried. If no
// holder can send notices, the watch runs a find every UNHEARD_MS.
//
// When it does not hold: while finds fail, as on a node that is cut off, readers keep the last value and get
// no error. If both holders miss an announce, the watch lags until one of them learns of it. A watch is not a
// log: it skips values that are replaced before the next find, or before the reader asks for them.

import { DisgoverError } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { type Abortable, AbortScope, onAbort } from '../../base/runtime/abort.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { Semaphore } from '../../base/runtime/semaphore.js';
import { haveSameAddresses } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { NodeDeps } from '../deps.js';
import type { WatchedValue } from '../lookup/find.js';
import { type AnsweredStep, reads } from '../lookup/reads.js';
import { times } from '../times.js';
import { Listener } from './listener.js';
import { textOf } from './watchers.js';

export type WatchesDeps = Pick<
  NodeDeps,
  'options' | 'alarms' | 'client' | 'contacts' | 'finder' | 'outOfReach' | 'reports'
>;

interface Watch {
  readonly id: ContactId;
  /** One wake-up callback for each iterator that the application has open. */
  readonly readers: Set<() => void>;
  readonly stop: AbortScope;
  value?: WatchedValue;
  /** Whether the value is this node's registration. */
  isOwn?: boolean;
  listeners: readonly Listener[];
  /**
   * `due`: the watch needs a new find. `finding`: that find is running. `current`: its result is up to date.
   * A notice during `finding` resets the state to `due`, because the running find may have read the old
   * value.
   */
  state: 'due' | 'finding' | 'current';
  /** Ends the wait between two finds. */
  wake?: () => void;
}

/** A watch listens to two holders, because one may miss a change or fail. */
const HOLDERS = 2;
/** The pause between a watch's finds when no holder sends notices. */
const UNHEARD_MS = 2_000;
/** The minimum pause between two finds of one watch. */
const GAP_MS = 50;

export class Watches {
  readonly #deps: WatchesDeps;
  // Has at most limits.watches entries.
  readonly #watches = new LazyMap<ContactId, Watch>();
  // Keyed by the holder's node id. Has at most HOLDERS entries for each watch.
  readonly #listeners = new LazyMap<ContactId, Listener>();
  readonly #findSlots = new Semaphore(limits.lookups / 2, limits.watches, 'watches');
  readonly #closed = new AbortScope();
  #forgetRegistrations: (() => void) | undefined;

  constructor(deps: WatchesDeps) {
    this.#deps = deps;
  }

  get size(): number {
    return this.#watches.size;
  }

  /** The value of a watched id, if it is up to date and a holder would notify us of a change. */
  current(id: ContactId): WatchedValue | undefined {
    const watch = this.#watches.get(id);
    if (watch?.state !== 'current') return undefined;
    const since = this.#deps.options.runtime.now() - times.watchLeaseMs;
    return watch.listeners.some(({ heardAt }) => heardAt > since) ? watch.value : undefined;
  }

  /** Yields the latest value whenever it differs from the last one. @throws `ERR_BUSY`. */
  async *watch(
    id: ContactId,
    signal: Abortable | undefined,
  ): AsyncGenerator<EncodedContact | undefined, void, undefined> {
    if (signal?.aborted) return;
    const watch = this.#watches.get(id) ?? this.#begin(id);
    let wake = () => {};
    const reader = () => wake();
    const leave = () => {
      if (watch.readers.delete(reader) && watch.readers.size === 0) this.#end(watch);
      wake();
    };
    watch.readers.add(reader);
    const removers = [onAbort(signal, leave), onAbort(this.#closed, leave)];
    try {
      for (let last: string | undefined; watch.readers.has(reader); ) {
        const { value } = watch;
        const text = value && textOf(value.contact);
        if (text === last) await new Promise<void>((resolve) => (wake = resolve));
        else yield value?.contact;
        last = text;
      }
    } finally {
      leave();
      for (const remove of removers) remove();
    }
  }

  /** Refreshes the watched ids that the node hosts, since a broken link may mean that it has crashed. */
  onLinkLost(node: EncodedContact): void {
    for (const { id, value } of this.#watches.values())
      if (value?.contact !== undefined && haveSameAddresses(value.contact, node)) this.#requestFind(id);
  }

  close(reason: DisgoverError): void {
    this.#closed.abort(reason);
  }

  #begin(id: ContactId): Watch {
    if (this.size >= limits.watches) throw new DisgoverError('BUSY', `${limits.watches} ids are watched`);
    const watch: Watch = { id, readers: new Set(), stop: new AbortScope(), listeners: [], state: 'due' };
    this.#watches.set(id, watch);
    this.#forgetRegistrations ??= this.#deps.contacts.registrations.onChange((change) =>
      this.#requestFind(change.id),
    );
    void this.#run(watch);
    return watch;
  }

  #end(watch: Watch): void {
    this.#watches.delete(watch.id);
    watch.stop.abort(ENDED);
    watch.wake?.();
    for (const listener of watch.listeners) listener.remove(watch.id);
  }

  #requestFind(id: ContactId): void {
    const watch = this.#watches.get(id);
    if (watch === undefined) return;
    watch.state = 'due';
    watch.wake?.();
  }

  /** Runs a find whenever one is due, until the watch ends. Retries failed finds with growing pauses. */
  async #run(watch: Watch): Promise<void> {
    const { alarms, reports, contacts } = this.#deps;
    for (let failures = 0; !watch.stop.aborted; ) {
      try {
        await this.#find(watch);
        failures = 0;
      } catch (error) {
        if (!(error instanceof DisgoverError)) reports.fault(error);
        watch.state = 'due';
        // If the last value was our own registration and that has ended, we can tell the readers without a
        // find.
        if (watch.isOwn && !contacts.registrations.has(watch.id))
          this.#publishToReaders(watch, { contact: undefined, isAbsent: false });
        await alarms.sleep(Math.min(GAP_MS * 4 ** failures++, UNHEARD_MS));
      }
      await alarms.sleep(GAP_MS);
      if (watch.state !== 'current' || watch.stop.aborted) continue;
      await new Promise<void>((resolve) => {
        const alarm = watch.listeners.length === 0 ? alarms.after(UNHEARD_MS, resolve) : undefined;
        watch.wake = () => {
          alarm?.cancel();
          resolve();
        };
      });
    }
  }

  /** Finds the current value, passes it to the readers, and subscribes to its next change. */
  async #find(watch: Watch): Promise<void> {
    const { finder, contacts } = this.#deps;
    const { id, stop: signal } = watch;
    const release = await this.#findSlots.acquire(signal);
    watch.state = 'finding';
    const answers: AnsweredStep[] = [];
    // Continue the find until HOLDERS nodes have accepted the subscription. A full holder declines with lease
    // 0. A peer whose version of disgover has no watches returns no lease at all, and is counted as if it had
    // accepted.
    const onAnswer = (step: AnsweredStep) => {
      answers.push(step);
      return answers.filter(({ nodes }) => nodes.lease !== 0).length >= HOLDERS;
    };
    try {
      const areHoldersEnough = await this.#areHoldersEnough();
      const asked = { ...reads.living, agree: HOLDERS, signal, ...(areHoldersEnough && { onAnswer }) };
      const contact = await finder.find(id, asked);
      signal.throwIfAborted();
      // If nothing was found, drop the id's cached result, which may be outdated.
      if (contact === undefined) contacts.dropCached(id);
      this.#publishToReaders(watch, {
        contact,
        // True if no response had a copy (`exact`), not even one from a dead host.
        isAbsent: answers.every(({ nodes }) => nodes.exact === undefined) && !contact,
      });
      this.#chooseListeners(watch, answers);
      if (watch.state === 'finding') watch.state = 'current';
    } finally {
      release();
    }
  }

  #publishToReaders(watch: Watch, value: WatchedValue): void {
    watch.value = value;
    watch.isOwn =
      value.contact !== undefined &&
      this.#deps.contacts.registrations.own(watch.id)?.equals(value.contact) === true;
    for (const wake of watch.readers) wake();
  }

  /**
   * Chooses the holders to long-poll after a find. A holder qualifies only if its response matched the find's
   * result: one that lacks the winning contact might never see that contact change.
   */
  #chooseListeners(watch: Watch, answers: readonly AnsweredStep[]): void {
    const { id } = watch;
    const value = textOf(watch.value?.contact);
    const listenerOf = ({ peer, nodes }: AnsweredStep) => {
      const known = this.#listeners.get(peer.contact.id);
      return known?.token === nodes.lease ? known : undefined;
    };
    const chosen = answers
      .filter(
        ({ peer, nodes }) =>
          peer.isHolder &&
          nodes.lease &&
          textOf(nodes.exact?.contact, nodes.copy?.silence === 'all') === value,
      )
      // Prefer the holders that we already poll.
      .sort((a, b) => Number(!listenerOf(a)) - Number(!listenerOf(b)))
      .slice(0, HOLDERS);
    // The find may have subscribed at every node that responded. Unsubscribe wherever we poll, and then add the id
    // back at the chosen holders.
    for (const listener of [...watch.listeners, ...answers.map(listenerOf)]) listener?.remove(id);
    watch.listeners = chosen.map((answer) => listenerOf(answer) ?? this.#listenTo(answer));
    for (const listener of watch.listeners) listener.add(id);
  }

  #listenTo({ peer: { contact: node }, nodes }: AnsweredStep): Listener {
    const { options, alarms, client } = this.#deps;
    const listener = new Listener(node, nodes.lease as number, {
      now: () => options.runtime.now(),
      alarms,
      client,
      signal: this.#closed,
      areHoldersEnough: () => this.#areHoldersEnough(),
      onNotice: (id, { ids }) => {
        // A find subscribes before the id is added to `ids`, so a notice during a find counts too.
        if (ids.has(id) || this.#watches.get(id)?.state === 'finding') this.#requestFind(id);
      },
      onEnd: (ended) => {
        if (this.#listeners.get(node.id) === ended) this.#listeners.delete(node.id);
        for (const id of ended.ids) this.#requestFind(id);
      },
    });
    this.#listeners.set(node.id, listener);
    return listener;
  }

  /** Whether our holders see every change. They do not if some hosts use a different transport. */
  async #areHoldersEnough(): Promise<boolean> {
    const { outOfReach } = this.#deps;
    return !outOfReach.isDivided && !(await outOfReach.hasNodes());
  }
}

/** The abort reason when the last reader leaves. It never reaches the application. */
const ENDED = new DisgoverError('CLOSED', 'the watch is closed');
