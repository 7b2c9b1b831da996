// Places the contact or the withdrawal of a relayed host at its holders, as that host would if it could dial them.
//
// The books keep no backlog, and nobody reads the conflicts. The host republishes its contact, and a withdrawn one expires.

import type { ContactId } from '../../../base/id/contact-id.ts';
import { AbortScope } from '../../../base/runtime/abort.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import type { NodeDeps } from '../../entities/deps.ts';
import { Book } from '../../entities/host/books/book.ts';
import type { ChoosingDeps } from '../../entities/host/books/deps.ts';
import { aimAtFirst, type Job, Placement } from '../../entities/host/books/placement.ts';
import type { Change } from '../../entities/host/books/receipt.ts';
import type { Registrar } from '../../entities/host/registrar.ts';

export interface PlaceForHostDeps extends ChoosingDeps, Pick<NodeDeps, 'findNode'> {
  readonly registrar: Pick<Registrar, 'holderMap'>;
}

/** Never rejects. */
export async function placeForHost(
  change: Change,
  contact: EncodedContact,
  host: ContactId,
  node: PlaceForHostDeps,
): Promise<void> {
  const request: Job['request'] = (holder, _change, frame, aim) =>
    node.findNode(holder, { ...aim, [change]: frame, host }, {});
  const latestOf = () => contact;
  const bookOf = (holder: EncodedContact) =>
    new Book((_change, frame) => request(holder, change, frame, aimAtFirst(frame)), {
      now: () => node.options.runtime.now(),
      alarms: node.alarms,
      retryForMs: 0,
      latestOf,
      hasRoom: () => false,
    });
  const job = { change, contacts: [contact], isBulk: false, relays: [], signal: new AbortScope(), request };
  const books = { latestOf, ofHolder: bookOf, ofRelay: bookOf };
  await new Placement(job, { node, map: node.registrar.holderMap, books }).run();
}
