import { expect } from 'chai';
import { checkLogInvariants } from '../../src/log/invariants.ts';
import { CorruptBatch } from '../../src/log/segments/corrupt-batch.ts';
import type { Log } from '../../src/log/log.ts';
import { OffsetOutOfRange } from '../../src/log/reading/offset-out-of-range.ts';
import { TailCacheMemory } from '../../src/log/reading/tail-cache.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { parseBatches, MAX_TIMESTAMP_POSITION, RecordBatch } from '../../src/wire/record-batch.ts';
import { decodeBatchRecords } from '../../src/wire/record.ts';
import { StorageFailure } from '../../src/world/files.ts';
import { baseOffsets, batch, bytesOf, DIRECTORY, marker, offsetsIn, openLog, put, storedAt, turn } from './log-fixture.ts';

const READ = { maxBytes: 1_000_000, minOneBatch: true, readBound: 'logEnd' } as const;
const onDisk = { tailCacheMemory: new TailCacheMemory(0) };

describe('Log: appending', () => {
  it('assigns offsets immediately, and writes all batches of a turn together', async () => {
    const { log, files } = await openLog();
    put(log, batch());
    await turn();
    const moves: number[] = [];
    log.onWritten(() => moves.push(log.writtenOffset));
    expect(put(log, batch({ count: 3 }))).to.equal(1);
    expect(put(log, batch({ count: 2 }))).to.equal(4);
    expect(log.logEndOffset).to.equal(6);
    expect(log.writtenOffset).to.equal(1);
    const before = files.operations;
    await turn();
    expect(files.operations - before).to.equal(1);
    expect(moves).to.deep.equal([6]);
    checkLogInvariants(log);
  });

  it('writes the leader epoch into batches, and records its start offset', async () => {
    const { log } = await openLog();
    put(log, batch(), 3);
    put(log, batch(), 3);
    put(log, batch(), 5);
    await turn();
    const epochs: number[] = [];
    for await (const each of log.readBatches()) epochs.push(each.partitionLeaderEpoch);
    expect(epochs).to.deep.equal([3, 3, 5]);
    expect(log.leaderEpochs.entries()).to.deep.equal([
      { epoch: 3, startOffset: 0 },
      { epoch: 5, startOffset: 2 },
    ]);
    expect(log.endOffsetForEpoch(3)).to.deep.equal({ leaderEpoch: 3, endOffset: 2 });
    expect(log.endOffsetForEpoch(5)).to.deep.equal({ leaderEpoch: 5, endOffset: 3 });
    expect(log.endOffsetForEpoch(6)).to.deep.equal({ leaderEpoch: -1, endOffset: -1 });
  });

  it('acknowledges batches only after their sync if flush.messages requires it', async () => {
    const { log } = await openLog({ flushMessages: 1 });
    const seen: { written: number; synced: number }[] = [];
    log.onWritten(() => seen.push({ written: log.writtenOffset, synced: log.recoveryPoint }));
    for (let i = 0; i < 5; i++) put(log, batch());
    await turn();
    await turn();
    expect(log.writtenOffset).to.equal(5);
    for (const { written, synced } of seen) expect(written).to.be.at.most(synced);
  });

  it('returns the original offsets if one of the last five batches is sent again', async () => {
    const { log } = await openLog();
    const sent = Array.from({ length: 6 }, (_, i) => ({ count: 2, producerId: 7, producerEpoch: 0, baseSequence: 2 * i }));
    for (const each of sent) put(log, batch(each));
    for (const [i, each] of sent.entries()) {
      const result = log.append(batch(each), { leaderEpoch: 0, origin: 'client' });
      if (i === 0) expect(result).to.deep.include({ ok: false, error: ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER });
      else expect(result).to.deep.include({ ok: true, isDuplicate: true, firstOffset: 2 * i, lastOffset: 2 * i + 1 });
    }
    expect(log.logEndOffset).to.equal(12);
  });

  it('keeps offsets, gaps and epochs of replicated batches', async () => {
    const { log } = await openLog();
    const copy = batch({ count: 2 });
    new RecordBatch(copy).setBaseOffset(10);
    new RecordBatch(copy).setPartitionLeaderEpoch(4);
    expect(log.append(copy, { leaderEpoch: 4, origin: 'replication' })).to.deep.include({
      ok: true,
      firstOffset: 10,
      lastOffset: 11,
    });
    expect(log.logEndOffset).to.equal(12);
    await turn();
    expect(offsetsIn((await log.read(0, READ)).records)).to.deep.equal([10]);
    checkLogInvariants(log);
  });

  it('refuses batches after the log is closed', async () => {
    const { log } = await openLog();
    await log.close({ isClean: true });
    expect(log.append(batch(), { leaderEpoch: 0, origin: 'client' })).to.deep.include({
      ok: false,
      error: ErrorCode.KAFKA_STORAGE_ERROR,
    });
  });
});

describe('Log: rolling', () => {
  it('starts a new segment before segment.bytes is exceeded', async () => {
    const one = batch({ size: 500 }).length;
    const { log } = await openLog({ segmentBytes: one * 2 });
    for (let i = 0; i < 5; i++) put(log, batch({ size: 500 }));
    expect(log.segmentList().map((segment) => segment.baseOffset)).to.deep.equal([0, 2, 4]);
    await turn();
    checkLogInvariants(log);
  });

  it('starts a new segment when the timestamps of the batches exceed segment.ms', async () => {
    const { log } = await openLog({ segmentMs: 1000 });
    put(log, batch({ timestamp: 1000 }));
    put(log, batch({ timestamp: 2000 }));
    expect(log.segmentCount).to.equal(1);
    put(log, batch({ timestamp: 2001 }));
    expect(log.segmentCount).to.equal(2);
  });

  it('starts a new segment when an index is full', async () => {
    const { log } = await openLog({ indexIntervalBytes: 1, segmentIndexBytes: 40 });
    for (let i = 0; i < 10; i++) put(log, batch({ timestamp: 1000 + i }));
    await turn();
    expect(log.segmentCount).to.be.greaterThan(2);
    checkLogInvariants(log);
  });

  it('starts a new segment when the relative offset would overflow', async () => {
    const { log } = await openLog();
    put(log, batch());
    const copy = batch();
    new RecordBatch(copy).setBaseOffset(0x8000_0000);
    log.append(copy, { leaderEpoch: -1, origin: 'replication' });
    expect(log.segmentList().map((segment) => segment.baseOffset)).to.deep.equal([0, 0x8000_0000]);
  });

  it('syncs the rolled segment, and advances the recovery point', async () => {
    const { log, files } = await openLog();
    put(log, batch());
    log.roll();
    await turn();
    await turn();
    expect(log.recoveryPoint).to.equal(1);
    expect(files.list(DIRECTORY).map(({ name }) => name)).to.include.members([
      '00000000000000000000.index',
      '00000000000000000000.timeindex',
      '00000000000000000001.log',
      '00000000000000000001.snapshot',
    ]);
  });

  it('does not roll an empty segment', async () => {
    const { log } = await openLog();
    log.roll();
    expect(log.segmentCount).to.equal(1);
  });
});

describe('Log: reading recent batches', () => {
  it('is synchronous, even for batches that are too large for the cache, but asynchronous a minute later', async () => {
    const { log, clock } = await openLog();
    put(log, batch({ size: 200_000 }));
    await turn();
    const now = log.read(0, READ);
    expect(now).not.to.be.instanceOf(Promise);
    expect(offsetsIn((await now).records)).to.deep.equal([0]);
    await clock.advance(60_000);
    const later = log.read(0, READ);
    expect(later).to.be.instanceOf(Promise);
    expect(offsetsIn((await later).records)).to.deep.equal([0]);
  });
});

for (const [where, o] of [
  ['memory', {}],
  ['files', onDisk],
] as const) {
  describe(`Log: reading from ${where}`, () => {
    it('returns complete batches up to the limit, and always the first batch', async () => {
      const { log } = await openLog({}, o);
      for (let i = 0; i < 4; i++) put(log, batch({ count: 2, size: 100 }));
      await turn();
      const size = batch({ count: 2, size: 100 }).length;
      const read = async (offset: number, maxBytes: number, minOneBatch = true): Promise<number[]> =>
        offsetsIn((await log.read(offset, { maxBytes, minOneBatch, readBound: 'logEnd' })).records);
      expect(await read(0, size * 10)).to.deep.equal([0, 2, 4, 6]);
      expect(await read(3, size * 2)).to.deep.equal([2, 4]);
      expect(await read(3, size * 2 + 5)).to.deep.equal([2, 4]);
      expect(await read(3, 1)).to.deep.equal([2]);
      expect(await read(3, 1, false)).to.deep.equal([]);
      expect(await read(8, 1000)).to.deep.equal([]);
    });

    it('returns no batches at or above the bound', async () => {
      const { log } = await openLog({}, o);
      for (let i = 0; i < 4; i++) put(log, batch({ count: 2 }));
      expect(offsetsIn((await log.read(0, READ)).records)).to.deep.equal([]);
      await turn();
      log.setHighWatermark(4);
      expect(offsetsIn((await log.read(0, { ...READ, readBound: 'highWatermark' })).records)).to.deep.equal([0, 2]);
      expect((await log.read(4, { ...READ, readBound: 'highWatermark' })).sizeInBytes).to.equal(0);
      expect((await log.read(7, { ...READ, readBound: 'highWatermark' })).sizeInBytes).to.equal(0);
    });

    it('throws an error for offsets outside the log', async () => {
      const { log } = await openLog({}, o);
      put(log, batch({ count: 2 }));
      await turn();
      log.setHighWatermark(2);
      log.advanceLogStartOffset(1);
      expect(() => log.read(0, READ)).to.throw(OffsetOutOfRange);
      expect(() => log.read(3, READ)).to.throw(OffsetOutOfRange);
    });

    it('ends before an open transaction with read_committed, and returns the aborted transactions', async () => {
      const { log } = await openLog({}, o);
      const id = { producerId: 5, producerEpoch: 0, transactional: true };
      put(log, batch());
      put(log, batch({ ...id, baseSequence: 0 }));
      await turn();
      log.setHighWatermark(2);
      expect(log.lastStableOffset).to.equal(1);
      log.append(marker(5, 0, 'abort'), { leaderEpoch: 0, origin: 'coordinator' });
      await turn();
      expect(log.lastStableOffset).to.equal(1);
      log.setHighWatermark(3);
      expect(log.lastStableOffset).to.equal(3);
      const read = await log.read(0, { ...READ, readBound: 'lastStable' });
      expect(offsetsIn(read.records)).to.deep.equal([0, 1, 2]);
      expect(read.abortedTransactions).to.deep.equal([{ producerId: 5, firstOffset: 1 }]);
    });

    it('returns exactly the appended bytes', async () => {
      const { log } = await openLog({}, o);
      const small = batch({ count: 3 });
      const large = batch({ size: 40_000 });
      put(log, small);
      put(log, large);
      await turn();
      const read = await log.read(0, READ);
      expect(bytesOf(read.records).equals(Buffer.concat([small, large]))).to.equal(true);
      expect(read.nextOffset).to.equal(4);
    });
  });
}

describe('Log: searching by timestamp', () => {
  it('finds the first record at or after a timestamp, in any segment', async () => {
    const { log } = await openLog({ indexIntervalBytes: 1, segmentBytes: 600 });
    for (let i = 0; i < 10; i++) put(log, batch({ count: 3, timestamp: 1000 + 10 * i }), 1);
    await turn();
    expect(log.segmentCount).to.be.greaterThan(2);
    for (let i = 0; i < 10; i++) {
      expect(await log.offsetForTimestamp(1000 + 10 * i + 1)).to.deep.equal({
        offset: 3 * i + 1,
        timestamp: 1001 + 10 * i,
        leaderEpoch: 1,
      });
      expect(await log.offsetForTimestamp(1000 + 10 * i - 5)).to.deep.include({ offset: 3 * i });
    }
    expect(await log.offsetForTimestamp(5000)).to.equal(undefined);
    expect(await log.offsetOfMaxTimestamp()).to.deep.equal({ offset: 29, timestamp: 1092, leaderEpoch: 1 });
  });

  /** Opens a log with two batches, which have the timestamps 1000 and 1001. `damage` changes its file after a clean shutdown. */
  async function damaged(damage: (bytes: Buffer, second: number) => void): Promise<Log> {
    const { log, files } = await openLog();
    for (let i = 0; i < 2; i++) put(log, batch({ timestamp: 1000 + i }));
    await log.close({ isClean: true });
    const path = `${DIRECTORY}/00000000000000000000.log`;
    const bytes = files.readFile(path);
    damage(bytes, parseBatches(bytes)[1]?.position ?? 0);
    files.writeFile(path, bytes);
    return (await openLog({}, { files: files.kill(), cleanShutdown: true })).log;
  }

  it('throws an error if the records of a matching batch are corrupt', async () => {
    const log = await damaged((bytes, second) => bytes.fill(0, second + 48));
    for (const search of [log.offsetForTimestamp(1001), log.offsetOfMaxTimestamp()]) {
      const error: unknown = await search.catch((reason: unknown) => reason);
      expect(error).to.be.instanceOf(CorruptBatch);
    }
    expect(await log.offsetForTimestamp(1000)).to.deep.include({ offset: 0 });
  });

  it('skips a batch if none of its records has the max timestamp in its header', async () => {
    const log = await damaged((bytes) => bytes.writeBigInt64BE(5000n, MAX_TIMESTAMP_POSITION));
    expect(await log.offsetForTimestamp(1001)).to.deep.include({ offset: 1 });
  });

  it('ignores a corrupt max timestamp that no record has', async () => {
    const log = await damaged((bytes, second) => bytes.writeBigInt64BE(5000n, second + MAX_TIMESTAMP_POSITION));
    expect(await log.offsetOfMaxTimestamp()).to.deep.include({ offset: 0, timestamp: 1000 });
    expect(await log.offsetForTimestamp(1001)).to.deep.include({ offset: 1 });
    put(log, batch({ timestamp: 2000 }));
    await turn();
    expect(await log.offsetOfMaxTimestamp()).to.deep.include({ offset: 2, timestamp: 2000 });
  });

  it('finds the greatest timestamp even if a time index is a copy from another segment', async () => {
    const { log: before, files } = await openLog();
    for (let i = 0; i < 3; i++) {
      put(before, batch({ timestamp: 1000 + i }));
      if (i < 2) before.roll();
    }
    await before.close({ isClean: true });
    const pathOf = (offset: number): string => `${DIRECTORY}/${String(offset).padStart(20, '0')}.timeindex`;
    files.writeFile(pathOf(0), files.readFile(pathOf(2)));
    const { log } = await openLog({}, { files: files.kill(), cleanShutdown: true });
    expect(await log.offsetOfMaxTimestamp()).to.deep.include({ offset: 2, timestamp: 1002 });
  });

  it('ignores records below the log start offset', async () => {
    const { log } = await openLog();
    for (let i = 0; i < 4; i++) put(log, batch({ timestamp: 1000 + i }));
    await turn();
    log.setHighWatermark(4);
    log.advanceLogStartOffset(2);
    expect(await log.offsetForTimestamp(0)).to.deep.include({ offset: 2 });
  });

  it('finds nothing in an empty log', async () => {
    const { log } = await openLog();
    expect(await log.offsetForTimestamp(0)).to.equal(undefined);
    expect(await log.offsetOfMaxTimestamp()).to.equal(undefined);
  });

  it('continues if segments are deleted during the search, and does not create their files again', async () => {
    const { files, log } = await openLog({ segmentBytes: 400, retentionMs: -1 });
    for (let i = 0; i < 6; i++) put(log, batch({ size: 100, timestamp: 1000 + i }));
    await turn();
    const [, second, third] = log.segmentList().map(({ baseOffset }) => baseOffset);
    if (second === undefined || third === undefined) throw new Error('fewer segments than the test needs');
    log.setHighWatermark(log.logEndOffset);
    log.advanceLogStartOffset(second);
    const found = log.offsetForTimestamp(0);
    log.advanceLogStartOffset(third);
    log.deleteOldSegments();
    expect(await found).to.deep.equal({ offset: third, timestamp: 1000 + third, leaderEpoch: 0 });
    const logs = files.list(DIRECTORY).flatMap(({ name }) => (name.endsWith('.log') ? [name] : []));
    expect(logs).to.deep.equal([`${String(third).padStart(20, '0')}.log`]);
  });
});

describe('Log: deleting', () => {
  const SEGMENT = 400;

  it('removes the oldest segments beyond retention.bytes, and deletes their files after a delay', async () => {
    const { log, files, clock } = await openLog({
      segmentBytes: SEGMENT,
      retentionBytes: 1000,
      retentionMs: -1,
      fileDeleteDelayMs: 50,
    });
    for (let i = 0; i < 20; i++) put(log, batch({ size: 100 }));
    await turn();
    log.setHighWatermark(log.logEndOffset);
    const gone = log.deleteOldSegments();
    expect(gone).to.be.greaterThan(0);
    expect(log.sizeInBytes)
      .to.be.at.least(1000)
      .and.below(1000 + SEGMENT);
    expect(log.logStartOffset).to.equal(log.segmentList()[0]?.baseOffset);
    const deleted = (): string[] => files.list(DIRECTORY).flatMap(({ name }) => (name.endsWith('.deleted') ? [name] : []));
    expect(deleted()).to.include('00000000000000000000.log.deleted');
    // Synchronous removal of large files would block the event loop.
    files.remove = (path) => expect.fail(`${path} is removed on the event loop`);
    await clock.advance(60);
    expect(deleted()).to.deep.equal([]);
    checkLogInvariants(log);
  });

  it('drops queued batches in an unclean close, even while files are being removed', async () => {
    const { log, files, clock } = await openLog({
      segmentBytes: SEGMENT,
      retentionBytes: 0,
      retentionMs: -1,
      fileDeleteDelayMs: 50,
    });
    for (let i = 0; i < 6; i++) put(log, batch({ size: 100 }));
    await turn();
    log.setHighWatermark(log.logEndOffset);
    expect(log.deleteOldSegments()).to.be.greaterThan(0);
    let removed = (): void => expect.fail('nothing is being removed');
    files.removeLater = () => new Promise((resolve) => (removed = resolve));
    await clock.advance(60);
    const writtenOffset = log.writtenOffset;
    put(log, batch());
    const closed = log.close({ isClean: false });
    await clock.advance(1);
    removed();
    await closed;
    expect(log.writtenOffset).to.equal(writtenOffset);
  });

  it('removes segments older than retention.ms, even the active segment', async () => {
    const { log, clock } = await openLog({ retentionMs: 1000 });
    put(log, batch({ timestamp: clock.now() }));
    await turn();
    log.setHighWatermark(1);
    expect(log.deleteOldSegments()).to.equal(0);
    await clock.advance(1001);
    expect(log.deleteOldSegments()).to.equal(1);
    expect([log.logStartOffset, log.logEndOffset, log.sizeInBytes]).to.deep.equal([1, 1, 0]);
    expect(put(log, batch())).to.equal(1);
  });

  it('keeps records above the high watermark and in compacted topics', async () => {
    const above = await openLog({ segmentBytes: SEGMENT, retentionBytes: 0, retentionMs: -1 });
    for (let i = 0; i < 10; i++) put(above.log, batch({ size: 100 }));
    await turn();
    expect(above.log.deleteOldSegments()).to.equal(0);
    const compacted = await openLog({ segmentBytes: SEGMENT, retentionBytes: 0, cleanupPolicy: ['compact'] });
    for (let i = 0; i < 10; i++) put(compacted.log, batch({ size: 100 }));
    compacted.log.setHighWatermark(10);
    expect(compacted.log.deleteOldSegments()).to.equal(0);
  });

  it('hides records below the log start offset immediately, and removes their segments', async () => {
    const { log } = await openLog({ segmentBytes: SEGMENT });
    for (let i = 0; i < 10; i++) put(log, batch({ size: 100 }));
    await turn();
    expect(() => log.advanceLogStartOffset(5)).to.throw(OffsetOutOfRange);
    log.setHighWatermark(10);
    log.advanceLogStartOffset(5);
    expect(log.logStartOffset).to.equal(5);
    log.deleteOldSegments();
    expect(log.logStartOffset).to.equal(5);
    expect(log.segmentList()[0]?.baseOffset).to.be.at.most(5).and.greaterThan(0);
    expect(log.leaderEpochs.earliestEntry).to.deep.equal({ epoch: 0, startOffset: 5 });
  });
});

describe('Log: truncating', () => {
  it('removes all records, producer state and leader epochs at or after the offset', async () => {
    const { log } = await openLog({ segmentBytes: 600, indexIntervalBytes: 1 });
    for (let i = 0; i < 10; i++) {
      put(log, batch({ count: 2, producerId: 1, producerEpoch: 0, baseSequence: 2 * i, timestamp: 1000 + i }), i < 5 ? 0 : 1);
    }
    await turn();
    await log.truncateTo(6);
    expect(await baseOffsets(log)).to.deep.equal([0, 2, 4]);
    expect(log.logEndOffset).to.equal(6);
    expect(log.producerState.get(1)?.lastSequence).to.equal(5);
    expect(log.leaderEpochs.entries()).to.deep.equal([{ epoch: 0, startOffset: 0 }]);
    expect(put(log, batch({ count: 2, producerId: 1, producerEpoch: 0, baseSequence: 6 }))).to.equal(6);
    await turn();
    checkLogInvariants(log);
  });

  it('restarts an emptied log at a given offset', async () => {
    const { log } = await openLog();
    put(log, batch());
    await turn();
    await log.truncateFullyAndStartAt(100);
    expect([log.logStartOffset, log.logEndOffset, log.highWatermark]).to.deep.equal([100, 100, 100]);
    expect(put(log, batch())).to.equal(100);
    await turn();
    expect(await baseOffsets(log)).to.deep.equal([100]);
    checkLogInvariants(log);
  });
});

describe('Log: a failing disk', () => {
  it('takes the log offline after a failed write, and rejects flushes', async () => {
    const failures: StorageFailure[] = [];
    const { log, files } = await openLog({}, { onFailure: (failure) => failures.push(failure) });
    const told: unknown[] = [];
    log.onWritten((failure) => told.push(failure));
    put(log, batch());
    files.failAfter(1, 'ENOSPC');
    await turn();
    expect(failures).to.have.length(1);
    expect(told).to.deep.equal(failures);
    expect(log.writtenOffset).to.equal(0);
    expect(log.append(batch(), { leaderEpoch: 0, origin: 'client' })).to.deep.include({
      ok: false,
      error: ErrorCode.KAFKA_STORAGE_ERROR,
    });
    const flushed = await log.flush().catch((error: unknown) => error);
    expect(flushed).to.be.instanceOf(StorageFailure);
  });

  it('loses no acknowledged batches if any operation fails', async () => {
    for (let n = 1; n < 120; n++) {
      const { log, files, clock } = await openLog({ segmentBytes: 500, flushMessages: 3, indexIntervalBytes: 1 });
      files.failAfter(n, n % 2 === 0 ? 'ENOSPC' : 'EIO', n % 3 !== 0);
      let acknowledged = 0;
      log.onWritten(() => {
        acknowledged = log.writtenOffset;
      });
      for (let i = 0; i < 12; i++) {
        log.append(batch({ count: 2, size: 50 }), { leaderEpoch: i >> 2, origin: 'client' });
        if (i % 2 === 0) await turn();
      }
      await log.close({ isClean: true }).catch((error: unknown) => expect(error).to.be.instanceOf(StorageFailure));
      files.failNever();
      const reopened = await openLog({}, { files: files.kill(), clock });
      expect(reopened.log.logEndOffset, `operation ${n}`).to.be.at.least(acknowledged);
      checkLogInvariants(reopened.log);
    }
  });
});

describe('Log: stopping and starting', () => {
  it('leaves the same files as Apache Kafka, and scans nothing on the next startup', async () => {
    const first = await openLog({ indexIntervalBytes: 1 });
    for (let i = 0; i < 3; i++) put(first.log, batch({ timestamp: 1000 + i }));
    await first.log.close({ isClean: true });
    const { files } = first;
    const names = files.list(DIRECTORY).map(({ name }) => name);
    expect(names).to.have.members([
      '00000000000000000000.index',
      '00000000000000000000.log',
      '00000000000000000000.timeindex',
      '00000000000000000003.snapshot',
      'leader-epoch-checkpoint',
      'partition.metadata',
    ]);
    expect(files.stat(`${DIRECTORY}/00000000000000000000.index`)?.size).to.equal(2 * 8);
    expect(files.stat(`${DIRECTORY}/00000000000000000000.timeindex`)?.size).to.equal(2 * 12);
    const again = await openLog({}, { files: files.kill(), cleanShutdown: true });
    expect(again.log.logEndOffset).to.equal(3);
    expect(again.log.recoveryPoint).to.equal(3);
    expect(put(again.log, batch())).to.equal(3);
  });

  it('refuses a directory with another topic id', async () => {
    const { files } = await openLog();
    let error: unknown;
    try {
      await openLog({}, { files, topicId: 'AAAAAAAAAAAAAAAAAAAAAA' });
    } catch (caught) {
      error = caught;
    }
    expect(String(error)).to.contain('belongs to topic id lAUzRX3ZRWiZ95BSMdX_Dw');
  });

  it('compresses with zstd if the topic requires it, on every release of Node.js', async () => {
    const { log } = await openLog({ compressionType: 'zstd' });
    put(log, batch({ count: 10, size: 5000 }));
    await turn();
    expect(log.sizeInBytes).to.be.lessThan(1000);
    const { records } = await log.read(0, { maxBytes: 1e6, minOneBatch: true, readBound: 'logEnd' });
    const [stored] = parseBatches(bytesOf(records));
    expect([stored?.codec, stored === undefined ? 0 : decodeBatchRecords(stored).length]).to.deep.equal([4, 10]);
  });
});

describe('Log: the bounds of its offsets', () => {
  it('has a last stable offset between the log start offset and the high watermark', async () => {
    const { log } = await openLog();
    put(log, batch({ count: 2 }));
    put(log, batch({ count: 2, producerId: 1, producerEpoch: 0, baseSequence: 0, transactional: true }));
    await turn();
    for (const highWatermark of [1, 2, 3, 4]) {
      log.setHighWatermark(highWatermark);
      expect(log.lastStableOffset).to.equal(Math.min(2, highWatermark));
    }
    expect((await log.read(0, { ...READ, readBound: 'lastStable' })).nextOffset).to.equal(2);
    expect((await log.read(0, { ...READ, readBound: 'highWatermark' })).nextOffset).to.equal(4);

    for (const offset of [3, 1]) log.advanceLogStartOffset(offset);
    expect([log.logStartOffset, log.lastStableOffset]).to.deep.equal([3, 3]);
  });

  it('does not roll for an append without batches', async () => {
    const { log } = await openLog({}, { logStartOffset: 5 });
    put(log, batch());
    log.updateConfig({ ...log.config, segmentBytes: 14 });
    expect(log.append(storedAt(6, batch(), 1), { leaderEpoch: 0, origin: 'replication' }).ok).to.equal(true);
    expect([log.logEndOffset, log.segmentCount]).to.deep.equal([6, 1]);
  });
});

describe('Log: during other work', () => {
  it('deletes no segment during a compaction, and aborts it only if the log is no longer compacted', async () => {
    const { log } = await openLog({ cleanupPolicy: ['compact', 'delete'], retentionBytes: 0 });
    put(log, batch());
    log.setHighWatermark(1);
    log.compactionGate.begin({ abort: async () => log.compactionGate.end() });
    log.updateConfig({ ...log.config, retentionMs: 5 });
    expect([log.isCleanable, log.deleteOldSegments()]).to.deep.equal([false, 0]);
    log.updateConfig({ ...log.config, cleanupPolicy: ['delete'] });
    expect([log.isCleanable, log.deleteOldSegments()]).to.deep.equal([true, 1]);
  });

  it('is not renamed while its leader epochs are being saved', async () => {
    const { log } = await openLog();
    put(log, batch());
    expect(() => log.rename('/data/other-0')).to.throw('cannot be renamed');
    await log.flush();
    log.rename('/data/other-0');
    expect(await baseOffsets(log)).to.deep.equal([0]);
  });

  it('leaves the disk alone after its first failure', async () => {
    const { log, files, clock } = await openLog();
    const failure = new StorageFailure('write', DIRECTORY, 'EIO');
    log.scheduleFileRemoval('old.deleted');
    log.fail(failure);
    log.fail(new StorageFailure('write', DIRECTORY, 'ENOSPC'));
    const { operations } = files;

    expect(() => log.roll()).to.throw(failure);
    expect(await log.truncateTo(0).catch((error: unknown) => error)).to.equal(failure);
    expect(log.isCleanable).to.equal(false);
    await clock.advance(60_000);
    await log.close({ isClean: true });
    expect(files.operations).to.equal(operations);
  });
});
