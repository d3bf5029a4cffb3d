/**
 * Starts Apache Kafka and Blumfeld on copies of a data directory whose newest metadata snapshot is damaged. Compares whether they
 * start, and which topics exist. In one test there are older snapshots and the whole metadata log. In another test there is only
 * the damaged snapshot, and the log begins after it.
 * `ONLY=words` selects the cases whose titles contain these words.
 */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatSnapshotName, listSnapshots } from '../../src/host/metadata/metadata-snapshot.ts';
import { METADATA_DIRECTORY } from '../../src/log/directories/metadata-topic.ts';
import { parseBatches } from '../../src/wire/record-batch.ts';
import { NodeFiles } from '../../src/world/node/node-files.ts';
import type { PlainClient } from '../../test/support/plain-client.ts';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { type Directory, FEW_INTERNAL_PARTITIONS, newDirectory, type BrokerName, withBroker } from '../brokers.ts';
import { reasonToDiffer } from './accepted.ts';
import { CLIENT, settled } from './graduation/calls.ts';
import { SOON_BACK, TRIMMING } from './graduation/settings.ts';
import { trimMetadata } from './graduation/workload.ts';
import { jarsOf } from './java.ts';

interface Case {
  readonly title: string;
  readonly isAlone: boolean;
  /** Returns the new content of the snapshot, or undefined to delete it. */
  damage(bytes: Buffer): Buffer | undefined;
}

/** Flips a byte of the n-th batch. A negative n counts from the end. */
const flippedIn =
  (n: number, at: number) =>
  (bytes: Buffer): Buffer => {
    const position = (parseBatches(bytes).at(n)?.position ?? 0) + at;
    bytes[position] = (bytes[position] ?? 0) ^ 0x55;
    return bytes;
  };
/** Truncates the file `at` bytes after the start of the n-th batch. */
const cutOffIn =
  (n: number, at: number) =>
  (bytes: Buffer): Buffer =>
    bytes.subarray(0, (parseBatches(bytes).at(n)?.position ?? 0) + at);
const emptied = (): Buffer => Buffer.alloc(0);

const CASES: readonly Case[] = [
  { title: 'a record', isAlone: false, damage: flippedIn(1, 80) },
  { title: 'the footer', isAlone: false, damage: flippedIn(-1, 70) },
  { title: 'zeros behind it', isAlone: false, damage: (bytes) => Buffer.concat([bytes, Buffer.alloc(100)]) },
  { title: 'no footer', isAlone: false, damage: cutOffIn(-1, 0) },
  { title: 'half the records', isAlone: false, damage: cutOffIn(1, 100) },
  { title: 'emptied', isAlone: false, damage: emptied },
  { title: 'missing', isAlone: false, damage: () => undefined },
  { title: 'a record of the only one', isAlone: true, damage: flippedIn(1, 80) },
  { title: 'half the records of the only one', isAlone: true, damage: cutOffIn(1, 100) },
  { title: 'no footer of the only one', isAlone: true, damage: cutOffIn(-1, 0) },
  { title: 'the only one emptied', isAlone: true, damage: emptied },
];

/** Apache Kafka retries forever if a snapshot is empty, so the test gives up after ten times the usual duration of a startup. */
const PATIENCE_MS = 20_000;

const files = new NodeFiles();
const snapshotPaths = (data: string): string[] => {
  const directory = join(data, METADATA_DIRECTORY);
  return listSnapshots(files, directory).map((id) => join(directory, formatSnapshotName(id)));
};

async function load(client: PlainClient, data: string, isAlone: boolean): Promise<void> {
  for (const name of ['one', 'two', 'three']) {
    const topics = [{ name, numPartitions: 20, replicationFactor: 1, assignments: [], configs: [] }];
    await client.call('createTopics', { topics, timeoutMs: 30_000, validateOnly: false }, 7, CLIENT);
  }
  if (isAlone) await trimMetadata(client, data);
  // Waits for a second snapshot, because the first one, at offset 0, is empty.
  await settled('snapshots', async () => snapshotPaths(data).length > 1);
}

async function topicsOf(client: PlainClient): Promise<string> {
  const { topics } = await client.call('metadata', { topics: null }, 12, CLIENT);
  const names = topics.map(({ name }) => name ?? '');
  return names.toSorted().join(', ');
}

async function outcomeOf(directory: Directory, owner: BrokerName, jars: string): Promise<string> {
  try {
    return `starts with ${await withBroker(directory, owner, jars, topicsOf, 'kill')}`;
  } catch (error) {
    if (process.env['SHOW'] !== undefined) console.log(String(error));
    return 'does not start';
  }
}

const jars = jarsOf('broker');
const folder = temporaryFolder('damaged-snapshots');
let passed = 0;
let failed = 0;

async function compare(isAlone: boolean): Promise<void> {
  const cases = CASES.filter((one) => one.isAlone === isAlone && one.title.includes(process.env['ONLY'] ?? ''));
  if (cases.length === 0) return;
  const settings = isAlone ? TRIMMING : ['metadata.log.max.record.bytes.between.snapshots=1500'];
  const place = await newDirectory(join(folder, isAlone ? 'alone' : 'among-others'), [
    ...FEW_INTERNAL_PARTITIONS,
    ...SOON_BACK,
    ...settings,
  ]);
  const [data = ''] = place.dataDirs;
  await withBroker(place, 'Apache Kafka', jars, (client) => load(client, data, isAlone));
  if (isAlone) for (const path of snapshotPaths(data).slice(0, -1)) rmSync(path);
  const base = `${data}-as-it-was`;
  cpSync(data, base, { recursive: true });
  for (const { title, damage } of cases) {
    const seen: string[] = [];
    for (const owner of ['Apache Kafka', 'Blumfeld'] as const) {
      rmSync(data, { recursive: true });
      cpSync(base, data, { recursive: true });
      const path = snapshotPaths(data).at(-1) ?? '';
      const damaged = damage(readFileSync(path));
      if (damaged === undefined) rmSync(path);
      else writeFileSync(path, damaged);
      const mayHang = owner === 'Apache Kafka' && damage === emptied;
      seen.push(await outcomeOf(mayHang ? { ...place, patienceMs: PATIENCE_MS } : place, owner, jars));
    }
    const reason = reasonToDiffer('damaged-snapshots', title);
    const isAsExpected = (seen[0] === seen[1]) === (reason === undefined);
    if (isAsExpected) passed++;
    else failed++;
    const differing = seen[0] === seen[1] ? seen[0] : `Apache Kafka ${seen[0]}, Blumfeld ${seen[1]}`;
    console.log(
      `${isAsExpected ? 'ok' : 'not ok'} ${title}: ${differing}${reason === undefined ? '' : ` (accepted: ${reason})`}`,
    );
  }
}

try {
  await compare(false);
  await compare(true);
} finally {
  removeFolder(folder);
}
console.log(`${passed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
