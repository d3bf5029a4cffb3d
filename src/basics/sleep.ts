/** Waits on a clock. The timer cannot be cancelled. */
export const sleep = (
  clock: { after(delayMs: number, callback: () => void): unknown },
  delayMs: number,
): Promise<void> => new Promise((resolve) => void clock.after(delayMs, resolve));
