/** Tests the checks of `compat/failover`: they must accept valid histories of clients, and reject invalid ones. */
import { expect } from 'chai';
import { BrokerListWatch, judgeStops } from '../../compat/failover/broker-list-watch.ts';
import type { Commit, Line, Log, Read, Transaction, Write } from '../../compat/failover/history.ts';
import {
  faultsOfReads,
  faultsOfSends,
  faultsOfTransactions,
  faultsOfUnread,
  faultsOfWrites,
  longestGapMs,
} from '../../compat/failover/judge.ts';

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
  };
  for (const [what, [lines, fault]] of Object.entries(unread)) {
    it(`is invalid if ${what}`, () => {
      const faults = faultsOfReads(lines, LOGS);
      expect(faults).to.have.length(1);
      expect(faults[0]).to.match(fault);
    });
  }

  it('is invalid if a reader does not reach the end', () => {
    expect(faultsOfUnread([], LOGS)).to.deep.equal(['partition 0: read to 0 of 3', 'partition 1: read to 0 of 1']);
    expect(faultsOfUnread(all, LOGS)).to.deep.equal(['partition 0: read to 2 of 3']);
    expect(faultsOfUnread([...all, read(5, 0, 2)], LOGS)).to.deep.equal([]);
  });

  it('gives the longest pause between two records of the same partition', () => {
    const places = [0, 100, 250, 300, 900].map((ms, i) => ({ partition: i % 2, ms }));
    expect(longestGapMs(places, 0, 400)).to.equal(250);
    expect(longestGapMs(places, 300, 1000)).to.equal(650);
  });
});

describe('a consumer of librdkafka that has stopped', () => {
  const FENCED_AT_MS = 1_798_934_670_287;
  const logged = (facility: string, text: string, client = 'consumer-2', atMs = FENCED_AT_MS): string =>
    `%7|${(atMs / 1000).toFixed(3)}|${facility}|rdkafka#${client}| [thrd:main]: ${text}`;
  const listed = (count: number, client?: string, atMs?: number): string =>
    logged('METADATA', `10.0.0.1:9092/1: ${count} brokers, 1 topics`, client, atMs);
  const removed = (client?: string): string => logged('DESTROY', 'Sending TERMINATE to 10.0.0.1:9092/1', client);
  const bootstrapped = (client?: string): string => logged('REBOOTSTRAP', 'Starting re-bootstrap sequence', client);
  const UNREAD = 'partition 0: read to 2 of 3';

  function judged(log: readonly string[], producer: readonly string[] = []): ReturnType<typeof judgeStops> {
    const watch = new BrokerListWatch();
    for (const line of log) watch.take(line);
    return judgeStops(watch.stopsOf({ producer, consumer: [UNREAD] }), (atMs) => atMs === FENCED_AT_MS);
  }

  it('is excused and reported if it has removed all brokers, although the producer has recovered', () => {
    const { faults, unchecked } = judged([listed(3), listed(0), removed(), bootstrapped('producer-1'), listed(3, 'producer-1')]);
    expect(faults).to.deep.equal([]);
    expect(unchecked).to.have.length(1);
    expect(unchecked[0]).to.include('its consumer has forgotten all brokers').and.include(UNREAD);
  });

  it('does not excuse a producer that has stopped, too', () => {
    expect(judged([listed(0), removed()], ['not closed']).faults).to.deep.equal(['not closed']);
  });

  it('fails if the response that removed its brokers was wrong to list none', () => {
    const wrong = listed(0, 'consumer-2', FENCED_AT_MS + 60_000);
    const fault =
      'the consumer got a Metadata response without brokers at 2027-01-03T00:05:30.287Z, although not all were fenced';
    expect(judged([wrong, removed()])).to.deep.equal({ faults: [fault, UNREAD], unchecked: [] });
    expect(judged([listed(0), wrong, removed()]).faults).to.deep.equal([fault, UNREAD]);
    expect(judged([wrong, removed(), listed(0)]).faults).to.deep.equal([fault, UNREAD]);
  });

  const otherStops: Record<string, readonly string[]> = {
    'its log is empty': [],
    'it has removed only some brokers': [listed(10), removed()],
    'it has bootstrapped again': [listed(0), removed(), bootstrapped()],
    'a bootstrap server has listed no broker': [listed(0), removed(), bootstrapped(), listed(0)],
    'it has learned of a broker again': [listed(0), removed(), listed(1)],
    'only the producer has removed all brokers': [listed(0, 'producer-1'), removed('producer-1')],
  };
  for (const [what, log] of Object.entries(otherStops)) {
    it(`fails if ${what}`, () => {
      expect(judged(log)).to.deep.equal({ faults: [UNREAD], unchecked: [] });
    });
  }
});
