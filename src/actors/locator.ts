// Finds out where a call must go: to an actor of this host, or to another host.
//
// A remembered owner is only a hint. It counts if its node confirms the name. Otherwise a claim decides, which either
// meets the living owner or starts the actor here.

import type { Contact } from '../base/contracts/contact.js';
import { DisgoverError, quote, shown } from '../base/errors.js';
import { type Abortable, abortable, withTimeout } from '../base/runtime/abort.js';
import { LatestMap } from '../base/runtime/latest-map.js';
import { isSameJson } from '../base/wire/json.js';
import type { Disgover } from '../node/disgover.js';
import type { Activations } from './activations.js';
import type { Settings } from './options.js';
import { HOST_PREFIX, type OtherHosts } from './other-hosts.js';

export interface LocatorParts {
  readonly node: Disgover;
  readonly settings: Settings;
  readonly activations: Pick<Activations<unknown>, 'isRunning' | 'changeOf' | 'start' | 'takesActors'>;
  readonly otherHosts: OtherHosts;
}

const REMEMBERED_OWNERS = 20_000;
/** If an owner takes longer to confirm its name, the claim begins. That starts the wait for a dead owner early. */
const CONFIRM_MS = 200;

export class Locator {
  /** The number of calls that wait. */
  waiting = 0;
  readonly owners = new LatestMap<string, Contact>(REMEMBERED_OWNERS);
  readonly #parts: LocatorParts;

  constructor(parts: LocatorParts) {
    this.#parts = parts;
  }

  /**
   * One step of a call whose actor does not run here. Resolves to a host that has just confirmed that it has or takes
   * the actor, or to `undefined` if the call must look at this host again. @throws as `Actors.locate`.
   */
  async step(name: string): Promise<Contact | undefined> {
    const { activations, otherHosts } = this.#parts;
    const known = this.owners.get(name);
    if (known !== undefined) {
      if (await this.#confirms(known)) return known;
      this.forget(name, known);
      return undefined;
    }
    const change =
      activations.changeOf(name) ?? (activations.takesActors ? activations.start(name) : undefined);
    const owner = await (change ?? this.#find(name));
    if (owner !== undefined) this.owners.set(name, owner);
    return owner ?? (change === undefined ? otherHosts.pick() : undefined);
  }

  forget(name: string, owner: Contact): void {
    if (this.owners.get(name) === owner) this.owners.delete(name);
  }

  /** Counts a call as waiting during `work`. `since`: when it has begun. @throws `ERR_BUSY`, `ERR_TIMEOUT`; as `work`. */
  async wait<Result>(
    name: string,
    since: number,
    work: () => Promise<Result>,
    signal?: Abortable,
  ): Promise<Result> {
    const { runtime } = this.#parts.node;
    const { maxWaiting, timeoutMs } = this.#parts.settings;
    if (this.waiting >= maxWaiting)
      throw new DisgoverError('BUSY', `${maxWaiting} calls wait for their actors`);
    const reason = () =>
      new DisgoverError('TIMEOUT', `the actor ${quote(name)} was not reached in ${timeoutMs} ms`);
    const ms = since + timeoutMs - runtime.now();
    if (ms <= 0) throw reason();
    this.waiting++;
    try {
      return await withTimeout({ timers: runtime, ms, signal, reason }, (stop) => abortable(work(), stop));
    } finally {
      this.waiting--;
    }
  }

  /** If the find cannot tell, the host that is asked to take the actor will find out. */
  #find(name: string): Promise<Contact | undefined> {
    const { node, settings } = this.#parts;
    return node.find({ name: settings.prefix + name }, { fresh: true, alive: true }).catch((error) => {
      if (error?.code === 'ERR_BAD_ID' || error?.code === 'ERR_CLOSED') throw error;
      return undefined;
    });
  }

  #confirms(owner: Contact): Promise<boolean> {
    const { node } = this.#parts;
    return withTimeout({ timers: node.runtime, ms: CONFIRM_MS }, (late) =>
      abortable(node.ping(owner), late),
    ).then(
      (current) => isSameJson(current, owner),
      () => false,
    );
  }
}

/** Names that differ only in their Unicode form have one id, and so one actor. @throws DisgoverError `ERR_BAD_ID`. */
export function normalName(name: unknown): string {
  if (typeof name === 'string' && name !== '' && !name.startsWith(HOST_PREFIX)) return name.normalize('NFC');
  const expected = `a string that is not empty and does not begin with "${HOST_PREFIX}"`;
  throw new DisgoverError('BAD_ID', `the name of an actor must be ${expected}, got ${shown(name)}`);
}
