// Turns the frames of one send into FIND-NODE requests, and passes the responses on to `answers.ts` and `writes.ts`.

import type { TransportInfo } from '../../../../base/contracts/transport.ts';
import { type FaultCode, RequestRefused } from '../../../../base/errors.ts';
import { limits } from '../../../../base/limits.ts';
import { mark } from '../../../../base/mark.ts';
import type { Abortable } from '../../../../base/runtime/abort.ts';
import { LazyMap } from '../../../../base/runtime/lazy-map.ts';
import type { InSlice } from '../../../../base/runtime/time-slicer.ts';
import type { EncodedContact } from '../../../../base/wire/contact-codec.ts';
import { ANY_COPY, type Nodes } from '../../../../base/wire/messages.ts';
import type { NodesQuery } from '../../../../net/rpc/client.ts';
import type { QueryStep } from '../../../kademlia/lookup/run-lookup.ts';
import type { Contacts } from '../books/book.ts';
import { aimAtFirst } from '../books/placement.ts';
import type { Change } from '../books/receipt.ts';
import type { RegistrarDeps } from '../deps.ts';
import type { Writes } from '../writes.ts';
import { Answers, type AnswersDeps, CONFLICT_CODES } from './answers.ts';

export interface RequestsDeps extends AnswersDeps {
  readonly node: RegistrarDeps;
  readonly writes: Writes;
  /** Encoding and reading a thousand ids for every holder at once would block the event loop. */
  readonly inSlice: InSlice;
}

export interface RequestsOptions {
  readonly signal?: Abortable | undefined;
  /** Uses a new connection. */
  readonly anew?: boolean;
  /**
   * Set if the versions were sent before. A `STALE_SEQ` refusal may then only mean that the holder has seen one
   * already, so the refusal does not end our claim of the id.
   */
  readonly isResend?: boolean;
  /** Set if all our registrations end, so that one request can replace a holder's withdrawals. */
  readonly withdrawsAll?: boolean;
}

export class Requests {
  /** Whether a holder has declined the request to drop all our replicas. */
  hasAnyHolderKeptReplicas = false;
  readonly #deps: RequestsDeps;
  readonly #options: RequestsOptions;
  readonly #answers: Answers;
  // For each refused contact and code, the last holder that has refused it.
  readonly #refusals = new LazyMap<EncodedContact, Map<FaultCode, EncodedContact>>();

  constructor(deps: RequestsDeps, options: RequestsOptions = {}) {
    this.#deps = deps;
    this.#options = options;
    this.#answers = new Answers(deps);
  }

  /** @throws as `Kademlia.findNode`. */
  async toHolder(
    holder: EncodedContact,
    change: Change,
    frame: Contacts,
    aim = aimAtFirst(frame),
  ): Promise<Nodes> {
    const [first] = frame as [EncodedContact];
    const isAlone = frame.length === 1 && 'id' in aim.target;
    const extras = isAlone && change === 'announced' ? this.#extrasOf(first) : undefined;
    const send = () => this.#send(holder, { ...aim, ...extras, [change]: frame });
    try {
      const response = await (isAlone ? send() : this.#deps.inSlice(send));
      if (isAlone) this.#read(response, holder, change, frame, true);
      else await this.#deps.inSlice(() => this.#read(response, holder, change, frame, false));
      return response;
    } catch (error) {
      if (error instanceof RequestRefused && frame.length === 1)
        this.#onRefused(first, holder, change, error.fault);
      throw error;
    }
  }

  /** Ignores `response.conflicts`: it lists the losing contact, so we would notify the same host again. */
  toLoser(addresses: readonly TransportInfo[], announced: Contacts): Promise<Nodes> {
    return this.#deps.node.client.findNode(
      addresses,
      { ...aimAtFirst(announced), announced },
      {},
      (response, { peer }) => {
        this.#answers.recordReturnedContact(announced[0] as EncodedContact, response, peer as EncodedContact);
        return response;
      },
    );
  }

  /** Looks up the contacts that have made holders refuse ours, and then reports the refusals so far. Never rejects. */
  async explainRefusals(): Promise<void> {
    const explain = async () => {
      for (const [ourContact, holders] of this.#refusals) {
        this.#refusals.delete(ourContact);
        if ([...holders.keys()].some((code) => CONFLICT_CODES.has(code)))
          await this.#lookUpConflict(ourContact);
        for (const [code, holder] of holders) this.#deps.onNotHeld(ourContact, holder, code);
      }
    };
    await Promise.all(Array.from({ length: Math.min(this.#refusals.size, limits.announcesAtOnce) }, explain));
  }

  async #send(holder: EncodedContact, query: NodesQuery): Promise<Nodes> {
    const { node } = this.#deps;
    const { signal, anew, withdrawsAll } = this.#options;
    if (withdrawsAll) {
      const { withdrawn: _, ...aim } = query;
      const response = await node.findNode(holder, { ...aim, closing: { withdrawsAll } }, { signal });
      if (response.withdrewAll) return response;
      this.hasAnyHolderKeptReplicas = true;
    }
    return node.findNode(holder, query, { signal, anew });
  }

  #read(response: Nodes, holder: EncodedContact, change: Change, frame: Contacts, isAlone: boolean): void {
    if (change === 'withdrawn') for (const one of frame) this.#deps.writes.onWithdrawalAnswered(one, holder);
    else if (isAlone) this.#answers.handleSingle(response, holder, frame[0] as EncodedContact);
    else this.#answers.handleBatch(response, holder, frame);
  }

  #onRefused(contact: EncodedContact, holder: EncodedContact, change: Change, code: FaultCode): void {
    const { writes, admission, onVerdict } = this.#deps;
    if (change === 'withdrawn') return writes.onWithdrawalAnswered(contact, holder, code);
    this.#refusals.set(contact, (this.#refusals.get(contact) ?? new Map()).set(code, holder));
    const isOutdated = code === 'STALE_SEQ' && !this.#options.isResend;
    if (code !== 'STALE_SEQ' || isOutdated) onVerdict(contact, holder, code);
    const isOfOtherKey = code === 'ID_KEY_MISMATCH' && admission?.appliesTo(contact.id);
    if (isOutdated || isOfOtherKey) this.#answers.handleRejection(contact, code);
  }

  #extrasOf(ourContact: EncodedContact): Partial<NodesQuery> {
    const { arbitration, contacts } = this.#deps;
    // Each holder responds with its value of the id, which is usually the same as ours.
    const expected =
      arbitration.kindOf(ourContact) === 'single' ? ourContact : contacts.bestKnown(ourContact.id);
    return { handedOver: this.#winnerToForward(ourContact), valuesAtHand: () => [expected] };
  }

  /**
   * The contact that has beaten ours, if any, to send along with our announce. Without it, a new holder would
   * know only our losing contact, and return that to finds.
   */
  #winnerToForward({ id }: EncodedContact): NodesQuery['handedOver'] {
    const winner = this.#deps.contacts.livingRival(id);
    if (winner === undefined || winner.contact.isLarge) return undefined;
    // Holders also report withdrawn versions, so that ours can follow them. Forwarding one would bring it back.
    const mayBeWithdrawn = !winner.isMerge && winner.host === undefined && winner.seenAt === undefined;
    if (mayBeWithdrawn) {
      mark('a host does not forward a winner that may be withdrawn');
      return undefined;
    }
    const ttlMs = Math.min(winner.expiresAt - this.#deps.now(), limits.registrationMs);
    return [{ contact: winner.contact, ttlSeconds: Math.floor(ttlMs / 1_000), origin: winner }];
  }

  /** A refusal does not include the conflicting contact. */
  #lookUpConflict(ourContact: EncodedContact): Promise<unknown> {
    const query = { target: { id: ourContact.idBytes }, freshness: ANY_COPY };
    const stopAtConflict = (step: QueryStep) =>
      step.type !== 'failed' &&
      this.#answers.recordReturnedContact(ourContact, step.nodes, step.peer.contact);
    return this.#deps.node.lookupRunner
      .run(query, { signal: this.#options.signal }, stopAtConflict)
      .catch(() => {});
  }
}
