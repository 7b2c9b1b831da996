// Reads a listed set from its holders.

import { bytesOfContactId } from '../../base/id/contact-id.js';
import { isOwnGroup } from '../../base/own-group.js';
import type { Disgover } from '../../node/disgover.js';
import type { FindSet } from './whole-sets.js';

/** A node that is its own group has no holders to ask, so its list lacks nothing. */
export function setFinderOf(node: Disgover): FindSet {
  return (id, options) =>
    node.find(bytesOfContactId(id), options).catch((error) => {
      if (isOwnGroup(node)) return undefined;
      throw error;
    });
}
