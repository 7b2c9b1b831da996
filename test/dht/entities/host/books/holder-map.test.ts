import { expect } from 'chai';
import { closestOf } from '../../../../../src/base/id/closest-list.ts';
import { prefixOf } from '../../../../../src/base/id/prefix.ts';
import { limits } from '../../../../../src/base/limits.ts';
import { EncodedContact } from '../../../../../src/base/wire/contact-codec.ts';
import { HolderMap, visitClosest } from '../../../../../src/dht/entities/host/books/holder-map.ts';
import { VirtualRuntime } from '../../../../../src/testing/virtual-runtime.ts';
import { encodedNodeOf } from '../../../../support/contacts.ts';
import { keyOfName } from '../../../../support/ids.ts';

const K = 20;
const nodesOf = (count: number) => Array.from({ length: count }, (_, i) => encodedNodeOf(`node-${i}`));
const targets = Array.from({ length: 200 }, (_, i) => ({ prefix: prefixOf(keyOfName(`name-${i}`)) }));

function mapOf(nodes: readonly EncodedContact[]) {
  const runtime = new VirtualRuntime();
  const failed = new Set<EncodedContact>();
  const map = new HolderMap({
    options: { runtime, k: K, replicas: K },
    self: { contact: encodedNodeOf('own'), transportNames: new Set(['memory']) },
    routing: { has: () => false, contacts: () => [] },
    lookupRunner: { isEligible: (node: EncodedContact) => !failed.has(node) } as never,
  });
  map.learn(nodes);
  const known = () => map.byTransport.flat().map(({ node }) => node);
  return { map, runtime, failed, known };
}

describe('HolderMap', () => {
  it('names the nodes in the order of their distance from a key', () => {
    const nodes = nodesOf(300);
    const [sorted = []] = mapOf(nodes).map.byTransport;
    for (const key of ['a', 'b', 'c'].map(keyOfName)) {
      const visited: EncodedContact[] = [];
      visitClosest(sorted, prefixOf(key), ({ node }) => visited.push(node) === 50);
      expect(visited).to.deep.equal(closestOf(key, nodes, 50));
    }
  });

  it('leaves out its own node', () => expect(mapOf([encodedNodeOf('own')]).known()).to.deep.equal([]));

  it('has one region while one response can name all nodes, and more in a larger group', () => {
    expect(mapOf(nodesOf(K - 1)).map.byRegion(targets).size).to.equal(1);
    expect(mapOf(nodesOf(10 * K)).map.byRegion(targets).size).to.be.within(11, 20);
  });

  it('needs a new lookup for a region that has split, and for all before the next republish', async () => {
    const { map, runtime } = mapOf(nodesOf(5));
    const areSurveyed = () => [...map.byRegion(targets).keys()].every((region) => map.isSurveyed(region));
    map.onSurveyed(0);
    expect(areSurveyed()).to.equal(true);
    map.learn(nodesOf(2 * K));
    expect(areSurveyed()).to.equal(false);
    for (const { prefix } of targets) map.onSurveyed(prefix);
    expect(areSurveyed()).to.equal(true);
    await runtime.advance(limits.republishMs / 2);
    expect(areSurveyed()).to.equal(false);
  });

  context('when a peer names another address of a node', () => {
    const node = encodedNodeOf('node');
    const moved = EncodedContact.from({ id: node.id, transport: { type: 'memory', host: 'other', port: 1 } });

    it('keeps the known one', () => expect(mapOf([node, moved]).known()).to.deep.equal([node]));

    it('takes it if the known one has failed', () => {
      const { map, failed, known } = mapOf([node]);
      failed.add(node);
      map.learn([moved]);
      expect(known()).to.deep.equal([moved]);
    });

    it('takes it if the node responds there', () => {
      const { map, known } = mapOf([node]);
      map.onResponse(moved);
      expect(known()).to.deep.equal([moved]);
    });
  });

  it('forgets the nodes that nobody has named for 10 minutes', async () => {
    const nodes = nodesOf(3);
    const { map, runtime, known } = mapOf(nodes);
    await runtime.advance(limits.republishMs / 2);
    map.learn(nodes.slice(2));
    map.trim();
    expect(known()).to.deep.equal(nodes.slice(2));
  });

  it('is bounded', () => {
    const { map, known } = mapOf(nodesOf(limits.knownHolders + 1));
    expect(map.isFull).to.equal(true);
    map.trim();
    expect(known()).to.have.length(limits.knownHolders / 2);
  });
});
