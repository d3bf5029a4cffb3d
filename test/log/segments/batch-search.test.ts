/** Tests the search for batches by their headers, with damaged indexes and headers. */
import { expect } from 'chai';
import {
  findSegmentFileEnd,
  findEndOfAscendingBatches,
  findEndOfCompleteBatchesInFile,
  findBatchPosition,
  canSegmentHoldOffset,
  isBatchInOffsetRange,
  isValidIndexEntry,
  assertEndOfFileOrTornBatch,
} from '../../../src/log/segments/batch-search.ts';
import { CorruptBatch } from '../../../src/log/segments/corrupt-batch.ts';
import { writeInt64 } from '../../../src/wire/int64.ts';
import { RecordBatch } from '../../../src/wire/record-batch.ts';
import { FakeFiles } from '../../sim/fake-files.ts';
import {
  batch,
  BATCH_BYTES,
  batchesAt,
  DIRECTORY,
  fileWith,
  offsetsIn,
  openLog,
  put,
  shortestAt,
  storedAt,
} from '../log-fixture.ts';

const CONFIG = { indexIntervalBytes: 1 };
const SEGMENT = `${DIRECTORY}/00000000000000000000`;
const COUNT = 8;

/**
 * The files of a log after a clean shutdown. The first segment has eight batches of two records, each with an index entry. A
 * second segment follows.
 */
async function stopped(): Promise<FakeFiles> {
  const { log, files } = await openLog(CONFIG);
  for (let i = 0; i < COUNT; i++) put(log, batch({ count: 2, timestamp: 1000 + i }));
  log.roll();
  put(log, batch({ timestamp: 2000 }));
  await log.close({ isClean: true });
  return files;
}

function fileOf(bytes: Buffer) {
  const files = new FakeFiles();
  files.makeDirectory('/d');
  files.writeFile('/d/f', bytes);
  return files.open('/d/f', 'read');
}

describe('The search for batches', () => {
  it('finds every batch, even if any byte of an index is corrupt', async () => {
    const original = await stopped();
    const size = original.stat(`${SEGMENT}.index`)?.size ?? 0;
    expect(size).to.equal(8 * (COUNT - 1));
    for (let at = 0; at < size; at++) {
      for (const mask of [0x01, 0x10, 0x80]) {
        const files = original.copy();
        const bytes = files.readFile(`${SEGMENT}.index`);
        bytes[at] = (bytes[at] ?? 0) ^ mask;
        files.writeFile(`${SEGMENT}.index`, bytes);
        const { log } = await openLog(CONFIG, { files, cleanShutdown: true });
        expect(log.logEndOffset).to.equal(2 * COUNT + 1);
        for (let i = 0; i < COUNT; i++) {
          const { records } = await log.read(2 * i + 1, { maxBytes: 1, minOneBatch: true, readBound: 'logEnd' });
          expect(offsetsIn(records), `offset ${2 * i + 1} with byte ${at} changed by ${mask}`).to.deep.equal([2 * i]);
        }
        await log.close({ isClean: false });
      }
    }
  });

  it('skips a batch with an impossible base offset, and throws an error if its offsets are requested', async () => {
    const bytes = (await stopped()).readFile(`${SEGMENT}.log`);
    const size = new RecordBatch(bytes).sizeInBytes;
    for (const baseOffset of [100, 1, -5]) {
      const damaged = Buffer.from(bytes);
      writeInt64(damaged, baseOffset, 3 * size);
      const file = fileOf(damaged);
      const find = (offset: number): number => findBatchPosition(file, 0, damaged.length, offset, 2 * COUNT);
      expect([find(0), find(5), find(8), find(15)]).to.deep.equal([0, 2 * size, 4 * size, 7 * size]);
      expect(() => find(6)).to.throw(CorruptBatch, `at position ${3 * size}: its offsets`);
    }
  });

  it('stops at a torn batch, and throws an error at an invalid length', async () => {
    const bytes = (await stopped()).readFile(`${SEGMENT}.log`);
    const size = new RecordBatch(bytes).sizeInBytes;
    const cut = bytes.subarray(0, 3 * size - 1);
    expect(findBatchPosition(fileOf(cut), 0, cut.length, 4, 2 * COUNT)).to.equal(cut.length);
    bytes.writeInt32BE(-1, 2 * size + 8);
    expect(findBatchPosition(fileOf(bytes), 0, bytes.length, 3, 2 * COUNT)).to.equal(size);
    expect(() => findBatchPosition(fileOf(bytes), 0, bytes.length, 4, 2 * COUNT)).to.throw(CorruptBatch, 'its length is invalid');
  });

  it('uses an index entry only if it points to a batch that begins at or below its offset', async () => {
    const bytes = (await stopped()).readFile(`${SEGMENT}.log`);
    const size = new RecordBatch(bytes).sizeInBytes;
    const leads = (offset: number, position: number): boolean =>
      isValidIndexEntry(fileOf(bytes), { offset, position }, 0, bytes.length);
    expect([
      leads(3, size),
      leads(7, size),
      leads(1, size),
      leads(3, size + 1),
      leads(3, -8),
      leads(3, bytes.length),
    ]).to.deep.equal([true, true, false, false, false, false]);
  });
});

describe('The ends of batches in a file', () => {
  const TORN = batchesAt(9).subarray(0, -1);
  const ZEROS = Buffer.alloc(26);

  it('include a last batch of the shortest size', () => {
    const bytes = Buffer.concat([shortestAt(0), shortestAt(1)]);
    const file = fileWith(bytes);
    expect([
      findEndOfCompleteBatchesInFile(file, 0, 52),
      findEndOfAscendingBatches(bytes, 2),
      findSegmentFileEnd(file, 0, 52, 0).position,
    ]).to.deep.equal([52, 52, 52]);
    expect(isValidIndexEntry(file, { offset: 1, position: 26 }, 1, 52)).to.equal(true);
  });

  it('stop where a file is shorter than expected', () => {
    const file = fileWith(batchesAt(0, 1).subarray(0, BATCH_BYTES + 25));
    expect([findEndOfCompleteBatchesInFile(file, 0, 1000), findSegmentFileEnd(file, 0, 1000, 0).position]).to.deep.equal([
      BATCH_BYTES,
      BATCH_BYTES,
    ]);
    expect(isValidIndexEntry(file, { offset: 1, position: BATCH_BYTES }, 0, 1000)).to.equal(false);
    expect(() => assertEndOfFileOrTornBatch(file, BATCH_BYTES, 1000)).not.to.throw();
  });

  it('stop before torn, invalid and repeated batches', () => {
    for (const rest of [TORN, storedAt(9).fill(0, 8, 12), batchesAt(0)]) {
      const bytes = Buffer.concat([batchesAt(0), rest]);
      expect(findEndOfAscendingBatches(bytes, 100)).to.equal(BATCH_BYTES);
      expect(findSegmentFileEnd(fileWith(bytes), 0, bytes.length, 0)).to.deep.equal({ nextOffset: 1, position: BATCH_BYTES });
    }
  });

  it('may be followed by a torn batch, but by nothing else', () => {
    expect(() => assertEndOfFileOrTornBatch(fileWith(TORN), 0, TORN.length)).not.to.throw();
    expect(() => assertEndOfFileOrTornBatch(fileWith(ZEROS), 0, 25)).not.to.throw();
    for (const bytes of [ZEROS, shortestAt(0)])
      expect(() => assertEndOfFileOrTornBatch(fileWith(bytes), 0, 26)).to.throw(CorruptBatch);
  });

  for (const [offsets, firstIndex, nextOffset, count] of [
    [[10, 11, 11], 0, 12, 2],
    [[10, 50, 11], 0, 12, 3],
    [[10, 50, 10], 0, 51, 2],
    [[10, 50, 12, 11], 0, 12, 4],
    [[50, 10], 0, 11, 2],
    [[10, 50, 12], 0, 13, 3],
    [[10, 50, 11], 1, 51, 2],
    [[10, 11, 50, 12], 1, 13, 4],
    [[10, 2 ** 31 + 9], 0, 2 ** 31 + 10, 2],
    [[10, 2 ** 31 + 10], 0, 11, 1],
  ] as const) {
    it(`give the next offset ${nextOffset} for the offsets ${offsets.join()}, read from batch ${firstIndex}`, () => {
      const file = fileWith(batchesAt(...offsets));
      expect(findSegmentFileEnd(file, firstIndex * BATCH_BYTES, file.size(), 10)).to.deep.equal({
        nextOffset,
        position: count * BATCH_BYTES,
      });
    });
  }

  it('exclude the base offset of the next segment', () => {
    const file = fileWith(batchesAt(5));
    expect([4, 5, 6].filter((offset) => isBatchInOffsetRange(file, 0, BATCH_BYTES, offset, 9))).to.deep.equal([4, 5]);
    expect([4, 5, 6].filter((below) => isBatchInOffsetRange(file, 0, BATCH_BYTES, 0, below))).to.deep.equal([6]);
    expect(() => findBatchPosition(file, 0, BATCH_BYTES, 4, 5)).to.throw(CorruptBatch);
    expect(findBatchPosition(file, 0, BATCH_BYTES, 5, 5)).to.equal(BATCH_BYTES);
  });

  it('are found inside the batch after a misplaced one, and after a repeated one', () => {
    const find = (bytes: Buffer, offset: number): number =>
      findBatchPosition(fileWith(bytes), 0, bytes.length, offset, 10) / BATCH_BYTES;
    expect(find(Buffer.concat([batchesAt(50), storedAt(2, batch({ count: 2 }))]), 3)).to.equal(1);
    expect([find(batchesAt(1, 1, 5), 3), find(batchesAt(50), 11)]).to.deep.equal([2, 1]);
    expect([9, 10].map((offset) => canSegmentHoldOffset(10, offset))).to.deep.equal([false, true]);
  });

  it('are not taken from an index entry for a torn batch, an unknown magic or an earlier segment', () => {
    const leadsTo = (bytes: Buffer): boolean =>
      isValidIndexEntry(fileWith(ZEROS, bytes), { offset: 9, position: 26 }, 5, 26 + bytes.length);
    const invalid = [TORN, storedAt(4), storedAt(9).fill(0, 8, 12), storedAt(9).fill(3, 16, 17), storedAt(9).fill(0xff, 16, 17)];
    expect(invalid.filter(leadsTo)).to.deep.equal([]);
    expect([storedAt(5), storedAt(9)].map(leadsTo)).to.deep.equal([true, true]);
  });
});
