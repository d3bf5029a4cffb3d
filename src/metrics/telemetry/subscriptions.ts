/**
 * Computes a client's telemetry subscription from the client metrics configs that it matches.
 *
 * Source: Apache Kafka's ClientMetricsManager and ClientMetricsConfigs.
 */
import { splitCommaList } from '../../config/list.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { crc32c } from '../../wire/crc32c.ts';
import { sortLikeJavaHashMap } from '../../wire/java-hash.ts';

/** The properties of a client, under the names that the config `match` uses. */
export type ClientMatchAttributes = Readonly<Record<string, string>>;

export interface Subscription {
  readonly id: number;
  /** Prefixes of metric names. `*` means all metrics, and an empty list means no metrics. */
  readonly metrics: readonly string[];
  readonly pushIntervalMs: number;
}

const DEFAULT_INTERVAL_MS = 300_000;
const ALL_METRICS_WILDCARD = '*';

export function computeSubscription(
  instanceId: string,
  matchAttributes: ClientMatchAttributes,
  image: MetadataImage,
): Subscription {
  const requestedMetrics = new Set<string>();
  let pushIntervalMs = DEFAULT_INTERVAL_MS;

  for (const { resource, configs } of image.listConfiguredResources()) {
    if (resource.type !== ConfigResourceType.CLIENT_METRICS) continue;
    if (!matchesSelectors(configs.get('match') ?? '', matchAttributes)) continue;

    for (const name of splitCommaList(configs.get('metrics') ?? '')) requestedMetrics.add(name);
    const intervalMs = Number(configs.get('interval.ms') ?? DEFAULT_INTERVAL_MS);
    pushIntervalMs = Math.min(pushIntervalMs, intervalMs);
  }

  // Sorts the names like a Java hash table, because the subscription id depends on their order and
  // has to equal Apache Kafka's.
  const metrics = requestedMetrics.has(ALL_METRICS_WILDCARD)
    ? [ALL_METRICS_WILDCARD]
    : sortLikeJavaHashMap([...requestedMetrics], (name) => name);
  const checksum = crc32c(Buffer.from(`[${metrics.join(', ')}]${pushIntervalMs}`));
  return { id: checksum ^ hashUuid(instanceId), metrics, pushIntervalMs };
}

/**
 * Whether the client matches every `name=pattern` selector of the config `match`. A pattern must
 * match the attribute's whole value.
 */
function matchesSelectors(matchConfig: string, matchAttributes: ClientMatchAttributes): boolean {
  const selectors = new Map(
    splitCommaList(matchConfig).map(
      (selector) => selector.split('=').map((part) => part.trim()) as [string, string],
    ),
  );

  return [...selectors].every(([name, pattern]) =>
    new RegExp(`^(?:${pattern})$`, 's').test(matchAttributes[name] ?? ''),
  );
}

/** Returns the same hash as Java's `Uuid.hashCode()`. */
function hashUuid(uuid: string): number {
  const bytes = Buffer.from(uuid, 'base64url');
  return bytes.readInt32BE(0) ^ bytes.readInt32BE(4) ^ bytes.readInt32BE(8) ^ bytes.readInt32BE(12);
}
