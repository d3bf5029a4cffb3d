/** Repeats a failed run, to show that its event is the cause, and to find the strike or the faults. */
import { formatCountWithNoun } from '../basics/plural.ts';
import {
  appendNote,
  type Attempt,
  hasFailed,
  runAndJudge,
  summarizeDamage,
  withoutVerdict,
} from './attempt.ts';
import { type Baseline, runApplicationOnce } from './comparing/baseline.ts';
import { type ControlVariation, findControlVariation } from './comparing/control-variation.ts';
import type { ProofEvent } from './events/events.ts';
import type { StrikePlan } from './events/plan.ts';
import { includesWeather, type Strike, type StrikeHit } from './events/strike.ts';
import { describeWeatherFault } from './events/weather-faults.ts';
import { findFewerFaults } from './judging/fewer-faults.ts';
import { sortByDistanceToLoss } from './judging/suspects.ts';
import { type Judgement, judgeRun } from './judging/verdict.ts';
import { buildRerunPlanWithoutFaults } from './running/control-run.ts';
import type { ProofSetup } from './setup.ts';

/** A failure that has to repeat gets this many further runs. */
const CONFIRMATION_RUNS = 2;
/**
 * In multiples of `stuckTimeoutMs`: the time for the search among overlapping faults, and the time
 * after which a service counts as stuck in it.
 */
const FAULT_SEARCH_TIME_FACTOR = 4;
const SEARCH_STUCK_TIMEOUT_FACTOR = 1 / 5;

/** Keeps a failure only if the event has caused it. Returns the variation if that was its cause. */
export async function confirmFailure(
  setup: ProofSetup,
  failure: Attempt,
  baseline: Baseline,
): Promise<Attempt | ControlVariation> {
  const { run, judgement, plan } = failure;
  const markInconclusive = (reason: string): Attempt => ({
    ...failure,
    judgement: withoutVerdict(judgement, `${summarizeDamage(judgement)}, but ${reason}`),
  });

  const controlJudgement = await runControl(setup, failure, baseline);
  const variation = findControlVariation(baseline, controlJudgement);
  if (variation !== undefined) {
    // Another defect remains a failure, because a loss may not come again.
    const { relaxedBaseline } = variation;
    const relaxedJudgement = judgeRun(run, plan.event, relaxedBaseline.expected);
    if (relaxedJudgement.verdict !== 'failed') return variation;

    const relaxedFailure = { ...failure, judgement: relaxedJudgement };
    const result = await confirmFailure(setup, relaxedFailure, relaxedBaseline);
    return 'relaxedBaseline' in result
      ? { ...result, note: appendNote(result.note, variation.note) }
      : withNote(result, variation.note);
  }

  if (controlJudgement.verdict === 'failed') {
    return markInconclusive(explainFailedControl(controlJudgement, baseline));
  }

  // No further strike hits a service that has stopped, so the last one is the likeliest cause.
  const suspectHits =
    judgement.halt === undefined
      ? sortByDistanceToLoss(run.strikeHits, judgement.lost, setup.input)
      : run.strikeHits.toReversed();
  if (includesWeather(run.strikeHits)) {
    const suspects = suspectHits ?? run.strikeHits;
    const narrowedAttempt = await isolateFailingFaults(setup, failure, suspects, baseline);
    if (narrowedAttempt !== undefined) return narrowedAttempt;
  } else if (run.strikeHits.length > 1) {
    const singleStrikeAttempt = await isolateFailingStrike(
      setup,
      plan.event,
      suspectHits ?? run.strikeHits,
      baseline,
    );
    if (singleStrikeAttempt !== undefined) return singleStrikeAttempt;
  }

  // A lost or duplicated record may need a rare moment, so it counts at once. Other failures have
  // to repeat: they may come from a time limit, or from state that the previous run has left.
  // A duplicate that at-least-once allows is no failure, and so confirms none.
  const hasForbiddenDuplicate = baseline.expected.isExactlyOnce && judgement.doubled.length > 0;
  const hasLossOrDuplicate = judgement.lost.length > 0 || hasForbiddenDuplicate;
  let isConfirmed = baseline.stats.kind !== 'tests' && hasLossOrDuplicate;
  for (let i = 0; i < CONFIRMATION_RUNS && !isConfirmed; i++) {
    const repeatedAttempt = await runAndJudge(setup, plan, baseline, `${plan.event.name}-again`);
    isConfirmed = hasFailed(repeatedAttempt);
  }

  if (!isConfirmed) {
    const faultTexts = suspectHits?.[0]?.weatherHits?.map(({ fault }) =>
      describeWeatherFault(fault),
    );
    const repetitionText =
      faultTexts === undefined
        ? 'the event at the same request'
        : `the same faults. The likeliest strike had these: ${faultTexts.join('; ')}`;
    return markInconclusive(`not in ${CONFIRMATION_RUNS} more runs with ${repetitionText}`);
  }
  if (run.strikeHits.length <= 1) return failure;

  const suspectHit = suspectHits?.[0];
  const shownText = suspectHit === undefined ? 'the last one' : 'the likeliest cause';
  const note = `a short search found none of the ${run.strikeHits.length} strikes to have this effect alone; ${shownText} is shown`;
  return withNote({ ...failure, suspectHit }, note);
}

const withNote = (attempt: Attempt, note: string): Attempt => ({
  ...attempt,
  judgement: { ...attempt.judgement, note: appendNote(attempt.judgement.note, note) },
});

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

/** Repeats the strikes of a failed run one at a time, until one fails alone or the time is up. */
async function isolateFailingStrike(
  setup: ProofSetup,
  event: ProofEvent,
  strikeHits: readonly StrikeHit[],
  baseline: Baseline,
  deadlineMs = setup.clock.monotonic() + setup.stuckTimeoutMs,
): Promise<Attempt | undefined> {
  const runName = `${event.name}-alone`;

  for (const { strike } of strikeHits) {
    if (setup.signal.aborted || setup.clock.monotonic() > deadlineMs) break;

    const attempt = await findFailure(setup, { event, strikes: [strike] }, baseline, runName);
    if (attempt !== undefined) return attempt;
  }

  return undefined;
}

/** Finds a strike that fails alone, and then repeats it with fewer and fewer of its faults. */
async function isolateFailingFaults(
  setup: ProofSetup,
  { plan: { event }, judgement }: Attempt,
  strikeHits: readonly StrikeHit[],
  baseline: Baseline,
): Promise<Attempt | undefined> {
  const { clock, signal, stuckTimeoutMs } = setup;
  const deadlineMs = clock.monotonic() + FAULT_SEARCH_TIME_FACTOR * stuckTimeoutMs;
  const isOutOfTime = (): boolean => signal.aborted || clock.monotonic() > deadlineMs;

  // Each run would otherwise wait for more than a minute. Only the last one decides.
  const isStuck = judgement.halt === 'stuck';
  const searchSetup = isStuck
    ? { ...setup, stuckTimeoutMs: SEARCH_STUCK_TIMEOUT_FACTOR * stuckTimeoutMs }
    : setup;

  const strikeAttempt = await isolateFailingStrike(
    searchSetup,
    event,
    strikeHits,
    baseline,
    deadlineMs,
  );
  const strikeHit = strikeAttempt?.run.strikeHits[0];
  if (strikeAttempt === undefined || strikeHit === undefined) return undefined;

  const { strike, weatherHits = [] } = strikeHit;
  const runName = `${event.name}-fewer`;
  let smallestAttempt = strikeAttempt;
  let unjudgedRunCount = 0;
  const failsWith = async (weatherFaults: Strike['weatherFaults']): Promise<boolean> => {
    const plan = { event, strikes: [{ ...strike, weatherFaults }] };
    const attempt = await runAndJudge(searchSetup, plan, baseline, runName).catch(() => undefined);
    if (attempt === undefined || attempt.judgement.verdict === 'not-judged') {
      unjudgedRunCount++;
      return false;
    }

    if (hasFailed(attempt)) smallestAttempt = attempt;
    return hasFailed(attempt);
  };

  const activeFaults = (strike.weatherFaults ?? []).filter((fault) =>
    weatherHits.some((weatherHit) => weatherHit.fault === fault),
  );
  await findFewerFaults(activeFaults, failsWith, isOutOfTime);
  const searchNote = describeFaultSearch(isOutOfTime(), unjudgedRunCount);

  const finalAttempt = isStuck
    ? await findFailure(setup, smallestAttempt.plan, baseline, runName)
    : smallestAttempt;
  if (finalAttempt === undefined) return undefined;

  return withNote(finalAttempt, searchNote);
}

function describeFaultSearch(isOutOfTime: boolean, unjudgedRunCount: number): string {
  const finding = 'these faults are enough for the failure';
  if (isOutOfTime) return `${finding}; the search for fewer ones ran out of time`;
  if (unjudgedRunCount === 0) return `${finding}, and no run with fewer ones has failed`;
  return `${finding}; ${formatCountWithNoun(unjudgedRunCount, 'run')} with fewer ones could not be judged`;
}

/** Returns undefined if the run passes, or has no verdict. */
async function findFailure(
  setup: ProofSetup,
  plan: StrikePlan,
  baseline: Baseline,
  runName: string,
): Promise<Attempt | undefined> {
  const attempt = await runAndJudge(setup, plan, baseline, runName).catch(() => undefined);
  return attempt !== undefined && hasFailed(attempt) ? attempt : undefined;
}
