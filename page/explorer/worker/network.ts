// A network of real nodes, and what the explorer does with it.

import { type Contact, type Disgover, idOf, type LookupStep } from 'disgover';
import { bandsAround } from '../../key-space/keys.ts';
import { type Notice, noticesIn } from './notices.ts';
import { PORT, Simulation } from './simulation.ts';

export interface Settings {
  readonly nodes: number;
  readonly k: number;
  readonly alpha: number;
}

export interface Lookup {
  readonly name: string;
  readonly id: string;
  readonly asker: string;
  /** The k running nodes that are closest to the name, if it was registered. */
  readonly holders: readonly string[];
  readonly steps: readonly LookupStep[];
  readonly found?: Contact | undefined;
  /** The node at the address of `found`. */
  readonly host?: string | undefined;
  /** `find` has sent no request. */
  readonly isCached?: boolean;
}

export interface Registered {
  readonly host: string;
  readonly url: string;
  readonly notices: readonly Notice[];
}

export interface Distribution extends Settings {
  /** The number of lookups, by their hops. */
  readonly counts: readonly number[];
  readonly missed: number;
  readonly meanResponses: number;
  readonly meanContacts: number;
}

const ZONES = ['eu', 'us', 'ap'];
const FIRST_PORT = 8080;
/** Enough for the notices of a change to arrive. */
const MOMENT_MS = 100;
const LOOKUPS = 100;
const LOOKUPS_OF_A_NAME = 4;

export class Network {
  /** Also the killed ones. */
  readonly nodes = new Map<string, Disgover>();
  readonly #simulation = new Simulation();
  readonly #settings: Settings;
  /** The port in the last registration of each name. */
  readonly #ports = new Map<string, number>();
  readonly #requests = new Map<string, number>();
  #living: readonly string[] = [];

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  async start(onJoined: (count: number) => void): Promise<readonly string[]> {
    const { nodes, k, alpha } = this.#settings;
    for (let number = 1; number <= nodes; number++) {
      const name = `n${number}`;
      const id = idOf(name);
      const timing = (kind: string) => kind === 'request' && this.#requests.set(id, this.#requestsOf(id) + 1);
      const node = await this.#simulation.start(name, {
        // A join through the closest node takes the fewest requests.
        seeds: number === 1 ? [] : [this.#node(this.#farthestFirst(name).at(-1) as string).contact],
        data: { zone: this.#simulation.choose(ZONES) },
        k,
        concurrency: alpha,
        // Hints are a second, larger cache of nodes. Without them, a lookup starts from the k-buckets alone.
        hintBytes: 0,
        metrics: { increment() {}, timing },
      });
      this.nodes.set(id, node);
      this.#living = [...this.#living, id];
      onJoined(number);
    }
    for (const node of this.nodes.values()) await this.#simulation.run(this.#fillBuckets(node));
    return this.#living;
  }

  /** Registers the name at one of the nodes that are far from it. */
  async register(name: string, notAt?: string): Promise<Registered> {
    if (this.nodes.has(idOf(name))) throw new Error('That is the name of a node. Choose another.');
    const host = this.#farthestFirst(name).find((id) => id !== notAt) ?? (notAt as string);
    return this.registerAt(name, host);
  }

  /** Each registration of a name has another port, so that a second one is a change. */
  async registerAt(name: string, host: string): Promise<Registered> {
    const port = (this.#ports.get(name) ?? FIRST_PORT - 1) + 1;
    const url = `http://${atob(host)}:${port}`;
    const notices = await this.#noticesAfter(() =>
      this.#simulation.run(this.#node(host).register({ name, data: { url } })),
    );
    this.#ports.set(name, port);
    return { host, url, notices };
  }

  /** A lookup that is worth watching: the first of three hops, or else the last one tried. */
  async example(name: string): Promise<Lookup> {
    const [host, ...askers] = this.#farthestFirst(name) as [string, ...string[]];
    let lookup: Lookup | undefined;
    for (const asker of askers) {
      // This sends the earlier askers their notices, so that the holders forget them.
      await this.#simulation.run(this.#node(host).unregister({ name }));
      this.#ports.delete(name);
      await this.registerAt(name, host);
      lookup = await this.lookUp(name, asker);
      if (lookup.found && (lookup.steps.at(-1)?.hop ?? 0) >= 3) break;
    }
    return lookup as Lookup;
  }

  /** Asks the network, whatever the node has in its cache. */
  async lookUp(name: string, asker: string): Promise<Lookup> {
    return (await this.#traceAndFind(name, asker)).traced;
  }

  async find(name: string, asker: string): Promise<Lookup> {
    const { traced, cached } = await this.#traceAndFind(name, asker);
    return cached ? { ...traced, steps: [], ...this.#withHost(cached), isCached: true } : traced;
  }

  kill(id: string): Promise<readonly Notice[]> {
    this.#living = this.#living.filter((other) => other !== id);
    return this.#noticesAfter(async () => this.#simulation.kill(id));
  }

  wait(ms: number): Promise<readonly Notice[]> {
    return this.#noticesAfter(() => this.#simulation.sleep(ms));
  }

  contactsOf(id: string): readonly Contact[] {
    return this.#node(id).routing.contacts();
  }

  async measure(): Promise<Distribution> {
    const counts: number[] = [];
    let [responses, missed] = [0, 0];
    for (let index = 0; index < LOOKUPS; index++) {
      const name = `name-${Math.floor(index / LOOKUPS_OF_A_NAME)}`;
      if (!this.#ports.has(name)) await this.register(name);
      const asker = this.#simulation.choose(this.#living);
      // As in `disgover hops`, a holder needs no request.
      const isHolder = this.#holdersOf(name).includes(asker);
      const steps = isHolder ? [] : (await this.#simulation.run(this.#node(asker).trace({ name }))).steps;
      const hops = steps.at(-1)?.hop ?? 0;
      if (!isHolder && steps.at(-1)?.found === undefined) missed++;
      else counts[hops] = (counts[hops] ?? 0) + 1;
      responses += steps.length;
    }
    const contacts = this.#living.reduce((sum, id) => sum + this.#node(id).routing.size, 0);
    return {
      ...this.#settings,
      counts: Array.from(counts, (count) => count ?? 0),
      missed,
      meanResponses: responses / LOOKUPS,
      meanContacts: contacts / this.#living.length,
    };
  }

  /** On a server, a node fills its buckets by itself. The browser build leaves that out, so it is introduced to random nodes. */
  async #fillBuckets(node: Disgover): Promise<void> {
    const known = new Set<string>(node.routing.contacts().map(({ id }) => id));
    for (const { ids } of bandsAround(
      node.id,
      this.#living.filter((id) => id !== node.id),
    )) {
      let strangers = ids.filter((id) => !known.has(id));
      while (strangers.length > 0 && ids.length - strangers.length < this.#settings.k) {
        const next = this.#simulation.choose(strangers);
        strangers = strangers.filter((id) => id !== next);
        await node.ping(`memory://${this.#node(next).contact.transport?.host}:${PORT}`);
      }
    }
  }

  /**
   * `find` reports no steps, and `trace` neither fills the cache nor earns a notice. They start together, so that they
   * take the same way. `cached` is a result that `find` has returned before any request was answered.
   */
  async #traceAndFind(name: string, asker: string) {
    if (idOf(name) === asker) throw new Error(`${name} is the node that asks. Look for another one.`);
    const node = this.#node(asker);
    const before = this.#requestsOf(asker);
    let cached: Contact | undefined;
    const finding = node.find({ name }).then((contact) => {
      if (this.#requestsOf(asker) === before) cached = contact;
      return contact;
    });
    const [own, { steps, found }] = await this.#simulation.run(
      Promise.all([finding.catch(() => undefined), node.trace({ name })]),
    );
    // A trace asks only other nodes, but the asker may be the last holder.
    return { traced: { ...this.#question(name, asker), steps, ...this.#withHost(found ?? own) }, cached };
  }

  /** Resolves to the notices that the nodes send during the action, and in the moment after it. */
  async #noticesAfter(action: () => Promise<unknown>): Promise<readonly Notice[]> {
    const notices: Notice[] = [];
    this.#simulation.onFrame = (frame, from, to) => notices.push(...noticesIn(frame, from, to));
    try {
      await action();
      await this.#simulation.sleep(MOMENT_MS);
    } finally {
      this.#simulation.onFrame = undefined;
    }
    return notices;
  }

  #question(name: string, asker: string) {
    return { name, id: idOf(name), asker, holders: this.#holdersOf(name) };
  }

  #holdersOf(name: string): readonly string[] {
    return this.#ports.has(name) ? this.#farthestFirst(name).slice(-this.#settings.k) : [];
  }

  #withHost(found: Contact | undefined) {
    const isHost = ({ contact }: Disgover) => contact.transport?.host === found?.transport?.host;
    return { found, host: [...this.nodes.values()].find(isHost)?.id };
  }

  #farthestFirst(name: string): readonly string[] {
    return bandsAround(idOf(name), this.#living).flatMap(({ ids }) => ids);
  }

  #requestsOf(id: string): number {
    return this.#requests.get(id) ?? 0;
  }

  #node(id: string): Disgover {
    return this.nodes.get(id) as Disgover;
  }
}
