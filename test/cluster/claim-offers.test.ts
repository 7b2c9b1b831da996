import { expect } from 'chai';
import type { ExtensionHost } from '../../src/base/contracts/extension.js';
import { ClaimOffers, TAKES_OFFERS } from '../../src/cluster/gossip/claim-offers.js';
import { type Claim, fingerprintOf } from '../../src/cluster/members/claim.js';
import { type Item, MessageBuilder, readItems } from '../../src/cluster/wire/codec.js';
import { idOf } from '../support/ids.js';
import { claimOn, memberContact } from '../support/members.js';

const news = claimOn('newcomer', 'alive', 1);
const known = [
  news,
  claimOn('old', 'alive', 1),
  claimOn('peer', 'alive', 1, { contact: memberContact('peer', TAKES_OFFERS) }),
];

/** `answer`: of the peer. */
function member(living = 100, answer: (question: Item) => readonly Item[] = () => []) {
  const asked: Item[] = [];
  const heard: Item[] = [];
  const ask = async (_peer: unknown, bytes = new Uint8Array()) => {
    const [question] = readItems(bytes) as [Item];
    asked.push(question);
    const message = new MessageBuilder(4_096);
    for (const item of answer(question)) message.add(item);
    return message.bytes;
  };
  const offers = new ClaimOffers({
    host: { ask, peers: () => [] } as unknown as ExtensionHost,
    list: {
      living,
      get: (id) => known.map((claim) => ({ ...claim, since: 0 })).find(({ contact }) => contact.id === id),
    },
    hear: (_peer, bytes) => void heard.push(...readItems(bytes)),
  });
  const sends = (claim: Claim, to: string) => [1, 2, 3].map(() => offers.itemFor(claim, idOf(to)).type);
  return { offers, asked, heard, sends };
}

describe('offers of claims', () => {
  it('replace a claim after two sends in a large cluster', () => {
    expect(member().sends(news, 'peer')).to.eql(['claim', 'claim', 'offer']);
  });

  it('are not made in a small cluster, to an earlier release, or of a suspicion', () => {
    const suspicion = claimOn('newcomer', 'suspect', 1);
    for (const sent of [
      member(10).sends(news, 'peer'),
      member().sends(news, 'old'),
      member().sends(suspicion, 'peer'),
    ])
      expect(sent).to.eql(['claim', 'claim', 'claim']);
  });

  it('make a member ask once for a claim that it lacks, and never for one that it has', async () => {
    const source = member();
    source.offers.note(news);
    const { offers, asked, heard } = member(100, (item) =>
      item.type === 'wantClaims' ? source.offers.answer(item.fingerprints) : [],
    );
    const had = claimOn('old', 'alive', 1);
    offers.note(had);
    for (const _ of [1, 2]) offers.take(idOf('peer'), [fingerprintOf(news), fingerprintOf(had)]);
    await new Promise(setImmediate);
    expect(asked).to.eql([{ type: 'wantClaims', fingerprints: [fingerprintOf(news)] }]);
    expect(heard.map((item) => item.type === 'claim' && item.claim.contact.id)).to.eql([idOf('newcomer')]);
  });
});
