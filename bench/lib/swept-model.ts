// The engine's own sender and lookups, in front of nodes that are nothing but keys and ideal tables.

import { VirtualRuntime } from '../../test/support/built/disgover.ts';
import {
  AbortScope,
  Alarms,
  Books,
  EncodedContact,
  HolderMap,
  inBatches,
  keyOf,
  LookupRunner,
  Placement,
} from '../../test/support/built/internals.js';
import { IdealTables } from '../../test/support/ideal-tables.ts';
import { type LookupStubs, stubLookupDeps } from '../../test/support/stub-deps.ts';

export interface SweptModelOptions {
  readonly nodes: number;
  readonly entities: number;
  readonly seed: number;
  readonly k: number;
  /** Nodes that do not answer, of a hundred. */
  readonly deadPercent: number;
  /** Entities whose holders are counted. */
  readonly sample: number;
}

const ANSWER_MS = 50;
const DEADLINE_MS = 1_000;

type FindNode = LookupStubs['findNode'];

export async function runSwept({ nodes: count, entities, seed, k, deadPercent, sample }: SweptModelOptions) {
  const runtime = new VirtualRuntime({ seed });
  const alarms = new Alarms(runtime);
  const random = () => runtime.integer(2 ** 31) / 2 ** 31;
  const contactOf = (name: string, host: string, data?: object) =>
    EncodedContact.from({
      id: Buffer.from(name).toString('base64'),
      ...(data && { data }),
      transport: { type: 'memory', host, port: 1 },
    });
  const nodes = Array.from({ length: count }, (_, i) => contactOf(`node-${i}`, `node-${i}`));
  const dead = new Set(nodes.filter(() => 100 * random() < deadPercent));
  const tables = new IdealTables(nodes, { k, random });
  const own = keyOf(Buffer.from(`host of ${seed}`));
  const contacts = new Map(
    Array.from({ length: entities }, (_, i) => {
      const contact = contactOf(`actor-${i}`, 'host', { kind: 'worker', shard: i % 64 });
      return [contact.id, contact] as const;
    }),
  );

  const stride = Math.max(1, Math.floor(entities / sample));
  const holders = new Map(
    [...contacts.keys()].filter((_, i) => i % stride === 0).map((id) => [id, new Set()]),
  );
  const counts = new Map<string, number>();
  let [requests, bytes] = [0, 0];

  const findNode: FindNode = async (contact, { target, announced = [] }) => {
    requests++;
    for (const told of announced) bytes += told.bytes.length + 2;
    const isDead = dead.has(contact);
    await runtime.sleep(isDead ? DEADLINE_MS : ANSWER_MS);
    if (isDead) throw new Error('no answer');
    for (const { id } of announced) holders.get(id)?.add(contact);
    const key = 'key' in target ? target.key : keyOf(target.id);
    return { type: 'nodes', requestId: 0, contacts: tables.answer(contact, key), conflicts: [] };
  };
  const node = stubLookupDeps({
    options: { k, alpha: 3, runtime },
    alarms,
    lateMs: 2 * ANSWER_MS,
    findNode,
    start: (target) => tables.start(own, target),
    networkSize: count,
  });
  const host = {
    ...node,
    routing: { has: () => false, contacts: () => [] },
    liveness: { recentlySilentNodes: () => [], isGone: () => false, isSilentTooLong: () => false },
    lookupRunner: new LookupRunner(node),
    reports: { count: (what: string) => void counts.set(what, (counts.get(what) ?? 0) + 1) },
  };
  const signal = new AbortScope();
  const neverResponds = () => () => Promise.reject(new Error('no answer'));
  const books = new Books({
    now: () => runtime.now(),
    alarms,
    waitMs: () => DEADLINE_MS,
    registrationOf: (id) => contacts.get(id),
    toHolder: neverResponds,
    toRelay: neverResponds,
    toLoser: neverResponds,
  });
  const place = (ids: readonly EncodedContact['id'][], map: HolderMap) =>
    new Placement(
      {
        change: 'announced',
        contacts: ids.map((id) => contacts.get(id) as EncodedContact),
        isBulk: ids.length > 1,
        relays: [],
        signal,
        request: (to, _change, announced, aim) => findNode(to, { ...aim, announced }, { signal }, undefined),
      },
      { node: host, map, books },
    ).run();

  // A map that is kept would save some lookups, but these few ids are far apart.
  for (const id of holders.keys()) await runtime.run(place([id], new HolderMap(host)));
  const oneByOne = { requests, bytes };
  [requests, bytes] = [0, 0];
  for (const told of holders.values()) told.clear();

  let heard = 0;
  const map = new HolderMap(host);
  const startMs = runtime.now();
  const sweep = inBatches([...contacts.keys()], { runtime, networkSize: count, signal }, async (batch) => {
    const reached = [...(await place(batch, map)).values()].filter((ackLevel) => ackLevel !== 'none');
    heard += reached.length;
    return reached.length > 0;
  });
  await runtime.run(sweep, { maxMs: 86_400_000 });
  const ms = runtime.now() - startMs;

  let [wanted, holding] = [0, 0];
  for (const [id, told] of holders) {
    const key = (contacts.get(id) as EncodedContact).key;
    for (const node of tables.holders(key)) {
      if (dead.has(node)) continue;
      wanted++;
      if (told.has(node)) holding++;
    }
  }
  return {
    oneByOne,
    measured: holders.size,
    swept: { requests, bytes },
    regions: counts.get('sweepRegion') ?? 0,
    lookups: counts.get('sweepLookup') ?? 0,
    recall: wanted === 0 ? 1 : holding / wanted,
    found: heard / entities,
    ms,
  };
}
