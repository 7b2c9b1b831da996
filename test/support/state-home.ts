// An agent without --data keeps its state in the user's home, and takes over that of a stopped agent. Tests must not meet the
// state of earlier runs or tests there, nor leave their own.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const folder = mkdtempSync(join(tmpdir(), 'disgover-state-'));
let count = 0;
const useNewHome = () => {
  process.env.XDG_STATE_HOME = join(folder, String(count++));
};
useNewHome();
process.once('exit', () => rmSync(folder, { recursive: true, force: true }));

export const mochaHooks = { afterEach: useNewHome };
