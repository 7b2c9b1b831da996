// Tells a host that another running host has had its name for minutes. Under the default arbiter, the later registration
// gets all calls, which surprises those who meant to share the name. A move is over sooner. A backup that loses to the
// application's own arbiter is no mistake.

import { descriptionOf } from '../../../base/arbiter/described.js';
import { arbiterFor } from '../../../base/arbiter/rules.js';
import { DisgoverError } from '../../../base/errors.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import { quoteId } from '../../../base/id/name.js';
import type { Alarm } from '../../../base/runtime/alarms.js';
import type { RegistrarDeps } from './deps.js';
import type { Winners } from './winners.js';

const SHARED_FOR_MS = 120_000;

export class SharedNames {
  readonly #deps: Pick<RegistrarDeps, 'options' | 'alarms' | 'reports'>;
  readonly #winners: Pick<Winners, 'winnerOver' | 'confirmWinner'>;
  /** One name is enough to show the mistake, and each check costs a find. */
  #checkedId: ContactId | undefined;
  #alarm: Alarm | undefined;

  constructor(
    deps: Pick<RegistrarDeps, 'options' | 'alarms' | 'reports'>,
    winners: Pick<Winners, 'winnerOver' | 'confirmWinner'>,
  ) {
    this.#deps = deps;
    this.#winners = winners;
  }

  onDisplaced(id: ContactId): void {
    const isDefault = descriptionOf(arbiterFor(this.#deps.options.arbiter, id)) === 'vector-clock';
    const isChecking =
      this.#checkedId !== undefined && this.#winners.winnerOver(this.#checkedId) !== undefined;
    if (!isDefault || isChecking) return;
    this.#checkedId = id;
    this.#checkLater(id);
  }

  /** Repeats for as long as the other host keeps the name. */
  #checkLater(id: ContactId): void {
    const { alarms, reports } = this.#deps;
    const lasts = () => this.#checkedId === id && this.#winners.winnerOver(id) !== undefined;
    this.#alarm?.cancel();
    this.#alarm = alarms.after(SHARED_FOR_MS, async () => {
      const isShared = lasts() && (await this.#winners.confirmWinner(id));
      if (this.#checkedId !== id) return;
      this.#checkedId = isShared ? id : undefined;
      if (!isShared) return;
      const detail = `another running host has also registered ${quoteId(id)}, and gets all calls, because the later registration wins: to share calls, register instances of a service with services.register; to keep a backup, use the arbiter byRank`;
      reports.raise({
        name: 'nameShared',
        warning: new DisgoverError('SUPERSEDED', detail),
        lasts,
        isLoud: true,
      });
      this.#checkLater(id);
    });
  }
}
