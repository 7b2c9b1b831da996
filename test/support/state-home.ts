// An agent without --data keeps its state in the user's home, by its port. Tests must not meet the state of
// earlier runs there, nor leave their own.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const folder = mkdtempSync(join(tmpdir(), 'disgover-state-'));
process.env.XDG_STATE_HOME = folder;
process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
