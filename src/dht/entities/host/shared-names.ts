// Warns a host that it and another running host have both had one name registered for minutes. Under the default arbiter,
// the later registration gets all calls, which surprises users who meant to share the name.
//
// Two cases get no warning. When an entity moves, its old and new hosts overlap for less time than that. And under the
// application's own arbiter, the losing host may be a backup that is meant to lose.

import { descriptionOf } from '../../../base/arbiter/described.ts';
import { arbiterFor } from '../../../base/arbiter/rules.ts';
import { DisgoverError } from '../../../base/errors.ts';
import type { ContactId } from '../../../base/id/contact-id.ts';
import { quoteEntity } from '../../../base/id/name.ts';
import { LazyMap } from '../../../base/runtime/lazy-map.ts';
import { askAbout, type QuestionDeps } from '../contacts/confirm/questions.ts';
import { type HostCopy, isHostedAt } from '../contacts/copy.ts';
import type { RegistrarDeps } from './deps.ts';

export type SharedNamesDeps = RegistrarDeps & QuestionDeps;

const SHARED_FOR_MS = 120_000;
/** A few names are enough to show the mistake, and each costs a PING at every check. */
const MAX_NAMES = 8;

export class SharedNames {
  readonly #deps: SharedNamesDeps;
  readonly #checkedIds = new LazyMap<ContactId, true>();

  constructor(deps: SharedNamesDeps) {
    this.#deps = deps;
  }

  /** Called when another host's contact has beaten ours, or has lost to it. */
  onOtherHost(copy: HostCopy): void {
    const { options, self } = this.#deps;
    const { id } = copy.contact;
    const isDefault = descriptionOf(arbiterFor(options.arbiter, id)) === 'vector-clock';
    if (!isDefault || this.#checkedIds.has(id) || isHostedAt(copy, self.contact)) return;
    if (this.#checkedIds.size >= MAX_NAMES) return;
    this.#checkedIds.set(id, true);
    this.#checkLater(copy);
  }

  /** Repeats for as long as both hosts keep the name. */
  #checkLater(copy: HostCopy): void {
    const { alarms, contacts, options, reports } = this.#deps;
    const { id } = copy.contact;
    const lasts = () => this.#checkedIds.has(id) && contacts.registrations.has(id);
    alarms.after(SHARED_FOR_MS, async () => {
      const asking = lasts() ? askAbout(copy, false, this.#deps, options.runtime.now()) : undefined;
      const answer = await asking?.catch(() => undefined);
      if (answer?.type !== 'confirmed' || !lasts()) return void this.#checkedIds.delete(id);
      const detail = `this node and another running host have both registered ${quoteEntity(id, copy.contact.contact)}, and the later one gets all calls: to share them, register instances of a service with services.register; to keep a backup, use the arbiter byRank`;
      const warning = new DisgoverError('SUPERSEDED', detail);
      reports.raise({ name: 'nameShared', warning, lasts, isLoud: true });
      this.#checkLater(answer.copy);
    });
  }
}
