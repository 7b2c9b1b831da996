// The parts that only a listening node has: it holds replicas, votes, serves watchers and relays for others. A web
// page seldom listens, so it loads this file only if it does (`serving.browser.ts`).

import { Ledger, type LedgerDeps } from '../dht/claim/pledges/ledger.js';
import type { GroupTerms } from '../dht/claim/pledges/terms.js';
import { Reservations, type ReservationsDeps } from '../dht/claim/reservations.js';
import { TakeoverVotes, type TakeoverVotesDeps } from '../dht/claim/takeover-votes.js';
import { Handoff, type HandoffDeps } from '../dht/holder/handoff.js';
import { Holder, type HolderDeps } from '../dht/holder/holder.js';
import { RelayService, type RelayServiceDeps } from '../dht/relay-service/relay-service.js';
import { Watchers, type WatchersDeps } from '../dht/watch/watchers.js';
import { answerFindNode, type FindNodeDeps } from '../net/rpc/handlers/find-node.js';
import type { ReceiveDeps } from '../net/rpc/receive.js';

export interface ServingParts {
  takeoverVotes: TakeoverVotes;
  reservations: Reservations;
  holder: Holder;
  handoff: Handoff;
  relayService: RelayService;
  watchers: Watchers;
  /** Only with the option `maxLeaseMs`. */
  ledger: Ledger | undefined;
  answerFindNode: ReceiveDeps['answerFindNode'];
}

type AllDeps = HolderDeps &
  TakeoverVotesDeps &
  ReservationsDeps &
  HandoffDeps &
  RelayServiceDeps &
  WatchersDeps &
  FindNodeDeps &
  LedgerDeps & { readonly groupTerms: GroupTerms | undefined };

/** Adds the parts to the engine. They read each other from it, so a constructor may use only earlier ones. */
export async function serve(client: Omit<AllDeps, keyof ServingParts>): Promise<void> {
  const engine = client as typeof client & ServingParts;
  engine.takeoverVotes = new TakeoverVotes(engine);
  engine.reservations = new Reservations(engine);
  engine.holder = new Holder(engine);
  engine.handoff = new Handoff(engine);
  engine.relayService = new RelayService(engine);
  engine.watchers = new Watchers(engine);
  engine.ledger = engine.groupTerms && new Ledger(engine, engine.groupTerms);
  engine.answerFindNode = (request, session) => answerFindNode(request, session, engine);
}
