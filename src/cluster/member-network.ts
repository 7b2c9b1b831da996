// Connects the list of members to the network, through the extension of the node.

import type { NodeExtensionHost } from '../contracts/extension.js';
import { DisgoverError, type ErrorCode, isRefused } from '../errors.js';
import type { ContactId } from '../id/contact-id.js';
import type { EncodedContact } from '../wire/contact-codec.js';
import { itemBytes, readItems } from './codec.js';
import type { MemberNetwork } from './members/network.js';

export interface MemberNetworkParts {
  readonly host: NodeExtensionHost;
  /** Receives the bytes that a member has sent with an answer. */
  hear(peer: ContactId, bytes: Uint8Array): void;
  isMember(id: ContactId): boolean;
  wake(): void;
  /** Another member does not accept this node as a member. */
  onTurnedAway(code: ErrorCode): void;
  compareWith(contact: EncodedContact): void;
}

export class SessionNetwork implements MemberNetwork {
  readonly #parts: MemberNetworkParts;

  constructor(parts: MemberNetworkParts) {
    this.#parts = parts;
  }

  ping(
    contact: EncodedContact,
    { timeoutMs, isAnew }: { readonly timeoutMs: number; readonly isAnew: boolean },
    onEnd: (end: 'answered' | 'silent' | 'refused') => void,
  ): void {
    const { host, hear } = this.#parts;
    host.ask(contact.contact, undefined, { timeoutMs, anew: isAnew }).then(
      (bytes) => {
        if (bytes !== undefined) hear(contact.id, bytes);
        onEnd('answered');
      },
      (fault) => {
        if (isTurnedAway(fault)) this.#parts.onTurnedAway(fault.code);
        // This node cannot dial the member. The member counts as alive while it keeps a session open.
        const isConnected = isCode(fault, 'ERR_NO_TRANSPORT_FOR') && this.peers().includes(contact.id);
        if (isConnected) onEnd('answered');
        else onEnd(isRefused(fault) ? 'refused' : 'silent');
      },
    );
  }

  pingThrough(
    helper: EncodedContact,
    id: ContactId,
    timeoutMs: number,
    onEnd: (end: 'answered' | 'silent' | 'not') => void,
  ): void {
    const { host, hear } = this.#parts;
    host.ask(helper.contact, itemBytes({ type: 'probe', id }), { timeoutMs }).then(
      (bytes = new Uint8Array()) => {
        hear(helper.id, bytes);
        const hasAnswered = readItems(bytes).some(
          (item) => item.type === 'probed' && item.id === id && item.hasAnswered,
        );
        onEnd(hasAnswered ? 'answered' : 'not');
      },
      () => onEnd('silent'),
    );
  }

  wake(): void {
    this.#parts.wake();
  }

  peers(): readonly ContactId[] {
    const { host, isMember } = this.#parts;
    return host
      .peers()
      .map(({ id }) => id)
      .filter(isMember);
  }

  compareWith(contact: EncodedContact): void {
    this.#parts.compareWith(contact);
  }
}

/** Whether the member refuses this node because it is not a member. */
function isTurnedAway(fault: unknown): fault is DisgoverError {
  return ['ERR_EPOCH_MISMATCH', 'ERR_GUEST', 'ERR_NOT_ADMITTED'].some((code) =>
    isCode(fault, code as ErrorCode),
  );
}

function isCode(fault: unknown, code: DisgoverError['code']): boolean {
  return fault instanceof DisgoverError && fault.code === code;
}
