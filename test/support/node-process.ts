// A node in a process of its own, told what to do over IPC. One file, both ends: run as a program it is the child.

import { type ChildProcess, fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { ContactArgument } from '../../src/base/contracts/contact.js';
import { type Cluster, joinCluster } from '../../src/cluster/index.js';
import { type Contact, Disgover } from '../../src/index.js';
import { tcp } from '../../transports/tcp/index.js';
import { ws } from '../../transports/ws/index.js';
import { bundled } from './bundled.js';
import { freePort } from './free-port.js';
import { plainArbiters } from './plain-arbiters.js';

interface Settings {
  readonly type?: 'tcp' | 'ws';
  /** By default one that no other test takes after a kill, when peers still dial it or the node restarts. */
  readonly port?: number;
  readonly arbiter?: keyof typeof plainArbiters;
}

interface Calls {
  /** Starts the node; to be the first. `seeds`: contacts. */
  start(settings: Settings & { readonly seeds: readonly ContactArgument[] }): Promise<Contact>;
  register(contact: ContactArgument): Promise<Contact>;
  unregister(contact: ContactArgument): Promise<boolean>;
  ping(contact: ContactArgument): Promise<Contact | undefined>;
  find(query: { readonly id: string; readonly fresh: boolean }): Promise<Contact | undefined>;
  joinCluster(): Promise<void>;
  list(): Promise<List>;
  close(): Promise<void>;
}

/** What a member knows of its cluster. */
export interface List {
  /** By id. */
  readonly states: Readonly<Record<string, string>>;
  /** Ids of what is registered. */
  readonly registered: readonly string[];
}

type Request = {
  readonly [Name in keyof Calls]: readonly [Name, Parameters<Calls[Name]>[0] | undefined];
}[keyof Calls];
type Reply = { readonly value?: unknown; readonly code?: string };

const file = fileURLToPath(import.meta.url);

export class NodeProcess {
  readonly #child: ChildProcess;
  #contact: Contact | undefined;

  private constructor(child: ChildProcess) {
    this.#child = child;
  }

  /** A process with a running node. */
  static async start(seeds: readonly ContactArgument[] = [], settings: Settings = {}): Promise<NodeProcess> {
    const node = new NodeProcess(
      fork(await bundled(file), {
        // The plain arbiters declare no sets, and the node warns of that.
        execArgv: settings.arbiter ? ['--no-warnings'] : [],
        // Another process transforms the sources another way: their coverage cannot be added up.
        env: { ...process.env, NODE_V8_COVERAGE: '' },
      }),
    );
    const port = settings.port || (await freePort());
    node.#contact = (await node.#ask(['start', { ...settings, port, seeds }])) as Contact;
    return node;
  }

  get contact(): Contact {
    return this.#contact as Contact;
  }

  async register(contact: ContactArgument): Promise<Contact> {
    return (await this.#ask(['register', contact])) as Contact;
  }

  async unregister(contact: ContactArgument): Promise<boolean> {
    return (await this.#ask(['unregister', contact])) as boolean;
  }

  async ping(contact: ContactArgument): Promise<Contact | undefined> {
    return (await this.#ask(['ping', contact])) as Contact | undefined;
  }

  async find(id: string, { fresh = false } = {}): Promise<Contact | undefined> {
    return (await this.#ask(['find', { id, fresh }])) as Contact | undefined;
  }

  async joinCluster(): Promise<void> {
    await this.#ask(['joinCluster', undefined]);
  }

  async list(): Promise<List> {
    return (await this.#ask(['list', undefined])) as List;
  }

  /** Closes the node; the process goes on. */
  async close(): Promise<void> {
    await this.#ask(['close', undefined]);
  }

  /** The process stands still until `thaw`: its links stay open, and nothing answers. */
  freeze(): void {
    this.#child.kill('SIGSTOP');
  }

  thaw(): void {
    this.#child.kill('SIGCONT');
  }

  /** Ends the process as it stands: nobody is told. Resolves when it is gone. */
  kill(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return Promise.resolve();
    return new Promise((resolve) => {
      this.#child.once('exit', () => resolve());
      this.#child.kill('SIGKILL');
    });
  }

  /** One request at a time. */
  #ask(request: Request): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const onExit = () => reject(new Error('the process has ended'));
      this.#child.once('exit', onExit);
      this.#child.once('message', ({ value, code }: Reply) => {
        this.#child.off('exit', onExit);
        if (code === undefined) resolve(value);
        else reject(new Error(`${request[0]}: ${code}`));
      });
      this.#child.send(request);
    });
  }
}

function serve(): void {
  let node: Disgover;
  let cluster: Cluster;
  const calls: Calls = {
    async start({ seeds, type = 'tcp', port = 0, arbiter }) {
      const transport = { tcp, ws }[type]({ port });
      node = await Disgover.start({ transport, seeds, ...(arbiter && plainArbiters[arbiter]) });
      return node.contact;
    },
    register: (contact) => node.register(contact),
    unregister: (contact) => node.unregister(contact),
    ping: (contact) => node.ping(contact),
    find: ({ id, fresh }) => node.find(id, { fresh }),
    async joinCluster() {
      cluster = await joinCluster(node);
    },
    async list() {
      const states = Object.fromEntries(cluster.members().map(({ id, state }) => [id, state]));
      return { states, registered: cluster.list().map(({ id }) => id) };
    },
    close: () => node.close(),
  };
  process.on('message', async ([name, argument]: Request) => {
    let reply: Reply;
    try {
      reply = { value: await calls[name](argument as never) };
    } catch (fault) {
      reply = { code: String(fault) };
    }
    process.send?.(reply);
  });
  // The test is over, or gone.
  process.on('disconnect', () => process.exit());
}

if (process.argv[1] === file && process.send !== undefined) serve();
