/** The feature levels that go with a metadata.version (KIP-1022). */
import { FEATURES } from './generated/features.ts';
import { METADATA_VERSION } from './special-values.ts';

/** The level of each feature in a cluster that is formatted with this metadata.version. */
export function getDefaultFeatureLevels(metadataLevel: number): ReadonlyMap<string, number> {
  const defaults = FEATURES.map(({ name, levels }): [string, number] => {
    const defaultLevel = levels.findLast(
      (featureLevel) => Number(featureLevel['bootstrapMetadataVersion']) <= metadataLevel,
    );
    return [name, defaultLevel?.level ?? 0];
  });

  return new Map(defaults).set(METADATA_VERSION, metadataLevel);
}

/** The lowest metadata.version with which a feature can have this level. */
export function getRequiredMetadataLevel(feature: string, level: number): number {
  const definition = FEATURES.find(({ name }) => name === feature);
  const matchingLevel = definition?.levels.find((featureLevel) => featureLevel.level === level);

  const dependencies = matchingLevel?.['dependencies'] as
    | Readonly<Record<string, number>>
    | undefined;
  return dependencies?.[METADATA_VERSION] ?? 0;
}
