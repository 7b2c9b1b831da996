// All parts of a node that decide who owns a name. `rules.ts` has the rules and their proof.
//
// - `claims.ts` runs the calls of `claim`, and `owner/` has the names that they have won.
// - `pledges/` keeps this host's books at the keepers.
// - `seats/` knows where the keepers are.
// - `keeper/` runs only in a node that has a seat.

import { hostOfEndpoint, isLoopback } from '../../../base/address/host.js';
import type { DisgoverError, Refusal } from '../../../base/errors.js';
import { contactIdOfBytes } from '../../../base/id/contact-id.js';
import { type KeeperStatus, noKeepersError, STILL_LOOKING } from '../../../base/keepers.js';
import { addressesOf, addressKey } from '../../../base/wire/addresses.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { Ping, Pong } from '../../../base/wire/messages.js';
import type { DialPolicy, DialTarget } from '../../../net/session/dial-policy.js';
import type { Session } from '../../../net/session/session.js';
import { askPledgedHost, pongOf } from './ask-owner.js';
import { Claims, type ClaimsDeps } from './claims.js';
import { Keeper, type KeeperDeps } from './keeper/keeper.js';
import { Ownerships } from './owner/ownerships.js';
import { Books } from './pledges/books.js';
import { seatNameOf, seatNameOfSelf } from './seats/seat-names.js';
import { type Seat, Seats } from './seats/seats.js';
import { errorOfSetup, statusOf, whyTooFew } from './seats/status.js';
import { Survey, type SurveyDeps } from './seats/survey.js';

export type ClaimingDeps = ClaimsDeps &
  KeeperDeps &
  SurveyDeps & { readonly dialPolicy: Pick<DialPolicy, 'trust'> };

/** A node with more seeds finds the keepers among these, or needs the option. */
const MAX_GUESSES = 16;

export class Claiming {
  readonly seats: Seats;
  /** Set while this node has a seat. */
  keeper: Keeper | undefined;
  readonly books: Books;
  readonly ownerships: Ownerships;
  readonly claims: Claims;
  readonly #deps: ClaimingDeps;
  readonly #survey: Survey;
  /** Whether readiness depends on the keepers. A node that only claims now and then has other work too. */
  #needsKeepers = false;

  /** The node's addresses must be known. @param isSelf Whether the node is its own only keeper. */
  constructor(deps: ClaimingDeps, isSelf: boolean) {
    const { options, self, dialPolicy, elapsed } = deps;
    const { keepers, seeds } = options;
    const given = typeof keepers === 'object' ? keepers : seeds.slice(0, MAX_GUESSES);
    const targets: [string, DialTarget][] = isSelf
      ? [[seatNameOfSelf(self.contact.id), self.contact]]
      : given.map((target) => [seatNameOf(target), target]);
    this.#deps = deps;
    this.seats = new Seats(new Map(targets), dialPolicy, () => elapsed.now());
    this.#survey = new Survey(deps, this);
    this.books = new Books(deps, this);
    this.ownerships = new Ownerships(deps);
    this.claims = new Claims(deps, this);
    this.seats.onChange = () => {
      this.#survey.hasSeenMature ||= this.seats.areMature;
      this.books.followSeats();
    };
    // Seeds are only a way to the keepers. They never make a node one.
    const own = this.seats.given.find(
      ({ target }) => isSelf || (this.isSeatless && isAt(self.contact, target)),
    );
    if (own !== undefined) this.sit(own);
    if (typeof keepers === 'object') this.needKeepers();
  }

  get isSeatless(): boolean {
    const { options, self } = this.#deps;
    return typeof options.keepers === 'object' && !self.isClientOnly && this.keeper === undefined;
  }

  sit(seat: Seat): void {
    this.seats.sit(seat);
    this.keeper = new Keeper(this.#deps, seat.post);
    this.seats.onResponse(seat, this.keeper.seating);
    if (!this.keeper.isSelf) this.#survey.start();
  }

  /** From now on, the node is ready only once it has seen that claims can win. */
  needKeepers(): void {
    this.#needsKeepers = true;
    if (!this.keeper?.isSelf) this.#survey.start();
  }

  /** A keeper does not wait for its fellows, or the first one of a new group could never be ready. */
  whyNotReady(): { readonly young?: string | undefined; readonly keepers?: string | undefined } {
    if (this.keeper !== undefined) return { young: this.keeper.whyNotReady };
    if (!this.#needsKeepers) return {};
    this.#survey.hasSeenMature ||= this.seats.areMature;
    if (this.#survey.hasSeenMature && !this.seats.areAllStrangers) return {};
    return {
      keepers: errorOfSetup(this.seats, 0)?.message ?? whyTooFew(this.seats, this.#deps.elapsed.now()),
    };
  }

  async askKeepers(): Promise<readonly KeeperStatus[]> {
    await this.#survey.askAll();
    // Seeds that are no keepers are nothing to report.
    if (this.#deps.options.keepers === undefined && this.seats.areAllStrangers) return [];
    return this.seats.current.map((seat) => statusOf(seat, this.#deps.elapsed.now()));
  }

  /** Answers a PING with `book`, `asksSeating` or `asksOwner`. */
  answer({ requestId, id, book, asksOwner }: Ping, asker: Session): Pong | Refusal | Promise<Pong> {
    if (asksOwner === 'host')
      return pongOf(requestId, this.ownerships.onAsked(contactIdOfBytes(id)) ?? 'none');
    if (asksOwner === 'keeper')
      return askPledgedHost(contactIdOfBytes(id), this).then((answer) => pongOf(requestId, answer));
    const { keeper } = this;
    if (keeper !== undefined && (!keeper.isSelf || this.#isOnThisMachine(asker)))
      return {
        type: 'pong',
        requestId,
        ...(book ? keeper.answer(id, book, asker) : { seating: keeper.seating }),
      };
    this.#survey.onMistaken();
    return this.#survey.mayFindSeat ? STILL_LOOKING : { type: 'pong', requestId };
  }

  /**
   * After a restart, a keeper with `'self'` gives out names at once, although other processes may still own them. That is
   * good enough for tests only.
   */
  #isOnThisMachine({ remote }: Session): boolean {
    const isInMemory = this.#deps.self.contact.addresses.every(({ type }) => type === 'memory');
    return isInMemory || isLoopback(hostOfEndpoint(remote));
  }

  /** Called when a session opens, and when its peer announces a claimed contact. */
  onPeer(session: Session, hasClaims = false): void {
    if (!this.keeper?.isSelf) this.keeper?.rivals.onPeer(session, hasClaims);
    else if (session.isKeeper && !session.isGuest) this.#giveUpSelf(session.peer as EncodedContact);
  }

  /** The node has believed itself to be the whole group. The other keeper may have given its names to others. */
  #giveUpSelf({ id }: EncodedContact): void {
    const warning = noKeepersError(`this node was its own keeper, and has met another keeper (${id})`);
    this.keeper = undefined;
    this.claims.refuseAll(warning);
    this.ownerships.endAll('noPledges');
    for (const seat of this.seats.current) this.seats.onNoKeeper(seat, 'stranger');
    this.#deps.reports.raise({ name: 'keeperConflict', warning, isLoud: true, lasts: () => true });
  }

  /** Called once a minute. */
  maintain(): void {
    this.ownerships.leases.renewOrExpire();
    if (this.claims.size === 0) this.books.dropEmpty();
    this.keeper?.ledger.dropExpired();
  }

  close(reason: DisgoverError): void {
    this.ownerships.close(reason);
    this.books.close();
  }
}

function isAt(node: EncodedContact, target: DialTarget): boolean {
  return addressesOf(target).some((one) => node.addresses.some((own) => addressKey(own) === addressKey(one)));
}
