/** A follower with a simulated leader. Each test fails if the follower breaks the rule in its title. */
import { expect } from 'chai';
import type { Partition } from '../../src/partition/partition.ts';
import { ReplicaFetcher } from '../../src/partition/replica-fetcher.ts';
import type { ApiTypes } from '../../src/wire/generated/apis.ts';
import type { FetchResponse } from '../../src/wire/generated/fetch.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { NodeClock } from '../../src/world/node/node-clock.ts';
import { idOf, partitionRecord, SmallBroker } from '../support/small-broker.ts';
import { reportGap } from './gap.ts';

const SELF = 1;
const LEADER = 2;
const LEADER_EPOCH = 5;

interface Given {
  readonly records?: Buffer;
  readonly highWatermark?: number;
  readonly logStartOffset?: number;
  readonly diverging?: { readonly epoch: number; readonly endOffset: number };
}

const batch = (baseOffset: number, partitionLeaderEpoch: number, records = 1): Buffer =>
  buildBatch({
    baseOffset,
    partitionLeaderEpoch,
    codec: 0,
    records: Array.from({ length: records }, (_, i) => ({
      key: null,
      value: Buffer.from(`${baseOffset + i}`),
      timestamp: 1,
      headers: [],
    })),
  });

function answerOf({ records = Buffer.alloc(0), highWatermark = 0, logStartOffset = 0, diverging }: Given): FetchResponse {
  const divergingEpoch = { epoch: diverging?.epoch ?? -1, endOffset: BigInt(diverging?.endOffset ?? -1) };
  const data = {
    partitionIndex: 0,
    errorCode: 0,
    highWatermark: BigInt(highWatermark),
    logStartOffset: BigInt(logStartOffset),
    divergingEpoch,
    records,
  };
  return { errorCode: 0, sessionId: 7, responses: [{ topicId: idOf('orders'), partitions: [data] }] } as unknown as FetchResponse;
}

describe('ReplicaFetcher', () => {
  let broker: SmallBroker;
  let partition: Partition;
  let fetcher: ReplicaFetcher | undefined;
  const logged: string[] = [];

  beforeEach(async () => {
    broker = new SmallBroker();
    await broker.applyRecords([
      { kind: 'TopicRecord', value: { name: 'orders', topicId: idOf('orders') } },
      partitionRecord('orders', 0, [LEADER, SELF], LEADER),
    ]);
    partition = broker.partition('orders');
    partition.applyLeaderAndIsr({
      leader: LEADER,
      leaderEpoch: LEADER_EPOCH,
      partitionEpoch: 9,
      replicas: [LEADER, SELF],
      isr: [LEADER],
    });
  });

  afterEach(async () => {
    await fetcher?.stop();
    logged.length = 0;
  });

  const has = (...batches: Buffer[]): void => {
    partition.log.append(Buffer.concat(batches), { leaderEpoch: LEADER_EPOCH, origin: 'replication' });
  };

  const writeAll = (): void => {
    for (const run of broker.turns.splice(0)) run();
  };
  /** Runs after each response. No records are written before. */
  let meanwhile = writeAll;

  /** Sends these responses, and returns the fetch offset and epoch of the follower's next fetch. */
  async function after(...given: Given[]): Promise<{ fetchOffset: number; lastFetchedEpoch: number }> {
    await partition.log.flush();
    return new Promise((resolve) => {
      const fetch = (request: ApiTypes['fetch']['requestDraft']): Promise<FetchResponse | undefined> => {
        const next = given.shift();
        if (next !== undefined) {
          setImmediate(meanwhile);
          return Promise.resolve(answerOf(next));
        }
        const asked = request.topics[0]?.partitions[0];
        resolve({ fetchOffset: Number(asked?.fetchOffset), lastFetchedEpoch: asked?.lastFetchedEpoch ?? -1 });
        return new Promise((end) => void setTimeout(() => end(undefined), 5));
      };
      fetcher = new ReplicaFetcher({
        clock: new NodeClock(),
        nodeId: SELF,
        leader: { fetch, fetchOffsetRange: () => Promise.resolve(undefined) },
        getBrokerEpoch: () => 1,
        maxWaitMs: 1,
        minBytes: 1,
        maxBytes: 1000,
        partitionMaxBytes: 1000,
        backoffMs: 1,
        log: (message) => void logged.push(message),
      });
      fetcher.addPartition(partition);
    });
  }

  it('keeps records above its high watermark if the leader has them, too (KIP-101)', async () => {
    has(batch(0, 1), batch(1, 1), batch(2, 1));
    expect(partition.highWatermark).to.equal(0);
    expect(await after({ diverging: { epoch: 1, endOffset: 2 } })).to.deep.equal({ fetchOffset: 2, lastFetchedEpoch: 1 });
  });

  it("truncates to the end of its own latest epoch if it lacks the leader's epoch (KIP-279)", async () => {
    has(batch(0, 1), batch(1, 1), batch(2, 3), batch(3, 3));
    expect(await after({ diverging: { epoch: 2, endOffset: 4 } })).to.deep.equal({ fetchOffset: 2, lastFetchedEpoch: 1 });
  });

  for (const [logStartOffset, expected] of [
    [1, { logStartOffset: 0, highWatermark: 0 }],
    [2, { logStartOffset: 2, highWatermark: 2 }],
    [3, { logStartOffset: 0, highWatermark: 0 }],
  ] as const) {
    it(`starts at ${expected.logStartOffset} after a truncation to 2 by a leader that starts at ${logStartOffset}`, async () => {
      has(batch(0, 1), batch(1, 1), batch(2, 1));
      await after({ diverging: { epoch: 1, endOffset: 2 }, logStartOffset, highWatermark: 5 });
      expect({ logStartOffset: partition.log.logStartOffset, highWatermark: partition.highWatermark }).to.deep.equal(expected);
    });
  }

  const withGap = (): void => {
    has(batch(0, 1), batch(3, 2));
    reportGap(partition.log, 1);
  };

  it('fetches from a gap, and keeps the later records until the leader responds', async () => {
    withGap();
    expect(await after()).to.deep.equal({ fetchOffset: 1, lastFetchedEpoch: 1 });
    expect(partition.log.logEndOffset).to.equal(4);
  });

  it('replaces the records after a gap with those of the leader', async () => {
    withGap();
    const records = batch(1, 1, 2);
    expect(await after({ records }, { records })).to.deep.equal({ fetchOffset: 3, lastFetchedEpoch: 1 });
    expect(logged.join()).to.include('from offset 4 to 1, where a power failure may have left a gap');
  });

  it('removes the epoch of a leader that has appended nothing', async () => {
    has(batch(0, 1));
    partition.log.leaderEpochs.assign(3, 1);
    expect(await after({ diverging: { epoch: 1, endOffset: 1 } })).to.deep.equal({ fetchOffset: 1, lastFetchedEpoch: 1 });
  });

  it("drops batches whose leader epoch is later than the fetch's (KAFKA-18723)", async () => {
    const records = Buffer.concat([batch(0, LEADER_EPOCH), batch(1, LEADER_EPOCH + 1)]);
    expect(await after({ records })).to.deep.equal({ fetchOffset: 1, lastFetchedEpoch: LEADER_EPOCH });
  });

  it('applies a high watermark that includes records of the same response', async () => {
    const records = Buffer.concat([batch(0, LEADER_EPOCH), batch(1, LEADER_EPOCH)]);
    await after({ records, highWatermark: 2 });
    expect(partition.highWatermark).to.equal(2);
  });

  it("starts with the whole batch that contains the leader's log start offset after DeleteRecords", async () => {
    await partition.truncate(2);
    const records = batch(0, LEADER_EPOCH, 3);
    expect(await after({ records })).to.deep.equal({ fetchOffset: 3, lastFetchedEpoch: LEADER_EPOCH });
    expect(logged).to.deep.equal([]);
  });

  it("restarts at the batch that contains the leader's log start offset if its own log ends there", async () => {
    has(batch(0, 1, 3), batch(3, 1, 2));
    const records = batch(4, LEADER_EPOCH, 3);
    expect(await after({ records, logStartOffset: 5 })).to.deep.equal({ fetchOffset: 7, lastFetchedEpoch: LEADER_EPOCH });
    expect(logged).to.deep.equal([]);
  });

  it('stops replicating a partition, but no others, if the log rejects its batches', async () => {
    partition.log.updateConfig({ ...partition.log.config, segmentBytes: 10 });
    void after({ records: batch(0, LEADER_EPOCH) });
    while (logged.length === 0) await new Promise((resolve) => void setImmediate(resolve));
    expect(logged.join()).to.contain('orders-0 is not replicated until its leader changes');
    expect(fetcher?.size).to.equal(0);
  });

  it('waits until a batch is written, even if the ISR changes in the meantime', async () => {
    meanwhile = () => {
      partition.applyLeaderAndIsr({
        leader: LEADER,
        leaderEpoch: LEADER_EPOCH,
        partitionEpoch: 10,
        replicas: [LEADER, SELF],
        isr: [LEADER, SELF],
      });
      setImmediate(writeAll);
    };
    expect(await after({ records: batch(0, LEADER_EPOCH) })).to.deep.equal({ fetchOffset: 1, lastFetchedEpoch: LEADER_EPOCH });
  });
});
