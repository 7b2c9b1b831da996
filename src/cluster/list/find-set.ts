// Reads a listed set from its holders.

import { DisgoverError } from '../../base/errors.js';
import { bytesOfContactId } from '../../base/id/contact-id.js';
import { localViewOf } from '../../base/local-view.js';
import { isOwnGroup } from '../../base/own-group.js';
import type { Disgover } from '../../node/disgover.js';
import type { FindSet } from './whole-sets.js';

/**
 * A node that is its own group has no holders to ask, so it lacks nothing.
 * @param isKeptOut Whether the holders would refuse each request.
 */
export function setFinderOf(node: Disgover, isKeptOut = () => false): FindSet {
  return async (id, options) => {
    if (isKeptOut()) throw new DisgoverError('GUEST', 'the control plane does not admit this node');
    return node.find(bytesOfContactId(id), options).catch((error) => {
      if (isOwnGroup(node)) return localViewOf(node).knownSet(id);
      throw error;
    });
  };
}
