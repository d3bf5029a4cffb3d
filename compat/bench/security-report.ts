/** Writes SECURITY.md. It contains medians, the range of the results, the ratios in the same run, and the targets. */
import { cpus, totalmem } from 'node:os';
import { aboutCells, number, spread, verdict } from './report.ts';
import { median } from './samples.ts';

/** The name of the minimal TLS server of Node.js. */
export const BARE = 'bare TLS';

/** The names of the measurements with and without TLS. */
export const WRITING = { tls: 'writing over TLS', plain: 'writing over plain text' } as const;
export const READING = { tls: 'reading over TLS', plain: 'reading over plain text' } as const;

export interface SecurityFigure {
  /** The first two table cells: the operation, and what was measured with its unit. */
  readonly name: string;
  /** The results of each server. */
  readonly of: Map<string, number[]>;
}

export interface SecurityRun {
  readonly begun: Date;
  readonly minutes: number;
  readonly rounds: number;
  readonly othersShare: number;
  readonly figures: readonly SecurityFigure[];
  readonly failures: readonly string[];
}

/** The target: the maximum ratio of Blumfeld's CPU time to that of the minimal server. */
const MOST_TO_BARE = 1.3;
const MOST_US = 2;

function row({ name, of }: SecurityFigure): string {
  const [kafka, ours, bare] = ['Apache Kafka', 'Blumfeld', BARE].map((server) => of.get(server) ?? []);
  const ratio = (to: readonly number[] = []): number | undefined => {
    const above = median(ours ?? []);
    const below = median(to);
    return above === undefined || below === undefined ? undefined : above / below;
  };
  const shown = (value: number | undefined): string => (value === undefined ? '' : `**${value.toFixed(2)}**`);
  const toBare = ratio(bare);
  const aim = name.endsWith('µs')
    ? verdict(median(ours ?? []), undefined, MOST_US, false)
    : verdict(toBare, undefined, toBare !== undefined && name.includes('CPU a GB') ? MOST_TO_BARE : undefined, false);
  const values = [kafka, ours, bare].map((some) => spread(some ?? [])).join(' | ');
  return `| ${name} | ${values} | ${shown(ratio(kafka))} | ${shown(toBare)} | ${aim} |`;
}

/** Explains what earlier attempts to improve these results have achieved. */
const BEYOND = [
  'Writing: each record of 16 KiB is decrypted into its place in the request. In new memory, as Node.js passes them on by default, it takes half as much CPU time again.',
  '',
  'Reading: over plain text the operating system sends files from its page cache; for TLS the process has to read them, which takes another 0.1 s a GB or more. All pieces are read into the same memory. The pieces are small, because every connection keeps memory for one.',
];

/**
 * Adds the CPU time of the broker without TLS and the CPU time of TLS without a broker. The sum is about the minimum for a broker
 * with TLS.
 */
function boundRow(figures: readonly SecurityFigure[], { tls, plain }: typeof WRITING | typeof READING): string[] {
  const cpuOf = (what: string, server: string): number | undefined =>
    median(figures.find(({ name }) => name === `${what} | CPU a GB, s`)?.of.get(server) ?? []);
  const whole = cpuOf(tls, 'Blumfeld');
  const broker = cpuOf(plain, 'Blumfeld');
  const bare = cpuOf(tls, BARE);
  if (whole === undefined || broker === undefined || bare === undefined) return [];
  const both = broker + bare;
  const values = [broker, bare, both, whole].map(number).join(' | ');
  return [`| ${tls} | ${values} | **${(whole / both).toFixed(2)}** | ${(both / bare).toFixed(2)} |`];
}

function boundsOf(figures: readonly SecurityFigure[]): string[] {
  const rows = [WRITING, READING].flatMap((what) => boundRow(figures, what));
  if (rows.length === 0) return [];
  return [
    '## What bounds the CPU times',
    '',
    'The bare server does none of the work of a broker: it checks and stores nothing, and reads no file. Blumfeld needs that work over plain text, too. Both together are about the least to expect over TLS, in seconds a GB:',
    '',
    '| what | Blumfeld, plain text | bare TLS | both | Blumfeld, TLS | to both | both to bare |',
    '|---|--:|--:|--:|--:|--:|--:|',
    ...rows,
    '',
    ...BEYOND,
    '',
  ];
}

export const securityReport = ({ begun, minutes, rounds, othersShare, figures, failures }: SecurityRun): string =>
  [
    '# What TLS, SASL and ACLs cost',
    '',
    `Written by \`compat/bench/run security\` on ${begun.toISOString().slice(0, 16)}Z: ${rounds} round(s), one broker of each kind in alternation on one machine that the client shares: ${cpus().length} cores (${cpus()[0]?.model ?? 'unknown'}), ${Math.round(totalmem() / 1e9)} GB, Node.js ${process.version}; ${minutes.toFixed(1)} minutes.`,
    `${aboutCells(rounds)} CPU times are those of the server's process. Others used ${Math.round(othersShare * 100)} % of the machine meanwhile (median); where that is much, trust CPU times rather than rates.`,
    'Batches of 1 MB are written and read on one connection, two requests at a time; Blumfeld and Apache Kafka read them from files in the page cache. The bare server is `node:tls` alone: it drops what is written and answers reads from memory. Each login is a new connection with PLAIN, without resumption.',
    '',
    '| what | figure | Apache Kafka | Blumfeld | bare TLS | to Apache Kafka | to bare | wanted |',
    '|---|---|--:|--:|--:|--:|--:|---|',
    ...figures.map(row),
    '',
    ...boundsOf(figures),
    ...(failures.length === 0 ? [] : ['Failed:', '', ...failures.map((one) => `- ${one}`), '']),
  ].join('\n');
