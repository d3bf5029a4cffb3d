import { expect } from 'chai';
import { TWO_PHASE_TIMEOUT_MS } from '../../../src/machine/transaction/transaction.ts';
import { loadedIn, PRODUCER, Transactions } from './transactions.ts';

const HOUR_MS = 3_600_000;

describe('the deadlines of the transaction coordinator', () => {
  it('abort a transaction only after its timeout, and never a two-phase commit', () => {
    const stateAfter = (timeoutMs: number, elapsedMs: number): string => {
      const coordinator = loadedIn('Ongoing', { timeoutMs });
      coordinator.elapsedMs = elapsedMs;
      coordinator.ask({ kind: 'abortTimedOut', transactionalId: 'id', freshProducerId: 8 });
      return coordinator.transaction('id').state;
    };
    expect([stateAfter(100, 100), stateAfter(100, 101)]).to.deep.equal(['Ongoing', 'PrepareAbort']);
    expect(stateAfter(TWO_PHASE_TIMEOUT_MS, 2 * TWO_PHASE_TIMEOUT_MS)).to.equal('Ongoing');
  });

  it('abort a transaction in time after the clock was set back behind its start', () => {
    const coordinator = loadedIn('Ongoing', { timeoutMs: 60_000 });
    coordinator.clockErrorMs = -24 * HOUR_MS;

    const states = [60_000, 30_000].map((ms) => {
      coordinator.advance(ms);
      return coordinator.transaction('id').state;
    });

    expect(states).to.deep.equal(['Ongoing', 'PrepareAbort']);
  });

  it('expire an id in time after the clock was set back behind its last use', () => {
    const coordinator = loadedIn('Empty', {}, { transactionalIdExpirationMs: 2 * HOUR_MS });
    coordinator.clockErrorMs = -24 * HOUR_MS;

    const counts = [2 * HOUR_MS - 1, HOUR_MS + 1].map((ms) => {
      coordinator.advance(ms);
      return coordinator.machine.durable.transactions.size;
    });

    expect(counts).to.deep.equal([1, 0]);
  });

  it('check for timeouts only while a transaction is open', () => {
    const coordinator = loadedIn('Ongoing');
    coordinator.advance(70_000);
    expect(coordinator.effects.map(({ kind }) => kind)).to.deep.equal(['writeMarkers']);
    expect(coordinator.wakeAtMs).to.equal(HOUR_MS);

    const idle = loadedIn('Empty');
    expect(idle.wakeAtMs).to.equal(HOUR_MS);
    idle.isRefusing = true;
    idle.end(PRODUCER, false);
    expect(idle.wakeAtMs).to.equal(HOUR_MS);
  });

  it('are not postponed by a request that comes when they are due', () => {
    const coordinator = loadedIn('Empty');
    coordinator.elapsedMs = HOUR_MS;
    coordinator.init('id');
    expect(coordinator.wakeAtMs).to.equal(HOUR_MS);
  });

  it('expire ids at exactly their expiration time, and end with the last id', () => {
    expect(new Transactions().wakeAtMs).to.equal(Infinity);
    for (const state of ['Empty', 'CompleteCommit', 'CompleteAbort'] as const) {
      const coordinator = loadedIn(state, {}, { transactionalIdExpirationMs: HOUR_MS });
      coordinator.init('other');
      expect(coordinator.wakeAtMs).to.equal(HOUR_MS);
      coordinator.advance(HOUR_MS);
      expect(coordinator.machine.durable.transactions.size).to.equal(0);
      coordinator.advance(HOUR_MS);
      expect(coordinator.wakeAtMs).to.equal(Infinity);
    }
  });
});
