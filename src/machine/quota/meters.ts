/**
 * Keeps one meter for each quota entity: a user, a client id, or both. A meter is created on first
 * use and dropped after an hour without use, as in Apache Kafka.
 */
import type { QuotaClient } from './quota-limits.ts';

const METER_EXPIRY_MS = 3_600_000;
/**
 * Shortest time between two searches for expired meters. A search starts only when a meter is
 * created.
 */
const SWEEP_INTERVAL_MS = 30_000;

interface MeterEntry<Meter> {
  readonly meter: Meter;
  lastUsedAtMs: number;
}

export class QuotaMeterRegistry<Meter> {
  readonly #createMeter: () => Meter;
  readonly #metersByUser = new Map<string, Map<string, MeterEntry<Meter>>>();
  #lastSweepAtMs = 0;

  constructor(createMeter: () => Meter) {
    this.#createMeter = createMeter;
  }

  getOrCreate({ user, clientId }: QuotaClient, nowMs: number): Meter {
    let metersByClientId = this.#metersByUser.get(user);
    const existingEntry = metersByClientId?.get(clientId);
    if (existingEntry !== undefined) {
      existingEntry.lastUsedAtMs = nowMs;
      return existingEntry.meter;
    }

    if (nowMs - this.#lastSweepAtMs >= SWEEP_INTERVAL_MS) this.#removeExpiredMeters(nowMs);

    // The sweep may have removed this user's map.
    metersByClientId = this.#metersByUser.get(user) ?? new Map<string, MeterEntry<Meter>>();
    const newEntry = { meter: this.#createMeter(), lastUsedAtMs: nowMs };
    metersByClientId.set(clientId, newEntry);
    this.#metersByUser.set(user, metersByClientId);
    return newEntry.meter;
  }

  clear(): void {
    this.#metersByUser.clear();
  }

  get size(): number {
    let size = 0;
    for (const metersByClientId of this.#metersByUser.values()) size += metersByClientId.size;
    return size;
  }

  #removeExpiredMeters(nowMs: number): void {
    this.#lastSweepAtMs = nowMs;
    for (const [user, metersByClientId] of this.#metersByUser) {
      for (const [clientId, { lastUsedAtMs }] of metersByClientId) {
        if (nowMs - lastUsedAtMs > METER_EXPIRY_MS) metersByClientId.delete(clientId);
      }
      if (metersByClientId.size === 0) this.#metersByUser.delete(user);
    }
  }
}
