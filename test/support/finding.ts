// A finder in front of the network of `lookup-network.ts`.

import { partsOfHolder } from '../../bench/lib/played-node.js';
import type { FindOptions } from '../../src/base/call-options.js';
import type { ArbiterFunction, ArbiterParts } from '../../src/base/contracts/arbiter.js';
import type { Contact } from '../../src/base/contracts/contact.js';
import { DisgoverError, type Refusal } from '../../src/base/errors.js';
import { abortable } from '../../src/base/runtime/abort.js';
import { EncodedContact } from '../../src/base/wire/contact-codec.js';
import { Arbitration } from '../../src/dht/contacts/arbitrate.js';
import { Contacts } from '../../src/dht/contacts/contacts.js';
import { Finder } from '../../src/dht/lookup/find.js';
import { Quarantine } from '../../src/dht/routing/quarantine.js';
import { Extensions } from '../../src/net/extensions.js';
import { encodedNodeOf } from './contacts.js';
import { LookupNetwork, type LookupNetworkOptions } from './lookup-network.js';

const clock: ArbiterFunction = (incumbent, candidate) =>
  incumbent !== undefined && Number(incumbent.clock ?? 0) > Number(candidate.clock ?? 0)
    ? incumbent
    : candidate;

export class Finding extends LookupNetwork {
  readonly refusals: Refusal[] = [];
  /** What the host of the entity says; `undefined`: it does not answer, `none`: it has none. */
  host: Contact | 'none' | undefined;
  hostsAsked = 0;
  isHostFrozen = false;
  readonly unreachable = new Quarantine();
  readonly contacts: Contacts;
  readonly finder: Finder;

  constructor(options: LookupNetworkOptions, arbiter = clock, parts?: ArbiterParts) {
    super(options);
    const own = encodedNodeOf('own');
    const now = () => this.runtime.now();
    const arbitration = new Arbitration(arbiter, now, () => {}, parts);
    this.contacts = new Contacts(partsOfHolder({ own, now, arbitration }));
    this.finder = new Finder({
      self: { contact: own },
      contacts: this.contacts,
      arbitration,
      extensions: new Extensions(() => {}),
      alarms: this.alarms,
      handOver: { isInDoubt: () => false },
      lookupRunner: this.lookupRunner,
      unreachable: this.unreachable,
      options: { runtime: this.runtime },
      askHost: async (_contact, signal) => {
        this.hostsAsked++;
        if (this.isHostFrozen) await abortable(new Promise(() => {}), signal);
        if (this.host === undefined) throw new DisgoverError('TIMEOUT', 'the host is silent');
        return this.host === 'none' ? undefined : EncodedContact.from(this.host);
      },
      reports: { refused: (_from, refusal) => this.refusals.push(refusal) },
    });
  }

  find(options?: FindOptions): Promise<Contact | undefined> {
    return this.runtime.run(this.finder.find(this.id, options)).then((found) => found?.contact);
  }

  get requests(): number {
    return this.asked.length;
  }
}
