import { expect } from 'chai';
import type { Assignment, ReaderOptions } from '../../../src/client/reader/assigned-partition.ts';
import type { PollResult } from '../../../src/client/reader/fetched-records.ts';
import { fetchOffsetsForTime } from '../../../src/client/reader/leader-offsets.ts';
import { PartitionReader } from '../../../src/client/reader/partition-reader.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { LATEST_TIMESTAMP } from '../../../src/wire/list-offsets-timestamp.ts';
import { assembleBatch, type BatchDraft, buildBatch } from '../../../src/wire/record-batch-builder.ts';
import { ZERO_UUID } from '../../../src/wire/uuid.ts';
import { getErrorMessage } from '../../../src/basics/thrown.ts';
import { READ_COMMITTED } from '../../../src/wire/special-values.ts';
import { legacyBatch } from '../../support/legacy-batch.ts';
import { NOW_MS, ScriptedCluster, ScriptedPartition } from './scripted-cluster.ts';

function batch(baseOffset: number, count = 1, more: Partial<BatchDraft> & { timestamp?: number } = {}): Buffer {
  const record = { key: null, value: Buffer.from('v'), timestamp: more.timestamp ?? 0 };
  return buildBatch({ baseOffset, partitionLeaderEpoch: 0, records: Array.from({ length: count }, () => record), ...more });
}

/** What compaction leaves of a batch. */
const emptyBatch = (baseOffset: number, lastOffsetDelta: number, more: Partial<BatchDraft> = {}): Buffer =>
  assembleBatch(Buffer.alloc(0), {
    baseOffset,
    partitionLeaderEpoch: 0,
    lastOffsetDelta,
    count: 0,
    baseTimestamp: 0,
    maxTimestamp: 0,
    ...more,
  });

const DATA = { producerId: 7, transactional: true };
const MARKER = { ...DATA, control: true };

type Wanted = Partial<Omit<Assignment, 'topic'>>;

/** Reads in the background. `end` is `done`, or the message of the error. */
function reading(cluster: ScriptedCluster, wanted: readonly Wanted[] = [{}], options: Partial<ReaderOptions> = {}) {
  const warnings: string[] = [];
  const parts: PollResult[] = [];
  const warn = (text: string): void => void warnings.push(text);
  const reader = new PartitionReader(cluster.kafka, { autoOffsetReset: 'earliest', warn, ...options });
  for (const one of wanted) reader.assign({ topic: 't', partition: 0, ...one });
  const offsets = (): number[] => parts.flatMap(({ records }) => records.map(({ record }) => record.offset));
  const seen = { reader, parts, warnings, offsets, end: '' };
  const read = async (): Promise<void> => {
    for await (const polled of reader) parts.push(polled);
  };
  read().then(
    () => (seen.end = 'done'),
    (thrown: unknown) => (seen.end = getErrorMessage(thrown)),
  );
  return seen;
}

function clusterWith(...logs: Buffer[][]): ScriptedCluster {
  const cluster = new ScriptedCluster(logs.length);
  for (const [partition, log] of logs.entries()) cluster.at(partition).log = log;
  return cluster;
}

describe('the reader of partitions', () => {
  it('leaves out aborted transactions, and moves past markers and empty batches', async () => {
    const cluster = clusterWith([
      ...[batch(0, 2, DATA), batch(2), batch(3, 1, MARKER)],
      ...[batch(4, 1, DATA), emptyBatch(5, 0, MARKER)],
      ...[batch(6, 2, DATA), batch(8, 1, MARKER), emptyBatch(9, 3)],
    ]);
    cluster.at(0).abortedTransactions = [4n, 0n].map((firstOffset) => ({ producerId: 7n, firstOffset }));
    const seen = reading(cluster, [{}], { isolationLevel: READ_COMMITTED });
    await cluster.pass(0);
    expect(seen.offsets()).to.deep.equal([2, 6, 7]);
    expect(seen.parts.at(-1)?.nextPosition).to.deep.equal({ offset: 13, leaderEpoch: 0 });
  });

  it('starts and ends within batches of every format and codec', async () => {
    const compressed = ([1, 2, 3, 4] as const).map((codec) => batch(2 + 2 * codec, 2, { codec }));
    const cluster = clusterWith([legacyBatch([0, 1, 2], 'gzip'), legacyBatch([3]), ...compressed]);
    const seen = reading(cluster, [{ start: { offset: 1 }, endOffset: 11 }]);
    await cluster.pass(0);
    expect([seen.offsets(), seen.parts.at(-1)?.nextPosition.offset, seen.end]).to.deep.equal([
      [1, 2, 3, 4, 5, 6, 7, 8, 9, 10],
      11,
      'done',
    ]);
  });

  it('returns the time of the broker for LogAppendTime', async () => {
    const cluster = clusterWith([batch(0, 1, { timestampType: 'LogAppendTime', maxTimestamp: 55 })]);
    const seen = reading(cluster, [{ start: { offset: 0 } }]);
    await cluster.pass(0);
    expect(seen.parts[0]?.records.map(({ isAppendTime, record }) => [isAppendTime, record.timestamp])).to.deep.equal([
      [true, 55],
    ]);
  });

  it('returns a large batch in parts, each with the offset after it', async () => {
    const cluster = clusterWith([batch(0, 4500)]);
    const seen = reading(cluster, [{ start: { offset: 0 } }]);
    await cluster.pass(0);
    expect(seen.parts.map(({ nextPosition }) => nextPosition.offset)).to.deep.equal([2000, 4000, 4500]);
    expect(seen.offsets()).to.deep.equal([...Array(4500).keys()]);
  });

  it('returns the records before a wrong CRC and no later ones, unless check.crcs is false', async () => {
    const damaged = batch(1);
    damaged.write('x', damaged.length - 2);
    const cluster = clusterWith([batch(0), damaged, batch(2)]);
    cluster.at(0).batchesPerFetch = 2;
    const checking = reading(cluster);
    const trusting = reading(cluster, [{}], { checksCrcs: false });
    await cluster.pass(0);
    expect([checking.offsets(), trusting.offsets()]).to.deep.equal([[0], [0, 1, 2]]);
    expect(checking.end).to.match(/^partition 0 of topic t cannot be read: the batch at offset 1 is corrupt: stored CRC/);
  });

  for (const start of [undefined, { offset: 0 }, { offset: 9 }]) {
    it(`applies auto.offset.reset ${start === undefined ? 'without an offset' : `to offset ${start.offset}`}`, async () => {
      const cluster = clusterWith([0, 1, 2].map((offset) => batch(offset, 1, { timestamp: NOW_MS - 9000 + 3000 * offset })));
      cluster.at(0).startOffset = 1;
      const policies = ['earliest', 'latest', { agoMs: 4000 }, { agoMs: 0 }, 'none'] as const;
      const all = policies.map((autoOffsetReset) => reading(cluster, [{ start }], { autoOffsetReset }));
      await cluster.pass(300);
      expect(all.map(({ parts }) => parts[0]?.nextPosition.offset)).to.deep.equal([1, 3, 2, 3, undefined]);
      expect(all.map(({ offsets }) => offsets())).to.deep.equal([[1, 2], [], [2], [], []]);
      expect(all.at(-1)?.end).to.match(/, and auto.offset.reset is none$/);
    });
  }

  it('waits for a leader without a limit, warns once, and reads other partitions meanwhile', async () => {
    const cluster = clusterWith([batch(0)], [batch(5)]);
    cluster.at(0).leaderId = -1;
    const seen = reading(cluster, [{}, { partition: 1 }]);
    await cluster.pass(100_000);
    expect([seen.offsets(), seen.warnings.length, seen.end]).to.deep.equal([[5], 1, '']);
    Object.assign(cluster.at(0), { leaderId: 2, leaderEpoch: 1 });
    await cluster.pass(1500);
    expect(seen.offsets()).to.deep.equal([5, 0]);
  });

  it('fails at the timeout if a partition has no leader, or lacks the records up to its end offset', async () => {
    const cluster = clusterWith([], [batch(0)]);
    cluster.at(0).leaderId = -1;
    const all = [0, 1].map((partition) => reading(cluster, [{ partition, endOffset: 2 }], { timeoutMs: 5000 }));
    await cluster.pass(4500);
    expect(all.map(({ end }) => end)).to.deep.equal(['', '']);
    await cluster.pass(2000);
    expect(all[0]?.end).to.match(/^partition 0 of topic t cannot be read/);
    expect(all[1]?.end).to.match(/its leader has no records from offset 1 to 2/);
  });

  it('fails at once if ACLs do not allow reading', async () => {
    const cluster = clusterWith([]);
    cluster.at(0).fetchError = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    const seen = reading(cluster);
    await cluster.pass(0);
    expect(seen.end).to.match(/ACLs do not allow it/);
  });

  it('goes back to where the log of a new leader diverges, or fails without a reset policy', async () => {
    const cluster = clusterWith([batch(0), batch(1, 2)]);
    const seen = reading(cluster, [{ start: { offset: 0 } }], { autoOffsetReset: 'latest' });
    const strict = reading(cluster, [{ start: { offset: 0 } }], { autoOffsetReset: 'none' });
    await cluster.pass(0);
    Object.assign(cluster.at(0), { leaderId: 2, leaderEpoch: 1, log: [batch(0), batch(1, 3, { partitionLeaderEpoch: 1 })] });
    await cluster.pass(1000);
    expect(seen.offsets()).to.deep.equal([0, 1, 2, 1, 2, 3]);
    expect(seen.warnings).to.deep.equal(['t-0 has lost records: the log was truncated from offset 3 to 1']);
    expect(strict.end).to.match(/truncated from offset 3 to 1, and auto.offset.reset is none/);
  });

  it('ignores the leader epoch of a commit only if no broker knows it', async () => {
    const cluster = clusterWith([batch(0), batch(1)]);
    cluster.isSecondReachable = false;
    const seen = reading(cluster, [{ start: { offset: 1, leaderEpoch: 4 } }]);
    await cluster.pass(15_000);
    expect(cluster.at(0).fetches).to.equal(0);
    cluster.isSecondReachable = true;
    await cluster.pass(2000);
    expect(seen.offsets()).to.deep.equal([1]);
  });

  for (const [what, topicId, staleId] of [
    ['an older leader epoch', 'first', 'first'],
    ['an older leader epoch without a topic id', ZERO_UUID, ZERO_UUID],
    ['a former topic', 'second', 'first'],
  ] as const) {
    it(`keeps its position while an isolated broker tells ${what}`, async () => {
      const cluster = Object.assign(clusterWith([batch(0, 3)]), { topicId });
      Object.assign(cluster.at(0), { leaderId: 2, leaderEpoch: 1 });
      const seen = reading(cluster);
      await cluster.pass(0);
      cluster.isolated = Object.assign(clusterWith([batch(0)]), { topicId: staleId });
      cluster.isSecondReachable = false;
      await cluster.pass(30_000);
      cluster.isSecondReachable = true;
      cluster.at(0).log.push(batch(3));
      await cluster.pass(4000);
      expect([seen.offsets(), seen.warnings.length]).to.deep.equal([[0, 1, 2, 3], 1]);
    });

    for (const before of ['a seek', 'another reader', 'a search for offsets'])
      it(`keeps its start after ${before}, while an isolated broker tells ${what}`, async () => {
        const cluster = Object.assign(clusterWith([batch(0, 3)]), { topicId });
        Object.assign(cluster.at(0), { leaderId: 2, leaderEpoch: 1 });
        const first = reading(cluster, before === 'a search for offsets' ? [] : [{ start: 'latest' }]);
        const limits = { isolationLevel: READ_COMMITTED, timeoutMs: 0 };
        if (before === 'a search for offsets')
          await fetchOffsetsForTime(cluster.kafka, { topic: 't', partitions: [0] }, LATEST_TIMESTAMP, limits);
        await cluster.pass(0);
        cluster.isolated = Object.assign(clusterWith([batch(0)]), { topicId: staleId });
        cluster.isSecondReachable = false;
        first.reader.unassign({ topic: 't', partition: 0 });
        const seen = before === 'a seek' ? first : reading(cluster, []);
        seen.reader.assign({ topic: 't', partition: 0, start: { offset: 2 } });
        await cluster.pass(3000);
        cluster.isSecondReachable = true;
        await cluster.pass(4000);
        expect(seen.offsets()).to.deep.equal([2]);
      });
  }

  for (const [sign, formerId, topicId] of [
    ['another id', 'first', 'second'],
    ['no id', ZERO_UUID, ZERO_UUID],
  ] as const)
    it(`seeks in a topic that was created again with ${sign} and a lower leader epoch`, async () => {
      const cluster = Object.assign(clusterWith([batch(0)]), { topicId: formerId });
      cluster.at(0).leaderEpoch = 3;
      const seen = reading(cluster);
      await cluster.pass(0);
      Object.assign(cluster, { topicId, partitions: clusterWith([batch(0, 3)]).partitions });
      seen.reader.assign({ topic: 't', partition: 0, start: { offset: 2 } });
      await cluster.pass(1000);
      expect([seen.offsets(), seen.warnings]).to.deep.equal([[0, 2], []]);
    });

  it('keeps its position while an upgrade gives the topic its first id', async () => {
    const cluster = Object.assign(clusterWith([batch(0)]), { topicId: ZERO_UUID });
    const all = [reading(cluster), reading(cluster, [{ endOffset: 4 }])];
    // Brokers that are not upgraded yet still tell no id.
    for (const [index, topicId] of ['first', ZERO_UUID, 'first'].entries()) {
      await cluster.pass(2000);
      cluster.topicId = topicId;
      cluster.at(0).leaderEpoch++;
      cluster.at(0).log.push(batch(index + 1));
    }
    await cluster.pass(2000);
    expect(all.map(({ offsets }) => offsets().join(''))).to.deep.equal(['0123', '0123']);
    expect([all[0]?.warnings, all[1]?.end]).to.deep.equal([[], 'done']);
  });

  for (const [sign, topicIds, leaderEpoch, missingMs] of [
    ['its id', ['first', 'second'], 0, 0],
    ['a lower leader epoch', [ZERO_UUID, ZERO_UUID], 3, 0],
    ['its absence', [ZERO_UUID, ZERO_UUID], 0, 1000],
  ] as const)
    it(`recognizes a new topic that is longer than the former one by ${sign}`, async () => {
      const cluster = Object.assign(clusterWith([batch(0, 2)]), { topicId: topicIds[0] });
      cluster.at(0).leaderEpoch = leaderEpoch;
      const seen = reading(cluster);
      await cluster.pass(0);
      cluster.partitions = [];
      await cluster.pass(missingMs);
      Object.assign(cluster, { topicId: topicIds[1], partitions: clusterWith([batch(0, 3)]).partitions });
      await cluster.pass(2000);
      expect(seen.offsets()).to.deep.equal([0, 1, 0, 1, 2]);
      expect(seen.warnings).to.deep.equal(['t-0 is read anew, because the topic was deleted and created again']);
    });

  it('refuses a range of offsets that belongs to a former topic', async () => {
    const cluster = clusterWith([batch(0, 2)]);
    const seen = reading(cluster, [{ topicId: 'former', start: { offset: 1 }, endOffset: 2 }]);
    await cluster.pass(0);
    expect(seen.end).to.match(/the topic was deleted and created again$/);
  });

  it('warns if records are deleted before it has read them', async () => {
    const cluster = clusterWith([batch(0)]);
    const seen = reading(cluster);
    await cluster.pass(0);
    Object.assign(cluster.at(0), { startOffset: 2, log: [batch(2)] });
    await cluster.pass(1000);
    expect(seen.offsets()).to.deep.equal([0, 2]);
    expect(seen.warnings).to.deep.equal(['t-0 continues at another offset, because its log no longer has offset 1']);
  });

  it('reads added partitions from their beginning', async () => {
    const cluster = clusterWith([batch(0)]);
    const seen = reading(cluster, [{}], { autoOffsetReset: 'latest' });
    seen.reader.watchForNewPartitions('t', 1);
    for (const offset of [5, 7]) {
      await cluster.pass(1000);
      cluster.partitions.push(...clusterWith([batch(offset)]).partitions);
      await cluster.pass(6000);
    }
    expect(seen.offsets()).to.deep.equal([5, 7]);
  });

  it('reads a topic anew that was deleted and created again, unless it requires its topics', async () => {
    const cluster = clusterWith([batch(0, 2)]);
    const seen = reading(cluster);
    const strict = reading(cluster, [{}], { failsIfTopicIsDeleted: true });
    const late = reading(cluster, [{ start: 'latest' }], { autoOffsetReset: 'latest' });
    await cluster.pass(0);
    cluster.partitions = [];
    await cluster.pass(4000);
    cluster.topicId = 'second';
    cluster.partitions = [Object.assign(new ScriptedPartition(), { log: [batch(0, 3)] })];
    await cluster.pass(2000);
    expect(seen.offsets()).to.deep.equal([0, 1, 0, 1, 2]);
    expect(late.offsets()).to.deep.equal([0, 1, 2]);
    expect(strict.end).to.match(/there is no such topic or partition/);
  });

  it('is not delayed by idle partitions and idle leaders', async () => {
    const cluster = clusterWith([batch(0), batch(1), batch(2), batch(3)], [], []);
    cluster.at(0).batchesPerFetch = 1;
    cluster.at(2).leaderId = 2;
    const seen = reading(cluster, [{}, { partition: 1 }, { partition: 2 }]);
    await cluster.pass(0);
    expect(seen.offsets()).to.deep.equal([0, 1, 2, 3]);
  });

  it('fetches one response ahead, and drops it if the partition is removed', async () => {
    const cluster = clusterWith([batch(0), batch(1), batch(2), batch(3)], [batch(8)]);
    cluster.at(0).batchesPerFetch = 1;
    const reader = new PartitionReader(cluster.kafka, { autoOffsetReset: 'none' });
    reader.assign({ topic: 't', partition: 0, start: { offset: 0 } });
    await reader.poll();
    await cluster.pass(2000);
    expect(cluster.at(0).fetches).to.equal(2);
    reader.unassign({ topic: 't', partition: 0 });
    const polled = reader.poll();
    await cluster.pass(0);
    reader.assign({ topic: 't', partition: 1, start: { offset: 0 } });
    expect(await polled).to.deep.include({ partition: 1, nextPosition: { offset: 9, leaderEpoch: 0 } });
  });

  it('stops waiting at a signal, and when it is closed', async () => {
    const cluster = clusterWith([]);
    const reader = new PartitionReader(cluster.kafka, { autoOffsetReset: 'none' });
    reader.assign({ topic: 't', partition: 0, start: { offset: 0 } });
    const stop = new AbortController();
    for (const end of [() => stop.abort(), () => reader.close()]) {
      const polled = reader.poll(stop.signal.aborted ? undefined : stop.signal);
      await cluster.pass(0);
      end();
      expect(await polled).to.equal(undefined);
    }
    await cluster.pass(2000);
    expect(cluster.at(0).fetches).to.equal(1);
  });
});
