// The exhaustive search for two owners, at larger sizes than in the tests. See `test/proof/README.md`.

import { QUORUM_FLAWS, QUORUM_RULE, searchQuorums } from '../../proof/quorums.js';
import { FLAWS, RULE, type Rule, type Size } from '../../proof/rule.js';
import { search } from '../../proof/search.js';
import { choices, type Given, integer, integers } from '../../support/runs/flags.js';
import { digits } from '../../support/runs/report.js';

const PARTS = Object.keys(FLAWS) as (keyof typeof FLAWS)[];

export const flags = {
  nodes: integers(1, 7, 'the sizes of the group, whose quorum is a majority', [3, 5]),
  lease: integer(1, 4, "the lease of host A in ticks; B's takes each value up to it", 3),
  without: choices(PARTS, 'only prints the counterexamples without these parts of the rule'),
};

export async function run({ nodes: counts, lease, without }: Given<typeof flags>): Promise<void> {
  for (const part of without ?? PARTS) {
    const { about, rule, size } = FLAWS[part];
    console.log(`Without "${part}", ${about}.`);
    if (searchAndPrint(rule, size) === 'safe') process.exitCode = 1;
    console.log();
  }
  if (without !== undefined) return;
  searchDifferingQuorums();
  console.log('With the whole rule:');
  for (const nodes of counts)
    for (let other = 1; other <= lease; other++) {
      const size: Size = { nodes, quorum: Math.floor(nodes / 2) + 1, leases: [lease, other] };
      if (searchAndPrint(RULE, size) !== 'safe') process.exitCode = 1;
    }
}

function searchDifferingQuorums(): void {
  for (const { about, rule } of Object.values(QUORUM_FLAWS)) {
    const steps = searchQuorums(rule, { smaller: 2, larger: 3 });
    console.log(`If ${about}: ${steps ? ['TWO OWNERS', ...steps].join('\n  ') : 'safe'}\n`);
    if (steps === undefined) process.exitCode = 1;
  }
  for (let smaller = 1; smaller <= 6; smaller++)
    for (const larger of [smaller + 1, 20]) {
      const steps = searchQuorums(QUORUM_RULE, { smaller, larger });
      console.log(
        `Quorums ${smaller} and ${larger}: ${steps ? ['TWO OWNERS', ...steps].join('\n  ') : 'safe'}`,
      );
      if (steps !== undefined) process.exitCode = 1;
    }
}

function searchAndPrint(rule: Rule, size: Size): 'safe' | 'TWO OWNERS' {
  const { seatStates, groupStates, counterexample } = search(rule, size);
  const verdict = counterexample === undefined ? 'safe' : 'TWO OWNERS';
  const states = `${digits(seatStates, 0)} states of a seat, ${digits(groupStates, 0)} combinations of sets`;
  console.log(
    `${size.nodes} nodes, quorum ${size.quorum}, leases ${size.leases.join(' and ')}: ${verdict} (${states})`,
  );
  for (const line of counterexample ?? []) console.log(`  ${line}`);
  return verdict;
}
