// A process that kills a job when `disgover claim` is killed.
//
// No handler runs at SIGKILL, but the system closes the pipes of a killed process. So the guard reads the id of the job's
// program from a pipe, then the processes that `claim` has seen, and kills the job when that pipe closes.
//
// `claim` may be killed after it has started the program, and before it has written the id. The guard then finds the job
// by a variable in its environment, whose value is the guard's argument.

import { text } from 'node:stream/consumers';
import { JOB_VARIABLE, JobProcesses } from './job-processes.js';
import { processesWith } from './process-table.js';

// `killall node` and `pkill disgover` must spare the guard.
process.title = 'job-guard';
for (const name of ['SIGHUP', 'SIGINT', 'SIGTERM', 'SIGUSR1']) process.on(name, () => {});
process.stdout.on('error', () => {}).write('ready\n');
const [leader, ...found] = (await text(process.stdin)).split('\n');
const leaders = leader ? [Number(leader)] : processesWith(`${JOB_VARIABLE}=${process.argv[2]}`);
await Promise.all(leaders.map((pid) => new JobProcesses(pid, { found }).kill()));
