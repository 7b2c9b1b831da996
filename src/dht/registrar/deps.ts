import type { FaultCode } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Displacement } from '../contacts/conflict.js';
import type { HostCopy } from '../contacts/copy.js';
import type { NodeDeps } from '../deps.js';
import type { Bridges } from '../relay/bridges.js';
import type { Receipt } from './publish/acks.js';

/** The part of `ShareSender` that sends our registrations to newcomers. */
export interface OwnShares {
  readonly isSmallGroup: boolean;
  sendsOwnShareTo(node: EncodedContact): boolean;
}

/** The parts of the node that the registrar uses. `Engine` creates the required ones before the registrar. */
export interface RegistrarDeps extends NodeDeps {
  readonly bridges: Bridges;
  readonly liveness: { recentlySilentNodes(): readonly EncodedContact[] };
  readonly selfLookup: { runNow(): Promise<void> };
  readonly notices: { notifyLoser(rival: HostCopy): void };
  readonly handoff?: { readonly shareSender: OwnShares } | undefined;
  readonly claims?: {
    needsReservations(id: ContactId): boolean;
    readonly ownerships: {
      has(id: ContactId): boolean;
      isEstablished(id: ContactId): boolean;
      holdersOf(id: ContactId): readonly EncodedContact[] | undefined;
      onReceipt(sent: readonly EncodedContact[], from: ContactId, receipt: Receipt): void;
      onDisplaced(displacement: Displacement): void;
      onRefused(id: ContactId, code: FaultCode): void;
      onRejected(id: ContactId, code: FaultCode): void;
    };
  };
}
