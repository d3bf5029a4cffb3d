import { expect } from 'chai';
import { TransactionVerifications } from '../../../src/log/producers/verification.ts';
import { RecordBatch } from '../../../src/wire/record-batch.ts';
import { batch, marker } from '../log-fixture.ts';

describe('The verification of a transaction', () => {
  const FIRST = { producerId: 1, producerEpoch: 5, baseSequence: 7, supportsEpochBump: true };

  it('keeps the lowest sequence of the highest epoch', () => {
    for (const [producerEpoch, baseSequence, epoch, lowestSequence] of [
      [4, 6, 5, 7],
      [5, 6, 5, 6],
      [5, 8, 5, 7],
      [6, 8, 6, 8],
    ] as const) {
      const verifications = new TransactionVerifications();
      verifications.start(FIRST, 0);
      expect(verifications.start({ ...FIRST, producerEpoch, baseSequence }, 0)).to.include({ epoch, lowestSequence });
    }
  });

  it('survives only a marker of its own epoch', () => {
    const survives = (bytes: Buffer): boolean => {
      const verifications = new TransactionVerifications();
      const guard = verifications.start(FIRST, 0);
      verifications.onAppended(new RecordBatch(bytes));
      return verifications.get(1) === guard;
    };
    expect([4, 5, 6].filter((epoch) => survives(marker(1, epoch, 'commit')))).to.deep.equal([5]);
    expect(survives(batch({ producerId: 1, producerEpoch: 5, transactional: true }))).to.equal(false);
  });

  it('expires exactly after producer.id.expiration.ms', () => {
    const verifications = new TransactionVerifications();
    const guard = verifications.start(FIRST, 100);
    verifications.removeExpired(1099, 1000);
    expect(verifications.get(1)).to.equal(guard);
    verifications.removeExpired(1100, 1000);
    expect(verifications.get(1)).to.equal(undefined);
  });
});
