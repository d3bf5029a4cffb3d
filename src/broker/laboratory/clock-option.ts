/** The `clock` option, in each of its forms. */
import type { Clock, GivenClock } from '../../world/clock.ts';
import { givenClock } from '../../world/given-world.ts';
import { VirtualClock } from '../../world/virtual-clock.ts';

/** `virtual`: time advances only by `broker.time.advance`. The clock starts at the current time, or at the given time. */
export type ClockOption = 'virtual' | { readonly virtual: Date | number } | GivenClock;

export function clockOf(given: ClockOption): Clock {
  if (given === 'virtual') return new VirtualClock();
  return 'virtual' in given ? new VirtualClock(beginningOf(given)) : givenClock(given);
}

export const isVirtual = (given: unknown): boolean => given === 'virtual' || beginningOf(given) !== undefined;

/** Start time of a virtual clock, in milliseconds. */
function beginningOf(given: unknown): number | undefined {
  if (typeof given !== 'object' || given === null || !('virtual' in given)) return undefined;
  const { virtual } = given;
  const ms = typeof virtual === 'number' || typeof virtual === 'object' ? Number(virtual ?? NaN) : NaN;
  return Number.isFinite(ms) ? ms : undefined;
}
