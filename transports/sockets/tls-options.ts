// The TLS options of the socket transports. They name no Node types, because browser projects import them.

/** PEM as text or bytes, or an array of several. */
export type Pem = string | Uint8Array | readonly (string | Uint8Array)[];

/** Links use TLS 1.3, and the dialler always verifies the listener's certificate. See also `requestCert`. */
export interface TlsOptions {
  /**
   * The node's certificate and its intermediates, in one PEM. Required to listen, and to dial peers that set
   * `requestCert`. An array holds several certificates, each with its key in `key`.
   */
  readonly cert?: Pem;
  /** The private key of `cert`, in PEM. */
  readonly key?: Pem;
  /** The passphrase of an encrypted `key`. */
  readonly passphrase?: string;
  /** The authorities to trust, in PEM. They replace Node's built-in ones. */
  readonly ca?: Pem;
  /** Requires diallers to present a certificate from `ca` (mutual TLS). Default: true if `ca` is given. */
  readonly requestCert?: boolean;
  /** The name to expect in every node's certificate. Default: the dialled host. */
  readonly servername?: string;
}
