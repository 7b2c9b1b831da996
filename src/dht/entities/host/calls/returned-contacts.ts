// Recognises the edited copies of contacts that `register` has returned.
//
// `{ ...contact, data }` carries an old version by accident, and `{ ...advance(older), data }` on purpose. The two
// can have equal content, so only the original shows whether the application has set the version. A shallow copy
// shares the object `transport` with its original, and with no other version. A deep copy is not recognised, so its
// version counts as stated.

import type { Contact } from '../../../../base/contracts/contact.ts';

// An entry lasts only while the application keeps the contact or a copy.
const byTransport = new WeakMap<object, Contact>();

export function rememberReturned(contact: Contact): void {
  if (contact.transport !== undefined) byTransport.set(contact.transport, contact);
}

/** The returned contact of which `input` is a shallow copy. It does not run getters. */
export function originalOf(input: unknown): Contact | undefined {
  if (typeof input !== 'object' || input === null) return undefined;
  const original = byTransport.get(Object.getOwnPropertyDescriptor(input, 'transport')?.value);
  return original === input ? undefined : original;
}
