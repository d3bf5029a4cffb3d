/** The memory of a leader's responses. The follower's logs use this memory until the batches are written, and then release it. */
import { expect } from 'chai';
import { ReplicaFetcher } from '../../src/partition/replica-fetcher.ts';
import type { FetchResponse } from '../../src/wire/generated/fetch.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { releaseBuffer, setPoisonReleasedBuffers, allocatePooledBuffer } from '../../src/wire/recycled-memory.ts';
import { NodeClock } from '../../src/world/node/node-clock.ts';
import { idOf, partitionRecord, SmallBroker } from '../support/small-broker.ts';

const SELF = 1;
const LEADER = 2;
/** The log retains the memory of a batch of the first size, but copies a batch of the second size. */
const SIZES = [100_000, 5000];

describe('The memory of replicated batches', () => {
  before(() => setPoisonReleasedBuffers(true));
  after(() => setPoisonReleasedBuffers(false));

  it('is released once the batches are written, but not before', async () => {
    const broker = new SmallBroker();
    await broker.applyRecords([
      { kind: 'TopicRecord', value: { name: 'orders', topicId: idOf('orders') } },
      ...SIZES.map((_size, index) => partitionRecord('orders', index, [LEADER, SELF], LEADER)),
    ]);
    const batches = SIZES.map((size) =>
      buildBatch({
        baseOffset: 0,
        partitionLeaderEpoch: 0,
        codec: 0,
        records: [{ key: null, value: Buffer.alloc(size, 'r'), timestamp: 1, headers: [] }],
      }),
    );
    const frame = allocatePooledBuffer(batches.reduce((sum, { length }) => sum + length, 0));
    let end = 0;
    const partitions = batches.map((batch, partitionIndex) => {
      const begin = end;
      end += batch.copy(frame, begin);
      const divergingEpoch = { epoch: -1, endOffset: -1n };
      const records = frame.subarray(begin, end);
      return { partitionIndex, errorCode: 0, highWatermark: 0n, logStartOffset: 0n, divergingEpoch, records };
    });
    const answer = { errorCode: 0, sessionId: 7, responses: [{ topicId: idOf('orders'), partitions }] };
    const answers = [answer as unknown as FetchResponse];
    const asksAgain = new Promise<void>((resolve) => {
      const fetcher = new ReplicaFetcher({
        clock: new NodeClock(),
        nodeId: SELF,
        leader: {
          fetch: () => {
            const next = answers.shift();
            if (next === undefined) void fetcher.stop().then(resolve);
            else setImmediate(() => void broker.turn());
            return Promise.resolve(next);
          },
          fetchOffsetRange: () => Promise.resolve(undefined),
        },
        getBrokerEpoch: () => 1,
        maxWaitMs: 1,
        minBytes: 1,
        maxBytes: 1_000_000,
        partitionMaxBytes: 1_000_000,
        backoffMs: 1,
        log: (message) => expect.fail(message),
      });
      for (const index of SIZES.keys()) fetcher.addPartition(broker.partition('orders', index));
    });
    await asksAgain;
    expect(() => releaseBuffer(frame)).to.throw('released more often');
    for (const [index, batch] of batches.entries()) {
      const { records } = await broker
        .partition('orders', index)
        .log.read(0, { maxBytes: 1e6, minOneBatch: true, readBound: 'logEnd' });
      expect(Buffer.concat([records].flat()).equals(batch), `batch of ${SIZES[index]} bytes`).to.equal(true);
    }
  });
});
