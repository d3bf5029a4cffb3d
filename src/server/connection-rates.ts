/**
 * Limits on the rate of new connections (KIP-612): `connection_creation_rate` quotas limit each
 * address, and `max.connection.creation.rate` limits the total and each listener. The protected
 * (inter-broker) listener does not count in the total.
 *
 * A connection above its address's quota does not count, and is closed once the quota would allow
 * the connection. Above another rate, the next connection and those behind it on its listener wait
 * before they are accepted. Neither delay exceeds `quota.window.size.seconds`.
 */
import { toNormalizedAddressKey } from '../basics/java-address.ts';
import type { ClientQuotaImage } from '../machine/metadata/image.ts';
import { QuotaLimits } from '../machine/quota/quota-limits.ts';
import { RateQuota } from '../machine/quota/rate-quota.ts';
import { type QuotaWindows, WindowedRate } from '../machine/quota/windowed-rate.ts';
import type { Network } from '../world/network.ts';

const QUOTA_KEY = 'connection_creation_rate';

export interface RatedListener {
  readonly name: string;
  readonly isProtected: boolean;
}

export class ConnectionRates {
  maxPerSecond = Number.POSITIVE_INFINITY;
  readonly #network: Network;
  readonly #windows: QuotaWindows;
  readonly #totalRate: WindowedRate;
  readonly #ratesByListener = new Map<string, WindowedRate>();
  readonly #addressQuota: RateQuota;
  #configGeneration = 0;

  constructor(network: Network, windows: QuotaWindows) {
    this.#network = network;
    this.#windows = windows;
    this.#totalRate = new WindowedRate(windows);
    this.#addressQuota = new RateQuota(new QuotaLimits([], QUOTA_KEY), windows, windows.sizeMs);
  }

  /**
   * Applies these quotas once their host names are resolved. Returns the host names that do not
   * resolve.
   */
  async configure(quotas: Iterable<ClientQuotaImage>): Promise<readonly string[]> {
    const generation = ++this.#configGeneration;
    const unresolvedHosts: string[] = [];
    const limits: ClientQuotaImage[] = [];

    for (const { entity, values } of quotas) {
      const host = entity.find(({ entityType }) => entityType === 'ip')?.entityName;
      if (host === undefined) continue;

      const address =
        host === null
          ? null
          : await this.#network.addressOf(host).then(toNormalizedAddressKey, () => undefined);
      if (address === undefined) {
        unresolvedHosts.push(host ?? '');
      } else {
        // `RateQuota` tracks clients by client id, so the address is passed as a client id.
        limits.push({ entity: [{ entityType: 'client-id', entityName: address }], values });
      }
    }

    // A later call may have finished while the names were resolved. Its limits must not be replaced
    // by these older ones.
    if (generation === this.#configGeneration) {
      this.#addressQuota.limits = new QuotaLimits(limits, QUOTA_KEY);
    }
    return unresolvedHosts;
  }

  /**
   * Counts one connection in the rate of its listener, and in the total rate. Returns the delay
   * before the connection may be accepted; 0 for no delay.
   */
  recordAndGetAcceptDelayMs(
    listener: RatedListener,
    listenerMaxPerSecond: number,
    nowMs: number,
  ): number {
    this.#record(listener, 1, nowMs);

    const listenerRate = this.#rateOf(listener);
    const listenerDelayMs = listenerRate.computeThrottleTimeMs(listenerMaxPerSecond, nowMs);
    const totalDelayMs = listener.isProtected
      ? 0
      : this.#totalRate.computeThrottleTimeMs(this.maxPerSecond, nowMs);
    return Math.min(Math.max(listenerDelayMs, totalDelayMs), this.#windows.sizeMs);
  }

  /**
   * Counts one connection in the rate of its address. Returns the connection's throttle time; 0 if
   * it may be accepted now.
   */
  recordAndGetThrottleTimeMs(address: string, listener: RatedListener, nowMs: number): number {
    const client = { user: '', clientId: toNormalizedAddressKey(address) };
    const throttleTimeMs = this.#addressQuota.record(client, 1, nowMs);
    if (throttleTimeMs > 0) {
      // Take this connection out of the rates again, since it will be closed. If it counted, a
      // client that keeps reconnecting would stay above its quota, and would delay other addresses.
      this.#addressQuota.adjust(client, -1, nowMs);
      this.#record(listener, -1, nowMs);
    }
    return throttleTimeMs;
  }

  #record(listener: RatedListener, count: number, nowMs: number): void {
    this.#rateOf(listener).record(count, nowMs);
    if (!listener.isProtected) this.#totalRate.record(count, nowMs);
  }

  #rateOf({ name }: RatedListener): WindowedRate {
    const rate = this.#ratesByListener.get(name) ?? new WindowedRate(this.#windows);
    this.#ratesByListener.set(name, rate);
    return rate;
  }
}
