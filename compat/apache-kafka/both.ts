/** A pair of things, one for each of the two brokers. */
export type Both<T> = readonly [T, T];

export const onBoth = async <T, U>(of: Both<T>, work: (one: T, index: 0 | 1) => Promise<U>): Promise<Both<U>> =>
  Promise.all([work(of[0], 0), work(of[1], 1)]);
