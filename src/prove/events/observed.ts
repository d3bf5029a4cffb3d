/** What a run has shown of its event. Each event reads its evidence here or in the requests. */
import type { RatedRace } from '../../lab/worst-case/races.ts';
import type { Strike } from './strike.ts';

/** The process that `second-instance` starts. */
export interface SecondInstanceState {
  step: 'started' | 'joined' | 'sharing';
  /** The group members that were there before it. */
  readonly olderMemberIds: readonly string[];
  /** Its exit code, if it has ended by itself. */
  exitCode?: number;
  /** Its last lines, if it has ended or does not share the work. */
  outputTail?: string;
}

export interface RunObservations {
  /** The signals that processes have really got from strikes. */
  readonly signals: NodeJS.Signals[];
  expelledMembers: number;
  brokerRestarts: number;
  /** Records that were written to the input topics beyond those of `--input`. */
  extraInputRecordCount: number;
  abortedRecords: number;
  recordsInNewPartitions: number;
  readonly newPartitionNames: string[];
  /** The time for which strikes have waited for a commit timer that no run had shown. */
  hiddenTimerWaitMs: number;
  /** What has made the event milder. A verdict without a failure has these notes. */
  readonly caveats: string[];
  /** The strikes that were left out, because the service had stalled after an earlier one. */
  postponedStrikes?: readonly Strike[];
  secondInstance?: SecondInstanceState;
  /**
   * The races up to the application's first exit, the latest first. Undefined if the broker delayed
   * nothing.
   */
  races?: readonly RatedRace[] | undefined;
}

export const createEmptyObservations = (): RunObservations => ({
  signals: [],
  expelledMembers: 0,
  brokerRestarts: 0,
  extraInputRecordCount: 0,
  abortedRecords: 0,
  recordsInNewPartitions: 0,
  newPartitionNames: [],
  hiddenTimerWaitMs: 0,
  caveats: [],
});
