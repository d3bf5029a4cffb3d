/** What a broker releases after a topic is deleted. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { type Ask, handlersOf } from '../support/handlers.ts';
import { batchOf } from '../support/small-broker.ts';

describe('a deleted topic', function () {
  this.timeout(60_000);
  let broker: Broker;
  let ask: Ask;
  beforeEach(async () => {
    broker = await Broker.start({ port: 0, topics: { kept: 1, deleted: 1, replaced: 1 } });
    ask = handlersOf(broker);
  });
  afterEach(() => broker.stop());

  const idOf = (topic: string): string => broker.services.image.topicsByName.get(topic)?.id ?? '';
  const fetch = (topicId: string, sessionId = 0, sessionEpoch = 0) =>
    ask('fetch', 13, {
      replicaId: -1,
      maxWaitMs: 0,
      minBytes: 0,
      sessionId,
      sessionEpoch,
      topics: [{ topicId, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }] }],
      forgottenTopicsData: [],
    });
  const remove = (...topicNames: string[]) => ask('deleteTopics', 5, { topicNames, timeoutMs: 30_000 });

  it('ends abandoned fetch sessions without a further request, even if a new topic has its name', async () => {
    const kept = await fetch(idOf('kept'));
    for (const topic of ['deleted', 'replaced']) await fetch(idOf(topic));
    await broker.time.advance('5m');
    expect(broker.services.fetchSessions.size).to.equal(3);
    await remove('deleted', 'replaced');
    const topics = [{ name: 'replaced', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
    await ask('createTopics', 5, { topics, timeoutMs: 30_000, validateOnly: false });
    await broker.time.advance('61s');
    expect(broker.services.fetchSessions.size).to.equal(1);
    expect((await fetch(idOf('kept'), kept.sessionId, 1)).errorCode).to.equal(ErrorCode.NONE);
  });

  it('gets no fetch session after the deletion', async () => {
    const topicId = idOf('deleted');
    await remove('deleted');
    expect((await fetch(topicId)).sessionId).to.equal(0);
    expect(broker.services.fetchSessions.size).to.equal(0);
  });

  it('leaves no share partition, although a member of the group is still connected', async () => {
    const shares = await broker.services.sharePartitions();
    const topics = [{ topicId: idOf('deleted'), partitions: [{ partitionIndex: 0, acknowledgementBatches: [] }] }];
    const member = { groupId: 'workers', memberId: 'anna' };
    const limits = { maxWaitMs: 0, minBytes: 0, maxBytes: 1000, maxRecords: 1, batchSize: 1 };
    await ask('findCoordinator', 4, { keyType: 0, coordinatorKeys: ['workers'] });
    await ask('shareGroupHeartbeat', 1, { ...member, memberEpoch: 0, subscribedTopicNames: ['deleted'] });
    let shareSessionEpoch = 0;
    // The group begins at the end of the log once its state is initialized.
    await broker.waitFor(
      async () => {
        const topicData = [{ name: 'deleted', partitionData: [{ index: 0, records: batchOf(['a']) }] }];
        await ask('produce', 9, { acks: -1, timeoutMs: 30_000, topicData });
        const request = { ...member, ...limits, shareSessionEpoch: shareSessionEpoch++, topics, forgottenTopicsData: [] };
        return (await ask('shareFetch', 1, request)).responses[0]?.partitions[0]?.acquiredRecords.length === 1;
      },
      { timeoutMs: 50_000 },
    );
    expect(shares.size).to.equal(1);
    await remove('deleted');
    expect(shares.size).to.equal(0);
  });
});
