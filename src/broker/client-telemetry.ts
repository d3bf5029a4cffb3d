/**
 * Client metrics (KIP-714), which are enabled while metrics are scraped. Loaded with the first
 * client request for them.
 */
import type { BrokerServices } from '../api/context.ts';
import type { ClientInstances } from '../metrics/telemetry/client-instances.ts';
import { SERVER_APIS } from '../wire/generated/server-apis.ts';
import type { Clock } from '../world/clock.ts';

/** After this time without a scrape, Prometheus considers a series stale. */
const SCRAPE_STALENESS_MS = 300_000;

const TELEMETRY_API_KEYS: ReadonlySet<number> = new Set([
  SERVER_APIS.getTelemetrySubscriptions.key,
  SERVER_APIS.pushTelemetry.key,
]);

export class ClientTelemetry {
  readonly #clock: Clock;
  readonly #getServices: () => BrokerServices;
  #enabledUntilMs = Number.NEGATIVE_INFINITY;
  #instances: Promise<ClientInstances> | undefined;

  constructor(clock: Clock, getServices: () => BrokerServices) {
    this.#clock = clock;
    this.#getServices = getServices;
  }

  /**
   * Called with each scrape. ApiVersions then advertises the telemetry APIs to new clients for a
   * few minutes.
   */
  onScrape(): void {
    this.#enabledUntilMs = this.#clock.monotonic() + SCRAPE_STALENESS_MS;
  }

  /**
   * The clients that have pushed metrics; undefined until a client has requested a subscription.
   */
  get instances(): Promise<ClientInstances> | undefined {
    return this.#instances;
  }

  load(): Promise<ClientInstances> {
    this.#instances ??= import('../metrics/telemetry/client-instances.ts').then(
      ({ ClientInstances: ClientInstancesClass }) => new ClientInstancesClass(this.#getServices()),
    );
    return this.#instances;
  }

  /** Returns a function that selects the APIs to advertise from `apis`, each time it is called. */
  createAdvertisedApisGetter<T extends { readonly apiKey: number }>(
    apis: readonly T[],
  ): () => readonly T[] {
    const nonTelemetryApis = apis.filter(({ apiKey }) => !TELEMETRY_API_KEYS.has(apiKey));
    return () => (this.#clock.monotonic() < this.#enabledUntilMs ? apis : nonTelemetryApis);
  }
}
