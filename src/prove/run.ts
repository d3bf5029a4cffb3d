/** The result of one run of the application. */
import type { RecordedRequest } from '../lab/requests/recorded-request.ts';
import type { OutputRecord } from './comparison.ts';
import type { Reader } from './lag.ts';
import type { Observed } from './observed.ts';
import { advancing, COMMITS, OF_MEMBERS, writeIn } from './requests.ts';
import type { Rows } from './setup.ts';
import { readBackIn } from './side-topics.ts';
import type { Struck } from './strike.ts';
import type { Exit, Trial } from './trial.ts';
import { ACKS_ALL } from '../wire/special-values.ts';

export const NOT_CONNECTED =
  'It has sent nothing to the broker of this run: KAFKA_BOOTSTRAP_SERVERS contains the address, and --env NAME sets another variable';

/** A service whose commits are further apart than this, although input has come, probably commits on a timer. */
const PROMPT_COMMIT_MS = 800;
const MS_PER_SECOND = 1000;

/** A `service` gets input. A `job` and a `relay` write without any: a job ends by itself, and a relay runs for ever. */
export type Kind = 'service' | 'tests' | 'job' | 'relay';

/** What the runs without an event have shown. */
export interface Quiet {
  readonly kind: Kind;
  /** The number of requests by API. Commits only count if they advance. */
  readonly counts: ReadonlyMap<string, number>;
  readonly isAckedByAll: boolean;
  readonly hasMembers: boolean;
  /** Whether the application keeps state in topics, as Kafka Streams does. */
  readonly hasState: boolean;
  readonly compactedInputs: readonly string[];
  /** Whether `--check` prints rows before the application has worked. */
  readonly hasRowsBefore: boolean;
  /** The number of records and rows at the end. */
  readonly resultCount: number;
  /** 0 for a service that commits promptly, and without input. */
  readonly commitIntervalMs: number;
  /** The time from input to its commit, for each record. */
  readonly recordMs: number;
  readonly readers: readonly Reader[];
  readonly longestPauseMs: number;
  readonly durationMs: number;
  /** Whether these outputs contain all that the application should write. */
  isComplete(outputs: readonly OutputRecord[], rows?: Rows): boolean;
}

export interface Run {
  readonly outputs: readonly OutputRecord[];
  /** The number of outputs that the application wrote before it got any input. */
  readonly outputsBefore: number;
  /** Undefined without `--check`. */
  readonly rows?: Rows | undefined;
  /** For each input topic, the number of partitions that got records. */
  readonly partitions: ReadonlyMap<string, number>;
  readonly requests: readonly RecordedRequest[];
  readonly longestPauseMs: number;
  readonly durationMs: number;
  readonly readers: readonly Reader[];
  readonly compacted: ReadonlySet<string>;
  readonly portions: Trial['portions'];
  readonly struck: readonly Struck[];
  readonly observed: Observed;
  /** The number of strikes that were tried. */
  readonly tried: number;
  /** The exit codes of the application when it ended by itself. */
  readonly exits: readonly number[];
  /** When and why it ended, for each of these exit codes. */
  readonly endings: readonly Exit[];
  /** Whether a service has ended so often that it was not started again. */
  readonly hasGivenUp: boolean;
  /** Input records that the application never read, or undefined if it has finished. */
  readonly stuckAt: ReadonlyMap<string, number> | undefined;
  /** The last lines that the application printed. */
  readonly printed: string;
  /** Whether the command ends by itself, so that its exit code counts. */
  readonly isTest: boolean;
  /** Whether the command writes without input, and is no test. */
  readonly isProducer?: boolean;
}

export async function runOf(trial: Trial, durationMs: number, stuckAt: Run['stuckAt']): Promise<Run> {
  const { traffic, exits, output } = trial;
  trial.noteRaces();
  const outputs = await trial.outputs();
  const requests = traffic.requests;
  return {
    outputs,
    outputsBefore: trial.outputsBefore,
    rows: await trial.rows(),
    partitions: trial.partitions,
    requests,
    readers: (await trial.backlog()).readers,
    longestPauseMs: traffic.longestPauseMs,
    durationMs,
    compacted: await trial.compactedTopics(),
    portions: trial.portions,
    struck: trial.struck,
    observed: trial.observed,
    tried: trial.tried,
    exits: exits.map(({ status }) => status),
    endings: [...exits],
    hasGivenUp: trial.hasGivenUp,
    stuckAt,
    printed: output,
    isTest: trial.endsByItself,
  };
}

export function countsIn(requests: Run['requests']): Quiet['counts'] {
  const isAdvancing = advancing();
  return tally(requests.filter((one) => isAdvancing(one) || !COMMITS.includes(one.api)).map(({ api }) => api));
}

export function quietOf(runs: readonly Run[], isComplete: Quiet['isComplete']): Quiet {
  const most = (numberOf: (run: Run) => number): number => Math.max(...runs.map(numberOf));
  const all = runs.flatMap(({ requests }) => requests);
  return {
    kind: kindOf(runs),
    counts: fewest(runs.map(({ requests }) => countsIn(requests))),
    isAckedByAll: all.some(isAckedByAll),
    hasMembers: all.some(({ api }) => OF_MEMBERS.includes(api)),
    hasState: runs.some((run) =>
      [...readBackIn(run)].some((topic) => run.compacted.has(topic) || topic.endsWith('-repartition')),
    ),
    compactedInputs: runs
      .slice(0, 1)
      .flatMap(({ compacted, partitions }) => [...partitions.keys()].filter((topic) => compacted.has(topic))),
    readers: runs[0]?.readers ?? [],
    hasRowsBefore: runs.some(({ rows }) => (rows?.before.length ?? 0) > 0),
    resultCount: most(({ outputs, rows }) => outputs.length + (rows?.after.length ?? 0)),
    ...paceIn(runs[0]),
    longestPauseMs: most(({ longestPauseMs }) => longestPauseMs),
    durationMs: most(({ durationMs }) => durationMs),
    isComplete,
  };
}

function kindOf(runs: readonly Run[]): Kind {
  const isTest = runs.some((run) => run.isTest);
  if (runs.every(({ isProducer }) => isProducer === true)) return isTest ? 'job' : 'relay';
  return isTest ? 'tests' : 'service';
}

function tally(names: readonly string[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
  return counts;
}

/** Clients batch differently in each run. An event has to strike at a request that each run sends. */
function fewest(tallies: readonly ReadonlyMap<string, number>[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const [name, count] of tallies.flatMap((one) => [...one])) counts.set(name, Math.min(count, counts.get(name) ?? count));
  return counts;
}

/** The first run gets its second portion right after a commit, when the application is warm. Timers take whole seconds. */
function paceIn(run: Run | undefined): Pick<Quiet, 'commitIntervalMs' | 'recordMs'> {
  const [first, portion = first, next] = run?.portions ?? [];
  if (run === undefined || portion === undefined) return { commitIntervalMs: 0, recordMs: 0 };
  const delaysOf = (requests: Run['requests']): number[] =>
    requests.flatMap(({ timeMs }) =>
      timeMs >= portion.timeMs && timeMs < (next?.timeMs ?? Infinity) ? [timeMs - portion.timeMs] : [],
    );
  const commits = delaysOf(run.requests.filter(advancing()));
  const [delayMs = 0] = commits;
  const previousMs = run.requests.filter(advancing()).findLast(({ timeMs }) => timeMs < portion.timeMs)?.timeMs ?? portion.timeMs;
  const intervalMs = portion.timeMs + delayMs - previousMs;
  const workMs = commits.at(-1) ?? delaysOf(run.requests.filter(({ api }) => api === 'Produce')).at(-1) ?? 0;
  return {
    commitIntervalMs: delayMs > 0 && intervalMs > PROMPT_COMMIT_MS ? Math.round(intervalMs / MS_PER_SECOND) * MS_PER_SECOND : 0,
    recordMs: workMs / portion.count,
  };
}

const isAckedByAll = (one: RecordedRequest): boolean => one.api === 'Produce' && writeIn(one).acks === ACKS_ALL;
