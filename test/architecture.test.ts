import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';

const root = fileURLToPath(new URL('..', import.meta.url));
const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
const dependencies = { ...manifest.dependencies, ...manifest.optionalDependencies };

interface Import {
  readonly specifier: string;
  /** Erased by the compiler: no arrow at run time. */
  readonly isType: boolean;
}

interface Arrow {
  readonly from: string;
  /** A path of this repository, `node:…`, or the name of a package. */
  readonly to: string;
  readonly isType: boolean;
}

/** Comments go, strings stay: a comment may quote an import, and a string may hold what looks like a comment. */
const commentOrString =
  /\/\*[\s\S]*?\*\/|\/\/[^\n]*|('(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`(?:\\.|[^`\\])*`)/g;
const statement =
  /^\s*(?:import|export)\s+(type\s+(?!from\b))?(?:(?:[\w$]+\s*,\s*)?(?:[\w$]+|\*(?:\s*as\s+[\w$]+)?|\{[^}]*\})\s*from\s*)?(['"])([^'"\n]+)\2/gm;
const expression = /\bimport\(\s*(['"])([^'"\n]+)\1/g;

function importsOf(source: string): Import[] {
  const code = source.replace(commentOrString, (_match, text = '') => text);
  return [
    ...Array.from(code.matchAll(statement), ([, type, , to = '']) => ({ specifier: to, isType: !!type })),
    ...Array.from(code.matchAll(expression), ([, , to = '']) => ({ specifier: to, isType: false })),
  ];
}

function targetOf(from: string, specifier: string): string {
  if (specifier === '#platform') return 'src/base/platform/platform.ts';
  if (specifier.startsWith('.')) return posix.join(posix.dirname(from), specifier).replace(/\.js$/, '.ts');
  if (specifier.startsWith('node:')) return specifier;
  return specifier.split('/', specifier.startsWith('@') ? 2 : 1).join('/');
}

const files = ['src', 'transports', 'arbiters'].filter((folder) => existsSync(join(root, folder)));
const sources = files
  .flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((name) =>
      posix.join(folder, name.replaceAll('\\', '/')),
    ),
  )
  .filter((file) => file.endsWith('.ts'))
  .map((from) => ({ from, text: readFileSync(join(root, from), 'utf8') }));
const arrows: Arrow[] = sources.flatMap(({ from, text }) =>
  importsOf(text).map(({ specifier, isType }) => ({
    from,
    to: targetOf(from, specifier),
    isType,
  })),
);

/** A place is a file, or a folder with its slash. */
const isIn = (path: string, ...places: string[]) =>
  places.some((place) => path === place || (place.endsWith('/') && path.startsWith(place)));
const isOurs = (path: string) => isIn(path, 'src/', 'transports/', 'arbiters/');
const isPackage = (path: string) => !isOurs(path) && !path.startsWith('node:');

/** Of this repository, files in `from` import only each other and files in `allowed`. */
const only =
  (from: string[], ...allowed: string[]) =>
  (arrow: Arrow) =>
    isIn(arrow.from, ...from) && isOurs(arrow.to) && !isIn(arrow.to, ...from, ...allowed);

/** Only `places` import what `to` names. */
const reserved =
  (to: string[], ...places: string[]) =>
  (arrow: Arrow) =>
    isIn(arrow.to, ...to) && !isIn(arrow.from, ...places);

/** Sources of seeds that stand on sockets: entry points of their own, which the core does not know. */
const nodeOnlySources = [
  'src/sources/dns/',
  'src/sources/file/',
  'src/sources/http/',
  'src/sources/kubernetes/',
  'src/sources/multicast/',
  'src/sources/registry/',
  'src/sources/serf/',
];

const base = [
  'src/base/contracts/',
  'src/base/platform/',
  'src/base/errors.ts',
  'src/base/limits.ts',
  'src/base/microtask.ts',
];

/** From the bottom up. */
const layers =
  'base io net dht node index plugin sources cluster client control resolve actors testing agent cli'.split(
    ' ',
  );
const layerOf = (path: string) => layers.indexOf(/^src\/([\w-]+)/.exec(path)?.[1] ?? '');

/** Each rule has a sample arrow that must offend it, so that a rule which no longer catches anything fails. */
const rules: Record<string, [offender: string, offends: (arrow: Arrow) => boolean]> = {
  'each file of src is in a layer, and imports nothing of a higher one': [
    'src/net/rpc/client.ts → src/dht/peers.ts',
    ({ from, to }) => isIn(from, 'src/') && layerOf(to) > layerOf(from),
  ],
  'only the agent and the command line choose transports and arbiters': [
    'src/node/disgover.ts → transports/tcp/index.ts',
    ({ from, to }) =>
      isIn(from, 'src/') &&
      !isIn(from, 'src/agent/', 'src/cli/') &&
      isIn(to, 'transports/', 'arbiters/') &&
      // Whole nodes on the simulated network, which one transport speaks.
      !(isIn(from, 'src/testing/scenario/') && isIn(to, 'transports/memory/')),
  ],
  // What transports over the sockets of Node share stands in a folder beside them; what they share with sources of seeds, in src/io/sockets.
  'a plugin imports src/plugin.ts and its own folder': [
    'transports/tcp/framing.ts → src/base/limits.ts',
    ({ from, to }) => {
      const ownFolder = /^(?:transports\/[^/]+|arbiters)\//.exec(from)?.[0];
      const isSocket =
        (isIn(from, 'transports/tcp/', 'transports/ws/') && isIn(to, 'transports/sockets/')) ||
        (isIn(from, 'transports/sockets/') && isIn(to, 'src/io/sockets/'));
      return ownFolder !== undefined && isOurs(to) && !isIn(to, 'src/plugin.ts', ownFolder) && !isSocket;
    },
  ],
  'a node without a cluster loads nothing of it': [
    'src/node/engine.ts → src/cluster/gossip/exchange.ts',
    reserved(
      ['src/cluster/'],
      ...['src/cluster/', 'src/control/', 'src/agent/', 'src/cli/', 'src/client/', 'src/resolve/'],
    ),
  ],
  'the resolver knows nodes, clusters and clients by their types': [
    'src/resolve/sources.ts → src/client/agent-client.ts',
    (arrow) =>
      !arrow.isType &&
      only(
        ['src/resolve/'],
        ...base,
        ...[
          'src/base/address/',
          'src/base/id/',
          'src/base/runtime/',
          'src/base/call-options.ts',
          'src/base/option-names.ts',
        ],
      )(arrow),
  ],
  'actors use only the public calls of a node': [
    'src/actors/locator.ts → src/dht/lookup/find.ts',
    (arrow) => !arrow.isType && only(['src/actors/'], 'src/base/', 'src/io/sockets/')(arrow),
  ],
  'the client of an agent rests on errors, ids and signals, and knows the engine by its types': [
    'src/client/agent-client.ts → src/cluster/list/changes.ts',
    (arrow) =>
      !arrow.isType && only(['src/client/'], ...base, 'src/base/id/', 'src/base/runtime/abort.ts')(arrow),
  ],
  'a node and a cluster without a control plane load nothing of it': [
    'src/cluster/join-cluster.ts → src/control/log/control-log.ts',
    (arrow) =>
      reserved(['src/control/'], 'src/control/', 'src/agent/', 'src/cli/')(arrow) &&
      // The suite of its back ends knows their types and ceilings.
      !(isIn(arrow.from, 'src/testing/') && (arrow.isType || arrow.to === 'src/control/limits.ts')),
  ],
  'the log of the control plane rests on the contract of its back ends': [
    'src/control/log/control-log.ts → src/control/backends/sqlite.ts',
    (arrow) =>
      !(arrow.isType && arrow.to === 'src/control/backends/backend.ts') &&
      only(
        ['src/control/log/'],
        ...base,
        'src/control/limits.ts',
        'src/base/id/',
        'src/base/runtime/',
        'src/base/option-names.ts',
      )(arrow),
  ],
  'a cluster reaches its node by the contract of extensions': [
    'src/cluster/gossip/exchange.ts → src/dht/routing/routing.ts',
    (arrow) =>
      !(arrow.isType && arrow.to === 'src/node/disgover.ts') &&
      only(
        ['src/cluster/'],
        ...base,
        'src/base/id/',
        'src/base/runtime/',
        'src/base/wire/',
        'src/base/call-options.ts',
        'src/base/option-names.ts',
      )(arrow),
  ],
  'members and the directory of a cluster do not know each other, nor the exchange between them': [
    'src/cluster/members/members.ts → src/cluster/wire/codec.ts',
    (arrow) =>
      ['src/cluster/members/', 'src/cluster/directory/'].some(
        (part) => isIn(arrow.from, part) && isIn(arrow.to, 'src/cluster/') && !isIn(arrow.to, part),
      ),
  ],
  'only parts that are built on a node import its class': [
    'src/net/rpc/client.ts → src/node/disgover.ts',
    reserved(
      ['src/node/disgover.ts'],
      'src/index.ts',
      'src/testing/',
      'src/actors/',
      'src/cluster/',
      'src/agent/',
      'src/cli/',
    ),
  ],
  'only the engine connects its parts': [
    'src/dht/lookup/find.ts → src/node/dispatcher.ts',
    reserved(['src/node/inbound.ts', 'src/node/dispatcher.ts'], 'src/node/engine.ts'),
  ],
  'contacts and the routing table do not know the parts that use them': [
    'src/dht/contacts/contacts.ts → src/dht/lookup/find.ts',
    only(
      ['src/dht/contacts/', 'src/dht/routing/'],
      ...base,
      'src/base/arbiter/',
      'src/base/id/',
      'src/base/runtime/',
      'src/base/wire/',
      'src/net/session/',
    ),
  ],
  'sessions and requests do not know what the node does with them': [
    'src/net/rpc/receive.ts → src/dht/contacts/contacts.ts',
    only(
      ['src/net/session/', 'src/net/rpc/', 'src/net/extensions.ts'],
      ...base,
      'src/base/address/',
      'src/base/id/',
      'src/base/identity/',
      'src/base/runtime/',
      'src/base/wire/',
    ),
  ],
  'sources of seeds for Node are chosen by the application, the agent and the command line': [
    'src/dht/bootstrap/join.ts → src/sources/dns/index.ts',
    ({ from, to }) =>
      isIn(to, ...nodeOnlySources) &&
      !isIn(from, 'src/agent/', 'src/cli/', 'src/sources/source-of-url.ts', ...nodeOnlySources),
  ],
  'nothing inside imports the entry point of applications': [
    'src/testing/index.ts → src/index.ts',
    reserved(['src/index.ts'], 'src/agent/', 'src/cli/'),
  ],
  // The branded id is a type of src/base/id, where its checks live; a contact cannot be described without it.
  'contracts are types, and import the types of contracts, ids, keys and codes': [
    'src/base/contracts/contact.ts → src/base/id/contact-id.ts',
    ({ from, to, isType }) =>
      isIn(from, 'src/base/contracts/') &&
      !(
        isType &&
        isIn(
          to,
          'src/base/contracts/',
          'src/base/id/contact-id.ts',
          'src/base/identity/identity.ts',
          'src/base/errors.ts',
        )
      ),
  ],
  'the platform pair imports nothing': [
    'src/base/platform/platform.ts → src/base/errors.ts',
    only(['src/base/platform/']),
  ],
  'ids rest on contracts, errors and limits': [
    'src/base/id/key.ts → src/base/wire/messages.ts',
    only(['src/base/id/'], ...base),
  ],
  'links of plugins rest on contracts, errors and limits': [
    'src/base/links/message-link.ts → src/net/session/session.ts',
    only(['src/base/links/'], ...base),
  ],
  'addresses rest on contracts, errors and limits': [
    'src/base/address/host.ts → src/base/id/bytes.ts',
    only(['src/base/address/'], ...base),
  ],
  'runtimes rest on contracts, errors, limits and ids': [
    'src/base/runtime/deadline.ts → src/net/rpc/client.ts',
    only(['src/base/runtime/'], ...base, 'src/base/id/'),
  ],
  'readers of files rest on errors, and on the places of JSON faults': [
    'src/io/files/pem.ts → src/io/key-file.ts',
    only(['src/io/files/'], ...base, 'src/base/wire/syntax-errors.ts'),
  ],
  'keys rest on contracts, errors, limits, ids, the runtime and the readers of files': [
    'src/base/identity/identity.ts → src/base/wire/json.ts',
    only(['src/base/identity/'], ...base, 'src/base/id/', 'src/base/runtime/', 'src/io/files/'),
  ],
  'sockets are for transports, sources of seeds, actors and the agent, and rest on addresses and the runtime':
    [
      'src/node/engine.ts → src/io/sockets/connect-any.ts',
      (arrow) =>
        reserved(
          ['src/io/sockets/'],
          'src/io/sockets/',
          'src/actors/',
          'src/agent/',
          'transports/sockets/',
          ...nodeOnlySources,
        )(arrow) || only(['src/io/sockets/'], ...base, 'src/base/address/', 'src/base/runtime/')(arrow),
    ],
  'the wire rests on contracts, errors, limits and ids': [
    'src/base/wire/decode.ts → src/net/session/proof.ts',
    only(['src/base/wire/'], ...base, 'src/base/id/'),
  ],
  'the state machine of a lookup knows ids, contracts, wire and limits': [
    'src/dht/lookup/lookup.ts → src/base/runtime/deadline.ts',
    only(
      [
        'src/dht/lookup/lookup.ts',
        'src/dht/lookup/lookup-peer.ts',
        'src/dht/lookup/holders.ts',
        'src/dht/lookup/closest-quota.ts',
      ],
      'src/base/contracts/',
      'src/base/limits.ts',
      'src/base/id/',
      'src/base/wire/',
    ),
  ],
  'node: stays where no browser comes': [
    'transports/memory/index.ts → node:events',
    ({ from, to }) =>
      to.startsWith('node:') &&
      !isIn(
        from,
        'transports/tcp/',
        'transports/ws/',
        'transports/sockets/',
        'src/cli/',
        'src/agent/',
        'src/actors/',
        'src/control/backends/',
        'src/io/sockets/',
        ...nodeOnlySources,
        'src/resolve/connect.ts',
        'src/resolve/connected.ts',
        'src/resolve/http-agent.ts',
        'src/resolve/http-agent-types.ts',
        'src/resolve/http.ts',
        'src/resolve/pool.ts',
        'src/io/files/read-file.ts',
        'src/io/files/read-secret-file.ts',
        'src/io/files/sync-folder.ts',
        'src/io/key-file.ts',
        'src/base/platform/',
      ),
  ],
  'the WebSocket links of browsers import nothing of Node': [
    'transports/ws/ws-transport.browser.ts → ws',
    ({ from, to, isType }) =>
      /^transports\/ws\/(?:.+\.browser|url|closing)\.ts$/.test(from) &&
      !isType &&
      !/^(?:src\/plugin|transports\/ws\/(?:.+\.browser|url|closing))\.ts$/.test(to),
  ],
  // Bundled packages are not installed: two for Node.js, and all that the files for browsers need.
  'packages are dependencies': [
    'src/node/disgover.ts → mocha',
    ({ from, to }) =>
      isPackage(to) &&
      !Object.hasOwn(dependencies, to) &&
      !['k-bucket', 'multiformats'].includes(to) &&
      !from.endsWith('.browser.ts'),
  ],
  'lru-cache is for maps that say their bound': [
    'src/base/wire/contact-codec.ts → lru-cache',
    reserved(
      ['lru-cache'],
      'arbiters/lib/recent.ts',
      'src/agent/http/interop/consul/answer-cache.ts',
      'src/dht/contacts/',
      'src/dht/routing/',
      'src/net/session/',
      'src/dht/lookup/single-flight.ts',
    ),
  ],
  'SQLite is for what an agent keeps, and for the log of the control plane': [
    'src/agent/agent.ts → libsql',
    reserved(['libsql'], 'src/agent/store/', 'src/control/backends/'),
  ],
  'words, colours and logs are for the command line': [
    'src/agent/agent.ts → commander',
    reserved(['commander', 'picocolors', 'pino'], 'src/cli/'),
  ],
};

/** The arrows of circles. Files that import nothing, or that nothing imports, are removed until none is left. */
function cyclic(all: readonly Arrow[]): readonly Arrow[] {
  const rest = all.filter(
    ({ from, to }) => all.some((arrow) => arrow.from === to) && all.some((arrow) => arrow.to === from),
  );
  return rest.length === all.length ? rest : cyclic(rest);
}

const shown = (offending: readonly Arrow[]) => offending.map(({ from, to }) => `${from} → ${to}`);

describe('the import graph', () => {
  for (const [rule, [offender, offends]] of Object.entries(rules)) {
    it(rule, () => {
      const [from = '', to = ''] = offender.split(' → ');
      expect(offends({ from, to, isType: false }), offender).to.equal(true);
      expect(shown(arrows.filter(offends))).to.deep.equal([]);
    });
  }

  it('has no cycle, not even of types', () => {
    const arrow = (from: string, to: string): Arrow => ({ from, to, isType: false });
    const sample = [arrow('a', 'b'), arrow('b', 'c'), arrow('c', 'b'), arrow('c', 'd')];
    expect(shown(cyclic(sample))).to.deep.equal(['b → c', 'c → b']);
    expect(shown(cyclic(arrows.filter(({ to }) => isOurs(to))))).to.deep.equal([]);
  });

  it('is read from every form of import, and from no comment', () => {
    const source = `
      import './a.js';
      import b, { type B } from './b.js';
      import * as c from "./c.js";
      import type { D } from './d.js';
      import type E from './e.js';
      export {
        f,
      } from './f.js';
      export * from './g.js';
      export type { H } from './h.js';
      const i = await import('./i.js'); // import './not.js'
      /* import './not.js'; */
      const text = '// import';
      import type from './type.js';
      export * as k from './k.js';
      export const from = './not.js';
    `;
    const found = importsOf(source).map(({ specifier, isType }) => `${specifier}${isType ? ' type' : ''}`);
    expect(found.join(', ')).to.equal(
      './a.js, ./b.js, ./c.js, ./d.js type, ./e.js type, ./f.js, ./g.js, ./h.js type, ./type.js, ./k.js, ./i.js',
    );
  });
});

describe('the known contacts', () => {
  const write =
    /(?<![#\w])(?:registrations|held|cache|tombstones|deadHosts)\.(?:add|clear|delete|drop|forget|missed|onAnnounced|restore|set)\w*\(/;

  it('are changed only by `Contacts` and its parts', () => {
    const writers = sources
      .filter(({ from, text }) => isIn(from, 'src/dht/', 'src/net/', 'src/node/') && write.test(text))
      .map(({ from }) => from);
    expect(writers).to.include('src/dht/contacts/contacts.ts');
    expect(writers.filter((from) => !isIn(from, 'src/dht/contacts/'))).to.deep.equal([]);
  });
});

describe('ARCHITECTURE.md', () => {
  it('names only files that exist', () => {
    const paths = [...files, 'test', 'tools'].flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true }).map((name) => `/${folder}/${name}`),
    );
    const named = readFileSync(join(root, 'docs/ARCHITECTURE.md'), 'utf8').match(/[\w/.-]+\.ts\b/g) ?? [];
    expect(named).not.to.deep.equal([]);
    expect(named.filter((name) => !paths.some((path) => path.endsWith(`/${name}`)))).to.deep.equal([]);
  });
});
