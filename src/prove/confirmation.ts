/**
 * Checks that an event (an injected failure) caused a failed run: repeats the run without the
 * event, and if necessary again with it. A strike is one injection of the event.
 */
import {
  appendNote,
  type Attempt,
  hasFailed,
  runAndJudge,
  summarizeDamage,
  withNote,
  withoutVerdict,
} from './attempt.ts';
import { type Baseline, runApplicationOnce } from './comparing/baseline.ts';
import { type ControlVariation, findControlVariation } from './comparing/control-variation.ts';
import type { StrikeHit } from './events/strike.ts';
import { describeWeatherFault } from './events/weather-faults.ts';
import { sortByDistanceToLoss } from './judging/suspects.ts';
import { type Judgement, judgeRun } from './judging/verdict.ts';
import { findStrikeThatFailsAlone, narrowFailure } from './narrowing.ts';
import { buildRerunPlanWithoutFaults } from './running/control-run.ts';
import type { ProofSetup } from './setup.ts';

/** A failure that needs repetition gets this many further runs to appear again. */
const CONFIRMATION_RUNS = 2;

/**
 * Keeps a failure only if the event has caused it, and then narrows it down. Returns a
 * `ControlVariation` instead if the difference also occurs without the event. Throws an Error if a
 * run does not end before the failure is confirmed.
 */
export async function confirmFailure(
  baseSetup: ProofSetup,
  failure: Attempt,
  baseline: Baseline,
  onConfirmed?: (confirmedFailure: Attempt) => void,
): Promise<Attempt | ControlVariation> {
  const setup = {
    ...baseSetup,
    reportProgress: (text: string) => baseSetup.reportProgress(`confirming a failure; ${text}`),
  };
  const { run, judgement, plan } = failure;
  const markInconclusive = (reason: string): Attempt => ({
    ...failure,
    judgement: withoutVerdict(judgement, `${summarizeDamage(judgement)}, but ${reason}`),
  });

  const controlJudgement = await runControl(setup, failure, baseline);
  const variation = findControlVariation(baseline, controlJudgement);
  if (variation !== undefined) {
    // Judges the same run again with the variation ignored. A defect that remains is still a
    // failure, because a loss might not appear in a new run.
    const { relaxedBaseline } = variation;
    const relaxedJudgement = judgeRun(run, plan.event, relaxedBaseline.expected);
    if (relaxedJudgement.verdict !== 'failed') return variation;

    const relaxedFailure = { ...failure, judgement: relaxedJudgement };
    const result = await confirmFailure(baseSetup, relaxedFailure, relaxedBaseline, onConfirmed);
    return 'relaxedBaseline' in result
      ? { ...result, note: appendNote(result.note, variation.note) }
      : withNote(result, variation.note);
  }

  if (controlJudgement.verdict === 'failed') {
    return markInconclusive(explainFailedControl(controlJudgement, baseline));
  }

  // Orders the strikes by how likely they caused the failure. If the service has stopped, the last
  // strike comes first, because no strike hits it after that.
  const suspectHits =
    judgement.halt === undefined
      ? sortByDistanceToLoss(run.strikeHits, judgement.lost, setup.input)
      : run.strikeHits.toReversed();
  const orderedHits = suspectHits ?? run.strikeHits;
  const confirmation = needsRepetition(judgement, baseline)
    ? await repeatFailure(setup, failure, orderedHits, baseline)
    : { attempt: failure, untriedHits: orderedHits };
  if (confirmation === undefined) return markInconclusive(explainSingleFailure(suspectHits?.[0]));

  const { attempt, untriedHits } = confirmation;
  const confirmedFailure =
    attempt === failure ? { ...failure, suspectHit: suspectHits?.[0] } : attempt;
  onConfirmed?.(confirmedFailure);
  return narrowFailure(baseSetup, confirmedFailure, untriedHits, baseline);
}

/**
 * Whether a failure has to appear again to count. A service's lost record, or a duplicate under
 * exactly-once, may need a rare moment, so it counts at once. Other failures, and those of test
 * suites, may come from a time limit, or from state that the previous run has left.
 */
function needsRepetition({ lost, doubled }: Judgement, { expected, stats }: Baseline): boolean {
  // A duplicate counts only with exactly-once. At-least-once allows it, so it cannot confirm a
  // failure.
  const hasForbiddenDuplicate = expected.isExactlyOnce && doubled.length > 0;
  return stats.kind === 'tests' || (lost.length === 0 && !hasForbiddenDuplicate);
}

interface Confirmation {
  readonly attempt: Attempt;
  /** The strikes that have not been repeated alone, the likeliest cause first. */
  readonly untriedHits: readonly StrikeHit[];
}

/**
 * Tries to reproduce the failure, first with single strikes and then with the whole plan. Returns
 * undefined if it does not come again.
 */
async function repeatFailure(
  setup: ProofSetup,
  failure: Attempt,
  orderedHits: readonly StrikeHit[],
  baseline: Baseline,
): Promise<Confirmation | undefined> {
  const { plan } = failure;

  // A strike that fails alone confirms the failure and narrows it down in the same run.
  const { attempt, untriedHits } =
    orderedHits.length > 1
      ? await findStrikeThatFailsAlone(setup, plan.event, orderedHits, baseline)
      : { attempt: undefined, untriedHits: [] };
  if (attempt !== undefined) return { attempt, untriedHits: [] };

  for (let i = 0; i < CONFIRMATION_RUNS; i++) {
    setup.signal.throwIfAborted();
    const repeatedAttempt = await runAndJudge(setup, plan, baseline, `${plan.event.name}-again`);
    if (hasFailed(repeatedAttempt)) return { attempt: failure, untriedHits };
  }
  return undefined;
}

function explainSingleFailure(suspectHit: StrikeHit | undefined): string {
  const faultTexts = suspectHit?.weatherHits?.map(({ fault }) => describeWeatherFault(fault));
  const repetitionText =
    faultTexts === undefined
      ? 'the event at the same request'
      : `the same faults. The likeliest strike had these: ${faultTexts.join('; ')}`;
  return `not in ${CONFIRMATION_RUNS} more runs with ${repetitionText}`;
}

async function runControl(
  setup: ProofSetup,
  { run, plan }: Attempt,
  { stats, expected }: Baseline,
): Promise<Judgement> {
  const controlPlan = buildRerunPlanWithoutFaults(plan, run);
  const controlRun = await runApplicationOnce(
    setup,
    `${plan.event.name}-without`,
    stats,
    controlPlan,
  );
  return judgeRun(controlRun, controlPlan.event, expected);
}

function explainFailedControl(controlJudgement: Judgement, { stats }: Baseline): string {
  if (stats.kind === 'tests') return 'the tests now also fail without any event';
  return (
    `the same run without the event fails, too: ${summarizeDamage(controlJudgement)}. Probably state is left from an earlier run: keep files in ` +
    'BLUMFELD_RUN_DIR or BLUMFELD_INSTANCE_DIR, and empty other state with --between. If the results depend on the timing of ' +
    'the input, pass --compare TOPIC=last or --ignore'
  );
}
