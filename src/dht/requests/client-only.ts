// Answers FIND-NODE at a node that does not listen. It holds nothing and is in no routing table, so the only such request
// that it expects is a relay's notice that the relay is closing.

import type { EncodedContact } from '../../base/wire/contact-codec.ts';
import type { FindNode, Nodes } from '../../base/wire/messages.ts';
import type { Session } from '../../net/session/session.ts';
import type { Registrar } from '../entities/host/registrar.ts';

export interface ClientOnlyDeps {
  readonly registrar: Pick<Registrar, 'replaceClosingRelay'>;
}

export function answerAsClient(
  { requestId, closing }: FindNode,
  { peer }: Session,
  { registrar }: ClientOnlyDeps,
): Nodes | Promise<Nodes> {
  const nodes: Nodes = { type: 'nodes', requestId, contacts: [], conflicts: [] };
  const moving = closing && registrar.replaceClosingRelay(peer as EncodedContact);
  return moving?.then(() => ({ ...nodes, waited: true })) ?? nodes;
}
