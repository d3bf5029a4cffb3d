/**
 * Limits on the rate of new connections (KIP-612): `connection_creation_rate` quotas limit each
 * address, and `max.connection.creation.rate` limits the total.
 *
 * A connection above its address's quota does not count, and is closed once the quota would allow
 * the connection. Above the total rate, the next connection and all connections behind it wait
 * before they are accepted. Neither delay exceeds `quota.window.size.seconds`.
 */
import { toNormalizedAddressKey } from '../basics/java-address.ts';
import type { ClientQuotaImage } from '../machine/metadata/image.ts';
import { QuotaLimits } from '../machine/quota/quota-limits.ts';
import { RateQuota } from '../machine/quota/rate-quota.ts';
import { type QuotaWindows, WindowedRate } from '../machine/quota/windowed-rate.ts';
import type { Network } from '../world/network.ts';

const QUOTA_KEY = 'connection_creation_rate';

export class ConnectionRates {
  maxPerSecond = Number.POSITIVE_INFINITY;
  readonly #network: Network;
  readonly #windows: QuotaWindows;
  readonly #totalRate: WindowedRate;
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
        // The quota code expects an address in the place of the client id.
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
   * Counts one connection in the total rate. Returns the delay before the connection may be
   * accepted; 0 for no delay.
   */
  recordAndGetAcceptDelayMs(nowMs: number): number {
    this.#totalRate.record(1, nowMs);
    return Math.min(
      this.#totalRate.computeThrottleTimeMs(this.maxPerSecond, nowMs),
      this.#windows.sizeMs,
    );
  }

  /**
   * Counts one connection in the rate of its address. Returns the connection's throttle time; 0 if
   * it may be accepted now.
   */
  recordAndGetThrottleTimeMs(address: string, nowMs: number): number {
    const client = { user: '', clientId: toNormalizedAddressKey(address) };
    const throttleTimeMs = this.#addressQuota.record(client, 1, nowMs);
    if (throttleTimeMs > 0) {
      // This connection will be closed. If it counted, a client that keeps reconnecting would stay
      // above its quota, and would delay other addresses.
      this.#addressQuota.adjust(client, -1, nowMs);
      this.#totalRate.record(-1, nowMs);
    }
    return throttleTimeMs;
  }
}
