// Follows the agent: applies its changes to the listing, and tracks whether the connection is up.

import { AgentClient, AgentError, type Control, type Health } from '../src/client/index.js';
import { Listing } from './listing.js';
import { visiblePage, whileVisible } from './visibility.js';

export type Connection =
  | { readonly type: 'connecting' | 'live' }
  /** The page shows the state of `since`. `reason`: the agent's error message, if it has sent one. */
  | { readonly type: 'lost'; readonly since: number; readonly reason: string | undefined }
  /** The agent needs a token. `reason`: why it refused the given one. */
  | { readonly type: 'refused'; readonly reason: string | undefined };

const TOKEN = 'disgover token';
const RETRY_MS = 2_000;
/** Shortest pause between two renderings. It grows to `PAUSE` times the duration of a slow rendering. */
const PAUSE_MS = 200;
const PAUSE = 4;
const HEALTH_MS = 3_000;

export class Live {
  readonly listing = new Listing();
  connection: Connection = { type: 'connecting' };
  client: AgentClient;
  health: Health | undefined;
  control: Control | undefined;
  /** Whether the lists have arrived. They may be empty. */
  isFilled = false;
  readonly #onChange: () => void;
  /** The number of the last change. */
  #last: number | undefined;
  /** When the page stopped following because it was hidden. */
  #leftAt: number | undefined;
  #isDrawn = true;
  #nextAt = 0;

  /** `onChange` is called at most every `PAUSE_MS`. */
  constructor(onChange: () => void) {
    this.#onChange = onChange;
    this.client = clientWith(sessionStorage.getItem(TOKEN) ?? undefined);
    this.#follow();
    setInterval(() => {
      if (this.connection.type === 'live' && !document.hidden) this.#askHealth();
    }, HEALTH_MS);
  }

  /** The name of the agent, for display. */
  get name(): string {
    const { id, name } = this.health ?? {};
    const own = this.listing.lists.members.find((member) => member.id === id);
    return own?.isNamed ? own.label : (name ?? location.host);
  }

  /** Whether the agent is a guest or refused. */
  get isOutside(): boolean {
    return this.control?.state === 'guest' || this.control?.state === 'refused';
  }

  /** Stores the token until the tab is closed. */
  useToken(token: string): void {
    sessionStorage.setItem(TOKEN, token);
    this.client = clientWith(token);
    this.#become({ type: 'connecting' });
    this.#follow();
  }

  async #follow(): Promise<void> {
    const hasToken = sessionStorage.getItem(TOKEN) !== null;
    for (;;) {
      await visiblePage();
      if (this.connection.type === 'live') this.#become({ type: 'connecting' });
      const { signal, end } = whileVisible();
      try {
        const changes = this.client.watch({
          signal,
          health: 'any',
          after: this.#last,
          onConnect: () => {
            this.#become({ type: 'live' });
            this.#askHealth();
          },
          onRetry: (error) => this.#lose(error),
        });
        for await (const change of changes) {
          this.listing.apply(change);
          this.#last = change.number;
          this.isFilled = true;
          if (change.type === 'control') this.#askHealth();
          this.#draw();
        }
        this.#leftAt = Date.now();
      } catch (error) {
        if (error instanceof AgentError && (error.status === 401 || error.status === 403))
          return this.#become({ type: 'refused', reason: hasToken ? error.message : undefined });
        this.#lose(error);
        await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
      } finally {
        end();
      }
    }
  }

  async #askHealth(): Promise<void> {
    // A failure is reported by the connection that follows the changes.
    [this.health, this.control] = await Promise.all([
      this.client.health().catch(() => this.health),
      this.client.control().catch(() => this.control),
    ]);
    this.#draw();
  }

  #lose(error: unknown): void {
    const { connection } = this;
    // If the page was hidden, its content dates from the time when it stopped following.
    const heardAt = connection.type === 'connecting' ? this.#leftAt : undefined;
    const since = connection.type === 'lost' ? connection.since : (heardAt ?? Date.now());
    this.#become({ type: 'lost', since, reason: error instanceof AgentError ? error.message : undefined });
  }

  #become(connection: Connection): void {
    this.connection = connection;
    this.#draw();
  }

  #draw(): void {
    if (!this.#isDrawn) return;
    this.#isDrawn = false;
    const pause = Math.max(0, this.#nextAt - performance.now());
    // In a hidden tab, the frame comes only when the tab is visible again.
    setTimeout(() => {
      requestAnimationFrame(() => {
        this.#isDrawn = true;
        const startedAt = performance.now();
        this.#onChange();
        const drawnAt = performance.now();
        this.#nextAt = drawnAt + Math.max(PAUSE_MS, PAUSE * (drawnAt - startedAt));
      });
    }, pause);
  }
}

/** Uses the path of the page, since a proxy may serve the agent under any path. */
function clientWith(token: string | undefined): AgentClient {
  const { href } = new URL('.', location.href);
  return new AgentClient({ url: href, ...(token !== undefined && { token }) });
}
