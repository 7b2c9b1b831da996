// Commands for tests that check what a command does, and not its process. `npm test` calls them in the
// process of the test, which saves a start of Node.js for each. The full size starts processes.

import pc from 'picocolors';
import { failureOf, Interrupted, type Report } from '../../src/cli/failure.js';
import { jsonText, Output, printable } from '../../src/cli/output.js';
import { makeProgram } from '../../src/cli/program.js';
import { type Ended, endAll as endProcesses, run, startNode } from './command.js';
import { sized } from './size.js';

/** Collects what `Output` would write to two pipes. */
class PipedOutput extends Output {
  override readonly colors = pc.createColors(false);
  stdout = '';
  stderr = '';
  onLine = (_text: string) => {};

  override fitted(row: string): string {
    return row;
  }

  override line(text = ''): void {
    this.stdout += `${text}\n`;
    this.onLine(text);
  }

  override notice(text: string): void {
    if (!this.isJson) this.stderr += `${printable(text)}\n`;
  }

  override failure(report: Report, lines: readonly string[]): void {
    for (const line of this.isJson ? [jsonText(report)] : lines) this.stderr += `${printable(line)}\n`;
  }
}

const running = new Map<AbortController, Promise<Ended>>();

function call(args: readonly string[], onLine?: (text: string) => void): Promise<Ended> {
  const output = new PipedOutput({ isJson: args.includes('--json') });
  if (onLine) output.onLine = onLine;
  const controller = new AbortController();
  const ended = makeProgram({ output, interruption: controller.signal })
    .parseAsync(args, { from: 'user' })
    .then(
      () => 0,
      (error) => {
        const { exitCode, report, lines } = failureOf(error);
        if (report) output.failure(report, lines ?? [report.message]);
        return exitCode;
      },
    )
    .then((code) => {
      running.delete(controller);
      return { code, stdout: output.stdout, stderr: output.stderr };
    });
  running.set(controller, ended);
  return ended;
}

export interface StartedNode {
  readonly id: string;
  /** The value for `--seed`. */
  readonly address: string;
}

function callNode(...args: readonly string[]): Promise<StartedNode> {
  return new Promise((resolve, reject) => {
    call(['node', '--json', ...args], (text) => {
      const { id, listen } = JSON.parse(text);
      resolve({ id, address: listen });
    }).then((ended) => reject(new Error(`the node has ended: ${JSON.stringify(ended)}`)), reject);
  });
}

/** As `run`. Use `run` for the help, the usage line, variables and arbiters from files. */
export const runQuickly: typeof run = sized((...args) => call(args), run);

/** As `startNode`, for a node that gets no signal. */
export const startNodeQuickly: typeof callNode = sized(callNode, startNode);

/** Ends these commands and all processes. */
export async function endAll(): Promise<void> {
  for (const controller of running.keys()) controller.abort(new Interrupted('SIGTERM'));
  await Promise.all([...running.values(), endProcesses()]);
}
