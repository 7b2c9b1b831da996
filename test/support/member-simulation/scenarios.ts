// What is measured of members, each in a world of its own.

import type { MembersParts } from './parts.js';
import type { SimulatedMember } from './simulated-member.js';
import { World } from './simulation.js';

const MINUTE_MS = 60_000;
/** Of news that is sent for itself. */
const ROUND_MS = 200;

export interface Size {
  readonly members: number;
  readonly seed: number;
}

/** A member ends (`kill`) or stands still (`stop`). Resolves to when the others take it for dead. Milliseconds. */
export function measureDeath(parts: MembersParts, size: Size, how: 'kill' | 'stop') {
  const world = new World(size, parts);
  world.run(MINUTE_MS / 3);
  const victim = world.members[0] as SimulatedMember;
  const startedAt = world.now();
  const seenAfter: number[] = [];
  let falseDeaths = 0;
  world.onChange = (_by, { state, contact }) => {
    if (state !== 'dead') return;
    if (contact === victim.contact) seenAfter.push(world.now() - startedAt);
    else falseDeaths++;
  };
  victim[how]();
  world.run(2 * MINUTE_MS, () => seenAfter.length === size.members - 1);
  return { seenAfter, falseDeaths };
}

/** A member stands still for so long, and goes on. Returns after how many milliseconds all have one list again, and what it did to others. */
export function measureReturn(parts: MembersParts, size: Size, stoppedMs: number) {
  const world = new World(size, parts);
  world.run(MINUTE_MS / 3);
  const victim = world.members[0] as SimulatedMember;
  let falseDeaths = 0;
  world.onChange = (_by, { state, contact }) => {
    if (state === 'dead' && contact !== victim.contact) falseDeaths++;
  };
  victim.stop();
  world.run(stoppedMs);
  const { doubts } = world;
  victim.continue();
  return { doubts, backMs: world.run(MINUTE_MS, () => world.doubts === 0), falseDeaths };
}

/** A newcomer asks one member. Returns after how many milliseconds everybody has it in the list, and the bytes that it took each. */
export function measureJoin(parts: MembersParts, size: Size) {
  const world = new World(size, parts);
  world.run(MINUTE_MS);
  const bytes = () => world.members.reduce((sum, member) => sum + member.bytes, 0);
  const before = bytes();
  const startedAt = world.now();
  let known = 0;
  world.onChange = (by, { contact, incarnation }) => {
    if (incarnation >= startedAt && by.contact !== contact) known++;
  };
  const newcomer = world.join(world.members[0] as SimulatedMember);
  const isListed = () => known === size.members && newcomer.members.list.living > known;
  const joinedMs = world.run(MINUTE_MS, isListed);
  return { joinedMs, listed: newcomer.members.list.living, bytes: (bytes() - before) / size.members };
}

/** One member has another contact. Returns after how many rounds each of the others knows it. */
export function measureUpdate(parts: MembersParts, size: Size): number[] {
  const world = new World(size, parts);
  world.run(MINUTE_MS);
  const { members, contact } = world.members[0] as SimulatedMember;
  const startedAt = world.now();
  const rounds: number[] = [];
  world.onChange = (by, { contact: { id } }) => {
    if (id === contact.id && by.id !== id) rounds.push((world.now() - startedAt) / ROUND_MS);
  };
  members.describe(parts.EncodedContact.from({ ...contact.contact, tags: { rack: 'b' } }));
  world.run(MINUTE_MS, () => rounds.length === size.members - 1);
  return rounds;
}

/** Nobody fails, and so many frames vanish. */
export function measureLoss(parts: MembersParts, size: Size, loss: number, minutes: number) {
  const world = new World({ ...size, loss }, parts);
  const counts = { suspicions: 0, falseDeaths: 0 };
  world.onChange = (_by, { state }) => {
    if (state === 'suspect') counts.suspicions++;
    if (state === 'dead') counts.falseDeaths++;
  };
  world.run(minutes * MINUTE_MS);
  return counts;
}

/** Two halves are apart for so long. Returns after how many milliseconds together everybody has everybody in the list again. */
export function measurePartition(parts: MembersParts, size: Size, minutes: number) {
  const world = new World(size, parts);
  world.run(MINUTE_MS);
  const half = new Set(world.members.slice(size.members / 2));
  world.part((member) => Number(half.has(member)));
  world.run(minutes * MINUTE_MS);
  const { doubts } = world;
  world.part(() => 0);
  return { doubts, healedMs: world.run(5 * MINUTE_MS, () => world.doubts === 0) };
}

/** Bytes a second that one member of a quiet cluster sends and receives. */
export function measureLoad(parts: MembersParts, size: Size): number {
  const world = new World({ ...size, isSlice: true }, parts);
  world.run(3 * MINUTE_MS);
  const one = world.members[0] as SimulatedMember;
  const { bytes } = one;
  world.run(5 * MINUTE_MS);
  return (one.bytes - bytes) / (5 * 60);
}
