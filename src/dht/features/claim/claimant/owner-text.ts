import { quote } from '../../../../base/errors.js';
import { placeTextOf } from '../../../../base/wire/addresses.js';
import { type HostCopy, hasOwnAddress, isActor } from '../../../entities/contacts/copy.js';

/** Where an operator finds the owner. The addresses in a client-only host's contact are those of its healthy relays. */
export function ownerTextOf(copy: HostCopy): string {
  if (hasOwnAddress(copy.contact)) return placeTextOf(copy.contact);
  const url: unknown = isActor(copy) ? Object(copy.contact.contact.data).url : undefined;
  return typeof url === 'string'
    ? quote(url).slice(1, -1)
    : `the client-only node ${copy.host ?? 'that has the name'}`;
}
