/** The beginning of RESULTS.md: a chart and a few lines from the samples of `single`. */
import type { Benched } from './brokers.ts';
import { number } from './report.ts';
import type { Run } from './samples.ts';
import { isRate, kfakeLeads, ratioOf, type Row, rowsOf, valueOf } from './table.ts';
import { TUNED } from './tunings.ts';

export const CHART = 'results.svg';

interface Panel {
  /** Matches `load | figure`. */
  readonly row: RegExp;
  readonly title: string;
  readonly unit: string;
}

const START: Panel = { row: /^empty broker.* \| start/, title: 'Startup', unit: 'ms' };
const MEMORY: Panel = { row: /^empty broker.* \| idle memory/, title: 'Idle memory', unit: 'MB' };
const ROUND_TRIP: Panel = { row: /round trip.* \| p50/, title: 'From producer to consumer', unit: 'ms' };
const TRANSACTIONS: Panel = {
  row: /transactions of 1 record .* \| rate/,
  title: 'Transactions of one record',
  unit: 'transactions/s',
};
const PANELS: readonly Panel[] = [
  START,
  MEMORY,
  ROUND_TRIP,
  { row: /^franz-go produce 1 KiB \| rate/, title: 'Writing records of 1 KiB', unit: 'records/s' },
  { row: /^franz-go read .* page cache.* \| rate/, title: 'Reading from memory', unit: 'records/s' },
  { row: /^franz-go read .* disk.* \| rate/, title: 'Reading from the disk', unit: 'records/s' },
  { row: /^64 clients.* \| rate/, title: '64 clients, one record a request', unit: 'records/s' },
  TRANSACTIONS,
  { row: /writes .* to 1,000 partitions \| rate/, title: 'Writing to 1,000 partitions', unit: 'records/s' },
];

const BARS: readonly Benched[] = ['Blumfeld', 'Apache Kafka', 'kfake'];
const CAPTION =
  'Apache Kafka has its default settings: a heap of 1 GB, and a back-off of 20 ms between transactions. TUNED.md measures others.';
const COLUMNS = 3;
/** In pixels. The longest bar of a panel has the width `bar`. */
const SIZE = { margin: 20, panelWidth: 290, panelHeight: 122, name: 92, bar: 110, line: 21 };
/** The chart has its own background, because a page may be dark although the system is light. */
const STYLE = [
  'text { font: 12px system-ui, sans-serif; fill: #1f2328 } .title { font-size: 14px; font-weight: 600 } .note { fill: #59636e }',
  '.page { fill: #fff } .ours { fill: #0969da } .other { fill: #8c959f }',
  '@media (prefers-color-scheme: dark) { text { fill: #f0f6fc } .note { fill: #9198a1 }',
  '.page { fill: #0d1117 } .ours { fill: #4493f8 } .other { fill: #656c76 } }',
].join('\n');

const rowsLike = (run: Run, pattern: RegExp): Row[] =>
  rowsOf(run).filter(({ load, figure }) => pattern.test(`${load} | ${figure}`));

function valueIn(run: Run, { row }: Panel, name: Benched): number | undefined {
  const [found] = rowsLike(run, row);
  return found === undefined ? undefined : valueOf(found, name);
}

const rounded = (value: number): string => (value >= 100 ? Math.round(value).toLocaleString('en-US') : number(value));

function panelOf(run: Run, panel: Panel, index: number): string {
  const values = BARS.map((name) => valueIn(run, panel, name));
  const most = Math.max(...values.map((value) => value ?? 0));
  const bars = BARS.map((name, i) => {
    const value = values[i];
    const y = 54 + i * SIZE.line;
    const label = `<text y="${y}">${name}</text>`;
    if (value === undefined) return `${label}<text class="note" x="${SIZE.name}" y="${y}">not measured</text>`;
    const width = Math.max(1, Math.round((SIZE.bar * value) / most));
    const bar = `<rect class="${name === 'Blumfeld' ? 'ours' : 'other'}" x="${SIZE.name}" y="${y - 11}" width="${width}" height="14"/>`;
    return `${label}${bar}<text x="${SIZE.name + width + 6}" y="${y}">${rounded(value)}</text>`;
  });
  const left = SIZE.margin + (index % COLUMNS) * SIZE.panelWidth;
  const top = SIZE.margin + Math.floor(index / COLUMNS) * SIZE.panelHeight;
  return [
    `<g transform="translate(${left} ${top})">`,
    `<text class="title" y="14">${panel.title}</text>`,
    `<text class="note" y="32">${panel.unit}, ${rowsLike(run, panel.row).some(isRate) ? 'more' : 'less'} is better</text>`,
    ...bars,
    '</g>',
  ].join('\n');
}

export function chartOf(run: Run): string {
  const width = SIZE.margin + COLUMNS * SIZE.panelWidth;
  const height = SIZE.margin + Math.ceil(PANELS.length / COLUMNS) * SIZE.panelHeight + SIZE.line;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}">`,
    `<style>${STYLE}</style>`,
    `<rect class="page" width="${width}" height="${height}" rx="6"/>`,
    ...PANELS.map((panel, index) => panelOf(run, panel, index)),
    `<text class="note" x="${SIZE.margin}" y="${height - SIZE.margin}">${CAPTION}</text>`,
    '</svg>',
    '',
  ].join('\n');
}

function withUnit(run: Run, panel: Panel, name: Benched): string {
  const value = valueIn(run, panel, name);
  return value === undefined ? 'no result' : `${rounded(value)} ${panel.unit}`;
}

const bothValues = (run: Run, panel: Panel): string =>
  `${withUnit(run, panel, 'Blumfeld')} (Apache Kafka: ${withUnit(run, panel, 'Apache Kafka')})`;

/** Returns the lowest and the highest ratio to Apache Kafka in these rows. */
function ratioRange(run: Run, pattern: RegExp): string {
  const ratios = rowsLike(run, pattern).flatMap((row) => ratioOf(row, 'Blumfeld') ?? []);
  return ratios.length === 0 ? '(not measured)' : `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`;
}

const rateAndCpu = (run: Run, loads: string): string =>
  `${ratioRange(run, new RegExp(`${loads}.* \\| rate`))} times Apache Kafka's rate, with ${ratioRange(run, new RegExp(`${loads}.* \\| CPU`))} times its CPU time for a record`;

export const summaryOf = (run: Run): string[] => [
  `![Nine figures of the table below as bars, for Blumfeld, Apache Kafka and kfake](${CHART})`,
  [
    `- Blumfeld starts in ${bothValues(run, START)}. When idle, it uses ${bothValues(run, MEMORY)}. Apache Kafka has the heap of its start script, 1 GB, and no class data archive.`,
    `- With such an archive and [the tuning \`small\`](TUNED.md), Apache Kafka starts in ${withUnit(run, START, TUNED)}, and uses ${withUnit(run, MEMORY, TUNED)} when idle.`,
    `- Producers reach ${rateAndCpu(run, String.raw`^\S+ produce `)}.`,
    `- Consumers reach ${rateAndCpu(run, 'read .* MB from the ')}.`,
    `- A record reaches its consumer in ${bothValues(run, ROUND_TRIP)}. One producer commits ${bothValues(run, TRANSACTIONS)}. Apache Kafka waits out \`add.partitions.to.txn.retry.backoff.ms=20\` in most of them, so this figure shows that default, and not its speed. [TUNED.md](TUNED.md) measures the lowest back-off.`,
    `- kfake is franz-go's broker for tests, and keeps its records only in memory. ${kfakeLeads(run) ?? 'It was not measured.'}`,
  ].join('\n'),
];
