// One reader of a holder, and the notices that are on their way to it.

import type { ContactId } from '../../../../base/id/contact-id.ts';
import type { Alarms } from '../../../../base/runtime/alarms.ts';
import { takeIdsThatFit } from '../../../../base/wire/frames.ts';
import { type Reach, reachOf } from '../../../../base/wire/reach.ts';
import type { Session } from '../../../../net/session/session.ts';
import type { OwnNode } from '../../../own-node.ts';

export interface Reader {
  /** The transports among whose nodes it looks for holders. `undefined` stands for all. */
  readonly reach: Reach | undefined;
  notify(id: ContactId): void;
}

export interface RemoteReaderDeps {
  readonly alarms: Pick<Alarms, 'sleep'>;
  readonly self: Pick<OwnNode, 'contact'>;
}

/** The pause between two notices to one reader, so that a burst of changes shares one. */
const NOTICE_GAP_MS = 50;

export class RemoteReader implements Reader {
  readonly reach: Reach;
  readonly #deps: RemoteReaderDeps;
  #session: Session | undefined;
  // Set while notices are being sent. Each id was a grant.
  #unsent: Set<ContactId> | undefined;

  constructor(session: Session, deps: RemoteReaderDeps) {
    this.reach = reachOf(session);
    this.#deps = deps;
    this.#session = session;
  }

  notify(id: ContactId): void {
    if (this.#unsent !== undefined) this.#unsent.add(id);
    else if (this.#session !== undefined) void this.#send(new Set([id]));
  }

  /** The end of the session is a notice for all its ids. Their grants expire, and must not keep it in memory until then. */
  close(): void {
    this.#session = undefined;
  }

  /** A notice is not repeated: the reader's next renewal finds out. */
  async #send(ids: Set<ContactId>): Promise<void> {
    const { alarms, self } = this.#deps;
    this.#unsent = ids;
    // A notice must follow the response that it ends, which may be made in this turn.
    await alarms.sleep(0);
    while (ids.size > 0 && this.#session !== undefined) {
      const changed = takeIdsThatFit(ids);
      const ping = (requestId: number) =>
        ({ type: 'ping', requestId, id: self.contact.idBytes, changed }) as const;
      const sent = this.#session.pending.request(ping, 'pong', {}).catch(() => {});
      await (ids.size > 0 ? sent : alarms.sleep(NOTICE_GAP_MS));
    }
    this.#unsent = undefined;
  }
}
