// The interface through which an attached extension uses its node.

import { checkDuration, checkSignal, checkType } from '../base/call-options.ts';
import type { Contact } from '../base/contracts/contact.ts';
import type {
  AskOptions,
  Extension,
  NodeExtensionHost,
  RegistrationChange,
  Registrations,
} from '../base/contracts/extension.ts';
import type { Runtime } from '../base/contracts/runtime.ts';
import { DisgoverError, Refusal } from '../base/errors.ts';
import type { ContactId } from '../base/id/contact-id.ts';
import { limits } from '../base/limits.ts';
import { checkOptionNames } from '../base/option-names.ts';
import { withTimeout } from '../base/runtime/abort.ts';
import { EncodedContact } from '../base/wire/contact-codec.ts';
import { ignoresVisit } from '../net/extensions.ts';
import type { Engine } from './engine.ts';

export class EngineExtensionHost implements NodeExtensionHost, Registrations {
  readonly #engine: Engine;
  readonly #extension: Extension;
  readonly #removers = new Set<() => void>();

  constructor(engine: Engine, extension: Extension) {
    this.#engine = engine;
    this.#extension = extension;
  }

  get contact(): Contact {
    return this.#engine.self.contact.contact;
  }

  get runtime(): Runtime {
    return this.#engine.options.runtime;
  }

  get registrations(): Registrations {
    return this;
  }

  get versions(): NodeExtensionHost['versions'] {
    return this.#engine.registrar.versions;
  }

  get refusalOf(): NodeExtensionHost['refusalOf'] {
    const { admission } = this.#engine;
    if (admission === undefined) return undefined;
    return (contact, known, isListed = false) => {
      const verdict = admission.ask(EncodedContact.from(contact), {
        known: known && EncodedContact.from(known),
        isWithdrawal: false,
        isAnnounced: false,
        isFromHost: false,
        isListed,
      });
      return verdict instanceof Refusal ? verdict.code : undefined;
    };
  }

  async ask(
    peer: Contact,
    bytes: Uint8Array | undefined,
    how: AskOptions = {},
  ): Promise<Uint8Array | undefined> {
    checkSignal('ask', how, ['signal', 'timeoutMs', 'anew', 'visit']);
    const { signal, timeoutMs, anew = false, visit = false } = how;
    checkDuration('timeoutMs', timeoutMs, 0);
    checkType('anew', anew, 'boolean');
    checkType('visit', visit, 'boolean');
    const { tag } = this.#extension;
    if (bytes !== undefined && bytes.length > limits.partsBytes)
      throw new DisgoverError('BAD_OPTION', `${bytes.length} B > ${limits.partsBytes} B for one message`);
    const { client, alarms } = this.#engine;
    const reason = () => new DisgoverError('TIMEOUT', `no response in ${timeoutMs} ms`);
    return withTimeout({ timers: alarms, ms: timeoutMs, signal, reason }, (scope) =>
      client.askExtension(EncodedContact.from(peer), tag, bytes, { signal: scope, anew, visit }),
    );
  }

  peers(): readonly Contact[] {
    const peers = new Map<ContactId, Contact>();
    for (const session of this.#engine.pool.open()) {
      const { peer } = session;
      if (peer !== undefined && !ignoresVisit(this.#extension, session)) peers.set(peer.id, peer.contact);
    }
    return [...peers.values()];
  }

  warn(warning: DisgoverError): void {
    this.#engine.reports.warn(warning);
  }

  judge(): void {
    for (const session of [...this.#engine.pool.open()]) session.judge();
  }

  gone(contact: Contact, how: { readonly isSilent?: boolean } = {}): void {
    checkOptionNames('gone', how, ['isSilent']);
    const { isSilent = false } = how;
    checkType('isSilent', isSilent, 'boolean');
    const { routing, contacts, liveness, majority } = this.#engine;
    const node = EncodedContact.from(contact);
    const counts =
      routing.storedContactOf(node) !== undefined ||
      liveness.recentlySilentNodes().some(({ id }) => id === node.id);
    const wasSurelyGone = liveness.isSurelyGone(node);
    routing.onGoodbye(node);
    // A cluster also declares its members dead if a firewall rejects all our connections. So that verdict is no
    // better evidence than a refused connection.
    if (isSilent && !wasSurelyGone) liveness.report(node, { type: 'refused' });
    contacts.onHostDied(node);
    // The member may have restarted as a plain node, which answers, but never tells the cluster that it lives.
    if (isSilent && counts)
      void majority.onDeclaredDead(node).then((answers) => answers && contacts.onHostAnswered(node));
  }

  answered(contact: Contact): void {
    const { routing, contacts } = this.#engine;
    const node = EncodedContact.from(contact);
    contacts.onHostAnswered(node);
    routing.recordResponse(node);
  }

  changed(id: ContactId): void {
    this.#engine.readers?.endIfChanged(id);
  }

  isUnreachable(contact: Contact): boolean {
    const { unreachable, options } = this.#engine;
    if (unreachable.size === 0) return false;
    return unreachable.hasContact(EncodedContact.from(contact), options.runtime.now());
  }

  arbitrate(incumbent: Contact, candidate: Contact): Contact {
    const { arbitration } = this.#engine;
    return arbitration.decide(EncodedContact.from(incumbent), EncodedContact.from(candidate)).contact;
  }

  isPart(contact: Contact): boolean {
    return this.#engine.arbitration.isLeasedSet(EncodedContact.from(contact));
  }

  isShared(own: Contact, other: Contact): boolean {
    const { arbitration, contacts } = this.#engine;
    const ours = EncodedContact.from(own);
    const theirs = EncodedContact.from(other);
    if (arbitration.isShared(theirs)) return true;
    const rival = contacts.registrations.rival(theirs.id);
    if (rival?.isMerge && rival.contact.equals(theirs)) return true;
    const result = arbitration.decide(ours, theirs);
    return !result.equals(ours) && !result.equals(theirs);
  }

  get number(): number {
    return this.#engine.contacts.registrations.number;
  }

  changesAfter(number: number, limit: number): readonly RegistrationChange[] | undefined {
    return this.#engine.contacts.registrations.changesAfter(number, limit);
  }

  continueAfter(number: number): void {
    this.#engine.contacts.registrations.continueAfter(number);
  }

  onChange(listener: (change: RegistrationChange) => void): () => void {
    const remove = this.#engine.contacts.registrations.onChange(listener);
    this.#removers.add(remove);
    return () => {
      remove();
      this.#removers.delete(remove);
    };
  }

  detach(): void {
    this.#engine.extensions.detach(this.#extension);
    for (const remove of this.#removers) remove();
    this.#removers.clear();
  }
}
