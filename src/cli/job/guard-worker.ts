// A process that kills a job when `disgover claim` is killed.
//
// No handler runs at SIGKILL, but the system closes the pipes of a killed process. So the guard reads the id of the job's
// program from a pipe, then the processes that `claim` has seen, and kills the job when that pipe closes.

import { text } from 'node:stream/consumers';
import { JobProcesses } from './job-processes.js';

// `killall node` and `pkill disgover` must spare the guard.
process.title = 'job-guard';
for (const name of ['SIGHUP', 'SIGINT', 'SIGTERM', 'SIGUSR1']) process.on(name, () => {});
process.stdout.on('error', () => {}).write('ready\n');
const [leader, ...found] = (await text(process.stdin)).split('\n');
if (Number(leader) > 0) await new JobProcesses(Number(leader), { found }).kill();
