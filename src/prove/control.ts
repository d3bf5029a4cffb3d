/**
 * The control of a failed run: the same portions of input at the same moments, without the strikes.
 */
import type { StrikePlan } from './plan.ts';
import type { RunResult } from './run.ts';
import type { StrikePoint } from './strike.ts';

/** The run still waits for the request of each strike, so that its input keeps its timing. */
const withHarmlessFault = (strikePoint: StrikePoint): StrikePoint => ({
  ...strikePoint,
  configureFault: (point) => point.delay(1),
});

export function buildControlPlan(
  {
    event: { name, description, defaultStrikeCount, strikePoints, forbidsExit },
    strikes,
  }: StrikePlan,
  { tried }: RunResult,
): StrikePlan {
  return {
    event: {
      name,
      description,
      defaultStrikeCount,
      strikePoints,
      verifyOccurred: () => true,
      ...(forbidsExit && { forbidsExit }),
    },
    strikes: strikes
      .slice(0, tried)
      .map((strike) => ({ ...strike, place: withHarmlessFault(strike.place) })),
  };
}
