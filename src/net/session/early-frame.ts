// Explains a frame that is too large for the handshake. It usually comes from a service that is no node.

/** `detail` is the link's. Another service's first bytes are read as the `length`: `HTTP` is 1,213,486,160. */
export function explainEarlyFrame(detail: string, length = 0): string {
  const text = String.fromCharCode(...[24, 16, 8, 0].map((shift) => (length >>> shift) & 0xff));
  return /^[ -~]+$/.test(text)
    ? `another service responds at this address: "${text}…"`
    : `${detail} before the peer is proved`;
}
