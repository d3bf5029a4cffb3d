/** The risks that the requests of an application show, even if nothing happens to it. */
import { expect } from 'chai';
import type { ObservedRequest } from '../../src/prove/requests.ts';
import { describeRisksInRequests } from '../../src/prove/risks.ts';

const seen = (api: string, request: ObservedRequest['request'], topics: readonly string[] = []): ObservedRequest => ({
  api,
  clientId: 'billing',
  topics,
  request,
  error: 'NONE',
});
const ID = seen('InitProducerId', {});
const write = (topic: string, acks = -1, transactionalId: string | null = null): ObservedRequest =>
  seen('Produce', { acks, transactionalId }, [topic]);
const commit = (committedOffset: number, memberId = 'billing-1', groupId = 'billing'): ObservedRequest =>
  seen('OffsetCommit', {
    groupId,
    memberId,
    topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset }] }],
  });
const AFTER_COMMIT = 'invoices: written after the last commit. If the process ends in between, records may be lost';

function expectRisks(requests: readonly ObservedRequest[], ...expected: string[]): void {
  expect(describeRisksInRequests({ requests, isTest: false })).to.deep.equal(expected);
}

describe('The risks that requests show', () => {
  it('are none if each write is idempotent and comes before its commit', () => {
    expectRisks([ID, write('invoices'), commit(1), write('invoices'), commit(2), commit(2)]);
  });

  it('include writes without acks=all and without idempotence, also in tests', () => {
    const requests = [write('totals'), write('invoices', 1), write('invoices', 0), commit(1)];
    const expected = [
      'invoices: written without acks=all. If a leader dies, records may be lost',
      'totals: written without enable.idempotence. If an answer is lost, records may be there twice',
    ];
    expectRisks(requests, ...expected);
    expect(describeRisksInRequests({ requests: [commit(1, ''), ...requests.slice(0, -1)], isTest: true })).to.deep.equal(
      expected,
    );
  });

  it('include writes that follow the commit of their input', () => {
    expectRisks([ID, commit(1), write('invoices'), commit(2), write('invoices')], AFTER_COMMIT);
    // The client commits the same offset again, every few seconds.
    expectRisks([ID, commit(1), write('invoices'), commit(1)], AFTER_COMMIT);
    expectRisks([ID, commit(1), write('invoices'), { ...commit(2), error: 'REBALANCE_IN_PROGRESS' }], AFTER_COMMIT);
  });

  it('exclude writes that another group, a transaction or no commit covers', () => {
    expectRisks([ID, write('invoices'), commit(1), write('mails'), commit(1, 'mails-1', 'mails')]);
    expectRisks([ID, commit(1), write('invoices', -1, 'billing')]);
    expectRisks([ID, write('invoices')]);
  });

  it('include groups whose partitions are assigned by hand', () => {
    expectRisks(
      [ID, write('invoices'), commit(1, '')],
      'billing: a group without members. It does not share partitions between processes',
    );
  });
});
