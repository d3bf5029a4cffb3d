/**
 * Runs the application with one event, and reports what this event has cost. The event is not
 * judged unless a rule applies:
 *
 * - It is survived if its evidence shows that it took place, and if it explains each difference in
 *   the results.
 * - It has failed if it took place, and if a control after the failure is clean.
 */
import type { FaultHit } from '../lab/faults/fault.ts';
import { formatCountWithNoun } from '../basics/plural.ts';
import { getErrorMessage } from '../basics/thrown.ts';
import { type Baseline, runApplicationOnce } from './baseline.ts';
import { buildControlPlan } from './control.ts';
import { formatEvidence } from './evidence.ts';
import { type ProofEvent, listReachableStrikePoints } from './events.ts';
import type { ExpectedResults } from './expected.ts';
import { type StrikePlan, buildTopicStrikePlan, buildStrikePlans, countWritesHit } from './plan.ts';
import { suggestRemedy } from './remedy.ts';
import { CHECK_ROWS_TOPIC } from './rows.ts';
import type { RunResult } from './run.ts';
import { extractFailureLines } from './test-output.ts';
import type { ProofSetup } from './setup.ts';
import { matchesNormalizedName } from './topic-names.ts';
import { explainMistimedStrikes, type StrikeHit } from './strike.ts';
import {
  formatDefectCounts,
  judgeRun,
  type Judgement,
  MISSED_JUDGEMENT,
  type Verdict,
} from './verdict.ts';

export interface EventOutcome extends Judgement {
  readonly event: string;
  readonly about: string;
  readonly struck: FaultHit | undefined;
  /** The number of strikes that hit a write. A broker sees no other work. */
  readonly writesHit?: number;
  readonly strikes: { readonly tried: number; readonly hit: number };
  readonly stuck: RunResult['stuckAt'];
  readonly exits: readonly number[];
  /** The requests around the event, one on a line. */
  readonly evidence: readonly string[];
  readonly remedy: string | undefined;
  /** What the application printed about its failure. */
  readonly outputLines: readonly string[];
  readonly durationMs: number;
}

/** A failure that has to repeat gets this many further runs. */
const CONFIRMATION_RUNS = 2;

/** Of several runs, the report shows the one whose verdict comes first here. */
const VERDICTS_BY_SEVERITY: readonly Verdict[] = [
  'failed',
  'not-judged',
  'twice',
  'survived',
  'missed',
];

const NO_RUN_OUTCOME_DEFAULTS = {
  ...MISSED_JUDGEMENT,
  struck: undefined,
  strikes: { tried: 0, hit: 0 },
  stuck: undefined,
  exits: [],
  evidence: [],
  remedy: undefined,
  outputLines: [],
  durationMs: 0,
};

type Attempt = readonly [RunResult, Judgement, StrikePlan];

/** An interruption or a failure of the proof itself leaves the event not judged. */
export async function proveEvent(
  setup: ProofSetup,
  event: ProofEvent,
  baseline: Baseline,
): Promise<EventOutcome> {
  const { stats, inconclusiveReason } = baseline;
  const defaultOutcome = {
    event: event.name,
    about: event.description,
    ...NO_RUN_OUTCOME_DEFAULTS,
  };
  if (inconclusiveReason !== undefined) {
    return { ...defaultOutcome, verdict: 'not-judged', note: inconclusiveReason };
  }
  const skipReason = event.findSkipReason?.(stats);
  if (
    skipReason !== undefined ||
    (event.strikePoints.length > 0 && listReachableStrikePoints(event, stats).length === 0)
  ) {
    return { ...defaultOutcome, note: skipReason };
  }
  const startedMs = setup.clock.monotonic();
  const outcome = await runStrikePlans(setup, event, baseline).catch(
    (error: unknown) =>
      ({ verdict: 'not-judged', note: getErrorMessage(setup.signal.reason ?? error) }) as const,
  );
  return { ...defaultOutcome, ...outcome, durationMs: setup.clock.monotonic() - startedMs };
}

async function runStrikePlans(
  setup: ProofSetup,
  event: ProofEvent,
  baseline: Baseline,
): Promise<Partial<EventOutcome>> {
  setup.signal.throwIfAborted();
  const { stats, expected } = baseline;
  const attempts: Attempt[] = [];
  const runAttempt = async (plan: StrikePlan): Promise<void> => {
    if (attempts.every(([, { verdict }]) => verdict !== 'failed')) {
      attempts.push(await runAndJudge(setup, plan, baseline));
    }
  };
  for (const plan of buildStrikePlans(event, stats, setup)) await runAttempt(plan);
  const sumOverRuns = (getCount: (run: RunResult) => number): number =>
    attempts.reduce((sum, [run]) => sum + getCount(run), 0);
  const plannedStrikeCount = sumOverRuns(({ tried }) => tried);
  const wasTopicHit = (name: string): boolean =>
    attempts.some(([run]) => run.struck.some((strikeHit) => isWriteTo(name, strikeHit)));
  const topics =
    event.strikesEachTopic === true || (stats.kind === 'tests' && plannedStrikeCount > 0)
      ? listTopicsToStrike(expected)
      : [];
  for (const topic of topics) {
    if (!wasTopicHit(topic)) await runAttempt(buildTopicStrikePlan(topic, event));
  }
  const strikes = {
    tried: sumOverRuns(({ tried }) => tried),
    hit: sumOverRuns(({ struck }) => struck.length),
  };
  const worstAttempt = attempts.reduce((a, b) =>
    VERDICTS_BY_SEVERITY.indexOf(b[1].verdict) < VERDICTS_BY_SEVERITY.indexOf(a[1].verdict) ? b : a,
  );
  const [run, judgement] =
    worstAttempt[1].verdict === 'failed'
      ? await confirmFailure(setup, worstAttempt, baseline)
      : worstAttempt;
  const lastHit = run.struck.at(-1);
  const hasDamage = judgement.verdict === 'failed' || judgement.verdict === 'twice';
  const strikePointText = run.struck.length === 1 ? lastHit?.strike.place.description : undefined;
  const outcome = {
    ...judgement,
    about:
      strikePointText === undefined
        ? event.description
        : `${event.description}; this strike hit ${strikePointText}`,
    strikes,
    writesHit: sumOverRuns(({ struck }) => countWritesHit(event, struck)),
    struck: lastHit?.hit,
    stuck: run.stuckAt,
    exits: run.exits,
    evidence: hasDamage ? formatEvidence(run) : [],
    remedy: hasDamage ? suggestRemedy(event, judgement, run) : undefined,
    outputLines: selectOutputLines(run, event, judgement),
  };
  if (judgement.verdict === 'failed' || judgement.verdict === 'not-judged') return outcome;
  // A command without input may do all its work in one request.
  if (
    strikes.hit <
    (stats.kind === 'service' ? plannedStrikeCount / 2 : Math.min(plannedStrikeCount, 1))
  ) {
    const note = `only ${strikes.hit} of ${formatCountWithNoun(strikes.tried, 'strike')} hit. Give it more work, or pass --without`;
    return { ...outcome, verdict: 'not-judged', note };
  }
  const mistimingReason = explainMistimedStrikes(attempts.flatMap(([{ struck }]) => struck));
  if (mistimingReason !== undefined) {
    return { ...outcome, verdict: 'not-judged', note: mistimingReason };
  }
  // A topic may be written only at the start.
  const missedTopics = topics.filter((topic) => !wasTopicHit(topic));
  if (missedTopics.length === 0) return outcome;
  return {
    ...outcome,
    note: [judgement.note ?? [], `it never struck a write to ${missedTopics.join(', ')}`]
      .flat()
      .join('; '),
  };
}

export function selectOutputLines(
  { exits, endings, printed }: RunResult,
  { forbidsExit }: ProofEvent,
  { halt: haltReason }: Judgement,
): string[] {
  if (haltReason === 'stuck') return extractFailureLines(printed);
  return exits.length === 0
    ? []
    : extractFailureLines(endings.at(forbidsExit === true ? 0 : -1)?.printed ?? printed);
}

const isWriteTo = (name: string, { hit, strike: { place: strikePoint } }: StrikeHit): boolean =>
  strikePoint.isAfterProcessing !== true &&
  hit?.api === 'Produce' &&
  hit.partitions.some(({ topic }) => matchesNormalizedName(topic, name));

const listTopicsToStrike = ({ comparisons, intermediateTopics }: ExpectedResults): string[] =>
  [...comparisons].flatMap(([topic, { mode }]) =>
    topic !== CHECK_ROWS_TOPIC &&
    (mode !== 'none' || intermediateTopics.retryTopics.includes(topic))
      ? [topic]
      : [],
  );

/** Keeps a failure only if the event has caused it. */
async function confirmFailure(
  setup: ProofSetup,
  failure: Attempt,
  baseline: Baseline,
): Promise<Attempt> {
  const [run, judgement, plan] = failure;
  const { name } = plan.event;
  const markInconclusive = (reason: string): Attempt => [
    run,
    withoutVerdict(judgement, `${summarizeDamage(judgement)}, but ${reason}`),
    plan,
  ];
  const controlProblem = await findControlRunProblem(setup, failure, baseline);
  if (controlProblem !== undefined) return markInconclusive(controlProblem);
  const singleStrikeAttempt =
    run.struck.length > 1 ? await isolateFailingStrike(setup, failure, baseline) : undefined;
  if (singleStrikeAttempt !== undefined) return singleStrikeAttempt;
  // A loss or a copy may need a rare moment. Other faults may come from a time limit, or from what
  // only the run before has left.
  let isCertain =
    baseline.stats.kind !== 'tests' && judgement.lost.length + judgement.doubled.length > 0;
  for (let repeat = 0; repeat < CONFIRMATION_RUNS && !isCertain; repeat++) {
    isCertain = (await runAndJudge(setup, plan, baseline, `${name}-again`))[1].verdict === 'failed';
  }
  if (!isCertain) {
    return markInconclusive(
      `not in ${CONFIRMATION_RUNS} more runs with the event at the same request`,
    );
  }
  if (run.struck.length <= 1) return failure;
  const note = `none of the ${run.struck.length} strikes had this effect when it was repeated alone; the last one is shown`;
  return [run, { ...judgement, note: [judgement.note ?? [], note].flat().join('; ') }, plan];
}

/** Returns undefined if the control is clean. */
async function findControlRunProblem(
  setup: ProofSetup,
  [run, judgement, plan]: Attempt,
  { stats, expected }: Baseline,
): Promise<string | undefined> {
  const controlPlan = buildControlPlan(plan, run);
  // An order that varies by itself explains no other fault.
  const hasOtherDefects = judgement.lost.length + judgement.wrong.length > 0;
  const unorderedTopics = hasOtherDefects
    ? new Set(expected.outputCountByTopic.keys())
    : expected.unorderedTopics;
  const controlJudgement = judgeRun(
    await runApplicationOnce(setup, `${plan.event.name}-without`, stats, controlPlan),
    controlPlan.event,
    {
      ...expected,
      unorderedTopics,
    },
  );
  if (controlJudgement.verdict !== 'failed') return undefined;
  if (stats.kind === 'tests') return 'the tests now also fail without any event';
  return (
    `the same run without the event fails, too: ${summarizeDamage(controlJudgement)}. Probably state is left from an earlier run: keep files in ` +
    'BLUMFELD_RUN_DIR or BLUMFELD_INSTANCE_DIR, and empty other state with --between. If the results depend on the timing of ' +
    'the input, pass --compare TOPIC=last or --ignore'
  );
}

/** Repeats the strikes of a failed run one at a time, until one of them fails alone. */
async function isolateFailingStrike(
  setup: ProofSetup,
  [run, judgement, { event }]: Attempt,
  baseline: Baseline,
): Promise<Attempt | undefined> {
  // No further strike hits a service that has stopped, so the last one is the likeliest cause.
  for (const { strike: plannedStrike } of judgement.halt === undefined
    ? run.struck
    : run.struck.toReversed()) {
    if (setup.signal.aborted) break;
    const singleStrikeAttempt = await runAndJudge(
      setup,
      { event, strikes: [plannedStrike] },
      baseline,
      `${event.name}-alone`,
    ).catch(() => undefined);
    if (singleStrikeAttempt?.[1].verdict === 'failed') return singleStrikeAttempt;
  }
  return undefined;
}

async function runAndJudge(
  setup: ProofSetup,
  plan: StrikePlan,
  baseline: Baseline,
  name = plan.event.name,
): Promise<Attempt> {
  const { event, strikes } = plan;
  const { expected, stats } = baseline;
  const run = await runApplicationOnce(setup, name, stats, plan);
  const judgement = judgeRun(run, event, expected);
  if (run.struck.length > 0 || strikes.length === 0) {
    const evidence = event.verifyOccurred(run);
    return [run, evidence === true ? judgement : withoutVerdict(judgement, evidence), plan];
  }
  if (judgement.verdict === 'failed') {
    return [
      run,
      withoutVerdict(judgement, `${summarizeDamage(judgement)}, although no strike has hit`),
      plan,
    ];
  }
  if (stats.kind === 'service' || strikes.every(({ from }) => from === 0)) {
    return [run, MISSED_JUDGEMENT, plan];
  }
  // The command sent fewer, larger requests than before. Its first one is certain to come.
  return runAndJudge(
    setup,
    { event, strikes: strikes.map((plannedStrike) => ({ ...plannedStrike, from: 0, chance: 0 })) },
    baseline,
    name,
  );
}

const withoutVerdict = (judgement: Judgement, note: string): Judgement => ({
  ...judgement,
  verdict: 'not-judged',
  note,
});

const summarizeDamage = (judgement: Judgement): string =>
  [judgement.halt ?? [], formatDefectCounts(judgement)].flat().join(', ') ||
  (judgement.note ?? 'it failed');
