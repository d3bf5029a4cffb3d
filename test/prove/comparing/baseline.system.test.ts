/** Why a proof stops before the first event. `proof.system.test.ts` runs applications. */
import { expect } from 'chai';
import { findTestRunProblem } from '../../../src/prove/comparing/baseline.ts';
import { type ProofEvent, PROOF_EVENTS, listReachableStrikePoints } from '../../../src/prove/events/events.ts';
import type { RunResult } from '../../../src/prove/running/run.ts';

const COMMIT = { topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: 1 }] }] };

const reasonFor = (status: number | undefined, printed: string, ...apis: readonly string[]): string | undefined =>
  findTestRunProblem({
    exitCodes: status === undefined ? [] : [status],
    outputTail: printed,
    requests: apis.map((api) => ({ api, topics: [], request: COMMIT })),
  } as unknown as RunResult);

describe('A command without any event', () => {
  it('is proved if it succeeds and writes records or commits offsets', () => {
    expect(reasonFor(0, '', 'Metadata', 'Produce')).to.equal(undefined);
    expect(reasonFor(0, '', 'Fetch', 'OffsetCommit')).to.equal(undefined);
    expect(reasonFor(0, '', 'CreateTopics')).to.match(/^the command neither writes records nor commits offsets/);
  });

  it('has to use the broker that it is given', () => {
    expect(reasonFor(0, '')).to.match(/sent nothing .* KAFKA_BOOTSTRAP_SERVERS .* --env NAME/);
    expect(reasonFor(1, 'not ok 1 - pays')).to.match(
      /^the test pays failed with exit code 1\. It has sent nothing .* --env NAME/,
    );
    expect(reasonFor(1, 'not ok 1 - pays', 'Produce')).to.equal('the test pays failed with exit code 1');
  });

  it('is struck only by events that can happen to it', () => {
    const namesFor = (...apis: readonly string[]): readonly string[] =>
      PROOF_EVENTS.filter(
        (event) =>
          listReachableStrikePoints(event, { kind: 'job', requestCountByApi: new Map(apis.map((api) => [api, 1])) }).length > 0,
      ).map(({ name }) => name);
    expect([...namesFor('Produce', 'OffsetCommit'), 'worst-case']).to.deep.equal(PROOF_EVENTS.map(({ name }) => name));
    expect(namesFor('OffsetCommit')).to.include('killed').and.not.to.include('lost-answer');
    expect(namesFor('JoinGroup')).to.deep.equal([]);
  });

  it('is struck between requests instead of at writes, if it is a service that writes no records', () => {
    const betweenFor = (...apis: readonly string[]): number =>
      listReachableStrikePoints(PROOF_EVENTS[0] as ProofEvent, {
        kind: 'service',
        requestCountByApi: new Map(apis.map((api) => [api, 1])),
      }).filter((place) => place.apis.length === 0).length;
    expect([betweenFor('Produce', 'OffsetCommit'), betweenFor('OffsetCommit')]).to.deep.equal([1, 2]);
  });

  it('is told to flush if it ends without a write, unless it runs tests', () => {
    expect(reasonFor(0, '')).to.include('Flush the producer');
    expect(reasonFor(0, '', 'Metadata')).to.include('Flush the producer');
    expect(reasonFor(0, '2 passing', 'Metadata')).not.to.include('Flush');
  });

  it('has to end', () => {
    expect(reasonFor(undefined, '2 passing', 'Fetch')).to.match(/^the process stays .* a client is probably still open$/);
    expect(reasonFor(undefined, 'ready', 'Fetch')).to.match(/^the command does not end.*--input TOPIC=FILE$/);
  });
});
