// Chooses the members that send the rows to a newcomer. The leader is asked last, because it is the busiest.

import type { Runtime } from '../../base/contracts/runtime.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { picked } from '../../base/runtime/random.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { KnownMembers } from '../members/member-list.js';
import { isLiving } from '../members/state.js';

/** Members that are asked before the leader is. */
const OTHERS = 3;

export class RowSources {
  readonly #runtime: Runtime;
  readonly #members: KnownMembers;
  #leader: ContactId | undefined;

  constructor(runtime: Runtime, members: KnownMembers) {
    this.#runtime = runtime;
    this.#members = members;
  }

  /** Puts the leader last until `hasAll` is called. */
  spare(leader: ContactId | undefined): void {
    this.#leader = leader;
  }

  /** Call it when the rows have arrived. From then on, new rows are taken from every member. */
  hasAll(): void {
    this.#leader = undefined;
  }

  /** Returns the members to ask before this one. */
  before(member: EncodedContact): readonly EncodedContact[] {
    return member.id === this.#leader ? picked(this.#runtime, this.#others(), OTHERS) : [];
  }

  /** Whether to take rows that this member offers. The comparison brings them otherwise. */
  isAsked(member: ContactId): boolean {
    return member !== this.#leader || this.#others().length === 0;
  }

  #others(): readonly EncodedContact[] {
    const { list, me } = this.#members;
    const living = [...list].filter(isLiving).map(({ contact }) => contact);
    return living.filter(({ id }) => id !== me.contact.id && id !== this.#leader);
  }
}
