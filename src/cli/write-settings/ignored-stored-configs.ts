/** Finds the configs in a cluster's metadata that only Blumfeld applies. */
import type { MetadataImage } from '../../machine/metadata/image.ts';

const SCHEMA_VALIDATION_CONFIGS = [
  'confluent.key.schema.validation',
  'confluent.value.schema.validation',
];

/** Returns a warning for each of `SCHEMA_VALIDATION_CONFIGS` that some topic has turned on. */
export function describeIgnoredStoredConfigs(image: MetadataImage): readonly string[] {
  const resources = [...image.listConfiguredResources()];

  return SCHEMA_VALIDATION_CONFIGS.flatMap((name) => {
    const topics = resources
      .filter(({ configs }) => configs.get(name)?.trim().toLowerCase() === 'true')
      .map(({ resource }) => resource.name);
    return topics.length === 0
      ? []
      : [
          `Apache Kafka ignores ${name}, and accepts records without a schema in ${topics.join(', ')}`,
        ];
  });
}
