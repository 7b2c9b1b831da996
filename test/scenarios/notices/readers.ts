// Programs that read one name, and the group around them.

import { expect } from 'chai';
import { decode } from '../../../src/base/wire/decode.ts';
import type { Message } from '../../../src/base/wire/messages.ts';
import type { Contact, Disgover } from '../../../src/index.ts';
import type { SimulatedHost } from '../../../src/testing/host.ts';
import { byDistance } from '../../support/owners.ts';
import { recordWatch } from '../../support/record-watch.ts';
import { SimulatedGroup, type StartOptions } from '../../support/simulated-group.ts';

export const name = 'db';
/** The number of holders. */
export const K = 4;
/** A change must show within this time. */
export const PROMPT_MS = 1_000;
const READ_GAP_MS = 250;

export interface Scene {
  readonly group: SimulatedGroup;
  /** The name's holders, the closest first. */
  readonly holders: readonly [Disgover, Disgover, Disgover, Disgover];
  /** Listening nodes that are too far from the name to hold it. */
  readonly others: readonly [Disgover, Disgover, Disgover, Disgover];
  /** A client-only node. */
  readonly page: Disgover;
  sleep(ms: number): Promise<void>;
}

/** A test in a settled group of ten listening nodes, with round trips of 10 ms. */
export const inGroup =
  (story: (scene: Scene) => Promise<void>, options: StartOptions | (() => StartOptions) = {}) =>
  () => {
    const shared = () => ({ k: K, ...(typeof options === 'function' ? options() : options) });
    return new SimulatedGroup(1, shared, { latencyMs: 5 }).run(async (group) => {
      const sleep = (ms: number) => group.runtime.sleep(ms);
      await group.startMany(10);
      const closest = byDistance(group, name).map((host) => group.get(host));
      const page = await group.start('page', ['node-0'], { listen: false });
      await sleep(40_000);
      const [holders, others] = [closest.slice(0, K), closest.slice(-4)] as never[];
      await story({ group, holders, others, page, sleep } as unknown as Scene);
    });
  };

/** Nodes that read the name, each by `find` or by `watch`. A failed expectation names the readers that are wrong. */
export class Readers {
  readonly #group: SimulatedGroup;
  readonly #reads = new Map<string, () => Promise<Contact | undefined>>();

  constructor(group: SimulatedGroup, nodes: readonly Disgover[], by: 'find' | 'watch' = 'find') {
    this.#group = group;
    for (const node of nodes) {
      const seen = by === 'watch' ? recordWatch(group, node, name) : undefined;
      this.#reads.set(group.nameOf(node), async () => (seen ? seen.at(-1)?.contact : node.find({ name })));
    }
  }

  /** Expects that all readers get this data now. */
  async get(data: unknown, when = 'now'): Promise<void> {
    const outcomeOf = (read: () => Promise<Contact | undefined>) =>
      read().then(
        (contact) => contact?.data,
        ({ code }) => code,
      );
    const got = await Promise.all(
      Array.from(this.#reads, async ([host, read]) => [host, await outcomeOf(read)]),
    );
    const expected = Array.from(this.#reads.keys(), (host) => [host, data]);
    expect(Object.fromEntries(got), when).to.deep.equal(Object.fromEntries(expected));
  }

  /** Expects that all readers get this data a second from now. They do not ask before. */
  async getSoon(data: unknown, when = 'after a second'): Promise<void> {
    await this.#group.runtime.sleep(PROMPT_MS);
    await this.get(data, when);
  }

  /** Uses the name for this time, and expects this data from each read. */
  async keepGetting(data: unknown, ms: number): Promise<void> {
    for (let passedMs = 0; passedMs < ms; passedMs += READ_GAP_MS)
      await Promise.all([this.get(data, `after ${passedMs} ms`), this.#group.runtime.sleep(READ_GAP_MS)]);
  }

  /** Uses the name for this time, whatever the results. */
  async use(ms: number): Promise<void> {
    for (let passedMs = 0; passedMs < ms; passedMs += READ_GAP_MS) {
      for (const read of this.#reads.values()) read().catch(() => {});
      await this.#group.runtime.sleep(READ_GAP_MS);
    }
  }
}

export interface Sent {
  readonly from: Disgover;
  readonly message: Message;
}

/** The messages that the group's nodes send during `work`. */
export async function sentDuring(group: SimulatedGroup, work: () => Promise<unknown>): Promise<Sent[]> {
  const sent: Sent[] = [];
  const hosts = group.all.map((from) => {
    const host = group.network.trafficOf(group.nameOf(from)) as SimulatedHost;
    host.onSend = (frame) => {
      const message = decode(frame.slice());
      if (message.type !== 'bad') sent.push({ from, message });
    };
    return host;
  });
  await work();
  for (const host of hosts) host.onSend = undefined;
  return sent;
}

export const isNotice = ({ message }: Sent) => message.type === 'ping' && message.changed !== undefined;

export const isSearch = ({ message }: Sent) => message.type === 'findNode' && message.lease !== undefined;

/** The nodes that grant a lease during `work`. */
export async function sourcesDuring(
  group: SimulatedGroup,
  work: () => Promise<unknown>,
): Promise<Disgover[]> {
  const sent = await sentDuring(group, work);
  const grants = sent.filter(({ message }) => message.type === 'nodes' && message.renewMs !== undefined);
  const sources = [...new Set(grants.map(({ from }) => from))];
  expect(sources).to.have.length.above(0);
  return sources;
}
