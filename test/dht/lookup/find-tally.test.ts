import { expect } from 'chai';
import { DisgoverError } from '../../../src/base/errors.js';
import type { Nodes } from '../../../src/base/wire/messages.js';
import { FindTally, type TallyRules } from '../../../src/dht/lookup/find-tally.js';
import { LookupPeer } from '../../../src/dht/lookup/lookup-peer.js';
import type { QueryStep } from '../../../src/dht/lookup/run-lookup.js';
import { contactAtDistance, encodedOf } from '../../support/contacts.js';

const contact = encodedOf('thing');

function tallyOf(rules: Partial<TallyRules> = {}): FindTally {
  const no = () => false;
  const usual = { isShared: no, isMerged: no, isUnlisted: no, isFresh: () => true };
  return new FindTally({ ...usual, ...rules }, { agree: 1, onBehalf: true });
}

function answerAt(distance: number): QueryStep {
  const peer = new LookupPeer(contactAtDistance(contact.key, distance));
  return { type: 'answered', peer, ms: 1, nodes: {} as Nodes };
}

describe('FindTally', () => {
  it('finds a contact with the first holder, although one closer node lacks it', () => {
    const tally = tallyOf();
    expect([tally.add(answerAt(1), {}), tally.add(answerAt(5), { found: contact })]).to.deep.equal([
      false,
      true,
    ]);
    expect(tally.verdict(undefined)).to.deep.equal({ type: 'found', contact });
  });

  it('asks the host when two closer nodes lack the contact, and keeps it if the host is silent', () => {
    const tally = tallyOf();
    for (const distance of [1, 2]) tally.add(answerAt(distance), {});
    tally.add(answerAt(5), { found: contact });
    const checks = [{ contact, ifSilent: 'keep', ifRefused: 'keep' }];
    expect(tally.verdict(undefined)).to.deep.equal({ type: 'ask-host', isConclusive: false, checks });
  });

  it('asks the host of a withdrawn contact before that of a stale one, and drops both if it is silent', () => {
    const tally = tallyOf();
    const stale = encodedOf('thing', { data: 'old' });
    tally.add(answerAt(9), { stale });
    tally.add(answerAt(1), { withdrawn: contact });
    const checks = [
      { contact, ifSilent: 'drop', isUndisputed: true },
      { contact: stale, ifSilent: 'drop' },
    ];
    expect(tally.verdict('closest')).to.deep.equal({ type: 'ask-host', isConclusive: true, checks });
  });

  it('waits for three holders of a set', () => {
    const tally = tallyOf({ isShared: () => true });
    const ends = [1, 2, 3].map((distance) => tally.add(answerAt(distance), { found: contact }));
    expect(ends).to.deep.equal([false, false, true]);
  });

  it('calls a miss conclusive only if the closest nodes have answered and no search on its behalf has failed', () => {
    const tally = tallyOf();
    expect(tally.verdict('closest')).to.deep.equal({ type: 'absent', isConclusive: true });
    expect(tally.verdict('requests')).to.deep.equal({ type: 'absent', isConclusive: false });
    const error = new DisgoverError('TIMEOUT', 'no answer');
    tally.add({ ...answerAt(1), type: 'failed', error, isOnBehalf: true }, {});
    expect(tally.verdict('closest')).to.deep.equal({ type: 'absent', isConclusive: false });
  });
});
