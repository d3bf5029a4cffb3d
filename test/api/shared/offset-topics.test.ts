import { expect } from 'chai';
import { OffsetCommitTopics } from '../../../src/api/shared/offset-topics.ts';
import type { MetadataImage } from '../../../src/machine/metadata/image.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { ZERO_UUID } from '../../../src/wire/uuid.ts';

const ID = 'lAUzRX3ZRWiZ95BSMdX_Dw';
const ORDERS = { id: ID, name: 'orders', partitions: new Map([[0, {}]]) };
const IMAGE = {
  topicsByName: new Map([['orders', ORDERS]]),
  topicsById: new Map([[ID, ORDERS]]),
} as unknown as MetadataImage;

const asked = (topic: { readonly name?: string; readonly topicId?: string }, ...indexes: readonly number[]) => ({
  name: '',
  topicId: ZERO_UUID,
  ...topic,
  partitions: indexes.map((partitionIndex) => ({ partitionIndex, committedOffset: 7 })),
});

describe('The topics of an OffsetCommit', () => {
  it('get both name and id if they exist, and keep only their existing partitions', () => {
    const byName = new OffsetCommitTopics([asked({ name: 'orders' }, 0, 1)], IMAGE, false);
    const byId = new OffsetCommitTopics([asked({ topicId: ID }, 0)], IMAGE, true);
    const expected = [{ name: 'orders', topicId: ID, partitions: [{ partitionIndex: 0, committedOffset: 7 }] }];
    expect(byName.existingTopics).to.deep.equal(expected);
    expect(byId.existingTopics).to.deep.equal(expected);
    expect([byName.areAllAccepted, byId.areAllAccepted]).to.deep.equal([false, true]);
  });

  it('are returned by name or id, as in the request, if they do not exist, even without partitions', () => {
    const errorCode = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    const byName = new OffsetCommitTopics([asked({ name: 'nobody' }, 3), asked({ name: 'nothing' })], IMAGE, false);
    expect(byName.buildTopicResponses()).to.deep.equal([
      { name: 'nobody', partitions: [{ partitionIndex: 3, errorCode }] },
      { name: 'nothing', partitions: [] },
    ]);
    const byId = new OffsetCommitTopics([asked({ topicId: 'AAAAAAAAAAAAAAAAAAAAAQ' }, 3)], IMAGE, true);
    expect(byId.buildTopicResponses()).to.deep.equal([
      { topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions: [{ partitionIndex: 3, errorCode: ErrorCode.UNKNOWN_TOPIC_ID }] },
    ]);
  });

  it('are returned once, with refused partitions first', () => {
    const topics = new OffsetCommitTopics([asked({ name: 'orders' }, 0, 5), asked({ name: 'orders' }, 6)], IMAGE, false);
    topics.addPartitionResult({ name: 'orders', topicId: ID }, 0, ErrorCode.NONE);
    const [only, ...more] = topics.buildTopicResponses();
    expect(more).to.deep.equal([]);
    expect(only?.partitions.map(({ partitionIndex }) => partitionIndex)).to.deep.equal([5, 6, 0]);
  });

  it('are refused in the order of the request, whether they are unknown or hidden', () => {
    const nobody = 'AAAAAAAAAAAAAAAAAAAAAQ';
    const hidden = ID;
    const byId = new OffsetCommitTopics(
      [asked({ topicId: nobody }, 0), asked({ topicId: hidden }, 1, 1)],
      IMAGE,
      true,
      () => new Set(),
    );
    expect(byId.existingTopics).to.deep.equal([]);
    const errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    expect(byId.buildTopicResponses()).to.deep.equal([
      { topicId: nobody, partitions: [{ partitionIndex: 0, errorCode: ErrorCode.UNKNOWN_TOPIC_ID }] },
      { topicId: hidden, partitions: [1, 1].map((partitionIndex) => ({ partitionIndex, errorCode })) },
    ]);
  });
});
