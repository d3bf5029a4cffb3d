import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { type Ask, handlersOf } from '../../support/handlers.ts';
import { allowingOnly } from '../../support/small-authorizer.ts';

const { GROUP_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED, NONE } = ErrorCode;

describe('Members and administrators of share groups', () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'blumfeld-share-access-'));
  let broker: Broker;
  let admin: Ask;
  let user: Ask;

  before(async () => {
    broker = await Broker.start({ port: 0, dataDir, topics: { seen: {}, hidden: {} } });
    admin = handlersOf(broker);
    user = handlersOf(broker, allowingOnly(['TOPIC', 'seen', 'READ', 'DESCRIBE'], ['GROUP', 'mine', 'READ', 'DESCRIBE']));
    await admin('findCoordinator', 4, { keyType: 0, coordinatorKeys: ['mine'] });
  });

  after(async () => {
    await broker.stop();
    rmSync(dataDir, { recursive: true, force: true });
  });

  const beat = async (ask: Ask, groupId: string, memberId: string, memberEpoch: number, subscribedTopicNames: string[] | null) =>
    (await ask('shareGroupHeartbeat', 1, { groupId, memberId, memberEpoch, subscribedTopicNames })).errorCode;

  it('need READ on the group and DESCRIBE on all of its topics to join', async () => {
    expect(await beat(user, 'other', 'a', 0, ['seen'])).to.equal(GROUP_AUTHORIZATION_FAILED);
    expect(await beat(user, 'mine', 'a', 0, ['seen', 'hidden'])).to.equal(TOPIC_AUTHORIZATION_FAILED);
    expect(await beat(user, 'mine', 'a', 0, ['seen'])).to.equal(NONE);
    expect(await beat(user, 'mine', 'a', -1, null)).to.equal(NONE);
  });

  it('see only groups on which they have DESCRIBE', async () => {
    const { groups } = await user('shareGroupDescribe', 1, { groupIds: ['mine', 'other'], includeAuthorizedOperations: false });
    const errors = Object.fromEntries(groups.map(({ groupId, errorCode }) => [groupId, errorCode]));
    expect(errors).to.deep.equal({ mine: NONE, other: GROUP_AUTHORIZATION_FAILED });
  });

  it('see offsets of topics that they may describe, and change offsets of topics that they may read', async () => {
    const partitions = [{ partitionIndex: 0, startOffset: 0 }];
    const topics = ['seen', 'hidden'].map((topicName) => ({ topicName, partitions }));
    const altered = await user('alterShareGroupOffsets', 0, { groupId: 'mine', topics });
    const moved = altered.responses.map(({ topicName, partitions: [first] }) => [topicName, first?.errorCode]);
    expect(Object.fromEntries(moved)).to.deep.equal({ seen: NONE, hidden: TOPIC_AUTHORIZATION_FAILED });
    const asked = ['seen', 'hidden'].map((topicName) => ({ topicName, partitions: [0] }));
    const { groups } = await user('describeShareGroupOffsets', 1, {
      groups: [
        { groupId: 'other', topics: asked },
        { groupId: 'mine', topics: asked },
      ],
    });
    expect(groups[0]?.errorCode).to.equal(GROUP_AUTHORIZATION_FAILED);
    const seen = groups[1]?.topics.map(({ topicName, partitions: [first] }) => [topicName, first?.errorCode]) ?? [];
    expect(Object.fromEntries(seen)).to.deep.equal({ seen: NONE, hidden: TOPIC_AUTHORIZATION_FAILED });
    const deleted = await user('deleteShareGroupOffsets', 0, { groupId: 'mine', topics: [{ topicName: 'seen' }] });
    expect(deleted.errorCode).to.equal(GROUP_AUTHORIZATION_FAILED);
  });
});
