// Turns a name into endpoints. DNS, the resolver, the exports and the command all use this rule.

import type { Contact } from '../base/contracts/contact.js';
import { type Endpoint, endpointOf, targetOf } from './endpoint.js';

/** Where names are looked up. Both functions leave out entities that fail their check or are in maintenance. */
export interface NameSource {
  /** The instances of a service. */
  instances(name: string): readonly Contact[] | Promise<readonly Contact[]>;
  /** The entity whose id is `idOf(name)`. */
  entity(name: string): Contact | undefined | Promise<Contact | undefined>;
}

// Lists of instances are never changed, so their endpoints are read once.
const known = new WeakMap<readonly Contact[], readonly Endpoint[]>();

/**
 * The endpoints of the healthy instances of the service of this name, or else that of the entity of this
 * name. The result is a promise only if the source has returned one. @throws as the source.
 */
export function resolveName(
  source: NameSource,
  name: string,
): readonly Endpoint[] | Promise<readonly Endpoint[]> {
  return after(source.instances(name), (instances) =>
    instances.length > 0
      ? endpointsOf(instances)
      : after(source.entity(name), (entity) => endpointsOf(entity === undefined ? [] : [entity])),
  );
}

/** Leaves out contacts without a valid address. Of several with one address, the first counts. */
export function endpointsOf(contacts: readonly Contact[]): readonly Endpoint[] {
  let endpoints = known.get(contacts);
  if (endpoints === undefined) {
    endpoints = [...eachEndpoint(contacts)];
    known.set(contacts, endpoints);
  }
  return endpoints;
}

/** As `endpointsOf`, for a caller that pauses within a long list. */
export function* eachEndpoint(contacts: Iterable<Contact>): Generator<Endpoint, undefined> {
  const addresses = new Set<string>();
  for (const contact of contacts) {
    const endpoint = endpointOf(contact);
    if (endpoint === undefined) continue;
    const address = `${targetOf(endpoint)}${endpoint.path}`;
    if (addresses.has(address)) continue;
    addresses.add(address);
    yield endpoint;
  }
  return undefined;
}

function after<Value, Result>(
  value: Value | Promise<Value>,
  next: (value: Value) => Result | Promise<Result>,
): Result | Promise<Result> {
  return value instanceof Promise ? value.then(next) : next(value);
}
