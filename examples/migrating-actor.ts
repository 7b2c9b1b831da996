// An actor moves from one node to another. The new host registers its contact with a newer clock. That
// version wins at the holders and at the old host.

import { Disgover, idOf } from 'disgover';
import { advance, vectorClock } from 'disgover/arbiters/vector-clock';
import { tcp } from 'disgover/transports/tcp';

interface Placement {
  readonly city: string;
}

// `vectorClock()` is the default; it is written out to show where an arbiter goes.
const start = (...seeds: Disgover[]) =>
  Disgover.start({
    transport: tcp(),
    seeds: seeds.map(({ contact }) => contact),
    ...vectorClock(),
  });

const berlin = await start();
const paris = await start(berlin);
const all = [berlin, paris, await start(berlin), await start(paris), await start(berlin, paris)];

const cart = await berlin.register({ id: idOf('cart-42'), data: { city: 'berlin' } });

/**
 * Finds the actor from every node. In so small a group each node is a holder, and sees a change as it is stored. In
 * a large one, a notice reaches the caches a moment later; `{ fresh: true }` asks the holders instead.
 */
async function seenBy(nodes: readonly Disgover[]): Promise<string> {
  const contacts = await Promise.all(nodes.map((node) => node.find<Placement>(cart.id)));
  return contacts.map((contact) => contact?.data?.city ?? 'nowhere').join(' ');
}

console.log('registered:', await seenBy(all));

// Register at the new host before the old host unregisters, so that the actor can always be found.
const moved = await paris.register({ ...advance(cart), data: { city: 'paris' } });
await berlin.unregister(cart.id);
const afterwards = await seenBy(all);
console.log('moved:     ', afterwards);

// A host that missed the move cannot undo it: `register` resolves to the newer contact.
const winner = await berlin.register(cart);
console.log('old again: ', await seenBy(all));
await berlin.unregister(cart.id);

// After the withdrawal no node finds the actor, and its old contact does not come back.
await paris.unregister(moved);
const atLast = await seenBy(all);
console.log('ended:     ', atLast);

await Promise.all(all.map((node) => node.close()));
if (afterwards !== 'paris paris paris paris paris') throw new Error('some nodes missed the move');
if (winner.vectorClock !== 1) throw new Error('an older contact won');
if (!/^nowhere( nowhere){4}$/.test(atLast)) throw new Error('the actor has come back');
