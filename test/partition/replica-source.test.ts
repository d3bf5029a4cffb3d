/** Expected offsets follow KIP-101 and KIP-279. Each log is a list of the leader epochs of its records. */
import assert from 'node:assert/strict';
import { isFirstBatchBelowOffset, truncateReplicaToMatchSourceLog } from '../../src/partition/replica-source.ts';
import { batchAt, ReplicaFixture } from './replica-fixture.ts';

describe('A copy of a log', () => {
  for (const [copied, epochs, logStartOffset, range] of [
    [[0], [0, 0], 0, [0, 1]],
    [[0, 0, 0], [0, 0, 1], 0, [0, 2]],
    [[0, 1, 1], [0, 0, 2], 0, [0, 1]],
    [[0, 1, 3], [0, 2, 2, 4], 0, [0, 1]],
    [[0, 0, 3], [0, 1, 1, 4], 0, [0, 1]],
    [[0, 0, 3], [0, 0], 0, [0, 2]],
    [[0, 0], [0, 0, 0], 2, [0, 2]],
    [[0], [0, 0, 0], 2, [2, 2]],
  ] as const) {
    it(`with ${copied.join()} keeps ${range.join(' to ')} if its source has ${epochs.join()} from offset ${logStartOffset} on`, async () => {
      const fixture = new ReplicaFixture();
      const copy = await fixture.createLog({ epochs: copied });
      await truncateReplicaToMatchSourceLog(copy, await fixture.createLog({ epochs, logStartOffset }));
      assert.deepEqual([copy.logStartOffset, copy.logEndOffset], range);
    });
  }

  it('notices a first batch that begins below its end', () => {
    assert.deepEqual(
      [[], [batchAt(1)], [batchAt(2)], [batchAt(3)]].map((chunks) => isFirstBatchBelowOffset(chunks, 2)),
      [false, true, false, false],
    );
  });
});
