/**
 * One connection's state during the broker's shutdown: how many bytes have arrived since it began,
 * and the callback that waits for the connection's last response.
 */
import type { Connection } from '../../world/network.ts';

/**
 * If a client has been silent for this long, a shutdown assumes that no further request is on its
 * way.
 */
const SILENCE_THRESHOLD_MS = 500;

/** Whether a shutdown may close the connection without waiting for further requests. */
export const isClientQuiet = (connection: Connection, silenceMs: number): boolean =>
  connection.whenQuiet === undefined || silenceMs > SILENCE_THRESHOLD_MS;

export class ConnectionShutdown {
  /** The number of bytes that have arrived since the shutdown began. */
  arrivedBytes = 0;
  #onDrained: (() => void) | undefined;

  /** `onDrained` runs once every request that arrived before the shutdown is answered. */
  constructor(onDrained: () => void) {
    this.#onDrained = onDrained;
  }

  /**
   * Whether the frame that was just read has arrived during the shutdown. `followingBytes` is the
   * number of buffered bytes after it.
   */
  isFrameLate(followingBytes: number): boolean {
    // Once `onDrained` has run, every frame counts as late, because the broker may have closed its
    // files.
    if (this.#onDrained === undefined) return true;

    // If fewer bytes follow the frame than have arrived, some of those belong to the frame.
    return followingBytes < this.arrivedBytes;
  }

  reportDrained(): void {
    const onDrained = this.#onDrained;
    this.#onDrained = undefined;
    onDrained?.();
  }
}
