import { expect } from 'chai';
import type { LogReadResult } from '../../../src/log/log-contract.ts';
import type { Log } from '../../../src/log/log.ts';
import { TailCacheMemory } from '../../../src/log/reading/tail-cache.ts';
import { StorageFailure } from '../../../src/world/files.ts';
import { contentOf } from '../../support/chunks.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { batch, bytesOf, DIRECTORY, type Fixture, openLog, put, turn } from '../log-fixture.ts';

const MIB = 1 << 20;
const SEEDS = process.env['SEED'] === undefined ? Array.from({ length: 60 }, (_, i) => i + 1) : [Number(process.env['SEED'])];

/** A log with an empty cache. All its records are written and below the high watermark. */
async function filledLog(sizes: readonly number[], config = {}): Promise<Fixture> {
  const fixture = await openLog(config, { tailCacheMemory: new TailCacheMemory(0) });
  for (const size of sizes) {
    put(fixture.log, batch({ size }));
    await turn();
  }
  fixture.log.setHighWatermark(fixture.log.logEndOffset);
  return fixture;
}

const read = async (log: Log, offset: number, maxBytes = MIB, minFileRangeBytes = 1, cutsLast = false): Promise<LogReadResult> =>
  log.read(offset, {
    maxBytes,
    minOneBatch: true,
    readBound: 'highWatermark',
    minFileRangeBytes: minFileRangeBytes,
    allowsPartialLastBatch: cutsLast,
  });

describe('Log: reading file ranges', () => {
  it('returns a file range with the same bytes as a normal read, for random sizes and limits', async () => {
    let unread = 0;
    for (const seed of SEEDS) {
      const random = new SeededRandom(seed);
      const sizes = Array.from({ length: 60 }, () => random.below([20, 300, 3000][random.below(3)] as number));
      const indexIntervalBytes = [1, 500, 4096][random.below(3)] as number;
      const { log } = await filledLog(sizes, { segmentBytes: 5000 + random.below(40_000), indexIntervalBytes });
      for (let i = 0; i < 60; i++) {
        const offset = random.below(sizes.length);
        const maxBytes = 1 + random.below(20_000);
        const seen = await read(log, offset, maxBytes, Number.POSITIVE_INFINITY);
        const found = await read(log, offset, maxBytes);
        const bytes = found.fileRange === undefined ? bytesOf(found.records) : contentOf(found.fileRange);
        const where = `seed ${seed}, offset ${offset}, at most ${maxBytes} bytes`;
        expect(bytes.equals(bytesOf(seen.records)), where).to.equal(true);
        expect([found.sizeInBytes, found.nextOffset], where).to.deep.equal([seen.sizeInBytes, seen.nextOffset]);
        if (found.fileRange !== undefined) unread++;
      }
    }
    expect(unread).to.be.greaterThan(SEEDS.length * 10);
  });

  it('reads the bytes into memory if there are fewer than `minFileRangeBytes`', async () => {
    const { log } = await filledLog([100, 100, 100]);
    expect((await read(log, 0)).fileRange?.length).to.equal(log.sizeInBytes);
    expect(await read(log, 0, MIB, log.sizeInBytes + 1)).not.to.have.property('fileRange');
  });

  it('ends at the bound, with a complete batch', async () => {
    const { log } = await filledLog([100, 100, 100]);
    const size = log.sizeInBytes;
    put(log, batch({ size: 100 }));
    await turn();
    const { fileRange, nextOffset } = await read(log, 0);
    expect([fileRange?.length, nextOffset]).to.deep.equal([size, 3]);
  });

  it('scans batches that an earlier process has written, and returns only their file range', async () => {
    const sizes = [100, 700_000, 100, 300_000, 20, 20];
    const { files, clock, log } = await filledLog(sizes);
    await log.close({ isClean: true });
    const limits = [1, 500, 800_000, MIB + 50_000, 2 * MIB].flatMap((maxBytes) => [
      [maxBytes, false] as const,
      [maxBytes, true] as const,
    ]);
    for (const [maxBytes, cutsLast] of limits) {
      for (let offset = 0; offset < sizes.length; offset++) {
        const { log: reopened } = await openLog({}, { files, clock, cleanShutdown: true });
        reopened.setHighWatermark(sizes.length - 1);
        const seen = await read(reopened, offset, maxBytes, Number.POSITIVE_INFINITY, cutsLast);
        const again = await openLog({}, { files, clock, cleanShutdown: true });
        again.log.setHighWatermark(sizes.length - 1);
        const { fileRange, nextOffset } = await read(again.log, offset, maxBytes, 1, cutsLast);
        const where = `offset ${offset}, at most ${maxBytes} bytes, cut: ${cutsLast}`;
        expect(nextOffset, where).to.equal(seen.nextOffset);
        if (seen.sizeInBytes === 0) continue;
        if (fileRange === undefined) throw new Error(`${where}: the records were kept`);
        expect(contentOf(fileRange).equals(bytesOf(seen.records)), where).to.equal(true);
      }
    }
  });

  it('returns the range of batches that were appended after a truncation', async () => {
    const { log } = await filledLog([100, 100, 100]);
    await log.truncateTo(1);
    put(log, batch({ size: 700 }));
    await turn();
    log.setHighWatermark(2);
    const { fileRange, nextOffset } = await read(log, 0);
    expect([fileRange?.length, nextOffset]).to.deep.equal([log.sizeInBytes, 2]);
  });

  it('can open the file of a deleted segment until file.delete.delay.ms has passed, but no file of a closed log', async () => {
    const { files, clock, log } = await filledLog([3000, 3000, 3000], { segmentBytes: 3500, fileDeleteDelayMs: 50 });
    const first = (await read(log, 0)).fileRange;
    const second = (await read(log, 1)).fileRange;
    if (first === undefined || second === undefined) throw new Error('the records were looked at');
    const before = contentOf(first);
    log.advanceLogStartOffset(1);
    expect(log.deleteOldSegments()).to.equal(1);
    expect(contentOf(first).equals(before)).to.equal(true);
    await clock.advance(51);
    expect(() => first.hold()).to.throw(StorageFailure, `${DIRECTORY}/00000000000000000000.log`);
    const { file, giveBack } = second.hold();
    await log.close({ isClean: false });
    expect([...files.openFiles]).to.include(file);
    expect(() => second.hold()).to.throw(StorageFailure);
    giveBack();
    expect([...files.openFiles]).to.have.length(0);
  });
});
