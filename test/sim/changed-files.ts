/** Files as an operator, a tool or an old Apache Kafka leaves them. A single broker has to start on them, and loses nothing. */
import { PROVISIONAL_MARKER_FILE } from '../../src/host/metadata/metadata-bootstrap.ts';
import { METADATA_DIRECTORY } from '../../src/log/directories/metadata-topic.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { fetchedBatches } from '../support/fetched-batches.ts';
import { createTopic } from './admin.ts';
import { Client } from './client.ts';
import { modelOf, type Target } from './cluster-model.ts';
import type { FakeFiles } from './fake-files.ts';
import { strike } from './faults.ts';
import { fetchToEnd } from './fetcher.ts';
import { finish, recover } from './operator.ts';
import type { SeededRandom } from './seeded-random.ts';
import { CLUSTER_ID, type SimulatedNode } from './simulated-node.ts';
import type { TransactionModel } from './transaction-model.ts';
import { demand } from './violation.ts';
import type { SimulatedWorld } from './world.ts';

/** Changes the folder of a partition. Returns false if it has done nothing. */
type Change = (node: SimulatedNode, folder: string, random: SeededRandom) => boolean;

const CHANGES: Readonly<Record<string, Change>> = {
  'indexes removed': removeIndexes,
  'folder copied': copyFolder,
  'future log left': leaveFutureLog,
  'bytes behind the last batch': appendZeros,
};

export const FILE_EVENTS = [...Object.keys(CHANGES), 'segment split'];

/** An index entry cannot hold the distance between these offsets. Apache Kafka 1.1 wrote such segments (KAFKA-6264). */
const OVERFLOWING_OFFSETS = [0, 1, 2 ** 31 + 1, 2 ** 31 + 2, 2 ** 32 + 5];
const OVERFLOW_TOPIC = 'overflow';
const FAULTS_OF_START = ['kill between two disk operations', 'power cut between two disk operations', 'disk error'] as const;

/** Call it before the first start. Apache Kafka 3.6 gives no directory an id, and `kafka-storage format` leaves a marker. */
export function formatInAdvance({ nodes }: SimulatedWorld): void {
  for (const { id, files } of nodes) {
    files.makeDirectory(`/data/${METADATA_DIRECTORY}`);
    files.writeFile(`/data/${METADATA_DIRECTORY}/${PROVISIONAL_MARKER_FILE}`, '');
    files.writeFile('/data/meta.properties', `version=1\nnode.id=${id}\ncluster.id=${CLUSTER_ID}\n`);
    files.syncEverything();
  }
}

/** Call it after `finish`. It leaves the broker stopped. */
export async function surviveChangedFiles(world: SimulatedWorld, targets: readonly Target[], transactions?: TransactionModel) {
  const [node] = world.nodes;
  if (!world.isSingle || node?.state !== 'down') return;
  const client = new Client(world, 'restorer');
  const { random } = client;

  const hasOverflow = random.oneIn(2) && (await writeOverflowedSegment(client, node));
  const fault = random.pick(FAULTS_OF_START);
  for (const [name, change] of Object.entries(CHANGES)) {
    // While the directory of the original is offline, a broker takes the copy for the log, as Apache Kafka does.
    if (change === copyFolder && fault === 'disk error') continue;

    const folder = findFolder(node, modelOf(random.pick(targets)).name);
    if (folder === undefined || random.oneIn(3) || !change(node, folder, random)) continue;
    world.note(`${name}: ${folder}`);
    world.count(name);
  }
  node.files.syncEverything();

  const struck = strike(fault, { world, random, node, forMs: 1, mostOperations: random.pick([60, 400]) });
  node.start();
  await struck;
  await recover(world);

  if (hasOverflow) await readOverflowedLog(client, node);
  await fetchToEnd(client, targets, transactions);
  await finish(world);
}

function findFolder({ files, logDirectories }: SimulatedNode, partitionName: string): string | undefined {
  const folders = logDirectories.map((directory) => `${directory}/${partitionName}`);
  const found = folders.filter((folder) => files.stat(folder) !== undefined);
  return found.length === 1 ? found[0] : undefined;
}

const listPaths = (files: FakeFiles, folder: string): string[] => files.list(folder).map(({ name }) => `${folder}/${name}`);

function removeIndexes({ files }: SimulatedNode, folder: string, random: SeededRandom): boolean {
  const paths = listPaths(files, folder).filter((path) => /\.(time)?index$/.test(path) && !random.oneIn(3));
  for (const path of paths) files.remove(path);
  return paths.length > 0;
}

/** The metadata names the directory of the original. */
function copyFolder({ files, logDirectories }: SimulatedNode, folder: string, random: SeededRandom): boolean {
  const name = folder.slice(folder.lastIndexOf('/') + 1);
  const others = logDirectories.filter((directory) => `${directory}/${name}` !== folder);
  if (others.length === 0) return false;

  // The copy lacks the records, so that the checks notice if the broker prefers it.
  copyTopicId(files, folder, `${random.pick(others)}/${name}`);
  return true;
}

/** An empty future log lies beside the current one. */
function leaveFutureLog({ files, logDirectories }: SimulatedNode, folder: string, random: SeededRandom): boolean {
  const hasFutureLog = (directory: string): boolean => files.list(directory).some(({ name }) => name.endsWith('-future'));
  if (logDirectories.some(hasFutureLog)) return false;

  copyTopicId(files, folder, `${folder}.${random.bytes(16).toString('hex')}-future`);
  return true;
}

function copyTopicId(files: FakeFiles, folder: string, newFolder: string): void {
  files.makeDirectory(newFolder);
  for (const path of listPaths(files, folder).filter((one) => one.endsWith('.metadata')))
    files.writeFile(newFolder + path.slice(folder.length), files.readFile(path));
}

/** Sometimes a backup shares the file, as `cp -l` makes it. */
function appendZeros({ files }: SimulatedNode, folder: string, random: SeededRandom): boolean {
  const segments = listPaths(files, folder).filter((path) => path.endsWith('.log'));
  const path = segments.sort().at(-1);
  if (path === undefined) return false;

  files.writeFile(path, Buffer.concat([files.readFile(path), Buffer.alloc(random.between(1, 100))]));
  if (random.oneIn(2)) files.hardLink(path, '/backup.log');
  if (random.oneIn(2)) files.remove(path.replace(/log$/, 'index'));
  return true;
}

async function writeOverflowedSegment(client: Client, node: SimulatedNode): Promise<boolean> {
  const { world, random } = client;
  await recover(world);
  await createTopic(client, OVERFLOW_TOPIC, 1, { 'retention.ms': '-1' });
  // The models allow no gaps between offsets.
  world.model.topics.delete(OVERFLOW_TOPIC);
  await world.until(() => node.broker?.services.partitions.find(OVERFLOW_TOPIC, 0)?.isLeader === true);
  await node.stop();

  // An unused partition in a temporary directory has no folder.
  const folder = findFolder(node, `${OVERFLOW_TOPIC}-0`);
  if (folder === undefined) return false;

  const records = [{ key: null, value: Buffer.from('old'), timestamp: world.scheduler.wallMs() }];
  const batches = OVERFLOWING_OFFSETS.map((baseOffset) => buildBatch({ baseOffset, partitionLeaderEpoch: 0, records }));
  node.files.writeFile(`${folder}/${'0'.repeat(20)}.log`, Buffer.concat(batches));
  if (random.oneIn(2)) removeIndexes(node, folder, random);
  return true;
}

async function readOverflowedLog(client: Client, node: SimulatedNode): Promise<void> {
  for (const fetchOffset of OVERFLOWING_OFFSETS) {
    const topics = [{ topic: OVERFLOW_TOPIC, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1000 }] }];
    const answer = await client.askNode(node, 'fetch', 11, { maxWaitMs: 0, minBytes: 0, topics });
    const [first] = fetchedBatches(answer?.responses[0]?.partitions[0]?.records ?? Buffer.alloc(0));
    demand(first?.baseOffset === fetchOffset, () => `${OVERFLOW_TOPIC}-0 has lost the batch at offset ${fetchOffset}`);
  }
  client.world.count('segment split');
}
