// The simulated network: latency, loss, partitions, stalls and crashes, in virtual time and from one seed.

import type { MemoryAddress as Address, Attach, MemoryNetwork } from '../base/contracts/memory-network.ts';
import type { Timer } from '../base/contracts/runtime.ts';
import { shown } from '../base/errors.ts';
import { mark } from '../base/mark.ts';
import { badOption } from '../base/option-checks.ts';
import { checkOptions } from '../base/option-kinds.ts';
import { type HostTraffic, SimulatedHost } from './host.ts';
import { type DrawLatency, type Latency, latencyOf } from './latency.ts';
import { PausableProcess, type SimulatedProcess } from './process.ts';
import { TraceHash } from './trace-hash.ts';
import type { VirtualRuntime } from './virtual-runtime.ts';
import { type Carry, type Place, SimulatedWire } from './wire.ts';

const dialFailures = ['refused', 'silent', 'error', 'hang-up'] as const;

/**
 * What a dial gets that reaches no listener: `ECONNREFUSED`, no response, an error without a known cause (a gateway's
 * 504), or a connection that closes at once (a TCP proxy).
 */
export type DialFailure = (typeof dialFailures)[number];

export interface SimulatedNetworkOptions {
  /** The one-way latency of a frame. A dial takes one round trip. Default 10. */
  readonly latencyMs?: Latency;
  /**
   * The share of transmissions that are lost, from 0 to 1. As with TCP, the frame is sent again, and later ones wait for it.
   * Dials are not affected. Default 0.
   */
  readonly loss?: number;
  /**
   * How a dial fails across a partition or a cut, and to a host that has crashed silently. With `hang-up`, an open
   * link also closes when it sends a frame there. Default `silent`.
   */
  readonly cuts?: DialFailure;
  /** How a dial fails at an address without a listener, such as that of a closed node. Default `refused`. */
  readonly closedPorts?: DialFailure;
  /** A link that carries nothing for this long is cut for good, as by a NAT. Neither end is told. Default: never. */
  readonly idleTimeoutMs?: number;
  /**
   * Whether the frames that arrive at the same time on one link are read in one event, as from a socket. No promise then settles
   * between them. Default false.
   */
  readonly coalesce?: boolean;
}

export interface NetworkCounts {
  /** Dial attempts; `links` counts those that succeeded. */
  readonly dials: number;
  readonly links: number;
  /** Frames sent, including lost ones. */
  readonly frames: number;
  readonly bytes: number;
  /** Frames that did not get through at once, because of random loss, a partition or a frozen host. */
  readonly lost: number;
}

/** The pauses before a lost frame is sent again, as in Linux. After the last attempt, the link carries nothing more. */
const RETRANSMISSION_MS = [200, 400, 800, 1_600];

/**
 * The network for `memory({ network, host })`. Nodes that should fail independently need different hosts.
 * Each direction of a link keeps its frames in order, and never skips one. Without `coalesce`, every arrival is a separate event, even at latency 0.
 */
export class SimulatedNetwork implements MemoryNetwork {
  /** The listener at each `host:port`; one entry for each transport that listens. */
  readonly listeners = new Map<string, Attach>();
  /** As in the options; may be changed at any time. */
  loss: number;
  /** As in the options; may be changed at any time. */
  idleTimeoutMs: number;
  readonly #runtime: VirtualRuntime;
  readonly #trace = new TraceHash();
  readonly #counts = { dials: 0, links: 0, frames: 0, bytes: 0, lost: 0 };
  /** Bounded by the host names in use. */
  readonly #hosts = new Map<string, SimulatedHost>();
  /** The hosts in `from` do not reach those in `to`. A partition consists of the cuts between its groups. */
  readonly #cuts = new Set<{ readonly from: ReadonlySet<string>; readonly to: ReadonlySet<string> }>();
  readonly #random: () => number;
  readonly #coalesces: boolean;
  #latency: Latency = 0;
  #drawLatency: DrawLatency = () => 0;
  #atCut: DialFailure = 'silent';
  #atClosedPort: DialFailure = 'refused';

  constructor(runtime: VirtualRuntime, options: SimulatedNetworkOptions = {}) {
    checkOptions('SimulatedNetwork', options, {
      latencyMs: 'other',
      loss: 'number',
      cuts: 'other',
      closedPorts: 'other',
      idleTimeoutMs: 'other',
      coalesce: 'boolean',
    });
    const {
      latencyMs = 10,
      loss = 0,
      cuts = 'silent',
      closedPorts = 'refused',
      idleTimeoutMs = Infinity,
    } = options;
    this.#runtime = runtime;
    this.#coalesces = options.coalesce ?? false;
    this.#random = () => runtime.random();
    this.latencyMs = latencyMs;
    this.loss = loss;
    if (typeof idleTimeoutMs !== 'number' || !(idleTimeoutMs > 0))
      throw badOption(`idleTimeoutMs must be a number above 0, got ${shown(idleTimeoutMs)}`);
    this.idleTimeoutMs = idleTimeoutMs;
    this.cuts = cuts;
    this.closedPorts = closedPorts;
  }

  /** As in the options; may be changed at any time. @throws DisgoverError `ERR_BAD_OPTION` */
  get latencyMs(): Latency {
    return this.#latency;
  }

  set latencyMs(latency: Latency) {
    this.#drawLatency = latencyOf(latency, this.#runtime.seed);
    this.#latency = latency;
  }

  /** As in the options; may be changed at any time. @throws DisgoverError `ERR_BAD_OPTION` */
  get cuts(): DialFailure {
    return this.#atCut;
  }

  set cuts(failure: DialFailure) {
    this.#atCut = checkFailure('cuts', failure);
  }

  /** As in the options; may be changed at any time. @throws DisgoverError `ERR_BAD_OPTION` */
  get closedPorts(): DialFailure {
    return this.#atClosedPort;
  }

  set closedPorts(failure: DialFailure) {
    this.#atClosedPort = checkFailure('closedPorts', failure);
  }

  /** The totals so far. Subtract two readings to get the cost of an operation. */
  get counts(): NetworkCounts {
    return { ...this.#counts };
  }

  /** The number of open link ends. One end of a link may outlive the other. */
  get openEnds(): number {
    let count = 0;
    for (const { wires } of this.#hosts.values()) count += wires.size;
    return count;
  }

  /** A hash of all accepted links, and of each delivered frame with its time and link. Fixed by the seed. */
  get traceHash(): string {
    return this.#trace.value;
  }

  /** The host's traffic counters. The object is live and stays the same. */
  trafficOf(host: string): HostTraffic {
    return this.#host(host);
  }

  /** Blocks frames and dials between the groups, until `heal` or a call of the returned function. */
  partition(...groups: readonly Iterable<string>[]): () => void {
    const sets = groups.map((group) => new Set(group));
    const ends = sets.flatMap((from) => sets.filter((to) => to !== from).map((to) => this.cut(from, to)));
    return () => {
      for (const end of ends) end();
    };
  }

  /** A partition in one direction: `to` still reaches `from`. */
  cut(from: Iterable<string>, to: Iterable<string>): () => void {
    const cut = { from: new Set(from), to: new Set(to) };
    this.#cuts.add(cut);
    return () => this.#cuts.delete(cut);
  }

  /** Ends every partition and cut. A link that could not deliver a frame for 3 seconds stays silent. */
  heal(): void {
    this.#cuts.clear();
  }

  /** Until `thaw`, all that the host sends or dials is lost. It still receives, and its timers run. */
  freeze(host: string): void {
    this.#host(host).isFrozen = true;
  }

  thaw(host: string): void {
    this.#host(host).isFrozen = false;
  }

  /**
   * Returns a process that can be paused. Give it to the nodes of this host as their `runtime`. A host has one
   * process until it crashes, so further calls return the same one.
   */
  startProcess(host: string): SimulatedProcess {
    const at = this.#host(host);
    at.process ??= new PausableProcess(this.#runtime);
    return at.process;
  }

  /**
   * Ends the host's links with `LINK_LOST` and drops its listeners. Dials fail until `restart`. If the host has
   * a process, its timers never run again. Its actors are never deactivated.
   *
   * With `silent`, the whole machine has gone: its peers are told nothing, and their dials get no answer.
   */
  crash(host: string, options: { readonly silent?: boolean } = {}): void {
    checkOptions('crash', options, { silent: 'boolean' });
    const { silent = false } = options;
    const gone = this.#host(host);
    gone.isSilent = silent;
    gone.isFrozen = false;
    gone.isCrashed = true;
    gone.crashes++;
    gone.process?.end();
    gone.process = undefined;
    for (const address of this.listeners.keys()) {
      if (address.startsWith(host) && address.lastIndexOf(':') === host.length)
        this.listeners.delete(address);
    }
    for (const wire of gone.wires) wire.break();
  }

  /** Lets new transports listen and dial at a crashed host. */
  restart(host: string): void {
    Object.assign(this.#host(host), { isCrashed: false, isSilent: false });
  }

  /** Called by the memory transport. */
  crashesOf(host: string): number {
    return this.#hosts.get(host)?.crashes ?? 0;
  }

  /** Called by the memory transport. A dial is accepted after one trip and resolves after two. */
  connect(
    from: Address,
    to: Address,
    attach: Attach,
    onRefused: () => void,
    onFailed = onRefused,
  ): () => void {
    const [source, target] = [this.#place(from), this.#place(to)];
    source.at.dials++;
    target.at.dialled++;
    const near = new SimulatedWire(this.#carry, 2 * this.#counts.dials++, source, target);
    const far = near.other;
    let isGivenUp = false;
    let underWay: Timer | undefined;
    const fail = (failure: DialFailure) => {
      if (isGivenUp) return;
      if (failure === 'refused') onRefused();
      else if (failure === 'error') onFailed();
      else if (failure === 'hang-up') attach({ remote: to, isRead: true, send() {}, end() {} }).onEnd();
    };
    const answered = () => {
      // The dial may have timed out while its answer waited for the end of a pause.
      if (isGivenUp) return;
      // No listener, or crashed meanwhile.
      if (!far.isAccepted || near.hasEnded) return fail(this.#atClosedPort);
      this.#counts.links++;
      near.attached = attach(near);
    };
    const respond = (event: () => void) => {
      underWay = this.#depart(far, () => source.at.receive(event));
    };
    const blocked = () => respond(() => fail(this.#atCut));
    const arrived = () => {
      // The answer leaves before the far end can send its first frame. A frozen host also accepts.
      if (!this.#isCut(far)) respond(answered);
      else if (this.#atCut !== 'silent') return blocked();
      this.#accept(far);
    };
    const isCut = this.#isCut(near);
    const isLost = source.at.isFrozen || source.at.isSilent || (isCut && this.#atCut === 'silent');
    mark('a dial across a partition fails with an unknown error', () => isCut && this.#atCut === 'error');
    mark('a dial across a partition is accepted and hung up', () => isCut && this.#atCut === 'hang-up');
    if (!isLost) underWay = this.#depart(near, isCut ? blocked : arrived);
    return () => {
      isGivenUp = true;
      underWay?.cancel();
      if (far.isAccepted) near.break();
    };
  }

  readonly #carry: Carry = (from, frame) => {
    if (frame !== undefined) {
      this.#counts.frames++;
      this.#counts.bytes += frame.length;
      from.local.at.count(frame);
    }
    const unusedMs = this.#runtime.now() - Math.max(from.lastArrivalMs, from.other.lastArrivalMs);
    if (unusedMs >= this.idleTimeoutMs) from.isDropped = from.other.isDropped = true;
    if (from.backlog !== undefined || this.#isLost(from, frame)) this.#holdBack(from, frame);
    else if (this.#coalesces) this.#departTogether(from, frame);
    else this.#depart(from, () => this.#arrive(from.other, frame));
    if (this.#atCut === 'hang-up' && frame !== undefined && this.#isCut(from))
      this.#depart(from.other, () => this.#arrive(from, undefined));
  };

  #isLost(from: SimulatedWire, frame: Uint8Array | undefined): boolean {
    if (from.local.at.isFrozen || this.#isCut(from)) return true;
    return frame !== undefined && this.loss > 0 && this.#random() < this.loss;
  }

  #holdBack(from: SimulatedWire, frame: Uint8Array | undefined): void {
    if (frame !== undefined) this.#counts.lost++;
    if (from.isDropped) return;
    if (from.backlog === undefined) this.#retransmitLater(from, 0);
    from.backlog ??= [];
    from.backlog.push(frame);
  }

  #retransmitLater(from: SimulatedWire, attempt: number): void {
    from.retransmission = this.#runtime.setTimer(RETRANSMISSION_MS[attempt] as number, () => {
      const backlog = from.backlog ?? [];
      const isLost = this.#isLost(from, backlog[0]);
      if (isLost && attempt + 1 < RETRANSMISSION_MS.length) return this.#retransmitLater(from, attempt + 1);
      from.backlog = undefined;
      if (isLost) from.isDropped = true;
      else for (const frame of backlog) this.#depart(from, () => this.#arrive(from.other, frame));
    });
  }

  /** Hands the wire to the listener, if there is one. */
  #accept(far: SimulatedWire): void {
    const { local, remote } = far;
    const address = `${local.host}:${local.port}`;
    if (!this.listeners.has(address) || local.at.isCrashed || remote.at.isCrashed) return;
    this.#trace.text(`${far.id} ${remote.host}:${remote.port} ${address}`);
    local.at.wires.add(far);
    remote.at.wires.add(far.other);
    far.isAccepted = true;
    local.at.receive(() => {
      // After a pause, an earlier event may have closed the listener.
      const accept = this.listeners.get(address);
      if (accept === undefined) far.break();
      else far.attached = accept(far);
    });
  }

  #arrive(at: SimulatedWire, frame: Uint8Array | undefined): void {
    if (frame !== undefined) {
      at.local.at.receivedBytes += frame.length;
      this.#trace.number(this.#runtime.now());
      this.#trace.number(at.id);
      this.#trace.bytes(frame);
    }
    const { process } = at.local.at;
    // Not `receive` of the host, which would cost each frame of each simulation a closure.
    if (process === undefined) at.arrive(frame);
    else process.receive(() => at.arrive(frame));
  }

  #depart(from: SimulatedWire, arrive: () => void): Timer {
    const { local, remote } = from;
    const atMs = this.#runtime.now() + this.#drawLatency(this.#random, local.host, remote.host);
    if (atMs > from.lastArrivalMs) from.lastArrivalMs = atMs;
    return this.#runtime.setTimerAt(from.lastArrivalMs, arrive);
  }

  /** The frame joins the one before it if it would overtake that, or arrive with it. */
  #departTogether(from: SimulatedWire, frame: Uint8Array | undefined): void {
    const chunk = { frames: [frame], atMs: 0 };
    const timer = this.#depart(from, () => {
      if (from.lastChunk === chunk) from.lastChunk = undefined;
      for (const each of chunk.frames) this.#arrive(from.other, each);
    });
    chunk.atMs = from.lastArrivalMs;
    if (frame === undefined || from.lastChunk?.atMs !== chunk.atMs) from.lastChunk = chunk;
    else {
      timer.cancel();
      from.lastChunk.frames.push(frame);
    }
  }

  #isCut({ local, remote, isDropped }: SimulatedWire): boolean {
    if (isDropped || local.at.isSilent || remote.at.isSilent) return true;
    if (this.#cuts.size === 0) return false;
    for (const { from, to } of this.#cuts) if (from.has(local.host) && to.has(remote.host)) return true;
    return false;
  }

  #place({ host, port }: Address): Place {
    return { host, port, at: this.#host(host) };
  }

  #host(name: string): SimulatedHost {
    let host = this.#hosts.get(name);
    if (host === undefined) {
      host = new SimulatedHost(name);
      this.#hosts.set(name, host);
    }
    return host;
  }
}

function checkFailure(option: string, failure: DialFailure): DialFailure {
  if (dialFailures.includes(failure)) return failure;
  throw badOption(`${option} must be one of ${dialFailures.join(', ')}, got ${shown(failure)}`);
}
