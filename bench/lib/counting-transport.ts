// A transport that counts the FIND-NODEs that it sends, their bytes, and the bytes of PINGs and PONGs.

import { tapped } from '../../src/testing/hops/engine/tapped-transport.ts';
import type { Link, Transport } from '../../test/support/built/disgover.ts';

/** docs/contributing/protocol.md: the first byte of a frame. */
export const FIND_NODE = 0x11;
const PING = 0x10;
const PONG = 0x90;

export interface CountingTransport extends Transport {
  sent: number;
  sentBytes: number;
  /** Of PINGs and PONGs, both ways: what extensions send goes with them. */
  pingBytes: number;
}

export function counted(inner: Transport): CountingTransport {
  const countPing = (frame: Uint8Array) => {
    if (frame[0] === PING || frame[0] === PONG) transport.pingBytes += frame.length;
  };
  const countSent = (frame: Uint8Array) => {
    if (frame[0] === FIND_NODE) {
      transport.sent++;
      transport.sentBytes += frame.length;
    }
    countPing(frame);
    return frame;
  };
  const tap = { onFrame: countPing, replace: countSent };
  const transport = { ...tapped(inner, () => tap), sent: 0, sentBytes: 0, pingBytes: 0 };
  return transport;
}

/**
 * Calls `onRequest` for each PING and FIND-NODE that is sent. All links share one function, so that they take no more
 * memory. They must be instances of a class.
 */
export function watchRequests(transport: Transport, onRequest: () => void): void {
  function send(this: Link, frame: Uint8Array): boolean {
    if (frame[0] === FIND_NODE || frame[0] === PING) onRequest();
    return (Object.getPrototypeOf(this) as Link).send.call(this, frame);
  }
  const watched = (link: Link) => Object.assign(link, { send });
  const [listen, dial] = [transport.listen.bind(transport), transport.dial.bind(transport)];
  transport.listen = (onLink) => listen((link) => onLink(watched(link)));
  transport.dial = (...args) => dial(...args).then(watched);
}
