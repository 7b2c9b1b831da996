// Picks the notices out of the frames that the nodes exchange. A node has no event for them, so this reads the wire.

import { decode } from '../../../src/base/wire/decode.ts';
import { Kind } from '../../../src/base/wire/layout.ts';

/** A holder has told a reader that its result for `id` is out of date. */
export interface Notice {
  readonly id: string;
  readonly holder: string;
  readonly reader: string;
}

export function noticesIn(frame: Uint8Array, holder: string, reader: string): readonly Notice[] {
  const message = frame[0] === Kind.ping ? decode(frame) : undefined;
  const ids = message?.type === 'ping' ? (message.changed ?? []) : [];
  return ids.map((id) => ({ id, holder, reader }));
}
