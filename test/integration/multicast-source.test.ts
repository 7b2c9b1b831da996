// @slow

import { expect } from 'chai';
import { MulticastProcess } from '../support/multicast-process.js';
import { Namespaces } from '../support/namespaces.js';
import { needs } from '../support/needs.js';
import { sized } from '../support/size.js';

const NAMES = sized(['a', 'b', 'c'], ['a', 'b', 'c', 'd', 'e']);

describe('multicast sources on one network segment', () => {
  let hosts: Namespaces;
  let nodes: MulticastProcess[] = [];

  before(function () {
    needs(this, 'ip', 'namespaces');
    hosts = new Namespaces(NAMES.length);
  });
  after(() => hosts?.remove());
  afterEach(async () => {
    await Promise.all(nodes.map((node) => node.stop()));
    nodes = [];
  });

  const start = async (url: string, groupOf: (name: string) => string) => {
    nodes = await Promise.all(hosts.names.map((host) => MulticastProcess.spawn(host)));
    for (const [i, node] of nodes.entries()) {
      const name = NAMES[i] ?? '';
      node.start({ url, name, group: groupOf(name), host: `10.77.0.${i + 1}`, secret: 'x' });
    }
  };
  const others = (name: string | undefined, all: readonly string[] = NAMES) =>
    all.filter((one) => one !== name);

  for (const [family, url] of [
    ['IPv4', 'multicast://239.255.67.42:6742'],
    ['IPv6', 'multicast://[ff02::67:42]:6742'],
    ['broadcast', 'multicast://255.255.255.255:6742'],
  ] as const) {
    it(`find each other with no seed, and see a goodbye: ${family}`, async () => {
      await start(url, () => 'red');
      await Promise.all(nodes.map((node, i) => node.hears(...others(NAMES[i]))));
      const [first, ...left] = nodes as [MulticastProcess, ...MulticastProcess[]];
      const seen = Promise.all(left.map((node, i) => node.hears(...others(NAMES[i + 1], NAMES.slice(1)))));
      await Promise.all([first.stop(), seen]);
      nodes = left;
    });
  }

  it('discover only the nodes of their own group', async () => {
    const groupOf = (name: string) => (name < 'c' ? 'red' : 'blue');
    await start('multicast://239.255.67.42:6742?intervalMs=200', groupOf);
    const wanted = NAMES.map((name) => others(name).filter((other) => groupOf(other) === groupOf(name)));
    const allHear = () => Promise.all(nodes.map((node, i) => node.hears(...(wanted[i] ?? []))));
    await allHear();
    // Some ten announcements of each.
    await new Promise((resolve) => setTimeout(resolve, 2_000));
    expect(nodes.map(({ everHeard }) => everHeard)).to.deep.equal(wanted);
    // A process that stalls for three intervals expires at the others, until its next announcement.
    await allHear();
  });

  it('discover each other again after the address of an interface changes', async () => {
    await start('multicast://239.255.67.42:6742', () => 'red');
    await Promise.all(nodes.map((node, i) => node.hears(...others(NAMES[i]))));
    const [moved, ...left] = nodes as [MulticastProcess, ...MulticastProcess[]];
    await moved.stop();
    await Promise.all(left.map((node, i) => node.hears(...others(NAMES[i + 1], NAMES.slice(1)))));
    const host = hosts.names[0] as string;
    const again = await MulticastProcess.spawn(host);
    nodes = [again, ...left];
    // Alone in another network; then it moves to where the others are.
    hosts.move(host, '10.77.0.1/24', '10.78.0.1/24');
    again.start({
      url: 'multicast://239.255.67.42:6742',
      name: 'a',
      group: 'red',
      host: '10.77.0.1',
      secret: 'x',
    });
    await new Promise((resolve) => setTimeout(resolve, 1_000));
    expect(again.names).to.equal('');
    hosts.move(host, '10.78.0.1/24', '10.77.0.1/24');
    await again.hears(...others('a'));
    await Promise.all(left.map((node, i) => node.hears(...others(NAMES[i + 1]))));
  });
});
