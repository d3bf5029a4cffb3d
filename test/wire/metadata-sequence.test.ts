import { expect } from 'chai';
import {
  type MetadataRecord,
  type MetadataRecordDraft,
  readMetadataRecord,
  writeMetadataRecord,
} from '../../src/wire/metadata-record.ts';
import { MetadataSequenceDecoder, MetadataSequenceEncoder } from '../../src/wire/metadata-sequence.ts';
import { decodeUuid } from '../../src/wire/uuid.ts';

type PartitionValue = Extract<MetadataRecord, { kind: 'PartitionRecord' }>['value'];

const buildUuid = (byte: number): string => decodeUuid(Buffer.alloc(16, byte));
const USUAL_VALUE = { partitionId: 0, topicId: buildUuid(1), replicas: [1], isr: [1], removingReplicas: [], addingReplicas: [] };
/** A new field of the record has to be added here, and so is tested. */
const OTHER_VALUE: Required<PartitionValue> = {
  partitionId: 70_000,
  topicId: buildUuid(2),
  replicas: [2],
  isr: [2],
  removingReplicas: [2],
  addingReplicas: [2],
  leader: 2,
  leaderRecoveryState: 1,
  leaderEpoch: 2,
  partitionEpoch: 2,
  directories: [buildUuid(3)],
  eligibleLeaderReplicas: [2],
  lastKnownElr: [2],
  unknownTags: [{ tag: 9, data: Buffer.from('tag') }],
};

describe('A sequence of metadata records, of which neighbours differ in one field,', () => {
  const buildDraft = (change: object, version = 2): MetadataRecordDraft => ({
    kind: 'PartitionRecord',
    value: { ...USUAL_VALUE, ...change },
    version,
  });
  const drafts: MetadataRecordDraft[] = [
    ...[0, 1].map((version) => buildDraft({}, version)),
    { kind: 'TopicRecord', value: { name: 'orders', topicId: buildUuid(1) } },
    ...Object.entries(OTHER_VALUE).flatMap(([field, value]) => [buildDraft({}), buildDraft({ [field]: value })]),
  ];
  const expectedBytes = drafts.map((draft) => writeMetadataRecord(draft, 0));
  const expectedRecords = expectedBytes.map(readMetadataRecord);

  it('is encoded like single records', () => {
    const encoder = new MetadataSequenceEncoder();
    const decodedRecords: MetadataRecord[] = [];
    expect(drafts.map((draft) => Buffer.from(encoder.encode(draft, decodedRecords)))).to.deep.equal(expectedBytes);
    expect(decodedRecords).to.deep.equal(expectedRecords);
  });

  it('is decoded like single records', () => {
    const decoder = new MetadataSequenceDecoder();
    expect(expectedBytes.map((bytes) => decoder.decode(bytes))).to.deep.equal(expectedRecords);
  });
});
