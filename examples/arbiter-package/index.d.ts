import type { Arbiter, ArbiterAdmission, Contact } from 'disgover/plugin';

/** Options to spread into `Disgover.start`. */
declare const counter: Arbiter & {
  readonly arbiterAdmission: ArbiterAdmission;
  readonly arbiterName: string;
};
export default counter;

/** The sum of all hosts' counts. 0 if the contact is absent or is not a counter. */
export function totalOf(contact: Contact | undefined): number;
