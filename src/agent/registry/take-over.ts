// Deletes an entity whose host runs an earlier release, which knows no tombstones. This node registers a
// later version, so that the host drops its own, and then withdraws it.

import type { Listing } from '../../cluster/directory/merged-contacts.js';
import { type Disgover, DisgoverError } from '../../index.js';
import type { Rivals } from './rivals.js';

/** @throws DisgoverError `ERR_HOSTED_ELSEWHERE` if the host keeps the entity; as `node.register`. */
export async function deleteByTakeOver(node: Disgover, rivals: Rivals, listing: Listing): Promise<void> {
  const { contact, id } = listing.contact;
  await node.register(contact);
  const isDropped = await rivals.dropped([listing]);
  await node.unregister(id);
  if (!isDropped)
    throw new DisgoverError(
      'HOSTED_ELSEWHERE',
      `${rivals.hostOf(listing)} runs an earlier release and keeps it: delete it there`,
    );
}
