/**
 * The records that turn one metadata image into another. A follower of the metadata log applies
 * them when it gets a snapshot instead of the records in between.
 */
import { ConfigResourceType } from '../../wire/config-resource.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { writeMetadataRecord } from '../../wire/metadata-record.ts';
import type { MetadataImage } from './image.ts';
import { generateImageRecords } from './image-records.ts';

/**
 * Returns the records that turn `oldImage` into `newImage`. Removals come first, since a topic may
 * have been deleted and created again under the same name.
 */
export function diffImages(
  oldImage: MetadataImage,
  newImage: MetadataImage,
): readonly MetadataRecordDraft[] {
  return diffMetadataRecords(toRecords(oldImage), toRecords(newImage));
}

/**
 * Returns the records that turn the state of `oldRecords` into that of `newRecords`. Both may
 * describe only a part of an image.
 */
export function diffMetadataRecords(
  oldRecords: Iterable<MetadataRecordDraft>,
  newRecords: Iterable<MetadataRecordDraft>,
): readonly MetadataRecordDraft[] {
  const oldRecordsByKey = indexByKey(oldRecords);
  const newRecordsByKey = indexByKey(newRecords);

  const removals: MetadataRecordDraft[] = [];
  const removedTopics = new Set<string>();
  for (const [key, record] of oldRecordsByKey) {
    if (newRecordsByKey.has(key)) continue;
    if (record.kind === 'TopicRecord') removedTopics.add(record.value.name);
    const removal = buildRemovalRecord(record, removedTopics);
    if (removal !== undefined) removals.push(removal);
  }

  const additions: MetadataRecordDraft[] = [];
  for (const [key, record] of newRecordsByKey) {
    const oldRecord = oldRecordsByKey.get(key);
    // Compare the encoded bytes. The 0 is the version for records that do not specify their own.
    const isNewOrChanged =
      oldRecord === undefined ||
      !writeMetadataRecord(oldRecord, 0).equals(writeMetadataRecord(record, 0));
    if (isNewOrChanged) additions.push(record);
  }

  return [...removals, ...additions];
}

/**
 * An image without features has no records yet. `generateImageRecords` would throw for it, because
 * it lacks a metadata.version.
 */
const toRecords = (image: MetadataImage): Iterable<MetadataRecordDraft> =>
  image.features.size === 0 ? [] : generateImageRecords(image);

/** The fields that identify a record among all records of its kind. */
const KEY_FIELDS_BY_RECORD_KIND: {
  readonly [K in MetadataRecordDraft['kind']]?: readonly string[];
} = {
  FeatureLevelRecord: ['name'],
  RegisterBrokerRecord: ['brokerId'],
  RegisterControllerRecord: ['controllerId'],
  TopicRecord: ['topicId'],
  PartitionRecord: ['topicId', 'partitionId'],
  ConfigRecord: ['resourceType', 'resourceName', 'name'],
  ClientQuotaRecord: ['entity', 'key'],
  AccessControlEntryRecord: ['id'],
  UserScramCredentialRecord: ['name', 'mechanism'],
  DelegationTokenRecord: ['tokenId'],
};

/**
 * Indexes the records by kind and identifying fields. The key of a topic's config also includes the
 * topic id, since a recreated topic has none of the old configs. So `records` must list a topic
 * before its configs.
 */
function indexByKey(records: Iterable<MetadataRecordDraft>): Map<string, MetadataRecordDraft> {
  const topicIdByName = new Map<string, string>();
  const recordsByKey = new Map<string, MetadataRecordDraft>();
  for (const record of records) {
    const { kind, value } = record;
    if (kind === 'TopicRecord') topicIdByName.set(value.name, value.topicId);
    const topicId =
      kind === 'ConfigRecord' && value.resourceType === ConfigResourceType.TOPIC
        ? topicIdByName.get(value.resourceName)
        : undefined;

    const fields = value as unknown as Readonly<Record<string, unknown>>;
    const keyValues = (KEY_FIELDS_BY_RECORD_KIND[kind] ?? []).map((name) => fields[name]);
    recordsByKey.set(JSON.stringify([kind, topicId, ...keyValues]), record);
  }

  return recordsByKey;
}

/**
 * The record that removes `record`. Undefined if the removal of a topic already removes it, as for
 * partitions and topic configs.
 */
function buildRemovalRecord(
  { kind, value }: MetadataRecordDraft,
  removedTopics: ReadonlySet<string>,
): MetadataRecordDraft | undefined {
  switch (kind) {
    case 'FeatureLevelRecord':
      return { kind, value: { ...value, featureLevel: 0 } };
    case 'RegisterBrokerRecord':
      return { kind: 'UnregisterBrokerRecord', value };
    case 'RegisterControllerRecord':
      return { kind: 'UnregisterControllerRecord', value };
    case 'TopicRecord':
      return { kind: 'RemoveTopicRecord', value };
    case 'ConfigRecord': {
      const isRemovedWithTopic =
        value.resourceType === ConfigResourceType.TOPIC && removedTopics.has(value.resourceName);
      return isRemovedWithTopic ? undefined : { kind, value: { ...value, value: null } };
    }
    case 'ClientQuotaRecord':
      return { kind, value: { ...value, remove: true } };
    case 'AccessControlEntryRecord':
      return { kind: 'RemoveAccessControlEntryRecord', value: { id: value.id } };
    case 'UserScramCredentialRecord':
      return {
        kind: 'RemoveUserScramCredentialRecord',
        value: { name: value.name, mechanism: value.mechanism },
      };
    case 'DelegationTokenRecord':
      return { kind: 'RemoveDelegationTokenRecord', value: { tokenId: value.tokenId } };
    default:
      return undefined;
  }
}
