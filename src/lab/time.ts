/**
 * Functions with which the HTTP control interface uses the broker's virtual clock. They report an
 * invalid duration as a `Refusal`.
 */
import type { AdvanceOptions, Advanced, VirtualClock } from '../world/virtual-clock.ts';
import { Refusal } from '../wire/refusal.ts';

/**
 * Moves the clock forward by `duration`, and resolves with its report on the time that has passed.
 */
export const advanceVirtualClock = (
  clock: VirtualClock,
  duration: string | number,
  options?: AdvanceOptions,
): Promise<Advanced> => rethrowRangeErrorAsRefusal(() => clock.advance(String(duration), options));

/** Returns the time that the clock will show after this duration. */
export const computeTimeAfter = (clock: VirtualClock, duration: string): Promise<number> =>
  rethrowRangeErrorAsRefusal(() => clock.timeAfter(duration));

async function rethrowRangeErrorAsRefusal<T>(operation: () => T | Promise<T>): Promise<T> {
  try {
    return await operation();
  } catch (error) {
    if (error instanceof RangeError) throw new Refusal('invalid', error.message);
    throw error;
  }
}
