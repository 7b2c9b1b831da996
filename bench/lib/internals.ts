// Parts of the engine that are measured by themselves: those of the build, since the package does not export them.

const load = (path: string): Promise<unknown> =>
  import(new URL(`../../dist/${path}.js`, import.meta.url).href);

export const { Sweep } = (await load(
  'src/dht/registrar/sweep/sweep',
)) as typeof import('../../src/dht/registrar/sweep/sweep.js');
export const { converge } = (await load(
  'src/dht/lookup/converge',
)) as typeof import('../../src/dht/lookup/converge.js');
export const { LookupRunner } = (await load(
  'src/dht/lookup/lookup-runner',
)) as typeof import('../../src/dht/lookup/lookup-runner.js');
export const { AbortScope } = (await load(
  'src/base/runtime/abort',
)) as typeof import('../../src/base/runtime/abort.js');
export const { Identity } = (await load(
  'src/base/identity/identity',
)) as typeof import('../../src/base/identity/identity.js');
export const { Alarms } = (await load(
  'src/base/runtime/alarms',
)) as typeof import('../../src/base/runtime/alarms.js');
export const { SystemRuntime } = (await load(
  'src/base/runtime/system-runtime',
)) as typeof import('../../src/base/runtime/system-runtime.js');
export const { PeerKeyCache } = (await load(
  'src/net/session/peer-key-cache',
)) as typeof import('../../src/net/session/peer-key-cache.js');
export const { GroupSecrets } = (await load(
  'src/net/session/group-secrets',
)) as typeof import('../../src/net/session/group-secrets.js');
export const { RoundTrip } = (await load(
  'src/net/session/round-trip',
)) as typeof import('../../src/net/session/round-trip.js');
export const { SeenNonces } = (await load(
  'src/net/session/seen-nonces',
)) as typeof import('../../src/net/session/seen-nonces.js');
export const { SessionPool } = (await load(
  'src/net/session/session-pool',
)) as typeof import('../../src/net/session/session-pool.js');
export const { decode } = (await load(
  'src/base/wire/decode',
)) as typeof import('../../src/base/wire/decode.js');
export const { EncodedContact } = (await load(
  'src/base/wire/contact-codec',
)) as typeof import('../../src/base/wire/contact-codec.js');

export const { Lookup } = (await load(
  'src/dht/lookup/lookup',
)) as typeof import('../../src/dht/lookup/lookup.js');
export const { likelyHolders } = (await load(
  'src/dht/lookup/holders',
)) as typeof import('../../src/dht/lookup/holders.js');
export const { DisjointLookup } = (await load(
  'src/dht/lookup/disjoint-lookup',
)) as typeof import('../../src/dht/lookup/disjoint-lookup.js');
export const { SeededRandom } = (await load(
  'src/testing/seeded-random',
)) as typeof import('../../src/testing/seeded-random.js');
export const { closestOf } = (await load(
  'src/base/id/closest-list',
)) as typeof import('../../src/base/id/closest-list.js');
export const { keyOf, keyOfBytes } = (await load(
  'src/base/id/key',
)) as typeof import('../../src/base/id/key.js');
export const { encode } = (await load(
  'src/base/wire/encode',
)) as typeof import('../../src/base/wire/encode.js');
export const { limits } = (await load('src/base/limits')) as typeof import('../../src/base/limits.js');
export const { TimerHeap } = (await load(
  'src/testing/timer-heap',
)) as typeof import('../../src/testing/timer-heap.js');
export const { Members } = (await load(
  'src/cluster/members/members',
)) as typeof import('../../src/cluster/members/members.js');
export const { claimBytes } = (await load(
  'src/cluster/members/claim',
)) as typeof import('../../src/cluster/members/claim.js');
export const { areNeighbours, hashOf } = (await load(
  'src/cluster/members/neighbours',
)) as typeof import('../../src/cluster/members/neighbours.js');
export const { GossipTimer } = (await load(
  'src/cluster/gossip-timer',
)) as typeof import('../../src/cluster/gossip-timer.js');

export type PeerKeyCache = import('../../src/net/session/peer-key-cache.js').PeerKeyCache;
export type GroupSecrets = import('../../src/net/session/group-secrets.js').GroupSecrets;
export type Identity = import('../../src/base/identity/identity.js').Identity;
export type EncodedContact = import('../../src/base/wire/contact-codec.js').EncodedContact;
export type SessionPool = import('../../src/net/session/session-pool.js').SessionPool;

export const { StateMachine } = (await load(
  'src/control/log/state',
)) as typeof import('../../src/control/log/state.js');
export const { nextOrders } = (await load(
  'src/control/orders/next-orders',
)) as typeof import('../../src/control/orders/next-orders.js');
export const { defaultSizes } = (await load(
  'src/control/orders/order-sizes',
)) as typeof import('../../src/control/orders/order-sizes.js');
