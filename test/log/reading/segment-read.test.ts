import { expect } from 'chai';
import { BATCH_OVERHEAD } from '../../../src/log/segments/batch-header.ts';
import { scanBatchRange } from '../../../src/log/reading/range-scan.ts';
import { readSegmentSync, computeReadSize, type SegmentReadRequest } from '../../../src/log/reading/segment-read.ts';
import type { Segment } from '../../../src/log/segments/segment.ts';
import type { OpenFile } from '../../../src/world/files.ts';
import { batch, BATCH_BYTES, batchesAt, fileWith, segmentWith, shortestAt, storedAt } from '../log-fixture.ts';

const wantedOf = (segment: Segment, limits: Partial<SegmentReadRequest> = {}): SegmentReadRequest => ({
  segment,
  position: 0,
  offset: 0,
  maxBytes: 20_000,
  minOneBatch: true,
  allowsPartialLastBatch: false,
  minFileRangeBytes: 20_000,
  upperBoundOffset: 9,
  availableBytes: segment.size,
  ...limits,
});

describe('A read and a scan of a segment', () => {
  const INVALID = storedAt(5).fill(0, 8, 12);
  const LARGE = storedAt(0, batch({ size: 9000 }));
  const cases: readonly (readonly [string, readonly Buffer[], Partial<SegmentReadRequest>, number])[] = [
    ['return a batch of the shortest size', [shortestAt(0)], {}, 26],
    ['return the shortest batch after a large one', [LARGE, shortestAt(1)], {}, LARGE.length + 26],
    ['return a last batch above the limit', [batchesAt(0)], { maxBytes: 1 }, BATCH_BYTES],
    ['end before a header that the limit cuts', [batchesAt(0, 1, 2)], { maxBytes: 2 * BATCH_BYTES + 5 }, 2 * BATCH_BYTES],
    ['end before a repeated offset', [batchesAt(0, 0, 1)], {}, BATCH_BYTES],
    ['end before a lower offset', [batchesAt(0, 2, 1)], {}, 2 * BATCH_BYTES],
    ['end before an offset above the bound', [batchesAt(0, 10)], {}, BATCH_BYTES],
    ['end before an invalid length', [batchesAt(0), INVALID], {}, BATCH_BYTES],
    ['end where the file is shorter than expected', [batchesAt(0), Buffer.alloc(5)], { availableBytes: 1000 }, BATCH_BYTES],
    ['return nothing from an emptied file', [], { availableBytes: 1000 }, 0],
    ['return nothing for an invalid length', [INVALID], {}, 0],
    ['return nothing of a batch that is not completely written', [batchesAt(0)], { availableBytes: BATCH_BYTES - 1 }, 0],
    ['return nothing of a file that ends inside the header', [batchesAt(0).subarray(0, 30)], { availableBytes: BATCH_BYTES }, 0],
    ['return nothing at the bound', [batchesAt(9)], {}, 0],
  ];
  it('scan only the headers of large batches in the page cache, and everything else asynchronously', async () => {
    for (const [size, isCached, expected] of [
      [9000, true, 'header header'],
      [9000, false, 'later'],
      [10, true, 'header later'],
    ] as const) {
      const segment = segmentWith(Buffer.concat([0, 1].map((offset) => storedAt(offset, batch({ size })))));
      const file = segment.handles.getFile(segment.path);
      const reads: string[] = [];
      const watched: OpenFile = {
        ...file,
        read(target, position) {
          reads.push(target.length === BATCH_OVERHEAD ? 'header' : 'records');
          return file.read(target, position);
        },
        readLater(target, position) {
          reads.push('later');
          return file.readLater(target, position);
        },
      };
      await scanBatchRange(watched, wantedOf(segment), segment.size, isCached);
      expect(reads.join(' ')).to.equal(expected);
    }
  });

  it('scan a first batch above the largest read if the reader allows its size', async () => {
    const wanted = wantedOf(segmentWith(LARGE), { maxBytes: LARGE.length, minOneBatch: false });
    expect(await scanBatchRange(fileWith(LARGE), wanted, 100, false)).to.include({ sizeInBytes: LARGE.length });
  });

  for (const [what, chunks, limits, sizeInBytes] of cases) {
    it(what, async () => {
      const segment = segmentWith(Buffer.concat(chunks));
      const wanted = wantedOf(segment, limits);
      const read = readSegmentSync(wanted, () => undefined);
      expect([read.sizeInBytes, read.chunks.length]).to.deep.equal([sizeInBytes, Math.sign(sizeInBytes)]);

      for (const isCached of [false, true]) {
        const scanned = await scanBatchRange(fileWith(...chunks), wanted, computeReadSize(wanted), isCached);
        if (sizeInBytes === 0) expect(scanned).to.equal(undefined);
        else expect(scanned).to.include({ sizeInBytes, baseOffset: 0, nextOffset: read.nextOffset });
      }
    });
  }
});
