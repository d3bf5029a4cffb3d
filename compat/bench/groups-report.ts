/**
 * Writes GROUPS.md. It contains medians, the range of the results, the ratios to Apache Kafka in the same run, and the targets.
 */
import { existsSync, readFileSync } from 'node:fs';
import { cpus, totalmem } from 'node:os';
import type { BrokerName } from '../brokers.ts';
import { aboutCells, spread, verdict } from './report.ts';
import { median } from './samples.ts';

export interface GroupFigure {
  /** The first two table cells: the operation, and what was measured with its unit. */
  readonly name: string;
  readonly of: Map<BrokerName, number[]>;
}

export interface GroupsRun {
  readonly begun: Date;
  readonly minutes: number;
  readonly rounds: number;
  readonly othersShare: number;
  readonly figures: readonly GroupFigure[];
}

/** The text after this heading is written by hand, and is kept. */
const BY_HAND = '## What bounds them';

/** Returns the target, which is the maximum ratio to Apache Kafka. */
function wantedOf(name: string): number | undefined {
  if (name.endsWith('heartbeats')) return 1;
  if (name.startsWith('a million')) return name.includes('from the start') ? 0.5 : undefined;
  return 0.6;
}

function row({ name, of }: GroupFigure): string {
  const [kafka, ours] = [of.get('Apache Kafka') ?? [], of.get('Blumfeld') ?? []];
  const [above, below] = [median(ours), median(kafka)];
  const ratio = above === undefined || below === undefined ? undefined : above / below;
  const shown = ratio === undefined ? '' : `**${ratio.toFixed(2)}**`;
  return `| ${name} | ${spread(kafka)} | ${spread(ours)} | ${shown} | ${verdict(ratio, undefined, wantedOf(name), false)} |`;
}

function byHand(path: string): string {
  const before = existsSync(path) ? readFileSync(path, 'utf8') : '';
  const at = before.indexOf(BY_HAND);
  return at === -1 ? '' : before.slice(at);
}

export const groupsReport = ({ begun, minutes, rounds, othersShare, figures }: GroupsRun, path: string): string =>
  [
    '# What consumer groups cost',
    '',
    `Written by \`compat/bench/run groups\` on ${begun.toISOString().slice(0, 16)}Z: ${rounds} round(s), one broker after another on one machine that the client shares: ${cpus().length} cores (${cpus()[0]?.model ?? 'unknown'}), ${Math.round(totalmem() / 1e9)} GB, Node.js ${process.version}; ${minutes.toFixed(1)} minutes.`,
    `${aboutCells(rounds)} CPU times are those of the broker's process. Others used ${Math.round(othersShare * 100)} % of the machine meanwhile (median); where that is much, trust CPU times rather than the others.`,
    "Members of `group.protocol=consumer` are frames of one program over 250 connections. They follow their assignment as Apache Kafka's consumer does, with a heartbeat every 5 s; then heartbeats come at 2,000 a second. The committed offsets are those of 10,000 groups in 100 partitions. Apache Kafka wrote them, and both start on copies of that directory; they are loaded when groups of all partitions of `__consumer_offsets` have answered OffsetFetch.",
    '',
    '| what | figure | Apache Kafka | Blumfeld | ratio | wanted |',
    '|---|---|--:|--:|--:|---|',
    ...figures.map(row),
    '',
    byHand(path),
  ].join('\n');
