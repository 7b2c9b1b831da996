// `register` and `unregister` manage this node's own registrations.
//
// Problem: other nodes look for a contact at its holders, so the holders must learn of each change. But
// requests get lost, holders come and go, calls for one id overlap, and other hosts may register the same id.
//
// Steps:
// 1. The call builds the contact's next version, and stores it locally (`calls/register-call.ts`).
// 2. The id is queued (`announcer.ts`, `announce-queue.ts`). Its contact or withdrawal is then sent to the
//    holders, either alone or in a sweep of many ids (`publish/publisher.ts`).
// 3. The holders respond with any conflicting contacts (`publish/answers.ts`). The call may retry with a
//    newer version. If another running host still wins, `winners.ts` emits `displaced`.
// 4. Holders that missed the announce get it again (`publish/redelivery.ts`). Timers and events republish the
//    contact before its copies expire (`republish-schedule.ts`, `republish-triggers.ts`).
//
// Invariant: the local registration is the source of truth, and the holders converge on its latest state.
//
// Why it holds: the queue contains ids rather than contacts, and the state is read when an id's turn comes.
// An id has one send in progress at a time, and switching between registered and withdrawn aborts that send.
// Of overlapping calls, the last one wins (`calls/overlaps.ts`). A holder that misses a change anyway learns
// of it when it next asks the host to confirm its copy.
//
// When it does not hold: a host that has crashed or is cut off cannot update its copies, so they can remain
// until they expire. `register` also resolves if no holder was reached, and retries in the background. It
// does not keep other hosts from registering the id; `claim/claims.ts` describes single ownership.

import type { RegisterOptions } from '../../base/call-options.js';
import type { Contact } from '../../base/contracts/contact.js';
import { DisgoverError } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import type { Patience } from '../../base/runtime/patience.js';
import { isRelayedOnly } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Question } from '../../base/wire/messages.js';
import { isBridging } from '../../base/wire/reach.js';
import type { HostAnswer } from '../../net/rpc/handlers/ping.js';
import type { Session } from '../../net/session/session.js';
import { Relays } from '../relay/relays.js';
import { times } from '../times.js';
import { Announcer } from './announcer.js';
import { type CallDeps, CallQueue } from './calls/call.js';
import { Overlaps } from './calls/overlaps.js';
import { type ClaimSettings, RegisterCall } from './calls/register-call.js';
import { UnregisterCall } from './calls/unregister-call.js';
import { ContactBuilder } from './contact-builder.js';
import type { RegistrarDeps } from './deps.js';
import { Publisher } from './publish/publisher.js';
import { RelayedEntities } from './relayed-entities.js';
import { RepublishTriggers } from './republish-triggers.js';
import { ExactVersions } from './versions.js';
import { Winners } from './winners.js';

export class Registrar {
  readonly versions: ExactVersions;
  readonly winners: Winners;
  readonly triggers: RepublishTriggers;
  readonly #node: RegistrarDeps;
  readonly #deps: CallDeps;
  readonly #publisher: Publisher;
  readonly #startedAt: number;

  constructor(node: RegistrarDeps) {
    this.#node = node;
    const { options, self, contacts, alarms, routing, reports } = node;
    const { runtime } = options;
    const { registrations } = contacts;
    const relays = this.#createRelays();
    const builder = new ContactBuilder(node, relays);
    const relayed = new RelayedEntities(node, builder, relays);
    const overlaps = new Overlaps();
    const winners: Winners = new Winners({
      ...node,
      isRegistering: (id) => overlaps.has(id),
      onDisplaced: (displacement) => {
        node.claims?.ownerships.onDisplaced(displacement);
        reports.emitAndCount('displaced', displacement);
      },
      onSilentRival: (rival) =>
        isRelayedOnly(rival.contact) ? node.notices.notifyLoser(rival) : publisher.notifyLater(rival.contact),
    });
    const publisher = new Publisher(node, relays, relayed, winners);
    const announcer = new Announcer({ runtime, alarms, publisher, registrations });
    const calls = new CallQueue(runtime);
    this.#deps = { self, contacts, reports, relays, builder, relayed, announcer, overlaps, winners, calls };
    this.winners = winners;
    this.#publisher = publisher;
    this.#startedAt = runtime.now();
    this.versions = new ExactVersions(this.#deps, node);
    this.triggers = new RepublishTriggers({ runtime, routing, announcer, relayed });
  }

  /** Resolves to the current contact of the id. @throws as `Disgover.register`. */
  register(contact: unknown, options: RegisterOptions, terms?: ClaimSettings): Promise<Contact> {
    return this.#deps.calls.start(new RegisterCall(this.#deps, contact, options, terms));
  }

  /** Validates and encodes the argument of `register`. @throws as `ContactBuilder.read`. */
  read(contact: unknown): EncodedContact {
    return this.#deps.builder.read(contact);
  }

  /** Resolves to false if the arbiter prefers the known contact. @throws as `Disgover.unregister`. */
  unregister(contact: unknown, signal: AbortSignal | undefined): Promise<boolean> {
    return this.#deps.calls.start(new UnregisterCall(this.#deps, contact, signal));
  }

  /**
   * Ends all registrations; later calls reject with `ERR_CLOSED`. With `notifiesHolders`, it also sends the
   * withdrawals. Returns `undefined` if there is nothing to send. The promise never rejects.
   */
  withdrawAll(notifiesHolders: boolean, patience: Patience): Promise<void> | undefined {
    const { contacts } = this.#node;
    const { calls, announcer, builder } = this.#deps;
    calls.closeError = new DisgoverError('CLOSED', 'the node is closed');
    const registered = contacts.releaseAll();
    if (!notifiesHolders) registered.clear();
    else this.#publisher.withdrawsAll = true;
    const sent = announcer.withdrawAll(
      registered,
      (own) => builder.withdrawalOf(own),
      () => patience.onProgress(),
    );
    return sent && patience.waitFor(sent);
  }

  /** The relays through which others reach this node, if it is client-only. */
  get relays(): readonly EncodedContact[] {
    return this.#deps.relays.connected;
  }

  /** See `Relays.replaceClosing`. */
  leaveRelay(closing: EncodedContact): Promise<unknown> | undefined {
    return this.#deps.relays.replaceClosing(closing);
  }

  /** A node has entered the routing table. */
  onNode(contact: EncodedContact): void {
    this.#deps.announcer.onNodes();
    this.triggers.onTableChanged('added');
    this.#deps.relays.onNode(contact);
  }

  /** Responds to a request to confirm our registration of the id. */
  answerAbout(id: ContactId, { isOutranked }: Question): HostAnswer {
    const { contacts, options, self, claims } = this.#node;
    const { registrations } = contacts;
    const contact = registrations.own(id);
    const better = this.winners.winnerOver(id);
    // `isOutranked`: the asker knows a contact that supersedes ours. If we know of none, announce again, so that
    // the holders report it.
    if (contact !== undefined && isOutranked && better === undefined) this.triggers.onChallenged(id);
    this.winners.onAsked(id, isOutranked);
    // A process that has just restarted may be about to register the id again. `isStarting` tells the asker so.
    const hasJustStarted = options.runtime.now() - this.#startedAt < times.startingMs;
    const isStarting = hasJustStarted && contact === undefined && !registrations.hasEnded(id);
    const confirmation = {
      stamp: contact?.stamp ?? 0,
      host: self.contact.id,
      isStarting,
      isClaiming: claims?.isClaiming(id),
      isOwner: claims?.ownerships.has(id),
      better,
    };
    return contact === undefined ? { confirmation } : { contact, confirmation };
  }

  onSessionClosed(session: Session): void {
    this.#deps.relays.onSessionClosed(session);
  }

  /** The sizes of the collections, for snapshots. */
  sizes() {
    const { relays, relayed, announcer } = this.#deps;
    return {
      relays: relays.size,
      relaysFailed: relays.failedCount,
      relayedEntities: relayed.size,
      redeliveries: this.#publisher.redeliveries,
      ...announcer.sizes(),
    };
  }

  close(): void {
    this.#deps.announcer.close();
    this.#publisher.close();
    this.#deps.relays.close();
  }

  #createRelays(): Relays {
    const { options, self, contacts, alarms, routing, bridges, client, selfLookup } = this.#node;
    const { key } = self.contact;
    return new Relays({
      now: () => options.runtime.now(),
      alarms,
      isNeeded: () => self.isClientOnly && contacts.registrations.size > 0,
      meetNeighbours: () => selfLookup.runNow(),
      candidates: () => bridges.bridgesFirst(routing.closest(key, options.k), key),
      isBridge: (node) => isBridging(self.transportNames, node),
      // The ping is a FIND-NODE for the relay's own id. Its response also says whether the relay is closing.
      ping: (relay) =>
        client.findNode(
          relay,
          { target: { id: relay.idBytes }, exactWillDo: true },
          {},
          ({ unsure }, session) => {
            if (unsure === 'closing') throw new DisgoverError('CLOSED', 'the relay is closing');
            return session;
          },
        ),
      announceAll: async (relay) => {
        await this.#publisher.announceAllTo(relay);
        this.triggers.onRelayReconnected();
      },
      onChanged: () => this.triggers.onRelaysChanged(),
    });
  }
}
