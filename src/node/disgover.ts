// The public face: checks what comes in, then delegates. Nothing below repeats the checks.

import {
  type CallOptions,
  type CloseOptions,
  checkCall,
  checkFind,
  checkLookup,
  checkRegister,
  type FindOptions,
  type LookupOptions,
  NO_OPTIONS,
  type RegisterOptions,
} from '../base/call-options.js';
import type { Seed } from '../base/contracts/bootstrap-source.js';
import type { Contact, GivenContact } from '../base/contracts/contact.js';
import type { Extension, NodeExtensionHost } from '../base/contracts/extension.js';
import type { Transport } from '../base/contracts/transport.js';
import { DisgoverError, quote, Refusal, typeName } from '../base/errors.js';
import { equalBytes } from '../base/id/bytes.js';
import { type ContactId, contactIdOf, type IdInput, isIdAlone } from '../base/id/contact-id.js';
import { bareNameText, looksLikeName } from '../base/id/name.js';
import { unknownName } from '../base/option-names.js';
import { AbortScope, abortable, onAbort } from '../base/runtime/abort.js';
import { EncodedContact } from '../base/wire/contact-codec.js';
import type { BootstrapView, JoinState } from '../dht/bootstrap/report.js';
import { parseAddress } from '../dht/bootstrap/seed.js';
import { withId } from '../dht/contact-input.js';
import { type DisgoverEvents, eventNames } from '../dht/events.js';
import { collectTrace, type LookupOutcome, type LookupStep, type LookupTrace } from '../dht/lookup/trace.js';
import { type DisgoverOptions, resolveOptions } from '../dht/options.js';
import type { RoutingHealth } from '../dht/routing/health-report.js';
import type { SecretRing } from '../net/session/group-secrets.js';
import { Engine } from './engine.js';
import { HostOfExtension } from './extension-host.js';
import { type Snapshot, snapshotOf } from './snapshot.js';

declare global {
  // Projects whose `lib` is older, and that have no types of Node, do not know it.
  interface SymbolConstructor {
    readonly asyncDispose: unique symbol;
  }
}

/** One running node. Every call may be made at any moment; after `close` they reject with `ERR_CLOSED`. */
export class Disgover {
  readonly #engine: Engine;
  /** Aborts when the node begins to close: calls under way end then, and not only when all is withdrawn. */
  readonly #closed = new AbortScope();
  #closing: Promise<void> | undefined;

  private constructor(engine: Engine) {
    if (!(engine instanceof Engine))
      throw new DisgoverError('BAD_OPTION', 'do not call new Disgover(); use await Disgover.start(options)');
    this.#engine = engine;
  }

  /**
   * Starts a node: listens, then joins through the seeds. Resolves when it has joined, or when no seed answered (a node that
   * is not joined goes on trying; see `state`).
   * @throws DisgoverError `ERR_BAD_OPTION`, `ERR_BAD_ID`, `ERR_BAD_SEED`, `ERR_ADDRESS_IN_USE`, `ERR_ADDRESS_NOT_AVAILABLE`;
   * the signal's reason, after everything that was started has been closed.
   */
  static async start(options: DisgoverOptions, call: CallOptions = NO_OPTIONS): Promise<Disgover> {
    const { signal } = checkCall('start', call);
    signal?.throwIfAborted();
    const resolved = resolveOptions(options);
    checkUntaken(resolved.transports);
    const node = new Disgover(new Engine(resolved));
    for (const transport of resolved.transports) taken.add(transport);
    try {
      await abortable(node.#engine.listen(), signal);
      await node.#engine.bootstrap.start(signal);
      return node;
    } catch (fault) {
      await node.close();
      throw fault;
    }
  }

  /** The node's own id. */
  get id(): ContactId {
    return this.#engine.self.contact.id;
  }

  /** The node's own contact, with the addresses at which it can be dialled. */
  get contact(): Contact {
    return this.#engine.self.contact.contact;
  }

  /** Whether other nodes know us: `joining`, `joined`, `alone` (a group of its own) or `isolated` (no seed answers). */
  get state(): JoinState {
    return this.#engine.bootstrap.state;
  }

  /** How the node found others, or why it did not. */
  get bootstrap(): BootstrapView {
    return this.#engine.bootstrap;
  }

  /** The routing table: its size, and a report on how well it is filled. */
  get routing(): { readonly size: number; health(): RoutingHealth } {
    const { routing } = this.#engine;
    return { size: routing.size, health: () => routing.health() };
  }

  /**
   * Makes an entity that this process hosts findable. Fills in a missing id (that of `name`, or else 20 random
   * bytes, 24 where there is an `arbiterAdmission`), the arbiter's fields, and `transport`: the node's own, or that of its relays where nobody can dial it.
   * Then tells the k holders, and tells them again every 20 minutes (more often with a short `ttlMs`, or where holders were away) until `unregister`. While no other node is known it resolves at
   * once, and the holders are told as soon as there are any.
   *
   * Resolves to the contact that stands. That is another one where the arbiter prefers it. The arbiter's fields are filled so
   * that the contact follows what is known of its id; when a holder knows a later version, they are filled once more.
   *
   * Of calls for one id that overlap, `unregister` included, the last one decides. A call that rejects, also because its signal
   * aborts, takes the new registration back; a changed registration stays registered.
   * @throws DisgoverError `ERR_BAD_CONTACT`, `ERR_BAD_ID`, the other codes of contacts, and what the arbiter's defaults throw.
   */
  register<Data>(contact: GivenContact<Data>, options: RegisterOptions = NO_OPTIONS): Promise<Contact<Data>> {
    // Not `async`: a loop of 300,000 calls makes a promise less for each (bench: `memory --loop`).
    try {
      this.#check(checkRegister(options).signal);
      return this.#engine.registrar.register(contact, options) as Promise<Contact<Data>>;
    } catch (fault) {
      return Promise.reject(fault);
    }
  }

  /**
   * Ends a registration and withdraws it at its holders. By contact: resolves to false, and changes nothing, when the arbiter keeps
   * what is known of the id against the contact given (a newer one stands); to true otherwise, also when nothing was registered.
   * By id: ends the registration of this node, also when other nodes have a newer contact, and resolves to true. Use it at the
   * old host of an entity that has moved, and to take the part of this host out of a set.
   * @throws DisgoverError as `register`.
   */
  unregister(contact: GivenContact | IdInput, options: CallOptions = NO_OPTIONS): Promise<boolean> {
    try {
      const { signal } = checkCall('unregister', options);
      this.#check(signal);
      return this.#engine.registrar.unregister(contact, signal);
    } catch (fault) {
      return Promise.reject(fault);
    }
  }

  /**
   * The contact of an id, or `undefined` when none of the asked nodes knows it: the k closest nodes have answered, or the 64
   * requests of a lookup are spent (`trace` tells which). The same lookup at the same time is done once.
   * @throws DisgoverError `ERR_BAD_ID`; `ERR_NO_NODES` when nobody could be asked, which is not the same as not found;
   * `ERR_LOOKUP_TIMEOUT`, `ERR_BUSY`, `ERR_CLOSED`; or the signal's reason.
   */
  async find<Data = unknown>(id: IdInput, options: FindOptions = {}): Promise<Contact<Data> | undefined> {
    this.#check(checkFind('find', options).signal);
    const { reports, finder } = this.#engine;
    const { runtime } = this.#engine.options;
    const from = reports.isTimed ? runtime.now() : undefined;
    try {
      const found = await abortable(finder.find(contactIdOf(id), options), this.#closed);
      if (found === undefined && typeof id === 'string' && looksLikeName(id as ContactId))
        reports.warn(new DisgoverError('NOT_FOUND', bareNameText(id)));
      return found?.contact as Contact<Data> | undefined;
    } finally {
      if (from !== undefined) reports.took('find', runtime.now() - from);
    }
  }

  /**
   * Walks to an id and yields each answer as it comes; ends after the first that has the contact (`found`). Asks the network
   * even for what is known here. Leaving the loop ends the requests in flight. Returns why it ended. @throws as `find`.
   */
  async *lookup(
    id: IdInput,
    options: LookupOptions = {},
  ): AsyncGenerator<LookupStep, LookupOutcome, undefined> {
    this.#check(checkLookup('lookup', options).signal);
    const stop = new AbortScope();
    const removers = [options.signal, this.#closed].map((signal) =>
      onAbort(signal, () => stop.abort(signal?.reason)),
    );
    try {
      return yield* this.#engine.finder.lookup(contactIdOf(id), { ...options, signal: stop });
    } finally {
      for (const remove of removers) remove();
    }
  }

  /** A whole lookup as one value: the steps, the hops, and why it ended. @throws as `find`. */
  async trace(id: IdInput, options: LookupOptions = {}): Promise<LookupTrace> {
    this.#check(checkLookup('trace', options).signal);
    const target = contactIdOf(id);
    const { runtime } = this.#engine.options;
    return collectTrace(target, this.lookup(target, options), () => runtime.now());
  }

  /**
   * By contact: asks the node at `contact.transport` whether it hosts `contact.id`, through its relays where it cannot be
   * dialled. Resolves to the current contact as that node has it, or to `undefined` when it does not host the id. By address (`tcp://127.0.0.1:6742`): asks the node there, and
   * resolves to its own contact. The option `dial` holds for a contact, which may have been found and then is the word of
   * others; an address is what the application wrote down, which only `deny` forbids.
   * @throws DisgoverError `ERR_BAD_SEED` for what is no address, `ERR_TIMEOUT`, `ERR_DIAL_FAILED`, `ERR_DIAL_DENIED`,
   * `ERR_HOSTNAME_NOT_ALLOWED`, `ERR_NO_TRANSPORT_FOR`, `ERR_ID_MISMATCH`; the signal's reason.
   */
  ping(target: GivenContact | IdInput, call: CallOptions = NO_OPTIONS): Promise<Contact | undefined> {
    // Not an async function: the promise of the request is the caller's, and no second one waits for it (bench: `rpc`).
    try {
      return this.#ping(target, checkCall('ping', call).signal);
    } catch (fault) {
      return Promise.reject(fault);
    }
  }

  #ping(target: GivenContact | IdInput, signal: AbortSignal | undefined): Promise<Contact | undefined> {
    this.#check(signal);
    const engine = this.#engine;
    if (typeof target === 'string') {
      const [{ name: type }] = engine.options.transports as [Transport];
      return abortable(engine.meet(parseAddress(target, type), signal), this.#closed);
    }
    if (isIdAlone(target)) return this.#pingHost(target, signal);
    const asked = EncodedContact.from(withId(target));
    if (engine.isHostOf(asked)) return Promise.resolve(engine.contacts.hosted(asked.id)?.contact);
    const answer = engine.ask(asked, signal, (contact) => this.#pinged(asked, contact));
    return abortable(answer, this.#closed);
  }

  async #pingHost(id: IdInput, signal: AbortSignal | undefined): Promise<Contact | undefined> {
    const found = await this.find(id, { ...(signal && { signal }) });
    return found && this.#ping(found, signal);
  }

  #pinged(asked: EncodedContact, contact: EncodedContact | undefined): Contact | undefined {
    if (contact === undefined) return undefined;
    const { contacts, options } = this.#engine;
    const isSame = contact === asked || equalBytes(contact.bytes, asked.bytes);
    if (isSame && options.arbiterAdmission === undefined) return asked.contact;
    const observed = contacts.pinged(contact);
    if (observed instanceof Refusal) throw DisgoverError.from(observed);
    return contact.contact;
  }

  /**
   * Names a node: it is asked at its address, and known once it has answered. Like a seed it was written down by the application:
   * of the option `dial`, only `deny` forbids its address. @throws DisgoverError as `register`.
   */
  add(contact: GivenContact): void {
    this.#check(undefined);
    this.#engine.add(EncodedContact.from(withId(contact)));
  }

  /**
   * Says that a contact which was found did not work. It leaves cache and table, and is kept out for a while (5 s, doubling each
   * time to 10 min) so that the answers of other nodes do not bring it back at once; the next find asks the network. A contact with
   * nothing but an id, or a name, stands for the one that this node knows.
   * @throws DisgoverError as `register`.
   */
  unreachable(contact: GivenContact): void {
    this.#check(undefined);
    const { contacts, routing, unreachable, options } = this.#engine;
    const given = EncodedContact.from(withId(contact));
    const { id } = given;
    const isIdOnly = given.bytes.length === 1 + given.idBytes.length;
    const failed = (isIdOnly && contacts.known(id)) || given;
    contacts.cache.delete(id);
    unreachable.strike(id, options.runtime.now(), failed);
    if (routing.get(id)?.equals(failed)) routing.unreachable(id);
  }

  /**
   * Replaces the secrets of the group, for sessions to come; those that are open stay. `docs/ACCESS.md` has the steps by which
   * a running group changes its secret.
   * @throws DisgoverError `ERR_BAD_KEY`, `ERR_BAD_OPTION`; nothing has changed then.
   */
  setSecret(secret: SecretRing): void {
    this.#check(undefined);
    this.#engine.options.secrets.replace(secret);
  }

  /**
   * Replaces the addresses and contacts among the option `seeds`; its sources stay. The new ones are asked at once where the node has not joined.
   * @throws DisgoverError `ERR_BAD_SEED`; nothing has changed then.
   */
  setSeeds(seeds: readonly Seed[]): void {
    this.#check(undefined);
    this.#engine.bootstrap.setSeeds(seeds);
  }

  /**
   * Attaches a protocol of your own, whose bytes ride on the messages between nodes. Returns what it can ask of the node.
   * @throws DisgoverError `ERR_BAD_OPTION` for a tag that is not 64 to 127, or that another extension of the node has.
   */
  extend(extension: Extension): NodeExtensionHost {
    this.#check(undefined);
    this.#engine.extensions.attach(extension);
    return new HostOfExtension(this.#engine, extension);
  }

  /** Calls `listener` whenever the fact happens. Returns what removes it. @throws DisgoverError `ERR_BAD_OPTION` for other facts. */
  on<Name extends keyof DisgoverEvents>(
    name: Name,
    listener: (event: DisgoverEvents[Name]) => void,
  ): () => void {
    if (!eventNames.includes(name)) {
      const given = typeof name === 'string' ? name : typeName(name);
      throw new DisgoverError('BAD_OPTION', unknownName('event', given, eventNames));
    }
    if (typeof listener !== 'function')
      throw new DisgoverError('BAD_OPTION', `listener must be a function, got ${typeName(listener)}`);
    return this.#engine.reports.events.on(name, listener);
  }

  /** What the node knows and how much it keeps, as a JSON value: the nodes of its table, and each collection with its bound. */
  snapshot(): Snapshot {
    return snapshotOf(this.#engine);
  }

  /**
   * Withdraws what the node has registered and tells its neighbours that it closes, in at most 1.5 seconds (option `withdrawOnClose`), then
   * ends sessions, timers and listeners. An entity that has moved to another host, or a set that others share, stands. Calls under way reject with `ERR_CLOSED`.
   * Idempotent, at any moment.
   */
  close(options?: CloseOptions): Promise<void> {
    // Handlers of signals and events pass arguments of their own.
    const { withdraw = this.#engine.options.withdrawOnClose } = Object(options) as CloseOptions;
    this.#closing ??= this.#close(withdraw !== false);
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(withdraws: boolean): Promise<void> {
    this.#closed.abort(new DisgoverError('CLOSED', 'the node is closed'));
    const lastWords = [
      this.#engine.extensions.closing(this.#engine.alarms, withdraws),
      this.#engine.registrar.withdrawAll(withdraws),
      withdraws ? this.#engine.handOver.greetNeighbours() : undefined,
    ].filter((told) => told !== undefined);
    // Where nobody has to be told anything, all ends in this turn.
    if (lastWords.length > 0) {
      // Sources of seeds may have a last word, too, and have it meanwhile.
      void this.#engine.bootstrap.close();
      await Promise.all(lastWords);
    }
    await this.#engine.close();
  }

  #check(signal: AbortSignal | undefined): void {
    if (this.#closed.aborted) throw new DisgoverError('CLOSED', 'the node is closed');
    signal?.throwIfAborted();
  }
}

/** Transports that a node was started with, as long as somebody has them. The node closes its own: another that fails with one would, too. */
const taken = new WeakSet<Transport>();

function checkUntaken(transports: readonly Transport[]): void {
  for (const transport of transports) {
    if (!taken.has(transport)) continue;
    const detail = `transport ${quote(transport.name)}: one instance serves one node, make one for each`;
    throw new DisgoverError('BAD_OPTION', detail);
  }
}
