/**
 * Tests a cluster with three controllers. After the active controller was killed, the brokers must continue with the next one
 * without registering again. A new broker must load a snapshot if the beginning of the metadata log no longer exists.
 */
import { readMetadataCopy } from '../../src/host/metadata/quorum-export.ts';
import { listSnapshots } from '../../src/host/metadata/metadata-snapshot.ts';
import { METADATA_DIRECTORY } from '../../src/log/directories/metadata-topic.ts';
import { LOG_SUFFIX, formatOffsetAsFileNamePrefix } from '../../src/log/segments/segment-names.ts';
import { NodeFiles } from '../../src/world/node/node-files.ts';
import { startToolServer, type ToolServer } from '../apache-kafka/tool-server.ts';
import type { Checks } from '../checks.ts';
import { Admin } from './admin.ts';
import { directoryIdOf, type Nodes } from '../nodes.ts';
import { nodesOf } from './shape.ts';
import { lastAnswer, pause, until } from '../until.ts';

const LATE = 3;
/** Creates metadata snapshots as often as Apache Kafka allows. */
const SNAPSHOTS = ['metadata.log.max.record.bytes.between.snapshots=2000'];

export async function threeControllers(checks: Checks, jars: string, toolJars: string, folder: string): Promise<void> {
  const brokers = ['Blumfeld', 'Blumfeld', 'Blumfeld'] as const;
  const nodes = await nodesOf(jars, folder, { controllers: 3, brokers, settings: SNAPSHOTS }).prepare();
  const admin = new Admin(nodes);
  const early = nodes.brokerIds.filter((id) => id !== LATE);
  const metadataOf = (id: number): string => `${nodes.directoryOf(id).dataDirs[0]}/${METADATA_DIRECTORY}`;
  const files = new NodeFiles();
  const epochs = (): string => {
    const { brokers: registered } = readMetadataCopy(files, metadataOf(1)).state.committedImage;
    return early.map((id) => `${id}: ${registered.get(id)?.epoch}`).join();
  };
  try {
    await Promise.all([...nodes.controllerIds, ...early].map((id) => nodes.start(id)));
    await admin.create('before', [
      [1, 2],
      [2, 1],
    ]);
    for (let loss = 1; loss <= 2; loss++) {
      const before = epochs();
      const leader = await admin.leaderOfQuorum();
      const begun = Date.now();
      await nodes.kill(leader);
      await admin.create(`after-${loss}`, [[2, 1]]);
      console.log(`  a topic was created ${Date.now() - begun} ms after controller ${leader} was killed`);
      await admin.allInSync();
      const next = await admin.leaderOfQuorum();
      checks.check(`a controller other than ${leader} leads`, next === leader ? 'it does not' : undefined);
      const after = epochs();
      checks.check('no broker has registered again', after === before ? undefined : `epochs were ${before}, are ${after}`);
      await nodes.start(leader);
    }
    await withoutControllers(checks, nodes, admin);
    const told = /no controller accepts heartbeats[^]*accepts this broker's heartbeats again/;
    const isTold = await lastAnswer(() => told.test(nodes.saidBy(1)), Boolean);
    checks.check('Blumfeld says that no controller led, and when one did again', isTold ? undefined : nodes.saidBy(1));
    await until('a snapshot', async () => {
      const snapshots = listSnapshots(files, metadataOf(await admin.leaderOfQuorum()));
      return snapshots.some(({ endOffset }) => endOffset > 0);
    });
    await nodes.start(LATE);
    await admin.create('late', [[LATE, 1, 2]]);
    await admin.allInSync();
    const [first] = listSnapshots(files, metadataOf(LATE));
    const hasBeginning = files.stat(`${metadataOf(LATE)}/${formatOffsetAsFileNamePrefix(0)}${LOG_SUFFIX}`) !== undefined;
    const isWithout = (first?.endOffset ?? 0) > 0 && !hasBeginning;
    checks.check('a new broker starts from a snapshot', isWithout ? undefined : 'it has the log from its beginning');
    await until('three brokers that serve', async () => (await admin.brokers()).length === 3);
    await changeVoters(checks, nodes, await admin.leaderOfQuorum(), toolJars);
    await nodes.stopAll();
  } finally {
    admin.close();
    await nodes.end();
  }
}

/** Kills all controllers for longer than the session timeout of the brokers. */
async function withoutControllers(checks: Checks, nodes: Nodes, admin: Admin): Promise<void> {
  await Promise.all(nodes.controllerIds.map((id) => nodes.kill(id)));
  const end = Date.now() + 6000;
  let written = 0;
  for (; Date.now() < end; await pause(100)) await admin.write({ topic: 'before', index: written++ % 2 }, 'without controllers');
  checks.check('leaders take records while no controller runs', written < 10 ? `only ${written} in 6 s` : undefined);
  await Promise.all(nodes.controllerIds.map((id) => nodes.start(id)));
  await admin.create('after-all', [[1, 2]]);
  await admin.allInSync();
}

/** Runs kafka-metadata-quorum with a connection to the first broker. Returns its exit code and output. */
export async function quorumTool(tools: ToolServer, nodes: Nodes, args: readonly string[]): Promise<string> {
  const all = ['--bootstrap-server', `127.0.0.1:${nodes.portOf(1)}`, ...args];
  const { code, stdout, stderr } = await tools.run('org.apache.kafka.tools.MetadataQuorumCommand', all);
  return `exit code ${code}: ${stdout}${stderr}`;
}

/** Removes a controller from the voters, and adds it again. The tool connects to a Blumfeld broker for both operations. */
async function changeVoters(checks: Checks, nodes: Nodes, leaderId: number, toolJars: string): Promise<void> {
  const tools = startToolServer(toolJars);
  const id = nodes.controllerIds.find((one) => one !== leaderId) ?? 0;
  const { properties } = nodes.directoryOf(id);
  const run = (args: readonly string[]): Promise<string> => quorumTool(tools, nodes, args);
  /** Returns undefined while the broker does not know the active controller. */
  const isVoter = async (): Promise<boolean | undefined> =>
    /CurrentVoters:.*/.exec(await run(['describe', '--status']))?.[0].includes(directoryId);
  const directoryId = directoryIdOf(id);
  try {
    const removal = await run(['remove-controller', '--controller-id', String(id), '--controller-directory-id', directoryId]);
    checks.check('a broker has a controller removed from the voters', removal.startsWith('exit code 0') ? undefined : removal);
    await until('two voters', async () => (await isVoter()) === false);
    const addition = await run(['--command-config', properties, 'add-controller']);
    checks.check('and added again', addition.startsWith('exit code 0') ? undefined : addition);
    await until('three voters', async () => (await isVoter()) === true);
  } finally {
    await tools.stop();
  }
}
