// The network beneath the memory transport. It decides when and whether a frame arrives. `Hub`
// (disgover/transports/memory) and `SimulatedNetwork` (disgover/testing) implement it.

export interface MemoryAddress {
  readonly host: string;
  /** 0 for an end that only dials. */
  readonly port: number;
}

/** The callbacks through which the network reaches a link. They must not throw. */
export interface WireEnd {
  /** False before the link is opened and while it is paused. The other end should then send little. */
  readonly isReading: boolean;
  /** A frame has arrived. The link may keep it. */
  onFrame(frame: Uint8Array): void;
  /** The other end has closed. No call follows. */
  onEnd(): void;
}

/** One end of a connection, as the network offers it to a link. Frames arrive in order or not at all. */
export interface Wire {
  readonly remote: MemoryAddress;
  /** The `isReading` of the other end. */
  readonly isRead: boolean;
  /** Takes ownership of the frame: the sender must not use it again. */
  send(frame: Uint8Array): void;
  /** Closes this end. The other end is notified after all sent frames, and this end receives nothing more. */
  end(): void;
}

/** Creates the link for one end of a new wire. */
export type Attach = (wire: Wire) => WireEnd;

export interface MemoryNetwork {
  /** The listeners by `host:port`. Each listening transport adds its own entry. */
  readonly listeners: Map<string, Attach>;
  /**
   * Connects to the listener at `to` and attaches both ends, the listener's first. Calls `onRefused` if there
   * is no listener, and `onFailed` for an error that does not show whether there is one. No callback runs
   * synchronously.
   *
   * Returns a function that cancels the dial. After that no callback runs, and a listener's end that is
   * already attached gets `onEnd`.
   */
  connect(
    from: MemoryAddress,
    to: MemoryAddress,
    attach: Attach,
    onRefused: () => void,
    onFailed?: () => void,
  ): () => void;
  /** How often the host has crashed, in a network that simulates that. */
  crashesOf?(host: string): number;
}
