// What the classes of this floor, and the features above it, may use besides Kademlia.

import type { Admission } from '../arbitration/admission.ts';
import type { Arbitration } from '../arbitration/arbitrate.ts';
import type { KademliaDeps } from '../kademlia/deps.ts';
import type { Contacts } from './contacts/contacts.ts';
import type { Finder } from './reader/find.ts';

export interface NodeDeps extends KademliaDeps {
  readonly arbitration: Arbitration;
  readonly admission: Admission | undefined;
  readonly contacts: Contacts;
  readonly finder: Pick<Finder, 'find' | 'findCopy'>;
}
