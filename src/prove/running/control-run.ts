/**
 * The control run of a failed run: the same chunks of input at the same moments, without the
 * injected faults. If it fails, too, the event was not the cause.
 */
import { waitForService } from '../events/follow-up.ts';
import type { StrikePlan } from '../events/plan.ts';
import type { RunResult } from './run.ts';
import type { StrikePoint } from '../events/strike.ts';

/** A 1 ms delay in place of each strike keeps the input's timing. */
const withHarmlessFault = (strikePoint: StrikePoint): StrikePoint => ({
  ...strikePoint,
  configureFault: (point) => point.delay(1),
});

export function buildRerunPlanWithoutFaults(
  { event, strikes }: StrikePlan,
  { attemptedStrikeCount }: RunResult,
): StrikePlan {
  const { name, description, defaultStrikeCount, strikePoints, forbidsApplicationErrorExit } =
    event;

  return {
    event: {
      name,
      description,
      defaultStrikeCount,
      strikePoints,
      verifyEventOccurred: () => true,
      followUpSteps: (event.followUpSteps ?? []).map(() => waitForService),
      ...(forbidsApplicationErrorExit && { forbidsApplicationErrorExit }),
    },
    strikes: strikes.slice(0, attemptedStrikeCount).map((strike) => ({
      ...strike,
      strikePoint: withHarmlessFault(strike.strikePoint),
      weatherFaults: strike.weatherFaults && [],
    })),
  };
}
