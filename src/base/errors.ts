// Every failure has a stable code. Local failures are thrown as DisgoverError. A peer's bad input is returned
// as a Refusal.

/** All codes, without `ERR_`, as they travel on the wire. `docs/ERRORS.md` explains each of them. */
export const faults = {
  // Input of the application
  BAD_CONTACT: 'A contact is not an object, or is not laid out as one.',
  BAD_ID: 'An id is not canonical padded base64 of 1 to 255 bytes.',
  NOT_SERIALIZABLE: 'A value in a contact has no JSON form: a function, symbol, bigint, Date, Map, a cycle.',
  NOT_PLAIN: 'A value in a contact is not plain data: a getter, a class instance, a sparse array.',
  BAD_NUMBER: 'A number is not finite, or is whole and not a safe integer.',
  BAD_STRING: 'A string has a lone surrogate, or is too long.',
  FORBIDDEN_KEY: 'A key is `__proto__`, `constructor` or `prototype`.',
  TOO_DEEP: 'A value is nested more than 16 levels deep.',
  TOO_MANY_KEYS: 'An object has more than 256 keys, or an array more than 256 items.',
  CONTACT_TOO_LARGE: 'A contact is longer than 3,072 bytes when encoded.',
  BAD_CLOCK: 'A clock is not an integer from 0 to 9007199254740991 (or a map of node to such integers).',
  CLOCK_EXHAUSTED: 'A clock has reached its largest value; register under a new id.',
  BAD_OPTION: 'An option is missing, unknown, of the wrong type or out of its range.',
  BAD_SEED: 'A seed is not an address or a contact that can be dialled.',
  BAD_HOST: 'A host is not an IP address or a host name, or is not in the one spelling that nodes use.',
  BAD_PORT: 'A port is not an integer from 1 to 65535.',
  TOO_MANY_ADDRESSES: 'A contact lists more than 4 addresses.',
  NO_TRANSPORT_FOR: "None of the node's transports can dial the contact.",
  BAD_URL:
    'The address of a WebSocket or of a store has what it may not: credentials, a fragment, another scheme.',
  BAD_KEY: 'A key or a secret is not 32 bytes, or a file does not hold one.',
  KEY_FILE_UNREADABLE:
    'The file of a key, a certificate or a secret is missing or cannot be read or written.',
  KEY_FILE_PERMISSIONS: 'Only said: the file of a key or a secret can be read by others.',
  TLS_KEY_MISMATCH: 'A TLS key or certificate is missing, unreadable, or belongs to another.',
  TLS_EXPIRED: 'The TLS certificate of this node is no longer valid, or not yet.',

  // Use of a node
  CLOSED: 'The node is closed or closes during the call, or this member has left the cluster.',
  NO_NODES: 'No other node could be reached: not connected, which is not the same as not found.',
  TIMEOUT: 'A peer did not answer before the deadline of the request.',
  LOOKUP_TIMEOUT: 'A lookup did not end before its deadline.',
  SERVICE_MISSING: 'Services that were waited for have not come in time.',
  NO_ENDPOINT: 'A name has no healthy instance and no entity with an address.',
  BUSY: 'Too many lookups or requests are under way and waiting, or all sessions are in use.',
  DIAL_FAILED: 'A link to the peer could not be opened.',
  DIAL_DENIED: 'The dial policy forbids the address.',
  HOSTNAME_NOT_ALLOWED:
    'A contact from another node names a host, and only IP literals are dialled for others.',
  TLS_FAILED: 'A TLS handshake failed: no TLS there, or a certificate that is not trusted.',
  LINK_LOST: 'The link to the peer ended before it answered.',
  ADDRESS_IN_USE: 'Another socket listens at the address.',
  ADDRESS_NOT_AVAILABLE: 'The address is not one of this host.',
  ARBITER_THREW: 'The arbiter threw; the incumbent was kept.',
  ARBITER_BAD_RESULT: 'The arbiter returned what is not a contact of the same id; the incumbent was kept.',
  ARBITER_UNLAWFUL: 'The arbiter breaks a law that lets nodes agree.',
  ARBITER_MISMATCH: 'Only said: another node of the group decides by another arbiter.',
  NAME_WITHOUT_ID: 'Only said: the `name` of a contact cannot be an id, so the contact got a random one.',
  OPTION_IN_CONTACT: 'Only said: a contact has a field such as `ttlMs`, which works only as an option.',
  KEY_USED_TWICE: 'Only said: two members have one id, or a key has signed two contacts with one `seq`.',
  EXTENSION_FAILED:
    'Only said: an extension threw, or returned more than it may; the node went on without it.',
  LISTENER_THREW: 'Only said: a listener of an event threw.',
  INTERNAL: 'A fault of disgover itself; please report it.',

  // Sources of seeds
  BAD_SOURCE: 'A source of seeds is not written as one: its URL, or an option of it.',
  SEED_FILE_UNREADABLE: 'The file of seeds is missing, too long, or cannot be read; it is looked at again.',
  DNS_NOT_FOUND: 'The DNS has no such name.',
  DNS_NO_RECORDS: 'The name has no records of the type that is asked for.',
  DNS_FAILED: 'A DNS server answers that it cannot or will not say.',
  DNS_TIMEOUT: 'A DNS server does not answer in time.',
  DNS_UNREACHABLE: 'There is no DNS server at the address, or none is known.',
  DNS_BAD_ANSWER: 'What a DNS server answers cannot be read, or is no answer to what was asked.',
  BAD_MULTICAST_GROUP: 'An address is neither of a multicast group nor one of broadcast.',
  MULTICAST_FAILED: 'The system gives no socket for the multicast group, or does not let it in.',
  K8S_NOT_IN_CLUSTER: 'The process does not run in a Kubernetes cluster: there is no service account token.',
  K8S_UNSUPPORTED: 'The Kubernetes cluster serves no EndpointSlices, or has no such version of them.',
  K8S_NO_PORT: 'The EndpointSlices have no port of the name that is asked for, or several and none is.',
  PACKAGE_MISSING: 'A source needs a package that is not installed.',
  SOURCE_UNREACHABLE: 'The server of a source cannot be reached, or does not answer in time.',
  SOURCE_DENIED: 'The server of a source does not let this node in, or not to what it asks for.',
  SOURCE_BAD_ANSWER: 'What the server of a source answers is not what such a server says.',

  // Control plane
  CONTROL_UNAVAILABLE:
    'The store of the control plane cannot be reached, or has no majority: nothing can be decided.',
  CONTROL_FILE_UNREADABLE:
    'The file of the control plane cannot be opened, is no SQLite database, or was made by a later release.',
  CONTROL_DENIED: 'The servers of the control plane do not let this controller in, or not to its keys.',
  NOT_LEADER: 'This controller does not lead, or does not any more: it appends nothing to the log.',
  MEMBER_NOT_FOUND: 'No member has this name or id.',
  AMBIGUOUS_NAME: 'Several nodes have this name, or an id that begins like this.',
  NOT_CONTROLLER: 'This node is no controller: it has no log, and cannot decide.',
  NO_ORDERS: 'The cluster has no orders: those begin with a control plane.',
  BAD_ENTRY: 'An entry for the log is not laid out as one, or is too long.',

  // Between nodes: framing
  BAD_MAGIC: 'What connected does not speak disgover.',
  FRAME_TOO_LARGE: 'A frame announces more bytes than are allowed at this point.',
  FRAME_EMPTY: 'A frame announces no bytes.',
  FRAME_TRUNCATED: 'The link ended within a frame.',
  FRAME_TIMEOUT: 'A frame did not arrive whole in time.',
  SLOW_READER: 'The peer does not read what is sent to it.',
  TLS_REQUIRED: 'A peer speaks without TLS at a port that wants it.',
  BAD_FRAME_TYPE: 'A WebSocket message is text, and not binary.',
  TOO_MANY_FRAGMENTS: 'A WebSocket message comes in more than 64 fragments.',
  ORIGIN_NOT_ALLOWED: 'A page of this origin may not open a WebSocket here, nor ask the agent.',
  BAD_SUBPROTOCOL: 'A WebSocket was asked for without the subprotocol `disgover.v1`.',

  // Between nodes: HELLO
  HANDSHAKE_TIMEOUT: 'The peer did not say HELLO in time.',
  HELLO_EXPECTED: 'Another frame came before HELLO, or too many before the peer was known.',
  UNEXPECTED_HELLO: 'A second HELLO.',
  VERSION_MISMATCH: 'No version of the protocol is spoken by both.',
  GROUP_MISMATCH: 'The peer belongs to another group.',
  ID_MISMATCH: 'Another id answered than was dialled or asked for, or stands in a body than in its URL.',
  SELF_CONNECT: 'The peer is this node itself.',
  KEY_REQUIRED: 'A node without a key where identity must be proved.',
  ID_KEY_MISMATCH: 'An id is not the hash of the key that it is shown with.',
  BAD_SIGNATURE: 'A signature, or a keyed proof in its place, is wrong.',
  BAD_SECRET: "The group's secret was not proved.",
  REPLAYED_HELLO: 'A HELLO with the nonce of an earlier one.',
  PROOF_REQUIRED: 'A frame or a request that must wait until its sender has proved itself.',
  NOT_ADMITTED:
    'The hook `admit` refused the peer, failed, or did not decide in time; or `arbiterAdmission` refused a contact.',
  CLUSTER_MISMATCH: 'The peer belongs to another cluster: each has a control plane of its own.',
  EPOCH_MISMATCH:
    'The node has slept through a change of epoch: what it knows of the cluster is out of date.',
  GUEST: 'The node is a guest: it may ask to be let in, and nothing else yet.',
  IDLE: 'The link was not used for a while.',
  TOO_MANY_SESSIONS: 'The node has as many sessions as it may.',

  // Between nodes: messages
  BAD_FRAME: 'A message does not fit its frame.',
  BAD_REQUEST_ID: 'A request does not carry a higher id than the request before it.',
  UNSUPPORTED: 'A request of an unknown kind.',
  UNSOLICITED_REPLY: 'A reply that nobody waits for, or of another kind than was asked.',
  TOO_MANY_CONTACTS: 'A reply has more than 20 contacts, or an announce more than 512.',
  FOREIGN_TRANSPORT: 'A node announced a contact that another node hosts.',
  STALE_SEQ: 'A signed contact is older than one that is known of its id.',
  RATE_LIMITED: 'More of a kind than a peer, or a token, may send in so short a time.',
  BAD_JSON: 'A JSON text, or the JSON part of a contact, does not parse.',
  BAD_ENCODING: 'A text, or the JSON part of a contact, is not UTF-8.',
  DUPLICATE_KEY: 'The JSON part of a contact has a key twice, or has an `id`.',

  // HTTP interface of the agent
  BAD_FIELD: 'A field of a body is missing, unknown, or not of the form that it must have.',
  UNKNOWN_FIELD: 'A field of a body has nearly the name of one that the agent knows.',
  CONTACT_NOT_FOUND: 'Nobody has the id or the name that was asked for.',
  METHOD_NOT_ALLOWED: 'The path does not take this method.',
  UNKNOWN_QUERY: 'A URL has a parameter that the path does not know.',
  BAD_QUERY: 'A parameter in a URL is not written as it must be, or is given twice.',
  BAD_CURSOR: 'A cursor is not one that a page of a list has given.',
  REVISION_CONFLICT: 'The contact has changed since the version that a request is based on.',
  BODY_TOO_LARGE: 'The body of a request is longer than 64 KiB.',
  BAD_REQUEST: 'A request is not HTTP/1.1 as it must be, such as one with two `Host` headers.',
  UNAUTHENTICATED: 'A request has no token, or one that nobody has.',
  FORBIDDEN: 'The token does not allow what is asked for.',
  CROSS_SITE: 'A page of another site wants to write.',
  TOKEN_IN_URL: 'A token stands in a URL, where logs keep it.',
  HOST_NOT_ALLOWED: 'The `Host` of a request is a name that the agent does not answer to.',
  REQUEST_TIMEOUT: 'A request does not come whole in time.',
  HEADERS_TOO_LARGE: 'A request has more than 64 headers, or more than 8 KiB of them.',
  UNSUPPORTED_MEDIA_TYPE: 'A body is said to be something else than JSON.',
  CONTENT_ENCODING_NOT_SUPPORTED: 'A body is compressed, or a part of one.',
  SHUTTING_DOWN: 'The agent ends.',
  BAD_TOKEN: 'A token is too short, or its line does not say what it allows.',
  INSECURE_BIND: 'An agent would serve other hosts without tokens.',
  REVISION_GONE: 'The changes after a number are not kept any more.',
  TOO_MANY_WATCHERS: 'A token, or all clients together, watch with as many connections as they may.',

  // Clients of an agent
  AGENT_NOT_RUNNING: 'No agent answers at the URL.',

  // Agent
  BAD_TTL: 'The time of a lease is not an integer from 5 to 86400 seconds.',
  BAD_CHECK: 'A health check is not written as one, or goes to another host than the one that registers.',
  STORAGE_UNAVAILABLE: 'The data of the agent cannot be written: the disk is full, or fails.',
  OUTCOME_UNKNOWN: 'The disk has not confirmed a write. It may take effect when the agent restarts.',
  SUPERSEDED: 'Another registration has taken the place of the one that the handle names.',
  HOSTED_ELSEWHERE: 'Only the host of the entity can make this change.',
  NOT_READY: 'The agent does not know the list of its cluster.',
  STORAGE_RECOVERED: 'Only said: the file of the agent was damaged; it was moved aside, and a new one begun.',
  SCHEMA_TOO_NEW: 'The data folder was written by a later version of disgover.',
  DATA_DIR_NOT_WRITABLE: 'The data folder cannot be made, or cannot be written.',
  DATA_DIR_LOCKED: 'Another agent works with the data folder.',

  // Configuration of the agent
  CONFIG_NOT_FOUND: 'There is no configuration file at the path.',
  CONFIG_UNREADABLE: 'The configuration file cannot be read, or is too long.',
  CONFIG_IS_DIRECTORY: 'The path of the configuration file is that of a folder.',
  CONFIG_EMPTY: 'The configuration file has no text.',
  CONFIG_SYNTAX: 'The configuration file is no TOML, or has a key or a table twice.',
  UNKNOWN_OPTION: 'The configuration has a key that there is not. Of a variable: only said.',
  BAD_ENV: 'A variable `DISGOVER_…` has a value that its key cannot have.',
  PORT_CONFLICT: 'The agent is to listen twice at one port.',
  BAD_ZONE: 'A zone of the DNS server is no domain name, or is given twice.',
  BAD_ADVERTISE: 'The address that others are to dial is of this host alone, or of none.',
  SEED_IS_SELF: 'All seeds are this node itself.',
  LIMIT_TOO_LOW: 'A limit of the HTTP interface is lower than the agent can work with.',
  LIMITS_INCONSISTENT: 'Two limits of the HTTP interface contradict each other.',
  NODE_TOO_OLD: 'disgover needs a later version of Node.js.',

  // Command line
  UNKNOWN_COMMAND: 'There is no such command.',
  UNKNOWN_FLAG: 'There is no such flag.',
  MISSING_VALUE: 'A flag lacks its value.',
  MISSING_ARGUMENT: 'A command lacks an argument.',
  DUPLICATE_FLAG: 'A flag is given twice with different values.',
  BAD_DURATION: 'A duration is not from 1 ms to 2147483647 ms, or is not written as one.',
  NOT_FOUND: 'Nobody has what was asked for: the answer is no.',
  SECRET_ON_COMMAND_LINE: 'A secret stands on the command line, where every user of the machine can read it.',
  TOKEN_FILE_MISSING: 'The file of a token cannot be read.',
  TOKEN_FILE_EMPTY: 'The file of a token holds none.',
  TOKEN_FILE_TOO_LARGE: 'The file of a token is longer than 4,096 bytes: it is another file.',
  NO_INPUT: 'A command that reads JSON from stdin is started at a terminal.',
  INPUT_TOO_LARGE: 'What a command reads is longer than 65,536 bytes.',
  FILE_NOT_FOUND: 'There is no file of the name that was given.',
  ARBITER_LOAD_FAILED: 'A file is missing, does not load, or exports no arbiter.',
  FILE_UNREADABLE: 'A file that a flag names cannot be read.',
  DEMO_FAILED: 'A step of the demo went wrong.',
  TOO_MANY_OPEN_FILES: 'The system gives the process no more file descriptors.',
  RUNNING_AS_ROOT: 'Only said: the node runs with all rights for the sake of a port.',
} as const;

/** A code without `ERR_`. */
export type FaultCode = keyof typeof faults;
/** The value of `error.code`. A code keeps its meaning in all later releases. */
export type ErrorCode = `ERR_${FaultCode}`;

/**
 * The class of all disgover errors. Only an aborted call rejects with something else: its signal's reason.
 */
export class DisgoverError extends Error {
  override readonly name = 'DisgoverError';
  readonly code: ErrorCode;
  /** The code without `ERR_`. */
  readonly fault: FaultCode;

  constructor(code: FaultCode, detail: string, options?: { readonly cause?: unknown }) {
    super(`${code}: ${detail}`, options);
    this.fault = code;
    this.code = `ERR_${code}`;
  }

  static from(refusal: Refusal, options?: { readonly cause?: unknown }): DisgoverError {
    return new DisgoverError(refusal.code, refusal.detail, options);
  }
}

/** A peer has answered a request with ERROR. */
export class RequestRefused extends DisgoverError {}

/** Whether the peer refused a contact in the request. Such a peer is alive and has received the request. */
export function isContactRefused(fault: unknown): boolean {
  return fault instanceof RequestRefused && refusedContactCodes.has(fault.fault);
}

/**
 * The reason for rejecting a peer's input. It is no Error, so a flood of bad frames costs no stack traces.
 */
export class Refusal {
  readonly code: FaultCode;
  readonly detail: string;

  constructor(code: FaultCode, detail: string) {
    this.code = code;
    this.detail = detail;
  }

  /** Prefixes the detail with the place of the problem, such as `contacts[3]`. */
  within(where: string): Refusal {
    return new Refusal(this.code, `${where}: ${this.detail}`);
  }
}

/** The codes for a malformed contact. */
const malformedContactCodes = [
  'BAD_CONTACT',
  'BAD_ID',
  'BAD_NUMBER',
  'BAD_STRING',
  'FORBIDDEN_KEY',
  'TOO_DEEP',
  'TOO_MANY_KEYS',
  'CONTACT_TOO_LARGE',
  'TOO_MANY_ADDRESSES',
  'BAD_JSON',
  'BAD_ENCODING',
  'DUPLICATE_KEY',
] as const satisfies readonly FaultCode[];

/** The codes with which a holder may refuse a contact. */
const refusedContactCodes: ReadonlySet<FaultCode> = new Set([
  ...malformedContactCodes,
  'FOREIGN_TRANSPORT',
  'BAD_SIGNATURE',
  'ID_KEY_MISMATCH',
  'STALE_SEQ',
  'NOT_ADMITTED',
]);

/**
 * The codes that a peer may send, by message type (docs/PROTOCOL.md, section 11). Codes about this node's own
 * state, such as `CLOSED`, are excluded, so that a peer cannot fake them.
 */
const allowedIn: Readonly<Record<'close' | 'error', ReadonlySet<string>>> = {
  close: new Set([
    ...malformedContactCodes,
    'BAD_MAGIC',
    'TLS_REQUIRED',
    'HELLO_EXPECTED',
    'UNEXPECTED_HELLO',
    'HANDSHAKE_TIMEOUT',
    'VERSION_MISMATCH',
    'GROUP_MISMATCH',
    'CLUSTER_MISMATCH',
    'EPOCH_MISMATCH',
    'SELF_CONNECT',
    'ID_MISMATCH',
    'KEY_REQUIRED',
    'ID_KEY_MISMATCH',
    'BAD_SIGNATURE',
    'BAD_SECRET',
    'REPLAYED_HELLO',
    'PROOF_REQUIRED',
    'NOT_ADMITTED',
    'FRAME_TIMEOUT',
    'SLOW_READER',
    'BAD_FRAME',
    'UNSUPPORTED',
    'UNSOLICITED_REPLY',
    'RATE_LIMITED',
    'IDLE',
    'TOO_MANY_SESSIONS',
    'INTERNAL',
  ] satisfies FaultCode[]),
  error: new Set([
    ...refusedContactCodes,
    'GUEST',
    'UNSUPPORTED',
    'BAD_REQUEST_ID',
    'BAD_FRAME',
    'TOO_MANY_CONTACTS',
    'PROOF_REQUIRED',
    'RATE_LIMITED',
    'INTERNAL',
  ] satisfies FaultCode[]),
};

/** Starts the detail of an error that a peer reported. */
export const SAID_BY_PEER = 'said by the peer';

/** Advice for the refusals that the application can do something about. */
const remedies: Partial<Record<FaultCode, string>> = {
  BAD_SECRET: 'its group has another secret, or this node gives none: see the option `secret`',
  GROUP_MISMATCH: 'it belongs to another group: see the option `group`',
  KEY_REQUIRED: 'it wants a node with a key: leave out the option `id`, or give `identity`',
  TLS_REQUIRED: 'it wants encrypted links: see the option `tls`',
  SELF_CONNECT: 'it is this node itself, or another with the same key',
  NOT_ADMITTED:
    'it admits only members of its cluster, or its hook `admit` says no: ask an agent, or give its controllers the option `readers`',
  CLUSTER_MISMATCH: 'it belongs to another control plane: give all controllers one store',
  VERSION_MISMATCH: 'it speaks another version of the protocol: upgrade the older node',
  TOO_MANY_SESSIONS: 'it has as many sessions as it may: try again later',
  RATE_LIMITED: 'it was asked too often: try again later',
};

/** Converts the code in a peer's CLOSE or ERROR. An unexpected code becomes `LINK_LOST` or `UNSUPPORTED`. */
export function faultOfPeer(code: string, message: 'close' | 'error'): Refusal {
  const otherwise = message === 'close' ? 'LINK_LOST' : 'UNSUPPORTED';
  const fault = allowedIn[message].has(code) ? (code as FaultCode) : otherwise;
  const remedy = remedies[fault];
  return new Refusal(fault, remedy === undefined ? SAID_BY_PEER : `${SAID_BY_PEER}: ${remedy}`);
}

/** Wraps any other thrown value, from a plugin or a bug, in `ERR_INTERNAL`. */
export function asDisgoverError(fault: unknown): DisgoverError {
  if (fault instanceof DisgoverError) return fault;
  return new DisgoverError('INTERNAL', quoteThrown(fault), { cause: fault });
}

/** The message without its code. */
export function detailOf({ fault, message }: DisgoverError): string {
  return message.slice(fault.length + 2);
}

/** Quotes untrusted text for a message: escapes control characters and cuts it to `most` characters. */
export function quote(text: string, most = 64): string {
  const shown = JSON.stringify(text.length > most ? `${text.slice(0, most)}…` : text);
  return shown.replace(
    /[\u007f-\u009f\u2028\u2029]/g,
    (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** Quotes a thrown value. It never throws, even if the value cannot be converted to a string. */
export function quoteThrown(thrown: unknown): string {
  try {
    return quote(String(thrown));
  } catch {
    return `${typeof thrown} without a text`;
  }
}

/** Describes an unexpected value for a message: `7`, `string "7"`, or the name of its type. */
export function shown(value: unknown): string {
  if (typeof value === 'number') return String(value);
  return typeof value === 'string' ? `string ${quote(value)}` : typeName(value);
}

/** The name of a value's type for a message: `array`, `null`, `Date`. */
export function typeName(value: unknown): string {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'array';
  if (typeof value !== 'object') return typeof value;
  const name = Object.getPrototypeOf(value)?.constructor?.name;
  return typeof name === 'string' && name !== '' && name !== 'Object' ? name : 'object';
}

/**
 * Refuses a blank secret, token or key. It usually comes from an unset variable and must not mean "none".
 * `name` is the setting as the user wrote it.
 */
export function checkNotEmpty<Value>(code: FaultCode, name: string, value: Value): Value {
  if (typeof value !== 'string' || value.trim() !== '') return value;
  throw new DisgoverError(code, `${name} is empty: give it a value, or remove it`);
}

/** Errors of a dial that do not prove that the process has ended. */
const UNREACHABLE = /EHOSTUNREACH|ENETUNREACH|ENETDOWN|ETIMEDOUT|no link in/;

/** Whether the process has certainly ended: its address refuses connections, or another node uses it. */
export function isRefused(fault: unknown): boolean {
  if (!(fault instanceof DisgoverError)) return false;
  if (fault.code === 'ERR_ID_MISMATCH') return true;
  return fault.code === 'ERR_DIAL_FAILED' && !UNREACHABLE.test(fault.message);
}
