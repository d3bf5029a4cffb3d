/**
 * Starts Apache Kafka and Blumfeld on copies of the same damaged data directory. Compares the log start and end offsets, and the
 * response to a fetch at each batch.
 * `ONLY=words` selects the cases whose titles contain these words.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { removeFolder, temporaryFolder } from '../temporary-folder.ts';
import { readBatchSize, MIN_BATCH_BYTES } from '../../src/log/segments/batch-header.ts';
import { parseBatches, RecordBatch } from '../../src/wire/record-batch.ts';
import { FACTS } from '../../test/support/protocol-data.ts';
import type { PlainClient } from '../../test/support/plain-client.ts';
import { reasonToDiffer } from './accepted.ts';
import { CLIENT, settled } from './graduation/calls.ts';
import { newDirectory, type BrokerName, withBroker } from '../brokers.ts';
import { LASTING } from './graduation/settings.ts';
import { jarsOf } from './java.ts';

const SETTINGS = [
  ...LASTING,
  'offsets.topic.num.partitions=2',
  'transaction.state.log.num.partitions=2',
  'share.coordinator.state.topic.num.partitions=1',
];

type Archive = 'before-cleaning' | 'killed';

interface Case {
  readonly title: string;
  readonly archive: Archive;
  readonly path: string;
  /** Returns the file's new content, or undefined to delete the file. */
  damage(bytes: Buffer): Buffer | undefined;
  /** Causes additional damage elsewhere in the data directory. */
  readonly also?: (data: string) => void;
}

const flipped =
  (at: number, mask = 0x55) =>
  (bytes: Buffer): Buffer => {
    bytes[at] = (bytes[at] ?? 0) ^ mask;
    return bytes;
  };
/** Flips a byte of the n-th batch. */
const inBatch =
  (n: number, at: number, mask?: number) =>
  (bytes: Buffer): Buffer =>
    flipped((parseBatches(bytes)[n]?.position ?? 0) + at, mask)(bytes);
const truncated =
  (by: number) =>
  (bytes: Buffer): Buffer =>
    bytes.subarray(0, bytes.length - by);
/** Truncates the file before the n-th batch. */
const endingWith =
  (n: number) =>
  (bytes: Buffer): Buffer =>
    bytes.subarray(0, parseBatches(bytes)[n]?.position);
/** Increases the base offsets of the n-th batch and of all later ones. */
const moved =
  (n: number, by: number) =>
  (bytes: Buffer): Buffer => {
    for (const batch of parseBatches(bytes).slice(n)) batch.setBaseOffset(batch.baseOffset + by);
    return bytes;
  };
const gone = (): undefined => undefined;
const emptied = (): Buffer => Buffer.alloc(0);

const FIRST = '00000000000000000000';
const MIDDLE = '00000000000000000032';
const LAST = '00000000000000000052';
const FAR = 2 ** 31;
/** Deletes the recovery points, so that the broker must recover the whole log on startup. */
const unflushed = (data: string): void => rmSync(join(data, 'recovery-point-offset-checkpoint'));
/** Increases the offsets of the last segment, so that they are more than 2^31 beyond the previous segment. */
function lastMovedAway(data: string): void {
  const folder = join(data, 'plain-0');
  for (const name of readdirSync(folder).filter((each) => each.startsWith(LAST))) {
    const to = join(folder, String(Number(LAST) + 3 * FAR).padStart(20, '0') + name.slice(LAST.length));
    if (name.endsWith('.log')) writeFileSync(to, moved(0, 3 * FAR)(readFileSync(join(folder, name))));
    else if (!name.endsWith('.timeindex')) writeFileSync(to, readFileSync(join(folder, name)));
    rmSync(join(folder, name));
  }
}

const CASES: readonly Case[] = [
  { title: 'a record after a clean stop', archive: 'before-cleaning', path: `plain-0/${MIDDLE}.log`, damage: inBatch(2, 70) },
  {
    title: 'a length after a clean stop',
    archive: 'before-cleaning',
    path: `plain-0/${MIDDLE}.log`,
    damage: inBatch(2, 8, 0x80),
  },
  {
    title: 'a larger length after a clean stop',
    archive: 'before-cleaning',
    path: `plain-0/${MIDDLE}.log`,
    damage: inBatch(2, 9, 1),
  },
  {
    title: 'a base offset after a clean stop',
    archive: 'before-cleaning',
    path: `plain-0/${MIDDLE}.log`,
    damage: inBatch(2, 4, 1),
  },
  {
    title: 'a torn end after a clean stop',
    archive: 'before-cleaning',
    path: `plain-0/${LAST}.log`,
    damage: truncated(5),
  },
  { title: 'a missing index', archive: 'before-cleaning', path: `plain-0/${FIRST}.index`, damage: gone },
  { title: 'an index of an odd size', archive: 'before-cleaning', path: `plain-0/${FIRST}.timeindex`, damage: truncated(1) },
  {
    title: 'a damaged snapshot of producers',
    archive: 'before-cleaning',
    path: `txn-0/00000000000000000024.snapshot`,
    damage: flipped(20),
  },
  { title: 'no leader epochs', archive: 'before-cleaning', path: `plain-0/leader-epoch-checkpoint`, damage: emptied },
  {
    title: 'no partition.metadata',
    archive: 'before-cleaning',
    path: `plain-0/partition.metadata`,
    damage: gone,
  },
  { title: 'a record after a kill', archive: 'killed', path: `plain-0/${LAST}.log`, damage: inBatch(2, 70) },
  { title: 'a torn end after a kill', archive: 'killed', path: `plain-0/${LAST}.log`, damage: truncated(5) },
  {
    title: 'a record in an earlier segment after a kill',
    archive: 'killed',
    path: `plain-0/${MIDDLE}.log`,
    damage: inBatch(2, 70),
  },
  { title: 'an emptied last segment after a kill', archive: 'killed', path: `plain-0/${LAST}.log`, damage: emptied },
  {
    title: 'an emptied segment among others after a kill',
    archive: 'killed',
    path: `plain-0/${MIDDLE}.log`,
    damage: emptied,
    also: unflushed,
  },
  {
    title: 'a segment among others that ends early after a kill',
    archive: 'killed',
    path: `plain-0/${MIDDLE}.log`,
    damage: endingWith(3),
    also: unflushed,
  },
  {
    title: 'a base offset beyond the next segment after a kill',
    archive: 'killed',
    path: `plain-0/${FIRST}.log`,
    damage: inBatch(2, 4, 1),
    also: unflushed,
  },
  {
    title: 'offsets that go too far in the last segment after a kill',
    archive: 'killed',
    path: `plain-0/${LAST}.log`,
    damage: moved(2, 2 * FAR),
    also: unflushed,
  },
  {
    title: 'offsets that go too far after a kill',
    archive: 'killed',
    path: `plain-0/${MIDDLE}.log`,
    damage: moved(4, 2 * FAR),
    also: (data) => {
      unflushed(data);
      lastMovedAway(data);
    },
  },
  {
    title: 'offsets that go too far after a clean stop',
    archive: 'before-cleaning',
    path: `plain-0/${MIDDLE}.log`,
    damage: moved(4, 2 * FAR),
    also: lastMovedAway,
  },
];

type View = ReadonlyMap<string, string>;

function batchOffsets(folder: string): number[] {
  const logs = readdirSync(folder)
    .filter((name) => name.endsWith('.log'))
    .toSorted();
  return logs.flatMap((name) => parseBatches(readFileSync(join(folder, name))).map(({ baseOffset }) => baseOffset));
}

async function offsetAt(client: PlainClient, topic: string, timestamp: bigint): Promise<string> {
  const partitions = [{ partitionIndex: 0, currentLeaderEpoch: -1, timestamp }];
  let offset = '';
  await settled(`offsets of ${topic}`, async () => {
    const answer = await client.call(
      'listOffsets',
      { replicaId: -1, isolationLevel: 0, topics: [{ name: topic, partitions }] },
      7,
      CLIENT,
    );
    const [found] = answer.topics[0]?.partitions ?? [];
    offset = String(found?.offset);
    return found?.errorCode ?? -1;
  });
  return offset;
}

/** Returns the error code, or describes the first batch and whether its checksum is correct. */
async function fetchAt(client: PlainClient, topic: string, fetchOffset: number): Promise<string> {
  const wanted = {
    partition: 0,
    currentLeaderEpoch: -1,
    fetchOffset: BigInt(fetchOffset),
    lastFetchedEpoch: -1,
    partitionMaxBytes: 1,
  };
  const answer = await client.call(
    'fetch',
    { maxWaitMs: 0, minBytes: 0, maxBytes: 1, topics: [{ topic, partitions: [wanted] }] },
    12,
    CLIENT,
  );
  const [data] = answer.responses[0]?.partitions ?? [];
  if (data?.errorCode !== 0) return `error ${data?.errorCode}`;
  const bytes = data.records ?? Buffer.alloc(0);
  const size = bytes.length < MIN_BATCH_BYTES ? -1 : readBatchSize(bytes, 0);
  if (size < 0 || size > bytes.length) return bytes.length === 0 ? 'nothing' : 'no batch';
  const batch = new RecordBatch(bytes, 0);
  return `${batch.baseOffset} ${batch.isValid ? 'sound' : 'unsound'}`;
}

async function viewOf(owner: BrokerName, jars: string, { archive, path, damage, also }: Case): Promise<View> {
  const folder = temporaryFolder('damage');
  const data = join(folder, 'data');
  mkdirSync(data);
  try {
    execFileSync('tar', ['xzf', join(FACTS, 'disk', `${archive}.tar.gz`), '-C', data]);
    const [partition = ''] = path.split('/');
    const topic = partition.replace(/-\d+$/, '');
    const offsets = new Set(batchOffsets(join(data, partition)));
    const damaged = damage(readFileSync(join(data, path)));
    if (damaged === undefined) rmSync(join(data, path));
    else writeFileSync(join(data, path), damaged);
    also?.(data);
    if (also !== undefined) for (const offset of batchOffsets(join(data, partition))) offsets.add(offset);
    const look = async (client: PlainClient): Promise<View> => {
      const view = new Map([
        ['start', await offsetAt(client, topic, -2n)],
        ['end', await offsetAt(client, topic, -1n)],
      ]);
      for (const offset of offsets) view.set(`fetch at ${offset}`, await fetchAt(client, topic, offset));
      return view;
    };
    return await withBroker(await newDirectory(folder, SETTINGS), owner, jars, look, 'kill');
  } catch (error) {
    return new Map([['outcome', error instanceof Error ? error.message : String(error)]]);
  } finally {
    removeFolder(folder);
  }
}

const jars = jarsOf('broker');
let passed = 0;
let failed = 0;
for (const one of CASES) {
  if (!one.title.includes(process.env['ONLY'] ?? '')) continue;
  const theirs = await viewOf('Apache Kafka', jars, one);
  const ours = await viewOf('Blumfeld', jars, one);
  const names = [...new Set([...theirs.keys(), ...ours.keys()])];
  const different = names.flatMap((name) =>
    theirs.get(name) === ours.get(name) ? [] : [`${name}: Apache Kafka ${theirs.get(name)}, Blumfeld ${ours.get(name)}`],
  );
  const reason = reasonToDiffer('damage', one.title);
  const isAsExpected = (different.length === 0) === (reason === undefined);
  if (isAsExpected) passed++;
  else failed++;
  console.log(`${isAsExpected ? 'ok' : 'not ok'} ${one.title}${reason === undefined ? '' : ` (accepted: ${reason})`}`);
  if (!isAsExpected || process.env['SHOW'] !== undefined) for (const line of different) console.log(`    ${line}`);
}
console.log(`${passed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
