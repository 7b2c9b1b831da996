// The bench's end of a process that runs `program.ts`.

import { fileURLToPath, pathToFileURL } from 'node:url';
import type { Contact } from '../../src/index.js';
import { bundled } from '../../test/support/bundled.js';
import { Child, CROWDED } from '../../test/support/processes/child.js';
import type { Side } from '../../test/support/processes/firewall.js';
import type { Calls } from './program.js';

const CALL_MS = 300_000;
const root = fileURLToPath(new URL('../..', import.meta.url));

export class HostProcess {
  readonly child: Child;
  readonly #host: string;
  /** Set by `start`. */
  contact!: Contact;

  private constructor(child: Child, host: string) {
    this.child = child;
    this.#host = host;
  }

  /** Resolves to a process that has loaded the package. `side`: how a firewall knows it. */
  static async spawn(side?: Side): Promise<HostProcess> {
    // Dozens of processes that compile their sources would starve the nodes that already run.
    const program = await bundled(fileURLToPath(new URL('program.ts', import.meta.url)));
    const host = new HostProcess(
      new Child(pathToFileURL(program), [], side?.gid, CROWDED),
      side?.host ?? '127.0.0.1',
    );
    await host.call('load', { folder: root });
    return host;
  }

  async start(seeds: readonly HostProcess[], quorum?: number): Promise<void> {
    this.contact = await this.call('start', {
      host: this.#host,
      seeds: seeds.map(({ contact }) => contact),
      quorum,
    });
  }

  call<Name extends keyof Calls>(call: Name, given: Parameters<Calls[Name]>[0]) {
    return this.child.ask<Awaited<ReturnType<Calls[Name]>>>({ call, given }, CALL_MS);
  }

  /** Closes the node and ends the process. Resolves to the milliseconds that `close()` took. */
  async close(): Promise<number> {
    const ms = await this.call('close', undefined);
    this.child.end();
    return ms;
  }
}
