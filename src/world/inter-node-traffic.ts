/**
 * Tracks data that one node of this process has sent and another node has not yet read. A virtual
 * clock must not advance before this data has arrived. Client connections are not tracked, since it
 * is unknown how much clients have read.
 */
import type { Connection } from './network.ts';

export interface TrafficCounter {
  onSent(bytes: number): void;
  onReceived(bytes: number): void;
  onClosed(): void;
}

interface InFlightBytes {
  hasLocalInitiator: boolean;
  /** The number of bytes in transit, in each direction. */
  bytesToInitiator: number;
  bytesFromInitiator: number;
}

export class InterNodeTrafficTracker {
  /**
   * The bytes in transit on each connection, by its two ports. Addresses would add nothing, since
   * all nodes have the same one.
   */
  readonly #inFlightByPorts = new Map<string, InFlightBytes>();

  trackConnection({ localPort, remotePort }: Connection, isInitiator: boolean): TrafficCounter {
    const key = isInitiator ? `${localPort} ${remotePort}` : `${remotePort} ${localPort}`;
    const inFlightBytes = this.#inFlightByPorts.get(key) ?? {
      hasLocalInitiator: false,
      bytesToInitiator: 0,
      bytesFromInitiator: 0,
    };
    this.#inFlightByPorts.set(key, inFlightBytes);
    inFlightBytes.hasLocalInitiator ||= isInitiator;

    const addBytes = (bytes: number, isFromInitiator: boolean): void => {
      if (isFromInitiator) inFlightBytes.bytesFromInitiator += bytes;
      else inFlightBytes.bytesToInitiator += bytes;
    };

    return {
      onSent: (bytes) => addBytes(bytes, isInitiator),
      onReceived: (bytes) => addBytes(-bytes, !isInitiator),
      onClosed: () => {
        if (this.#inFlightByPorts.get(key) === inFlightBytes) this.#inFlightByPorts.delete(key);
      },
    };
  }

  get isIdle(): boolean {
    for (const inFlightBytes of this.#inFlightByPorts.values()) {
      const { hasLocalInitiator, bytesToInitiator, bytesFromInitiator } = inFlightBytes;
      if (hasLocalInitiator && (bytesToInitiator !== 0 || bytesFromInitiator !== 0)) return false;
    }
    return true;
  }
}
