// @slow
// The fencing sample of docs/GUIDE-ACTORS.md, with real claims and a real PostgreSQL.

import { expect } from 'chai';
import { Pool } from 'pg';
import { actors } from '../../src/actors/index.js';
import { withResolvers } from '../../src/base/runtime/with-resolvers.js';
import { Disgover } from '../../src/index.js';
import { tcp } from '../../transports/tcp/index.js';
import { type DatabaseServer, databases, startDatabase } from '../support/databases.js';
import { freePort } from '../support/free-port.js';
import { sample } from '../support/manual.js';
import { needs } from '../support/needs.js';
import { runRecipe } from '../support/recipes.js';
import { StallFreeRuntime } from '../support/stall-free-runtime.js';

interface Cart {
  items(): Promise<string[]>;
  add(item: string): Promise<string[]>;
}
type Activate = (name: string, context: { stillOwns(): boolean }) => Promise<Cart>;

/** A statement on its way to the database. */
interface Delayed {
  arrive(): Promise<void>;
  timeOut(): void;
}

const LEASE_MS = 60_000;
const outcomeOf = (call: Promise<unknown>) =>
  call.then(
    () => 'done',
    ({ message }) => message,
  );

describe("the manual's fenced cart", () => {
  let server: DatabaseServer | undefined;
  let pool: Pool;
  const nodes: Disgover[] = [];

  before(async function () {
    needs(this, 'postgres');
    server = await startDatabase(databases.pg);
    pool = new Pool({ host: '127.0.0.1', port: server.port, user: 'app', database: 'postgres' });
    await pool.query(sample('fencing-table'));
  });
  beforeEach(() => pool.query('DELETE FROM carts'));
  afterEach(() => Promise.all(nodes.splice(0).map((node) => node.close())));
  after(async () => {
    // The server may exit before the pool's connections have closed.
    await pool?.on('error', () => {}).end();
    await server?.kill();
  });

  const stored = async () => (await pool.query('SELECT items FROM carts')).rows[0].items;

  /** The hosts do not know each other, so each gets the name, and none hears of its successor. */
  async function startHost() {
    const runtime = new StallFreeRuntime();
    const node = await Disgover.start({ transport: tcp(), runtime, expect: 1 });
    nodes.push(node);
    const delays: ((delayed: Delayed) => void)[] = [];
    const query = (statement: string, values: unknown[]) => {
      const delay = delays.shift();
      if (delay === undefined) return pool.query(statement, values);
      const { promise, resolve, reject } = withResolvers<unknown>();
      delay({
        arrive: () => pool.query(statement, values).then(resolve),
        timeOut: () => reject(new Error('timeout')),
      });
      return promise;
    };
    const activate = await runRecipe<Activate>('fencing', { db: { query } }, 'activate');
    const claim = await node.claim({ name: 'cart' }, { leaseMs: LEASE_MS });
    return {
      node,
      claim,
      activate,
      open: () => activate('cart', claim),
      delayNext: () => new Promise<Delayed>((resolve) => delays.push(resolve)),
      /** The clock has jumped past the lease, and no timer has fired yet. */
      resumeFromPause() {
        const now = runtime.now.bind(runtime);
        runtime.now = () => now() + 2 * LEASE_MS;
      },
    };
  }

  it('starts as an actor without a row, keeps overlapping changes, and has them after a restart', async () => {
    const { node, activate } = await startHost();
    const url = `http://127.0.0.1:${await freePort()}`;
    const carts = actors(node, { prefix: 'cart/', url, leaseMs: LEASE_MS, activate });
    expect(await carts.call('ada', (cart) => cart.items())).to.deep.include({ result: [] });
    await carts.call('ada', (cart) => Promise.all([cart.add('tea'), cart.add('jam')]));
    await carts.stop('ada');
    expect(await carts.call('ada', (cart) => cart.items())).to.deep.include({ result: ['tea', 'jam'] });
  });

  it('refuses the write of a paused owner, which does not take its epoch back', async () => {
    const [first, second] = [await startHost(), await startHost()];
    const old = await first.open();
    const [write, outcome] = [first.delayNext(), outcomeOf(old.add('stale'))];
    const cart = await second.open();
    await cart.add('tea');
    await (await write).arrive();
    expect(await outcome).to.equal('the epoch of cart has changed');
    first.resumeFromPause();
    expect(first.claim.lost.aborted).to.equal(false);
    expect(await outcomeOf(old.add('stale'))).to.equal('cart has moved to another host');
    await cart.add('jam');
    expect(await stored()).to.deep.equal(['tea', 'jam']);
  });

  it('fails one change, and loses none, if a former owner was paused while it activated', async () => {
    const [first, second] = [await startHost(), await startHost()];
    const [take, opening] = [first.delayNext(), first.open()];
    const cart = await second.open();
    await cart.add('tea');
    await (await take).arrive();
    first.resumeFromPause();
    expect(await outcomeOf((await opening).add('stale'))).to.equal('cart has moved to another host');
    expect(await outcomeOf(cart.add('jam'))).to.equal('the epoch of cart has changed');
    await cart.add('jam');
    expect(await stored()).to.deep.equal(['tea', 'jam']);
  });

  it('reads every acknowledged change at both of two owners, as after a long partition', async () => {
    const [first, second] = [await startHost(), await startHost()];
    const [cart, other] = [await first.open(), await second.open()];
    await other.add('tea');
    expect(await cart.items()).to.deep.equal(['tea']);
    await cart.add('jam');
    expect(await other.items()).to.deep.equal(['tea', 'jam']);
  });

  it('refuses a late write after a failover in which the database forgot its epoch', async () => {
    const [first, second] = [await startHost(), await startHost()];
    const old = await first.open();
    await pool.query('DELETE FROM carts');
    await (await second.open()).add('tea');
    expect(await outcomeOf(old.add('stale'))).to.equal('the epoch of cart has changed');
    expect(await stored()).to.deep.equal(['tea']);
  });

  it('does not save what a caller does to a result', async () => {
    const cart = await (await startHost()).open();
    (await cart.add('tea')).pop();
    await cart.add('jam');
    (await cart.items()).pop();
    expect(await cart.add('oat')).to.deep.equal(['tea', 'jam', 'oat']);
  });

  it('refuses a read at a former owner', async () => {
    const host = await startHost();
    const cart = await host.open();
    host.resumeFromPause();
    expect(await outcomeOf(cart.items())).to.equal('cart has moved to another host');
  });

  context('after a write has timed out', () => {
    let cart: Cart;
    let write: Delayed;
    beforeEach(async () => {
      const host = await startHost();
      cart = await host.open();
      const [delayed, outcome] = [host.delayNext(), outcomeOf(cart.add('late'))];
      write = await delayed;
      write.timeOut();
      expect(await outcome).to.equal('timeout');
    });

    it('refuses it if it arrives after an acknowledged change', async () => {
      await cart.add('tea');
      await write.arrive();
      expect(await stored()).to.deep.equal(['tea']);
    });

    it('refuses it once a read has shown the cart without it', async () => {
      expect(await cart.items()).to.deep.equal([]);
      await write.arrive();
      expect(await stored()).to.deep.equal([]);
    });

    it('builds on it if it arrives before the next change', async () => {
      await write.arrive();
      await cart.add('tea');
      expect(await stored()).to.deep.equal(['late', 'tea']);
    });
  });
});
