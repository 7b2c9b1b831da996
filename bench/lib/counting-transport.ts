// A transport that counts the FIND-NODEs that it sends, their bytes, and the bytes of PINGs and PONGs.

import type { Link, Transport } from './disgover.js';

/** docs/PROTOCOL.md: the first byte of a frame. */
const FIND_NODE = 0x11;
const PING = 0x10;
const PONG = 0x90;

export class CountingTransport implements Transport {
  readonly name: string;
  sent = 0;
  sentBytes = 0;
  /** Of PINGs and PONGs, both ways: what extensions send goes with them. */
  pingBytes = 0;
  readonly #inner: Transport;

  constructor(inner: Transport) {
    this.name = inner.name;
    this.#inner = inner;
  }

  listen(onLink: (link: Link) => void): ReturnType<Transport['listen']> {
    return this.#inner.listen((link) => onLink(this.#counted(link)));
  }

  async dial(...args: Parameters<Transport['dial']>): Promise<Link> {
    return this.#counted(await this.#inner.dial(...args));
  }

  close(): Promise<void> {
    return this.#inner.close();
  }

  #counted(link: Link): Link {
    const send = link.send.bind(link);
    link.send = (frame) => {
      if (frame[0] === FIND_NODE) {
        this.sent++;
        this.sentBytes += frame.length;
      }
      this.#countPing(frame);
      return send(frame);
    };
    const open = link.open.bind(link);
    link.open = (handlers) =>
      open({
        onFrame: (frame) => {
          this.#countPing(frame);
          handlers.onFrame(frame);
        },
        onPartialFrame: () => handlers.onPartialFrame(),
        onClose: (reason) => handlers.onClose(reason),
      });
    return link;
  }

  #countPing(frame: Uint8Array): void {
    if (frame[0] === PING || frame[0] === PONG) this.pingBytes += frame.length;
  }
}
