/**
 * Collects the result of one run of the application, and derives statistics from the baseline runs,
 * those without an event (an injected failure). A strike is one injection of an event.
 */
import type { Kafka } from '../../client/kafka.ts';
import { explainSizeLimit } from '../../client/writer/size-limits.ts';
import type { RecordedRequest } from '../../lab/requests/recorded-request.ts';
import type { OutputRecord } from '../comparing/comparison.ts';
import type { GroupSubscription } from './lag.ts';
import type { RunObservations } from '../events/observed.ts';
import {
  createAdvancingCommitFilter,
  COMMIT_APIS,
  GROUP_MEMBERSHIP_APIS,
  getProduceFields,
} from './requests.ts';
import { findReread, type Reread } from '../judging/rereads.ts';
import type { OffsetAtRequest } from './traffic.ts';
import type { CheckCommandOutput } from '../setup.ts';
import { findTopicsWrittenAndRead } from '../comparing/side-topics.ts';
import type { DependencyUsage, StrikeHit } from '../events/strike.ts';
import type { ProcessExit, ApplicationTrialRun } from './trial.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { ACKS_ALL } from '../../wire/special-values.ts';
import type { Dependency } from './dependency.ts';

export const NOT_CONNECTED_MESSAGE =
  'It has sent nothing to the broker of this run: KAFKA_BOOTSTRAP_SERVERS contains the address, and --env NAME sets another variable';

/**
 * If a service's commits are further apart than this although it has input, it is taken to commit
 * on a timer.
 */
const TIMED_COMMIT_THRESHOLD_MS = 800;
const MS_PER_SECOND = 1000;

/**
 * A `service` gets the records of `--input`. A `job` and a `relay` write without input: a job ends
 * by itself, and a relay runs for ever. An `endpoint` gets the calls of `--caller`.
 */
export type ApplicationKind = 'service' | 'tests' | 'job' | 'relay' | 'endpoint';

export interface CallerResult {
  readonly acceptedIds: readonly string[];
  /**
   * The number of request-response exchanges that passed the forwarder. One call may need several,
   * for example for a TLS handshake.
   */
  readonly exchangeCount: number;
  /**
   * Whether the service accepted a call again after each strike. `no-call-left`: the caller ended
   * before that could be seen.
   */
  readonly recovery: 'recovered' | 'stuck' | 'no-call-left';
}

/** What the runs without an event have shown. */
export interface BaselineStats {
  readonly kind: ApplicationKind;
  /**
   * The number of requests by API, from the baseline run with the fewest. Commits count only if
   * they raise an offset.
   */
  readonly requestCountByApi: ReadonlyMap<string, number>;
  readonly usesAcksAll: boolean;
  readonly hasMembers: boolean;
  /** Whether the application keeps state in topics, as Kafka Streams does. */
  readonly hasStateTopics: boolean;
  readonly compactedInputs: readonly string[];
  /** Whether `--check` prints rows before the application has worked. */
  readonly checkPrintsRowsBeforeInput: boolean;
  /**
   * The number of written records plus rows of `--check` at the end of a baseline run, whichever
   * run has more.
   */
  readonly resultCount: number;
  /** The interval of the service's commit timer. 0 if it commits promptly, or has no input. */
  readonly commitIntervalMs: number;
  /** The time from input to its commit, for each record. */
  readonly timePerRecordMs: number;
  readonly subscriptions: readonly GroupSubscription[];
  readonly longestPauseMs: number;
  readonly durationMs: number;
  readonly calls?: CallerResult | undefined;
  readonly dependencyUsages?: readonly DependencyUsage[];
  /** Whether these outputs contain all that the application should write. */
  isComplete(
    outputs: readonly OutputRecord[],
    rows?: CheckCommandOutput,
    acceptedIds?: readonly string[],
  ): boolean;
  /**
   * Whether the last expected record of a topic is missing. Absent until both baseline runs have
   * ended.
   */
  lacksLastRecord?(outputs: readonly OutputRecord[]): boolean;
}

export interface RunResult {
  readonly outputs: readonly OutputRecord[];
  /** The number of outputs that the application wrote before it got any input. */
  readonly outputCountBeforeInput: number;
  /** The rows that `--check` printed before and after the run. Undefined without that flag. */
  readonly checkCommandRows?: CheckCommandOutput | undefined;
  /** For each input topic, the number of partitions that got records. */
  readonly inputPartitionCountByTopic: ReadonlyMap<string, number>;
  readonly requests: readonly RecordedRequest[];
  /** A sentence for each topic whose writes were too large. */
  readonly exceededSizeLimits?: readonly string[];
  readonly readStarts: readonly OffsetAtRequest[];
  readonly reread: Reread | undefined;
  readonly longestPauseMs: number;
  readonly durationMs: number;
  readonly subscriptions: readonly GroupSubscription[];
  readonly compactedTopics: ReadonlySet<string>;
  readonly inputChunks: ApplicationTrialRun['inputChunks'];
  /** The strikes that took effect. */
  readonly strikeHits: readonly StrikeHit[];
  readonly observations: RunObservations;
  /** The number of strikes that were tried. */
  readonly attemptedStrikeCount: number;
  /** The exit codes of the application when it ended by itself. */
  readonly exitCodes: readonly number[];
  /** The details of each exit in `exitCodes`. */
  readonly exitDetails: readonly ProcessExit[];
  /** Whether a service has ended so often that it was not started again. */
  readonly hasExhaustedRestarts: boolean;
  /**
   * The input records that the application never committed, by partition. Undefined if it has
   * finished.
   */
  readonly remainingLag: ReadonlyMap<string, number> | undefined;
  /** The last lines that the application printed. */
  readonly outputTail: string;
  /** Whether the command ends by itself, so that its exit code counts. */
  readonly isTest: boolean;
  /** Whether the command writes without input, and is no test. */
  readonly isProducer?: boolean;
  /** What came of the calls of `--caller`. Absent without that flag. */
  readonly calls?: CallerResult;
  readonly dependencies?: readonly Pick<Dependency, 'name' | 'callCount' | 'callCountPerRecord'>[];
}

export async function collectRunResult(
  trial: ApplicationTrialRun,
  durationMs: number,
  remainingLag: RunResult['remainingLag'],
): Promise<RunResult> {
  const { traffic, exits, outputTail } = trial;
  trial.captureRaceConditions();
  const outputs = await trial.readOutputs();
  const requests = traffic.requests;

  return {
    outputs,
    outputCountBeforeInput: trial.outputCountBeforeInput,
    checkCommandRows: await trial.readFinalRows(),
    inputPartitionCountByTopic: trial.inputPartitionCountByTopic,
    requests,
    exceededSizeLimits: await explainExceededSizeLimits(requests, trial.kafka),
    readStarts: traffic.readStarts,
    reread: findReread(requests, traffic.readStarts, trial.inputEnds),
    subscriptions: (await trial.measureBacklog()).committedSubscriptions,
    longestPauseMs: traffic.longestPauseMs,
    durationMs,
    compactedTopics: await trial.listCompactedTopics(),
    inputChunks: trial.inputChunks,
    strikeHits: trial.strikeHits,
    observations: trial.observations,
    attemptedStrikeCount: trial.attemptedStrikeCount,
    exitCodes: exits.map(({ exitCode }) => exitCode),
    exitDetails: [...exits],
    hasExhaustedRestarts: trial.hasExhaustedRestarts,
    remainingLag,
    outputTail,
    isTest: trial.isExpectedToExit,
    dependencies: trial.dependencies,
  };
}

function explainExceededSizeLimits(
  requests: RunResult['requests'],
  kafka: Kafka,
): Promise<string[]> {
  const explanations = (['MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE'] as const).flatMap((name) => {
    const topics = requests.flatMap(({ api, error, topics }) =>
      api === 'Produce' && error === name ? topics : [],
    );
    return [...new Set(topics)].map(
      async (topic) =>
        `Its writes got ${name}: ${await explainSizeLimit(kafka, topic, ErrorCode[name])}`,
    );
  });
  return Promise.all(explanations);
}

export function countRequestsByApi(
  requests: RunResult['requests'],
): BaselineStats['requestCountByApi'] {
  const isAdvancing = createAdvancingCommitFilter();
  return countOccurrences(
    requests
      .filter((request) => isAdvancing(request) || !COMMIT_APIS.includes(request.api))
      .map(({ api }) => api),
  );
}

export function computeBaselineStats(
  runs: readonly RunResult[],
  isComplete: BaselineStats['isComplete'],
): BaselineStats {
  const maxOverRuns = (getValue: (run: RunResult) => number): number =>
    Math.max(...runs.map(getValue));
  const allRequests = runs.flatMap(({ requests }) => requests);

  return {
    kind: classifyApplication(runs),
    requestCountByApi: mergeMinCounts(runs.map(({ requests }) => countRequestsByApi(requests))),
    usesAcksAll: allRequests.some(isAcksAllProduce),
    hasMembers: allRequests.some(({ api }) => GROUP_MEMBERSHIP_APIS.includes(api)),
    hasStateTopics: runs.some(keepsStateInTopics),
    compactedInputs: runs[0] === undefined ? [] : listCompactedInputs(runs[0]),
    subscriptions: runs[0]?.subscriptions ?? [],
    checkPrintsRowsBeforeInput: runs.some(
      ({ checkCommandRows }) => (checkCommandRows?.linesBeforeInput.length ?? 0) > 0,
    ),
    resultCount: maxOverRuns(
      ({ outputs, checkCommandRows }) =>
        outputs.length + (checkCommandRows?.linesAfterInput.length ?? 0),
    ),
    ...measureCommitTiming(runs[0]),
    longestPauseMs: maxOverRuns(({ longestPauseMs }) => longestPauseMs),
    durationMs: maxOverRuns(({ durationMs }) => durationMs),
    calls: runs.at(-1)?.calls,
    dependencyUsages: measureDependencyUsage(runs.at(-1)),
    isComplete,
  };
}

/**
 * Counts the calls to each service of `--dependency`, in total and for each record. Pass the last
 * baseline run: it ends as soon as the work is done, so it has the fewest idle polling calls.
 */
function measureDependencyUsage(run: RunResult | undefined): DependencyUsage[] {
  if (run === undefined) return [];

  const recordCount = Math.max(1, run.calls?.acceptedIds.length ?? run.outputs.length);
  return (run.dependencies ?? []).map(({ name, callCount, callCountPerRecord }) => ({
    name,
    callCount,
    callCountPerRecord: Math.max(1, callCountPerRecord ?? Math.round(callCount / recordCount)),
  }));
}

const keepsStateInTopics = (run: RunResult): boolean =>
  [...findTopicsWrittenAndRead(run)].some(
    (topic) => run.compactedTopics.has(topic) || topic.endsWith('-repartition'),
  );

const listCompactedInputs = (run: RunResult): string[] =>
  [...run.inputPartitionCountByTopic.keys()].filter((topic) => run.compactedTopics.has(topic));

function classifyApplication(runs: readonly RunResult[]): ApplicationKind {
  if (runs.some(({ calls }) => calls !== undefined)) return 'endpoint';

  const isTest = runs.some((run) => run.isTest);
  if (runs.every(({ isProducer }) => isProducer === true)) return isTest ? 'job' : 'relay';
  return isTest ? 'tests' : 'service';
}

function countOccurrences(names: readonly string[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
  return counts;
}

/**
 * Takes the lowest count of each API, because clients batch differently in each run, and a strike
 * has to aim at a request that each run sends.
 */
function mergeMinCounts(
  countsPerRun: readonly ReadonlyMap<string, number>[],
): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const [name, count] of countsPerRun.flatMap((runCounts) => [...runCounts])) {
    counts.set(name, Math.min(count, counts.get(name) ?? count));
  }
  return counts;
}

/**
 * Measures how long the service takes to commit input. It uses the first run's second chunk, which
 * arrives right after a commit, when the application has warmed up.
 */
function measureCommitTiming(
  run: RunResult | undefined,
): Pick<BaselineStats, 'commitIntervalMs' | 'timePerRecordMs'> {
  const [firstChunk, secondChunk, thirdChunk] = run?.inputChunks ?? [];
  const chunk = secondChunk ?? firstChunk;
  if (run === undefined || chunk === undefined) return { commitIntervalMs: 0, timePerRecordMs: 0 };

  const chunkEndMs = thirdChunk?.timeMs ?? Infinity;
  const measureDelays = (requests: RunResult['requests']): number[] =>
    requests
      .filter(({ timeMs }) => timeMs >= chunk.timeMs && timeMs < chunkEndMs)
      .map(({ timeMs }) => timeMs - chunk.timeMs);

  const commits = run.requests.filter(createAdvancingCommitFilter());
  const commitDelaysMs = measureDelays(commits);
  const [firstDelayMs = 0] = commitDelaysMs;
  const previousCommit = commits.findLast(({ timeMs }) => timeMs < chunk.timeMs);
  const nextCommit = commits.find(({ timeMs }) => timeMs >= chunk.timeMs);
  const commitIntervalMs =
    firstDelayMs > 0 && nextCommit !== undefined
      ? measureTimerIntervalMs(previousCommit?.timeMs ?? chunk.timeMs, nextCommit, run.requests)
      : 0;

  // Without a commit, the last write shows when the work was done.
  const workMs =
    commitDelaysMs.at(-1) ??
    measureDelays(run.requests.filter(({ api }) => api === 'Produce')).at(-1) ??
    0;

  return { commitIntervalMs, timePerRecordMs: workMs / chunk.count };
}

/**
 * Returns the interval of the timer that has sent `commit`, or 0 if it came too soon for a timer.
 * The interval is assumed to be a whole number of seconds.
 */
function measureTimerIntervalMs(
  previousProgressMs: number,
  commit: RecordedRequest,
  requests: readonly RecordedRequest[],
): number {
  const toIntervalMs = (sinceMs: number): number =>
    roundTimerInterval(commit.timeMs - sinceMs, MS_PER_SECOND);
  const progressIntervalMs = toIntervalMs(previousProgressMs);

  // Also measures from the previous commit of any kind. On a busy machine, the input may miss one
  // tick, whose commit repeats the former offsets, and the gap is then a multiple of the interval.
  const lastCommit = requests.findLast(
    ({ api, connectionId, timeMs }) =>
      api === commit.api && connectionId === commit.connectionId && timeMs < commit.timeMs,
  );
  const lastIntervalMs = toIntervalMs(Math.max(previousProgressMs, lastCommit?.timeMs ?? 0));
  const fitsTimer = lastIntervalMs > 0 && progressIntervalMs % lastIntervalMs === 0;
  return fitsTimer ? lastIntervalMs : progressIntervalMs;
}

/**
 * Rounds the gap between two commits to `precisionMs`. Returns 0 if they are too close for a timer.
 */
export const roundTimerInterval = (gapMs: number, precisionMs: number): number =>
  gapMs > TIMED_COMMIT_THRESHOLD_MS ? Math.round(gapMs / precisionMs) * precisionMs : 0;

const isAcksAllProduce = (request: RecordedRequest): boolean =>
  request.api === 'Produce' && getProduceFields(request).acks === ACKS_ALL;
