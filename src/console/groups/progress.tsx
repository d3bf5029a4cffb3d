/** The charts of a group: its lag, and the rates of writing and reading. */
import type { JSX } from 'preact';
import { rate } from '../formatting.ts';
import { Chart } from '../parts/chart.tsx';
import { orDash } from '../parts/or-dash.tsx';
import { lagsIn, type Sample } from './group-history.ts';

export function Progress({ history, lag }: { readonly history: readonly Sample[]; readonly lag: string }): JSX.Element {
  const timesMs = history.map(({ atMs }) => atMs);
  const { written = null, read = null } = history.at(-1) ?? {};
  const rates = new Map([
    ['written', history.map((sample) => sample.written)],
    ['read', history.map((sample) => sample.read)],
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
        <Chart label="Lag of each partition since the page was opened" timesMs={timesMs} lines={lagsIn(history)} />
      </section>
      <section class="rates" aria-label="Rates">
        <header title="Averages over 10 seconds. A record counts as read when the group commits its offset.">
          <h2>Records per second</h2>
          <span>
            <strong>{orDash(written, rate)}</strong> written
          </span>
          <span>
            <strong>{orDash(read, rate)}</strong> read
          </span>
        </header>
        <Chart label="Records written and read per second since the page was opened" timesMs={timesMs} lines={rates} />
      </section>
    </div>
  );
}
