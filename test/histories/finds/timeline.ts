// The processes of a history and their network. It records each fault, and tells from that which promises hold.

import { createHash } from 'node:crypto';
import { type Contact, type Disgover, type DisgoverOptions, idOf } from '../../../src/index.ts';
import { renamed } from '../../../transports/sockets/in-network.ts';
import type { HostProcess } from '../../support/host-process.ts';
import { canDial } from '../../support/mixed-nodes.ts';
import { positionOf } from '../owners/facts.ts';
import type { Scene } from '../scene.ts';
import type { Build } from './build.ts';
import type { FindHistory } from './history.ts';
import { MAX_AGE_MS } from './model.ts';

/** This long after the last fault, every find equals the model. */
export const SETTLE_MS = 60_000;
/** A group is one network 30 s after a fault. Then the hosts need a moment to announce. */
const REJOIN_MS = 35_000;
/** The least time between two departures, if holders are to hand over what they hold. */
const HAND_OVER_MS = 4_000;

/** More addresses than a history uses. */
const addresses = Array.from({ length: 500 }, (_, i) => `127.1.${i >> 7}.${1 + (i & 127)}`);
const ports: Record<string, number> = { tcp: 7000, ws: 7001 };

/** What a restart may keep. */
export interface Place {
  readonly slot: number;
  readonly address: string;
  readonly key: number;
  readonly transports: readonly string[];
  readonly isClientOnly: boolean;
}

export interface Machine extends Place {
  readonly process: HostProcess;
  /** Set when the node has started. */
  node: Disgover;
  position: bigint;
  /** The processes that have been in its routing table. */
  readonly peers: Set<Machine>;
  startedAt: number;
  stoppedAt: number;
  hasEnded?: boolean;
  wasKilled?: boolean;
  /** It has closed with `withdraw: false`. */
  hasLeftCopies?: boolean;
  /** When it last made a find with options, or reported a contact as unreachable. The result of that may be in its cache. */
  insistedAt?: number;
  /** When it last reported a contact as unreachable. */
  reportedAt?: number;
}

/** `links`: a fault of links begins or ends. `upheaval`: any other fault beyond the start or the stop of one node. */
type Disturbance = 'start' | 'stop' | 'links' | 'upheaval';
const isRough = (type: Disturbance | undefined) => type === 'links' || type === 'upheaval';

/** A cut, a pause, a loss of frames or a slow node. */
export interface LinkFault {
  /** The addresses that it cuts off. `undefined`: it has no clear sides. */
  readonly group: readonly string[] | undefined;
  /** What it adds to a round trip. That is `Infinity` unless it only delays. */
  readonly roundTripMs: number;
  readonly isPause?: boolean;
}

export class Timeline {
  /** Every process that has ever started. */
  readonly machines: Machine[] = [];
  readonly #scene: Scene<FindHistory>;
  readonly #history: FindHistory;
  readonly #disturbances: { readonly type: Disturbance; readonly at: number }[] = [];
  readonly #cuts = new Set<LinkFault>();
  readonly #pastCuts: (LinkFault & { readonly from: number; readonly to: number })[] = [];
  #places = 0;
  /** When the last listening node stopped, and took all copies along. */
  #emptiedAt = -Infinity;

  constructor(scene: Scene<FindHistory>) {
    this.#scene = scene;
    this.#history = scene.history;
  }

  get now(): number {
    return this.#scene.now;
  }

  /** Includes paused nodes. */
  get up(): Machine[] {
    return this.machines.filter(({ startedAt, stoppedAt }) => startedAt <= this.now && stoppedAt > this.now);
  }

  get running(): Machine[] {
    return this.up.filter(({ process }) => !process.isPaused);
  }

  isSeed({ slot }: Place): boolean {
    return slot < this.#history.seeds;
  }

  /** A slot with an address and a key that no node has had. */
  newPlace(): Place {
    const { isMixed, hasDialOnly, seeds } = this.#history;
    const slot = this.#places++;
    const isBridge = isMixed && (slot < seeds || slot % 7 === 6);
    return {
      slot,
      address: addresses[slot] as string,
      key: slot,
      transports: isBridge ? ['tcp', 'ws'] : [isMixed && slot % 2 === 1 ? 'ws' : 'tcp'],
      isClientOnly: hasDialOnly && !isBridge && slot % 3 === 2,
    };
  }

  async start(
    place: Place,
    build: Build,
    optionsOf: (machine: Machine) => Partial<DisgoverOptions>,
  ): Promise<Machine> {
    const { group, network } = this.#scene;
    const { seed, seeds, k, replicas, hasKeepers } = this.#history;
    const { slot, address: host, key, transports, isClientOnly } = place;
    const process = group.processOf(host);
    const times = { startedAt: Infinity, stoppedAt: Infinity };
    const machine = {
      slot,
      address: host,
      key,
      transports,
      isClientOnly,
      process,
      peers: new Set(),
      ...times,
    } as Machine;
    const [type = ''] = transports;
    const seedHosts = addresses.slice(0, seeds);
    const urlOf = (other: string) => `${type}://${other}:${ports[type]}`;
    this.machines.push(machine);
    this.disturb(this.isSeed(place) || this.#addsSide(place) ? 'upheaval' : 'start');
    const began = this.now;
    machine.node = await group.start(host, [], {
      build,
      transport: transports.map((name) =>
        renamed(build.memory({ network, host, port: ports[name] as number, listen: !isClientOnly }), name),
      ),
      seeds: seedHosts.filter((other) => other !== host).map(urlOf),
      ...(hasKeepers && this.isSeed(place) && { keepers: seedHosts.map(urlOf) }),
      ...(this.#hasKey(place)
        ? { identity: new build.Identity(createHash('sha256').update(`${seed} ${key}`).digest()) }
        : { id: idOf(`node ${seed} ${key}`) }),
      k,
      ...(replicas && { replicas }),
      ...optionsOf(machine),
    });
    machine.startedAt = this.now;
    machine.position = positionOf(Buffer.from(machine.node.id, 'base64'));
    const meet = ({ transport }: Contact) => {
      const peer = this.machines.findLast(({ address }) => address === [transport].flat()[0]?.host);
      if (peer !== undefined) machine.peers.add(peer);
    };
    machine.node.routing.contacts().forEach(meet);
    machine.node.on('nodeAdded', ({ contact }) => meet(contact));
    if (this.now - began > 1_000) this.disturb('start');
    return machine;
  }

  /** Ends the process. `close` runs first. */
  async stop(machine: Machine, close?: () => Promise<void>): Promise<void> {
    const last = this.#disturbances.findLast(({ type }) => type === 'stop');
    if (last !== undefined && this.now - last.at < HAND_OVER_MS) this.disturb('upheaval');
    this.disturb('stop');
    machine.stoppedAt = this.now;
    machine.wasKilled = close === undefined;
    if (this.up.every(({ isClientOnly }) => isClientOnly)) this.#emptiedAt = this.now;
    if (close !== undefined) await close();
    machine.hasEnded = true;
    this.#scene.group.kill(machine.address);
    await this.#scene.sleep(50);
  }

  /** Cuts the group off from all others, or only from `others`. Returns the function that heals the cut. */
  cut(group: readonly Machine[], way: 'both' | 'out' | 'in', others?: readonly Machine[]): () => void {
    const inside = group.map(({ address }) => address);
    const from = others?.map(({ address }) => address);
    return this.#fault(others === undefined ? inside : undefined, this.#scene.cutOff(inside, { from, way }));
  }

  pause({ address }: Machine): () => void {
    return this.#fault([address], this.#scene.pause(address), Infinity, true);
  }

  lose(share: number): () => void {
    this.#scene.network.loss = share;
    return this.#fault(undefined, () => {
      this.#scene.network.loss = 0;
    });
  }

  /** Returns the function that makes the node fast again. */
  slowDown({ address }: Machine, roundTripMs: number): () => void {
    return this.#fault([address], this.#scene.slowDown(address, roundTripMs), roundTripMs);
  }

  disturb(type: Disturbance): void {
    this.#disturbances.push({ type, at: this.now });
  }

  get disturbedAt(): number {
    return this.#disturbances.at(-1)?.at ?? -Infinity;
  }

  /** Whether the last fault ended 60 s before `from`, and the nodes can be one network. */
  isCalm(from: number): boolean {
    const isStarting = this.machines.some(({ startedAt }) => startedAt === Infinity);
    return (
      this.#cuts.size === 0 && !isStarting && this.disturbedAt <= from - SETTLE_MS && this.#isWhole(this.up)
    );
  }

  /** Whether it would be calm, if one process had not started, or had not stopped. */
  hasOnlyOne(type: 'start' | 'stop', from: number): boolean {
    const [only, another] = this.#disturbances.filter(({ at }) => at > from - SETTLE_MS);
    return only?.type === type && another === undefined && this.#cuts.size === 0 && this.#isWhole(this.up);
  }

  /** Whether the only fault since 60 s before `from` is that one other node of many, no bridge, is cut off. */
  lacksOnlyOne(machine: Machine, from: number): boolean {
    const [cut, another] = this.#cuts;
    const [away, ...more] = this.up.filter(({ address }) => cut?.group?.includes(address));
    const before = this.#disturbances.at(-2)?.at ?? -Infinity;
    if (another || more.length > 0 || away?.transports.length !== 1 || away === machine) return false;
    // A bridge has too little time for its search to wait for a slow node.
    if (this.#history.isMixed && cut?.roundTripMs !== Infinity) return false;
    const others = this.up.filter((one) => one !== away);
    return before <= from - SETTLE_MS && others.length >= 7 && this.#isWhole(others);
  }

  /** Whether no fault lasted at any time from 60 s before `from` until `to`. */
  wasCalm(from: number, to: number): boolean {
    const isNear = this.#disturbances.some(({ at }) => at > from - SETTLE_MS && at <= to);
    return !isNear && !this.#pastCuts.some((cut) => cut.from <= to && cut.to >= from);
  }

  /** Whether both processes have run, and all links on their side of the cuts have worked, for 30 s. */
  haveReached(a: Machine, b: Machine, from: number): boolean {
    const since = Math.max(a.startedAt, b.startedAt, this.#pastCuts.at(-1)?.to ?? -Infinity);
    return (
      since <= from - MAX_AGE_MS && Math.min(a.stoppedAt, b.stoppedAt) > this.now && this.#isLinked(a, b)
    );
  }

  /**
   * Whether the node has been in one network with most others for 30 s. A minority may not know its own
   * nodes. One node may have come or gone, unless it could be a relay or a bridge.
   */
  isSteady(machine: Machine, from: number): boolean {
    const { isMixed, hasDialOnly } = this.#history;
    const recent = this.#disturbances.filter(({ at }) => at > from - REJOIN_MS);
    if (recent.length > (isMixed || hasDialOnly ? 0 : 1) || isRough(recent[0]?.type)) return false;
    const side = this.up.filter((other) => this.#isLinked(machine, other));
    return side.length >= 0.65 * this.up.length && this.#isWhole(side);
  }

  /** Whether nodes have only come and gone one by one, from a minute before `from` on. */
  isGentle(from: number): boolean {
    const wasRough = this.#disturbances.some(({ type, at }) => isRough(type) && at > from - SETTLE_MS);
    return !wasRough && this.#emptiedAt < from && this.#cuts.size === 0 && !this.#history.isMixed;
  }

  /** Whether the group is whole, and its nodes have come and gone only one by one, from a minute before `from` on. */
  isOrderly(from: number): boolean {
    const since = from - SETTLE_MS;
    const hadUpheaval = this.#disturbances.some(({ type, at }) => type === 'upheaval' && at > since);
    return !hadUpheaval && this.#emptiedAt < since && this.#isWhole(this.up);
  }

  /** The faults of links that have lasted at any time from a minute before `from` on. */
  linkFaults(from: number): LinkFault[] {
    return [...this.#cuts, ...this.#pastCuts.filter(({ to }) => to > from - SETTLE_MS)];
  }

  /**
   * Whether what the nodes other than `writer` knew at `from` has had a way to the current holders. A node may take the
   * last copy along if it stops during a fault of links or soon after, or if it is killed while others stop too.
   */
  hasKeptCopies(from: number, writer: Machine, writerUntil = from): boolean {
    const stopped = this.machines.filter(
      ({ stoppedAt }) => from - SETTLE_MS < stoppedAt && stoppedAt <= this.now,
    );
    const isNearCut = (at: number) => this.#pastCuts.some((cut) => cut.from <= at && at < cut.to + SETTLE_MS);
    const isNearStop = (one: Machine) =>
      stopped.some((other) => other !== one && Math.abs(other.stoppedAt - one.stoppedAt) < SETTLE_MS);
    const mayLose = (one: Machine) => isNearCut(one.stoppedAt) || (one.wasKilled && isNearStop(one));
    // The writer is a holder like any other if it has stopped after `writerUntil`.
    return (
      !this.#history.isMixed &&
      this.#emptiedAt < from &&
      !stopped.some((one) => (one !== writer || one.stoppedAt > writerUntil) && mayLose(one))
    );
  }

  /** The listening nodes that were closest to the name at that time. Each transport has holders of its own. */
  holdersOf(name: string, at: number, transport?: string): Machine[] {
    const { k, replicas = k } = this.#history;
    const target = positionOf(name);
    return this.machines
      .filter(({ startedAt, stoppedAt, isClientOnly }) => startedAt <= at && at < stoppedAt && !isClientOnly)
      .filter(({ transports }) => transport === undefined || transports.includes(transport))
      .sort((a, b) => Number((a.position ^ target) - (b.position ^ target)))
      .slice(0, replicas);
  }

  /** Whether a node that has joined later has displaced a holder of the name, which has not met it. Hosts no longer announce to that one. */
  hasFalseHolder(name: string, transport: string): boolean {
    const holders = this.holdersOf(name, this.now, transport);
    const isFalse = (former: Machine, newcomer: Machine) =>
      former.stoppedAt > this.now && !holders.includes(former) && !former.peers.has(newcomer);
    return holders
      .filter((one) => this.machines.indexOf(one) >= this.#history.nodes)
      .some((one) =>
        this.holdersOf(name, one.startedAt - 1, transport).some((former) => isFalse(former, one)),
      );
  }

  canDial(from: Place, to: Place): boolean {
    return canDial(from.transports, to.transports);
  }

  /** The same proved key, or the same address, is the same host. */
  isSameHost(a: Place, b: Place): boolean {
    return (a.key === b.key && this.#hasKey(a)) || (a.address === b.address && !a.isClientOnly);
  }

  /** Whether the node is the first that the other transport cannot reach. No earlier result rests on its side. */
  #addsSide(place: Place): boolean {
    const isOnlyOnSide = (one: Place) =>
      !one.isClientOnly && one.transports.join() === place.transports.join();
    return (
      this.#history.isMixed &&
      place.transports.length === 1 &&
      isOnlyOnSide(place) &&
      !this.up.some(isOnlyOnSide)
    );
  }

  #hasKey({ isClientOnly }: Place): boolean {
    return this.#history.hasKeys || isClientOnly;
  }

  #isLinked(a: Place, b: Place): boolean {
    return [...this.#cuts].every(
      ({ group }) => group && group.includes(a.address) === group.includes(b.address),
    );
  }

  /** Nodes find each other through a seed. Without one, only a group that had settled stays together. */
  #isWhole(side: readonly Machine[]): boolean {
    if (side.some((one) => this.isSeed(one))) return side.length >= 2;
    const seedUntil = Math.max(
      ...this.machines.filter((one) => this.isSeed(one)).map((one) => one.stoppedAt),
    );
    const hasSettled = this.#disturbances.every(
      ({ type, at }) => type === 'stop' || at < seedUntil - SETTLE_MS,
    );
    const listening = side.filter(({ isClientOnly }) => !isClientOnly);
    return hasSettled && this.#cuts.size === 0 && !this.#history.isMixed && listening.length >= 3;
  }

  #fault(
    group: readonly string[] | undefined,
    repair: () => void,
    roundTripMs = Infinity,
    isPause = false,
  ): () => void {
    const cut = { group, roundTripMs, isPause };
    const from = this.now;
    this.#cuts.add(cut);
    this.disturb('links');
    return () => {
      repair();
      this.#cuts.delete(cut);
      this.#pastCuts.push({ ...cut, from, to: this.now });
      this.disturb('links');
    };
  }
}
