// The parts with which a node wins and keeps an id. A page loads this file only when it claims one (`claimant.browser.ts`).

import { Marks } from '../marks.js';
import { Ownerships } from '../owner/ownerships.js';
import { Ballots } from './ballots.js';
import { Contest } from './contest.js';
import { claimOfSetError } from './owner-search.js';
import { ProbedHosts } from './probed-hosts.js';
import { Turn } from './turn.js';
import { claimWhenFree } from './waiting-claim.js';

const parts = { Ballots, Contest, Marks, Ownerships, ProbedHosts, Turn, claimOfSetError, claimWhenFree };

export function loadClaimant(): typeof parts | Promise<typeof parts> {
  return parts;
}
