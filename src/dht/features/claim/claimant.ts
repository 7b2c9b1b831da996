// The parts with which a node wins and keeps an id. A page loads this file only when it claims one (`claimant.browser.ts`).

import { Ballots } from './ballots.js';
import { Contest } from './contest.js';
import { Marks } from './marks.js';
import { claimOfSetError } from './owner-search.js';
import { Ownerships } from './ownerships.js';
import { ProbedHosts } from './probed-hosts.js';
import { Turn } from './turn.js';

const parts = { Ballots, Contest, Marks, Ownerships, ProbedHosts, Turn, claimOfSetError };

export function loadClaimant(): typeof parts | Promise<typeof parts> {
  return parts;
}
