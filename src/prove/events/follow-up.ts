/**
 * Reserves input records of each partition for the time after an event (an injected failure),
 * because only such records test the recovery.
 */
import { buildInputBatches } from '../running/input.ts';
import type { BaselineStats } from '../running/run.ts';
import type { InputRecord } from '../setup.ts';
import type { ApplicationTrialRun } from '../running/trial.ts';
import { waitUntilCaughtUp } from '../running/waiting.ts';

/**
 * One stage of an event after its faults have been injected, such as waiting until the service has
 * caught up, or ending one of its two processes. Each input partition gets a reserved record after
 * each step. Resolves with true when the step is done, or with false if the service has stalled
 * before that.
 */
export type FollowUpStep = (
  trial: ApplicationTrialRun,
  baselineStats: BaselineStats,
) => Promise<boolean>;

export const waitForService: FollowUpStep = (trial, baselineStats) =>
  waitUntilCaughtUp(trial, trial.setup, baselineStats);

/**
 * The largest share of the input that is reserved. The rest is needed while the faults are
 * injected.
 */
const MAX_RESERVED_FRACTION = 0.5;

/**
 * Splits the last records off into rounds, each with one record of each partition. Only records of
 * the last input topic are reserved, because they may refer to records of the other topics.
 */
export async function reserveLastRecords(
  { kafka, setup: { input } }: ApplicationTrialRun,
  records: readonly InputRecord[],
  roundCount: number,
): Promise<{ earlyRecords: InputRecord[]; rounds: InputRecord[][] }> {
  const candidates = records.filter(
    ({ topic, isPartOfStrike }) => topic === input.at(-1)?.topic && isPartOfStrike !== true,
  );
  const batches = await buildInputBatches(candidates, kafka);

  const rounds: InputRecord[][] = [];
  let spareCount = Math.floor(input.length * MAX_RESERVED_FRACTION);
  for (let distance = 1; distance <= roundCount; distance++) {
    const round = batches
      .flatMap((batch) => batch.records.at(-distance) ?? [])
      .slice(0, spareCount);
    spareCount -= round.length;
    rounds.unshift(round);
  }

  const reservedRecords = new Set(rounds.flat());
  return { earlyRecords: records.filter((record) => !reservedRecords.has(record)), rounds };
}

/** Runs the steps and produces all `records`, so that each partition gets one after each step. */
export async function produceAroundSteps(
  trial: ApplicationTrialRun,
  baselineStats: BaselineStats,
  records: readonly InputRecord[],
  steps: readonly FollowUpStep[],
): Promise<void> {
  const { earlyRecords, rounds } = await reserveLastRecords(trial, records, steps.length);
  await trial.produceInput(earlyRecords);

  for (const step of steps) {
    // Stops at a step after which the service has stalled, because a further step might revive it
    // and hide the stall.
    if (!(await step(trial, baselineStats))) {
      trial.observations.caveats.push(
        'the service stalled for a while, so it got its last input before the event was complete',
      );
      break;
    }
    await trial.produceInput(rounds.shift() ?? []);
  }
  await trial.produceInput(rounds.flat());
}
