/**
 * Compares the files that Apache Kafka and Blumfeld store for the same requests: their names, batches, index entries, aborted
 * transactions, producer snapshots and checkpoints, all after a clean shutdown.
 *
 * Logs and indexes must be equal byte by byte if clients set the timestamps and the broker does not recompress the batches. In
 * other logs, these values are not compared:
 * - Timestamps that the broker sets (LogAppendTime, markers).
 * - Entries of time indexes, because there is only one entry for all batches of a millisecond.
 * - The bytes of recompressed batches, because the compressors differ.
 *
 * Apache Kafka also writes a file for an epoch without records when a leader is elected. This file is not compared either.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { Checks } from '../checks.ts';
import type { PlainClient } from '../../test/support/plain-client.ts';
import { parseProducerSnapshot } from '../../src/log/producers/snapshot-format.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { difference, factsOfPartition } from './compaction/facts.ts';
import { load, TOPICS } from './compaction/load.ts';
import { CLIENT, produce, settled } from './graduation/calls.ts';
import { newDirectory, type BrokerName, withBroker } from '../brokers.ts';
import { LASTING } from './graduation/settings.ts';
import { jarsOf } from './java.ts';

const checks = new Checks();
const { check } = checks;

const SETTINGS = [...LASTING, 'offsets.topic.num.partitions=2', 'transaction.state.log.num.partitions=2'];
/**
 * Topics whose batches the broker recompresses, one for each codec. In the topic `cut`, records are deleted up to an offset in
 * the middle of a batch.
 */
const PACKED_ANEW = ['gzip', 'snappy', 'lz4', 'zstd', 'uncompressed'] as const;
const CUT_AT = 7;
/** Topics in which the broker keeps the clients' batches and timestamps. */
const EXACT: readonly string[] = ['plain', 'packed', 'idempotent', 'cut'];
const FIRST_TIMESTAMP = Date.now() - 600_000;

const jars = jarsOf('broker');

async function create(client: PlainClient, name: string, configs: Readonly<Record<string, string>>): Promise<void> {
  const pairs = Object.entries(configs).map(([key, value]) => ({ name: key, value }));
  const topics = [{ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: pairs }];
  await settled(`creation of ${name}`, async () => {
    const answer = await client.call('createTopics', { topics, timeoutMs: 30_000, validateOnly: false }, 7, CLIENT);
    return answer.topics[0]?.errorCode ?? -1;
  });
}

async function fill(client: PlainClient, topic: string): Promise<void> {
  for (let i = 0; i < 20; i++) {
    const records = Array.from({ length: 3 }, (_, n) => ({
      key: Buffer.from(`key-${n}`),
      value: Buffer.from(`${i} ${'v'.repeat(200)}`),
      timestamp: FIRST_TIMESTAMP + i * 3 + n,
    }));
    const codec = topic === 'uncompressed' ? 1 : 0;
    await produce(client, topic, 0, buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records, codec }));
  }
}

async function everything(client: PlainClient): Promise<void> {
  await load(client);
  const small = { 'internal.segment.bytes': '4000', 'index.interval.bytes': '300', 'retention.ms': '-1' };
  for (const type of PACKED_ANEW) {
    await create(client, `to-${type}`, { ...small, 'compression.type': type });
    await fill(client, `to-${type}`);
  }
  await create(client, 'cut', small);
  await fill(client, 'cut');
  const partitions = [{ partitionIndex: 0, offset: BigInt(CUT_AT) }];
  await settled('deletion of records', async () => {
    const answer = await client.call('deleteRecords', { topics: [{ name: 'cut', partitions }], timeoutMs: 30_000 }, 2, CLIENT);
    return answer.topics[0]?.partitions[0]?.errorCode ?? -1;
  });
}

/** Writes the data. Apache Kafka needs a formatted directory, so Blumfeld first starts briefly on both directories. */
async function run(owner: BrokerName, folder: string): Promise<void> {
  const directory = await newDirectory(folder, SETTINGS);
  await withBroker(directory, 'Blumfeld', jars, () => Promise.resolve());
  await withBroker(directory, owner, jars, everything);
}

/** Returns the file names of a partition, except for the file that only Apache Kafka writes for an epoch without records. */
const namesIn = (partition: string): string[] =>
  readdirSync(partition)
    .filter((name) => name !== 'leader-epoch-checkpoint')
    .toSorted();

const bytesIn = (partition: string): string[] =>
  namesIn(partition)
    .filter((name) => /\.(log|index|timeindex|txnindex|snapshot)$/.test(name))
    .map((name) => `${name} ${readFileSync(join(partition, name)).toString('hex')}`);

/**
 * Returns the facts about a partition without the timestamps that the broker sets, and without the values that depend on them.
 */
function timeless(partition: string): string[] {
  const facts = factsOfPartition(partition)
    .filter((fact) => !/\.snapshot: |\.timeindex entry/.test(fact))
    .map((fact) => fact.replaceAll(/"(maxTimestamp|baseTimestamp|timestamp|crc)":"?-?\d+"?/g, '"$1":0'));
  for (const name of readdirSync(partition).filter((each) => each.endsWith('.snapshot'))) {
    for (const entry of parseProducerSnapshot(readFileSync(join(partition, name))) ?? []) {
      const { producerId, producerEpoch, lastSequence, coordinatorEpoch, currentTxnFirstOffset, lastBatch } = entry;
      const place = lastBatch && [lastBatch.lastOffset, lastBatch.offsetDelta];
      facts.push(
        `${name}: ${JSON.stringify({ producerId, producerEpoch, lastSequence, coordinatorEpoch, currentTxnFirstOffset, place })}`,
      );
    }
  }
  return facts;
}

const linesOf = (path: string): string[] => readFileSync(path, 'utf8').split('\n').toSorted();

const began = Date.now();
const folder = temporaryFolder('files');
const theirs = join(folder, 'kafka');
const ours = join(folder, 'blumfeld');
const both = (what: (folder: string) => string[], ...path: readonly string[]): string | undefined =>
  difference(what(join(theirs, 'data', ...path)), what(join(ours, 'data', ...path)));
try {
  await run('Apache Kafka', theirs);
  await run('Blumfeld', ours);
  for (const topic of [...TOPICS, ...PACKED_ANEW.map((type) => `to-${type}`), 'cut']) {
    const partition = `${topic}-0`;
    check(`${topic}: names of files`, both(namesIn, partition));
    if (EXACT.includes(topic)) check(`${topic}: every byte`, both(bytesIn, partition));
    else check(`${topic}: every fact`, both(timeless, partition));
  }
  for (const name of ['recovery-point-offset-checkpoint', 'replication-offset-checkpoint', 'log-start-offset-checkpoint'])
    check(name, both(linesOf, name));
} catch (error) {
  checks.broke('files beside Apache Kafka', error);
} finally {
  removeFolder(folder);
}
console.log(`${checks.passed} checks in ${Math.round((Date.now() - began) / 1000)} s`);
checks.end();
