/**
 * Writes an image as records, in the order of Apache Kafka's snapshots. Feature levels come first
 * because they decide the record versions. Replaying the records into an empty image gives the same
 * image.
 *
 * Source: MetadataImage.write in Apache Kafka.
 */
import { ConfigResourceType } from '../../wire/config-resource.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { type BrokerImage, type ControllerImage, toFeatureRangeList } from './broker-image.ts';
import type { MetadataImage } from './image.ts';
import {
  isElrEnabled,
  buildPartitionRecord,
  getMetadataRecordVersions,
} from './record-versions.ts';
import { METADATA_VERSION } from '../../wire/special-values.ts';

/** Replaces the eligible leader replicas (ELR) of each partition while that feature is disabled. */
const NO_ELR = { elr: [], lastKnownElr: [] };

/**
 * Yields the records from which the image can be rebuilt. Reads the image lazily, so it must not
 * change during the iteration. Throws when the image has no known metadata.version.
 */
export function* generateImageRecords(image: MetadataImage): Generator<MetadataRecordDraft> {
  const versions = getMetadataRecordVersions(image);
  const hasElr = isElrEnabled(image);

  yield* generateFeatureRecords(image);
  for (const broker of image.brokers.values()) {
    yield buildBrokerRecord(broker, versions.registerBrokerRecord);
  }
  for (const controller of image.controllers.values()) yield buildControllerRecord(controller);

  for (const topic of image.topicsById.values()) {
    yield { kind: 'TopicRecord', value: { name: topic.name, topicId: topic.id } };
    for (const partition of topic.partitions.values()) {
      yield buildPartitionRecord(
        topic.id,
        hasElr ? partition : { ...partition, ...NO_ELR },
        versions.partitionRecord,
      );
    }
  }

  yield* generateConfigRecords(image);
  yield {
    kind: 'ProducerIdsRecord',
    value: { brokerId: -1, brokerEpoch: -1, nextProducerId: image.nextProducerId },
  };
  yield* generateAccessRecords(image);
}

/**
 * Dynamic configs, quotas, ACLs, users and tokens: everything that administrators set, except for
 * topics and their configs.
 */
export function collectConfigAndAccessRecords(
  image: MetadataImage,
): readonly MetadataRecordDraft[] {
  const records: MetadataRecordDraft[] = [];
  for (const record of generateConfigRecords(image)) {
    if (record.kind !== 'ConfigRecord' || record.value.resourceType !== ConfigResourceType.TOPIC) {
      records.push(record);
    }
  }

  for (const record of generateAccessRecords(image)) records.push(record);
  return records;
}

function* generateConfigRecords(image: MetadataImage): Generator<MetadataRecordDraft> {
  for (const { resource, configs } of image.listConfiguredResources()) {
    for (const [name, value] of configs) {
      const config = { resourceType: resource.type, resourceName: resource.name, name, value };
      yield { kind: 'ConfigRecord', value: config };
    }
  }

  for (const { entity, values } of image.clientQuotas.values()) {
    for (const [key, value] of values) {
      yield { kind: 'ClientQuotaRecord', value: { entity, key, value, remove: false } };
    }
  }
}

function* generateAccessRecords(image: MetadataImage): Generator<MetadataRecordDraft> {
  for (const value of image.acls.values()) yield { kind: 'AccessControlEntryRecord', value };
  for (const value of image.scramCredentials.values()) {
    yield { kind: 'UserScramCredentialRecord', value };
  }
  for (const value of image.delegationTokens.values()) {
    yield { kind: 'DelegationTokenRecord', value };
  }
}

function* generateFeatureRecords(image: MetadataImage): Generator<MetadataRecordDraft> {
  const otherFeatureNames = [...image.features.keys()].filter((name) => name !== METADATA_VERSION);
  for (const name of [METADATA_VERSION, ...otherFeatureNames]) {
    yield { kind: 'FeatureLevelRecord', value: { name, featureLevel: image.featureLevel(name) } };
  }
}

function buildBrokerRecord(broker: BrokerImage, version: number): MetadataRecordDraft {
  const value = {
    brokerId: broker.id,
    brokerEpoch: broker.epoch,
    incarnationId: broker.incarnationId,
    endPoints: broker.endpoints,
    features: toFeatureRangeList(broker.features),
    rack: broker.rack,
    fenced: broker.fenced,
    ...(version >= 1 ? { inControlledShutdown: broker.inControlledShutdown } : {}),
    ...(version >= 3 ? { logDirs: broker.logDirs } : {}),
    ...(version >= 4 ? { cordonedLogDirs: broker.cordonedLogDirs } : {}),
  };
  return { kind: 'RegisterBrokerRecord', value, version };
}

function buildControllerRecord(controller: ControllerImage): MetadataRecordDraft {
  const value = {
    controllerId: controller.id,
    incarnationId: controller.incarnationId,
    zkMigrationReady: false,
    endPoints: controller.endpoints,
    features: toFeatureRangeList(controller.features),
  };
  return { kind: 'RegisterControllerRecord', value };
}
