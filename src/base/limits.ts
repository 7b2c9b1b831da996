// Every ceiling in one place: lengths, counts and depths of what comes in, and the bound of every collection.

/** Frozen. Bytes, counts and milliseconds, as the names say. */
export const limits = Object.freeze({
  // Wire
  frameBytes: 65_536,
  /** Until the peer is known: HELLO with a full contact, and the first requests that travel with it. */
  frameBeforeHelloBytes: 4_096,
  framesBeforeHello: 8,
  /** Room in a frame of contacts for all that is beside them. */
  envelopeBytes: 64,
  contactBytes: 3_072,
  idBytes: 255,
  groupBytes: 64,
  /** What HELLO tells of the arbiter. */
  arbiterTextBytes: 128,
  errorTextBytes: 256,
  contactsInReply: 20,
  contactsInAnnounce: 512,
  partsInFrame: 16,
  partsBytes: 4_096,
  /** What extensions add to HELLO, which has 3,664 bytes without it, and to messages that travel anyway. */
  greetingBytes: 128,
  extensionBytes: 1_024,
  addressesInContact: 4,
  /** Contacts that have come in lately and are known again by their bytes, in all nodes of the process together: 4 MiB of longest ones. */
  contactsMet: 16_384,
  contactMetBytes: 256,
  /** More replies that nobody waits for than this end the session. */
  unsolicitedReplies: 10,

  // JSON of a contact
  jsonDepth: 16,
  jsonKeys: 256,
  jsonItems: 256,
  jsonStringBytes: 16_384,
  /** Keys whose text is remembered. */
  jsonKeysWritten: 256,
  /** Short texts whose values are remembered. */
  jsonTextsRead: 64,

  // Links and sessions
  handshakeMs: 5_000,
  frameMs: 10_000,
  idleMs: 60_000,
  sessions: 512,
  unprovedSessions: 64,
  dials: 32,
  /** Before the next address of a peer is tried beside the last: what RFC 8305 calls the connection attempt delay. */
  dialHeadStartMs: 250,
  ownAddresses: 64,
  /** What the hook `admit` has to decide. */
  admitMs: 5_000,
  secrets: 4,
  /** Causes of faults that are told once each, of one code: peers that cause many of one do not hide the others. */
  warningsOfACode: 8,
  /** The file of a key or of secrets. */
  keyFileBytes: 4_096,
  /** Peers whose proof is remembered, so that they come back without a signature: 200 B each. */
  acquaintances: 10_000,
  /** Nonces of HELLOs that were seen, against replay: 100 B each. */
  noncesRemembered: 4_096,
  /** Of one turn, what is written at once rather than with all that follows in the turn. */
  linkFlushBytes: 2_048,
  linkPauseBytes: 65_536,
  linkCloseBytes: 131_072,
  linkStuckMs: 10_000,
  /** What is read of one link, in frames or in bytes, before all others have a turn. */
  linkTurnFrames: 256,
  linkTurnBytes: 65_536,
  /** What an encrypted link has, once it is closed, to hand over to the system what it has sent. */
  lastWordMs: 1_000,

  // WebSocket
  wsFragments: 64,
  wsBufferedChunks: 1_024,
  /** Control frames (ping, pong) from one message to the next; more end the link. */
  wsControlFrames: 16,
  httpHeaderBytes: 8_192,
  httpHeaders: 64,

  // HTTP interface of the agent
  /** Each can be raised by configuration. */
  http: Object.freeze({
    /** Of a body: a contact has 3 KiB. */
    bodyBytes: 65_536,
    headerBytes: 8_192,
    headers: 64,
    /** From the first byte of a request to the end of its headers, and to its end. */
    headersMs: 10_000,
    requestMs: 15_000,
    /** How long a connection may wait for its next request. */
    keepAliveMs: 5_000,
    requestsPerConnection: 1_000,
    /** Beside those that watch; and of one client, where it does not share its address with others, as all do on loopback. */
    connections: 256,
    connectionsPerClient: 32,
    watchers: 256,
    watchersPerToken: 8,
    writesPerSecond: 100,
  }),
  dns: Object.freeze({
    /** Seconds for which resolvers may keep an answer. */
    ttl: 5,
    maxTtl: 300,
    /** The largest datagram that no network splits (DNS Flag Day 2020). */
    udpBytes: 1_232,
    /** Records in an answer that is too large for UDP. Some clients never ask again over TCP. */
    truncatedRecords: 20,
    txtBytes: 1_000,
    /** Over UDP, from one network that is no configured resolver. */
    queriesPerSecond: 50,
    lookupsPerSecond: 10,
    /** Names and addresses in each cache. */
    names: 1_000,
    connections: 256,
    connectionsPerClient: 4,
    queriesPerConnection: 100,
    idleMs: 5_000,
  }),
  /** Contacts on a page of a list: at most, and where nothing is asked for. */
  pageContacts: 1_000,
  pageContactsDefault: 100,
  /** How long a request may wait for a change. */
  waitMs: 600_000,
  /** Comments in a stream of changes: more often than proxies end a silent one, which is 60 s for most. */
  heartbeatMs: 15_000,

  // What one peer may have this node do, and what all strangers at one public address may: at once, and a second from then on. A FIND-NODE
  // is one request. A host with 100,000 registrations announces them all every 20 minutes.
  peerShare: Object.freeze({
    requests: { atOnce: 20_000, perSecond: 10_000 },
    contacts: { atOnce: 500_000, perSecond: 2_000 },
  }),
  strangerShare: Object.freeze({
    requests: { atOnce: 2_000, perSecond: 200 },
    contacts: { atOnce: 150_000, perSecond: 250 },
    /** Connections, and addresses that are dialled because a peer says that it is there. */
    links: { atOnce: 100, perSecond: 10 },
    claims: { atOnce: 100, perSecond: 1 },
  }),
  /** 50 B each. */
  tokenBuckets: 16_384,

  // Dials to nodes that peers have named: at public addresses only, where a dial could hurt a stranger
  dialsPerPrefixPerSecond: 2,
  dialsPerAddressPerMinute: 12,
  dialPrefixes: 4_096,

  // Relays: nodes that pass PINGs on to a node that nobody can dial
  relays: 3,
  relayedIds: 10_000,
  relayedIdsPerSession: 1_000,
  relayKeepAliveMs: 20_000,
  /** Candidates that failed and are passed over. More than the candidates there are. */
  relaysFailed: 64,
  /** Announces that a relay passes on to holders that the host cannot dial. */
  onwardPerHostPerMinute: 60,
  /** Shares of hosts that are remembered, so that a host that reconnects has no new one. */
  onwardShares: 4_096,
  onwardAtOnce: 8,
  onwardWaiting: 2_000,

  // Signed contacts
  signaturesRemembered: 10_000,
  seqRemembered: 10_000,
  forgeriesRemembered: 1_000,
  /** A check costs 0.2 ms on Node: so many keep a fifth of a core busy. In a page it costs 0.9 ms; but a page holds nothing for others. */
  signaturesPerSecond: 1_000,
  /** Wrong signatures from one peer; beyond it, its contacts are not checked for the rest of the second. */
  forgeriesPerPeerPerSecond: 20,
  /** Peers that have sent some lately. */
  forgersRemembered: 4_096,

  // Seeds
  seedsPerSource: 64,
  sources: 16,
  expectedNodes: 1_024,
  /** How long the list of seeds has not changed before a node with fewer answers than expected begins without the others. */
  seedsStableMs: 5_000,

  // Requests
  requestFirstMs: 2_000,
  requestFloorMs: 500,
  requestCeilingMs: 5_000,
  requestsInFlightPerPeer: 64,
  requestsInFlight: 1_024,
  /**
   * What others announce and withdraw is taken in parts of so many contacts: small ones, so that a node with little to say does not wait long for
   * those with much. After so many parts all else has a turn: 5 to 10 ms.
   */
  contactsInPart: 8,
  partsInTurn: 16,

  // Lookups
  lookupMs: 10_000,
  lookupRequests: 64,
  lookupPathsRequests: 128,
  lookupCandidates: 256,
  /** Nodes that are asked, one after the other, to look for us among nodes that we cannot dial, and how long each may take. */
  onBehalfAsked: 3,
  onBehalfMs: 2_500,
  /** Nodes that speak what we do not, for when none of those asked does. */
  bridges: 16,
  /** What we look for on behalf of others. */
  findsForOthers: 16,
  findsForOthersPerSession: 4,
  lookups: 64,
  lookupsQueued: 512,

  // What is kept about contacts
  cacheEntries: 1_000,
  cacheBytes: 4 * 1_048_576,
  /** So long a find may answer with where an entity was before it moved. A new search costs 2 to 4 requests. */
  cacheMs: 30_000,
  heldEntries: 50_000,
  heldBytes: 16 * 1_048_576,
  heldEntryOverheadBytes: 200,
  /** Hosts of one set with leases. When one of them changes its members, so many sets are merged anew, which takes 10 ms. */
  partsOfContact: 128,
  /** How long finds use a cached set: its hosts come and go. */
  setMs: 5_000,
  tombstones: 10_000,
  /** Of announced contacts that wait until their sender has answered at its address. */
  announcedWaitingBytes: 4 * 1_048_576,
  /** Of contacts that other holders have handed over, and that wait until their hosts have confirmed them. */
  handedBytes: 4 * 1_048_576,
  /** Sets without leases that a new holder has still to look up at other holders. */
  setsToComplete: 1_024,
  /** Nodes that have joined or gone, for which contacts are to be handed over. */
  changesRemembered: 1_024,
  misses: 1_000,
  missMs: 5_000,
  quarantined: 1_000,
  quarantineFirstMs: 5_000,
  quarantineLastMs: 600_000,
  /** Each such time without a report halves the next backoff of `node.unreachable`. */
  unreachableDecayMs: 10_000,
  /** For how long others may name a node in vain that has said goodbye. */
  goodbyeMs: 30_000,
  /** Nodes that an extension has reported dead: 150 B each. */
  deadHosts: 1_024,
  replacementsPerBucket: 10,
  /** Addresses of which it is known what node answered there last: 300 B each. */
  residents: 8_192,
  /** Hints: nodes beyond those of the table, that our own walks start from. Default of the option `hintBytes`, and its most. */
  hintBytes: 4 * 1_048_576,
  hintBytesMost: 1_024 * 1_048_576,
  /** Contacts longer than this are no hints. With an address and little else, one has 60 to 110 bytes. */
  hintContactBytes: 128,
  hintHeardMs: 900_000,
  hintAnsweredMs: 3_600_000,
  /** Of the hints, how many a walk starts with. */
  hintsAWalk: 6,
  verifications: 64,
  verificationsPerSecond: 10,
  /** Of entries and of those that may take their place; and of what strangers claim, which must leave dials for all else. */
  checksAtOnce: 16,
  claimsAtOnce: 8,
  /** Requests that fill buckets, each of which may open a session, and how many may be in flight. */
  fillsPerSecond: 2,
  fillsAtOnce: 3,

  // Registrations
  registrationMs: 3_600_000,
  /** The least that an application may ask for. */
  registrationLeastMs: 10_000,
  republishMs: 1_200_000,
  announcesAtOnce: 16,
  /** Ended registrations that are listed among the changes of a host. */
  endedRemembered: 10_000,

  // Sweeps: many registrations that are announced, or withdrawn, together
  /** Of what a node is told in one request; its answer has as much again to say of it, and names nodes. */
  sweepFrameBytes: 49_152,
  /** Such requests in flight. */
  sweepFrames: 32,
  /** Ids of which the nodes of a region are told before it is settled what they have said. */
  sweepRegionIds: 1_024,
  /** Nodes that are remembered around the place that a sweep has reached. */
  sweepNodes: 1_024,
  /** Hosts of older contacts that are told of ours directly. */
  sweepHosts: 64,

  // Directory of a cluster
  /** Origins add no more rows beyond it. Some may add the last ones at the same time, so members take twice as many. */
  rows: 100_000,
  rowsMost: 200_000,
  /** Rows that have ended are remembered, so that a member that was away hears of them alone. */
  endedRows: 100_000,
  endedMs: 24 * 3_600_000,
  /** Tombstones of agents' rows. Beyond the number, the oldest is dropped. */
  rowTombstones: 50_000,
  rowTombstoneMs: 30 * 24 * 3_600_000,
  /** Forgotten agents whose rows are kept, so that a delete or a move still ends them. */
  retiredOrigins: 256,
  /** The reason of a row's health, in UTF-16 units: at most 240 B. */
  reasonLength: 80,
  /** Changes that are kept for readers, and lists of one service: beyond it, a slow reader goes on with the whole list. */
  feedChanges: 10_000,
  serviceLists: 64,
  /** Services that have ended, of which the number of the last change is remembered. */
  endedServices: 10_000,
  /** Contacts that are looked at for one page: where few of them are wanted, the page has fewer. 30 ms. */
  contactsReadForPage: 10_000,

  // What is registered through an agent
  /** The shortest lease, and the longest. */
  leaseSeconds: Object.freeze([5, 86_400] as const),

  // Members of a cluster
  /** With those that were members within the last day: 300 B each, and their contacts. */
  members: 32_768,
  /** News of members that is still to be told. */
  memberNews: 1_024,
  /** In what a peer says: hashes by which lists are compared, and members that suspect another. */
  memberGroups: 256,
  suspecting: 3,
  /** Clusters that a control plane names as its predecessors. They must fit into a member's pass. */
  formerClusters: 8,
  /** Of the last change of an earlier process, as others say: as many numbers are left for changes to come. */
  rememberedNumber: 2 ** 52,
});
