// What a history records about its processes and claims. The model judges by these facts alone.

import { createHash } from 'node:crypto';

/** A time in which a process answers late or not at all. */
export interface Absence {
  /**
   * `busy`: a series of pauses, each shorter than `deadAfterMs`, or a broken link to a few other nodes.
   * `slow`: round trips of up to 5 s.
   */
  readonly type: 'busy' | 'slow' | 'pause' | 'cut' | 'power loss';
  readonly from: number;
  /** Infinity while it lasts. */
  to: number;
}

/** One process. Times are Infinity until their event has happened. */
export interface Host {
  readonly slot: number;
  /** The place of the node's id in the key space. */
  readonly position: bigint;
  readonly isClientOnly: boolean;
  readonly absences: Absence[];
  /** When `start` was called. */
  readonly beganAt: number;
  /** When `start` resolved. */
  startedAt: number;
  /** When it crashed, or called `close`. */
  stoppedAt: number;
  hasCrashed: boolean;
}

/** One call of `claim`, and the ownership that it may win. */
export interface Claim {
  readonly name: string;
  /** The data of the contact, which no other claim has. */
  readonly value: number;
  readonly host: Host;
  readonly leaseMs?: number;
  readonly ttlMs?: number;
  readonly calledAt: number;
  wonAt: number;
  /** When the call lost or rejected, or the actor stopped: by a release, by `lost`, or with its process. */
  endedAt: number;
  /** How many holders it has had at least. */
  copies: number;
  /** The nodes that may have been its holders when they crashed or were absent. */
  readonly lostHolders: Set<Host>;
  /** The claim that has taken the name while this owner was absent. */
  successor?: Claim;
}

export const DEAD_AFTER_MS = 5_000;
/** The longest pause of a busy host. */
export const BUSY_MS = 4_000;
/** The time that owners get to release their names before a split cuts the links. */
export const RELEASE_MS = 100;

/** The SHA-256 of an id's bytes, as a number. */
export function positionOf(id: Uint8Array | string): bigint {
  return BigInt(`0x${createHash('sha256').update(id).digest('hex')}`);
}

export const isRunning = (host: Host) => host.startedAt < Infinity && host.stoppedAt === Infinity;

export const isOwner = (claim: Claim) => claim.wonAt < Infinity && claim.endedAt === Infinity;

/** The absences that have lasted at `since` or later. */
export const absencesOf = (host: Host, since: number) => host.absences.filter(({ to }) => to >= since);
