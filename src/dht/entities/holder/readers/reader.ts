// One reader of a holder, and the notices that are on their way to it.
//
// A long list of ids goes out one frame at a time, each after the response to the last. A reader that keeps asking, but leaves its
// notices unanswered, would so fill the holder's memory. Its session is closed, which is a notice for all its ids.

import type { ContactId } from '../../../../base/id/contact-id.ts';
import { limits } from '../../../../base/limits.ts';
import type { Alarms } from '../../../../base/runtime/alarms.ts';
import { sleep } from '../../../../base/runtime/sleep.ts';
import { takeIdsThatFit } from '../../../../base/wire/frames.ts';
import { type Reach, reachOf } from '../../../../base/wire/reach.ts';
import type { Session } from '../../../../net/session/session.ts';
import type { ResolvedOptions } from '../../../options.ts';
import type { OwnNode } from '../../../own-node.ts';

export interface Reader {
  /** The transports among whose nodes it looks for holders. `undefined` stands for all. */
  readonly reach: Reach | undefined;
  notify(id: ContactId): void;
}

export interface RemoteReaderDeps {
  readonly alarms: Pick<Alarms, 'sleep'>;
  readonly options: Pick<ResolvedOptions, 'runtime'>;
  readonly self: Pick<OwnNode, 'contact'>;
}

/** The pause between two notices to one reader, so that a burst of changes shares one. */
const NOTICE_GAP_MS = 50;
/** A reader with no more unsent ids than this is not the one that has filled the backlog. */
const FEW_UNSENT = 256;

/** The unsent ids of all readers of a holder. */
export interface Backlog {
  size: number;
}

export class RemoteReader implements Reader {
  readonly reach: Reach;
  readonly #deps: RemoteReaderDeps;
  readonly #backlog: Backlog;
  #session: Session | undefined;
  // Set while notices are being sent. Each id was a grant.
  #unsent: Set<ContactId> | undefined;

  constructor(session: Session, backlog: Backlog, deps: RemoteReaderDeps) {
    this.reach = reachOf(session);
    this.#deps = deps;
    this.#backlog = backlog;
    this.#session = session;
  }

  notify(id: ContactId): void {
    if (this.#session === undefined || this.#unsent?.has(id)) return;
    this.#backlog.size++;
    if (this.#unsent === undefined) return void this.#send(new Set([id]));
    const { size } = this.#unsent.add(id);
    if (size > FEW_UNSENT && this.#backlog.size > limits.noticesUnsent)
      this.#session.close('SLOW_READER', `${size} notices are unsent`);
  }

  /** The end of the session is a notice for all its ids. Their grants expire, and must not keep it in memory until then. */
  close(): void {
    this.#session = undefined;
    this.#backlog.size -= this.#unsent?.size ?? 0;
    this.#unsent?.clear();
  }

  /** A notice is not repeated: the reader's next renewal finds out. */
  async #send(ids: Set<ContactId>): Promise<void> {
    const { alarms, options, self } = this.#deps;
    this.#unsent = ids;
    // A notice must follow the response that it ends, which may be made in this turn. An alarm could take 16 ms.
    await sleep(options.runtime, 0);
    while (ids.size > 0 && this.#session !== undefined) {
      const changed = takeIdsThatFit(ids);
      this.#backlog.size -= changed.length;
      const ping = (requestId: number) =>
        ({ type: 'ping', requestId, id: self.contact.idBytes, changed }) as const;
      const sent = this.#session.pending.request(ping, 'pong', {}).catch(() => {});
      await (ids.size > 0 ? sent : alarms.sleep(NOTICE_GAP_MS));
    }
    this.#unsent = undefined;
  }
}
