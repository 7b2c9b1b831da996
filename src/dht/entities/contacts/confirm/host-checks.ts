// Asks hosts whether they still have their registrations. Each host is asked about one batch of copies at a
// time. Responses update the stores and the host's standing, even if they arrive too late for the caller.

import type { TransportInfo } from '../../../../base/contracts/transport.ts';
import { DisgoverError } from '../../../../base/errors.ts';
import { evidenceOf, provesExit } from '../../../../base/evidence.ts';
import { limits } from '../../../../base/limits.ts';
import { mark } from '../../../../base/mark.ts';
import type { Alarms } from '../../../../base/runtime/alarms.ts';
import { LazyMap } from '../../../../base/runtime/lazy-map.ts';
import { addressesOf } from '../../../../base/wire/addresses.ts';
import { keyOfContent } from '../../../../base/wire/digests.ts';
import { batchesOf } from '../../../../base/wire/frames.ts';
import { DIGEST_HASH_BYTES } from '../../../../base/wire/layout.ts';
import { wasNotDialled } from '../../../../net/session/dial-policy.ts';
import type { ResolvedOptions } from '../../../options.ts';
import type { Reports } from '../../../reports.ts';
import { times } from '../../../times.ts';
import {
  type Confirmation,
  type Copy,
  copyToStore,
  type Host,
  type HostCopy,
  hasOwnAddress,
  hostKeyOf,
  isSeenAfter,
} from '../copy.ts';
import { keepAsking } from './keep-asking.ts';
import { askAbout, askByDigests, HostUnreached, type QuestionDeps, SILENT } from './questions.ts';

export interface HostChecksDeps extends QuestionDeps {
  readonly options: Pick<ResolvedOptions, 'runtime'>;
  readonly alarms: Alarms;
  readonly reports: Pick<Reports, 'fault'>;
}

interface Check extends PromiseWithResolvers<Confirmation> {
  readonly copy: HostCopy;
  /** Whether to tell the host that another contact may have superseded its own. */
  isOutranked: boolean;
}

interface HostQueue {
  /** Keyed by the contact's bytes. Has at most one entry for each copy at this node. */
  readonly unsentChecks: Map<string, Check>;
  /** The checks of the PING in flight. */
  sentChecks: readonly Check[];
  /** When that PING was sent. */
  askedAt: number;
  /** How many batches have shown that the process behind the copies still runs. */
  confirmedBatches: number;
  /** The node that has confirmed the last of them. A successor at the address vouches for no copy of its predecessor. */
  confirmedBy?: HostCopy['host'];
}

/** Each copy in a batch may need a PING of its own, and a relay passes on only 64 PINGs at a time. */
const MAX_COPIES_PER_BATCH = 48;
/** The size of the length prefix of an id on the wire. */
const ID_LENGTH_BYTES = 1;
const EXITED: Confirmation = Object.freeze({ type: 'silent', isRefused: true });
const TRUSTED: Confirmation = Object.freeze({ type: 'trusted' });

export class HostChecks {
  readonly #deps: HostChecksDeps;
  // One queue for each host that is being asked, and so at most one for each copy at this node.
  readonly #queues = new LazyMap<string, HostQueue>();

  constructor(deps: HostChecksDeps) {
    this.#deps = deps;
    const { hosts } = deps.contacts;
    const asking = {
      alarms: deps.alarms,
      hosts,
      now: () => this.#now,
      ask: (copy: HostCopy) => this.ask(copy),
    };
    hosts.onOpened = (record) => void keepAsking(record, asking);
  }

  /**
   * Asks the host to confirm the copy, with a request sent after this call. Never rejects.
   * @param isOutranked Tells the host that another contact may have superseded its own.
   */
  ask(copy: HostCopy, isOutranked = false): Promise<Confirmation> {
    const hostKey = hostKeyOf(copy.contact, copy.host);
    const activeQueue = this.#queues.get(hostKey);
    const queue = activeQueue ?? {
      unsentChecks: new Map(),
      sentChecks: [],
      askedAt: this.#now,
      confirmedBatches: 0,
    };
    const check = getOrAddCheck(queue, copy);
    if (isOutranked) check.isOutranked = true;
    if (activeQueue === undefined) void this.#sendBatches(hostKey, queue);
    return check.promise;
  }

  /**
   * Asks the host to confirm the copy, and waits at most `waitMs`. If a recent request to the host has failed,
   * returns that cached failure at once.
   * @param maxFailureAgeMs How old such a failure may be. The value is raised to at least times.minSilentHostMs,
   *   and capped at times.silentHostMs.
   */
  async askWithin(copy: HostCopy, waitMs: number, maxFailureAgeMs: number): Promise<Confirmation> {
    const confirmation = await this.#askUnlessFailed(copy, waitMs, maxFailureAgeMs);
    if (confirmation.type === 'silent')
      this.#deps.contacts.hosts.report(copy, { type: confirmation.isStarting ? 'starting' : 'late' });
    return confirmation;
  }

  #askUnlessFailed(copy: HostCopy, waitMs: number, maxFailureAgeMs: number): Promise<Confirmation> {
    const hostKey = hostKeyOf(copy.contact, copy.host);
    const absence = this.#deps.contacts.hosts.absenceOf(copy);
    const failureLifetimeMs = Math.min(times.silentHostMs, Math.max(maxFailureAgeMs, times.minSilentHostMs));
    if (absence === undefined || this.#now - absence.failedAt >= failureLifetimeMs)
      return this.#askWithTimeLimit(copy, hostKey, waitMs);
    if (absence.type === 'exited') return Promise.resolve(EXITED);
    // A caller that needs a fresh result accepts a cached failure only briefly, so refresh it in the background.
    // Otherwise thousands of finds could have to wait for the same host to time out again.
    const needsFreshResult = failureLifetimeMs === times.minSilentHostMs;
    // A silent host is often killed next, and only a check can see its port refuse. The second check is left to `keepAsking`,
    // which times it so that none is hanging when the verdict is due.
    const mayBeKilled = absence.type === 'silent' && absence.silentMs > 0 && hasOwnAddress(copy.contact);
    if ((needsFreshResult || mayBeKilled) && !this.#queues.has(hostKey)) void this.ask(copy);
    return Promise.resolve(SILENT);
  }

  /** Whether the copy's host is given up or has exited, or another node has its address by now. */
  hasEnded(copy: Copy): boolean {
    const { contacts, routing } = this.#deps;
    const { contact, host, seenAt = Infinity } = copy;
    const isTaken = (address: TransportInfo) => routing.hasOtherNodeAnsweredAt(address, host, seenAt);
    mark('a successor is silent about a copy from before an exit', () =>
      contacts.hosts.isFromBeforeExit(copy),
    );
    return (
      contacts.hosts.hasEnded(copy) ||
      contacts.hosts.isFromBeforeExit(copy) ||
      (host !== undefined && hasOwnAddress(contact) && addressesOf(contact).every(isTaken))
    );
  }

  /** @param linkedAt When the session of the announce began. */
  onAnnounced(copy: Host, linkedAt: number): void {
    this.#deps.contacts.hosts.report(copy, { type: 'announced' });
    if (this.#queues.size > 0) this.#askAgainIfOvertaken(hostKeyOf(copy.contact, copy.host), linkedAt);
  }

  /**
   * A PING that is older than the host's session may still be waiting for a former process, or for a dial that will fail.
   * No check waits for it any longer, and its failure does not count.
   */
  #askAgainIfOvertaken(hostKey: string, linkedAt: number): void {
    const queue = this.#queues.get(hostKey);
    if (queue === undefined || queue.askedAt >= linkedAt) return;
    mark('a host announces while a check of it hangs');
    this.#queues.delete(hostKey);
    for (const { copy, isOutranked, resolve } of [...queue.sentChecks, ...queue.unsentChecks.values()])
      void this.ask(copy, isOutranked).then(resolve);
    queue.unsentChecks.clear();
  }

  /** Nobody may ask about a crashed host again, but a store that fills up must know which hosts have ended. */
  checkLargeHosts(): void {
    const { held, hosts } = this.#deps.contacts;
    for (const copy of held.samplesOfLargeHosts()) if (!hosts.absenceOf(copy)) void this.ask(copy);
  }

  get #now(): number {
    return this.#deps.options.runtime.now();
  }

  /**
   * Waits at most `waitMs` for the confirmation. On timeout, resolves to SILENT if the host has confirmed nothing
   * meanwhile. If it has confirmed other copies or announced this one, it runs, so the result is TRUSTED: the copy was not
   * checked, but there is no reason to doubt it.
   */
  #askWithTimeLimit(copy: HostCopy, hostKey: string, waitMs: number): Promise<Confirmation> {
    const { alarms } = this.#deps;
    const confirmation = this.ask(copy);
    const queue = this.#queues.get(hostKey) as HostQueue;
    const confirmedBatchesAtStart = queue.confirmedBatches;
    const deadline = this.#now + waitMs;
    return new Promise((resolve) => {
      // Count `waitMs` from when the pending PING was sent, which may be before this call.
      let alarm = alarms.at(queue.askedAt + waitMs, () => {
        const hasHostResponded =
          queue.confirmedBatches > confirmedBatchesAtStart &&
          queue.confirmedBy === (copy.host ?? queue.confirmedBy) &&
          !this.#deps.contacts.hosts.isFromBeforeExit(copy);
        const hasAnnouncedSince = isSeenAfter(copy, queue.askedAt);
        if (hasHostResponded || hasAnnouncedSince) alarm = alarms.at(deadline, () => resolve(TRUSTED));
        else resolve(SILENT);
      });
      void confirmation.then(resolve).then(() => alarm.cancel());
    });
  }

  /** Sends a host's checks, one batch at a time. If a batch fails, all remaining checks share that failure. */
  async #sendBatches(hostKey: string, queue: HostQueue): Promise<void> {
    this.#queues.set(hostKey, queue);
    // Yield once, so that checks that the caller queues in a loop go into the same batch.
    await undefined;
    while (queue.unsentChecks.size > 0) {
      const batch = takeBatch(queue.unsentChecks);
      const { copy } = batch[0] as Check;
      queue.sentChecks = batch;
      queue.askedAt = this.#now;
      try {
        await this.#askAboutBatch(batch, queue.askedAt);
        const results = await Promise.all(batch.map(({ promise }) => promise));
        const types = results.map(({ type }) => type);
        // A process that is starting says nothing about its predecessor.
        if (types.some((type) => type !== 'silent'))
          this.#deps.contacts.hosts.report(copy, { type: 'responded', askedAt: queue.askedAt });
        // A new process at the host's address responds too, but gives no reason to trust the copies of the old one.
        const confirmed = results.find((result) => result.type === 'confirmed');
        if (confirmed === undefined || types.includes('silent')) continue;
        queue.confirmedBatches++;
        queue.confirmedBy = confirmed.copy.host;
      } catch (error) {
        if (this.#queues.get(hostKey) !== queue) return;
        const confirmation = this.#recordFailure(copy, error, queue.askedAt);
        for (const check of [...batch, ...queue.unsentChecks.values()]) check.resolve(confirmation);
        break;
      }
    }
    if (this.#queues.get(hostKey) === queue) this.#queues.delete(hostKey);
  }

  /** Tries to confirm the whole batch with one PING of digests (hashes), then asks about the rest one by one. */
  async #askAboutBatch(batch: readonly Check[], askedAt: number): Promise<void> {
    const copies = batch.map(({ copy }) => copy);
    const digestResults = copies.length > 1 ? await askByDigests(copies, this.#deps, askedAt) : [];
    await Promise.all(batch.map((check, i) => this.#completeCheck(check, digestResults[i], askedAt)));
  }

  /** Resolves one check of a batch, and updates or removes the stored replica to match the host's response. */
  async #completeCheck(
    { copy, isOutranked, resolve }: Check,
    digestResult: Confirmation | undefined,
    askedAt: number,
  ): Promise<void> {
    const { contacts } = this.#deps;
    // It takes a separate PING to tell the host that its contact has been superseded.
    const needsOwnPing = isOutranked || digestResult === undefined;
    let confirmation = needsOwnPing ? await askAbout(copy, isOutranked, this.#deps, askedAt) : digestResult;
    // A withdrawal that has arrived since we asked may be newer than the confirmation, which must not undo it.
    if (confirmation.type === 'confirmed' && contacts.held.tombstones.wasAddedSince(copy.contact.id, askedAt))
      confirmation = await askAbout(copy, isOutranked, this.#deps, this.#now);
    if (confirmation.type === 'confirmed')
      contacts.replicas.storeConfirmed(copy, copyToStore(confirmation), askedAt);
    else if (confirmation.type === 'denied') contacts.replicas.removeDenied(copy, askedAt);
    resolve(confirmation);
  }

  /** Turns a failed request into a result for its checks. Caches the result if the failure lies with the host. */
  #recordFailure(copy: HostCopy, error: unknown, askedAt: number): Confirmation {
    if (error instanceof DisgoverError) {
      // This node cannot or may not dial the host, so it has no reason to doubt the host's contacts.
      if (wasNotDialled(error)) return TRUSTED;
      // Do not cache a failure that our own overload caused.
      if (evidenceOf(error) === 'none') return SILENT;
    } else {
      this.#deps.reports.fault(error);
    }
    // A refused connection shows that the host has exited only if the address is its own, and not a relay's.
    const hasExited = provesExit(error) && hasOwnAddress(copy.contact);
    const goneMs = error instanceof HostUnreached ? error.goneMs : 0;
    this.#deps.contacts.hosts.report(copy, { type: 'failed', copy, askedAt, hasExited, goneMs });
    return hasExited ? EXITED : SILENT;
  }
}

/** Queues a check of the copy. Callers that ask about an identical contact share one check. */
function getOrAddCheck({ unsentChecks }: HostQueue, copy: HostCopy): Check {
  const contactKey = keyOfContent(copy.contact);
  const check = unsentChecks.get(contactKey) ?? {
    copy,
    isOutranked: false,
    ...Promise.withResolvers<Confirmation>(),
  };
  unsentChecks.set(contactKey, check);
  return check;
}

/** Removes and returns the oldest checks, as many as fit in one PING. */
function takeBatch(unsentChecks: Map<string, Check>): Check[] {
  const [firstBatch = []] = batchesOf(
    limits.partsBytes,
    unsentChecks,
    ([, check]) => digestBytesOf(check),
    MAX_COPIES_PER_BATCH,
  );
  for (const [contactKey] of firstBatch) unsentChecks.delete(contactKey);
  return firstBatch.map(([, check]) => check);
}

function digestBytesOf({ copy }: Check): number {
  return ID_LENGTH_BYTES + copy.contact.idBytes.length + DIGEST_HASH_BYTES;
}
