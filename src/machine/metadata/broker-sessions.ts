/**
 * Tracks when each broker last sent a heartbeat, and how far it has read the metadata log. This
 * state is lost with the controller: a new controller starts a new session for every broker.
 * Source: BrokerHeartbeatManager in Apache Kafka, KIP-631, KIP-841.
 */
import type { MetadataImage } from './image.ts';

interface Session {
  lastContactMs: number;
  /** The last offset that the broker has applied; -1 until the broker reports an offset. */
  metadataOffset: number;
  /**
   * The offset in the metadata log of the records that hand over this broker's leaderships. The
   * other active brokers must reach it before this broker may stop. -1 if the broker is not
   * shutting down.
   */
  shutdownOffset: number;
  /** Offset of the broker's RegisterBrokerRecord; -1 if an earlier controller wrote the record. */
  registeredOffset: number;
}

export class BrokerSessions {
  readonly timeoutMs: number;
  readonly #sessions = new Map<number, Session>();
  #nextCheckMs = Number.POSITIVE_INFINITY;

  constructor(timeoutMs: number) {
    this.timeoutMs = timeoutMs;
  }

  start(image: MetadataImage, nowMs: number): void {
    this.#nextCheckMs = nowMs;
    for (const { id, fenced } of image.brokers.values()) {
      if (!fenced) this.touch(id, -1, nowMs);
    }
  }

  /**
   * Starts a session for a new process of the broker, and discards the state of the previous
   * process.
   */
  register(brokerId: number, registeredOffset: number, nowMs: number): void {
    this.#sessions.set(brokerId, {
      lastContactMs: nowMs,
      metadataOffset: -1,
      shutdownOffset: -1,
      registeredOffset,
    });
  }

  remove(brokerId: number): void {
    this.#sessions.delete(brokerId);
  }

  touch(brokerId: number, metadataOffset: number, nowMs: number): void {
    const session = this.#sessions.get(brokerId);
    if (session === undefined) {
      this.#sessions.set(brokerId, {
        lastContactMs: nowMs,
        metadataOffset,
        shutdownOffset: -1,
        registeredOffset: -1,
      });
      return;
    }

    session.lastContactMs = nowMs;
    session.metadataOffset = metadataOffset;
  }

  /**
   * Call this with each periodic check for expired sessions. If the check is late by more than a
   * quarter of the session timeout, the controller was suspended, or busy with a large operation or
   * a slow disk. Heartbeats had to wait too, so the sessions are extended by that time.
   */
  extendSessionsAfterStall(nowMs: number, intervalMs: number): void {
    const stallMs = nowMs - this.#nextCheckMs;
    this.#nextCheckMs = nowMs + intervalMs;
    if (stallMs <= this.timeoutMs / 4) return;

    for (const session of this.#sessions.values()) {
      session.lastContactMs = Math.min(nowMs, session.lastContactMs + stallMs);
    }
  }

  getRegistrationRecordOffset(brokerId: number): number {
    return this.#sessions.get(brokerId)?.registeredOffset ?? -1;
  }

  hasValidSession(brokerId: number, nowMs: number): boolean {
    const session = this.#sessions.get(brokerId);
    return session !== undefined && session.lastContactMs + this.timeoutMs >= nowMs;
  }

  getShutdownOffset(brokerId: number): number {
    return this.#sessions.get(brokerId)?.shutdownOffset ?? -1;
  }

  /**
   * Marks the broker as shutting down, with `offset` as its `shutdownOffset`. Does nothing if it is
   * marked already.
   */
  beginShutdown(brokerId: number, offset: number): void {
    const session = this.#sessions.get(brokerId);
    if (session !== undefined && session.shutdownOffset < 0) session.shutdownOffset = offset;
  }

  endShutdown(brokerId: number): void {
    const session = this.#sessions.get(brokerId);
    if (session !== undefined) session.shutdownOffset = -1;
  }

  /**
   * The lowest metadata offset among the brokers that are neither fenced nor shutting down;
   * Infinity if there are none.
   */
  getLowestActiveOffset(image: MetadataImage): number {
    let lowestOffset = Number.POSITIVE_INFINITY;
    for (const [brokerId, { metadataOffset, shutdownOffset }] of this.#sessions) {
      if (shutdownOffset < 0 && image.brokers.get(brokerId)?.fenced === false) {
        lowestOffset = Math.min(lowestOffset, metadataOffset);
      }
    }
    return lowestOffset;
  }

  /** The unfenced broker that has been silent for longest. */
  findOldestSession(
    image: MetadataImage,
  ): { readonly brokerId: number; readonly expiresAtMs: number } | undefined {
    let oldestSession: { brokerId: number; expiresAtMs: number } | undefined;
    for (const [brokerId, { lastContactMs }] of this.#sessions) {
      if (image.brokers.get(brokerId)?.fenced !== false) continue;
      const expiresAtMs = lastContactMs + this.timeoutMs;
      if (oldestSession === undefined || expiresAtMs < oldestSession.expiresAtMs) {
        oldestSession = { brokerId, expiresAtMs };
      }
    }

    return oldestSession;
  }
}
