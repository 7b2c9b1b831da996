// What a node of a history takes from the package. A bench gives some nodes that of an earlier release.

import { compose } from '../../../arbiters/compose.js';
import { gSet } from '../../../arbiters/g-set.js';
import { lastWriteWins } from '../../../arbiters/last-write-wins.js';
import { signed } from '../../../arbiters/signed.js';
import { union } from '../../../arbiters/union.js';
import { vectorClock } from '../../../arbiters/vector-clock.js';
import { joinCluster } from '../../../src/cluster/index.js';
import { Disgover, Identity } from '../../../src/index.js';
import { withSets } from '../../../src/plugin.js';
import { memory } from '../../../transports/memory/index.js';

export const current = {
  Disgover,
  Identity,
  joinCluster,
  memory,
  compose,
  gSet,
  lastWriteWins,
  signed,
  union,
  vectorClock,
  withSets,
};

export type Build = typeof current;
