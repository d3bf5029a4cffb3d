/** Tests the checks of `compat/failover`: they must accept valid histories of clients, and reject invalid ones. */
import { expect } from 'chai';
import type { Commit, Line, Log, Read, Transaction, Write } from '../../compat/failover/history.ts';
import { faultsOfReads, faultsOfSends, faultsOfTransactions, faultsOfWrites, longestGapMs } from '../../compat/failover/judge.ts';

const LOGS: readonly Log[] = [['0', '2', '5'], ['1']];

const write = (value: string, partition: number, offset: number): Write => ({
  op: 'write',
  key: 'k',
  value,
  sentMs: 0,
  partition,
  offset,
  ms: 1,
});
const failed = (value: string): Write => ({ op: 'write', key: 'k', value, sentMs: 0, error: 'timed out', ms: 1 });
const read = (ms: number, partition: number, offset: number, value = LOGS[partition]?.[offset] ?? ''): Read => ({
  op: 'read',
  key: 'k',
  value,
  partition,
  offset,
  ms,
});
const commit = (ms: number, offset: number, error?: string): Commit => ({
  op: 'commit',
  offsets: { 0: offset },
  ms,
  ...(error === undefined ? {} : { error }),
});

describe('the history of a client during a failover', () => {
  const written = [write('0', 0, 0), write('1', 1, 0), failed('2'), failed('3'), write('5', 0, -1)];

  it('has a fault for each failed send', () => {
    expect(faultsOfSends(written)).to.deep.equal(['record 2 has failed: timed out', 'record 3 has failed: timed out']);
  });

  it('is valid if each record that the client reported as failed exists at most once', () => {
    expect(faultsOfWrites(written, LOGS)).to.deep.equal([]);
  });

  const lost: Record<string, readonly [readonly Line[], readonly Log[], RegExp]> = {
    'an acknowledged record is lost': [[write('4', 0, 3)], LOGS, /^record 4 was acknowledged .* is lost$/],
    'a record is there twice': [[], [['0', '1', '0']], /offset 2: record 0 is at offset 0 of partition 0 too$/],
    'a record is in two partitions': [[], [['0'], ['0']], /^partition 1, offset 0: record 0 is at offset 0 of partition 0 too$/],
    'records changed places': [[], [['1', '0']], /^partition 0, offset 1: record 0 stands behind 1$/],
    'a record is somewhere else': [[write('2', 0, 2)], LOGS, /^record 2 is at offset 1 of partition 0, not 2 of 0$/],
  };
  for (const [what, [lines, logs, fault]] of Object.entries(lost)) {
    it(`is invalid if ${what}`, () => {
      const faults = faultsOfWrites(lines, logs);
      expect(faults).to.have.length(1);
      expect(faults[0]).to.match(fault);
    });
  }

  const committed: Transaction = { op: 'transaction', first: 0, count: 2, commits: true, ms: 1 };
  const transactions: Record<string, readonly [Transaction, readonly number[]]> = {
    'a committed transaction': [committed, [2]],
    'an aborted transaction': [{ ...committed, commits: false }, [0]],
    'a transaction that failed before its commit': [{ ...committed, commits: false, error: 'timed out' }, [0]],
    'a transaction whose commit failed': [{ ...committed, error: 'timed out' }, [0, 2]],
  };
  for (const [what, [transaction, validCounts]] of Object.entries(transactions)) {
    it(`is valid only with ${validCounts.join(' or ')} of the 2 records of ${what}`, () => {
      const lines = [write('0', 0, 0), write('1', 0, 1), transaction];
      const isValid = (count: number): boolean => faultsOfTransactions(lines, [['0', '1'].slice(0, count)]).length === 0;
      expect([0, 1, 2].filter(isValid)).to.deep.equal(validCounts);
    });
  }

  it('is invalid if records changed places around a marker', () => {
    expect(faultsOfTransactions([committed], [['1', undefined, '0']])).to.deep.equal([
      'partition 0, offset 2: record 0 stands behind 1',
    ]);
  });

  const all = [read(1, 0, 0), read(1, 1, 0), read(2, 0, 1), commit(3, 2)];

  it('is valid if a consumer goes back to its last committed offset', () => {
    expect(faultsOfReads([...all, read(5, 0, 2)], LOGS)).to.deep.equal([]);
    expect(faultsOfReads([...all, read(5, 0, 2), commit(6, 3, 'refused'), read(7, 0, 2)], LOGS)).to.deep.equal([]);
  });

  const unread: Record<string, readonly [readonly Line[], RegExp]> = {
    'a reader leaves a record out': [[read(1, 1, 0), read(1, 0, 0), read(2, 0, 2)], /offset 2: read where 1 was next$/],
    'a commit is lost': [[...all, read(4, 0, 1), read(5, 0, 2)], /offset 1: read again after 2 had been committed$/],
    'a reader gets another record': [[...all, read(5, 0, 2, '7')], /offset 2: read 7, and 5 is there$/],
    'a reader does not reach the end': [all, /^partition 0: read to 2 of 3$/],
  };
  for (const [what, [lines, fault]] of Object.entries(unread)) {
    it(`is invalid if ${what}`, () => {
      const faults = faultsOfReads(lines, LOGS);
      expect(faults).to.have.length(1);
      expect(faults[0]).to.match(fault);
    });
  }

  it('gives the longest pause between two records of the same partition', () => {
    const places = [0, 100, 250, 300, 900].map((ms, i) => ({ partition: i % 2, ms }));
    expect(longestGapMs(places, 0, 400)).to.equal(250);
    expect(longestGapMs(places, 300, 1000)).to.equal(650);
  });
});
