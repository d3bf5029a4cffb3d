import { expect } from 'chai';
import { contentOf } from '../../support/chunks.ts';
import { batch, BATCH_BYTES, batchesAt, marker, openLog, put, turn } from '../log-fixture.ts';

describe('The truncation of a log', () => {
  for (const [offset, segments, endOffset, epochs] of [
    [9, [9], 9, []],
    [10, [10], 10, []],
    [11, [10], 11, [1]],
    [12, [10, 12], 12, [1]],
    [13, [10, 12], 13, [1, 2]],
    [14, [10, 12], 13, [1, 2]],
  ] as const) {
    it(`from offsets 10 to 12, at ${offset}, leaves the log end ${endOffset} and no epoch without records`, async () => {
      const { log } = await openLog({ segmentBytes: 2 * BATCH_BYTES }, { logStartOffset: 10 });
      for (const [baseSequence, epoch] of [1, 1, 2].entries())
        put(log, batch({ producerId: 1, producerEpoch: 0, baseSequence }), epoch);
      log.leaderEpochs.assign(3, 13);
      log.setHighWatermark(13);

      await log.truncateTo(offset);
      expect(log.segmentList().map(({ baseOffset }) => baseOffset)).to.deep.equal(segments);
      expect(log).to.include({ logStartOffset: segments[0], highWatermark: endOffset, logEndOffset: endOffset });
      expect(log.leaderEpochs.entries().map(({ epoch }) => epoch)).to.deep.equal(epochs);
      expect(log.producerState.get(1)?.lastBatch?.lastOffset).to.equal(endOffset > 10 ? endOffset - 1 : undefined);
    });
  }

  for (const [what, highWatermark, stableOffset] of [
    ['that is not replicated', 3, 1],
    ['below the high watermark', 4, 0],
  ] as const) {
    it(`at a marker ${what} shows its transaction to no read_committed consumer meanwhile`, async () => {
      const { log } = await openLog({}, { verifiesTransactions: false });
      put(log, batch());
      put(log, batch({ producerId: 1, producerEpoch: 0, baseSequence: 0, transactional: true }));
      put(log, batch());
      log.append(marker(1, 0, 'abort'), { leaderEpoch: 0, origin: 'coordinator' });
      await turn();
      log.setHighWatermark(highWatermark);

      const truncation = log.truncateTo(3);
      while (log.logEndOffset > 3) await Promise.resolve();
      expect(log).to.include({ lastStableOffset: stableOffset, highWatermark: 3 });
      const read = await log.read(0, { maxBytes: 1000, minOneBatch: true, readBound: 'lastStable' });
      expect(read.nextOffset).to.equal(stableOffset);

      await truncation;
      expect(log.lastStableOffset).to.equal(1);
    });
  }

  it('at its end does not invalidate a pending response', async () => {
    const { log } = await openLog();
    put(log, batch());
    await turn();
    const range = log.segmentList()[0]?.createFileRange(0, BATCH_BYTES, () => false) ?? expect.fail('no segment');
    await log.truncateTo(1);
    expect(contentOf(range)).to.deep.equal(batchesAt(0));
  });
});
