/** Waits on a clock. The timer cannot be cancelled. */
export const sleep = (clock: { after(ms: number, run: () => void): unknown }, ms: number): Promise<void> =>
  new Promise((resolve) => void clock.after(ms, resolve));
