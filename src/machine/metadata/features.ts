/**
 * Feature levels that this broker supports (KIP-584). Other brokers and clients rely on them, so a
 * maximum rises only once the feature is implemented. New clusters are formatted with the maxima.
 */
import { FEATURES } from '../../wire/generated/features.ts';
import type { FeatureRange } from './broker-image.ts';
import type { MetadataImage } from './image.ts';

export const KRAFT_VERSION_FEATURE = 'kraft.version';

/** Consumer groups (KIP-848) need level 1. */
export const GROUP_VERSION_FEATURE = 'group.version';

/** Share groups (KIP-932) need level 1, and their dead-letter queues (KIP-1191) need level 2. */
export const SHARE_VERSION_FEATURE = 'share.version';

/** Streams groups (KIP-1071) need level 1. */
export const STREAMS_VERSION_FEATURE = 'streams.version';

/** The levels of each feature that Kafka defines. This broker implements all of them. */
export const SUPPORTED_FEATURES: ReadonlyMap<string, FeatureRange> = new Map(
  FEATURES.map(({ name, min, max }) => [name, { min, max }]),
);

/**
 * Initial feature levels of a new cluster. `kraft.version` is stored outside the metadata records.
 */
export const INITIAL_FEATURES: ReadonlyMap<string, number> = new Map(
  [...SUPPORTED_FEATURES]
    .filter(([name]) => name !== KRAFT_VERSION_FEATURE)
    .map(([name, { max }]) => [name, max]),
);

/**
 * Finalized features for ApiVersions, sorted by name. Features that the cluster has finalized but
 * this broker does not support are missing. The list includes `kraft.version`, which is not in a
 * metadata record.
 */
export function listSupportedFinalizedFeatures(
  image: MetadataImage,
  kraftVersion: number,
): readonly { readonly name: string; readonly level: number }[] {
  const finalizedFeatures = [...image.features, [KRAFT_VERSION_FEATURE, kraftVersion] as const];
  return finalizedFeatures
    .filter(([name, level]) => isSupported(name, level))
    .map(([name, level]) => ({ name, level }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

function isSupported(name: string, level: number): boolean {
  const range = SUPPORTED_FEATURES.get(name);
  return range !== undefined && level >= range.min && level <= range.max && level > 0;
}
