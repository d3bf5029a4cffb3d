/** Proves applications that already pause or crash in the runs without an event, and producers that hang. */
import { expect } from 'chai';
import { recordBaseline } from '../../src/prove/comparing/baseline.ts';
import { CommitTimer } from '../../src/prove/events/commit-timer.ts';
import { PROOF_EVENTS, type ProofEvent } from '../../src/prove/events/events.ts';
import { runAndJudgeFaultScenario } from '../../src/prove/proof.ts';
import { describeOutcomeImpact, formatProofReport, getProofExitCode } from '../../src/prove/reporting/report.ts';
import type { ProofSetup } from '../../src/prove/setup.ts';
import { setupWith } from '../support/proof-setup.ts';

const ORDERS = Array.from({ length: 40 }, (_unused, id) => ({ topic: 'orders', key: null, value: Buffer.from(`{"id":${id}}`) }));
const findEvent = (name: string): ProofEvent => PROOF_EVENTS.find((event) => event.name === name) as ProofEvent;

function createSetup(variant: string, ...flags: string[]): ProofSetup {
  const topicFlags = ['orders', 'results', 'audit'].flatMap((topic) => ['--topic', `${topic}:1`]);
  const brokerFlags = [...topicFlags, '--override', 'group.initial.rebalance.delay.ms=0'];
  const command = [process.execPath, 'test/fixtures/prove/unsteady.mjs', variant];
  const setup = setupWith(...brokerFlags, ...flags, '--', ...command);
  return { ...setup, input: ORDERS, outageMs: 0, isTestCommand: false };
}

async function prove(setup: ProofSetup, event: ProofEvent) {
  const baseline = await recordBaseline(setup, undefined);
  const outcome = await runAndJudgeFaultScenario(setup, event, baseline);
  const proof = { baseline, outcomes: [outcome], totalMs: 0, seed: 1, isKnownFailure: () => false, formatRerunCommand: () => '' };
  return { outcome, lines: formatProofReport(proof).split('\n').filter(Boolean), exitCode: getProofExitCode(proof) };
}

describe('A commit timer that a pause has distorted in the first run', function () {
  this.timeout(240_000);

  // A busy machine would move the strikes, so `commit-timer.system.test.ts` tests their times with a simulated clock.
  const timerMethods = Object.getOwnPropertyDescriptors(CommitTimer.prototype);
  afterEach(() => void Object.defineProperties(CommitTimer.prototype, timerMethods));

  it('is measured again, and the repeated strike decides', async () => {
    const killed = findEvent('killed');
    const strikePoints = killed.strikePoints.filter(({ description }) => description?.includes('stored a commit'));
    const setup = createSetup('commits-on-timer', '--check', 'cat "$BLUMFELD_RUN_DIR/rows"', '--at', '0.2');
    const baseline = await recordBaseline(setup, undefined);
    const stats = { ...baseline.stats, commitIntervalMs: 3000 };

    const steps: string[] = [];
    CommitTimer.prototype.measureAgain = async () => void steps.push('measure');
    CommitTimer.prototype.explainLateCommit = () => (steps.includes('measure') ? undefined : 'it was late');
    CommitTimer.prototype.produceBeforeCommit = async function (this: CommitTimer, ...args) {
      steps.push('strike');
      await timerMethods.produceBeforeCommit.value?.apply(this, args);
      return undefined;
    };

    const { verdict, note } = await runAndJudgeFaultScenario(setup, { ...killed, strikePoints }, { ...baseline, stats });
    expect(verdict, note).to.equal('survived');
    expect(steps).to.deep.equal(['strike', 'measure', 'strike']);
  });
});

describe('A service that writes another number of records in each run', () => {
  it('is not judged if it also crashes, and the report begins with its exits', async () => {
    const { lines, exitCode } = await prove(createSetup('crashes', '--at', '0.1'), findEvent('lost-answer'));

    expect(exitCode).to.equal(2);
    expect(lines[1]).to.match(/^ {2}EXITED +the application exited 3 times in the two runs without an event, with exit code 7/);
    expect(lines.join('\n')).to.include('out of paper').and.not.to.include('--ignore');
  });

  it('keeps its exit code otherwise, and the headline says where losses were not checked', async () => {
    const { lines, exitCode } = await prove(createSetup('samples', '--at', '0.1'), findEvent('lost-answer'));

    expect(exitCode).to.equal(0);
    expect(lines[0]).to.match(/; losses were not checked in results$/);
  });
});

describe('A producer that hangs after an error', function () {
  this.timeout(240_000);

  const proveProducer = async (variant: string) => {
    const setup = { ...createSetup(variant, '--at', '0.2'), input: [], stuckTimeoutMs: 6000 };
    return (await prove(setup, findEvent('lost-answer'))).outcome;
  };

  for (const variant of ['hanging-job', 'hanging-relay'])
    it(`is stuck, and has lost nothing: ${variant}`, async () => {
      const outcome = await proveProducer(variant);

      expect([outcome.verdict, describeOutcomeImpact(outcome)]).to.deep.equal(['failed', 'stuck, 1 twice']);
      expect(outcome.remedy)
        .to.include('no longer works')
        .and.not.to.match(/idempot|consumer/);
    });

  it('has lost its last records if a new process does not write them either', async () => {
    expect(describeOutcomeImpact(await proveProducer('dropping-relay'))).to.match(/^\d+ lost/);
  });
});
