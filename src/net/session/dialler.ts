// Opens a link to a target. Concurrent callers share one dial, a semaphore limits the dials in progress, and
// the addresses of one target race. The node's own addresses are never dialled.

import type { DialGuard, Link, Transport, TransportInfo } from '../../base/contracts/transport.js';
import { asDisgoverError, DisgoverError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { type Abortable, abortable } from '../../base/runtime/abort.js';
import type { Alarms } from '../../base/runtime/alarms.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import { Semaphore } from '../../base/runtime/semaphore.js';
import { addressesOf, addressKey } from '../../base/wire/addresses.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import { type DialTarget, wasNotDialled } from './dial-policy.js';
import { GuardedLink } from './guarded-link.js';
import { race } from './race.js';
import type { Dialled, Session } from './session.js';

/** The methods of `DialPolicy` that the dialler uses. */
export interface DialChecks {
  isGiven(target: DialTarget): boolean;
  guard(target: DialTarget, address: TransportInfo): DialGuard;
}

export interface DiallerParts {
  readonly transports: readonly Transport[];
  readonly alarms: Alarms;
  /** Default: every address may be dialled. */
  readonly policy?: DialChecks | undefined;
  /** Called when a link throws. */
  readonly onError: (error: unknown) => void;
  /** Starts the session on a new link. Called once for all callers that share the dial. */
  readonly start: (link: Link, dialled: Dialled) => Session;
}

interface Opened {
  readonly link: Link;
  readonly address: TransportInfo;
}

interface Dial {
  readonly session: Promise<Session>;
  readonly stop: AbortController;
  waiters: number;
  isOver: boolean;
}

/** The longest wait for a permit: long enough for two earlier dials to time out in turn. */
const MAX_QUEUED_MS = 2 * limits.handshakeMs;

export class Dialler {
  readonly #parts: DiallerParts;
  // Running and queued dials. Bounded by #semaphore.
  readonly #dials = new Map<string, Dial>();
  // A dial takes one permit, even while it tries several addresses (at most limits.addressesInContact).
  readonly #semaphore = new Semaphore(limits.dials, limits.requestsInFlight, 'dials');
  readonly #ownAddresses = new LatestMap<string, true>(limits.ownAddresses);
  #closed: DisgoverError | undefined;

  constructor(parts: DiallerParts) {
    this.#parts = parts;
  }

  /** See `SessionPool.dial`. */
  async dial(target: DialTarget, signal?: Abortable, isVisit = false): Promise<Session> {
    signal?.throwIfAborted();
    // The key includes the addresses, so that a dial to a node's new address never joins one to its old.
    const where = `${isVisit ? 'visit ' : ''}${addressesOf(target).map(addressKey).join()}`;
    const named = target instanceof EncodedContact ? `id ${target.id} ${where}` : where;
    // The policy may deny an address that a peer named, so the application's targets get their own dial.
    const key = this.#parts.policy?.isGiven(target) ? `given ${named}` : named;
    const dial = this.#dials.get(key) ?? this.#begin(key, target, isVisit);
    dial.waiters++;
    try {
      return await abortable(dial.session, signal);
    } finally {
      // The last caller has left: abort the dial. The next caller starts a new one.
      if (--dial.waiters === 0 && !dial.isOver) {
        this.#forget(key, dial);
        dial.stop.abort(signal?.reason);
      }
    }
  }

  /** Marks an address as this node's own, so that it is not dialled again. */
  rememberOwn(address: TransportInfo): void {
    this.#ownAddresses.set(addressKey(address), true);
  }

  close(reason: DisgoverError): void {
    this.#closed = reason;
    for (const { stop } of this.#dials.values()) stop.abort(reason);
  }

  #begin(key: string, target: DialTarget, isVisit: boolean): Dial {
    const stop = new AbortController();
    const end = () => {
      dial.isOver = true;
      this.#forget(key, dial);
    };
    const session = this.#dialWithPermit(target, stop, isVisit);
    session.then(end, end); // every waiter may have left
    const dial: Dial = { session, stop, waiters: 0, isOver: false };
    this.#dials.set(key, dial);
    return dial;
  }

  #forget(key: string, dial: Dial): void {
    if (this.#dials.get(key) === dial) this.#dials.delete(key);
  }

  async #dialWithPermit(target: DialTarget, stop: AbortController, isVisit: boolean): Promise<Session> {
    if (this.#closed !== undefined) throw this.#closed;
    const { signal } = stop;
    const release = await this.#acquire(stop);
    try {
      const { link, address } = await this.#openLink(target, stop);
      if (signal.aborted) {
        link.close();
        throw signal.reason;
      }
      const id = target instanceof EncodedContact ? target.id : undefined;
      return this.#parts.start(link, { address, id, ...(isVisit && { isVisit }) });
    } finally {
      release();
    }
  }

  /** Resolves to the function that releases the permit. @throws `ERR_BUSY`, or the signal's reason. */
  async #acquire(stop: AbortController): Promise<() => void> {
    const expire = () =>
      stop.abort(new DisgoverError('BUSY', `${limits.dials} dials under way for ${MAX_QUEUED_MS} ms`));
    const alarm = this.#parts.alarms.after(MAX_QUEUED_MS, expire);
    try {
      return await this.#semaphore.acquire(stop.signal);
    } finally {
      alarm.cancel();
    }
  }

  /** Opens a link to the first address that connects. All addresses share one timeout. */
  async #openLink(target: DialTarget, stop: AbortController): Promise<Opened> {
    const addresses = this.#choose(target);
    const { alarms } = this.#parts;
    const { signal } = stop;
    const alarm = alarms.after(limits.handshakeMs, () =>
      stop.abort(new DisgoverError('DIAL_FAILED', `no link in ${limits.handshakeMs} ms`)),
    );
    try {
      // Fast path: most targets have one address (bench: `join`).
      const [only] = addresses;
      if (addresses.length === 1 && only !== undefined) return await this.#attempt(target, only, signal);
      return await race(addresses, (address, lost) => this.#attempt(target, address, lost), {
        alarms,
        headStartMs: limits.dialHeadStartMs,
        signal,
        discard: ({ link }) => link.close(),
      });
    } catch (error) {
      if (signal.aborted || !(error instanceof AggregateError)) throw error;
      throw combineErrors(addresses, error);
    } finally {
      alarm.cancel();
    }
  }

  async #attempt(target: DialTarget, address: TransportInfo, signal: AbortSignal): Promise<Opened> {
    const { transports, policy, onError } = this.#parts;
    const transport = transports.find(({ name }) => name === address.type) as Transport;
    const guard = policy?.guard(target, address);
    try {
      const opened = Promise.resolve(transport.dial(address, { signal, guard }));
      const dialled = opened.then((link) => new GuardedLink(link, onError));
      // A transport may ignore the signal. Close a link that opens after the abort.
      dialled.then(
        (link) => signal.aborted && link.close(),
        () => {},
      );
      return { address, link: await abortable(dialled, signal) };
    } catch (cause) {
      if (signal.aborted || cause instanceof DisgoverError) throw cause;
      throw new DisgoverError('DIAL_FAILED', 'the transport failed', { cause });
    }
  }

  /** The addresses for which we have a transport, in the order of our transports, except our own. */
  #choose(target: DialTarget): readonly TransportInfo[] {
    const addresses = addressesOf(target);
    const { transports } = this.#parts;
    const supported = transports.flatMap(({ name }) => addresses.filter(({ type }) => type === name));
    if (supported.length === 0) {
      const types = addresses.map(({ type }) => JSON.stringify(type)).join(', ');
      throw new DisgoverError('NO_TRANSPORT_FOR', types === '' ? 'a contact without an address' : types);
    }
    const others = supported.filter((address) => !this.#ownAddresses.has(addressKey(address)));
    if (others.length === 0) throw new DisgoverError('SELF_CONNECT', 'the address is our own');
    return others;
  }
}

/** Combines the errors of all addresses. The code is the one that they share, or else `ERR_DIAL_FAILED`. */
function combineErrors(addresses: readonly TransportInfo[], cause: AggregateError): DisgoverError {
  const errors = cause.errors.map(asDisgoverError);
  const [first] = errors as [DisgoverError];
  if (errors.length === 1) return first;
  const isShared = errors.every(({ code }) => code === first.code) || errors.every(wasNotDialled);
  const code = isShared ? first.fault : 'DIAL_FAILED';
  const list = errors.map(({ message }, i) => `${addresses[i]?.type}: ${message}`);
  return new DisgoverError(code, list.join('; '), { cause });
}
