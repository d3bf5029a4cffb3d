import assert from 'node:assert/strict';
import { findAbortedBatches, parseLogBatches, sliceAcquiredBatches } from '../../../src/partition/share/log-batches.ts';
import { writeControlRecord } from '../../../src/wire/control-record.ts';
import { buildBatch } from '../../../src/wire/record-batch-builder.ts';
import { parseBatches } from '../../../src/wire/record-batch.ts';
import { batchAt } from '../replica-fixture.ts';
import { parseRange } from './in-flight-fixture.ts';

describe('The batches of a share fetch', () => {
  const chunks = [
    [0, 2, 4],
    [6, 8],
  ].map((offsets) => Buffer.concat(offsets.map((offset) => batchAt(offset, 0, 2))));

  function deliver(ranges: readonly string[]): readonly Buffer[] {
    const acquired = ranges.map((range) => ({ ...parseRange(range), deliveryCount: 1 }));
    return sliceAcquiredBatches(parseLogBatches({ records: chunks, sizeInBytes: 0, nextOffset: 10 }), acquired);
  }

  for (const [ranges, baseOffsets] of [
    [[], []],
    [['0-1'], [[0]]],
    [['1-2'], [[0, 2]]],
    [['2-3'], [[2]]],
    [
      ['3', '6'],
      [[2, 4], [6]],
    ],
    [['8-9'], [[8]]],
  ] as const) {
    it(`span the acquired records [${ranges.join()}]`, () => {
      assert.deepEqual(
        deliver(ranges).map((chunk) => parseBatches(chunk).map(({ baseOffset }) => baseOffset)),
        baseOffsets,
      );
    });
  }

  it('are not copied if a whole chunk is delivered', () => {
    assert.equal(deliver(['6-9'])[0], chunks[1]);
  });

  it("are aborted from a transaction's first offset up to its marker", () => {
    const log = [
      [0, 'data'],
      [0, 'Commit'],
      [0, 'data'],
      [1, 'data'],
      [-1, 'plain'],
      [0, 'plain'],
      [1, 'Commit'],
      [0, 'data'],
      [0, 'Abort'],
      [0, 'data'],
      [1, 'data'],
    ] as const;
    const batches = log.map(([producerId, kind], baseOffset) => {
      const control = kind === 'Commit' || kind === 'Abort';
      const record = control ? writeControlRecord({ kind, value: { coordinatorEpoch: 0 } }) : { key: null, value: null };
      const records = [{ ...record, timestamp: 1 }];
      return buildBatch({
        baseOffset,
        partitionLeaderEpoch: 0,
        producerId,
        producerEpoch: 0,
        baseSequence: 0,
        control,
        transactional: kind !== 'plain',
        records,
      });
    });
    const abortedTransactions = [
      { producerId: 1, firstOffset: 10 },
      { producerId: 0, firstOffset: 2 },
    ];
    const read = { records: Buffer.concat(batches), sizeInBytes: 0, nextOffset: 11, abortedTransactions };
    assert.deepEqual(
      findAbortedBatches(parseLogBatches(read), read).map(({ baseOffset }) => baseOffset),
      [2, 7, 10],
    );
    assert.deepEqual(
      findAbortedBatches(parseLogBatches(read).slice(3), read).map(({ baseOffset }) => baseOffset),
      [7, 10],
    );
  });
});
