import { getEventListeners } from 'node:events';
import { expect } from 'chai';
import { type Abortable, onAbort } from '../../../../src/base/runtime/abort.ts';
import { SingleFlight } from '../../../../src/dht/entities/reader/single-flight.ts';

/** Walks that end when the test says so. */
class Flights {
  readonly shared = new SingleFlight<string>();
  readonly stopped: unknown[] = [];
  begun = 0;
  end: (result: string) => void = () => {};
  fail: (reason: unknown) => void = () => {};

  join(key: string, signal?: Abortable): Promise<string> {
    return this.shared.join(key, signal, (stop) => {
      this.begun++;
      return new Promise((resolve, reject) => {
        this.end = resolve;
        this.fail = reject;
        onAbort(stop, () => {
          this.stopped.push(stop.reason);
          reject(stop.reason);
        });
      });
    });
  }
}

const reasonOf = (promise: Promise<unknown>) =>
  promise.then(
    () => 'resolved',
    (reason) => reason,
  );

describe('SingleFlight', () => {
  context('when a thousand callers ask for the same key', () => {
    it('runs once, and resolves all callers', async () => {
      const flights = new Flights();
      const asked = Array.from({ length: 1_000 }, () => flights.join('a'));
      flights.end('found');
      expect(new Set(await Promise.all(asked))).to.deep.equal(new Set(['found']));
      expect(flights.begun).to.equal(1);
    });

    it('rejects all callers with the same reason', async () => {
      const flights = new Flights();
      const asked = [flights.join('a'), flights.join('a')].map(reasonOf);
      flights.fail('broken');
      expect(await Promise.all(asked)).to.deep.equal(['broken', 'broken']);
    });
  });

  context('when callers ask for different keys', () => {
    it('runs for each', () => {
      const flights = new Flights();
      flights.join('a');
      flights.join('b');
      expect([flights.begun, flights.shared.size]).to.deep.equal([2, 2]);
    });
  });

  context('when one caller aborts', () => {
    it('goes on for the others', async () => {
      const flights = new Flights();
      const leaving = new AbortController();
      const [left, stayed] = [flights.join('a', leaving.signal), flights.join('a')];
      leaving.abort('gone');
      expect(await reasonOf(left)).to.equal('gone');
      expect(flights.stopped).to.deep.equal([]);
      flights.end('found');
      expect(await stayed).to.equal('found');
    });
  });

  context('when the last caller aborts', () => {
    it('stops the lookup with that reason', async () => {
      const flights = new Flights();
      const [first, last] = [new AbortController(), new AbortController()];
      const left = [flights.join('a', first.signal), flights.join('a', last.signal)].map(reasonOf);
      first.abort('one');
      last.abort('two');
      expect(await Promise.all(left)).to.deep.equal(['one', 'two']);
      expect(flights.stopped).to.deep.equal(['two']);
    });

    it('serves callers of the same turn', async () => {
      const flights = new Flights();
      const leaving = new AbortController();
      const left = flights.join('a', leaving.signal);
      leaving.abort('gone');
      const next = flights.join('a');
      expect(await reasonOf(left)).to.equal('gone');
      flights.end('found');
      expect(await next).to.equal('found');
    });

    it('keeps nothing', async () => {
      const flights = new Flights();
      const leaving = new AbortController();
      const left = reasonOf(flights.join('a', leaving.signal));
      leaving.abort('gone');
      await left;
      expect(flights.shared.size).to.equal(0);
      expect(getEventListeners(leaving.signal, 'abort')).to.have.length(0);
    });
  });

  context('when it has ended', () => {
    it('begins another lookup for the next caller', async () => {
      const flights = new Flights();
      const first = flights.join('a');
      flights.end('found');
      await first;
      flights.join('a');
      expect(flights.begun).to.equal(2);
    });
  });
});
