// The options that the resolver and actors pass on to Node.js, which would ignore a misspelled one such as `CA`.

const OF_SOCKET = `allowHalfOpen autoSelectFamily autoSelectFamilyAttemptTimeout blockList family fd highWaterMark hints host
  keepAlive keepAliveInitialDelay localAddress localPort lookup noDelay onread path port readable signal timeout typeOfService
  writable`;

const OF_TLS = `allowPartialTrustChain ALPNCallback ALPNProtocols ca cert certificateCompression checkServerIdentity ciphers
  clientCertEngine crl dhparam ecdhCurve enableTrace honorCipherOrder key maxVersion minDHSize minVersion passphrase pfx
  privateKeyEngine privateKeyIdentifier pskCallback rejectUnauthorized requestCert requestOCSP secureContext secureOptions
  secureProtocol servername session sessionIdContext sessionTimeout sigalgs SNICallback socket ticketKeys`;

const OF_AGENT = `agentKeepAliveTimeoutBuffer defaultPort keepAliveMsecs maxCachedSessions maxFreeSockets maxSockets
  maxTotalSockets protocol proxyEnv scheduling`;

/** Those of `tls.connect`. */
export const TLS_OPTIONS: readonly string[] = `${OF_TLS} ${OF_SOCKET}`.split(/\s+/);

/** Those of `http.Agent` and `https.Agent`. */
export const AGENT_OPTIONS: readonly string[] = [...OF_AGENT.split(/\s+/), ...TLS_OPTIONS];
