/**
 * Plans the control run for a failed run: the same chunks of input at the same moments, without the
 * injected faults. If it fails, too, these faults were not the cause.
 */
import { waitForService } from '../events/follow-up.ts';
import type { StrikePlan } from '../events/plan.ts';
import type { RunResult } from './run.ts';
import type { StrikePoint } from '../events/strike.ts';

/**
 * Replaces the fault of a strike point with a delay of 1 ms. The run still waits for the fault to
 * hit, so the input keeps its timing.
 */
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
