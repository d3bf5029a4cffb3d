import { expect } from 'chai';
import { fetch } from '../../src/api/fetch.ts';
import type { RequestContext } from '../../src/api/context.ts';
import type { BrokerImage } from '../../src/machine/metadata/broker-image.ts';
import type { Partition } from '../../src/partition/partition.ts';
import { ClientQuotas, RequestQuotaUsage } from '../../src/machine/quota/client-quotas.ts';
import { fetchPartitions } from '../../src/partition/fetch.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import type {
  FetchRequestDraft,
  FetchRequestFetchPartitionDraft,
  FetchResponse,
  FetchResponsePartitionData,
} from '../../src/wire/generated/fetch.ts';
import { parseBatches } from '../../src/wire/record-batch.ts';
import { ZERO_UUID } from '../../src/wire/uuid.ts';
import { decodeBatchRecords } from '../../src/wire/record.ts';
import { StorageFailure } from '../../src/world/files.ts';
import { changeLeadership, noteFetch, ReplicaFixture } from '../partition/replica-fixture.ts';
import {
  ANONYMOUS_REQUESTER,
  type Asked,
  FakeConnection,
  batchOf,
  idOf,
  partitionRecord,
  SmallBroker,
} from '../support/small-broker.ts';

const LATEST = 18;

function requestFor(
  topic: string,
  partitions: readonly Partial<FetchRequestFetchPartitionDraft>[],
  over: Partial<FetchRequestDraft> = {},
): FetchRequestDraft {
  return {
    maxWaitMs: 500,
    minBytes: 1,
    maxBytes: 1_000_000,
    topics: [
      {
        topic,
        topicId: idOf(topic),
        partitions: partitions.map((one, index) => ({ partition: index, fetchOffset: 0, partitionMaxBytes: 1_000_000, ...one })),
      },
    ],
    ...over,
  };
}

const partsOf = (response: FetchResponse): FetchResponsePartitionData[] =>
  response.responses.flatMap(({ partitions }) => partitions);

function only(response: FetchResponse): FetchResponsePartitionData {
  const parts = partsOf(response);
  expect(parts).to.have.length(1);
  const [part] = parts;
  if (part === undefined) throw new Error('no partition in the answer');
  return part;
}

const valuesOf = (part: FetchResponsePartitionData): string[] =>
  parseBatches(part.records ?? Buffer.alloc(0)).flatMap((batch) => decodeBatchRecords(batch).map(({ value }) => String(value)));

describe('Fetch', () => {
  let broker: SmallBroker;

  beforeEach(async () => {
    broker = new SmallBroker();
    await broker.createTopic('orders', 3);
  });

  const ask = (request: FetchRequestDraft, version = LATEST, charge?: RequestQuotaUsage): Asked<'fetch'> =>
    broker.ask('fetch', fetch, version, request, { quotaCharge: charge });

  describe('of many partitions', () => {
    const nine = Array.from({ length: 9 }, () => ({}));
    const all = (over: Partial<FetchRequestDraft> = {}) => requestFor('wide', nine, over);
    /** Ends one turn of the event loop. */
    const step = async (): Promise<void> => {
      for (const run of broker.turns.splice(0)) run();
      await new Promise(setImmediate);
    };
    const fill = async (value: string): Promise<void> => {
      for (let index = 0; index < 9; index++) await broker.append('wide', [value], index);
    };

    beforeEach(async () => {
      await broker.createTopic('wide', 9);
      Object.assign(broker.clock, { maxItemsPerSlice: 3 });
    });

    it('gives way between slices, which share the limit, and a reset waits for each pause', async () => {
      await fill('a');
      const asked = ask(all({ maxBytes: 7 * batchOf(['a']).length }));
      let pauses = 0;
      for (; !asked.settled; await step()) pauses += broker.partitions.pendingWork.size;
      expect(pauses).to.equal(5);
      expect(partsOf(asked.answer).map((part) => valuesOf(part).join())).to.deep.equal([...Array<string>(7).fill('a'), '', '']);
    });

    it('does not read on in a topic that has replaced its topic during a pause', async () => {
      await fill('old');
      const asked = ask(all(), 12);
      await step();
      await step();
      const paused = broker.turns.splice(0);
      Object.assign(broker.clock, { maxItemsPerSlice: undefined });
      await broker.applyRecords([{ kind: 'RemoveTopicRecord', value: { topicId: idOf('wide') } }]);
      await broker.createTopic('wide', 9);
      await fill('new');
      broker.turns.push(...paused);
      await broker.turn();
      const errors = partsOf(asked.answer).map(({ errorCode }) => errorCode);
      expect(errors).to.deep.equal([0, 0, 0, ...Array<number>(6).fill(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)]);
    });

    for (const index of [0, 8]) {
      it(`returns a record that partition ${index} gets at any pause, without waiting`, async () => {
        for (let steps = 0; steps < 9; steps++) {
          const asked = ask(requestFor('wide', nine.with(index, { fetchOffset: steps })));
          for (let done = 0; done < steps; done++) await step();
          await broker.append('wide', [`${steps}`], index);
          expect(partsOf(asked.answer).flatMap(valuesOf)).to.deep.equal([`${steps}`]);
          expect(broker.partition('wide', 4).waiterCount).to.equal(0);
        }
      });
    }
  });

  it('reports an offline log directory also if it waits for more than one byte', async () => {
    const failure = new StorageFailure('create', '/data', 'EIO');
    Object.assign(broker.directory, { create: () => Promise.reject(failure) });
    await broker.createTopic('lost');
    expect(only(ask(requestFor('lost', [{}], { minBytes: 2 })).answer).errorCode).to.equal(ErrorCode.KAFKA_STORAGE_ERROR);
  });

  describe('responses', () => {
    it('return written records at once', async () => {
      await broker.append('orders', ['a', 'b']);
      await broker.append('orders', ['c']);
      const part = only(ask(requestFor('orders', [{}])).answer);
      expect(valuesOf(part)).to.deep.equal(['a', 'b', 'c']);
      expect([part.highWatermark, part.lastStableOffset, part.logStartOffset]).to.deep.equal([3n, 3n, 0n]);
      expect(part.abortedTransactions).to.equal(null);
      expect(part.preferredReadReplica).to.equal(-1);
    });

    it('report a diverging epoch, even if the offset is also out of range', async () => {
      await broker.append('orders', ['a']);
      const diverged = only(ask(requestFor('orders', [{ fetchOffset: 9, lastFetchedEpoch: 0 }])).answer);
      expect([diverged.errorCode, diverged.divergingEpoch.endOffset]).to.deep.equal([ErrorCode.NONE, 1n]);
      expect(only(ask(requestFor('orders', [{ fetchOffset: 9 }])).answer).errorCode).to.equal(ErrorCode.OFFSET_OUT_OF_RANGE);
    });

    it('contain an error if the session has partitions that need a newer version of the request', async () => {
      await broker.append('orders', ['a']);
      const opening = requestFor('orders', [{ fetchOffset: 9, lastFetchedEpoch: 0 }], { sessionEpoch: 0 });
      const { sessionId } = ask(opening, 12).answer;
      const { answer } = ask(requestFor('orders', [{ partition: 1 }], { sessionId, sessionEpoch: 1 }), 11);
      expect([answer.errorCode, only(answer).errorCode]).to.deep.equal([
        ErrorCode.UNSUPPORTED_VERSION,
        ErrorCode.UNSUPPORTED_VERSION,
      ]);
    });

    it('list each unknown topic id separately', () => {
      const unknown = (topicId: string) => ({ topicId, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 }] });
      const ids = [idOf('nobody'), 'AAAAAAAAAAAAAAAAAAAAAA'];
      const { answer } = ask({ maxWaitMs: 0, minBytes: 0, topics: ids.map(unknown) });
      expect(answer.responses.map(({ topicId }) => topicId)).to.deep.equal(ids);
    });

    it('contain no records that are not written yet', async () => {
      broker.partition('orders').append(batchOf(['a']), { requiredAcks: 1, origin: 'client' });
      const asked = ask(requestFor('orders', [{}], { maxWaitMs: 0 }));
      expect(only(asked.answer).records).to.have.length(0);
      await broker.turn();
      expect(valuesOf(only(ask(requestFor('orders', [{}])).answer))).to.deep.equal(['a']);
    });

    it('contain an empty list of aborted transactions if the isolation level is READ_COMMITTED', async () => {
      await broker.append('orders', ['a']);
      expect(only(ask(requestFor('orders', [{}], { isolationLevel: 1 })).answer).abortedTransactions).to.deep.equal([]);
    });

    it('contain records in every version', async () => {
      await broker.append('orders', ['a']);
      for (let version = 4; version <= LATEST; version++) {
        const { answer } = ask(requestFor('orders', [{}], { sessionEpoch: -1 }), version);
        expect(valuesOf(only(answer)), `version ${version}`).to.deep.equal(['a']);
        expect(answer.responses[0]?.topic).to.equal(version < 13 ? 'orders' : '');
        expect(answer.responses[0]?.topicId).to.equal(version < 13 ? 'AAAAAAAAAAAAAAAAAAAAAA' : idOf('orders'));
      }
    });
  });

  describe('limits', () => {
    const big = 'x'.repeat(1000);

    beforeEach(async () => {
      for (const index of [0, 1, 2]) {
        await broker.append('orders', [big], index);
        await broker.append('orders', [big], index);
      }
    });

    const BATCH = 1070;
    const sizes = (over: Partial<FetchRequestDraft>, one: Partial<FetchRequestFetchPartitionDraft>): (number | undefined)[] =>
      partsOf(ask(requestFor('orders', [one, one, one], over)).answer).map((part) => part.records?.length);

    it('never truncate the first batch, whatever its size', () => {
      expect(sizes({ maxBytes: 1 }, { partitionMaxBytes: 1 })).to.deep.equal([BATCH, 0, 0]);
    });

    it('leave out a later partition whose first batch is too large', () => {
      expect(sizes({}, { partitionMaxBytes: 10 })).to.deep.equal([BATCH, 0, 0]);
    });

    it('include partitionMaxBytes, which can truncate the last batch of each partition', () => {
      expect(sizes({}, { partitionMaxBytes: 1500 })).to.deep.equal([1500, 1500, 1500]);
      const whole = only(ask(requestFor('orders', [{}])).answer).records;
      for (const partitionMaxBytes of [BATCH, BATCH + 1, BATCH + 61, 2 * BATCH - 1, 2 * BATCH]) {
        const { records } = only(ask(requestFor('orders', [{ partitionMaxBytes }])).answer);
        expect(records?.equals(whole?.subarray(0, partitionMaxBytes) ?? Buffer.alloc(0)), `${partitionMaxBytes} bytes`).to.equal(
          true,
        );
      }
    });

    it('share maxBytes among the partitions, in request order', () => {
      expect(sizes({ maxBytes: 3500 }, {})).to.deep.equal([2 * BATCH, 3500 - 2 * BATCH, 0]);
    });

    it("include the client's quota, so that a client above its quota gets no records", async () => {
      const windows = { count: 11, sizeMs: 1000 };
      const quotas = new ClientQuotas({ windows, controllerWindows: windows });
      let nowMs = 0;
      const charge = (): RequestQuotaUsage => new RequestQuotaUsage(quotas, { user: 'ann', clientId: 'one' }, () => nowMs);
      const allow = (rate: number): RequestQuotaUsage => {
        const entity = [{ entityType: 'client-id', entityName: null }];
        quotas.configure(new Map([['all', { entity, values: new Map([['consumer_byte_rate', rate]]) }]]));
        return charge();
      };
      await broker.createTopic('own');
      for (let i = 0; i < 5; i++) await broker.append('own', ['x'.repeat(200)]);
      const request = requestFor('own', [{}]);
      // The records are cut where the quota ends. The rest of the response counts as well, so the client still has to wait.
      nowMs += ask(request, LATEST, allow(90)).answer.throttleTimeMs;
      expect(nowMs).to.be.within(1, 1000);
      expect(only(ask(request, LATEST, charge()).answer).records?.length).to.equal(900);
      const { answer } = ask(request, LATEST, allow(10));
      expect(answer).to.deep.include({ errorCode: ErrorCode.NONE, sessionId: 0, responses: [] });
      expect(answer.throttleTimeMs).to.be.greaterThan(0);
      expect(ask({ ...request, replicaState: { replicaId: 2 } }, LATEST, allow(10)).answer.throttleTimeMs).to.equal(0);
    });

    it('include the end of a segment, and do not make a fetch wait for minBytes if another segment follows', async () => {
      broker.partition('orders').log.roll();
      await broker.append('orders', [big]);
      const { records } = only(ask(requestFor('orders', [{ fetchOffset: 1 }], { minBytes: 5000 })).answer);
      expect(records).to.have.length(BATCH);
      expect(ask(requestFor('orders', [{ fetchOffset: 2 }], { minBytes: 5000 })).settled).to.equal(false);
    });

    it("include the broker's fetch.max.bytes", () => {
      broker.settings.set('fetch.max.bytes', '1500');
      expect(sizes({}, {})).to.deep.equal([1500, 0, 0]);
    });
  });

  describe('errors', () => {
    const errorOf = (request: FetchRequestDraft, version = LATEST): number => only(ask(request, version).answer).errorCode;

    it('report offsets that are out of range', async () => {
      await broker.append('orders', ['a']);
      expect(errorOf(requestFor('orders', [{ fetchOffset: 2 }]))).to.equal(ErrorCode.OFFSET_OUT_OF_RANGE);
      expect(errorOf(requestFor('orders', [{ fetchOffset: -1 }]))).to.equal(ErrorCode.OFFSET_OUT_OF_RANGE);
      expect(errorOf(requestFor('orders', [{ fetchOffset: 2n ** 62n }]))).to.equal(ErrorCode.OFFSET_OUT_OF_RANGE);
      const part = only(ask(requestFor('orders', [{ fetchOffset: 2 }])).answer);
      expect([part.highWatermark, part.logStartOffset, part.records?.length]).to.deep.equal([-1n, -1n, 0]);
      broker.partition('orders').deleteRecordsBefore(1);
      expect(errorOf(requestFor('orders', [{ fetchOffset: 0 }]))).to.equal(ErrorCode.OFFSET_OUT_OF_RANGE);
    });

    it('report unknown topics and partitions', () => {
      expect(errorOf(requestFor('nope', [{}]))).to.equal(ErrorCode.UNKNOWN_TOPIC_ID);
      expect(errorOf(requestFor('nope', [{}]), 12)).to.equal(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
      expect(errorOf(requestFor('orders', [{ partition: 3 }]))).to.equal(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    });

    it('report wrong leader epochs, and contain the current leader from version 16 on', async () => {
      await broker.applyRecords([
        { kind: 'PartitionChangeRecord', value: { topicId: idOf('orders'), partitionId: 0, leader: 1 } },
      ]);
      expect(errorOf(requestFor('orders', [{ currentLeaderEpoch: 2, fetchOffset: 0 }]))).to.equal(ErrorCode.UNKNOWN_LEADER_EPOCH);
      const { answer } = ask(requestFor('orders', [{ currentLeaderEpoch: 0 }]));
      expect(only(answer).errorCode).to.equal(ErrorCode.FENCED_LEADER_EPOCH);
      expect(only(answer).currentLeader).to.include({ leaderId: 1, leaderEpoch: 1 });
      expect(answer.nodeEndpoints).to.deep.equal([{ nodeId: 1, host: 'node-1', port: 9092, rack: null }]);
    });

    it('report partitions that another broker leads', async () => {
      await broker.applyRecords([
        { kind: 'TopicRecord', value: { name: 'away', topicId: idOf('away') } },
        partitionRecord('away', 0, [2], 2),
      ]);
      expect(errorOf(requestFor('away', [{}]))).to.equal(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    });

    it('report requests from brokers that are not replicas', () => {
      const replica = { replicaState: { replicaId: 5, replicaEpoch: 1 } };
      expect(errorOf(requestFor('orders', [{ currentLeaderEpoch: 0 }], replica))).to.equal(ErrorCode.UNKNOWN_LEADER_EPOCH);
      expect(errorOf(requestFor('orders', [{}], replica))).to.equal(ErrorCode.NOT_LEADER_OR_FOLLOWER);
      expect(errorOf(requestFor('orders', [{}], { replicaId: 5 }), 11)).to.equal(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    });

    it('report a failed disk, with an error code that old clients know', async () => {
      broker.files.failing = 'EIO';
      broker.partition('orders').append(batchOf(['a']), { requiredAcks: 1, origin: 'client' });
      await broker.turn();
      expect(errorOf(requestFor('orders', [{}]))).to.equal(ErrorCode.KAFKA_STORAGE_ERROR);
      expect(errorOf(requestFor('orders', [{}]), 5)).to.equal(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    });

    it('report a diverging log, with the end offset of the last common epoch', async () => {
      await broker.append('orders', ['a', 'b']);
      await broker.applyRecords([
        { kind: 'PartitionChangeRecord', value: { topicId: idOf('orders'), partitionId: 0, leader: 1 } },
      ]);
      await broker.append('orders', ['c']);
      const part = only(ask(requestFor('orders', [{ fetchOffset: 3, lastFetchedEpoch: 0 }])).answer);
      expect(part.errorCode).to.equal(ErrorCode.NONE);
      expect(part.divergingEpoch).to.include({ epoch: 0, endOffset: 2n });
      expect(valuesOf(only(ask(requestFor('orders', [{ fetchOffset: 2, lastFetchedEpoch: 0 }])).answer))).to.deep.equal(['c']);
    });
  });

  describe('versions', () => {
    it('allow a read from a follower from 11 on, and name the leader from 16 on', async () => {
      await broker.applyRecords([partitionRecord('orders', 3, [2, 1], 2), partitionRecord('orders', 4, [2], 2)]);
      const read = (partition: number, version: number) =>
        only(ask(requestFor('orders', [{ partition }], { maxWaitMs: 0 }), version).answer);
      expect([10, 11].map((version) => read(3, version).errorCode)).to.deep.equal([
        ErrorCode.NOT_LEADER_OR_FOLLOWER,
        ErrorCode.NONE,
      ]);
      expect([15, 16].map((version) => read(4, version).currentLeader.leaderId)).to.deep.equal([-1, 2]);
    });

    it('name no leader for other errors, and no endpoints for a follower', () => {
      const { answer } = ask(requestFor('orders', [{ fetchOffset: 9 }, { currentLeaderEpoch: 9 }, {}]));
      expect(partsOf(answer).map(({ currentLeader }) => currentLeader.leaderId)).to.deep.equal([-1, -1, -1]);
      expect(ask(requestFor('orders', [{}], { replicaState: { replicaId: 0 } })).answer.nodeEndpoints).to.deep.equal([]);
    });

    it('before 6 replace KAFKA_STORAGE_ERROR, but no other error', () => {
      broker.partition('orders').fail(ErrorCode.KAFKA_STORAGE_ERROR);
      const errorsAt = (version: number) =>
        partsOf(ask(requestFor('orders', [{}, { fetchOffset: 9 }]), version).answer).map(({ errorCode }) => errorCode);
      expect(errorsAt(5)).to.deep.equal([ErrorCode.NOT_LEADER_OR_FOLLOWER, ErrorCode.OFFSET_OUT_OF_RANGE]);
      expect(errorsAt(6)).to.deep.equal([ErrorCode.KAFKA_STORAGE_ERROR, ErrorCode.OFFSET_OUT_OF_RANGE]);
    });

    for (const version of [12, 13]) {
      it(`such as ${version} group partitions by topic, and let a session forget them`, async () => {
        await broker.createTopic('other');
        await broker.append('other', ['a']);
        const topics = [...requestFor('orders', [{}, {}]).topics, ...requestFor('other', [{}]).topics];
        const { sessionId, responses } = ask({ maxWaitMs: 0, minBytes: 0, sessionEpoch: 0, topics }, version).answer;
        expect(responses.map(({ partitions }) => partitions.length)).to.deep.equal([2, 1]);

        const forgottenTopicsData = [{ topic: 'other', topicId: idOf('other'), partitions: [0] }];
        const { answer } = ask(
          { maxWaitMs: 0, minBytes: 0, sessionId, sessionEpoch: 1, topics: [], forgottenTopicsData },
          version,
        );
        expect(answer).to.deep.include({ errorCode: ErrorCode.NONE, responses: [] });
      });
    }
  });

  it('refuses a topic that the client may not read', () => {
    const authorizer = { allowsAll: false, allowed: () => new Set() } as unknown as RequestContext['authorizer'];
    const { answer } = broker.ask('fetch', fetch, LATEST, requestFor('orders', [{}]), { authorizer });
    expect(only(answer).errorCode).to.equal(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  });

  it('waits despite an unknown partition, and lists it last', async () => {
    const asked = ask(requestFor('orders', [{ partition: 9 }, {}]));
    await broker.append('orders', ['a'], 1);
    expect(partsOf(asked.answer).map(valuesOf)).to.deep.equal([['a'], []]);
  });

  for (const [who, replicaId, isNode, expected] of [
    ['a consumer', -1, false, ['charged']],
    ['a follower', 0, false, ['exempt']],
    ['a node that consumes', -1, true, []],
  ] as const) {
    it(`applies quotas to ${who}: [${expected.join()}]`, () => {
      const calls: string[] = [];
      const charge = {
        maxFetchBytes: 100,
        exemptFromTimeQuota: () => calls.push('exempt'),
        chargeFetchedBytes: () => void calls.push('charged'),
      };
      const request = requestFor('orders', [{}], { maxWaitMs: 0, replicaState: { replicaId } });
      broker.ask('fetch', fetch, LATEST, request, {
        quotaCharge: charge as unknown as RequestQuotaUsage,
        requester: { ...ANONYMOUS_REQUESTER, isInternalRequest: isNode },
      });
      expect(calls).to.deep.equal(expected);
    });
  }

  it('waits for minBytes in an old segment only if its isolation level ends there', async () => {
    const partition = broker.partition('orders');
    partition.log.producerState.verifiesTransactions = false;
    partition.append(batchOf(['a'], { producerId: 1, producerEpoch: 0, baseSequence: 0, transactional: true }), {
      requiredAcks: 1,
      origin: 'client',
    });
    await broker.turn();
    partition.log.roll();
    const areAnswered = [0, 1].map(
      (isolationLevel) => ask(requestFor('orders', [{}], { minBytes: 5000, isolationLevel })).settled,
    );
    expect(areAnswered).to.deep.equal([true, false]);
  });

  it('waits for minBytes in the middle of the last segment', async () => {
    await broker.append('orders', ['a', 'b']);
    expect(ask(requestFor('orders', [{ fetchOffset: 1 }], { minBytes: 5000 })).settled).to.equal(false);
  });

  describe('from a leader with a follower', () => {
    let fixture: ReplicaFixture;
    let partition: Partition;

    beforeEach(async () => {
      fixture = new ReplicaFixture({ rackOf: (brokerId) => `rack-${brokerId}` });
      broker = fixture.broker;
      await broker.createTopic('orders');
      partition = await fixture.createReplica({ epochs: [0] });
      broker.partitions.find = () => partition;
      broker.partitions.fetch = (options) => fetchPartitions(options, broker.partitions, fixture.replication);
    });

    for (const [replicaEpoch, fenced, isAccepted] of [
      [0, false, false],
      [6, false, false],
      [7, false, true],
      [8, false, true],
      [-1, false, true],
      [6, true, true],
    ] as const) {
      it(`${isAccepted ? 'accepts' : 'refuses'} broker epoch ${replicaEpoch} of a ${fenced ? 'fenced' : 'live'} broker with epoch 7`, () => {
        broker.image.brokers.get = () => ({ epoch: 7, fenced }) as BrokerImage;
        const request = requestFor('orders', [{ fetchOffset: 1 }], {
          maxWaitMs: 0,
          replicaState: { replicaId: 0, replicaEpoch },
        });
        const outcome = [only(ask(request, 15).answer).errorCode, partition.highWatermark];
        expect(outcome).to.deep.equal(isAccepted ? [ErrorCode.NONE, 1] : [ErrorCode.NOT_LEADER_OR_FOLLOWER, 0]);
      });
    }

    it('sends a consumer to the follower in its rack, if that has an endpoint', () => {
      noteFetch(partition, 0, 1);
      const request = requestFor('orders', [{}], { rackId: 'rack-0' });
      expect(only(ask(request).answer).preferredReadReplica).to.equal(0);
      expect(
        only(broker.ask('fetch', fetch, LATEST, request, { endpointOf: () => undefined }).answer).preferredReadReplica,
      ).to.equal(-1);
    });

    it('makes a throttled follower wait in an old segment, unless minBytes is 0', () => {
      changeLeadership(partition, { isr: [1] });
      partition.log.setHighWatermark(1);
      partition.log.roll();
      Object.assign(fixture.throttles.leader, { applies: true, isExceeded: true });
      const areAnswered = [5000, 0].map(
        (minBytes) => ask(requestFor('orders', [{}], { minBytes, replicaState: { replicaId: 0 } })).settled,
      );
      expect(areAnswered).to.deep.equal([false, true]);
    });
  });

  describe('waiting', () => {
    it('ends once records are written to one of the requested partitions', async () => {
      const asked = ask(requestFor('orders', [{}, {}]));
      await broker.turn();
      expect(asked.settled).to.equal(false);
      await broker.append('orders', ['elsewhere'], 2);
      expect(asked.settled).to.equal(false);
      await broker.append('orders', ['a'], 1);
      expect(partsOf(asked.answer).map(valuesOf)).to.deep.equal([[], ['a']]);
      expect(broker.partition('orders').waiterCount).to.equal(0);
      expect(broker.partitions.deadlines.size).to.equal(0);
    });

    it('ends after maxWaitMs', async () => {
      const asked = ask(requestFor('orders', [{}]));
      await broker.advance(499);
      expect(asked.settled).to.equal(false);
      await broker.advance(1);
      expect(only(asked.answer).errorCode).to.equal(ErrorCode.NONE);
      expect(broker.partition('orders').waiterCount).to.equal(0);
    });

    it('ends once all partitions together have minBytes', async () => {
      const size = batchOf(['a']).length;
      await broker.append('orders', ['a'], 0);
      const asked = ask(requestFor('orders', [{}, {}], { minBytes: 3 * size }));
      await broker.append('orders', ['b'], 1);
      expect(asked.settled).to.equal(false);
      await broker.append('orders', ['c'], 1);
      expect(partsOf(asked.answer).map(valuesOf)).to.deep.equal([['a'], ['b', 'c']]);
    });

    it('is skipped if maxWaitMs or minBytes is 0', () => {
      expect(ask(requestFor('orders', [{}], { maxWaitMs: 0 })).settled).to.equal(true);
      expect(ask(requestFor('orders', [{}], { minBytes: 0 })).settled).to.equal(true);
    });

    it('ends with a single response for all records of one turn of the event loop', async () => {
      const asked = ask(requestFor('orders', [{}, {}, {}]));
      for (const index of [0, 1, 2])
        broker.partition('orders', index).append(batchOf(['a']), { requiredAcks: 1, origin: 'client' });
      await broker.turn();
      expect(partsOf(asked.answer).map((part) => valuesOf(part).length)).to.deep.equal([1, 1, 1]);
    });

    it('ends when the topic is deleted', async () => {
      const asked = ask(requestFor('orders', [{}]));
      await broker.applyRecords([{ kind: 'RemoveTopicRecord', value: { topicId: idOf('orders') } }]);
      expect(only(asked.answer).errorCode).to.equal(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    });

    it('ends when the leader changes', async () => {
      const asked = ask(requestFor('orders', [{ currentLeaderEpoch: 0 }]));
      await broker.applyRecords([
        { kind: 'PartitionChangeRecord', value: { topicId: idOf('orders'), partitionId: 0, leader: 1 } },
      ]);
      expect(only(asked.answer).errorCode).to.equal(ErrorCode.FENCED_LEADER_EPOCH);
    });

    it('ends when the connection closes', async () => {
      const connection = new FakeConnection();
      const asked = broker.ask('fetch', fetch, LATEST, requestFor('orders', [{}]), { connection });
      await broker.turn();
      expect(broker.partition('orders').waiterCount).to.equal(1);
      connection.close();
      expect(broker.partition('orders').waiterCount).to.equal(0);
      expect(broker.partitions.deadlines.size).to.equal(0);
      await broker.append('orders', ['a']);
      expect(asked.settled).to.equal(false);
    });
  });

  describe('sessions', () => {
    const session = (sessionId: number, sessionEpoch: number, over: Partial<FetchRequestDraft> = {}): FetchRequestDraft =>
      requestFor('orders', [], { topics: [], maxWaitMs: 0, sessionId, sessionEpoch, ...over });

    it("remember the client's partitions, and return only partitions that have changed", async () => {
      await broker.append('orders', ['a'], 1);
      const first = ask(requestFor('orders', [{}, {}, {}], { sessionEpoch: 0 })).answer;
      expect(partsOf(first)).to.have.length(3);
      expect(first.sessionId).to.be.greaterThan(0);
      const second = ask({
        ...session(first.sessionId, 1),
        topics: requestFor('orders', [{ partition: 1, fetchOffset: 1 }]).topics,
      }).answer;
      expect([second.errorCode, second.sessionId, partsOf(second).length]).to.deep.equal([0, first.sessionId, 0]);
      await broker.append('orders', ['b'], 2);
      const third = ask(session(first.sessionId, 2)).answer;
      expect(partsOf(third).map((part) => [part.partitionIndex, valuesOf(part)])).to.deep.equal([[2, ['b']]]);
    });

    it('refuse a wrong epoch and an unknown session id', () => {
      const { sessionId } = ask(requestFor('orders', [{}], { sessionEpoch: 0, maxWaitMs: 0 })).answer;
      expect(ask(session(sessionId, 2)).answer.errorCode).to.equal(ErrorCode.INVALID_FETCH_SESSION_EPOCH);
      expect(ask(session(sessionId + 1, 1)).answer.errorCode).to.equal(ErrorCode.FETCH_SESSION_ID_NOT_FOUND);
      expect(ask(session(sessionId, 1), 12).answer.errorCode).to.equal(ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR);
      expect(ask(session(sessionId, 1)).answer.errorCode).to.equal(ErrorCode.NONE);
    });

    it('begin only once their topics exist', async () => {
      const first = ask(requestFor('late', [{}], { sessionEpoch: 0, maxWaitMs: 0 })).answer;
      expect([only(first).errorCode, first.sessionId]).to.deep.equal([ErrorCode.UNKNOWN_TOPIC_ID, 0]);
      await broker.createTopic('late');
      expect(ask(requestFor('late', [{}], { sessionEpoch: 0, maxWaitMs: 0 })).answer.sessionId).to.be.above(0);
    });

    it('forget a partition that the same request both adds and forgets, even if its topic id is zero', async () => {
      await broker.append('orders', ['a']);
      const { sessionId } = ask(requestFor('orders', [{}], { sessionEpoch: 0 })).answer;
      const topicId = ZERO_UUID;
      const { answer } = ask(
        session(sessionId, 1, {
          topics: [{ topicId, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 }] }],
          forgottenTopicsData: [{ topicId, partitions: [0] }],
        }),
      );
      expect(partsOf(answer).filter(({ errorCode }) => errorCode !== ErrorCode.NONE)).to.deep.equal([]);
      expect(answer.errorCode).to.equal(ErrorCode.NONE);
    });

    it('detect that a topic was deleted and created again', async () => {
      const first = ask(requestFor('orders', [{}], { sessionEpoch: 0, maxWaitMs: 0 })).answer;
      await broker.applyRecords([{ kind: 'RemoveTopicRecord', value: { topicId: idOf('orders') } }]);
      await broker.applyRecords([
        { kind: 'TopicRecord', value: { name: 'orders', topicId: idOf('again') } },
        { ...partitionRecord('again', 0, [1]) },
      ]);
      expect(only(ask(session(first.sessionId, 1)).answer).errorCode).to.equal(ErrorCode.INCONSISTENT_TOPIC_ID);
    });

    it('return records from every partition in turn', async () => {
      for (const index of [0, 1, 2]) for (const value of ['a', 'b', 'c']) await broker.append('orders', [value], index);
      const first = ask(requestFor('orders', [{}, {}, {}], { sessionEpoch: 0, maxBytes: 1 })).answer;
      const served = [partsOf(first).find((part) => (part.records?.length ?? 0) > 0)?.partitionIndex];
      for (let epoch = 1; epoch <= 5; epoch++) {
        const next = ask(session(first.sessionId, epoch, { maxBytes: 1 })).answer;
        served.push(
          ...partsOf(next)
            .filter((part) => (part.records?.length ?? 0) > 0)
            .map((part) => part.partitionIndex),
        );
      }
      expect(served).to.deep.equal([0, 0, 1, 2, 0, 1]);
    });
  });
});
