/** Keeps records of each partition for the time after an event, because only they test a recovery. */
import { buildInputBatches } from '../running/input.ts';
import type { BaselineStats } from '../running/run.ts';
import type { InputRecord } from '../setup.ts';
import type { ApplicationTrialRun } from '../running/trial.ts';
import { waitUntilCaughtUp } from '../running/waiting.ts';

/**
 * A part of an event that comes after its strikes. It ends when it has taken effect, and returns
 * false if the service has stalled before.
 */
export type FollowUpStep = (
  trial: ApplicationTrialRun,
  baselineStats: BaselineStats,
) => Promise<boolean>;

export const waitForService: FollowUpStep = (trial, baselineStats) =>
  waitUntilCaughtUp(trial, trial.setup, baselineStats);

/** The strikes need the rest of the input. */
const MAX_RESERVED_FRACTION = 0.5;

/**
 * Each round has one of the last records of each partition. Only the last topic is divided, because
 * it may refer to the others.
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

/** Produces all these records, so that each partition gets one after each step. */
export async function produceAroundSteps(
  trial: ApplicationTrialRun,
  baselineStats: BaselineStats,
  records: readonly InputRecord[],
  steps: readonly FollowUpStep[],
): Promise<void> {
  const { earlyRecords, rounds } = await reserveLastRecords(trial, records, steps.length);
  await trial.produceInput(earlyRecords);

  for (const step of steps) {
    // A further step might revive a service that has stalled.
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
