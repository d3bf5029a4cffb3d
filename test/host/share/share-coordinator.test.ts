/** The share coordinator of a running broker, with requests from other brokers and from the broker itself. */
import { isDeepStrictEqual } from 'node:util';
import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';
import { readRecord } from '../../../src/host/share/share-records.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { decodeBatchRecords } from '../../../src/wire/record.ts';
import { type Ask, handlersOf } from '../../support/handlers.ts';

const TOPIC = '__share_group_state';
const ACKNOWLEDGED = 2;

describe('The share coordinator', () => {
  let broker: Broker;
  let ask: Ask;
  let topicId: string;

  beforeEach(async () => {
    const settings = {
      'share.coordinator.state.topic.num.partitions': '3',
      'share.coordinator.state.topic.prune.interval.ms': '40',
      'share.coordinator.cold.partition.snapshot.interval.ms': '20',
    };
    broker = await Broker.start({ port: 0, topics: { orders: 2 }, settings });
    ask = handlersOf(broker);
    topicId = broker.services.image.topicsByName.get('orders')?.id ?? '';
  });
  afterEach(() => broker.stop());

  const topicsOf = <P extends object>(...partitions: readonly P[]) => [{ topicId, partitions }];
  const start = (partition = 0) => ({ groupId: 'g', topics: topicsOf({ partition, stateEpoch: 0, startOffset: 4 }) });
  const acknowledged = (firstOffset: number, lastOffset: number) => ({
    groupId: 'g',
    topics: topicsOf({
      partition: 0,
      stateEpoch: 0,
      leaderEpoch: 0,
      startOffset: 4,
      deliveryCompleteCount: 1,
      stateBatches: [{ firstOffset, lastOffset, deliveryState: ACKNOWLEDGED, deliveryCount: 1 }],
    }),
  });
  const find = async (key: string, version = 6) =>
    (await ask('findCoordinator', version, { keyType: 2, coordinatorKeys: [key] })).coordinators[0];

  it('accepts offsets above 2^53', async () => {
    await find(`g:${topicId}:0`);
    const last = 2n ** 63n - 1n;
    await ask('initializeShareGroupState', 0, {
      groupId: 'g',
      topics: topicsOf({ partition: 0, stateEpoch: 0, startOffset: last }),
    });
    const batch = { firstOffset: last - 1n, lastOffset: last, deliveryState: ACKNOWLEDGED, deliveryCount: 1 };
    const written = { partition: 1, stateEpoch: 0, leaderEpoch: 0, startOffset: 1n, stateBatches: [batch] };
    await ask('initializeShareGroupState', 0, {
      groupId: 'g',
      topics: topicsOf({ partition: 1, stateEpoch: 0, startOffset: 0n }),
    });
    await ask('writeShareGroupState', 0, { groupId: 'g', topics: topicsOf(written) });
    const { results } = await ask('readShareGroupStateSummary', 0, {
      groupId: 'g',
      topics: topicsOf({ partition: 0, leaderEpoch: 0 }, { partition: 1, leaderEpoch: 0 }),
    });
    const offsets = results[0]?.partitions.map(({ startOffset }) => Number(startOffset));
    expect(offsets).to.deep.equal([Number.MAX_SAFE_INTEGER, 1]);
  });

  it("is found by group, topic id and partition, and creates its topic with Apache Kafka's configs", async () => {
    expect(await find(`g:${topicId}:0`)).to.include({ errorCode: ErrorCode.NONE, nodeId: broker.nodeId });
    expect(await find(`a:b:${topicId}:0`), 'a group with a colon').to.include({ errorCode: ErrorCode.NONE });
    for (const key of ['g', `g:${topicId}`, ` :${topicId}:0`, `g:${topicId}:x`, `:${topicId}:0`])
      expect((await find(key))?.errorCode, key).to.equal(ErrorCode.INVALID_REQUEST);
    expect((await find(`g:${topicId}:0`, 5))?.errorCode).to.equal(ErrorCode.INVALID_REQUEST);
    const resources = [{ resourceType: 2, resourceName: TOPIC, configurationKeys: null }];
    const { results } = await ask('describeConfigs', 4, { resources });
    const own = results[0]?.configs.filter(({ configSource }) => configSource === 1).map(({ name, value }) => [name, value]);
    expect(Object.fromEntries(own ?? [])).to.deep.equal({
      'cleanup.policy': 'delete',
      'compression.type': 'producer',
      'min.insync.replicas': '1',
      'retention.ms': '-1',
      'segment.bytes': '104857600',
    });
  });

  it('returns NOT_COORDINATOR until its topic exists, and then a result for each partition', async () => {
    const before = await ask('initializeShareGroupState', 0, start());
    expect(before.results[0]?.partitions[0]).to.include({
      errorCode: ErrorCode.NOT_COORDINATOR,
      errorMessage: 'Unable to initialize share group state: This is not the correct coordinator.',
    });
    await find(`g:${topicId}:0`);
    expect((await ask('initializeShareGroupState', 0, start())).results[0]?.partitions[0]?.errorCode).to.equal(ErrorCode.NONE);
    const request = { groupId: 'g', topics: topicsOf({ partition: 0, leaderEpoch: 0 }, { partition: 1, leaderEpoch: 0 }) };
    const [both] = (await ask('readShareGroupState', 0, request)).results;
    expect(both?.partitions.map(({ partition, errorCode }) => [partition, errorCode])).to.deep.equal([
      [0, ErrorCode.NONE],
      [1, ErrorCode.INVALID_REQUEST],
    ]);
    expect(both?.partitions[1]?.errorMessage).to.equal('Read operation on uninitialized share partition not allowed.');
    expect((await ask('readShareGroupState', 0, { ...request, groupId: '' })).results).to.deep.equal([]);
  });

  it('creates its topic on the first request from its own broker', async () => {
    const state = await broker.services.shareState();
    expect((await state.initialize(start())).results[0]?.partitions[0]?.errorCode).to.equal(ErrorCode.NONE);
    await state.write(acknowledged(5, 6));
    await state.write(acknowledged(7, 7));
    const read = await state.read({ groupId: 'g', topics: topicsOf({ partition: 0, leaderEpoch: 0 }) });
    expect(read.results).to.deep.equal([
      {
        topicId,
        partitions: [
          {
            partition: 0,
            errorCode: ErrorCode.NONE,
            errorMessage: null,
            stateEpoch: 0,
            startOffset: 4n,
            stateBatches: [{ firstOffset: 5n, lastOffset: 7n, deliveryState: ACKNOWLEDGED, deliveryCount: 1 }],
          },
        ],
      },
    ]);
    const summary = await state.readSummary({ groupId: 'g', topics: topicsOf({ partition: 0, leaderEpoch: 0 }) });
    expect(summary.results[0]?.partitions[0]).to.include({ startOffset: 4n, deliveryCompleteCount: 1 });
    const refused = await state.write({ ...acknowledged(5, 6), groupId: 'other' });
    expect(refused.results[0]?.partitions[0]?.errorMessage).to.equal(
      'Error in write state RPC. Write operation on uninitialized share partition not allowed.',
    );
  });

  it('removes outdated records, and the state of deleted topics', async () => {
    const state = await broker.services.shareState();
    await state.initialize(start());
    await state.write(acknowledged(5, 6));
    const led = [0, 1, 2].map((index) => broker.services.partitions.find(TOPIC, index));
    const used = led.find((partition) => (partition?.log.logEndOffset ?? 0) > 0);
    if (used === undefined) throw new Error('no state was written');
    const pause = () => new Promise((resolve) => void setTimeout(resolve, 5));
    while (used.log.logStartOffset < 2) await pause();
    await ask('deleteTopics', 6, { topics: [{ name: 'orders' }], timeoutMs: 1000 });
    const last = async () => {
      let found: unknown;
      for await (const batch of used.log.readBatches())
        for (const { key, value } of decodeBatchRecords(batch)) found = key && readRecord(key, value);
      return found;
    };
    const key = { groupId: 'g', topicId, partition: 0 };
    while (!isDeepStrictEqual(await last(), { kind: 'snapshot', key, state: null })) await pause();
  });
});
