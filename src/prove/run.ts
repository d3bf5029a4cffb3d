/** The result of one run of the application. */
import type { FaultHit } from '../lab/faults/fault.ts';
import type { Fault } from '../lab/faults.ts';
import type { RecordedRequest } from '../lab/requests/recorded-request.ts';
import type { OutputRecord } from './comparison.ts';
import type { Reader } from './lag.ts';
import { advancing, COMMITS, isOfStreams, OF_MEMBERS, writeIn } from './requests.ts';
import type { Rows } from './setup.ts';
import { stableNames } from './topic-names.ts';
import type { Exit, Trial } from './trial.ts';
import { ALL_REPLICAS } from '../wire/special-values.ts';

export const NOT_CONNECTED =
  'It has sent nothing to the broker of this run: KAFKA_BOOTSTRAP_SERVERS contains the address, and --env NAME sets another variable';

/** A `service` gets input. A `job` and a `relay` write without any: a job ends by itself, and a relay runs for ever. */
export type Kind = 'service' | 'tests' | 'job' | 'relay';

/** What the runs without an event have shown. */
export interface Quiet {
  readonly kind: Kind;
  /** The number of requests by API. Commits only count if they advance. */
  readonly counts: ReadonlyMap<string, number>;
  /** The number of writes by topic. `*` stands for the random part of a name. */
  readonly writes: ReadonlyMap<string, number>;
  readonly isAckedByAll: boolean;
  readonly hasMembers: boolean;
  /** Whether the application has internal topics of Kafka Streams. */
  readonly hasState: boolean;
  /** Whether `--check` prints rows before the application has worked. */
  readonly hasRowsBefore: boolean;
  /** The number of records and rows at the end. */
  readonly resultCount: number;
  /** The longest time between a commit and the last write before it. */
  readonly commitDelayMs: number;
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
  /** Whether the command writes without input, and is no test. */
  readonly isProducer?: boolean;
}

export async function runOf(trial: Trial, durationMs: number, faults: readonly Fault[], stuckAt: Run['stuckAt']): Promise<Run> {
  const { traffic, exits, output } = trial;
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
    hit: faults.find(({ hits }) => hits.length > 0)?.hits[0],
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
    writes: writesIn(runs),
    isAckedByAll: all.some(isAckedByAll),
    hasMembers: all.some(({ api }) => OF_MEMBERS.includes(api)),
    hasState: all.some(({ topics }) => topics.some(isOfStreams)),
    readers: runs[0]?.readers ?? [],
    hasRowsBefore: runs.some(({ rows }) => (rows?.before.length ?? 0) > 0),
    resultCount: most(({ outputs, rows }) => outputs.length + (rows?.after.length ?? 0)),
    commitDelayMs: most(commitDelayIn),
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

function writesIn(runs: readonly Run[]): Quiet['writes'] {
  const written = runs.map(({ requests }) => requests.flatMap(({ api, topics }) => (api === 'Produce' ? topics : [])));
  const first = new Set(written[0]);
  const last = new Set(written.at(-1));
  const stableName = stableNames(first, last);
  const nameOf = (topic: string): string => {
    const name = stableName(topic);
    return name.endsWith('*') || (first.has(topic) && last.has(topic)) ? name : '*';
  };
  return fewest(written.map((topics) => tally(topics.filter((topic) => !isOfStreams(topic)).map(nameOf))));
}

function commitDelayIn({ requests }: Run): number {
  const isAdvancing = advancing();
  let writtenMs: number | undefined;
  let longestMs = 0;
  for (const one of requests) {
    if (one.api === 'Produce') writtenMs = one.timeMs;
    if (isAdvancing(one)) longestMs = Math.max(longestMs, one.timeMs - (writtenMs ?? one.timeMs));
  }
  return longestMs;
}

const isAckedByAll = (one: RecordedRequest): boolean => one.api === 'Produce' && writeIn(one).acks === ALL_REPLICAS;
