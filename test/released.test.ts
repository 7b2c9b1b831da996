// What programs, scripts and files of earlier releases rely on. Each release has made its own fixtures. The newest
// interface includes the earlier ones.

import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { Command } from 'commander';
import { Disgover, type DisgoverOptions, type Snapshot } from 'disgover';
import { loadIdentity } from 'disgover/key-file';
import { Hub, memory } from 'disgover/transports/memory';
import { readConfigFiles } from '../src/agent/config/config-file.js';
import { declaredOptions, keyNames } from '../src/agent/config/keys.js';
import { readSettings } from '../src/agent/config/settings.js';
import { makeApp } from '../src/agent/http/app.js';
import type { HttpDeps } from '../src/agent/http/deps.js';
import { startAgent } from '../src/agent/index.js';
import { faultCodes } from '../src/base/errors.js';
import { AgentClient } from '../src/client/index.js';
import { limits } from '../src/plugin.js';
import { withAgents } from './support/agents.js';
import { withDataFolder } from './support/data-folder.js';

const fixture = (name: string) => new URL(`./fixtures/released-${name}`, import.meta.url);
const readJson = (name: string) => JSON.parse(readFileSync(fixture(name), 'utf8'));
const start = (options: Partial<DisgoverOptions> = {}) =>
  Disgover.start({ transport: memory({ network: new Hub() }), ...options });

const released = readJson('0.8.0/interface.json');

describe('the released interface of nodes and commands', () => {
  for (const [entry, names] of Object.entries<string[]>(released.values)) {
    it(`keeps the exports of ${entry}`, async () => {
      expect(Object.keys(await import(entry))).to.include.members(names);
    });
  }

  it('keeps the options, methods, events and collections of a node', async () => {
    const options = Object.fromEntries(released.options.map((name: string) => [name, undefined]));
    const node = await start({ ...options, transport: memory({ network: new Hub() }) });
    try {
      for (const event of released.events) node.on(event, () => {})();
      expect(Object.getOwnPropertyNames(Disgover.prototype)).to.include.members(released.methods);
      const collections = node.snapshot().collections.map(({ name }) => name);
      expect(collections).to.include.members(released.collections);
    } finally {
      await node.close();
    }
  });

  it('keeps the fault codes', () => {
    expect(faultCodes).to.include.members(released.codes);
  });

  for (const [name, flags] of Object.entries<string[]>(released.flags)) {
    it(`keeps the flags of disgover ${name}`, async () => {
      const { define } = await import(`../src/cli/commands/${name}.js`);
      const command = new Command(name);
      define(command, {});
      expect(flagsOf(command)).to.include.members(flags);
    });
  }
});

/** Also the subcommands, and their flags behind their names. */
function flagsOf({ options, commands }: Command): string[] {
  return [
    ...options.map(({ long }) => long as string),
    ...commands.flatMap((one) => [one.name(), ...flagsOf(one).map((flag) => `${one.name()} ${flag}`)]),
  ];
}

describe('compatibility with release 0.1.0', () => {
  it('reads a key, and the nodes of a snapshot as seeds', async () => {
    const identity = await loadIdentity(fileURLToPath(fixture('0.1.0/node.key')));
    const { nodes }: Snapshot = readJson('0.1.0/snapshot.json');
    const node = await start({ identity, seeds: nodes, logger: silent });
    const { seeds } = node.bootstrap.explain();
    await node.close();
    expect([node.id, seeds.length]).to.deep.equal([identity.id, nodes.length]);
  });
});

describe('the released interface of agents and limits', () => {
  const { keys, clientMethods, metrics, limits: limitNames } = released;
  const routes = [...released.routes, ...readJson('0.2.0/routes.json')];

  it("keeps the keys of the agent's configuration, and the methods of its client", () => {
    expect(keyNames).to.include.members(keys);
    expect(Object.getOwnPropertyNames(AgentClient.prototype)).to.include.members(clientMethods);
  });

  it('keeps the keys of the limits', () => {
    expect(limits).to.include.keys(limitNames);
  });

  it('keeps the routes of the agent', async () => {
    const transport = memory({ network: new Hub() });
    const agent = await startAgent({ node: { transport }, http: { host: '127.0.0.1', port: 0 } });
    try {
      const app = makeApp(Object.create(agent) as HttpDeps);
      // Each parameter gets a value: `:id` becomes `id`, and `:state{pass|warn}` becomes `pass`.
      const lost = routes.filter((route: string) => {
        const [method = '', path = ''] = route.replace(/:\w+\{(\w+).*?\}|:(\w+)/g, '$1$2').split(' ');
        return app.patternOf(method, path) === undefined;
      });
      expect(lost).to.deep.equal([]);
    } finally {
      await agent.close();
    }
  });

  it('keeps the names and types of the metrics', () =>
    withAgents(1, {}, async ([agent]) => {
      const text = await (await fetch(`${agent.http}/metrics`)).text();
      // Only Linux counts the open descriptors.
      const expected = metrics.filter((metric: string) => !metric.startsWith('process_open_fds'));
      expect(text.match(/(?<=^# TYPE ).+/gm)).to.include.members(expected);
    }));
});

const examples = {
  '0.7.0': { nodeOptions: { heldBytes: 67_108_864 }, laterKeys: ['max_lease', 'max_sessions'] },
  '0.8.0': { nodeOptions: { maxLeaseMs: 10_000, maxSessions: 4_096 }, laterKeys: [] },
};

for (const [release, { nodeOptions, laterKeys }] of Object.entries(examples))
  describe(`an agent that was set up for release ${release}`, () => {
    it('reads the example configuration with every key turned on', () =>
      withDataFolder(async (path) => {
        writeFileSync(
          path,
          readFileSync(fixture(`${release}/example.toml`), 'utf8').replace(/^#(?=\w)/gm, ''),
        );
        const { files } = await readConfigFiles({ file: { path, name: '--config' } });
        const { problems, written, settings } = readSettings({ files, environment: {}, flags: {} });
        expect(problems).to.deep.equal([]);
        expect([...written.keys(), ...laterKeys]).to.have.members(released.keys);
        expect(declaredOptions('node', settings)).to.include(nodeOptions);
      }));
  });

const silent = { debug() {}, info() {}, warn() {}, error() {} };
