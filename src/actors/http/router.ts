// Brings a request or an upgrade to its actor.
//
// Only the host that the client has asked forwards. A host that gets a forwarded request serves it or refuses it, so
// no request travels in a circle. The first host tries again only after such a refusal, or if it could not connect, so
// no actor sees a request twice.

import type { Contact } from '../../base/contracts/contact.js';
import { DisgoverError, type ErrorCode, quote } from '../../base/errors.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import { sleep } from '../../base/runtime/sleep.js';
import type { Disgover } from '../../node/disgover.js';
import { ActivationFailed, type Activations } from '../activations.js';
import { Calls } from '../calls.js';
import { type Locator, normalName } from '../locator.js';
import type { Settings } from '../options.js';
import type { Reports } from '../reports.js';
import { originOf } from './connect.js';
import { forward } from './forward.js';
import { bodyBytes, EXPECT, FORWARDED, MISDIRECTED } from './headers.js';
import { type Incoming, IncomingUpgrade } from './incoming.js';
import { refuse } from './refuse.js';
import { LINGER_MS, RemoteHost } from './remote-host.js';

export interface RouterDeps<Actor> {
  readonly node: Disgover;
  readonly settings: Settings;
  readonly reports: Reports;
  readonly activations: Activations<Actor>;
  readonly locator: Locator;
}

type Handler<Actor> = (actor: Actor) => unknown;

const REMEMBERED_HOSTS = 1_024;
/** The pause before each attempt. A location is often stale once, so the second attempt follows at once. */
const PAUSES_MS = [0, 0, 10, 50, 100, 250];

/** Any other failure gets 503, which tells the client that no actor has seen the request. */
const STATUS: Partial<Record<ErrorCode, number>> = {
  ERR_BAD_ID: 400,
  ERR_BAD_OPTION: 500,
  ERR_LINK_LOST: 502,
};

/** Marks a request that an actor has got. A second actor could be at another host, so the first would see it twice. */
const SERVED = Symbol('served');

export class Router<Actor> {
  readonly #deps: RouterDeps<Actor>;
  readonly #hosts = new LatestMap<unknown, RemoteHost>(REMEMBERED_HOSTS);
  /** The calls whose actor did not run here when they arrived. */
  readonly #calls = new Calls();
  #takesSockets = true;

  constructor(deps: RouterDeps<Actor>) {
    this.#deps = deps;
  }

  /** Resolves when the call has ended. Never rejects. */
  async route(given: string, incoming: Incoming, handle: Handler<Actor>): Promise<void> {
    try {
      const name = normalName(given);
      this.#check(incoming);
      if (this.#deps.activations.isRunning(name)) await this.#serve(name, incoming, handle);
      else await this.#calls.track(incoming, this.#deliver(name, incoming, handle));
    } catch (error) {
      if (incoming.request.socket.destroyed) return;
      if (error instanceof ActivationFailed) return refuse(incoming, 500, error.message);
      const code = error instanceof DisgoverError ? error.code : 'ERR_INTERNAL';
      if (code !== 'ERR_BAD_ID') this.#deps.reports.fail(given, 'route', error);
      refuse(incoming, STATUS[code] ?? 503, code);
    }
  }

  /** Follows the release of the last name. It ends the sockets that lead through this host. */
  async drain(): Promise<void> {
    const { node, settings } = this.#deps;
    if (settings.url !== undefined) await sleep(node.runtime, LINGER_MS);
    this.#takesSockets = false;
    await this.#calls.finish(node.runtime, settings.graceMs);
  }

  /** These fail for a local actor, too, so that a mistake shows before there is a second host. */
  #check(incoming: Incoming): void {
    const { request } = incoming;
    if (this.#deps.settings.url === undefined)
      throw new DisgoverError('BAD_OPTION', 'actors: route and upgrade need the option url');
    if (request.httpVersionMajor > 1)
      throw new DisgoverError('BAD_OPTION', 'actors: route needs a server that speaks HTTP/1.1');
    if (SERVED in request)
      throw new DisgoverError('BAD_OPTION', 'actors: this request has already reached an actor');
    if (
      (request.readableDidRead || request.readableFlowing || request.readableEncoding) &&
      bodyBytes(request) > 0
    )
      throw new DisgoverError(
        'BAD_OPTION',
        'actors: call route before a body parser or anything else reads the body',
      );
    if (this.#takesSockets) return;
    if (incoming instanceof IncomingUpgrade)
      throw new DisgoverError('CLOSED', 'this host has drained, and takes no sockets');
    incoming.end?.();
  }

  #deliver(name: string, incoming: Incoming, handle: Handler<Actor>): Promise<unknown> {
    const isForwarded = FORWARDED in incoming.request.headers;
    return isForwarded
      ? this.#serveOrRefuse(name, incoming, handle)
      : this.#serveOrForward(name, incoming, handle);
  }

  async #serveOrRefuse(name: string, incoming: Incoming, handle: Handler<Actor>): Promise<unknown> {
    const { node, activations, locator } = this.#deps;
    const since = node.runtime.now();
    const mayStart = () => incoming.request.headers[FORWARDED] === 'activate' && activations.takesActors;
    while (!activations.isRunning(name)) {
      const mayRunHere = activations.changeOf(name) !== undefined || mayStart();
      if (!mayRunHere || (await locator.wait(name, since, () => locator.step(name))) !== undefined)
        return incoming.response.writeHead(421, { [MISDIRECTED]: 'true', 'content-length': 0 }).end();
    }
    return this.#serve(name, incoming, handle);
  }

  async #serveOrForward(name: string, incoming: Incoming, handle: Handler<Actor>): Promise<unknown> {
    const { node, activations, locator, reports } = this.#deps;
    const since = node.runtime.now();
    // A short body is parsed just after its headers, and can then travel with them.
    await undefined;
    for (let attempts = 0; !activations.isRunning(name); ) {
      const askedAt = node.runtime.now();
      // The first attempt may be a guess, since a host refuses a request for an actor that it does not have.
      const mayTry = (hint: Contact) => attempts === 0 && this.#isAtFreshHost(hint);
      const remembered = locator.owners.get(name);
      const owner =
        remembered !== undefined && mayTry(remembered)
          ? remembered
          : await locator.wait(name, since, () => locator.step(name, mayTry));
      if (incoming.request.socket.destroyed) return;
      if (owner === undefined) continue;
      const host = this.#hostOf(name, owner);
      // If the host was not fresh, this is no guess, so the host has just confirmed that it has or takes the actor.
      if (!host.isFreshAt(askedAt)) host.onServed(askedAt);
      const purpose = activations.takesActors ? 'call' : 'activate';
      let failure: unknown;
      try {
        const accepted = await forward(incoming, { name, owner, host, purpose });
        if (accepted !== undefined) {
          host.onServed(askedAt);
          reports.counts.forwarded++;
          return accepted.ended;
        }
        failure = new DisgoverError(
          'TIMEOUT',
          `${host.url} keeps refusing ${quote(name)}: is it its owner's url?`,
        );
      } catch (error) {
        if ((error as DisgoverError).code !== 'ERR_DIAL_FAILED') throw error;
        failure = error;
      }
      locator.forget(name, owner);
      await this.#pause(name, since, ++attempts, failure);
    }
    return this.#serve(name, incoming, handle);
  }

  /** @throws if the call may not wait any longer. `failure` then tells more than a timeout would. */
  async #pause(name: string, since: number, attempts: number, failure: unknown): Promise<void> {
    const { node, locator } = this.#deps;
    const ms = PAUSES_MS[Math.min(attempts, PAUSES_MS.length - 1)] as number;
    if (ms > 0)
      await locator
        .wait(name, since, () => sleep(node.runtime, ms))
        .catch((error) => Promise.reject(failure ?? error));
  }

  #serve(name: string, incoming: Incoming, handle: Handler<Actor>): Promise<void> {
    const { headers, socket } = Object.assign(incoming.request, { [SERVED]: true });
    return this.#deps.activations.call(name, incoming, async (actor) => {
      // The socket of an injected request, as in tests of Fastify, lacks this property.
      if (socket.writable === false) return;
      if (FORWARDED in headers) {
        if (EXPECT in headers) incoming.response.writeProcessing();
        // The actor may pass its headers on to another actor.
        for (const header of [FORWARDED, EXPECT]) delete headers[header];
      }
      try {
        await handle(actor);
      } catch (error) {
        this.#deps.reports.fail(name, 'handle', error);
        if (incoming instanceof IncomingUpgrade && incoming.isAnswered) incoming.destroy();
        else refuse(incoming, 500, 'the actor has failed');
      }
      await incoming.closed;
    });
  }

  #isAtFreshHost(owner: Contact): boolean {
    return this.#hosts.get(urlOf(owner))?.isFreshAt(this.#deps.node.runtime.now()) === true;
  }

  /** @throws DisgoverError `ERR_BAD_URL`. */
  #hostOf(name: string, owner: Contact): RemoteHost {
    const url = urlOf(owner);
    const known = this.#hosts.get(url);
    if (known !== undefined) return known;
    const deps = { ...this.#deps, isStillAt: this.#isStillAt.bind(this) };
    const host = new RemoteHost(deps, originOf(url, `the url of the owner of ${quote(name)}`));
    this.#hosts.set(url, host);
    return host;
  }

  async #isStillAt(name: string, owner: Contact): Promise<boolean> {
    const { activations, locator } = this.#deps;
    locator.owners.set(name, undefined);
    const present = activations.isRunning(name) ? undefined : await locator.step(name).catch(() => undefined);
    return present !== undefined && urlOf(present) === urlOf(owner);
  }
}

function urlOf({ data }: Contact): unknown {
  return (data as { readonly url?: unknown } | null | undefined)?.url;
}
