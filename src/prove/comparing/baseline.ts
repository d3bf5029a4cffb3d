/**
 * Runs the application twice without an event (an injected failure), to learn what it writes and
 * what varies.
 */
import {
  compareWithExpected,
  type ExpectedResults,
  deriveExpectedResults,
  collectOutputRecords,
} from './expected.ts';
import { formatLaggingPartitions } from '../running/lag.ts';
import { buildComparisonNotes } from '../reporting/notes.ts';
import { explainNothingToCompare } from './nothing-compared.ts';
import type { StrikePlan } from '../events/plan.ts';
import {
  adviseOnOffByOneCommit,
  describePersistentErrors,
  FLUSH_ADVICE,
} from '../reporting/remedy.ts';
import { COMMIT_APIS } from '../running/requests.ts';
import {
  countRequestsByApi,
  NOT_CONNECTED_MESSAGE,
  type BaselineStats,
  computeBaselineStats,
  type RunResult,
} from '../running/run.ts';
import { runService } from '../running/service.ts';
import type { ProofSetup } from '../setup.ts';
import {
  extractFailureLines,
  hasTestResults,
  describeCommandFailure,
} from '../reporting/test-output.ts';
import { runTests } from '../running/tests.ts';
import { CHECK_OUTPUT_PSEUDO_TOPIC } from './rows.ts';
import { detectVaryingFields } from './varying.ts';
import { buildCallNotes, withExpectedCalls } from './call-baseline.ts';
import { explainUnusedDependency } from '../events/dependency-calls.ts';
import { describeCrashes, explainVariationWithCrashes } from './crashes.ts';
import { runEndpoint } from '../running/endpoint.ts';

export interface Baseline {
  readonly expected: ExpectedResults;
  readonly stats: BaselineStats;
  /**
   * Notes for the report: what is not compared, and the risks that the requests show even without
   * an event.
   */
  readonly notes: readonly string[];
  /**
   * Describes the application's crashes in these two runs, if there were any. It is also the first
   * of `notes`.
   */
  readonly crashNote?: string | undefined;
  /** Why the runs leave nothing to compare. If it is set, no event is run. */
  readonly inconclusiveReason: string | undefined;
}

/**
 * Runs the application once. Rejects if the run cannot be completed, so that there is no result to
 * judge: for example, if the application does not start to read its input in time, or is still
 * working when the run's time limit ends. An application that gets stuck gives an ordinary result.
 */
export function runApplicationOnce(
  baseSetup: ProofSetup,
  name: string,
  baselineStats?: BaselineStats,
  plan?: StrikePlan,
): Promise<RunResult> {
  const setup = { ...baseSetup, startBroker: () => baseSetup.startBroker(plan?.event.isWorstCase) };
  const runApplication = selectRunner(setup);
  const planWithStrikes = plan?.strikes.length === 0 ? undefined : plan;
  return runApplication(setup, name, baselineStats, planWithStrikes);
}

function selectRunner({ prepareCaller, input }: ProofSetup): typeof runService {
  if (prepareCaller !== undefined) return runEndpoint;
  return input.length > 0 ? runService : runTests;
}

/**
 * Runs the application twice without an event, and derives the expected results. Throws an Error if
 * it fails in one of these runs.
 */
export async function recordBaseline(
  setup: ProofSetup,
  isExactlyOnce: boolean | undefined,
): Promise<Baseline> {
  const firstRun = await runApplicationOnce(setup, 'quiet-1');
  assertBaselineRunSucceeded(firstRun, setup);

  const isCalled = firstRun.calls !== undefined;
  const firstRunRecords = collectOutputRecords(firstRun);
  const matchesFirstRun: BaselineStats['isComplete'] = (outputs, rows) => {
    const records = collectOutputRecords({ outputs, checkCommandRows: rows });
    if (isCalled) return records.length >= firstRunRecords.length;

    const { remainingDifference: difference } = detectVaryingFields(
      firstRunRecords,
      records,
      setup.ignoredFields,
    );
    const differenceCount =
      difference.lost.length + difference.wrong.length + difference.added.length;
    return firstRunRecords.length > 0 && differenceCount === 0;
  };

  const firstRunStats = computeBaselineStats([firstRun], matchesFirstRun);
  const secondRun = await runApplicationOnce(setup, 'quiet-2', firstRunStats);
  assertBaselineRunSucceeded(secondRun, setup);

  const runs = [firstRun, secondRun] as const;
  const expectedRecords = deriveExpectedResults(firstRun, secondRun, setup, isExactlyOnce);
  const expected = isCalled ? withExpectedCalls(expectedRecords, runs) : expectedRecords;
  const baselineStats = computeBaselineStats(runs, (outputs, rows, acceptedIds = []) => {
    const { difference } = compareWithExpected(expected, {
      outputs,
      checkCommandRows: rows,
      calls: { acceptedIds },
    });
    return expected.outputs.length > 0 && difference.lost.length + difference.wrong.length === 0;
  });

  const crashNote = describeCrashes(runs);
  const notes = [
    ...(crashNote === undefined ? [] : [crashNote]),
    ...(setup.schemas?.notes ?? []),
    ...(isCalled ? buildCallNotes(expected) : buildComparisonNotes(expected, firstRun, setup)),
    ...setup.describeRecordedRisks(firstRun.requests, {
      isTest: firstRun.isTest,
      normalizeTopicName: expected.normalizeTopicName,
    }),
  ];
  return {
    expected,
    stats: { ...baselineStats, lacksLastRecord: (outputs) => lacksLastRecord(expected, outputs) },
    notes,
    crashNote,
    inconclusiveReason:
      (isCalled ? undefined : explainVariationWithCrashes(runs, expected, setup)) ??
      explainUnusedDependency(baselineStats.dependencyUsages ?? []) ??
      explainNothingToCompare(runs, expected),
  };
}

function lacksLastRecord(expected: ExpectedResults, outputs: RunResult['outputs']): boolean {
  const { lost: lostRecords } = compareWithExpected(expected, { outputs }).difference;
  const lastRecordByTopic = new Map(expected.outputs.map((record) => [record.topic, record]));

  return lostRecords.some(({ topic, key, value }) => {
    const lastRecord = lastRecordByTopic.get(topic);
    return (
      topic !== CHECK_OUTPUT_PSEUDO_TOPIC && lastRecord?.key === key && lastRecord.value === value
    );
  });
}

function assertBaselineRunSucceeded(run: RunResult, setup: ProofSetup): void {
  const reason = run.isTest ? findTestRunProblem(run) : findServiceRunProblem(run);
  if (reason === undefined) return;

  throw new Error(
    [
      `without any event, ${reason}`,
      ...(run.exceededSizeLimits ?? []),
      ...(setup.schemas?.notes ?? []),
      ...extractFailureLines(run.outputTail),
    ].join('\n'),
  );
}

export function findTestRunProblem({
  exitCodes: [exitCode],
  outputTail,
  requests,
}: RunResult): string | undefined {
  const isConnected = requests.length > 0;
  if (exitCode === undefined && hasTestResults(outputTail)) {
    return 'the process stays after its tests have ended: a client is probably still open';
  }
  if (exitCode === undefined) {
    return 'the command does not end. Is it a service? Then pass records for it with --input TOPIC=FILE';
  }

  if (exitCode !== 0) {
    const reason = `${describeCommandFailure(outputTail)} with exit code ${exitCode}`;
    return isConnected ? reason : `${reason}. ${NOT_CONNECTED_MESSAGE}`;
  }

  // Hints at a missing flush if the command may be a producer, which can exit with its records
  // still buffered, even before it has connected.
  const mayBeProducer = !hasTestResults(outputTail) && requests.every(({ api }) => api !== 'Fetch');
  const flushHint = mayBeProducer
    ? `\nIf it sends records, they may have stayed in its buffer. ${FLUSH_ADVICE}`
    : '';
  if (!isConnected) {
    return `the command succeeds, but no event can strike it. ${NOT_CONNECTED_MESSAGE}${flushHint}`;
  }

  const requestCountByApi = countRequestsByApi(requests);
  const canBeStruck = ['Produce', ...COMMIT_APIS].some((api) => requestCountByApi.has(api));
  if (canBeStruck) return undefined;
  return `the command neither writes records nor commits offsets, so that no event can strike it${flushHint}`;
}

export function findServiceRunProblem(run: RunResult): string | undefined {
  const { remainingLag, hasExhaustedRestarts, exitCodes } = run;
  if (remainingLag === undefined) return undefined;

  const problem = hasExhaustedRestarts
    ? `ends with exit code ${exitCodes.at(-1)} each time it is started`
    : 'has not committed all records';
  const remainingLagText = formatLaggingPartitions(remainingLag);
  const lagSuffix = remainingLagText === '' ? '' : `: ${remainingLagText} are left`;
  const advice = [
    ...describePersistentErrors(run),
    ...(hasExhaustedRestarts ? [] : adviseOnOffByOneCommit(run)),
  ];

  return [`the application ${problem}${lagSuffix}`, ...advice].join('\n');
}
