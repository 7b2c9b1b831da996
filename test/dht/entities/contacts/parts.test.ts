import { expect } from 'chai';
import type { Copy } from '../../../../src/dht/entities/contacts/copy.ts';
import { AskedHosts, hostedAt, isLeased, union } from '../../../support/asked-hosts.ts';

/** A part is written as its host and its version, such as `a1`. */
function partOf(world: AskedHosts, text: string) {
  const [host = '', version] = text;
  return world.copy(hostedAt(host, { data: [text] }), 0, { stamp: 10 + Number(version) });
}

/** What a reader makes of the sets of several holders. */
function merged(...sets: string[]): string {
  const world = new AskedHosts(union, isLeased);
  const { values } = world.contacts;
  const responses = sets.map((set) => values.arbitrate(set.split(' ').map((text) => partOf(world, text))));
  const value = values.arbitrate(values.mergeable(responses as Copy[])) as Copy;
  return (value.contact.contact.data as string[]).join(' ');
}

describe("the merge of several holders' sets with leases", () => {
  it("has only the later version of a host's part, whichever response comes first", () => {
    expect(merged('a1 b1', 'a2 b1')).to.equal('a2 b1');
    expect(merged('a2 b1', 'a1 b1', 'a1 b1')).to.equal('a2 b1');
  });

  it('has one version of each part while two hosts update theirs', () => {
    expect(merged('a2 b1', 'a1 b3')).to.equal('a1 b3');
  });

  it('has the parts that only some holders have', () => {
    expect(merged('a1 b1', 'b1 c1')).to.equal('a1 b1 c1');
  });

  it('keeps an earlier version rather than lose a host', () => {
    expect(merged('a1 b1 c1', 'a2 b1')).to.equal('a1 b1 c1');
    expect(merged('a1 b1', 'a2 c1')).to.equal('a1 a2 b1 c1');
  });
});

describe('a holder that has stored an update', () => {
  it('keeps it when the host turns out to have confirmed a handed-over earlier version', () => {
    const world = new AskedHosts();
    const [earlier, update] = [partOf(world, 'a1'), partOf(world, 'a2')];
    const { held, replicas } = world.contacts;
    held.set(update.contact.id, [update]);
    replicas.storeFromHost(earlier);
    expect(held.copiesOf(update.contact.id).map(({ contact }) => contact.contact.data)).to.eql([['a2']]);
  });
});
