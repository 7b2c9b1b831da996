// What must and must not compile. Nothing here runs: `tsc -p .` is the test.

import {
  type Arbiter,
  type ArbiterFunction,
  type Contact,
  type ContactId,
  type ContactInput,
  type ContactWithData,
  Disgover,
  DisgoverError,
  type DisgoverEvents,
  type DisgoverOptions,
  type ErrorCode,
  hasData,
  type idOf,
  type LookupTrace,
  parseContactId,
  type Transport,
} from 'disgover';
import { byPrefix } from 'disgover/arbiters/by-prefix';
import { compose } from 'disgover/arbiters/compose';
import { gSet } from 'disgover/arbiters/g-set';
import { lastWriteWins } from 'disgover/arbiters/last-write-wins';
import { signed } from 'disgover/arbiters/signed';
import { union } from 'disgover/arbiters/union';
import { advance, byRank, type VectorClock, vectorClock } from 'disgover/arbiters/vector-clock';
import type { AgentClient } from 'disgover/client';
import { type Cluster, service } from 'disgover/cluster';
import { checkArbiter, SimulatedNetwork, type SimulatedProcess, VirtualRuntime } from 'disgover/testing';
import { Hub, memory } from 'disgover/transports/memory';
import { tcp } from 'disgover/transports/tcp';

type Equals<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false;
/** Compiles when the type is exactly `true`. */
declare function holds<_Claim extends true>(): void;

interface Service {
  readonly url: string;
}

declare const node: Disgover;
declare const id: ContactId;
declare const signal: AbortSignal;

// Data is what the caller says it is, and unknown otherwise.

export async function data(): Promise<void> {
  const found = await node.find<Service>(id);
  holds<Equals<typeof found, Contact<Service> | undefined>>();
  holds<Equals<NonNullable<typeof found>['data'], Service | undefined>>();
  // @ts-expect-error: nobody may know the id
  found.data;
  // @ts-expect-error: a contact may come without data
  found?.data.url;
  // @ts-expect-error: no such property in the data
  found?.data?.host;

  if (hasData(found)) found.data.url satisfies string;
  else found?.id satisfies string | undefined;
  [found].filter(hasData).map(({ data }) => data.url);

  const anything = await node.find(id);
  holds<Equals<NonNullable<typeof anything>['data'], unknown>>();
  // @ts-expect-error: unknown until it is looked at
  anything?.data?.url;

  const registered = await node.register({ id, data: { url: 'http://127.0.0.1' } });
  holds<Equals<typeof registered, ContactWithData<{ url: string }>>>();
  registered.data.url satisfies string;
  // @ts-expect-error: none was given
  (await node.register<Service>({ id })).data.url;
  (await node.ping<Service>({ name: 'billing' }))?.data?.url satisfies string | undefined;
  (await node.ping(registered))?.data?.url satisfies string | undefined;
  await node.register<Service>({ data: { url: 'http://127.0.0.1' } });
  // @ts-expect-error: not the data that was declared
  await node.register<Service>({ data: { host: '127.0.0.1' } });
}

export const changing: Partial<DisgoverOptions> = {
  arbiterDefaults(contact, { now }) {
    contact.since = now;
    contact.data ??= {};
    return contact;
  },
};

// Ids: plain strings go in, branded ones come out.

export async function ids(): Promise<void> {
  const contact = await node.register({ id: 'Zg==' });
  holds<Equals<(typeof contact)['id'], ContactId>>();
  holds<Equals<ReturnType<typeof idOf>, ContactId>>();
  await node.find('Zg==');
  await node.find(contact.id);
  const text: string = contact.id;
  // @ts-expect-error: a string is an id only after it was parsed
  const wrong: ContactId = text;
  const right: ContactId = parseContactId(wrong);
  // @ts-expect-error: an id is text
  await node.find(5);
  await node.find(new Uint8Array([1]));
  await node.find({ name: 'billing' });
  // @ts-expect-error: a contact is not an id
  await node.find(contact);
  await node.unregister(right);
}

// A contact as the application writes it, and as it is found.

export async function contacts(found: Contact<Service>): Promise<void> {
  await node.register({});
  await node.register({ id, vectorClock: 3, anything: ['the', 'arbiter', 'wants'] });
  await node.register(found);
  await node.register({ ...found, data: { url: 'http://127.0.0.1' } });
  await node.unregister(found);
  await node.ping(found, { signal });
  await node.register({ id }, { signal });
  node.add({ transport: { type: 'tcp', host: '127.0.0.1', port: 6742 } });
  node.unreachable(found);
  const input: ContactInput = found;
  // @ts-expect-error: what is given may lack its id
  const back: Contact = input;
  // @ts-expect-error: a port is a number
  await node.register({ id, transport: { host: '127.0.0.1', port: '6742' } });
  // @ts-expect-error: a contact is an object
  await node.register('Zg==');
  // @ts-expect-error: contacts are not changed, but registered anew
  back.data = undefined;
  // @ts-expect-error: the same
  found.id = id;

  const next = advance(found);
  holds<Equals<(typeof next)['vectorClock'], VectorClock>>();
  holds<Equals<(typeof next)['data'], Service | undefined>>();
}

// An address needs no type, and a found one needs no narrowing.

export async function addresses(): Promise<void> {
  const contact = { id: 'Zm9v', data: 'foo', transport: { host: '127.0.0.1', port: 6742 } };
  await Disgover.start({ transport: tcp(), seeds: [contact] });
  node.setSeeds([contact]);
  await node.register(contact);
  await node.claim(contact);
  await node.ping(contact);
  node.add(contact);
  node.unreachable(contact);
  await node.unregister(contact);
  const found = await node.find(contact.id);
  found?.transport?.port satisfies number | undefined;
  if (found?.transport) found.transport.host satisfies string | undefined;
}

// An arbiter is spread into the options, or written in place, with the type of one's own contacts.

interface Counted extends Contact<Service> {
  readonly count?: number;
}

const counted = (incumbent: Counted | undefined, candidate: Counted): Counted =>
  (incumbent?.count ?? 0) > (candidate.count ?? 0) ? (incumbent as Counted) : candidate;

export function arbiters(transport: Transport): readonly DisgoverOptions[] {
  const own: ArbiterFunction = counted;
  const both: Arbiter = { arbiter: own, arbiterDefaults: (contact) => ({ ...contact, count: 0 }) };
  const composed = compose({ rest: both, fields: { 'data.workers': union({ maxEntries: 8 }) } });
  // @ts-expect-error: an arbiter decides at once
  const late: DisgoverOptions = { transport, arbiter: async (_incumbent, candidate) => candidate };
  // @ts-expect-error: an arbiter returns a contact
  const silent: DisgoverOptions = { transport, arbiter: () => undefined };
  // @ts-expect-error: there may be no incumbent, and then there is none to return
  const rash: DisgoverOptions = { transport, arbiter: (incumbent, _candidate) => incumbent };
  // @ts-expect-error: what counts as one is a contact
  const alien: DisgoverOptions = { transport, arbiter: (_incumbent, candidate: Service) => candidate };
  // @ts-expect-error: an arbiter is called
  const uncalled: DisgoverOptions = { transport, arbiter: vectorClock() };
  // @ts-expect-error: a set has a place in the data
  gSet();
  return [
    { transport, ...vectorClock() },
    { transport, ...lastWriteWins() },
    { transport, ...gSet({ path: 'workers', maxEntries: 8 }) },
    { transport, ...composed },
    { transport, ...both },
    { transport, arbiter: counted },
    { transport, arbiter: (incumbent, candidate) => incumbent ?? candidate },
    { transport, arbiterDefaults: (contact, { now, known }) => ({ ...contact, now, isNew: !known }) },
    late,
    silent,
    rash,
    alien,
    uncalled,
  ];
}

// An arbiter for one's own data needs no hooks. Without a type argument, it has `arbiterDefaults`.

interface Extended extends Arbiter {
  readonly arbiterName: string;
}

export function typedArbiters(transport: Transport, extended: Extended): readonly DisgoverOptions[] {
  extended.arbiterDefaults({ id }, { now: 0, known: undefined });
  const own: Arbiter<Service> = {
    arbiter: (incumbent, candidate) =>
      incumbent?.data?.url.startsWith('https:')
        ? incumbent
        : vectorClock<Service>().arbiter(incumbent, candidate),
  };
  const named: Arbiter<Service> = { ...vectorClock(), arbiter: own.arbiter, arbiterName: 'secure' };
  const ranked: Arbiter<Service> = byRank(({ data }) => data?.url.length);
  const untyped: Arbiter<unknown> = { arbiter: counted };
  // @ts-expect-error: a merge has the same type of data
  const wrong: Arbiter<Service> = { arbiter: (_incumbent, { id }) => ({ id, data: 1 }) };
  checkArbiter(own);
  const wrapped = [byPrefix({ a: own }), compose({ rest: own, fields: {} }), signed({ inner: own })];
  return [own, named, ranked, untyped, wrong, ...wrapped].map((rules) => ({ transport, ...rules }));
}

// Options: a transport is needed; what is not an option is not taken.

export async function options(): Promise<void> {
  await Disgover.start({ transport: tcp({ host: '::1', port: 6742, advertise: { host: '10.0.0.7' } }) });
  await Disgover.start({
    transport: [tcp(), memory({ network: new Hub() })],
    seeds: ['tcp://10.0.0.7:6742'],
  });
  await Disgover.start({ transport: tcp(), seeds: [node.contact] }, { signal });
  const runtime = new VirtualRuntime({ seed: 1 });
  await Disgover.start({ transport: memory({ network: new SimulatedNetwork(runtime) }), runtime });
  const network = new SimulatedNetwork(runtime);
  const pausable: SimulatedProcess = network.startProcess('10.0.0.1');
  await Disgover.start({ transport: memory({ network, host: '10.0.0.1' }), runtime: pausable });
  await Disgover.start({ transport: tcp(), logger: console, metrics: { increment: () => {} } });
  await Disgover.start({ transport: tcp(), dial: { allow: ['10.0.0.0/8'], names: true, ports: [443] } });
  // @ts-expect-error: blocks are text
  await Disgover.start({ transport: tcp(), dial: { deny: [10] } });
  // @ts-expect-error: there is no transport by default
  await Disgover.start({});
  // @ts-expect-error: the factory is called
  await Disgover.start({ transport: tcp });
  // @ts-expect-error: no such option
  await Disgover.start({ transport: tcp(), seds: [] });
  // @ts-expect-error: an address is text, or a contact
  await Disgover.start({ transport: tcp(), seeds: [6742] });
  // @ts-expect-error: ports are numbers
  tcp({ port: '6742' });
  // @ts-expect-error: nodes in memory meet somewhere
  memory({});
  // @ts-expect-error: a node is started, not made
  new Disgover();
}

// Calls and what they give.

export async function calls(): Promise<void> {
  await node.find(id, { signal, fresh: true, agree: 3, paths: 2, timeoutMs: 1_000 });
  // @ts-expect-error: durations say their unit
  await node.find(id, { timeout: 1_000 });
  for await (const step of node.lookup(id, { signal, paths: 2 })) {
    holds<Equals<(typeof step)['type'], 'answered' | 'failed'>>();
    holds<Equals<(typeof step)['code'], ErrorCode | undefined>>();
  }
  const trace: LookupTrace = await node.trace(id);
  holds<Equals<(typeof trace)['end'], 'found' | 'closest' | 'requests'>>();
  holds<Equals<Awaited<ReturnType<Disgover['unregister']>>, boolean>>();
  holds<Equals<Disgover['state'], 'joining' | 'joined' | 'alone' | 'isolated'>>();
  // @ts-expect-error: read only
  node.id = id;
  const disposable: AsyncDisposable = node;
  await disposable[Symbol.asyncDispose]();
}

// Events are a map of names to facts.

export function events(): void {
  const stop: () => void = node.on('conflict', ({ incumbent, candidate, standing }) => {
    holds<Equals<typeof incumbent, Contact>>();
    holds<Equals<typeof candidate, Contact>>();
    holds<Equals<typeof standing, Contact>>();
  });
  node.on('nodeAdded', ({ contact }) => contact.id);
  node.on('state', ({ state }) => state === 'joined');
  node.on('refused', ({ remote, code, detail }) => [remote, code, detail]);
  node.on('arbiterFault', ({ cause }) => holds<Equals<typeof cause, unknown>>());
  // @ts-expect-error: no such event
  node.on('found', () => {});
  // @ts-expect-error: a fact of another event
  node.on('state', ({ contact }) => contact);
  holds<
    Equals<
      keyof DisgoverEvents,
      | 'nodeAdded'
      | 'nodeRemoved'
      | 'state'
      | 'conflict'
      | 'equivocation'
      | 'displaced'
      | 'registrationRefused'
      | 'arbiterFault'
      | 'refused'
      | 'observerError'
    >
  >();
  stop();
}

// Errors are told apart by their code.

export function errors(failure: unknown): void {
  if (!(failure instanceof DisgoverError)) return;
  holds<Equals<(typeof failure)['code'], ErrorCode>>();
  if (failure.code === 'ERR_NO_NODES') return;
  // @ts-expect-error: no such code
  if (failure.code === 'ERR_NO_NODE') return;
}

// A service that is declared with a type has instances with such data; a plain name says nothing of them.

export async function services({ services }: Cluster): Promise<void> {
  const printing = service<Service>('printing');
  holds<Equals<NonNullable<ReturnType<typeof data>>, Service>>();
  function data() {
    return services.find(printing)[0]?.data;
  }
  const [plain] = services.find('printing');
  holds<Equals<NonNullable<typeof plain>['data'], unknown>>();
  for await (const { instances } of services.subscribe(printing, { signal })) instances[0]?.data?.url;
  // @ts-expect-error: no url
  await services.register(printing, { data: { address: 'http://10.0.0.7' } });
  await services.waitFor([printing, 'billing'], { min: 2, timeoutMs: 1_000 });
}

// The client of an agent.
export async function askAgent(agent: AgentClient): Promise<void> {
  const url: string | undefined = (await agent.find<Service>(id, { signal, timeoutMs: 1_000 }))?.data?.url;
  await agent.register({ name: 'billing', service: 'web', data: { url } }, { ttlMs: 10_000 });
  for await (const contact of agent.list<Service>({ where: { 'data.url': url } }))
    holds<Equals<typeof contact.data, Service | undefined>>();
  await agent.put({ name: 'billing' }, { standby: true, check: { tcp: '127.0.0.1:80' } });
  const status = (await agent.find(id, { health: 'any' }))?.health?.status;
  holds<Equals<typeof status, 'warning' | 'critical' | 'maintenance' | undefined>>();
  for await (const change of agent.watch()) {
    if (change.type === 'registered') agent.deregister(change.contact.id);
    // @ts-expect-error: a change of another type has no contact
    else change.contact;
  }
}

// A node's own address, and the name of a found contact, need no narrowing.
export async function withoutNarrowing(other: Disgover): Promise<void> {
  const node = await Disgover.start({ transport: tcp() });
  const port: number = node.contact.transport.port;
  const dialler = await Disgover.start({ transport: tcp({ listen: false }), seeds: [`127.0.0.1:${port}`] });
  // @ts-expect-error: it has no address
  dialler.contact.transport.port;
  [node].push(other, dialler);
  [other].push(node);
  [tcp()].push(tcp({ listen: false }));
  (await node.find({ name: 'billing' }))?.name?.toUpperCase();
}
