/** Which producer ids and epochs may end a transaction, and which requests count as retries (KIP-890). */
import { expect } from 'chai';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { MAX_PRODUCER_EPOCH } from '../../../src/wire/special-values.ts';
import { loadedIn, PRODUCER, refused } from './transactions.ts';

const FENCED = refused(ErrorCode.PRODUCER_FENCED);

describe('EndTxn', () => {
  it('fences the previous and the next epoch unless the transaction is complete', () => {
    for (const state of ['Empty', 'Ongoing'] as const) {
      for (const producerEpoch of [4, 6]) {
        for (const version of [0, 2])
          expect(loadedIn(state).end({ ...PRODUCER, producerEpoch }, false, version)).to.deep.equal(FENCED);
      }
    }
  });

  it('takes only the previous epoch as a retry', () => {
    const replies = [3, 4, 6].map((producerEpoch) => loadedIn('CompleteCommit').end({ ...PRODUCER, producerEpoch }, true));
    expect(replies).to.deep.equal([FENCED, { kind: 'end', producerId: 7, producerEpoch: 5 }, FENCED]);
  });

  it('accepts the previous producer id only with its last epoch, while the new id has its first', () => {
    const cases = [
      [6, MAX_PRODUCER_EPOCH - 2, 0],
      [6, MAX_PRODUCER_EPOCH, 0],
      [6, MAX_PRODUCER_EPOCH - 1, 1],
      [5, MAX_PRODUCER_EPOCH - 1, 0],
    ] as const;
    for (const [producerId, producerEpoch, storedEpoch] of cases) {
      const coordinator = loadedIn('CompleteCommit', { previousProducerId: 6, producerEpoch: storedEpoch });
      expect(coordinator.end({ ...PRODUCER, producerId, producerEpoch }, true)).to.deep.equal(
        refused(ErrorCode.INVALID_PRODUCER_ID_MAPPING),
      );
    }
  });

  it('can only abort with the epoch that is reserved for fencing', () => {
    const coordinator = loadedIn('Ongoing', { producerEpoch: MAX_PRODUCER_EPOCH });
    const producer = { ...PRODUCER, producerEpoch: MAX_PRODUCER_EPOCH };
    expect(coordinator.end(producer, true)).to.deep.equal(refused(ErrorCode.UNKNOWN_SERVER_ERROR));
    expect(coordinator.end(producer, false)).to.deep.equal({ kind: 'end', producerId: 1000, producerEpoch: 0 });
  });

  it('keeps the start time, and the producer id while it has epochs left', () => {
    const coordinator = loadedIn('Ongoing');
    const { startMs } = coordinator.transaction('id');
    coordinator.advance(5);
    coordinator.ask({ kind: 'end', ...PRODUCER, committed: true, clientTransactionVersion: 2, freshProducerId: 8 });
    expect(coordinator.transaction('id')).to.include({ state: 'PrepareCommit', startMs, nextProducerId: -1 });
  });
});
