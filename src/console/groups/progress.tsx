/** The charts of a group: its lag, and the rates of writing and reading. */
import type { JSX } from 'preact';
import { formatRate } from '../formatting.ts';
import { Chart } from '../parts/chart.tsx';
import { formatOrDash } from '../parts/or-dash.tsx';
import { buildLagSeries, type GroupSample } from './group-history.ts';

export function GroupProgressCharts({
  history,
  lag,
}: {
  readonly history: readonly GroupSample[];
  readonly lag: string;
}): JSX.Element {
  const timesMs = history.map(({ timestampMs }) => timestampMs);
  const { writeRate = null, readRate = null } = history.at(-1) ?? {};
  const rates = new Map([
    ['written', history.map((sample) => sample.writeRate)],
    ['read', history.map((sample) => sample.readRate)],
  ]);

  return (
    <div class="progress">
      <section aria-label="Lag">
        <header>
          <h2>Lag of each partition</h2>
          <span>
            <strong>{lag}</strong> in total
          </span>
        </header>
        <Chart
          label="Lag of each partition since the page was opened"
          timesMs={timesMs}
          seriesByName={buildLagSeries(history)}
        />
      </section>
      <section class="rates" aria-label="Rates">
        <header title="Averages over 10 seconds. A record counts as read when the group commits its offset.">
          <h2>Records per second</h2>
          <span>
            <strong>{formatOrDash(writeRate, formatRate)}</strong> written
          </span>
          <span>
            <strong>{formatOrDash(readRate, formatRate)}</strong> read
          </span>
        </header>
        <Chart
          label="Records written and read per second since the page was opened"
          timesMs={timesMs}
          seriesByName={rates}
        />
      </section>
    </div>
  );
}
