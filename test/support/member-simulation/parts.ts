// What the simulation is given of disgover: the tests take the source, the bench takes the build.

import type { Alarms } from '../../../src/base/runtime/alarms.js';
import type { EncodedContact } from '../../../src/base/wire/contact-codec.js';
import type { GossipTimer } from '../../../src/cluster/gossip/gossip-timer.js';
import type { updateBytes } from '../../../src/cluster/members/member-update.js';
import type { Members } from '../../../src/cluster/members/members.js';
import type { areNeighbours, hashOf } from '../../../src/cluster/members/neighbours.js';
import type { SeededRandom } from '../../../src/testing/seeded-random.js';
import type { TimerHeap } from '../../../src/testing/timer-heap.js';

export interface MembersParts {
  readonly Members: typeof Members;
  readonly GossipTimer: typeof GossipTimer;
  readonly Alarms: typeof Alarms;
  readonly EncodedContact: typeof EncodedContact;
  readonly SeededRandom: typeof SeededRandom;
  readonly TimerHeap: typeof TimerHeap;
  readonly updateBytes: typeof updateBytes;
  readonly hashOf: typeof hashOf;
  readonly areNeighbours: typeof areNeighbours;
}
