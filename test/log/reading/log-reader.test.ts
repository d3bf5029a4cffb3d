import assert from 'node:assert/strict';
import { expect } from 'chai';
import { OffsetOutOfRange } from '../../../src/log/reading/offset-out-of-range.ts';
import { CorruptBatch } from '../../../src/log/segments/corrupt-batch.ts';
import type { LogReadOptions } from '../../../src/log/log-contract.ts';
import type { Log } from '../../../src/log/log.ts';
import { TailCacheMemory } from '../../../src/log/reading/tail-cache.ts';
import { assembleBatch } from '../../../src/wire/record-batch-builder.ts';
import { StorageFailure } from '../../../src/world/files.ts';
import { FakeFiles } from '../../sim/fake-files.ts';
import { contentOf } from '../../support/chunks.ts';
import {
  baseOffsets,
  batch,
  BATCH_BYTES,
  batchesAt,
  bytesOf,
  type Fixture,
  marker,
  openLog,
  put,
  segmentPath,
  storedAt,
  turn,
  watchDisk,
} from '../log-fixture.ts';
import { produced, record } from '../appending/validator-fixture.ts';

const ALL = { maxBytes: 10_000, minOneBatch: true, readBound: 'logEnd' } as const;

async function logWith(segments: readonly (readonly Buffer[])[], o: Parameters<typeof openLog>[1] = {}): Promise<Fixture> {
  const fixture = await openLog({ indexIntervalBytes: 1, retentionMs: -1 }, o);
  for (const [index, batches] of segments.entries()) {
    if (index > 0) fixture.log.roll();
    for (const bytes of batches) put(fixture.log, bytes);
  }
  await fixture.log.flush();
  fixture.log.setHighWatermark(fixture.log.logEndOffset);
  return fixture;
}

const stamped = (...timestamps: readonly number[]): Buffer[] => timestamps.map((timestamp) => batch({ timestamp }));

describe('Every way to read a log', () => {
  const SEGMENT_ENDS = [3, 6];

  function expectedBytes(
    offset: number,
    highWatermark: number,
    { maxBytes, minOneBatch, allowsPartialLastBatch }: LogReadOptions,
  ): number {
    const endOffset = Math.min(highWatermark, SEGMENT_ENDS.find((end) => end > offset) ?? 0);
    if (endOffset <= offset || (maxBytes < BATCH_BYTES && !minOneBatch)) return 0;
    const size = Math.min((endOffset - offset) * BATCH_BYTES, Math.max(maxBytes, BATCH_BYTES));
    return allowsPartialLastBatch === true ? size : size - (size % BATCH_BYTES);
  }

  const LIMITS = [1, BATCH_BYTES - 1, BATCH_BYTES, BATCH_BYTES + 1, BATCH_BYTES + 30, 2 * BATCH_BYTES, 10_000].flatMap(
    (maxBytes) => [
      { maxBytes, minOneBatch: true, allowsPartialLastBatch: false },
      { maxBytes, minOneBatch: false, allowsPartialLastBatch: true },
    ],
  );

  for (const [source, budgetBytes, minFileRangeBytes] of [
    ['the cache', 10_000, 1],
    ['recent or older files', 500, 10_001],
    ['the disk', 0, 10_001],
    ['file ranges', 0, 1],
  ] as const) {
    const pageCache = { has: () => source !== 'the disk', canLoad: false };

    it(`obeys the limits, the high watermark and the end of the segment: ${source}`, async () => {
      const batches = stamped(1, 2, 3, 4, 5, 6);
      const { log } = await logWith([batches.slice(0, 3), batches.slice(3)], {
        files: new FakeFiles(undefined, { pageCache }),
        tailCacheMemory: new TailCacheMemory(budgetBytes),
      });
      for (const [offset, highWatermark] of [
        [0, 1],
        [0, 2],
        [0, 3],
        [1, 6],
        [2, 6],
        [3, 3],
        [3, 4],
        [4, 6],
      ] as const) {
        log.setHighWatermark(highWatermark);
        for (const limits of LIMITS) {
          const o = { ...limits, minFileRangeBytes: minFileRangeBytes, readBound: 'highWatermark' } as const;
          const { records, fileRange, ...rest } = await log.read(offset, o);
          const sizeInBytes = expectedBytes(offset, highWatermark, o);
          const bytes = fileRange === undefined ? bytesOf(records) : contentOf(fileRange);
          const isSame = bytes.equals(Buffer.concat(batches.slice(offset), sizeInBytes));
          expect(
            { ...rest, isSame, isRange: fileRange !== undefined },
            JSON.stringify([offset, highWatermark, limits]),
          ).to.deep.equal({
            sizeInBytes,
            nextOffset: offset + Math.floor(sizeInBytes / BATCH_BYTES),
            isSame: true,
            isRange: source === 'file ranges' && sizeInBytes > 0,
          });
        }
      }
    });

    it(`skips a gap at the end of a segment: ${source}`, async () => {
      const { log } = await openLog({ segmentBytes: BATCH_BYTES }, { tailCacheMemory: new TailCacheMemory(budgetBytes) });
      for (const offset of [0, 5]) log.append(storedAt(offset), { leaderEpoch: 0, origin: 'replication' });
      await log.flush();
      expect(await log.read(2, { ...ALL, minFileRangeBytes: minFileRangeBytes })).to.include({
        nextOffset: 6,
        sizeInBytes: BATCH_BYTES,
      });
    });

    it(`returns the aborted transactions up to the next index entry: ${source}`, async () => {
      const { log } = await logWith([], { tailCacheMemory: new TailCacheMemory(budgetBytes) });
      for (const producerId of [1, 2, 3])
        put(log, batch({ count: 2, producerId, producerEpoch: 0, baseSequence: 0, transactional: true }));
      for (const producerId of [1, 2, 3]) log.append(marker(producerId, 0, 'abort'), { leaderEpoch: 0, origin: 'coordinator' });
      await log.flush();
      log.setHighWatermark(9);
      const abortedAt = async (offset: number) => {
        const read = await log.read(offset, {
          maxBytes: 1,
          minOneBatch: true,
          readBound: 'lastStable',
          minFileRangeBytes: minFileRangeBytes,
        });
        return read.abortedTransactions?.map(({ producerId }) => producerId);
      };
      expect(await Promise.all([0, 2, 7, 9].map(abortedAt))).to.deep.equal([[1, 2], [1, 2, 3], [2, 3], []]);
    });
  }

  it('reads few old bytes at once if the page cache has them, and if their first batch needs no more', async () => {
    let isCached = true;
    const files = new FakeFiles(undefined, { pageCache: { has: () => isCached, canLoad: false } });
    const segments = [stamped(1, 2), [batch({ size: 70_000 })], stamped(3)];
    const { log } = await logWith(segments, { files, tailCacheMemory: new TailCacheMemory(0) });
    const waitsFor = async (offset: number, maxBytes: number, minOneBatch: boolean): Promise<boolean> => {
      const read = log.read(offset, { ...ALL, maxBytes, minOneBatch });
      await read;
      return read instanceof Promise;
    };

    expect([await waitsFor(0, 10_000, true), await waitsFor(2, 65_536, false)]).to.deep.equal([false, false]);
    expect([await waitsFor(2, 65_537, false), await waitsFor(2, 10_000, true)]).to.deep.equal([true, true]);
    isCached = false;
    expect(await waitsFor(0, 10_000, true)).to.equal(true);
  });

  it('returns a file range from exactly `minFileRangeBytes` on, also for a first batch above the limit', async () => {
    const { log } = await logWith([stamped(1, 2)], { tailCacheMemory: new TailCacheMemory(0) });
    for (const maxBytes of [1, BATCH_BYTES]) {
      expect(await log.read(0, { ...ALL, maxBytes, minFileRangeBytes: BATCH_BYTES })).to.have.property('fileRange');
      expect(await log.read(0, { ...ALL, maxBytes, minFileRangeBytes: BATCH_BYTES + 1 })).not.to.have.property('fileRange');
    }
    expect(log.read(0, { ...ALL, maxBytes: BATCH_BYTES, minFileRangeBytes: BATCH_BYTES })).not.to.be.instanceOf(Promise);
  });

  it('reads queued batches from the cache, or from the end of the active segment within 30 seconds of a write', async () => {
    const { log, clock } = await logWith([stamped(1, 2), stamped(3, 4)], {
      tailCacheMemory: new TailCacheMemory(2 * BATCH_BYTES),
    });
    put(log, batch({ timestamp: 5 }));
    expect([1, 2, 3, 5].map((offset) => log.readIncludingQueued(offset, 1000)?.nextOffset)).to.deep.equal([
      undefined,
      undefined,
      5,
      undefined,
    ]);
    await clock.advance(30_000);
    expect(log.readIncludingQueued(3, 1000)).to.equal(undefined);

    const cached = await logWith([stamped(1), stamped(2)]);
    expect(cached.log.readIncludingQueued(0, 1000)?.nextOffset).to.equal(2);
  });

  it('needs no index to continue one of the last 16 reads', async () => {
    const disk = watchDisk();
    const { log } = await logWith([stamped(...Array(18).keys()), []], {
      files: disk.files,
      tailCacheMemory: new TailCacheMemory(0),
    });
    const usesIndex = async (offset: number): Promise<boolean> => {
      await log.read(offset, { ...ALL, maxBytes: 1 });
      return disk.take(/\.index$/).length > 0;
    };
    for (let offset = 16; offset >= 0; offset--) await usesIndex(offset);
    expect([await usesIndex(17), await usesIndex(16)]).to.deep.equal([true, false]);
    await log.close({ isClean: true });
    expect(() => log.read(0, ALL)).to.throw(StorageFailure, 'closed');
    expect(disk.files.openFiles.size).to.equal(0);
  });
});

describe('A search among timestamps', () => {
  for (const timestamp of [0, 50]) {
    it(`finds the first of several records with the timestamp ${timestamp}, also after a truncation`, async () => {
      const { log } = await logWith([stamped(-1, timestamp, timestamp, timestamp), stamped(timestamp)]);
      for (const endOffset of [5, 3]) {
        await log.truncateTo(endOffset);
        expect(await log.offsetForTimestamp(timestamp)).to.include({ offset: 1 });
        expect(await log.offsetOfMaxTimestamp()).to.include({ offset: 1 });
      }
    });
  }

  it('starts again if the segment is deleted during the search for the greatest timestamp', async () => {
    const { log, files } = await logWith([stamped(9), stamped(5)]);
    files.writeFile(segmentPath(0), batch({ timestamp: 8 }));
    const found = log.offsetOfMaxTimestamp();
    log.advanceLogStartOffset(1);
    log.deleteOldSegments();
    files.remove(segmentPath(0, '.log.deleted'));
    expect(await found).to.include({ offset: 1 });
  });

  it('is not disturbed by damage in older segments, older batches or deleted records', async () => {
    const { log, files } = await logWith([stamped(1), stamped(9, 2, 10)]);
    const bytes = files.readFile(segmentPath(1));
    for (const position of [0, BATCH_BYTES]) bytes.fill(0, position + 48, position + BATCH_BYTES);
    files.writeFile(segmentPath(1), bytes);
    files.writeFile(segmentPath(0), Buffer.alloc(BATCH_BYTES));
    log.segmentList()[1]?.indexes.inMemoryIndexes.offsets.truncateTo(0);
    log.advanceLogStartOffset(2);
    expect(await log.offsetForTimestamp(5)).to.include({ offset: 3 });
    expect(await log.offsetOfMaxTimestamp()).to.include({ offset: 3 });
  });

  it('begins at a log start offset inside a batch', async () => {
    const { log } = await logWith([
      [produced({ records: [9, 5, 5].map((timestamp) => record('key', 'value', timestamp)) }), ...stamped(7)],
    ]);
    log.advanceLogStartOffset(2);
    expect(await log.offsetForTimestamp(5)).to.include({ offset: 2 });
    expect(await log.offsetForTimestamp(6)).to.include({ offset: 3 });
  });

  it('skips a batch that compaction has emptied, and finds the first record with the next greatest timestamp', async () => {
    const { log } = await logWith([stamped(3, 5, 5, 4)]);
    const header = { baseOffset: 4, partitionLeaderEpoch: 0, count: 0, lastOffsetDelta: 0, baseTimestamp: -1, maxTimestamp: 9 };
    log.append(assembleBatch(Buffer.alloc(0), header), { leaderEpoch: 0, origin: 'replication' });
    await log.flush();
    expect(await log.offsetForTimestamp(6)).to.equal(undefined);
    expect(await log.offsetOfMaxTimestamp()).to.include({ offset: 1, timestamp: 5 });
  });

  it('skips a batch whose offset belongs to the next segment', async () => {
    const { log, files } = await logWith([stamped(5), stamped(6)]);
    files.writeFile(segmentPath(0), storedAt(1, batch({ timestamp: 5 })));
    expect(await log.offsetForTimestamp(5)).to.include({ offset: 1, timestamp: 6 });
  });
});

describe('An iteration over the batches of a log', () => {
  it('reports a torn batch', async () => {
    const { log, files } = await logWith([stamped(1, 2), stamped(3)]);
    files.writeFile(segmentPath(0), batchesAt(0, 1).subarray(0, -1));
    expect(await baseOffsets(log).catch((error: unknown) => error)).to.be.instanceOf(CorruptBatch);
  });

  it('continues at the new log start if segments are deleted meanwhile', async () => {
    const { log } = await logWith([stamped(1), stamped(2), stamped(3)]);
    const offsets: number[] = [];
    for await (const { baseOffset } of log.readBatches()) {
      offsets.push(baseOffset);
      log.advanceLogStartOffset(2);
      log.deleteOldSegments();
    }
    expect(offsets).to.deep.equal([0, 2]);
  });
});

describe('A read that waits for the disk', () => {
  /** Nothing is in the page cache, and the system cannot load files. `duringWait` runs in each asynchronous operation. */
  async function coldLog(duringWait: (log: Log) => unknown): Promise<Fixture> {
    const files = new FakeFiles();
    const openFile = files.open.bind(files);
    files.open = (path, mode) => {
      const file = openFile(path, mode);
      const wait = async <T>(result: T): Promise<T> => {
        await turn();
        await duringWait(fixture.log);
        return result;
      };
      return {
        ...file,
        isInMemory: () => false,
        cacheLater: () => wait(false),
        readLater: (target, position) => wait(file.read(target, position)),
      };
    };
    const fixture = await logWith([stamped(1, 2, 3), stamped(4)], { files, tailCacheMemory: new TailCacheMemory(0) });
    return fixture;
  }

  const RANGE = { ...ALL, readBound: 'highWatermark', minFileRangeBytes: 1 } as const;

  for (const [index, what] of ['index', 'first header', 'range', 'headers', 'last header', 'scan'].entries()) {
    it(`for the ${what} returns no records that are truncated meanwhile`, async () => {
      let waits = 0;
      const { log } = await coldLog((waiting) => waits++ === index && waiting.truncateTo(1));
      log.setHighWatermark(2);
      expect(await log.read(0, RANGE)).to.include({ nextOffset: 1, sizeInBytes: BATCH_BYTES });
    });

    if (what === 'scan') continue;
    it(`for the ${what} fails without opening a file if the log is closed meanwhile`, async () => {
      let waits = 0;
      const { log, files } = await coldLog((waiting) => waits++ === index && waiting.close({ isClean: false }));
      expect(await Promise.resolve(log.read(0, RANGE)).catch(String)).to.include('closed');
      expect(files.openFiles.size).to.equal(0);
    });
  }

  it('returns no uncommitted records that replace truncated ones meanwhile', async () => {
    let waits = 0;
    const { log } = await coldLog(async (waiting) => {
      if (waits++ > 0) return;
      await waiting.truncateTo(1);
      put(waiting, batch({ timestamp: 2 }));
      await turn();
    });
    expect(await log.read(0, RANGE)).to.include({ nextOffset: 1, sizeInBytes: BATCH_BYTES });
  });

  it('is out of range if the log is truncated below its offset meanwhile', async () => {
    const { log } = await coldLog((waiting) => waiting.truncateTo(1));
    await assert.rejects(async () => log.read(2, ALL), OffsetOutOfRange);
  });

  it('finds nothing if the log is truncated at its offset meanwhile', async () => {
    const { log } = await coldLog((waiting) => waiting.truncateTo(2));
    expect(await log.read(2, ALL)).to.include({ nextOffset: 2, sizeInBytes: 0 });
  });
});

describe('A read of a rolled segment', () => {
  it('returns no unchecked range with a misplaced batch', async () => {
    const { log, files } = await logWith([stamped(1, 2, 3), stamped(4)]);
    await log.close({ isClean: true });
    files.writeFile(segmentPath(0), batchesAt(0, 0, 2));
    const reopened = (await openLog({}, { files, cleanShutdown: true })).log;
    expect(await reopened.read(0, { ...ALL, minFileRangeBytes: 1 })).to.include({ sizeInBytes: BATCH_BYTES });
  });

  it('returns a checked range at once, and takes the log offline only for a failure of the disk', async () => {
    const { log, files } = await logWith([stamped(1), stamped(2)], { tailCacheMemory: new TailCacheMemory(0) });
    expect(log.read(0, { ...ALL, minFileRangeBytes: 1 })).to.have.property('fileRange');
    files.writeFile(segmentPath(0), Buffer.alloc(BATCH_BYTES));
    expect(() => log.read(0, ALL)).to.throw(CorruptBatch);
    expect(log.failure).to.equal(undefined);
    files.failAfter(1, 'EIO');
    expect(() => log.read(0, ALL)).to.throw(StorageFailure);
    expect(log.failure?.code).to.equal('EIO');
  });

  it('finds aborted transactions whose markers are in a later segment, and no committed ones', async () => {
    const { log } = await logWith([
      [1, 2].map((producerId) => batch({ producerId, producerEpoch: 0, baseSequence: 0, transactional: true })),
      [],
    ]);
    for (const bytes of [marker(1, 0, 'commit'), marker(2, 0, 'abort')])
      log.append(bytes, { leaderEpoch: 0, origin: 'coordinator' });
    await log.flush();
    log.setHighWatermark(4);
    expect((await log.read(0, { ...ALL, readBound: 'lastStable' })).abortedTransactions).to.deep.equal([
      { producerId: 2, firstOffset: 1 },
    ]);
  });
});
