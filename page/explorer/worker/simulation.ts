// What lies beneath the explorer's nodes: a virtual clock, seeded randomness, and a memory network whose hosts can be killed.
// Time passes only during `run`. So an open page costs no processor time, and every visitor sees the same network.

import { Disgover, type DisgoverOptions, idOf, type Runtime, type Timer } from 'disgover';
import { type Attach, Hub, type MemoryNetwork, memory, type Wire } from 'disgover/transports/memory';

export const PORT = 6742;
const MAX_RUN_MS = 120_000;
const silent = { debug() {}, info() {}, warn() {}, error() {} };

interface Host {
  readonly id: string;
  readonly address: string;
  /** `end` tells the peer that the connection has broken. */
  readonly wires: (Pick<Wire, 'end'> & { readonly peer: Host | undefined })[];
  readonly outOfReach: Set<Host | undefined>;
  isDead: boolean;
}

export class Simulation {
  /** Sees each frame, with the ids of its sender and its receiver. The bytes are valid only during the call. */
  onFrame: ((frame: Uint8Array, from: string, to: string) => void) | undefined;
  readonly #hub = new Hub();
  readonly #hosts = new Map<string, Host>();
  readonly #channel = new MessageChannel();
  /** The latest first. */
  readonly #timers: { readonly at: number; run: (() => void) | undefined }[] = [];
  #now = Date.UTC(2026, 0);
  #state = 1;

  /** By default the node has no key pair, because signatures would take most of the time. */
  start(name: string, options: Partial<DisgoverOptions>, isClientOnly = false): Promise<Disgover> {
    const number = this.#hosts.size + 1;
    const host: Host = {
      id: idOf(name),
      address: `127.${number >> 8}.${number & 255}.1`,
      wires: [],
      outOfReach: new Set(),
      isDead: false,
    };
    this.#hosts.set(host.id, host);
    const transport = memory({
      network: this.#networkOf(host),
      ...(isClientOnly ? { listen: false } : { host: host.address, port: PORT }),
    });
    const runtime = this.#runtimeOf(host);
    return this.run(Disgover.start({ id: idOf(name), transport, runtime, logger: silent, ...options }));
  }

  /** As `kill -9`: the node's connections break, and it says no goodbye. */
  kill(id: string): void {
    const host = this.#hosts.get(id) as Host;
    host.isDead = true;
    this.#hub.listeners.delete(`${host.address}:${PORT}`);
    for (const wire of host.wires.splice(0)) wire.end();
  }

  /** Breaks the connections between two nodes, and lets new ones time out. */
  separate(...nodes: [Disgover, Disgover]): void {
    const [a, b] = nodes.map(({ contact }) => this.#hostAt(contact.transport?.host)) as [Host, Host];
    for (const [host, other] of [
      [a, b],
      [b, a],
    ] as const) {
      host.outOfReach.add(other);
      for (const wire of host.wires) if (wire.peer === other) wire.end();
    }
  }

  /** Lets time pass until the promise has settled. */
  async run<Result>(promise: Promise<Result>): Promise<Result> {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => {
      isSettled = true;
    });
    const deadline = this.#now + MAX_RUN_MS;
    await this.#nextTurn();
    while (!isSettled) {
      const timer = this.#timers.pop();
      if (timer === undefined || timer.at > deadline) throw new Error('the call has not finished');
      if (timer.run === undefined) continue;
      this.#now = timer.at;
      timer.run();
      await this.#nextTurn();
    }
    return promise;
  }

  sleep(ms: number): Promise<void> {
    return this.run(new Promise((resolve) => void this.#setTimer(ms, resolve)));
  }

  choose<Item>(items: readonly Item[]): Item {
    return items[this.#random() % items.length] as Item;
  }

  #hostAt(address: string | undefined): Host | undefined {
    return [...this.#hosts.values()].find((host) => host.address === address);
  }

  #networkOf(host: Host): MemoryNetwork {
    const hub = this.#hub;
    return {
      listeners: hub.listeners,
      connect: (from, to, attach, onRefused) => {
        const other = this.#hostAt(to.host);
        const tracked: Attach = (wire) => {
          const end = this.#tapped(attach, host, other as Host)(wire);
          host.wires.push({ peer: other, end: () => wire.end() });
          other?.wires.push({ peer: host, end: () => end.onEnd() });
          return end;
        };
        return host.isDead || host.outOfReach.has(other)
          ? () => {}
          : hub.connect(from, to, tracked, onRefused);
      },
    };
  }

  /** Shows `onFrame` both directions of a connection that `host` has dialled. */
  #tapped(attach: Attach, host: Host, other: Host): Attach {
    return (wire) => {
      const send = wire.send.bind(wire);
      wire.send = (frame) => {
        this.onFrame?.(frame, host.id, other.id);
        send(frame);
      };
      const end = attach(wire);
      const receive = end.onFrame.bind(end);
      end.onFrame = (frame) => {
        this.onFrame?.(frame, other.id, host.id);
        receive(frame);
      };
      return end;
    };
  }

  #runtimeOf(host: Host): Runtime {
    return {
      now: () => this.#now,
      setTimer: (ms, run) => this.#setTimer(ms, () => host.isDead || run()),
      randomBytes: (count) => new Uint8Array(count).map(() => this.#random() >>> 24),
    };
  }

  #setTimer(ms: number, run: (() => void) | undefined): Timer {
    const timer = { at: this.#now + Math.max(0, ms), run };
    this.#timers.splice(this.#timers.findLastIndex(({ at }) => at > timer.at) + 1, 0, timer);
    return { cancel: () => void Object.assign(timer, { run: undefined }) };
  }

  /** By then the hub has delivered all frames. `setTimeout` would take milliseconds. */
  #nextTurn(): Promise<unknown> {
    return new Promise((resolve) => {
      this.#channel.port1.onmessage = resolve;
      this.#channel.port2.postMessage(undefined);
    });
  }

  /** Marsaglia's xorshift32. */
  #random(): number {
    this.#state ^= this.#state << 13;
    this.#state ^= this.#state >>> 17;
    this.#state ^= this.#state << 5;
    return this.#state >>> 0;
  }
}
