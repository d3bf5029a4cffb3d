/**
 * The setup of `blumfeld prove`: the application, its input, and the functions for processes and
 * files that the command line supplies. An event is a kind of injected failure, and a strike is one
 * injection of it.
 */
import type { NewRecord } from '../client/writer/produce-request.ts';
import type { describeRecordedRisks } from '../lab/needs-and-risks/recorded-risks.ts';
import type { Broker } from '../library/broker.ts';
import type { Clock } from '../world/clock.ts';
import type { FieldPathsByTopic } from './comparing/varying.ts';
import type { ForwardedRoute } from './running/forwarder.ts';

export interface InputRecord extends NewRecord {
  readonly topic: string;
  /** Undefined: the key selects the partition. */
  readonly partition?: number | undefined;
  /** The JSON of a key or value with a schema. */
  readonly decoded?:
    | { readonly key?: string | undefined; readonly value?: string | undefined }
    | undefined;
  /** The parts (key or value) that carry no schema id, even if their bytes begin like one. */
  readonly partsWithoutSchemaId?: readonly ('key' | 'value')[];
  /**
   * Whether an event needs this record at once, so that it is not reserved for the time after the
   * event.
   */
  readonly isPartOfStrike?: boolean;
}

/**
 * Makes input with schemas readable in a run. Its schema ids come from another registry than that
 * of the run's broker.
 */
export interface InputSchemas {
  /**
   * Copies the records' schemas into the broker's registry, before the application looks for them.
   */
  register(records: readonly InputRecord[], broker: Broker): Promise<void>;
  /** Returns the records with the ids of this broker's registry. */
  remapSchemaIds(records: readonly InputRecord[], broker: Broker): Promise<readonly InputRecord[]>;
  /**
   * Notes for the report on records whose schema ids could not be replaced, and what to do about
   * them.
   */
  readonly notes: ReadonlySet<string>;
}

/** Which records of a topic are compared: all, the last value of each key, or none. */
export const COMPARISON_MODES = ['all', 'last', 'none'] as const;
export type ComparisonMode = (typeof COMPARISON_MODES)[number];

/**
 * Broker settings that turn retention and compaction off, so that all records can be compared
 * later, whatever their timestamps and the configs of their topics are.
 */
export const KEEP_ALL_RECORDS_SETTINGS = {
  'log.retention.check.interval.ms': String(Number.MAX_SAFE_INTEGER),
  'log.cleaner.enable': 'false',
};

/** What the command of `--check` has printed, one row on each line. */
export interface CheckCommandOutput {
  /**
   * The lines from before the application got any input. Empty if the command failed then, for
   * example because a table was missing.
   */
  readonly linesBeforeInput: readonly string[];
  readonly linesAfterInput: readonly string[];
}

/** The running application. */
export interface LaunchedProcess {
  /** Resolves with the exit code, as a shell would report it. */
  readonly exitCodePromise: Promise<number>;
  /**
   * Sends a signal to the process. Returns the signal that it has really got, which may be another
   * one, or undefined if it got none.
   */
  signal(name: NodeJS.Signals): NodeJS.Signals | undefined;
}

/**
 * The numbers of the application's processes that can run side by side. Each instance has its own
 * port, directory and output. A process that replaces another one is the same instance.
 */
export const INSTANCE_NUMBERS = [1, 2] as const;
export type InstanceNumber = (typeof INSTANCE_NUMBERS)[number];

/** The command of `--caller` in one run. */
export interface CallerSetup extends ForwardedRoute {
  launch(): LaunchedProcess;
  /**
   * Returns the ids that the command has printed so far. Throws an Error if it has printed too
   * much.
   */
  readAcceptedIds(): readonly string[];
  readErrorTail(): string;
}

export interface DependencyRoute extends ForwardedRoute {
  /** The environment variable from which the application takes the dependency's address. */
  readonly name: string;
}

export interface ProofSetup {
  /** The records to feed to a service. Tests and producers have none. */
  readonly input: readonly InputRecord[];
  readonly schemas?: InputSchemas;
  /** The fields of `--ignore`, which are never compared. */
  readonly ignoredFields: FieldPathsByTopic;
  /** The topics of `--ignore-order`, in which the order of records is not compared. */
  readonly unorderedTopics: ReadonlySet<string>;
  /** The comparison mode for each topic that `--compare` names. */
  readonly comparisonModeByTopic: ReadonlyMap<string, ComparisonMode>;
  /**
   * The events that `--without` excludes. The event `rough-weather`, which mixes many faults,
   * leaves out theirs, too.
   */
  readonly excludedEventNames: readonly string[];
  /** The seed for the random choice of where and when strikes come. */
  readonly seed: number;
  /**
   * The number of strikes (injected faults) for each event that can be repeated. If undefined, each
   * event has its default number, or fewer if they are slow.
   */
  readonly strikeCount: number | undefined;
  /** The value of `--at`: where a single strike comes, as a share of the work. */
  readonly strikeAtFraction: number | undefined;
  /**
   * How long the long form of an event lasts, such as a broker that is away. With 0, all strikes
   * are short.
   */
  readonly outageMs: number;
  /** A service without writes and commits for this time is done, if it has read everything. */
  readonly settleTimeMs: number;
  /**
   * An application that has input left and commits nothing for this time is stuck. Several other
   * timeouts are multiples of it.
   */
  readonly stuckTimeoutMs: number;
  /** Whether the command looks like a test runner. A test suite is not killed as an event. */
  readonly isTestCommand: boolean;
  readonly clock: Clock;
  /** Tells the user what the run is waiting for. */
  reportProgress(text: string): void;
  /** Tells the user of a failure at once, because its confirmation may take minutes. */
  reportFailure?(eventName: string, damageText: string): void;
  startBroker(isWorstCase?: boolean): Promise<Broker>;
  /**
   * Finds client behaviour in recorded requests that is risky in production. The command line
   * passes it in, so that `prove` need not import `lab` at run time.
   */
  readonly describeRecordedRisks: typeof describeRecordedRisks;
  /** Makes the folder for the files of a run, and runs the command of `--between`. */
  prepareRun(runName: string): Promise<string>;
  /** Starts the application. Its output goes to a file in the folder. */
  launch(broker: Broker, folder: string, instance?: InstanceNumber): LaunchedProcess;
  /**
   * Runs the command of `--check`, and returns the rows that it prints. Returns an Error if the
   * command fails, and throws one if another try is of no use. Absent without the flag.
   */
  readonly runCheckCommand?:
    | ((broker: Broker, folder: string) => Promise<readonly string[] | Error>)
    | undefined;
  /** Prepares the command of `--caller` for one run. Absent without that flag. */
  readonly prepareCaller?: ((broker: Broker, folder: string) => CallerSetup) | undefined;
  listDependencyRoutes?(folder: string): readonly DependencyRoute[];
  /** The last lines that the application printed in this folder. */
  readOutputTail(folder: string, instance?: InstanceNumber): string;
  getOutputSizeBytes(folder: string): number;
  /** Removes the folder, unless the user keeps it. */
  removeRunFolder(folder: string): Promise<void>;
  /** Aborted if the user interrupts the command. */
  readonly signal: AbortSignal;
}
