import { expect } from 'chai';
import { buildLagSeries, type GroupSample, appendGroupOffsetsSample } from '../../src/console/groups/group-history.ts';

type Step = readonly [atMs: number, ...partitions: (readonly [committedOffset: number, endOffset: number | null])[]];

const historyOf = (...steps: readonly Step[]): readonly GroupSample[] =>
  steps.reduce<readonly GroupSample[]>(
    (history, [atMs, ...partitions]) =>
      appendGroupOffsetsSample(
        history,
        atMs,
        partitions.map(([committedOffset, endOffset], partition) => {
          const lag = endOffset === null ? null : endOffset - committedOffset;
          return { topic: 'orders', partition, committedOffset, endOffset, lag };
        }),
      ),
    [],
  );

const ratesOf = (...steps: readonly Step[]) => historyOf(...steps).map(({ writeRate, readRate }) => [writeRate, readRate]);

describe('the history of a group', () => {
  it('has the rates of the last ten seconds', () => {
    expect(ratesOf([0, [0, 0]], [5000, [0, 500]], [10_000, [200, 500]], [15_000, [200, 500]])).to.deep.equal([
      [null, null],
      [100, 0],
      [50, 20],
      [0, 20],
    ]);
  });

  it('takes neither a returning leader nor a first commit nor a reset for records', () => {
    expect(ratesOf([0, [-1, null], [50, 100]], [1000, [9000, 9000], [0, 110]]).at(-1)).to.deep.equal([10, 0]);
  });

  it('has the lags of the last ten minutes, with gaps where a partition was missing', () => {
    const history = historyOf([0, [0, 1]], [1000, [0, 2]], [601_000, [0, 3], [0, 4]]);
    expect(Object.fromEntries(buildLagSeries(history))).to.deep.equal({ 'orders-0': [2, 3], 'orders-1': [null, 4] });
  });
});
