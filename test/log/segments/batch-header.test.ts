import { expect } from 'chai';
import {
  readBatchSize,
  findEndOfCompleteBatches,
  readLastOffset,
  readMaxTimestamp,
  findPositionOfOffset,
} from '../../../src/log/segments/batch-header.ts';
import { legacyBatch } from '../../support/legacy-batch.ts';
import { batch, BATCH_BYTES, batchesAt, shortestAt, storedAt } from '../log-fixture.ts';

describe('The header of a batch', () => {
  it('has a smallest length that depends on the magic', () => {
    const sizeWith = (bytes: Buffer, length: number): number => readBatchSize(bytes.fill(length, 11, 12), 0);
    expect([13, 14].map((length) => sizeWith(shortestAt(0), length))).to.deep.equal([-1, 26]);
    expect([48, 49].map((length) => sizeWith(batch(), length))).to.deep.equal([-1, 61]);
  });

  it('has the last offset and the greatest timestamp in each format', () => {
    const formats = [shortestAt(7).fill(0, 18), legacyBatch([7], 'none', 500n), storedAt(7, batch({ count: 2, timestamp: 600 }))];
    expect(formats.map((bytes) => readLastOffset(bytes, 0))).to.deep.equal([7, 7, 8]);
    expect(formats.map((bytes) => readMaxTimestamp(bytes, 0))).to.deep.equal([-1, 500, 601]);
  });

  it('leads to the end of the complete batches', () => {
    const bytes = Buffer.concat([shortestAt(0), batchesAt(1), Buffer.alloc(30)]);
    const end = 26 + BATCH_BYTES;
    expect([25, 26, end - 1, end, end + 30].map((to) => findEndOfCompleteBatches(bytes, 0, to))).to.deep.equal([
      0,
      26,
      26,
      end,
      end,
    ]);
    expect([0, 1, 2].map((offset) => findPositionOfOffset(bytes, 0, end, offset))).to.deep.equal([0, 26, end]);
  });
});
