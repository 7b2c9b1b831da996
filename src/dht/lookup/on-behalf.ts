// A walk reaches only nodes that this one can dial, and the holders of an id may be none of them. Nodes that
// have answered say that there are such; then a few of them are asked to look for the id themselves, one after the other.

import { asDisgoverError } from '../../base/errors.js';
import { ClosestList } from '../../base/id/closest-list.js';
import type { Key } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import type { Abortable } from '../../base/runtime/abort.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Nodes } from '../../base/wire/messages.js';
import { LookupPeer } from './lookup-peer.js';
import type { QueryStep, Visit } from './run-lookup.js';

export interface OnBehalfParts {
  readonly now: () => number;
  /** Asks the node to look for the target. Rejects when it does not answer, or will not. */
  readonly findThrough: (contact: EncodedContact, signal: Abortable) => Promise<Nodes>;
  /** Whether the node speaks what we do not. */
  readonly isBridging: (contact: EncodedContact) => boolean;
  /** Nodes that do and were met, the last one first. */
  readonly bridges: () => readonly EncodedContact[];
}

export class OnBehalf {
  readonly #parts: OnBehalfParts;
  readonly #beyond: ClosestList<LookupPeer>;
  #isBridged = false;

  constructor(target: Key, parts: OnBehalfParts) {
    this.#parts = parts;
    this.#beyond = new ClosestList(target, limits.onBehalfAsked);
  }

  /** A step of the walk. It may show which nodes to ask afterwards. */
  note(step: QueryStep): void {
    if (step.type !== 'answered') return;
    if (step.nodes.beyond) this.#beyond.add(step.peer);
    this.#isBridged ||= this.#parts.isBridging(step.peer.contact);
  }

  /** Asks them, until `visit` has seen enough. Resolves to whether it has. @throws the signal's reason. */
  async ask(signal: Abortable, visit: Visit): Promise<boolean> {
    for (const peer of this.#toAsk()) {
      signal.throwIfAborted();
      if (visit(await this.#ask(peer, signal))) return true;
    }
    return false;
  }

  /** Nodes that said they know others beyond our reach. Where this walk met none with another transport, nodes met earlier are asked. */
  #toAsk(): readonly LookupPeer[] {
    if (this.#beyond.items.length > 0) return this.#beyond.items;
    const met = this.#isBridged ? [] : this.#parts.bridges().slice(0, limits.onBehalfAsked);
    return met.map((contact) => new LookupPeer(contact));
  }

  async #ask(peer: LookupPeer, signal: Abortable): Promise<QueryStep> {
    const { now, findThrough } = this.#parts;
    const sentAt = now();
    try {
      const nodes = await findThrough(peer.contact, signal);
      return { type: 'answered', peer, nodes, ms: now() - sentAt, isOnBehalf: true };
    } catch (error) {
      signal.throwIfAborted();
      return { type: 'failed', peer, error: asDisgoverError(error), ms: now() - sentAt, isOnBehalf: true };
    }
  }
}
