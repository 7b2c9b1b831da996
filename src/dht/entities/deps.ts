// What the classes of this floor, and the features above it, may use besides Kademlia.

import type { Admission } from '../arbitration/admission.js';
import type { Arbitration } from '../arbitration/arbitrate.js';
import type { KademliaDeps } from '../kademlia/deps.js';
import type { Contacts } from './contacts/contacts.js';
import type { Finder } from './find/find.js';

export interface NodeDeps extends KademliaDeps {
  readonly arbitration: Arbitration;
  readonly admission: Admission | undefined;
  readonly contacts: Contacts;
  readonly finder: Pick<Finder, 'find' | 'findCopy'>;
}
