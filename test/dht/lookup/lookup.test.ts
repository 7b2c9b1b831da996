import { expect } from 'chai';
import { addressesOf } from '../../../src/base/wire/addresses.js';
import { Lookup, type LookupOptions } from '../../../src/dht/lookup/lookup.js';
import type { LookupPeer } from '../../../src/dht/lookup/lookup-peer.js';
import { contactAtDistance } from '../../support/contacts.js';
import { keyOfName } from '../../support/ids.js';
import { type Topology, topology } from '../../support/topology.js';

const target = keyOfName('target');

interface WalkedOptions extends Omit<LookupOptions, 'kindsOf' | 'holders'> {
  readonly kindsOf: (distance: number) => readonly string[];
  /** One holder is enough. A node at this distance or nearer is likely to be one. */
  readonly likelyUntil: number;
  /** Nodes with an open session. */
  readonly atHand: readonly number[];
  /** So many of the k closest have to deny the target. */
  readonly denials: number;
}

/** A lookup that is asked by hand; nodes are written as their distances from the target. */
class Walked {
  readonly lookup: Lookup;
  readonly network;
  readonly peers = new Map<number, LookupPeer>();
  now = 0;

  constructor(
    start: readonly number[],
    knows: Topology = {},
    { kindsOf, likelyUntil, atHand = [], denials, ...options }: Partial<WalkedOptions> = {},
  ) {
    this.network = topology(target, knows);
    this.lookup = new Lookup(target, {
      k: 3,
      alpha: 2,
      maxRequests: 64,
      maxCandidates: 256,
      kindsOf: kindsOf && ((contact) => kindsOf(this.network.distanceOf(contact))),
      holders:
        likelyUntil === undefined
          ? undefined
          : {
              isLikely: (contact) => this.network.distanceOf(contact) <= likelyUntil,
              isAtHand: (contact) => atHand.includes(this.network.distanceOf(contact)),
              denials,
            },
      ...options,
    });
    this.lookup.hear(this.network.all(...start));
  }

  /** Asks the nodes that the lookup names now; `lateMs` later they count as slow. */
  ask(lateMs = 100): number[] {
    const asked: number[] = [];
    for (let move = this.lookup.next(this.now); move.type === 'ask'; move = this.lookup.next(this.now)) {
      this.lookup.asked(move.peer, this.now, this.now + lateMs);
      const distance = this.network.distanceOf(move.peer.contact);
      this.peers.set(distance, move.peer);
      asked.push(distance);
    }
    return asked;
  }

  answer(...distances: readonly number[]): boolean[] {
    return distances.map((distance) => {
      const peer = this.peers.get(distance) as LookupPeer;
      return this.lookup.answered(peer, this.network.namedBy(peer.contact));
    });
  }

  fail(...distances: readonly number[]): boolean[] {
    return distances.map((distance) => this.lookup.failed(this.peers.get(distance) as LookupPeer));
  }

  /** They were not asked: they may not be dialled. */
  deny(...distances: readonly number[]): void {
    for (const distance of distances) this.lookup.failed(this.peers.get(distance) as LookupPeer, false);
  }

  get move(): unknown {
    return this.lookup.next(this.now);
  }

  get closest(): number[] {
    return this.lookup.closest.map(({ contact }) => this.network.distanceOf(contact));
  }
}

const ended = (reason: string) => ({ type: 'end', reason });

describe('Lookup', () => {
  context('when it knows nobody', () => {
    it('ends with nobody', () => {
      expect(new Walked([]).move).to.deep.equal(ended('nobody'));
    });
  });

  context('when a node has the target', () => {
    /** Of nodes 2, 4 and 6, which answer in turn, those that are holders. */
    const holdersAmong = (named: readonly number[], options: Partial<WalkedOptions> = {}) => {
      const walked = new Walked([2, 4, 6], {}, { alpha: 3, ...options });
      walked.ask();
      return [2, 4, 6].filter((distance) => {
        const peer = walked.peers.get(distance) as LookupPeer;
        walked.lookup.answered(peer, [], true, walked.network.all(...named));
        return peer.isHolder;
      });
    };

    it('takes it for a holder where fewer than k are closer', () => {
      expect(holdersAmong([2, 4, 8])).to.deep.equal([2, 4, 6]);
    });

    it('takes it for a former holder where it names k that are closer, though they have failed', () => {
      expect(holdersAmong([1, 3, 5])).to.deep.equal([2, 4]);
    });

    it('counts the node that looks', () => {
      const own = contactAtDistance(target, 3).key;
      expect(holdersAmong([], { own })).to.deep.equal([2, 4]);
    });
  });

  context('when it begins', () => {
    it('asks the alpha closest, closest first, and waits', () => {
      const walked = new Walked([7, 3, 9, 5]);
      expect(walked.ask()).to.deep.equal([3, 5]);
      expect(walked.move).to.deep.equal({ type: 'wait', until: 100 });
    });

    it('gives nodes of the own table depth 1, and no referrer', () => {
      const walked = new Walked([3]);
      walked.ask();
      const peer = walked.peers.get(3) as LookupPeer;
      expect([peer.depth, peer.toldBy, peer.state]).to.deep.equal([1, undefined, 'asked']);
    });
  });

  context('where one holder will do', () => {
    it('asks one that is likely, alone', () => {
      const walked = new Walked([7, 3, 9, 5], {}, { likelyUntil: 5 });
      expect(walked.ask()).to.deep.equal([3]);
      expect(walked.move).to.deep.equal({ type: 'wait', until: 100 });
    });

    it('asks a node with an open session before a closer one', () => {
      const walked = new Walked([7, 3, 9, 5], {}, { likelyUntil: 5, atHand: [5, 7] });
      expect(walked.ask()).to.deep.equal([5]);
    });

    it('asks alpha at once as long as nobody is likely', () => {
      const walked = new Walked([7, 9, 8], { 7: [2, 3] }, { likelyUntil: 5 });
      expect(walked.ask()).to.deep.equal([7, 8]);
      walked.answer(7);
      expect(walked.ask()).to.deep.equal([2]);
      walked.answer(8);
      expect(walked.ask()).to.deep.equal([]);
    });

    it('asks alpha at once when one that was likely has denied it', () => {
      const walked = new Walked([3, 4, 5], {}, { likelyUntil: 5, atHand: [4] });
      expect(walked.ask()).to.deep.equal([4]);
      walked.answer(4);
      expect(walked.ask()).to.deep.equal([3, 5]);
    });

    it('asks another that is likely when the first has failed, or is late', () => {
      const walked = new Walked([3, 4, 5], {}, { likelyUntil: 5 });
      walked.ask();
      walked.fail(3);
      expect(walked.ask()).to.deep.equal([4]);
      walked.now = 100;
      expect(walked.ask()).to.deep.equal([5]);
    });

    it('wants the exact contact alone of a node that it asks alone, unless others have named that node', () => {
      const willDo = (walked: Walked, distance: number) => walked.peers.get(distance)?.exactWillDo;
      const walked = new Walked([3, 4, 5], {}, { likelyUntil: 4 });
      walked.ask();
      walked.answer(3);
      walked.ask();
      expect([3, 4, 5].map((distance) => willDo(walked, distance))).to.deep.equal([true, false, false]);
      const further = new Walked([7], { 7: [3] }, { likelyUntil: 4 });
      further.ask();
      further.answer(7);
      further.ask();
      expect([7, 3].map((distance) => willDo(further, distance))).to.deep.equal([false, false]);
    });

    it('asks a node again whose exact contact will not do, then for the nodes that it knows', () => {
      const walked = new Walked([3], {}, { likelyUntil: 4 });
      walked.ask();
      walked.answer(3);
      const peer = walked.peers.get(3) as LookupPeer;
      walked.lookup.again(peer);
      expect(walked.ask()).to.deep.equal([3]);
      expect(peer.exactWillDo).to.equal(false);
      walked.answer(3);
      expect([walked.lookup.requests, walked.lookup.answers]).to.deep.equal([2, 1]);
    });

    it('ends with the k closest all the same', () => {
      const walked = new Walked([3, 4, 5, 6], { 3: [1] }, { likelyUntil: 4, atHand: [4] });
      for (let asked = walked.ask(); asked.length > 0; asked = walked.ask()) walked.answer(...asked);
      expect([walked.move, walked.closest]).to.deep.equal([ended('closest'), [1, 3, 4]]);
    });
  });

  context('where a few that deny the target are enough', () => {
    const options = { k: 6, alpha: 2, burst: true, likelyUntil: 0, denials: 4 };

    it('ends with so many of the k closest, the alpha closest among them', () => {
      const walked = new Walked([1, 2, 3, 4, 5, 6, 7], {}, options);
      expect(walked.ask()).to.deep.equal([1, 2]);
      walked.answer(1, 2);
      expect(walked.ask()).to.deep.equal([3, 4]);
      walked.answer(3, 4);
      expect([walked.move, walked.lookup.requests]).to.deep.equal([ended('closest'), 4]);
    });

    it('asks those with an open session first, as long as they are among the k closest', () => {
      const walked = new Walked([1, 2, 3, 4, 5, 6, 7], {}, { ...options, atHand: [5, 6, 7] });
      walked.ask();
      walked.answer(1, 2);
      expect(walked.ask()).to.deep.equal([5, 6]);
    });

    it('goes on to closer nodes that are named', () => {
      const walked = new Walked([5, 6, 7, 8], { 5: [1, 2], 6: [3] }, options);
      walked.ask();
      walked.answer(5, 6);
      expect(walked.ask()).to.deep.equal([1, 2]);
      walked.answer(1, 2);
      expect([walked.move, walked.closest]).to.deep.equal([ended('closest'), [1, 2, 5, 6]]);
    });

    it('asks another in the place of one that fails, or is late', () => {
      const walked = new Walked([1, 2, 3, 4, 5, 6], {}, options);
      walked.ask();
      walked.answer(1, 2);
      walked.ask(10);
      walked.fail(3);
      expect(walked.ask(10)).to.deep.equal([5]);
      walked.now = 10;
      expect(walked.ask()).to.deep.equal([6]);
    });

    it('asks all of the k closest where one of them has the target, and more is wanted', () => {
      const walked = new Walked([1, 2, 3, 4, 5, 6, 7], {}, options);
      walked.ask();
      walked.lookup.answered(walked.peers.get(1) as LookupPeer, [], true);
      walked.answer(2);
      expect(walked.ask()).to.deep.equal([3, 4, 5, 6]);
      walked.answer(3, 4, 5);
      expect(walked.move).to.include({ type: 'wait' });
      walked.answer(6);
      expect(walked.move).to.deep.equal(ended('closest'));
    });

    it('ends with all that there are where these are fewer', () => {
      const walked = new Walked([1, 2, 3], {}, options);
      for (let asked = walked.ask(); asked.length > 0; asked = walked.ask()) walked.answer(...asked);
      expect([walked.move, walked.closest]).to.deep.equal([ended('closest'), [1, 2, 3]]);
    });
  });

  context('when a node answers', () => {
    it('asks the named nodes before known ones that are further', () => {
      const walked = new Walked([8, 9, 10], { 8: [2, 1] });
      expect(walked.ask()).to.deep.equal([8, 9]);
      walked.answer(8);
      expect(walked.ask()).to.deep.equal([1]);
    });

    it('sends one request for each reply, not one round after the other', () => {
      const walked = new Walked([6, 7, 8], { 6: [1, 2, 3] });
      walked.ask();
      walked.answer(6);
      expect(walked.ask()).to.deep.equal([1]);
      walked.answer(7);
      expect(walked.ask()).to.deep.equal([2]);
    });

    it('remembers the first referrer of a node, and its depth', () => {
      const walked = new Walked([8, 9], { 8: [2], 9: [2], 2: [1] });
      walked.ask();
      walked.answer(8, 9);
      walked.ask();
      walked.answer(2);
      walked.ask();
      const [two, one] = [walked.peers.get(2), walked.peers.get(1)];
      expect(two?.toldBy).to.equal(walked.peers.get(8));
      expect(one?.toldBy).to.equal(two);
      expect([two?.depth, one?.depth]).to.deep.equal([2, 3]);
    });

    it('changes nothing when it answers again', () => {
      const walked = new Walked([8, 9], { 8: [2] });
      walked.ask();
      expect(walked.answer(8, 8)).to.deep.equal([true, false]);
      expect(walked.lookup.answers).to.equal(1);
    });

    it('asks nobody for being named twice, by others or by itself', () => {
      const walked = new Walked([8, 9], { 8: [8, 9, 2, 2], 9: [8, 9, 2] });
      walked.ask();
      walked.answer(8, 9);
      expect(walked.ask()).to.deep.equal([2]);
      walked.answer(2);
      expect(walked.move).to.deep.equal(ended('closest'));
      expect(walked.lookup.requests).to.equal(3);
    });
  });

  context('when the k closest have answered', () => {
    it('ends, and asks nobody further', () => {
      const walked = new Walked([1, 2, 3, 4, 5], {}, { alpha: 3 });
      expect(walked.ask()).to.deep.equal([1, 2, 3]);
      walked.answer(1, 2, 3);
      expect(walked.move).to.deep.equal(ended('closest'));
      expect(walked.closest).to.deep.equal([1, 2, 3]);
    });

    it('does not wait for one that is further', () => {
      const walked = new Walked([5, 6], { 5: [1, 2, 3] }, { alpha: 3 });
      walked.ask();
      walked.answer(5);
      walked.ask();
      walked.answer(1);
      walked.ask();
      walked.answer(2, 3);
      expect(walked.move).to.deep.equal(ended('closest'));
    });

    it('ends sooner when there are fewer than k', () => {
      const walked = new Walked([4]);
      walked.ask();
      walked.answer(4);
      expect(walked.move).to.deep.equal(ended('closest'));
      expect(walked.closest).to.deep.equal([4]);
    });
  });

  context('when a node fails', () => {
    it('asks the next closest in its place', () => {
      const walked = new Walked([1, 2, 3, 4]);
      walked.ask();
      expect(walked.fail(1)).to.deep.equal([true]);
      expect(walked.ask()).to.deep.equal([3]);
      walked.answer(2, 3);
      expect(walked.ask()).to.deep.equal([4]);
      walked.answer(4);
      expect(walked.closest).to.deep.equal([2, 3, 4]);
      expect(walked.move).to.deep.equal(ended('closest'));
    });

    it('does not consider it again, however often it is named', () => {
      const walked = new Walked([1, 2], { 2: [1] });
      walked.ask();
      walked.fail(1);
      walked.answer(2);
      expect(walked.ask()).to.deep.equal([]);
      expect(walked.move).to.deep.equal(ended('closest'));
    });

    it('ignores an answer that comes after the failure', () => {
      const walked = new Walked([1, 2], { 1: [0] });
      walked.ask();
      walked.fail(1);
      expect(walked.answer(1)).to.deep.equal([false]);
      expect(walked.fail(1)).to.deep.equal([false]);
      expect(walked.ask()).to.deep.equal([]);
    });

    it('ends with nobody when all of them fail', () => {
      const walked = new Walked([1, 2]);
      walked.ask();
      walked.fail(1, 2);
      expect(walked.move).to.deep.equal(ended('nobody'));
      expect(walked.closest).to.deep.equal([]);
    });
  });

  context('when a node is slower than its usual', () => {
    it('asks the next one without waiting for it', () => {
      const walked = new Walked([1, 2, 3, 4]);
      walked.ask(100);
      walked.now = 100;
      expect(walked.ask(100)).to.deep.equal([3, 4]);
      expect(walked.peers.get(1)?.state).to.equal('late');
    });

    it('says when it will be late, the soonest first', () => {
      const walked = new Walked([1, 2, 3]);
      walked.ask(100);
      walked.now = 50;
      walked.answer(2);
      walked.ask(10);
      expect(walked.move).to.deep.equal({ type: 'wait', until: 60 });
    });

    it('still takes what it says', () => {
      const walked = new Walked([4, 5], { 4: [1] });
      walked.ask();
      walked.now = 200;
      walked.ask();
      expect(walked.answer(4)).to.deep.equal([true]);
      expect(walked.ask()).to.deep.equal([1]);
    });

    it('waits for it at the end, without a moment of its own', () => {
      const walked = new Walked([1, 2]);
      walked.ask(100);
      walked.answer(2);
      walked.now = 100;
      expect(walked.move).to.deep.equal({ type: 'wait', until: undefined });
      walked.answer(1);
      expect(walked.move).to.deep.equal(ended('closest'));
    });

    it('ends without it once k closer ones have answered', () => {
      const walked = new Walked([8, 9], { 9: [1, 2, 3] }, { alpha: 3 });
      walked.ask();
      walked.now = 100;
      walked.answer(9);
      walked.ask();
      walked.answer(1, 2, 3);
      expect(walked.move).to.deep.equal(ended('closest'));
    });
  });

  context('when a node is named at several addresses', () => {
    const moved = (host: string) =>
      contactAtDistance(target, 1, { transport: { type: 'memory', host, port: 1 } });
    /** 7, 8 and 9 are known; the first of them to answer names 1 at the first host, and so on. Returns where 1 was asked. */
    const named = (...hosts: readonly string[]) => {
      const lookup = new Lookup(target, { k: 4, alpha: 4, maxRequests: 64, maxCandidates: 256 });
      const { network } = new Walked([]);
      lookup.hear(network.all(7, 8, 9));
      const askedAt: string[] = [];
      const peers: LookupPeer[] = [];
      const ask = (now: number) => {
        for (let move = lookup.next(now); move.type === 'ask'; move = lookup.next(now)) {
          lookup.asked(move.peer, now, now + 100);
          peers.push(move.peer);
          askedAt.push(String(addressesOf(move.peer.contact)[0]?.host));
        }
        return askedAt.slice(3);
      };
      ask(0);
      for (const [i, host] of hosts.entries()) lookup.answered(peers[i] as LookupPeer, [moved(host)]);
      const at = (host: string) => peers[askedAt.indexOf(host)] as LookupPeer;
      return { lookup, ask, at, tellers: peers.slice(0, 3) };
    };

    it('asks at the next address when it fails at the first', () => {
      const { lookup, ask, at } = named('old', 'new', 'new');
      expect(ask(0)).to.deep.equal(['old']);
      lookup.failed(at('old'));
      expect(ask(0)).to.deep.equal(['old', 'new']);
      lookup.answered(at('new'), []);
      expect(lookup.next(0)).to.deep.equal(ended('closest'));
      expect(lookup.closest[0]).to.equal(at('new'));
    });

    it('asks at the next address when it is late at the first, and takes the answer of either', () => {
      for (const first of ['old', 'new']) {
        const { lookup, ask, at } = named('old', 'new', 'new');
        ask(0);
        expect(ask(100)).to.deep.equal(['old', 'new']);
        lookup.answered(at(first), []);
        lookup.failed(at(first === 'old' ? 'new' : 'old'));
        expect(lookup.next(100)).to.deep.equal(ended('closest'));
        expect(lookup.closest[0]).to.equal(at(first));
      }
    });

    it('asks at an address that is heard of once it is late at the first', () => {
      const { lookup, ask, tellers } = named('old', 'old');
      ask(0);
      ask(100);
      lookup.answered(tellers[2] as LookupPeer, [moved('new')]);
      expect(ask(100)).to.deep.equal(['old', 'new']);
    });

    it('waits for the late answer when it fails at the next address', () => {
      const { lookup, ask, at } = named('old', 'new', 'new');
      ask(0);
      ask(100);
      lookup.failed(at('new'));
      expect(lookup.next(100)).to.deep.equal({ type: 'wait', until: undefined });
      lookup.answered(at('old'), []);
      expect(lookup.closest[0]).to.equal(at('old'));
    });

    it('asks once at each address, and takes one other from each teller', () => {
      const { lookup, ask, at, tellers } = named('old', 'old');
      lookup.answered(tellers[2] as LookupPeer, ['old', 'false 1', 'false 2', 'false 3'].map(moved));
      for (const host of ['old', 'false 1']) {
        expect(ask(0).at(-1)).to.equal(host);
        lookup.failed(at(host));
      }
      expect(lookup.next(0)).to.deep.equal(ended('closest'));
      expect(lookup.requests).to.equal(5);
    });
  });

  context('when its requests are spent', () => {
    it('asks nobody else, and ends when those in flight have settled', () => {
      const walked = new Walked([1, 2, 3], {}, { maxRequests: 2 });
      walked.ask();
      walked.answer(1);
      expect(walked.move).to.deep.equal({ type: 'wait', until: 100 });
      walked.answer(2);
      expect(walked.move).to.deep.equal(ended('requests'));
    });

    it('ends with closest when the k closest happen to have answered', () => {
      const walked = new Walked([1, 2, 3], {}, { k: 2, maxRequests: 2 });
      walked.ask();
      walked.answer(1, 2);
      expect(walked.move).to.deep.equal(ended('closest'));
    });
  });

  context('when some may not be dialled', () => {
    it('spends no request on them', () => {
      const walked = new Walked([1, 2, 3, 4], {}, { maxRequests: 2, k: 2 });
      walked.ask();
      walked.deny(1, 2);
      expect(walked.lookup.requests).to.equal(0);
      expect(walked.ask()).to.deep.equal([3, 4]);
      walked.answer(3, 4);
      expect(walked.move).to.deep.equal(ended('closest'));
    });

    it('spends requests on them as on others once there are as many as may be asked', () => {
      const walked = new Walked([1, 2, 3, 4, 5, 6], {}, { maxRequests: 2 });
      for (const asked of [
        [1, 2],
        [3, 4],
      ]) {
        expect(walked.ask()).to.deep.equal(asked);
        walked.deny(...asked);
      }
      expect(walked.lookup.requests).to.equal(2);
      expect(walked.move).to.deep.equal(ended('requests'));
    });

    it('does not try them again in the same walk, however often they are named', () => {
      const walked = new Walked([1, 9], { 9: [1, 2] });
      walked.ask();
      walked.deny(1);
      walked.answer(9);
      expect(walked.ask()).to.deep.equal([2]);
    });

    it('ends with nobody when there is nobody else', () => {
      const walked = new Walked([1]);
      walked.ask();
      walked.deny(1);
      expect(walked.move).to.deep.equal(ended('nobody'));
    });
  });

  context('when it hears of more than it may remember', () => {
    it('forgets the furthest', () => {
      const walked = new Walked([9], { 9: [1, 2, 3, 4, 5] }, { maxCandidates: 3 });
      walked.ask();
      walked.answer(9);
      expect(walked.ask()).to.deep.equal([1, 2]);
      walked.answer(1, 2);
      expect(walked.ask()).to.deep.equal([3]);
      walked.answer(3);
      expect(walked.move).to.deep.equal(ended('closest'));
    });

    it('may hear of them again once there is room', () => {
      const walked = new Walked([9, 5], { 9: [1, 2, 3], 1: [3] }, { maxCandidates: 3, k: 2 });
      walked.ask();
      walked.answer(9);
      walked.ask();
      walked.fail(5);
      walked.fail(1);
      expect(walked.ask()).to.deep.equal([2, 3]);
    });

    it('counts the answer of one that was forgotten while it was asked', () => {
      const walked = new Walked([8, 9], { 8: [1, 2] }, { maxCandidates: 2 });
      walked.ask();
      walked.answer(8);
      expect(walked.answer(9)).to.deep.equal([true]);
      expect(walked.lookup.answers).to.equal(2);
      expect(walked.closest).to.deep.equal([]);
    });
  });

  context('when it is told what was never asked', () => {
    it('changes nothing', () => {
      const walked = new Walked([1, 2, 3], { 3: [0] });
      const move = walked.lookup.next(0);
      if (move.type !== 'ask') return expect.fail('nobody to ask');
      expect(walked.lookup.answered(move.peer, walked.network.all(0))).to.equal(false);
      expect(walked.lookup.failed(move.peer)).to.equal(false);
      walked.lookup.asked(move.peer, 0, 10);
      walked.lookup.asked(move.peer, 5, 20);
      expect([walked.lookup.requests, move.peer.lateAt]).to.deep.equal([1, 10]);
    });
  });

  context('when peers are of two kinds', () => {
    // Odd ones speak one transport, even ones another, those above 100 both, those above 200 none of ours.
    const kindsOf = (distance: number) => {
      if (distance > 200) return [];
      return distance > 100 ? ['odd', 'even'] : [distance % 2 === 0 ? 'even' : 'odd'];
    };
    const walkedOf = (start: readonly number[], knows: Topology = {}) =>
      new Walked(start, knows, { k: 2, alpha: 20, kindsOf });

    it('asks the k closest of each, though all of one kind are closer', () => {
      const walked = walkedOf([1, 3, 5, 7, 10, 12, 14]);
      expect(walked.ask()).to.deep.equal([1, 3, 10, 12]);
      walked.answer(1, 3, 10);
      expect(walked.move).to.include({ type: 'wait' });
      walked.answer(12);
      expect(walked.move).to.deep.equal({ type: 'end', reason: 'closest' });
    });

    it('goes on with the one when it has done with the other', () => {
      const walked = walkedOf([1, 3, 10, 12], { 10: [8], 8: [6] });
      expect(walked.ask()).to.deep.equal([1, 3, 10, 12]);
      walked.answer(1, 3, 10);
      expect(walked.ask()).to.deep.equal([8]);
      walked.answer(8);
      expect(walked.ask()).to.deep.equal([6]);
    });

    it('counts a node with both transports for both', () => {
      expect(walkedOf([1, 10, 101, 12, 3]).ask()).to.deep.equal([1, 3, 10, 12]);
      expect(walkedOf([99, 101, 102, 100]).ask()).to.deep.equal([99, 100, 101]);
    });

    it('puts another in the place of one that failed', () => {
      const walked = walkedOf([1, 3, 5, 10, 12, 14]);
      walked.ask();
      walked.fail(10);
      expect(walked.ask()).to.deep.equal([14]);
    });

    it('asks no node without one of our transports', () => {
      const walked = walkedOf([201, 202]);
      expect(walked.ask()).to.deep.equal([]);
      expect(walked.move).to.deep.equal({ type: 'end', reason: 'nobody' });
    });
  });
});
