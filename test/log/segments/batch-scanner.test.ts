import { expect } from 'chai';
import { type BatchChunk, scanBatchChunks, scanBatchChunksSync } from '../../../src/log/segments/batch-scanner.ts';
import { batch, BATCH_BYTES, batchesAt, fileWith, segmentWith, shortestAt, storedAt } from '../log-fixture.ts';

const offsetsOf = ({ batches }: BatchChunk): number[] => batches.map(({ baseOffset }) => baseOffset);

describe('A scan of batches', () => {
  for (const [what, chunks, missingBytes, expected] of [
    ['returns a batch of the shortest size', [shortestAt(3)], 0, [3]],
    ['returns batches of different sizes', [shortestAt(0), batchesAt(1, 2), shortestAt(3)], 0, [0, 1, 2, 3]],
    ['stops at a torn batch', [batchesAt(0, 1).subarray(0, -1)], 0, [0]],
    ['stops at an invalid length', [batchesAt(0), Buffer.alloc(30), batchesAt(1)], 0, [0]],
    ['stops at a negative magic', [batchesAt(0).fill(0xff, 16, 17), batchesAt(1)], 0, []],
    ['stops where the file is shorter than expected', [batchesAt(0, 1).subarray(0, -1)], 1, [0]],
  ] as const) {
    it(what, async () => {
      const bytes = Buffer.concat(chunks);
      const size = bytes.length + missingBytes;
      const runs: number[][] = [];
      for await (const run of scanBatchChunks(segmentWith(bytes), 0, size)) runs.push(offsetsOf(run));
      expect(runs.flat()).to.deep.equal(expected);
      expect(runs).not.to.deep.include([]);

      for (const readBytes of [1, 25, 26, BATCH_BYTES, BATCH_BYTES + 30, 1000]) {
        const found = Array.from(scanBatchChunksSync(fileWith(bytes), 0, size, readBytes), offsetsOf);
        expect(found.flat(), `${readBytes} bytes at once`).to.deep.equal(expected);
        expect(found).not.to.deep.include([]);
      }
    });
  }

  it('continues after a read that ends inside a batch or at its end', async () => {
    const segment = segmentWith(Buffer.concat([batchesAt(0), storedAt(1, batch({ size: 1024 * 1024 })), batchesAt(2)]));
    const runs: number[][] = [];
    for await (const run of scanBatchChunks(segment, 0, segment.size)) runs.push(offsetsOf(run));
    expect(runs).to.deep.equal([[0], [1], [2]]);
  });
});
