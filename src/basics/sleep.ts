/** Waits on a clock. The timer cannot be cancelled. */
export const sleep = (
  clock: { after(delayMs: number, callback: () => void): unknown },
  delayMs: number,
): Promise<void> =>
  new Promise((resolve) => {
    clock.after(delayMs, resolve);
  });
