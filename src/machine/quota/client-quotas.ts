/**
 * All client quotas, and the usage that each request adds to them (KIP-13, KIP-124, KIP-599).
 *
 * If no quota is set, a request only checks `hasAnyQuota` and is not charged.
 */
import type { ClientQuotaImage } from '../metadata/image.ts';
import { MutationQuota, type RequestMutationQuota } from './mutation-quota.ts';
import { type QuotaClient, QuotaLimits } from './quota-limits.ts';
import { RateQuota } from './rate-quota.ts';
import type { QuotaWindows } from './windowed-rate.ts';

/**
 * Converts milliseconds of request time to the unit of `request_percentage`, in which 1000 ms per
 * second are 100.
 */
const PERCENT_PER_MS = 0.1;

export interface ClientQuotasOptions {
  /** `quota.window.num` and `quota.window.size.seconds`. */
  readonly windows: QuotaWindows;
  /** `controller.quota.window.num` and `controller.quota.window.size.seconds`. */
  readonly controllerWindows: QuotaWindows;
}

export class ClientQuotas {
  /** Whether any quota is set that can apply to a request. */
  hasAnyQuota = false;
  readonly produce: RateQuota;
  readonly fetch: RateQuota;
  readonly request: RateQuota;
  readonly mutation: MutationQuota;

  constructor({ windows, controllerWindows }: ClientQuotasOptions) {
    const noLimits = new QuotaLimits([], '');
    this.produce = new RateQuota(noLimits, windows);
    this.fetch = new RateQuota(noLimits, windows);
    this.request = new RateQuota(noLimits, windows, windows.sizeMs);
    this.mutation = new MutationQuota(noLimits, controllerWindows);
  }

  clearUsage(): void {
    for (const quota of [this.produce, this.fetch, this.request, this.mutation]) quota.clearUsage();
  }

  /** Replaces the limits. Usage measured so far still counts. */
  configure(quotas: ReadonlyMap<string, ClientQuotaImage>): void {
    this.produce.limits = new QuotaLimits(quotas.values(), 'producer_byte_rate');
    this.fetch.limits = new QuotaLimits(quotas.values(), 'consumer_byte_rate');
    this.request.limits = new QuotaLimits(quotas.values(), 'request_percentage');
    this.mutation.limits = new QuotaLimits(quotas.values(), 'controller_mutation_rate');

    this.hasAnyQuota = [this.produce, this.fetch, this.request, this.mutation].some(
      ({ limits }) => !limits.isEmpty,
    );
  }
}

/**
 * The usage that one request adds to its client's quotas. All times come from one monotonic clock.
 */
export class RequestQuotaUsage {
  readonly #quotas: ClientQuotas;
  readonly #client: QuotaClient;
  readonly #now: () => number;
  readonly #startedAtMs: number;
  #spentMs: number | undefined;
  #chargedAtMs: number | undefined;
  #isTimeCharged = false;

  constructor(quotas: ClientQuotas, client: QuotaClient, now: () => number) {
    this.#quotas = quotas;
    this.#client = client;
    this.#now = now;
    this.#startedAtMs = now();
  }

  /** Stops the request's clock, because the request is done or starts to wait. */
  pause(): void {
    this.#spentMs ??= this.#now() - this.#startedAtMs;
  }

  /** Does not charge the request's time. */
  exemptFromTimeQuota(): void {
    this.#isTimeCharged = true;
  }

  /**
   * Charges the request's time, and returns the client's throttle time. Later calls charge nothing
   * and return 0.
   */
  chargeRequestTime(): number {
    if (this.#isTimeCharged) return 0;
    this.#isTimeCharged = true;

    this.pause();
    this.#chargedAtMs = this.#now();
    const usedPercent = (this.#spentMs ?? 0) * PERCENT_PER_MS;
    return this.#quotas.request.record(this.#client, usedPercent, this.#chargedAtMs);
  }

  /**
   * Charges the time spent on sending the response. It counts towards the client's next request.
   */
  chargeSendTime(): void {
    if (this.#chargedAtMs === undefined) return;
    const nowMs = this.#now();
    this.#quotas.request.adjust(this.#client, (nowMs - this.#chargedAtMs) * PERCENT_PER_MS, nowMs);
  }

  chargeProducedBytes(bytes: number): number {
    return this.#quotas.produce.record(this.#client, bytes, this.#now());
  }

  /** Maximum size of a fetch response. A larger response would always exceed the quota. */
  get maxFetchBytes(): number {
    return this.#quotas.fetch.getMaxBurst(this.#client);
  }

  /**
   * Charges the request's time and the response's bytes, and returns the throttle time. If that is
   * above 0, the client does not get the records, so the bytes are taken back.
   */
  chargeFetchedBytes(bytes: number): number {
    const requestThrottleTimeMs = this.chargeRequestTime();
    const fetchThrottleTimeMs = this.#quotas.fetch.record(this.#client, bytes, this.#now());
    const throttleTimeMs = Math.max(requestThrottleTimeMs, fetchThrottleTimeMs);

    if (throttleTimeMs > 0) this.#quotas.fetch.adjust(this.#client, -bytes, this.#now());
    return throttleTimeMs;
  }

  /** Like `chargeFetchedBytes`, but for a response that the client gets even if it is throttled. */
  chargeDeliveredBytes(bytes: number): number {
    const requestThrottleTimeMs = this.chargeRequestTime();
    const fetchThrottleTimeMs = this.#quotas.fetch.record(this.#client, bytes, this.#now());
    return Math.max(requestThrottleTimeMs, fetchThrottleTimeMs);
  }

  /**
   * Creates this request's quota for creating and deleting partitions. A strict quota refuses
   * changes while it is exceeded. Any other only throttles the client.
   */
  createMutationQuota({ isStrict }: { readonly isStrict: boolean }): RequestMutationQuota {
    return this.#quotas.mutation.createRequestQuota(this.#client, { isStrict, now: this.#now });
  }
}
