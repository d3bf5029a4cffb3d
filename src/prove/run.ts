/** The result of one run of the application. */
import type { FaultHit } from '../lab/faults/fault.ts';
import type { Fault } from '../lab/faults.ts';
import type { RecordedRequest } from '../lab/requests/recorded-request.ts';
import type { OutputRecord } from './comparison.ts';
import type { Reader } from './lag.ts';
import { ALL_REPLICAS, writeIn } from './requests.ts';
import type { Exit, Trial } from './trial.ts';

export const NOT_CONNECTED =
  'It has sent nothing to the broker of this run: KAFKA_BOOTSTRAP_SERVERS contains the address, and --env NAME sets another variable';

/** What the runs without an event have shown. */
export interface Quiet {
  /** The number of requests by API. */
  readonly counts: ReadonlyMap<string, number>;
  readonly isAckedByAll: boolean;
  readonly readers: readonly Reader[];
  readonly longestPauseMs: number;
  readonly durationMs: number;
  /** Whether these outputs contain all that the application should write. */
  isComplete(outputs: readonly OutputRecord[], rows?: Rows): boolean;
}

/** What the command of `--check` has printed, one row on each line. */
export interface Rows {
  /** Before the application got any input. Empty if the command failed then, for example because a table was missing. */
  readonly before: readonly string[];
  readonly after: readonly string[];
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
  /** The request that marked the moment; undefined if the event never struck. */
  readonly hit: FaultHit | undefined;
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
}

export async function runOf(trial: Trial, durationMs: number, faults: readonly Fault[], stuckAt: Run['stuckAt']): Promise<Run> {
  const { traffic, exits, output } = trial;
  return {
    outputs: await trial.outputs(),
    outputsBefore: trial.outputsBefore,
    rows: await trial.rows(),
    partitions: trial.partitions,
    requests: traffic.requests,
    readers: (await trial.lag()).readers,
    longestPauseMs: traffic.longestPauseMs,
    durationMs,
    hit: faults.find(({ hits }) => hits.length > 0)?.hits[0],
    exits: exits.map(({ status }) => status),
    endings: [...exits],
    hasGivenUp: trial.hasGivenUp,
    stuckAt,
    printed: output,
    isTest: trial.isTest,
  };
}

export function countsIn(requests: Run['requests']): Quiet['counts'] {
  const counts = new Map<string, number>();
  for (const { api } of requests) counts.set(api, (counts.get(api) ?? 0) + 1);
  return counts;
}

export function quietOf(runs: readonly Run[], isComplete: Quiet['isComplete']): Quiet {
  return {
    counts: countsIn(runs.at(-1)?.requests ?? []),
    isAckedByAll: runs.some(({ requests }) => requests.some(isAckedByAll)),
    readers: runs.at(-1)?.readers ?? [],
    longestPauseMs: Math.max(...runs.map(({ longestPauseMs }) => longestPauseMs)),
    durationMs: Math.max(...runs.map(({ durationMs }) => durationMs)),
    isComplete,
  };
}

const isAckedByAll = (one: RecordedRequest): boolean => one.api === 'Produce' && writeIn(one).acks === ALL_REPLICAS;
