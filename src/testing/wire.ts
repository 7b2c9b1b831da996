// One end of a simulated connection. The network decides when and whether its frames arrive.

import type { MemoryAddress as Address, Wire, WireEnd } from '../base/contracts/memory-network.ts';
import type { Timer } from '../base/contracts/runtime.ts';
import type { SimulatedHost } from './host.ts';

/** Sends a frame to the other end. `undefined` signals that this end has closed. */
export type Carry = (from: SimulatedWire, frame: Uint8Array | undefined) => void;

/** An address and its host. */
export interface Place extends Address {
  readonly at: SimulatedHost;
}

export class SimulatedWire implements Wire {
  /** Even at the dialling end; the other end has the next number. */
  readonly id: number;
  readonly local: Place;
  readonly remote: Place;
  readonly other: SimulatedWire;
  /** The arrival time of the last frame sent from this end. */
  lastArrivalMs = 0;
  /** With `coalesce`: the last frames that were sent from this end, until they arrive. */
  lastChunk: { readonly frames: (Uint8Array | undefined)[]; readonly atMs: number } | undefined;
  /** Whether the host has taken the connection. A paused process attaches its link later. */
  isAccepted = false;
  /** Whether nothing that this end sends arrives any more. */
  isDropped = false;
  /** A lost frame that waits to be sent again, and those behind it. `undefined` stands for the close. */
  backlog: (Uint8Array | undefined)[] | undefined;
  retransmission: Timer | undefined;
  attached: WireEnd | undefined;
  hasEnded = false;
  readonly #carry: Carry;

  constructor(carry: Carry, id: number, local: Place, remote: Place, other?: SimulatedWire) {
    this.id = id;
    this.#carry = carry;
    this.local = local;
    this.remote = remote;
    this.other = other ?? new SimulatedWire(carry, id + 1, remote, local, this);
  }

  get isRead(): boolean {
    return this.other.attached?.isReading ?? false;
  }

  send(frame: Uint8Array): void {
    if (!this.hasEnded) this.#carry(this, frame);
  }

  end(): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    if (this.other.hasEnded) for (const end of [this, this.other]) end.retransmission?.cancel();
    else this.#carry(this, undefined);
    this.local.at.wires.delete(this);
  }

  /** Ends the wire from the network's side, and notifies the link. */
  break(): void {
    if (this.hasEnded) return;
    this.end();
    this.attached?.onEnd();
  }

  arrive(frame: Uint8Array | undefined): void {
    if (frame === undefined) this.break();
    else if (!this.hasEnded) this.attached?.onFrame(frame);
    else if (!this.other.hasEnded) this.#reset();
  }

  /** The peer has missed the close because of a partition. */
  #reset(): void {
    this.isDropped = false;
    this.#carry(this, undefined);
  }
}
