// A directory of actors by service. Each actor is registered at its host, under its own id and under its
// service. Any node can find the actors of a service. When a host stops, its actors leave the list.

import { type ContactId, Disgover, idOf } from 'disgover';
import { gSet } from 'disgover/arbiters/g-set';
import { tcp } from 'disgover/transports/tcp';

interface Actor {
  readonly greeting: string;
  /** The address at which its host accepts messages for it. */
  readonly mailbox: string;
}

class Directory {
  readonly #node: Disgover;
  /** The actors of this host, by service. */
  readonly #actors = new Map<string, ContactId[]>();

  constructor(node: Disgover) {
    this.#node = node;
  }

  async register(service: string, actor: Actor): Promise<void> {
    const { id } = await this.#node.register({ data: actor }); // gets a random id
    const actors = [...(this.#actors.get(service) ?? []), id];
    this.#actors.set(service, actors);
    await this.#node.register({ id: idOf(service), data: { actors } });
  }

  async find(service: string): Promise<Actor[]> {
    const listing = await this.#node.find<{ actors: ContactId[] }>(idOf(service));
    const actors = (listing?.data?.actors ?? []).map((id) => this.#node.find<Actor>(id));
    return (await Promise.all(actors)).flatMap((contact) => contact?.data ?? []);
  }
}

const options = { group: 'actors', ...gSet({ path: 'actors', leases: true }) };
const first = await Disgover.start({ transport: tcp(), ...options });
const join = () => Disgover.start({ transport: tcp(), seeds: [first.contact], ...options });
const [monday, tuesday, client] = [await join(), await join(), await join()];

await Promise.all([
  new Directory(monday).register('greeter', { greeting: 'hello', mailbox: '10.0.0.1:9000' }),
  new Directory(tuesday).register('greeter', { greeting: 'bonjour', mailbox: '10.0.0.2:9000' }),
]);

const directory = new Directory(client);
for (const { greeting, mailbox } of await directory.find('greeter'))
  console.log(`the greeter at ${mailbox} says ${greeting}`);
await monday.close();
console.log('greeters without monday:', (await directory.find('greeter')).length);

await Promise.all([first, tuesday, client].map((node) => node.close()));
