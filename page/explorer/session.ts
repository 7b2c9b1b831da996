// The state of the network that the first two parts of the page share, and the user's actions on it.

import type { Contact } from 'disgover';
import { Engine } from './engine.ts';
import type { Lookup, Settings } from './worker/network.ts';
import type { Notice } from './worker/notices.ts';

/** With small buckets, a lookup among few nodes takes as many hops as one in a very large network. */
export const SETTINGS: Settings = { nodes: 100, k: 3, alpha: 2 };
export const FIRST_NAME = 'billing';
/** As long as a cache keeps a result. */
export const WAIT_SECONDS = 30;
const STEP_MS = 900;
/** Replaces the engine's message for these codes. */
const EXPLANATIONS = new Map<string | undefined, string>([
  ['NO_NODES', 'This node knows no running node any more. Reload the page for a new network.'],
  ['BAD_ID', 'A name can have at most 255 bytes.'],
]);

/** The id of a node is the base64 of its name. */
export const nameOf = (id: string): string => atob(id);

export interface Change {
  readonly cause: string;
  /** Those about the name that is drawn. */
  readonly notices: readonly Notice[];
}

export class Session {
  joined = 0;
  ids: readonly string[] = [];
  readonly dead = new Set<string>();
  lookup: Lookup | undefined;
  /** How many steps of the lookup are shown. */
  shown = 0;
  /** A change, a wait or a failure has come after the lookup. */
  isOutdated = false;
  selected: { readonly id: string; readonly contacts: readonly Contact[] } | undefined;
  /** The last change to the network. It came before the lookup, unless `isOutdated`. */
  change: Change | undefined;
  status: { readonly text: string; readonly isFault?: boolean } | undefined;
  readonly #engine: Engine;
  readonly #onChange: () => void;
  /** Is ahead of `selected` while the contacts are on their way. */
  #selectedId: string | undefined;
  /** The name that was last registered or looked for. */
  #name = FIRST_NAME;
  #waitedSeconds = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(onChange: () => void) {
    this.#onChange = onChange;
    this.#engine = new Engine((joined) => {
      this.joined = joined;
      if (joined % 20 === 0) onChange();
    });
    void this.#act(async () => {
      this.ids = await this.#engine.call('start', SETTINGS);
      await this.#begin(await this.#engine.call('example', FIRST_NAME));
    });
  }

  get isPlaying(): boolean {
    return this.#timer !== undefined;
  }

  find(name: string): Promise<void> {
    return this.#act(async () => this.#begin(await this.#engine.call('find', name, this.#asker)));
  }

  /** Looks the last name up without the cache. */
  lookUpAgain(asker = this.#asker): Promise<void> {
    const name = this.#name;
    return this.#act(async () => this.#begin(await this.#engine.call('lookUp', name, asker)));
  }

  register(name: string): Promise<void> {
    return this.#act(async () => {
      const { host, url, notices } = await this.#engine.call('register', name, this.#asker);
      this.#name = name;
      this.isOutdated = true;
      this.change = undefined;
      if (name === this.lookup?.name) this.#record(`${nameOf(host)} registers ${url}.`, notices);
      this.status = {
        text: `${nameOf(host)} has registered the name at the closest nodes that it reaches. Now find it.`,
      };
    });
  }

  changeAddress(name: string, host: string): Promise<void> {
    return this.#act(async () => {
      const { url, notices } = await this.#engine.call('registerAt', name, host);
      this.#record(`The host ${nameOf(host)} changes the address to ${url}.`, notices);
    });
  }

  select(id: string): Promise<void> {
    return this.#act(() => this.#select(id));
  }

  kill(id: string): Promise<void> {
    this.dead.add(id);
    return this.#act(async () => {
      const cause = `${nameOf(id)} is killed, and its peers see their connections break.`;
      this.#record(cause, await this.#engine.call('kill', id));
    });
  }

  async killAndLookUp(id: string): Promise<void> {
    await this.kill(id);
    const { change, lookup } = this;
    await this.lookUpAgain();
    if (change?.notices.length && this.lookup?.id === lookup?.id) this.change = change;
    this.status ??= {
      text: `${nameOf(id)} is dead. Its peers see their connections break, stop asking it, and refill their buckets. This lookup skips the cache.`,
    };
    this.#onChange();
  }

  wait(): Promise<void> {
    return this.#act(async () => {
      const notices = await this.#engine.call('wait', 1_000 * WAIT_SECONDS);
      this.#record(`${WAIT_SECONDS} seconds pass.`, notices);
      if (this.change?.notices.length === 0) this.change = undefined;
      await this.#select(this.#selectedId ?? this.#asker);
      this.#waitedSeconds += WAIT_SECONDS;
      this.status = {
        text: `${this.#waitedSeconds} seconds have passed. No result is cached for over ${WAIT_SECONDS}, so the next find asks again.`,
      };
    });
  }

  /** `goesOn`: the following steps appear by themselves. */
  show(count: number, goesOn = false): void {
    const last = this.lookup?.steps.length ?? 0;
    clearTimeout(this.#timer);
    this.shown = Math.max(0, Math.min(count, last));
    this.#timer = goesOn && count < last ? setTimeout(() => this.show(count + 1, true), STEP_MS) : undefined;
    this.#onChange();
  }

  get #asker(): string {
    return [this.lookup?.asker ?? [], this.ids].flat().find((id) => !this.dead.has(id)) as string;
  }

  async #begin(lookup: Lookup): Promise<void> {
    await this.#select(this.#selectedId ?? lookup.asker);
    this.lookup = lookup;
    this.#name = lookup.name;
    this.isOutdated = false;
    this.change = undefined;
    this.show(matchMedia('(prefers-reduced-motion: reduce)').matches ? lookup.steps.length : 1, true);
  }

  #record(cause: string, notices: readonly Notice[]): void {
    this.isOutdated = true;
    this.change = { cause, notices: notices.filter(({ id }) => id === this.lookup?.id) };
    this.show(Infinity);
  }

  async #select(id: string): Promise<void> {
    this.#selectedId = id;
    this.selected = { id, contacts: await this.#engine.call('contactsOf', id) };
  }

  async #act(action: () => Promise<void>): Promise<void> {
    this.status = undefined;
    await action().catch(({ message }: Error) => {
      this.isOutdated = true;
      const text = EXPLANATIONS.get(message.split(':')[0]) ?? message;
      this.status = { text, isFault: true };
    });
    this.#onChange();
  }
}
