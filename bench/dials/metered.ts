// A simulated transport that counts what passes over its links, in both directions. Like TCP, its links prove
// the host of the other end but not its port, so peers dial back.

import type { Link, Transport } from '../lib/disgover.js';
import { Kind } from '../lib/internals.js';

export interface Counts {
  dials: number;
  /** Dials by other nodes. Most of them verify this node's address. */
  accepts: number;
  /** Each is made at one end and verified at the other. */
  signatures: number;
  /** PINGs and FIND-NODEs. */
  requests: number;
}

/** The second byte of a PROOF with a signature. */
const SIGNED = 1;

export function metered(inner: Transport, counts: Counts): Transport {
  const count = ([kind, how]: Uint8Array) => {
    if (kind === Kind.ping || kind === Kind.findNode) counts.requests++;
    if (kind === Kind.proof && how === SIGNED) counts.signatures++;
  };
  const meter = (link: Link): Link => {
    const [send, open] = [link.send.bind(link), link.open.bind(link)];
    link.attests = ({ host }) => link.remote.startsWith(`${host}:`);
    link.send = (frame) => {
      count(frame);
      return send(frame);
    };
    link.open = (handlers) => {
      const onFrame = (frame: Uint8Array) => {
        count(frame);
        handlers.onFrame(frame);
      };
      open({ ...handlers, onFrame });
    };
    return link;
  };
  return {
    name: inner.name,
    listen: (onLink) =>
      inner.listen((link) => {
        counts.accepts++;
        onLink(meter(link));
      }),
    dial: async (info, options) => {
      counts.dials++;
      return meter(await inner.dial(info, options));
    },
    close: () => inner.close(),
  };
}
