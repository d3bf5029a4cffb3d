/**
 * Measures what the partitions of a profile cost a temporary broker or cluster while a test uses only one topic.
 * `node build/compat/bench/unused-partitions.js [CHECKOUT]`
 * BROKERS and TOPICS are lists with commas. Each of the ROUNDS has a new process, which inherits flags such as `--cpu-prof`.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Broker } from '../../src/library/broker.ts';
import type { Cluster } from '../../src/library/cluster.ts';
import { startClient } from '../../test/support/client-command.ts';
import { spread } from './report.ts';

const PARTITIONS_PER_TOPIC = 10;

type Figures = Record<string, number>;

async function measureRound(checkout: string, like: string, brokers: number): Promise<Figures> {
  const figures: Figures = {};
  const measure = async <T>(name: string, run: () => Promise<T>): Promise<T> => {
    const usageBefore = process.cpuUsage();
    const result = await run();
    const { user, system } = process.cpuUsage(usageBefore);
    figures[`${name}, CPU s`] = (user + system) / 1e6;
    return result;
  };

  const kafka = await measure<Broker | Cluster>('start', () => {
    const library = createRequire(import.meta.url)(resolve(checkout, 'build/bin/broker.cjs')) as {
      Broker: typeof Broker;
      Cluster: typeof Cluster;
    };
    return brokers === 1 ? library.Broker.start({ like, port: 0 }) : library.Cluster.start({ like, brokers });
  });
  const startRssBytes = process.memoryUsage.rss();
  // In its own process, so that the client does not count.
  const produce = async (): Promise<void> => {
    const { code, stderr } = await startClient(kafka.bootstrapServers, ['produce', 'topic-0'], 'record\n').done;
    if (code !== 0) throw new Error(`produce ended with ${code}: ${stderr}`);
  };

  await produce();
  await measure("`advance('2h')`", () => kafka.time.advance('2h'));
  await measure('`reset`', () => kafka.reset());

  await produce();
  await measure('`snapshot`', () => kafka.snapshot('seeded'));
  await measure('`restore`', () => kafka.restore('seeded'));
  await measure('the next `reset`', () => kafka.reset());
  await measure('stop', () => kafka.stop());

  return {
    ...figures,
    'memory after the start, MB': startRssBytes / 1e6,
    'peak memory, MB': (process.resourceUsage().maxRSS * 1024) / 1e6,
  };
}

function runRounds(checkout: string, brokerCount: number, topicCount: number): Figures[] {
  const folder = mkdtempSync(join(tmpdir(), 'blumfeld-bench-'));
  const profilePath = join(folder, 'profile.json');
  const topic = { partitions: PARTITIONS_PER_TOPIC, replicationFactor: brokerCount };
  const topics = Object.fromEntries(Array.from({ length: topicCount }, (_, i) => [`topic-${i}`, topic]));
  const args = [...process.execArgv, fileURLToPath(import.meta.url), checkout, profilePath, String(brokerCount)];

  try {
    writeFileSync(profilePath, JSON.stringify({ topics }));
    return Array.from(
      { length: Number(process.env['ROUNDS'] ?? 3) },
      () => JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' })) as Figures,
    );
  } finally {
    rmSync(folder, { recursive: true });
  }
}

function printTable(checkout: string, brokerCount: number): void {
  const topicCounts = (process.env['TOPICS'] ?? (brokerCount === 1 ? '1,200,2000' : '1,200')).split(',').map(Number);
  const columns = topicCounts.map((topicCount) => runRounds(checkout, brokerCount, topicCount));

  console.log(`\n| topics on ${brokerCount === 1 ? 'one broker' : `${brokerCount} brokers`} | ${topicCounts.join(' | ')} |`);
  console.log(`|---|${'--:|'.repeat(columns.length)}`);
  for (const name of Object.keys(columns[0]?.[0] ?? {})) {
    const cells = columns.map((rounds) => spread(rounds.flatMap((figures) => figures[name] ?? [])));
    console.log(`| ${name} | ${cells.join(' | ')} |`);
  }
}

const [checkoutPath = '.', roundProfilePath, roundBrokerCount] = process.argv.slice(2);
if (roundProfilePath === undefined) {
  // Node.js 20 would parse these certificates at every start.
  process.env['NODE_EXTRA_CA_CERTS'] = '';
  for (const brokerCount of (process.env['BROKERS'] ?? '1,3').split(',')) printTable(checkoutPath, Number(brokerCount));
} else {
  console.log(JSON.stringify(await measureRound(checkoutPath, roundProfilePath, Number(roundBrokerCount))));
}
