/** Divides long reads into slices, between which other work runs. */
import type { Clock } from '../../world/clock.ts';

export interface Pace {
  /** Whether the current slice is over. */
  isDue(): boolean;
  /** Lets other work run, and begins the next slice. */
  rest(): Promise<void>;
}

const SLICE_MS = 10;

/** Lets waiting work run once after each slice. */
export function slices(clock: Pick<Clock, 'monotonic' | 'endOfTurn'>, sliceMs = SLICE_MS): Pace {
  let endMs = clock.monotonic() + sliceMs;
  return {
    isDue: () => clock.monotonic() >= endMs,
    rest: async () => {
      await new Promise<void>((resolve) => clock.endOfTurn(resolve));
      endMs = clock.monotonic() + sliceMs;
    },
  };
}
