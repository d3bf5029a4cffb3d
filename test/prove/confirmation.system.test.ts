/** Confirms made-up failures of a correct service, which therefore never repeat. */
import { expect } from 'chai';
import type { Attempt } from '../../src/prove/attempt.ts';
import { type Baseline, recordBaseline, runApplicationOnce } from '../../src/prove/comparing/baseline.ts';
import type { ExpectedResults } from '../../src/prove/comparing/expected.ts';
import { confirmFailure } from '../../src/prove/confirmation.ts';
import { PROOF_EVENTS, type ProofEvent } from '../../src/prove/events/events.ts';
import { type Judgement, judgeRun } from '../../src/prove/judging/verdict.ts';
import type { RunResult } from '../../src/prove/running/run.ts';
import type { ProofSetup } from '../../src/prove/setup.ts';
import { setupWith } from '../support/proof-setup.ts';

const WEATHER = PROOF_EVENTS.find(({ name }) => name === 'rough-weather') as ProofEvent;
const ORDERS = ['a', 'a', 'b', 'c'].map((key, id) => ({
  topic: 'orders',
  key: Buffer.from(key),
  value: Buffer.from(`{"id":${id}}`),
}));

describe('The confirmation of a failure', () => {
  let setup: ProofSetup;
  let baseline: Baseline;
  let cleanRun: RunResult;

  before(async () => {
    const flags = ['--topic', 'orders:1', '--topic', 'results:1', '--override', 'group.initial.rebalance.delay.ms=0'];
    setup = { ...setupWith(...flags, '--', process.execPath, 'test/fixtures/prove/recovery.mjs', 'right'), input: ORDERS };
    baseline = await recordBaseline(setup, undefined);
    cleanRun = await runApplicationOnce(setup, 'clean', baseline.stats);
  });

  async function confirm(
    damage: Partial<RunResult>,
    changes: Partial<ExpectedResults>,
    stats = baseline.stats,
  ): Promise<Judgement> {
    const run = { ...cleanRun, ...damage };
    const expected = { ...baseline.expected, ...changes };
    const failure = { plan: { event: WEATHER, strikes: [] }, run, judgement: judgeRun(run, WEATHER, expected) };
    return ((await confirmFailure(setup, failure, { ...baseline, expected, stats })) as Attempt).judgement;
  }

  it('says that only last values are compared, also if a loss remains', async () => {
    const loss = { outputs: cleanRun.outputs.slice(0, -1) };
    const withoutFirstUpdate = { outputs: baseline.expected.outputs.slice(1) };
    const {
      verdict,
      lost,
      wrong,
      note = '',
    } = await confirm(loss, withoutFirstUpdate, { ...baseline.stats, hasStateTopics: true });

    expect([verdict, lost.length, wrong.length]).to.deep.equal(['failed', 1, 0]);
    expect(note).to.include('only the last values of results are compared');
  });

  it('rests on a doubled result only with a promise of exactly-once', async () => {
    const stall = { outputs: [...cleanRun.outputs, ...cleanRun.outputs.slice(-1)], remainingLag: new Map([['orders-0', 1]]) };
    const { verdict, note } = await confirm(stall, { isExactlyOnce: false });

    expect(verdict).to.equal('not-judged');
    expect(note).to.include('stuck, 1 twice, but not in 2 more runs');
    expect((await confirm(stall, { isExactlyOnce: true })).verdict).to.equal('failed');
  });
});
