/** The proofs of processes that need many runs, or that wait until a time limit has passed. */
import { expect } from 'chai';
import { costsOf, createEndpoint, errorOf, job, outcomesOf, relay, sink } from './process-setups.ts';

describe('Proving a process', () => {
  it('finds a sink that marks an id as seen before it stores the row, and shows the strike between its requests', async () => {
    const [outcome] = await outcomesOf({ ...sink('marks-first'), strikeCount: 3 }, 'killed');
    expect([outcome?.verdict, outcome?.lost.length]).to.deep.equal(['failed', 1]);
    expect(outcome?.about).to.include('between requests');
    expect(outcome?.remedy).to.include('marked as seen');
  });

  it('finds the rows that a sink loses or doubles when it is killed', async () => {
    const mistakes = ['', 'commits-first', 'commits-on-timer', 'queues-work', 'inserts-twice'];
    const outcomes = await Promise.all(mistakes.map((mistake) => outcomesOf(sink(mistake), 'killed')));
    expect(costsOf(outcomes.flat())).to.deep.equal(['survived', 'lost', 'lost', 'lost', 'doubled']);
  });

  it('kills producers, whether they end or not, and starts one again that exits while the broker restarts', async () => {
    const [right, wrong, ending, endless] = await Promise.all([
      outcomesOf(relay(), 'killed', 'broker-restarts'),
      outcomesOf(relay('MISTAKE=marks-first'), 'killed'),
      outcomesOf(job('MISTAKE=marks-first'), 'deployed'),
      errorOf(relay('MISTAKE=never-quiet')),
    ]);
    expect(costsOf([...right, ...wrong, ...ending])).to.deep.equal(['doubled', 'survived', 'lost', 'lost']);
    expect(right[1]?.exits).to.deep.equal([1, 1]);
    expect(endless).to.match(/^the application still writes after/);
  });
});

describe('Proving with --caller', () => {
  it('finds the accepted calls that an endpoint loses', async () => {
    expect(costsOf(await outcomesOf(createEndpoint('responds-first'), 'refused-write'))).to.deep.equal(['lost']);
  });

  it('finds an endpoint that never accepts a call again', async () => {
    const [outcome] = await outcomesOf(createEndpoint('refuses-for-good'), 'refused-write');
    expect(outcome).to.include({ verdict: 'failed', halt: 'stuck' });
  });
});
