/**
 * What a proof runs: the application, its input, and the access to this machine that only the
 * command line has.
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
  /**
   * The parts whose bytes have a format without a registry, even if they begin like the id of a
   * schema.
   */
  readonly partsWithoutSchemaId?: readonly ('key' | 'value')[];
  /** Whether an event needs it at once, so that it is not kept for the time after the event. */
  readonly isPartOfStrike?: boolean;
}

/** Input with schemas has the ids of a registry other than that of a run. */
export interface InputSchemas {
  /** Copies the schemas, before the application looks for them. */
  register(records: readonly InputRecord[], broker: Broker): Promise<void>;
  /** Returns the records with the ids of this broker's registry. */
  remapSchemaIds(records: readonly InputRecord[], broker: Broker): Promise<readonly InputRecord[]>;
  /** Which records have kept their ids, and what to do. */
  readonly notes: ReadonlySet<string>;
}

/** All records, the last value of each key, or nothing. */
export const COMPARISON_MODES = ['all', 'last', 'none'] as const;
export type ComparisonMode = (typeof COMPARISON_MODES)[number];

/**
 * All records stay, so that they can be compared later, whatever their timestamps and the retention
 * of their topics are.
 */
export const KEEP_ALL_RECORDS_SETTINGS = {
  'log.retention.check.interval.ms': String(Number.MAX_SAFE_INTEGER),
  'log.cleaner.enable': 'false',
};

/** What the command of `--check` has printed, one row on each line. */
export interface CheckCommandOutput {
  /**
   * Before the application got any input. Empty if the command failed then, for example because a
   * table was missing.
   */
  readonly linesBeforeInput: readonly string[];
  readonly linesAfterInput: readonly string[];
}

/** The running application. */
export interface LaunchedProcess {
  /** The exit code as in a shell. */
  readonly exitCodePromise: Promise<number>;
  /** Returns the signal that the process has really got, if any. */
  signal(name: NodeJS.Signals): NodeJS.Signals | undefined;
}

/**
 * Each instance has its own port, directory and output. A process that replaces another one is the
 * same instance.
 */
export const INSTANCE_NUMBERS = [1, 2] as const;
export type InstanceNumber = (typeof INSTANCE_NUMBERS)[number];

/** The command of `--caller` in one run. */
export interface CallerSetup extends ForwardedRoute {
  launch(): LaunchedProcess;
  /** Throws an Error if it has printed too much. */
  readAcceptedIds(): readonly string[];
  readErrorTail(): string;
}

export interface DependencyRoute extends ForwardedRoute {
  /** The variable that has its address. */
  readonly name: string;
}

export interface ProofSetup {
  /** The records to feed to a service. Tests and producers have none. */
  readonly input: readonly InputRecord[];
  readonly schemas?: InputSchemas;
  /** Parts of records that never count. */
  readonly ignoredFields: FieldPathsByTopic;
  /** Topics in which the order of records never counts. */
  readonly unorderedTopics: ReadonlySet<string>;
  /** The topics of `--compare`. */
  readonly comparisonModeByTopic: ReadonlyMap<string, ComparisonMode>;
  /** The events of `--without`, whose faults `rough-weather` leaves out, too. */
  readonly excludedEventNames: readonly string[];
  /** Determines the plan of strikes. */
  readonly seed: number;
  /**
   * The number of strikes of each event that can be repeated. Undefined: that of the event, or
   * fewer if they are slow.
   */
  readonly strikeCount: number | undefined;
  /** The place of a single strike, as a share of the work. */
  readonly strikeAtFraction: number | undefined;
  /** The length of an outage. With 0, all strikes are short. */
  readonly outageMs: number;
  /** A service without writes and commits for this time is done, if it has read everything. */
  readonly settleTimeMs: number;
  /**
   * An application that has input left and commits nothing for this time is stuck. The other limits
   * are multiples of it.
   */
  readonly stuckTimeoutMs: number;
  /** Whether the command line says that it runs tests, which are never killed. */
  readonly isTestCommand: boolean;
  readonly clock: Clock;
  /** Tells the user what the run is waiting for. */
  reportProgress(text: string): void;
  /** Tells the user of a failure at once, because its confirmation may take minutes. */
  reportFailure?(eventName: string, damageText: string): void;
  startBroker(isWorstCase?: boolean): Promise<Broker>;
  /** A test function, which a proof gets from outside, as it gets its broker. */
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
  /** Absent without `--caller`. */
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
