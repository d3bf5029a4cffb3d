/**
 * Lets Apache Kafka and Blumfeld each compact a copy of the same data directory twice. Then compares every field of every batch
 * and record, every index entry, the aborted transactions and the cleaner's checkpoint.
 *
 * These values are not compared:
 * - The time of a delete horizon. Only its presence must be equal.
 * - The size and checksum of a batch with a delete horizon, because its timestamps are relative to the horizon.
 * - The size and checksum of a compressed batch that has lost records, because the compressors differ.
 * - The positions in indexes. The batches at these positions are compared instead.
 * - An epoch without records.
 */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Checks } from '../checks.ts';
import type { PlainClient } from '../../test/support/plain-client.ts';
import { difference, factsOfPartition } from './compaction/facts.ts';
import { addMore, compactLater, compactNow, load, moveTimesAway, TOPICS } from './compaction/load.ts';
import { newDirectory, type BrokerName, withBroker } from '../brokers.ts';
import { LASTING } from './graduation/settings.ts';
import { pause, until } from '../until.ts';
import { jarsOf } from './java.ts';

const checks = new Checks();
const { check } = checks;

const SETTINGS = [
  ...LASTING,
  'offsets.topic.num.partitions=2',
  'transaction.state.log.num.partitions=2',
  'log.retention.check.interval.ms=100000000',
];
const PATIENCE_MS = 120_000;
/** Longer than several runs of the cleaner, because it may clean the log again after it has written the checkpoint. */
const SETTLED_MS = 2000;

const jars = jarsOf('broker');

async function run(owner: BrokerName, folder: string, work: (client: PlainClient) => Promise<void>): Promise<void> {
  await withBroker(await newDirectory(folder, SETTINGS), owner, jars, work);
}

/** Waits until the checkpoint shows that each topic is clean up to its active segment, and then a little longer. */
async function cleaned(folder: string, round: number): Promise<void> {
  const data = join(folder, 'data');
  const activeSegment = (topic: string): number =>
    Math.max(...readdirSync(join(data, `${topic}-0`)).map((name) => Number(/^(\d{20})\.log$/.exec(name)?.[1] ?? 0)));
  const wanted = TOPICS.map((topic) => `${topic} 0 ${activeSegment(topic)}`);
  const checkpoint = join(data, 'cleaner-offset-checkpoint');
  await until(
    `cleaning ${round} reaches ${wanted.join(', ')}`,
    () => (existsSync(checkpoint) ? readFileSync(checkpoint, 'utf8').split('\n') : undefined),
    (lines) => wanted.every((line) => lines.includes(line)),
    PATIENCE_MS,
  );
  await pause(SETTLED_MS);
}

async function compacted(owner: BrokerName, base: string, folder: string): Promise<void> {
  mkdirSync(folder);
  cpSync(join(base, 'data'), join(folder, 'data'), { recursive: true, preserveTimestamps: true });
  await run(owner, folder, async (client) => {
    await compactNow(client);
    await cleaned(folder, 1);
  });
  cpSync(join(folder, 'data'), join(folder, 'once'), { recursive: true });
  await run(owner, folder, async (client) => {
    // Longer than the topics' delete.retention.ms.
    await new Promise((resolve) => setTimeout(resolve, 1500));
    await compactLater(client);
    await addMore(client);
    await compactNow(client);
    await cleaned(folder, 2);
  });
}

await checks.inFolder('compaction beside Apache Kafka', async (folder) => {
  const base = join(folder, 'base');
  mkdirSync(base);
  await run('Blumfeld', base, load);
  moveTimesAway(join(base, 'data', 'distant-0'));
  const theirs = join(folder, 'kafka');
  const ours = join(folder, 'blumfeld');
  await compacted('Apache Kafka', base, theirs);
  await compacted('Blumfeld', base, ours);
  for (const [cleaning, name] of [
    ['once', 'once'],
    ['twice', 'data'],
  ] as const) {
    for (const topic of TOPICS) {
      const [kafka, blumfeld] = [theirs, ours].map((one) => factsOfPartition(join(one, name, `${topic}-0`)));
      check(`${topic}, cleaned ${cleaning}: ${kafka?.length ?? 0} facts`, difference(kafka ?? [], blumfeld ?? []));
    }
    const [kafka, blumfeld] = [theirs, ours].map((one) =>
      readFileSync(join(one, name, 'cleaner-offset-checkpoint'), 'utf8')
        .split('\n')
        .toSorted(),
    );
    check(`the cleaner's checkpoint, cleaned ${cleaning}`, difference(kafka ?? [], blumfeld ?? []));
  }
});
checks.end();
