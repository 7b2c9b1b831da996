// A set in a contact. Several nodes add members under one id, and a find returns all of them.

import {
  type Contact,
  canonicalText,
  checkOptionNames,
  DisgoverError,
  described,
  quote,
  type SharedArbiter,
  typeName,
  vectorClock,
} from '../src/plugin.js';
import { compose } from './compose.js';
import { read } from './lib/field-path.js';
import { boundsOf, type UnionOptions } from './lib/union-options.js';
import { union } from './union.js';

export interface GSetOptions extends UnionOptions {
  /** The path of the set within `data`: `'workerNodes'` or `'pool.workers'`. */
  readonly path: string;
  /**
   * Whether members expire with their host. A host's members leave the set when the host unregisters or
   * replaces them, or does not renew them within `ttlMs`. Default false: the set only grows, until no host
   * announces it.
   */
  readonly leases?: boolean;
}

/**
 * A set at `path` in `data` to which several hosts add members. `union` merges the set and defines its format
 * and limits. `vectorClock` decides the rest of the contact, including its transport.
 *
 * Without `leases` it is a grow-only set (G-Set, Shapiro et al. 2011, §3.3.1). Read such a set with
 * `find(id, { agree: n })`, which merges the sets of several holders.
 *
 * `arbiterDefaults` is that of `vectorClock`. It also throws the errors of `union` and `compose` if the set
 * or the rest of the contact is too large.
 * @throws DisgoverError `ERR_BAD_OPTION`.
 */
export function gSet(options: GSetOptions): SharedArbiter {
  checkOptionNames('gSet', options, ['path', 'leases', 'maxEntries', 'maxBytes']);
  const { path, leases = false, ...bounds } = options;
  if (typeof path !== 'string') {
    throw new DisgoverError('BAD_OPTION', `gSet: path must be a dotted path in data, got ${typeName(path)}`);
  }
  if (typeof leases !== 'boolean')
    throw new DisgoverError('BAD_OPTION', `gSet: leases must be a boolean, got ${typeName(leases)}`);
  const rules = compose({ rest: vectorClock(), fields: { [`data.${path}`]: union(bounds) } });
  const description = `g-set ${canonicalText({ path, ...boundsOf(bounds) })}`;
  const place = ['data', ...path.split('.')];
  return {
    arbiter: described(rules.arbiter, description),
    arbiterDefaults(contact, context) {
      checkPlace(contact, path);
      return rules.arbiterDefaults(contact, context);
    },
    ...(leases && { arbiterParts: (contact) => read(contact, place) !== undefined }),
  };
}

/** Catches a path that starts with `data.`, as paths of `compose` do. Such a set would never be merged. */
function checkPlace(contact: Contact, path: string): void {
  if (!path.startsWith('data.') || read(contact, ['data', ...path.split('.')]) !== undefined) return;
  if (read(contact, path.split('.')) === undefined) return;
  const meant = path.slice('data.'.length);
  throw new DisgoverError(
    'BAD_CONTACT',
    `gSet: the path begins within data: write ${quote(meant)}, not ${quote(path)}`,
  );
}
