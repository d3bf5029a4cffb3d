/** The feature levels that go with a metadata.version (KIP-1022). */
import { FEATURES } from './generated/features.ts';
import { METADATA_VERSION } from './special-values.ts';

/** The level of each feature in a cluster that is formatted with this metadata.version. */
export function getDefaultFeatureLevels(metadataLevel: number): ReadonlyMap<string, number> {
  const defaults = FEATURES.map(({ name, levels }): [string, number] => [
    name,
    levels.findLast(
      (featureLevel) => Number(featureLevel['bootstrapMetadataVersion']) <= metadataLevel,
    )?.level ?? 0,
  ]);
  return new Map(defaults).set(METADATA_VERSION, metadataLevel);
}

/** The lowest metadata.version with which a feature can have this level. */
export function getRequiredMetadataLevel(feature: string, level: number): number {
  const matchingLevel = FEATURES.find(({ name }) => name === feature)?.levels.find(
    (featureLevel) => featureLevel.level === level,
  );
  return (
    (matchingLevel?.['dependencies'] as Readonly<Record<string, number>> | undefined)?.[
      METADATA_VERSION
    ] ?? 0
  );
}
