import { expect } from 'chai';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { inState, loadedIn, partitions, PRODUCER } from './transactions.ts';

const OTHERS = [{ producerId: 6 }, { producerId: 8 }, { producerEpoch: 4 }, { producerEpoch: 6 }, { transactionalId: 'other' }];
const MARKED = { kind: 'marked', ...PRODUCER, partitions: partitions('t', 0) } as const;

describe('the completion of a transaction', () => {
  it('ignores the records and markers of other producers and epochs', () => {
    for (const other of OTHERS) {
      const coordinator = loadedIn('PrepareCommit');
      expect(coordinator.machine.onStored({ kind: 'prepared', ...PRODUCER, ...other }, coordinator.now).effects).to.deep.equal(
        [],
      );
      coordinator.ask({ ...MARKED, ...other });
      expect(coordinator.transaction('id').state).to.equal('PrepareCommit');
    }
  });

  it('ignores markers before its Prepare record is committed', () => {
    const coordinator = loadedIn('Ongoing');
    coordinator.machine.apply({ transactionalId: 'id', transaction: inState('PrepareCommit') });
    coordinator.ask(MARKED);
    expect(coordinator.transaction('id').state).to.equal('PrepareCommit');
  });

  it('goes on if the Prepare record is written again', () => {
    const coordinator = loadedIn('PrepareCommit');
    coordinator.machine.apply({ transactionalId: 'id', transaction: inState('PrepareCommit') });
    coordinator.ask(MARKED);
    expect(coordinator.transaction('id').state).to.equal('CompleteCommit');
  });

  it('is not retried once the next transaction has begun', () => {
    const { machine, now } = loadedIn('Ongoing');
    const { wakeAtMs } = machine.onNotStored({ kind: 'completed', transactionalId: 'id' }, ErrorCode.REQUEST_TIMED_OUT, now);
    for (const monotonicMs of [wakeAtMs - 1, wakeAtMs])
      expect(machine.onDeadline({ ...now, monotonicMs }).records).to.deep.equal([]);
  });

  it('writes no record while the state is loaded', () => {
    expect(loadedIn('PrepareAbort', { partitions: new Map() }).log).to.have.length(1);
  });

  it('keeps the producer id of an older client', () => {
    const coordinator = loadedIn('PrepareAbort', { clientVersion: 0, nextProducerId: 8 });
    coordinator.carryOut();
    expect(coordinator.transaction('id')).to.include({ state: 'CompleteAbort', producerId: 7, producerEpoch: 5 });
  });
});
