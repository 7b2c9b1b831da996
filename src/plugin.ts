// What a plugin is written against: a transport, an arbiter, a source of seeds. Types, and the few functions that all of them need.

export { sha256 } from '#platform';
export {
  checkHost,
  checkPort,
  endpoint,
  isLiteral,
  isPort,
  isPrivate,
  isWildcard,
  unmapped,
} from './address/host.js';
export { oldestOfMost } from './address/oldest-of-most.js';
export { readHost } from './address/read-host.js';
export { checkUrlPath } from './address/url-path.js';
export { checkClock, isClock, successor } from './arbiter/clock.js';
export { described, descriptionOf } from './arbiter/described.js';
export { greatest, without } from './arbiter/greatest.js';
export { canonicalText, compareText } from './arbiter/text.js';
export {
  advance,
  compareVectorClocks,
  type VectorClock,
  type VectorClockOrder,
  vectorClock,
} from './arbiter/vector-clock.js';
export type {
  AdmissionContext,
  Arbiter,
  ArbiterAdmission,
  ArbiterDefaults,
  ArbiterFunction,
  ArbiterParts,
  RegistrationContext,
  SharedArbiter,
  Verdict,
} from './contracts/arbiter.js';
export type {
  BootstrapSource,
  Fallback,
  Seed,
  SeedUpdate,
  SourceContext,
} from './contracts/bootstrap-source.js';
export type { Contact, Json } from './contracts/contact.js';
export type {
  Admission,
  AskOptions,
  Extension,
  ExtensionHost,
  NodeExtensionHost,
  PackedContact,
  RegistrationChange,
  Registrations,
  SessionEnd,
  Staleness,
  Versions,
} from './contracts/extension.js';
export type { Attach, MemoryAddress, MemoryNetwork, Wire, WireEnd } from './contracts/memory-network.js';
export type {
  DialGuard,
  DialOptions,
  Link,
  LinkCloseReason,
  LinkHandlers,
  Transport,
  TransportInfo,
} from './contracts/transport.js';
export { DisgoverError, type ErrorCode, type FaultCode, quote, Refusal, typeName } from './errors.js';
export { pemOf } from './files/pem.js';
export { base64Of, bytesOfBase64 } from './id/base64.js';
export { utf8 } from './id/bytes.js';
export type { ContactId } from './id/contact-id.js';
export { Identity, idOfKey, isSigned, KEY_ID_BYTES } from './identity/identity.js';
export { limits } from './limits.js';
export { Dials } from './links/dials.js';
export { type MessageCarrier, MessageLink } from './links/message-link.js';
export { WaitingFrames } from './links/waiting-frames.js';
export { checkOptionNames, unknownName } from './option-names.js';
export { canonicalJson } from './wire/json.js';
