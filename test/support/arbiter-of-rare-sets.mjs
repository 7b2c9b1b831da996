// An arbiter whose sets the checker cannot guess.

import { vectorClock } from 'disgover/arbiters/vector-clock';
import { withSets } from 'disgover/plugin';

export const arbiter = withSets(vectorClock().arbiter, ({ name }) => name === 'rare');
