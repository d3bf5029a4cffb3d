/**
 * What a run has observed of its event (the kind of failure that it injects). Each event checks
 * these observations, or the recorded requests, to verify that it took place.
 */
import type { RatedRace } from '../../lab/worst-case/races.ts';
import type { Strike } from './strike.ts';

/** The state of the second process of the application, which the event `second-instance` starts. */
export interface SecondInstanceState {
  step: 'started' | 'joined' | 'sharing';
  /** The ids of the group members from before the second process started. */
  readonly olderMemberIds: readonly string[];
  /** The exit code of the second process, if it has ended by itself. */
  exitCode?: number;
  /** The last lines that the second process printed, if it has ended or does not share the work. */
  outputTail?: string;
}

export interface RunObservations {
  /** The signals that were really sent to the application's processes before the end of the run. */
  readonly signals: NodeJS.Signals[];
  expelledMembers: number;
  brokerRestarts: number;
  /** Records that were written to the input topics beyond those of `--input`. */
  extraInputRecordCount: number;
  abortedRecords: number;
  recordsInNewPartitions: number;
  readonly newPartitionNames: string[];
  /**
   * The extra time spent before kills in waiting for an automatic commit, beyond the measured
   * commit interval.
   */
  hiddenTimerWaitMs: number;
  /**
   * Notes on what has made the event milder than planned. They are added to a verdict that is no
   * failure.
   */
  readonly caveats: string[];
  /**
   * The strikes (injected faults) that this run did not carry out, because the service had stalled
   * after an earlier one. They are carried out in a new run, unless a run has already failed.
   */
  postponedStrikes?: readonly Strike[];
  secondInstance?: SecondInstanceState;
  /**
   * The requests that ran into a delay of `--worst-case` before the application's first exit, the
   * latest first. Undefined if the broker ran without delays.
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
