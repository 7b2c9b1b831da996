import { expect } from 'chai';
import { DisgoverError } from '../../../../../src/base/errors.ts';
import type { ConfirmOptions } from '../../../../../src/dht/entities/contacts/confirm/confirmer.ts';
import { asUnconfirmed, type Copy } from '../../../../../src/dht/entities/contacts/copy.ts';
import { AskedHosts, answerAbout, hostedAt, isLeased, union } from '../../../../support/asked-hosts.ts';

const usual = { maxAgeMs: 30_000, waitMs: 500, alive: false };
const [backup, primary] = [hostedAt('backup', { clock: 1 }), hostedAt('primary', { clock: 2 })];
const confirm = (world: AskedHosts, copies: readonly Copy[], needs: Partial<ConfirmOptions> = {}) =>
  world.runtime.run(Promise.resolve(world.confirmer.confirmedValueOf(copies, { ...usual, ...needs })));
const both = (world: AskedHosts) => [world.copy(backup), world.copy(primary)];

describe('Confirmer', () => {
  it('returns a young winner at once, however old the losers are', () => {
    const world = new AskedHosts();
    const young = world.copy(primary, 30_000);
    expect(world.confirmer.confirmedValueOf([world.copy(backup), young], usual)).to.equal(young);
  });

  it('does not wait for a loser once the winner is confirmed', async () => {
    const world = new AskedHosts();
    world.answers.set('primary', answerAbout(primary));
    const start = world.now;
    expect(await confirm(world, both(world))).to.include({ contact: primary, seenAt: start });
    expect(world.now - start).to.be.below(50);
  });

  it('falls back to a confirmed loser within one wait if the winner is denied or silent', async () => {
    for (const answer of [answerAbout(), undefined]) {
      const world = new AskedHosts();
      world.answers.set('backup', answerAbout(backup));
      if (answer) world.answers.set('primary', answer);
      const start = world.now;
      expect((await confirm(world, both(world)))?.contact).to.equal(backup);
      expect(world.now - start).to.be.below(550);
    }
  });

  it('returns the best copy, marked, if all hosts are silent', async () => {
    const world = new AskedHosts();
    expect(await confirm(world, both(world))).to.include({ contact: primary, silent: 'host' });
  });

  it('takes a refused connection as silence, or as a denial if asked to', async () => {
    const world = new AskedHosts();
    world.answers.set(
      'primary',
      new DisgoverError('DIAL_FAILED', 'refused', { cause: { code: 'ECONNREFUSED' } }),
    );
    expect((await confirm(world, [world.copy(primary)]))?.silent).to.equal('host');
    expect(await confirm(world, [world.copy(primary)], { dropsIfConnectionRefused: true })).to.equal(
      undefined,
    );
  });

  it('never returns a contact that only a third node has named', async () => {
    for (const canDial of [true, false]) {
      const world = Object.assign(new AskedHosts(), { canDial });
      const named = asUnconfirmed(world.copy(primary));
      expect(await confirm(world, [named], { maxAgeMs: Infinity })).to.equal(undefined);
    }
  });

  it('trusts an announced copy whose host it cannot dial', async () => {
    const world = Object.assign(new AskedHosts(), { canDial: false });
    const copy = world.copy(primary);
    expect(await confirm(world, [copy])).to.equal(copy);
  });

  context('when a host names a better contact', () => {
    it('returns it only if its own host confirms it', async () => {
      for (const expected of [primary, backup]) {
        const world = new AskedHosts();
        world.answers.set('backup', answerAbout(backup, { better: { contact: primary, stamp: 0 } }));
        if (expected === primary) world.answers.set('primary', answerAbout(primary));
        expect((await confirm(world, [world.copy(backup)]))?.contact).to.equal(expected);
      }
    });

    const chain = (world: AskedHosts) => {
      const at = (clock: number) => hostedAt(`host-${clock}`, { clock });
      for (let i = 0; i < 10; i++)
        world.answers.set(`host-${i}`, answerAbout(at(i), { better: { contact: at(i + 1), stamp: 0 } }));
      return [world.copy(at(0))];
    };

    it('follows three of them at most', async () => {
      const world = new AskedHosts();
      expect((await confirm(world, chain(world)))?.contact.contact.clock).to.equal(3);
      expect(world.asked).to.have.length(4);
    });

    it('limits the rate of dials to named hosts', async () => {
      const world = Object.assign(new AskedHosts(), { answerMs: 0 });
      const copies = chain(world);
      for (let i = 0; i < 100; i++) await confirm(world, copies);
      expect(world.asked.filter((name) => name !== 'host-0').length).to.be.within(100, 110);
    });
  });

  it('drops the denied parts of a set, and the silent ones only if living hosts are wanted', async () => {
    const world = new AskedHosts(union, isLeased);
    const parts = ['a', 'b', 'c', 'd'].map((name) =>
      world.copy(hostedAt(name, { data: [name] }), name === 'a' ? 0 : 60_000),
    );
    world.answers.set('b', answerAbout(parts[1]?.contact)).set('c', answerAbout());
    expect((await confirm(world, parts))?.contact.contact.data).to.deep.equal(['a', 'b', 'd']);
    expect(world.asked).to.deep.equal(['b', 'c', 'd']);
    expect((await confirm(world, parts, { alive: true }))?.contact.contact.data).to.deep.equal(['a', 'b']);
  });

  it('drops a merge when its last host denies its copy', async () => {
    const world = new AskedHosts(union);
    const merge = world.copy(hostedAt('a', { data: ['a', 'gone'] }), 0, { isMerge: true });
    world.answers.set('a', answerAbout());
    expect(await confirm(world, [merge, world.copy(hostedAt('a', { data: ['a'] }))])).to.equal(undefined);
  });
});
