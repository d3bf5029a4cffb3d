/** Writes RESULTS.md with its chart, CLUSTER.md, GROUPS.md, SHARES.md and TUNED.md from the raw results. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CLUSTER_AIMS, CONGESTION_AIMS, GROUP_AIMS, PAUSE_AIMS, SHARE_AIMS, SINGLE_AIMS } from './aims.ts';
import { IS_QUICK, SECONDS } from './options.ts';
import { type ReleaseRun, releaseReport } from './release-report.ts';
import { aboutCells } from './report.ts';
import { rawPath, readRaw, type Run } from './samples.ts';
import { withSections } from './sections.ts';
import { CHART, chartOf, summaryOf } from './summary.ts';
import { caveats, table, tunedTable } from './table.ts';
import { TUNINGS } from './tunings.ts';

export type Part = 'single' | 'congestion' | 'pauses' | 'cluster' | 'groups' | 'shares' | 'tuned';

const origin = (part: Part, { begun, machine, rounds, minutes }: Run): string =>
  `\`${IS_QUICK ? 'QUICK=1 ' : ''}compat/bench/run ${part}\` measured ${rounds === 1 ? 'one round' : `${rounds} rounds`} in ${minutes.toFixed(1)} minutes, from ${begun}. The brokers and the clients shared one machine with ${machine}.`;

const FOLDER = 'compat/bench';
const DIRECTIONS =
  "The ratio is Blumfeld's value divided by Apache Kafka's. For rates, higher is better. For all other figures, lower is better.";
const RATIOS = `${DIRECTIONS} [TUNED.md](TUNED.md#causes) examines each ratio above three or below a third.`;
const METHOD = `Loads with a fixed duration are measured for ${SECONDS} seconds after a warm-up. [README.md](README.md#method) describes the method.`;

const SECTIONS: Readonly<Record<Part, (run: Run) => readonly string[]>> = {
  single: (run) => [
    '# Blumfeld compared with Apache Kafka',
    ...summaryOf(run),
    '## All figures',
    `${origin('single', run)} ${METHOD}`,
    `${aboutCells(run.rounds)} ${RATIOS} CPU is the broker's CPU time. Producers use \`acks=all\`.`,
    [
      '- `at most` is the ratio at which the client alone would use the whole machine.',
      '- `bare` is the ratio of a server that only responds, from a single run. If it misses an aim too, the client or the kernel is the limit.',
    ].join('\n'),
    table(run, SINGLE_AIMS, true),
    ...caveats(run),
  ],
  congestion: (run) => [
    '## Reads with BBR and with CUBIC',
    'Each socket of a broker begins with the named congestion control, as if it were the default of the machine. Blumfeld then chooses Reno for its loopback listener.',
    `${origin('congestion', run)} ${aboutCells(run.rounds)}`,
    table(run, CONGESTION_AIMS),
    ...caveats(run),
  ],
  pauses: (run) => [
    '## Pauses',
    'A light client writes a record of 100 bytes, waits for the acknowledgement, and writes the next one a millisecond later. The table contains its longest wait while another client causes a heavy load. This includes the time in which the broker or the client waits for a core or for the disk. Some rows also have the most CPU time that the event loop used during one wait. A dash means that the load or the figure does not apply to Apache Kafka.',
    `${origin('pauses', run)} ${aboutCells(run.rounds)}`,
    table(run, PAUSE_AIMS),
    ...caveats(run),
  ],
  cluster: (run) => [
    '# Clusters of Blumfeld compared with clusters of Apache Kafka',
    `${origin('cluster', run)} ${METHOD}`,
    `Each cluster has a controller and three brokers. CPU time and memory are the sums of all its processes. ${aboutCells(run.rounds)} ${RATIOS}`,
    table(run, CLUSTER_AIMS),
    ...caveats(run),
  ],
  groups: (run) => [
    '# What consumer groups cost',
    `${origin('groups', run)} ${aboutCells(run.rounds)} ${RATIOS} CPU is the broker's CPU time.`,
    "One program simulates the members over 250 connections, with `group.protocol=consumer`. They follow their assignment as Apache Kafka's consumer does, with a heartbeat every 5 seconds. Heartbeats without news arrive at 2,000 a second.",
    'The committed offsets are those of 10,000 groups in 100 partitions. Apache Kafka wrote them, and both brokers start with copies of that directory. The offsets count as loaded when OffsetFetch has succeeded for all partitions of `__consumer_offsets`.',
    table(run, GROUP_AIMS),
    ...caveats(run),
  ],
  shares: (run) => [
    '# What share groups cost',
    `${origin('shares', run)} ${aboutCells(run.rounds)} ${RATIOS} CPU is the broker's CPU time.`,
    'One share consumer of Java (`kafka-share-consumer-perf-test`) reads and acknowledges the records of 6 partitions. Each round has a new group. Before the first round, another group warms up the broker.',
    table(run, SHARE_AIMS),
    ...caveats(run),
  ],
  tuned: (run) => [
    '# Apache Kafka with settings that favour it',
    `${origin('tuned', run)} ${METHOD}`,
    `${aboutCells(run.rounds)} ${DIRECTIONS} CPU is the broker's CPU time.`,
    tunedTable(run),
    ...caveats(run),
    'Only the column `tuned` has a tuning. Each tuning includes a class data archive (`-XX:SharedArchiveFile`).',
    [
      '| tuning | settings and JVM options |',
      '|---|---|',
      ...Object.entries(TUNINGS).map(
        ([name, { settings, flags }]) => `| ${name} | \`${[...settings, ...flags].join('`, `')}\` |`,
      ),
    ].join('\n'),
  ],
};

export const sectionOf = (part: Part, run: Run): string => `${SECTIONS[part](run).join('\n\n')}\n`;

function wholeSection(part: Part): string[] {
  const run = readRaw<Run>(part);
  return run?.isWhole === true ? [sectionOf(part, run)] : [];
}

function releaseSection(): string[] {
  const run = readRaw<ReleaseRun>('release');
  if (run === undefined) return [];
  const { text } = releaseReport(run.commit, run.pairs, run.counts);
  return [`${text}\n\`compat/bench/run release\` measured this from ${run.begun}.\n`];
}

function write(name: string, textFor: (earlier: string) => string): string {
  const path = IS_QUICK ? rawPath(name) : join(FOLDER, name);
  writeFileSync(path, textFor(existsSync(path) ? readFileSync(path, 'utf8') : ''));
  return path;
}

/**
 * Writes the sections for which a whole run exists, and returns the paths of their reports. Those of quick runs stay in the build
 * folder.
 */
export function writeReports(): string[] {
  const single = readRaw<Run>('single');
  const reports = {
    'RESULTS.md': [...wholeSection('single'), ...wholeSection('congestion'), ...wholeSection('pauses'), ...releaseSection()],
    'CLUSTER.md': wholeSection('cluster'),
    'GROUPS.md': wholeSection('groups'),
    'SHARES.md': wholeSection('shares'),
    'TUNED.md': wholeSection('tuned'),
  };
  const paths = Object.entries(reports)
    .filter(([, sections]) => sections.length > 0)
    .map(([name, sections]) => write(name, (earlier) => withSections(earlier, sections)));
  return single?.isWhole === true ? [...paths, write(CHART, () => chartOf(single))] : paths;
}
