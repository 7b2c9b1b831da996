// Updates on members, and the parts that their simulation takes of the source.

import { Alarms } from '../../src/base/runtime/alarms.js';
import { EncodedContact } from '../../src/base/wire/contact-codec.js';
import { GossipTimer } from '../../src/cluster/gossip/gossip-timer.js';
import { type MemberUpdate, updateBytes } from '../../src/cluster/members/member-update.js';
import { Members } from '../../src/cluster/members/members.js';
import { areNeighbours, hashOf } from '../../src/cluster/members/neighbours.js';
import type { MemberState } from '../../src/cluster/members/state.js';
import { SeededRandom } from '../../src/testing/seeded-random.js';
import { TimerHeap } from '../../src/testing/timer-heap.js';
import { idOf } from './ids.js';
import type { MembersParts } from './member-simulation/parts.js';

export const membersParts: MembersParts = {
  ...{ Members, GossipTimer, Alarms, EncodedContact, SeededRandom, TimerHeap },
  ...{ updateBytes, areNeighbours, hashOf },
};

export function memberContact(name: string, fields: Record<string, unknown> = {}): EncodedContact {
  return EncodedContact.from({ id: idOf(name), transport: { type: 'tcp', host: name, port: 1 }, ...fields });
}

/** `suspectedBy`: names. */
export function updateOn(
  name: string,
  state: MemberState,
  incarnation: number,
  { suspectedBy = state === 'suspect' ? ['witness'] : [], endedAt = 0, contact = memberContact(name) } = {},
): MemberUpdate {
  return { contact, state, incarnation, suspectedBy: suspectedBy.map(idOf), endedAt };
}
