/** Writes RESULTS.md and CLUSTER.md from the raw results. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CLUSTER_AIMS, PAUSE_AIMS, SINGLE_AIMS } from './aims.ts';
import { IS_QUICK, SECONDS } from './options.ts';
import { type ReleaseRun, releaseReport } from './release-report.ts';
import { aboutCells } from './report.ts';
import { rawPath, readRaw, type Run } from './samples.ts';
import { caveats, kfakeLeads, table } from './table.ts';

export type Part = 'single' | 'pauses' | 'cluster';

const origin = (part: Part, { begun, machine, rounds, minutes }: Run): string =>
  `\`${IS_QUICK ? 'QUICK=1 ' : ''}compat/bench/run ${part}\` measured ${rounds === 1 ? 'one round' : `${rounds} rounds`} in ${minutes.toFixed(1)} minutes, from ${begun}. The brokers and the clients shared one machine with ${machine}.`;

const RATIOS =
  "The ratio is Blumfeld's value divided by Apache Kafka's. For rates, higher is better. For all other figures, lower is better.";
const METHOD = `Loads with a fixed duration are measured for ${SECONDS} seconds after a warm-up. [README.md](README.md#method) describes the method.`;

const SECTIONS: Readonly<Record<Part, (run: Run) => readonly string[]>> = {
  single: (run) => [
    '# Blumfeld compared with Apache Kafka',
    `${origin('single', run)} ${METHOD}`,
    `${aboutCells(run.rounds)} ${RATIOS} CPU is the broker's CPU time. Producers use \`acks=all\`.`,
    [
      "- `kfake` is franz-go's broker for tests. Here it keeps its records only in memory.",
      '- `at most` is the ratio at which the client alone would use the whole machine.',
      '- `bare` is the ratio of a server that only responds, from a single run. If it misses an aim too, the client or the kernel is the limit.',
    ].join('\n'),
    table(run, SINGLE_AIMS, true),
    ...caveats(run),
    ...(kfakeLeads(run).length === 0 ? [] : ['## Where kfake is ahead', ...kfakeLeads(run)]),
  ],
  pauses: (run) => [
    '## Pauses',
    'A light client writes a record of 100 bytes, waits for the acknowledgement, and writes the next one a millisecond later. The table contains its longest wait while another client causes a heavy load. This includes the time in which the broker or the client waits for a core or for the disk. A dash means that Apache Kafka has no such function.',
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

/** Writes the reports for which a whole run exists, and returns their paths. Those of quick runs stay in the build folder. */
export function writeReports(): string[] {
  const single = wholeSection('single');
  const reports = {
    'RESULTS.md': single.length === 0 ? [] : [...single, ...wholeSection('pauses'), ...releaseSection()],
    'CLUSTER.md': wholeSection('cluster'),
  };
  return Object.entries(reports).flatMap(([name, sections]) => {
    if (sections.length === 0) return [];
    const path = IS_QUICK ? rawPath(name) : join('compat/bench', name);
    writeFileSync(path, sections.join('\n'));
    return [path];
  });
}
