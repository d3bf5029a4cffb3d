/**
 * Encodes and decodes long sequences of metadata records. On a single broker, thousands of
 * PartitionRecords differ only in their first two fields, the partition and the topic id. Such a
 * record reuses the bytes and the lists of the previous one.
 *
 * Invariant: the results equal those of `writeMetadataRecord` and `readMetadataRecord`.
 */
import {
  type MetadataRecord,
  type MetadataRecordDraft,
  readMetadataRecord,
  writeMetadataRecord,
} from './metadata-record.ts';
import { decodeUuid, writeUuid } from './uuid.ts';

type PartitionDraft = Extract<MetadataRecordDraft, { kind: 'PartitionRecord' }>;
type PartitionValue = Extract<MetadataRecord, { kind: 'PartitionRecord' }>['value'];

/**
 * Byte positions in an encoded PartitionRecord. The frame version, the type and the version come
 * first, with one byte each.
 */
const PARTITION_ID_POSITION = 3;
const TOPIC_ID_POSITION = 7;
const STATE_POSITION = 23;

/**
 * Whether two PartitionRecords are equal apart from partition and topic id. Lists are compared by
 * identity, so equal copies count as different.
 */
export function haveSamePartitionState(
  a: PartitionDraft['value'],
  b: PartitionDraft['value'],
): boolean {
  return (
    a.replicas === b.replicas &&
    a.isr === b.isr &&
    a.removingReplicas === b.removingReplicas &&
    a.addingReplicas === b.addingReplicas &&
    a.leader === b.leader &&
    a.leaderRecoveryState === b.leaderRecoveryState &&
    a.leaderEpoch === b.leaderEpoch &&
    a.partitionEpoch === b.partitionEpoch &&
    a.directories === b.directories &&
    a.eligibleLeaderReplicas === b.eligibleLeaderReplicas &&
    a.lastKnownElr === b.lastKnownElr &&
    a.unknownTags === b.unknownTags
  );
}

interface EncodedPartition {
  readonly draft: PartitionDraft;
  readonly bytes: Buffer;
  /** The topic id that is currently written in `bytes`. */
  topicId: string;
  decodedValue: PartitionValue | undefined;
}

export class MetadataSequenceEncoder {
  #template: EncodedPartition | undefined;

  /**
   * Encodes a record; the next call may overwrite the result. A draft without a version gets
   * version 0. Also adds the record to `decodedRecords`, as readers will decode it.
   */
  encode(draft: MetadataRecordDraft, decodedRecords?: MetadataRecord[]): Buffer {
    if (draft.kind !== 'PartitionRecord' || draft.value.partitionId === undefined) {
      const bytes = writeMetadataRecord(draft, 0);
      decodedRecords?.push(readMetadataRecord(bytes));
      return bytes;
    }

    const { partitionId, topicId } = draft.value;
    const template = this.#selectTemplate(draft);
    template.bytes.writeInt32BE(partitionId, PARTITION_ID_POSITION);
    if (template.topicId !== topicId) writeUuid(template.bytes, topicId, TOPIC_ID_POSITION);
    template.topicId = topicId;

    if (decodedRecords !== undefined) {
      template.decodedValue ??= readMetadataRecord(template.bytes).value as PartitionValue;
      decodedRecords.push(copyPartitionRecord(template.decodedValue, topicId, partitionId));
    }
    return template.bytes;
  }

  #selectTemplate(draft: PartitionDraft): EncodedPartition {
    const template = this.#template;
    const isReusable =
      template !== undefined &&
      template.draft.version === draft.version &&
      haveSamePartitionState(template.draft.value, draft.value);
    if (isReusable) return template;

    const bytes = writeMetadataRecord(draft, 0);
    this.#template = { draft, bytes, topicId: draft.value.topicId, decodedValue: undefined };
    return this.#template;
  }
}

export class MetadataSequenceDecoder {
  #template: { readonly bytes: Buffer; readonly value: PartitionValue } | undefined;

  /** `bytes` must not change while this decoder is used. Throws DecodeError. */
  decode(bytes: Buffer): MetadataRecord {
    const template = this.#template;
    if (template !== undefined && differOnlyInIds(template.bytes, bytes)) {
      const topicId = decodeUuid(bytes, TOPIC_ID_POSITION);
      return copyPartitionRecord(template.value, topicId, bytes.readInt32BE(PARTITION_ID_POSITION));
    }

    const record = readMetadataRecord(bytes);
    if (record.kind === 'PartitionRecord' && hasShortHeader(bytes)) {
      this.#template = { bytes, value: record.value };
    }
    return record;
  }
}

/**
 * Whether the three varints before the ids take one byte each. A padded varint would move the ids.
 */
const hasShortHeader = (bytes: Buffer): boolean =>
  (bytes.readUIntBE(0, PARTITION_ID_POSITION) & 0x80_8080) === 0;

function differOnlyInIds(a: Buffer, b: Buffer): boolean {
  if (a.length !== b.length) return false;

  for (let i = 0; i < PARTITION_ID_POSITION; i++) {
    if (a[i] !== b[i]) return false;
  }
  for (let i = STATE_POSITION; i < a.length; i++) {
    if (a[i] !== b[i]) return false;
  }
  return true;
}

function copyPartitionRecord(
  template: PartitionValue,
  topicId: string,
  partitionId: number,
): MetadataRecord {
  const value = { ...template };
  value.topicId = topicId;
  value.partitionId = partitionId;
  return { kind: 'PartitionRecord', value };
}
