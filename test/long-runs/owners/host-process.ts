// A run's end of a process that runs `program.ts`.

import { fileURLToPath, pathToFileURL } from 'node:url';
import type { Contact } from '../../../src/index.js';
import { bundled } from '../../support/bundled.js';
import { type Child, CROWDED } from '../../support/processes/child.js';
import type { ProcessGroup } from '../../support/processes/process-group.js';
import type { Calls } from './program.js';

const root = fileURLToPath(new URL('../../..', import.meta.url));

export class HostProcess {
  readonly child: Child<Calls>;
  readonly #group: ProcessGroup;
  readonly host: string;
  /** Set by `start`. */
  contact!: Contact;

  private constructor(group: ProcessGroup, child: Child<Calls>, host: string) {
    this.#group = group;
    this.child = child;
    this.host = host;
  }

  /** Resolves to a process that has loaded the package. */
  static async load(group: ProcessGroup, host = '127.0.0.1'): Promise<HostProcess> {
    // Dozens of processes that compile their sources would starve the nodes that already run.
    const program = await bundled(fileURLToPath(new URL('program.ts', import.meta.url)));
    const child = group.start<Calls>(pathToFileURL(program), { host, nodeFlags: CROWDED });
    await child.call('load', { folder: root });
    return new HostProcess(group, child, host);
  }

  async start(seeds: readonly HostProcess[], quorum?: number): Promise<void> {
    this.contact = await this.child.call('start', {
      host: this.host,
      seeds: seeds.map(({ contact }) => contact),
      quorum,
    });
  }

  /** Closes the node and ends the process. Resolves to the milliseconds that `close()` took. */
  async close(): Promise<number> {
    const ms = await this.child.call('close');
    void this.#group.kill(this.child);
    return ms;
  }
}
