/**
 * Describes the data of a broker so that a fixture can tell what the set-up of tests has changed.
 */
import { collectConfigAndAccessRecords } from '../../machine/metadata/image-records.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { INTERNAL_TOPICS } from '../../wire/topic-name.ts';
import { formatArgument } from '../arguments.ts';
import type { InspectionSource } from '../sources/source.ts';

/**
 * A fingerprint for each part of the data. Each key describes its part for people, such as `the
 * topic orders`.
 */
export type DataFingerprints = Readonly<Record<string, string>>;

/**
 * What a fingerprint covers. `topicNames` is cheap enough to take for each test, and ignores what
 * running clients still write.
 */
export type FingerprintScope = 'topicNames' | 'contents';

export async function fingerprintData(
  source: InspectionSource,
  scope: FingerprintScope,
): Promise<DataFingerprints> {
  const names = (await source.listTopicNames()).filter((name) => !INTERNAL_TOPICS.has(name));
  const fingerprints = Object.fromEntries(names.map((name) => [`the topic ${name}`, '']));
  if (scope === 'topicNames') return fingerprints;

  const image = source.getBrokers()[0]?.services.image;
  for (const name of names) {
    const { partitionCount, partitions = [] } = (await source.getTopic(name)) ?? {};
    const configs = image?.configsOf(ConfigResourceType.TOPIC, name) ?? [];
    fingerprints[`the topic ${name}`] = JSON.stringify([partitionCount, ...configs]);

    const recordCount = partitions.reduce((sum, { log }) => sum + log.highWatermark, 0);
    if (recordCount > 0) fingerprints[`records in ${name}`] = String(recordCount);
  }

  if (image !== undefined) {
    fingerprints['ACLs, users, quotas or configs'] = formatArgument(
      collectConfigAndAccessRecords(image),
    );
  }
  return fingerprints;
}
