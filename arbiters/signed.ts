// Contacts that their owners sign: nobody else can change, move, withdraw or bring back what was registered under a key.

import {
  type AdmissionContext,
  type Arbiter,
  type Contact,
  canonicalText,
  checkOptionNames,
  compareText,
  DisgoverError,
  described,
  descriptionOf,
  type Identity,
  isClock,
  limits,
  Refusal,
  successor,
  typeName,
  utf8,
  type Verdict,
  vectorClock,
} from '../src/plugin.js';
import { recent } from './lib/recent.js';
import {
  checkOwner,
  idLength,
  isIdOf,
  isOfAnotherKey,
  keyOf,
  readSigned,
  type Signed,
  sign,
} from './lib/signature.js';
import { SignatureChecks } from './lib/signature-checks.js';

export interface SignedOptions {
  /** Which of two contacts of one owner with the same `seq` stands, and what is filled in beside the signature. Default `vectorClock()`. */
  readonly inner?: Arbiter;
  /** The key pair that signs registrations. Default the node's own. A node's own contact is signed by the node in any case. */
  readonly identity?: Identity;
}

/** The greatest `seq` that was seen, and when it was last heard of from its owner or a holder. */
interface Newest {
  readonly seq: number;
  readonly at: number;
}

/** For `"withdrawn":true,` in the withdrawal of a contact, and a longer `seq`. */
const WITHDRAWAL_BYTES = 20;

/**
 * Signs what is registered, and lets in from elsewhere only what its owner has signed. **One instance serves one node**: it
 * remembers what it has seen.
 *
 * `arbiterDefaults` are those of `inner`, and add `seq`, `key` (the public key) and `signature` (Ed25519 over everything else).
 * `seq` is the time in milliseconds, or one more than that of the known version of the same key where that is greater. A contact
 * that the node itself has signed stays as it is, unless a newer version is known. A withdrawal has `withdrawn: true`, no `data`,
 * and a `seq` of one more than the version that it ends, so that it ends no later one.
 * @throws DisgoverError what those of `inner` throw; `ERR_BAD_OPTION` when a second node uses it; `ERR_KEY_REQUIRED` where there
 * is no key; `ERR_ID_KEY_MISMATCH` for an id of 20 bytes that is not the id of the key; `ERR_CLOCK_EXHAUSTED`;
 * `ERR_CONTACT_TOO_LARGE` where its withdrawal would be.
 *
 * `arbiterAdmission` refuses:
 * - `BAD_SIGNATURE`: a contact that its key has not signed.
 * - `ID_KEY_MISMATCH`: an id of 20 bytes that is not the hash of the key. Any other id while a contact or a withdrawal by another key
 *   is known of it.
 * - `STALE_SEQ`: a contact of the owner that is older than one seen in the last hour. A contact that another node announces, when a
 *   newer one was ever seen, or when the same one was seen and has expired. Never a contact that its host lists in a cluster.
 * - `RATE_LIMITED`: signatures that there is no time to check.
 *
 * What it lets in may come from any node. Two contacts with one `seq` are an `equivocation`.
 *
 * `arbiter`: of two owners the incumbent stays. That depends on the order of arrival, and happens only where a name is claimed
 * twice. Of one owner the greater `seq` stands. Of two with the same `seq` a live contact stands against a withdrawal; otherwise
 * `inner` chooses. Where `inner` merges them, the greater canonical text stands: a merge has no signature, so sets do not grow
 * together.
 *
 * @throws DisgoverError `ERR_BAD_OPTION`.
 */
export function signed(options: SignedOptions = {}): Required<Arbiter> {
  checkOptionNames('signed', options, ['inner', 'identity']);
  const { inner = vectorClock(), identity } = options;
  for (const part of ['arbiter', 'arbiterDefaults'] as const) {
    if (typeof inner?.[part] !== 'function') throw new DisgoverError('BAD_OPTION', `inner lacks ${part}()`);
  }
  if (identity !== undefined && typeof identity?.sign !== 'function')
    throw new DisgoverError('BAD_OPTION', `identity must be an Identity, got ${typeName(identity)}`);

  const checks = new SignatureChecks();
  // Of an id and a key. Bounded by limits.seqRemembered.
  const newest = recent<Newest>(limits.seqRemembered);
  // The id of the node's key pair, once it has filled in a contact.
  let servedId: string | undefined;

  return {
    arbiter: described(
      (incumbent: Contact | undefined, candidate: Contact) => decide(inner, incumbent, candidate),
      `signed ${descriptionOf(inner.arbiter) ?? 'custom'}`,
    ),

    arbiterDefaults(contact, context) {
      const { known, now, isWithdrawal = false } = context;
      checkNode(context.identity);
      const signer = signerOf(contact, identity, context.identity);
      checkOwner(contact, signer);
      const filled = inner.arbiterDefaults(contact, context);
      const follows = seqOfOwner(known, signer);
      if (!isWithdrawal && isSignedAlready(filled, signer, known)) return filled;
      if (isWithdrawal) {
        const { data: _, ...ended } = filled;
        return sign(ended as Contact, follows ?? Math.floor(now), signer, { isWithdrawal });
      }
      const signedContact = sign(filled, Math.max(Math.floor(now), follows ?? 0), signer, { isWithdrawal });
      checkRoomToWithdraw(signedContact);
      return signedContact;
    },

    arbiterAdmission(candidate, context) {
      const read = readSigned(candidate);
      return read instanceof Refusal ? read : admit(candidate, read, context);
    },
  };

  function checkNode(node: Identity | undefined): void {
    servedId ??= node?.id;
    if (node === undefined || node.id === servedId) return;
    throw new DisgoverError('BAD_OPTION', 'signed: one instance serves one node, make one for each');
  }

  function admit(candidate: Contact, read: Signed, context: AdmissionContext): Verdict | Refusal {
    const { seq, key, isWithdrawal } = read;
    const { known, isAnnounced, isListed = false, from, now } = context;
    if (isWithdrawal !== context.isWithdrawal) {
      return new Refusal('BAD_SIGNATURE', isWithdrawal ? 'it is withdrawn' : 'it is not withdrawn');
    }
    if (isOfAnotherKey(candidate.id, key)) return new Refusal('ID_KEY_MISMATCH', 'the id is of another key');
    const isOwners = known?.key === key;
    const isReplay = isAnnounced && !isByOwner(key, context);
    const slot = `${candidate.id} ${key}`;
    const remembered = newest.get(slot);
    // An owner whose clock was ahead begins again with a lower `seq`, once the contacts with the greater one have expired.
    const counts = remembered !== undefined && (isReplay || now < remembered.at + limits.registrationMs);
    const seen = Math.max(counts ? remembered.seq : -1, isOwners ? seqOf(known) : -1);
    // Before what costs: most replays end here.
    if (seq < seen && !isListed) return new Refusal('STALE_SEQ', `${seq} < ${seen}`);
    const refusal = checks.refusalOf(read, from, now);
    if (refusal !== undefined) return refusal;
    if (known !== undefined && !isOwners) return new Refusal('ID_KEY_MISMATCH', 'another key has the id');
    if (isListed) return { isVouched: true };
    const isEcho = isReplay && !isWithdrawal && seq === seen;
    if (isEcho && known === undefined) return new Refusal('STALE_SEQ', `${seq} has expired`);
    if (!isEcho && seq >= (remembered?.seq ?? 0)) newest.set(slot, { seq, at: now });
    const isEquivocal = isOwners && seqOf(known) === seq && known?.signature !== candidate.signature;
    return { isVouched: true, isEquivocal, isEcho: isEcho && !isEquivocal };
  }
}

/**
 * Of one owner the greater `seq` stands, then what is live: `inner` may count by a clock that begins anew when the owner's process
 * does. It decides only where two versions have one `seq`, which two processes with one key can make.
 */
function decide(inner: Arbiter, incumbent: Contact | undefined, candidate: Contact): Contact {
  if (incumbent === undefined || incumbent === candidate) return candidate;
  if (incumbent.key !== candidate.key) return incumbent;
  const order = seqOf(incumbent) - seqOf(candidate) || Number(isLive(incumbent)) - Number(isLive(candidate));
  if (order !== 0) return order > 0 ? incumbent : candidate;
  const [ofIncumbent, ofCandidate] = [canonicalText(incumbent), canonicalText(candidate)];
  if (isLive(candidate)) {
    // Copies: `inner` may change what it gets, and the signatures hold for what was signed.
    const standing = inner.arbiter(JSON.parse(ofIncumbent), JSON.parse(ofCandidate));
    // What is no contact of this id at all is for the engine to find.
    if (standing?.id !== candidate.id) return standing;
    const text = canonicalText(standing);
    if (text === ofIncumbent) return incumbent;
    if (text === ofCandidate) return candidate;
  }
  return compareText(ofIncumbent, ofCandidate) < 0 ? candidate : incumbent;
}

function isLive({ withdrawn }: Contact): boolean {
  return withdrawn !== true;
}

/** The node's own contact has the node's id, which no other key may sign. */
function signerOf({ id }: Contact, given: Identity | undefined, ofNode: Identity | undefined): Identity {
  const signer = ofNode?.id === id ? ofNode : (given ?? ofNode);
  if (signer !== undefined) return signer;
  throw new DisgoverError(
    'KEY_REQUIRED',
    'signed contacts need an identity, and the node has an id without a key',
  );
}

/** The `seq` that follows what is known, where that is the signer's. */
function seqOfOwner(known: Contact | undefined, signer: Identity): number | undefined {
  return known !== undefined && known.key === keyOf(signer) ? successor(seqOf(known)) : undefined;
}

function isSignedAlready(contact: Contact, signer: Identity, known: Contact | undefined): boolean {
  if (contact.signature === undefined || contact.key !== keyOf(signer)) return false;
  const read = readSigned(contact);
  if (read instanceof Refusal || read.isWithdrawal) return false;
  const isOutdated =
    known?.key === read.key && known.signature !== contact.signature && seqOf(known) >= read.seq;
  return !isOutdated && read.isGenuine();
}

/** Whether it comes from a node that has proved the owner's key, or that hosts it. */
function isByOwner(key: string, { from, isFromHost }: AdmissionContext): boolean {
  return isFromHost || isIdOf(key, from);
}

function checkRoomToWithdraw({ id, data: _, ...rest }: Contact): void {
  const bytes = 1 + idLength(id) + utf8(canonicalText(rest)).length + WITHDRAWAL_BYTES;
  if (bytes <= limits.contactBytes) return;
  throw new DisgoverError(
    'CONTACT_TOO_LARGE',
    `${bytes} B without data > ${limits.contactBytes} B, with what it takes to withdraw it`,
  );
}

function seqOf({ seq }: Contact): number {
  return isClock(seq) ? seq : 0;
}
