/**
 * Times the input for a sink (an application that writes to an external system) that commits on a
 * timer, so that a commit covers records whose work is not finished. That happens only for records
 * that the client has just handed to the application. A client may first collect a batch, so
 * several lead times are tried until a commit covers the records.
 *
 * The client's timers for batches and for commits start together, and both have round intervals. So
 * each commit may fall on the end of the work for a batch, whenever the records arrive. Suspending
 * the process shifts the batches against the commits.
 */
import { fetchTopics } from '../../client/metadata.ts';
import type { Fault } from '../../lab/faults.ts';
import type { Clock } from '../../world/clock.ts';
import { fetchEndOffsets } from '../running/lag.ts';
import { parseCommitRequest } from '../running/requests.ts';
import { roundTimerInterval } from '../running/run.ts';
import type { InputRecord } from '../setup.ts';
import type { ApplicationTrialRun } from '../running/trial.ts';

/**
 * The shortest lead time: how long before a commit the records are produced. Once to twice this
 * time is enough to fetch them, but not to finish their work.
 */
const MIN_LEAD_TIME_MS = 40;
/**
 * The lead times to try, in this order, if the commit covers none of the records at
 * MIN_LEAD_TIME_MS. They only double, because with a much longer lead than needed the client would
 * hand the records over in an earlier batch, and the application would finish their work before the
 * commit.
 */
const LONGER_LEAD_TIMES_MS = [200, 400, 800, 1600];
/**
 * How long the process is suspended. It is a multiple of the usual batch intervals, so the client's
 * batch timer expires during the suspension, and again this long after its end.
 */
const SUSPENSION_MS = 1000;
const POLL_INTERVAL_MS = 50;
/**
 * How often one strike (injected fault) may repeat a lead time after a busy machine has delayed its
 * records.
 */
const MAX_REPEATS = 3;
/**
 * If this process has stalled for longer than this, the kill may have come too long after the
 * commit, and the strike counts as mistimed.
 */
const MAX_KILL_DELAY_MS = 250;
export const MACHINE_BUSY_REASON = 'the machine was too busy. Repeat the event with --only';
const INPUT_TOO_SHORT_REASON = 'the input was too short. Give it more input';
const UNSTEADY_TIMER_REASON =
  "the application's commits did not come at the measured times. Repeat the event with --only";
/** Two measurements of the same timer differ by less than this. */
const INTERVAL_PRECISION_MS = 100;

export class CommitTimer {
  /** The current run of the application under test. */
  readonly #trial: ApplicationTrialRun;
  readonly #clock: Clock;
  #intervalMs: number;
  /** Whether a second measurement of the commit interval has had the same result. */
  #isIntervalConfirmed = false;
  /**
   * When the commit that the latest records are timed for is due, and by how much it may deviate.
   */
  #aim: { readonly commitDueMs: number; readonly toleranceMs: number } | undefined;
  /**
   * The index of the lead time with which the next strike begins. It is one before the latest that
   * was tried, so that shorter ones, which have failed, are skipped.
   */
  #firstLeadTimeIndex = 0;
  /**
   * How late the last two sleeps of `#waitUntil` ended. Two are kept, because after a stall of this
   * process, the late sleep ends before the broker reads the commit that has waited.
   */
  #recentTimerDelaysMs: readonly number[] = [];

  constructor(trial: ApplicationTrialRun, clock: Clock, intervalMs: number) {
    this.#trial = trial;
    this.#clock = clock;
    this.#intervalMs = intervalMs;
  }

  get exists(): boolean {
    return this.#intervalMs > 0;
  }

  /**
   * Measures the interval again, because a pause may have distorted it. `produceUntilCommitted`
   * produces a record, and ends at its commit.
   */
  async measureAgain(produceUntilCommitted: () => Promise<void>): Promise<void> {
    const { traffic } = this.#trial;
    await produceUntilCommitted();
    const previousCommitMs = traffic.lastCommitMs;
    await produceUntilCommitted();

    const gapMs = traffic.lastCommitMs - previousCommitMs;
    this.#isIntervalConfirmed = Math.abs(gapMs - this.#intervalMs) < INTERVAL_PRECISION_MS;
    if (this.#isIntervalConfirmed) return;

    this.#intervalMs = roundTimerInterval(gapMs, INTERVAL_PRECISION_MS);
  }

  /**
   * Returns a reason why the strike is mistimed, if the commit that it hit came so late that the
   * work may have been done. Lateness is accepted once the interval is confirmed: such a client
   * commits only between its batches.
   */
  explainLateCommit(commitMs: number): string | undefined {
    if (this.#aim === undefined || this.#isIntervalConfirmed) return undefined;

    // Measures the distance to the nearest tick of the timer, because a correct client commits the
    // records only at a later tick.
    const { commitDueMs, toleranceMs } = this.#aim;
    const sinceTickMs = (commitMs - commitDueMs + toleranceMs) % this.#intervalMs;
    return sinceTickMs > 2 * toleranceMs ? UNSTEADY_TIMER_REASON : undefined;
  }

  /** Whether a recent commit of the present process shows when its next one is due. */
  get canPredictNextCommit(): boolean {
    return this.#clock.now() - this.#trial.traffic.lastCommitMs < this.#intervalMs;
  }

  /**
   * Produces `inputChunk` shortly before a commit. If that commit covers none of it, the fault lets
   * the commit pass, and the records of `takeNextChunk` are produced with a longer lead time before
   * the next one. Returns why the strike has missed its moment, if it has.
   */
  async produceBeforeCommit(
    inputChunk: readonly InputRecord[],
    takeNextChunk: () => readonly InputRecord[],
    fault: Fault,
    randomFraction: number,
  ): Promise<string | undefined> {
    const trial = this.#trial;
    const leadTimesMs = this.#listLeadTimesMs(randomFraction);
    const firstIndex = Math.min(this.#firstLeadTimeIndex, leadTimesMs.length - 1);

    this.#aim = undefined;
    let chunkStartOffsets: ReadonlyMap<string, number> = new Map();
    trial.broker.faults.setRequestFilter(fault, (request) => {
      const commit = trial.traffic.getCommitIfOffsetAdvances(request);
      const offsets = commit === undefined ? [] : [...parseCommitRequest(commit).offsets];
      return offsets.some(
        ([partitionName, offset]) => offset > (chunkStartOffsets.get(partitionName) ?? Infinity),
      );
    });

    const hasNoCommitYet = trial.traffic.lastCommitMs === 0;
    let repeatCount = 0;
    let index = firstIndex;
    while (index < leadTimesMs.length) {
      const leadTimeMs = leadTimesMs[index] ?? 0;
      const topics = await fetchTopics(trial.kafka);
      const { endOffsets } = await fetchEndOffsets(topics, trial.kafka);

      // Times the suspension so that a batch begins halfway between the arrival of the records and
      // the commit.
      const suspensionLeadMs = 2 * SUSPENSION_MS + leadTimeMs / 2;
      const shouldSuspend = index > 0 && suspensionLeadMs < this.#intervalMs;
      const preparationMs = shouldSuspend ? suspensionLeadMs : leadTimeMs;
      const commitDueMs = this.#predictCommitTimeMs(preparationMs);
      await this.#waitUntil(commitDueMs - preparationMs, fault);
      if (fault.hits.length > 0) break;

      const records = chunkStartOffsets.size === 0 ? inputChunk : takeNextChunk();
      if (records.length === 0) return INPUT_TOO_SHORT_REASON;

      const resumeAtMs = commitDueMs - suspensionLeadMs + SUSPENSION_MS;
      if (shouldSuspend) {
        await trial.suspendApplicationWhile(() => this.#waitUntil(resumeAtMs, fault));
      }
      const resumedLateMs = shouldSuspend ? this.#clock.now() - resumeAtMs : 0;

      const produceAtMs = commitDueMs - leadTimeMs;
      await this.#waitUntil(produceAtMs, fault);

      const toleranceMs = Math.max(leadTimeMs / 2, POLL_INTERVAL_MS);
      if (fault.hits.length === 0) this.#aim = { commitDueMs, toleranceMs };
      chunkStartOffsets = endOffsets;
      this.#firstLeadTimeIndex = Math.max(0, index - 1);
      await trial.produceInput(records);

      // Records that came late have not tested this lead time, so it is tried again.
      const latenessMs = Math.max(resumedLateMs, this.#clock.now() - produceAtMs);
      if (latenessMs > toleranceMs) repeatCount++;
      else index++;
      if (repeatCount > MAX_REPEATS) return MACHINE_BUSY_REASON;
    }

    if (hasNoCommitYet) return INPUT_TOO_SHORT_REASON;

    await this.#waitUntil(this.#clock.now() + this.#intervalMs, fault);
    const hasStalled = this.#recentTimerDelaysMs.some((delayMs) => delayMs > MAX_KILL_DELAY_MS);
    return hasStalled ? MACHINE_BUSY_REASON : undefined;
  }

  /** How long before a commit the records arrive in each attempt, the shortest time first. */
  #listLeadTimesMs(randomFraction: number): readonly number[] {
    const longerLeadTimesMs = LONGER_LEAD_TIMES_MS.map(
      (leadTimeMs) => leadTimeMs * (1 + randomFraction / 4),
    );
    return [
      MIN_LEAD_TIME_MS * (1 + randomFraction),
      ...longerLeadTimesMs.filter((leadTimeMs) => leadTimeMs < this.#intervalMs),
    ];
  }

  /** The time of the first commit that is more than `minDelayMs` away. */
  #predictCommitTimeMs(minDelayMs: number): number {
    const earliestMs = this.#clock.now() + minDelayMs;
    const sincePreviousCommitMs =
      (earliestMs - this.#trial.traffic.lastCommitMs) % this.#intervalMs;
    return earliestMs + this.#intervalMs - sincePreviousCommitMs;
  }

  /** Sleeps until `timeMs`, or until the fault has hit. */
  async #waitUntil(timeMs: number, fault: Fault): Promise<void> {
    let nowMs = this.#clock.now();
    while (fault.hits.length === 0 && nowMs < timeMs) {
      const tickMs = Math.min(POLL_INTERVAL_MS, timeMs - nowMs);
      await this.#trial.sleep(tickMs);

      const timerDelayMs = this.#clock.now() - nowMs - tickMs;
      this.#recentTimerDelaysMs = [...this.#recentTimerDelaysMs.slice(-1), timerDelayMs];
      nowMs = this.#clock.now();
    }
  }
}
