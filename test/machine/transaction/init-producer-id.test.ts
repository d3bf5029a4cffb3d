import { expect } from 'chai';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { MAX_PRODUCER_EPOCH } from '../../../src/wire/special-values.ts';
import { loadedIn, PRODUCER, refused } from './transactions.ts';

const FENCED = refused(ErrorCode.PRODUCER_FENCED);
const LAST_EPOCH = MAX_PRODUCER_EPOCH - 1;

describe('InitProducerId', () => {
  it('takes only the previous epoch as a retry', () => {
    const coordinator = loadedIn('Empty');
    coordinator.init('id', PRODUCER);
    const replies = [4, 5, 7].map((producerEpoch) => coordinator.init('id', { producerId: 7, producerEpoch }));
    expect(replies).to.deep.equal([FENCED, { kind: 'init', producerId: 7, producerEpoch: 6 }, FENCED]);
  });

  it('accepts no other retry after a new producer id than that of the exhausted one', () => {
    const coordinator = loadedIn('Empty', { producerEpoch: LAST_EPOCH });
    coordinator.init('id', { producerId: 7, producerEpoch: LAST_EPOCH });
    expect(coordinator.init('id', { producerId: 6, producerEpoch: LAST_EPOCH })).to.deep.equal(FENCED);
    expect(coordinator.init('id', { producerId: 7, producerEpoch: 0 })).to.deep.equal(FENCED);
  });

  it('fences an exhausted producer that another one has replaced', () => {
    const coordinator = loadedIn('Empty', { producerEpoch: LAST_EPOCH });
    expect(coordinator.init('id', { producerId: 7, producerEpoch: MAX_PRODUCER_EPOCH })).to.deep.equal(
      refused(ErrorCode.UNKNOWN_SERVER_ERROR),
    );
    coordinator.init('id');
    expect(coordinator.init('id', { producerId: 7, producerEpoch: LAST_EPOCH })).to.deep.equal(FENCED);
  });

  it('needs a new producer id for an abort only if the epochs are exhausted', () => {
    const input = {
      kind: 'init',
      transactionalId: 'id',
      timeoutMs: 1,
      expectedProducer: undefined,
      freshProducerId: undefined,
    } as const;
    const replies = [LAST_EPOCH - 1, LAST_EPOCH].map((producerEpoch) => loadedIn('Ongoing', { producerEpoch }).ask(input));
    expect(replies).to.deep.equal([refused(ErrorCode.CONCURRENT_TRANSACTIONS), { kind: 'needsProducerId' }]);
  });

  it('works for producer id 0, and drops a client version that transaction.version 0 cannot store', () => {
    const coordinator = loadedIn('CompleteCommit', { producerId: 0 }, { transactionVersion: 0 });
    coordinator.init('id');
    expect(coordinator.transaction('id')).to.include({ producerId: 0, producerEpoch: 6, clientVersion: 0 });
  });
});
