// The entry `disgover/plugin`: types and helpers for writing a transport, an arbiter or a bootstrap source.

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
} from './base/address/host.js';
export { oldestOfMost } from './base/address/oldest-of-most.js';
export { readHost } from './base/address/read-host.js';
export { checkUrlPath } from './base/address/url-path.js';
export { checkClock, isClock, successor } from './base/arbiter/clock.js';
export { described, descriptionOf } from './base/arbiter/described.js';
export { greatest, without } from './base/arbiter/greatest.js';
export { checkArbiterHooks } from './base/arbiter/hooks.js';
export { declaredSetOf, isSetOf, neverMerges } from './base/arbiter/sets.js';
export { canonicalText, compareText } from './base/arbiter/text.js';
export {
  advance,
  compareVectorClocks,
  type VectorClock,
  type VectorClockOrder,
  vectorClock,
} from './base/arbiter/vector-clock.js';
export { type SetOptions, withSets } from './base/arbiter/with-sets.js';
export type {
  AdmissionContext,
  Arbiter,
  ArbiterAdmission,
  ArbiterDefaults,
  ArbiterFunction,
  ArbiterOptions,
  ArbiterParts,
  ArbiterWithDefaults,
  RegistrationContext,
  SharedArbiter,
  Verdict,
} from './base/contracts/arbiter.js';
export type {
  BootstrapSource,
  Fallback,
  Seed,
  SeedUpdate,
  SourceContext,
} from './base/contracts/bootstrap-source.js';
export type { Contact, Json } from './base/contracts/contact.js';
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
} from './base/contracts/extension.js';
export type { Attach, MemoryAddress, MemoryNetwork, Wire, WireEnd } from './base/contracts/memory-network.js';
export type {
  CertificateEnd,
  DialGuard,
  DialOptions,
  IdleLink,
  Link,
  LinkCloseReason,
  LinkHandlers,
  ListeningTransport,
  Transport,
  TransportInfo,
} from './base/contracts/transport.js';
export { DisgoverError, type ErrorCode, type FaultCode, quote, Refusal, typeName } from './base/errors.js';
export { base64Of, bytesOfBase64 } from './base/id/base64.js';
export { utf8 } from './base/id/bytes.js';
export type { ContactId } from './base/id/contact-id.js';
export { Identity, idOfKey, isSigned, KEY_ID_BYTES } from './base/identity/identity.js';
export { pluginLimits as limits } from './base/limits.js';
export { Dials } from './base/links/dials.js';
export { type MessageCarrier, MessageLink } from './base/links/message-link.js';
export { WaitingFrames } from './base/links/waiting-frames.js';
export { checkOptionNames, nearest, unknownName } from './base/option-names.js';
export { canonicalJson, isSameJson, jsonBytesOf } from './base/wire/json.js';
export { pemOf } from './io/sockets/pem.js';
