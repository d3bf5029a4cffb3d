import { expect } from 'chai';
import { BatchBaseOffsetChecker } from '../../../src/log/lifecycle/batch-placement.ts';
import { RecordBatch } from '../../../src/wire/record-batch.ts';
import { legacyBatch } from '../../support/legacy-batch.ts';
import { batch, storedAt } from '../log-fixture.ts';

/** Places batches of two records in a segment at offset 10. Returns what happens to them, and how many stay in the file. */
function place(baseOffsets: readonly number[], nextSegmentOffset: number): [string, number] {
  const events: string[] = [];
  const placement = new BatchBaseOffsetChecker(10, nextSegmentOffset, {
    onValidBatch: ({ baseOffset }) => void events.push(String(baseOffset)),
    onRepairedBatch: () => void events.push('repaired'),
    onMisplacedBatch: ({ baseOffset }) => void events.push(`(${baseOffset})`),
  });
  const size = batch({ count: 2 }).length;
  for (const [index, offset] of baseOffsets.entries())
    placement.add(new RecordBatch(storedAt(offset, batch({ count: 2 }))), index * size);
  const kept = placement.finish() / size;
  return [events.join(' '), kept];
}

describe('The placement of recovered batches', () => {
  const LAST = Number.POSITIVE_INFINITY;
  for (const [what, baseOffsets, nextSegmentOffset, events, kept] of [
    ['keeps gaps', [10, 14, 20], 22, '10 14 20', 3],
    ['truncates lower offsets at the end of the log', [10, 12, 12], LAST, '10 12', 2],
    ['truncates offsets beyond the range of the last segment', [10, 2 ** 32], LAST, '10', 1],
    ['applies a batch that reaches into the next segment at the free offsets', [10, 13], 14, '10 (12)', 2],
    ['applies no batch that exceeds the free offsets', [10, 3, 13], LAST, '10 13', 3],
    ['applies a batch far beyond the next segment at the free offsets', [10, 90], 14, '10 (12)', 2],
    ['applies no batch without any free offset', [10, 3, 12], LAST, '10 12', 3],
    ['trusts the first of two equal batches without a gap', [10, 11, 11], LAST, '10 11', 2],
    ['distrusts the first of two equal batches after a gap', [10, 14, 14], LAST, '10 (12) 14', 3],
    ['repairs an erased offset that fills the gap', [10, 0, 14], LAST, '10 repaired 12 14', 3],
    ['repairs an erased offset at the end of a rolled segment', [10, 0], 14, '10 repaired 12', 2],
    ['repairs no offset in a larger gap', [10, 0, 15], LAST, '10 (12) 15', 3],
    ['repairs no negative offset', [10, -5, 14], LAST, '10 (12) 14', 3],
    ['keeps the order of the file after a gap', [14, 3, 18], LAST, '14 (16) 18', 3],
  ] as const) {
    it(what, () => {
      expect(place(baseOffsets, nextSegmentOffset)).to.deep.equal([events, kept]);
    });
  }

  it('neither repairs nor applies a misplaced message of magic 1', () => {
    const fail = (): never => expect.fail('the message is placed');
    const placement = new BatchBaseOffsetChecker(10, 11, { onValidBatch: fail, onRepairedBatch: fail, onMisplacedBatch: fail });
    const bytes = legacyBatch([0]);
    placement.add(new RecordBatch(bytes), 0);
    expect(placement.finish()).to.equal(bytes.length);
  });
});
