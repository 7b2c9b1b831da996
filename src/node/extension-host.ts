// What an attached extension can ask of its node.

import type { Contact } from '../base/contracts/contact.js';
import type {
  AskOptions,
  Extension,
  NodeExtensionHost,
  RegistrationChange,
  Registrations,
  Versions,
} from '../base/contracts/extension.js';
import type { Runtime } from '../base/contracts/runtime.js';
import { DisgoverError, Refusal } from '../base/errors.js';
import type { ContactId } from '../base/id/contact-id.js';
import { limits } from '../base/limits.js';
import { AbortScope, onAbort } from '../base/runtime/abort.js';
import type { Alarms } from '../base/runtime/alarms.js';
import { EncodedContact } from '../base/wire/contact-codec.js';
import type { Admission } from '../dht/contacts/admission.js';
import type { Arbitration } from '../dht/contacts/arbitrate.js';
import type { Contacts } from '../dht/contacts/contacts.js';
import type { ResolvedOptions } from '../dht/options.js';
import type { OwnNode } from '../dht/own-node.js';
import type { Reports } from '../dht/reports.js';
import type { Quarantine } from '../dht/routing/quarantine.js';
import type { Routing } from '../dht/routing/routing.js';
import { type Extensions, shuns } from '../net/extensions.js';
import type { RpcClient } from '../net/rpc/client.js';
import type { SessionPool } from '../net/session/session-pool.js';

/** Parts of the node. */
export interface ExtensionsParts {
  readonly options: ResolvedOptions;
  readonly self: OwnNode;
  readonly alarms: Alarms;
  readonly reports: Pick<Reports, 'warn'>;
  readonly extensions: Extensions;
  readonly arbitration: Arbitration;
  readonly admission: Admission | undefined;
  readonly contacts: Contacts;
  readonly registrar: { readonly versions: Versions };
  readonly routing: Routing;
  readonly client: RpcClient;
  readonly pool: SessionPool;
  /** Contacts that the application found not to work. */
  readonly unreachable: Quarantine;
}

export class HostOfExtension implements NodeExtensionHost, Registrations {
  readonly #parts: ExtensionsParts;
  readonly #extension: Extension;
  readonly #removers = new Set<() => void>();

  constructor(parts: ExtensionsParts, extension: Extension) {
    this.#parts = parts;
    this.#extension = extension;
  }

  get contact(): Contact {
    return this.#parts.self.contact.contact;
  }

  get runtime(): Runtime {
    return this.#parts.options.runtime;
  }

  get registrations(): Registrations {
    return this;
  }

  get versions(): Versions {
    return this.#parts.registrar.versions;
  }

  get refusalOf(): NodeExtensionHost['refusalOf'] {
    const { admission } = this.#parts;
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
    { signal, timeoutMs, anew = false, visit = false }: AskOptions = {},
  ): Promise<Uint8Array | undefined> {
    const { tag } = this.#extension;
    if (bytes !== undefined && bytes.length > limits.partsBytes)
      throw new DisgoverError('BAD_OPTION', `${bytes.length} B > ${limits.partsBytes} B for one message`);
    const { client, alarms } = this.#parts;
    const stop = new AbortScope();
    const removeAbort = onAbort(signal, () => stop.abort(signal?.reason));
    const late = () => stop.abort(new DisgoverError('TIMEOUT', `no answer in ${timeoutMs} ms`));
    const alarm = timeoutMs === undefined ? undefined : alarms.after(timeoutMs, late);
    try {
      return await client.askExtension(EncodedContact.from(peer), tag, bytes, { signal: stop, anew, visit });
    } finally {
      alarm?.cancel();
      removeAbort();
    }
  }

  peers(): readonly Contact[] {
    const peers = new Map<ContactId, Contact>();
    for (const session of this.#parts.pool.open()) {
      const { peer } = session;
      if (peer !== undefined && !shuns(this.#extension, session)) peers.set(peer.id, peer.contact);
    }
    return [...peers.values()];
  }

  warn(warning: DisgoverError): void {
    this.#parts.reports.warn(warning);
  }

  judge(): void {
    for (const session of [...this.#parts.pool.open()]) session.judge();
  }

  gone(contact: Contact): void {
    const { routing, contacts } = this.#parts;
    const node = EncodedContact.from(contact);
    routing.left(node);
    contacts.cache.forgetHost(node);
    contacts.deadHosts.add(node);
    contacts.registrations.restore((current) => contacts.isOfDeadHost(current));
  }

  answered(contact: Contact): void {
    const { routing, contacts } = this.#parts;
    const node = EncodedContact.from(contact);
    contacts.deadHosts.delete(node);
    routing.answered(node);
  }

  isUnreachable(contact: Contact): boolean {
    const { unreachable, options } = this.#parts;
    return (
      unreachable.size > 0 && unreachable.holdsContact(EncodedContact.from(contact), options.runtime.now())
    );
  }

  arbitrate(incumbent: Contact, candidate: Contact): Contact {
    const { arbitration } = this.#parts;
    return arbitration.decide(EncodedContact.from(incumbent), EncodedContact.from(candidate)).contact;
  }

  isPart(contact: Contact): boolean {
    return this.#parts.arbitration.isPart(EncodedContact.from(contact));
  }

  isShared(own: Contact, other: Contact): boolean {
    const { arbitration } = this.#parts;
    const current = EncodedContact.from(other);
    return (
      arbitration.isPart(current) ||
      arbitration.isMerged(EncodedContact.from(own), current) ||
      arbitration.isOfSeveral(current)
    );
  }

  get number(): number {
    return this.#parts.contacts.registrations.number;
  }

  changesAfter(number: number, most: number): readonly RegistrationChange[] | undefined {
    return this.#parts.contacts.registrations.changesAfter(number, most);
  }

  continueAfter(number: number): void {
    this.#parts.contacts.registrations.continueAfter(number);
  }

  onChange(listener: (change: RegistrationChange) => void): () => void {
    const remove = this.#parts.contacts.registrations.onChange(listener);
    this.#removers.add(remove);
    return () => {
      remove();
      this.#removers.delete(remove);
    };
  }

  detach(): void {
    this.#parts.extensions.detach(this.#extension);
    for (const remove of this.#removers) remove();
    this.#removers.clear();
  }
}
