/** Tests quorums with voters of Apache Kafka and Blumfeld, and voters that continue on the directories of the other software. */
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { ZERO_UUID } from '../../src/wire/uuid.ts';
import { NodeFiles } from '../../src/world/node/node-files.ts';
import { startToolServer } from '../apache-kafka/tool-server.ts';
import type { Checks } from '../checks.ts';
import { Refused } from '../consistency/connection.ts';
import { compareMetadataLogs } from '../consistency/metadata-logs.ts';
import { until } from '../until.ts';
import { Admin } from './admin.ts';
import { quorumTool } from './controllers.ts';
import { Ledger } from './ledger.ts';
import type { Nodes } from '../nodes.ts';
import { nodesOf, type QuorumShape } from './shape.ts';
import { commitChange, electedLeader, quorumStatus, replicatedOffset } from './voters.ts';

const MOST_ELECTIONS = 3;
/** Voters that join later have to load a snapshot. */
const SNAPSHOTS = ['metadata.log.max.record.bytes.between.snapshots=2000'];

const nameOf = (nodes: Nodes, id: number): string => `node ${id} (${nodes.kindOf(id)})`;

/**
 * Makes one of three voters the leader: the third voter misses some records, and then the leader is suspended. On a busy machine,
 * a timeout may lead to another election meanwhile.
 */
async function elect(nodes: Nodes, id: number): Promise<void> {
  for (let elections = 0; ; elections++) {
    await replicatedOffset(nodes.controllers(), nodes.controllerIds);
    const leader = await electedLeader(nodes.controllers());
    if (leader === id) return;
    if (elections === MOST_ELECTIONS) throw new Error(`${nameOf(nodes, id)} is not elected, although it has the longest log`);
    const behind = nodes.controllerIds.find((other) => other !== id && other !== leader) ?? leader;
    nodes.signal(behind, 'SIGSTOP');
    // The first change may still be the response to its last fetch.
    await commitChange(nodes.controllers(behind));
    await commitChange(nodes.controllers(behind));
    nodes.signal(leader, 'SIGSTOP');
    nodes.signal(behind, 'SIGCONT');
    await commitChange(nodes.controllers(leader));
    nodes.signal(leader, 'SIGCONT');
    await until(`node ${leader} to notice that it does not lead`, async () => {
      return (await quorumStatus(nodes.controllers(id, behind))) === undefined;
    });
  }
}

/** Stops all nodes. */
async function checkMetadataLogs(checks: Checks, nodes: Nodes): Promise<void> {
  const ids = [...new Set([...nodes.controllerIds, ...nodes.brokerIds])];
  const committed = await replicatedOffset(nodes.controllers(), ids);
  await nodes.stopAll();
  const dataDirs = new Map(ids.map((id) => [id, nodes.directoryOf(id).dataDirs[0] ?? '']));
  const { equal, differences } = compareMetadataLogs(new NodeFiles(), dataDirs, committed);
  const fault = equal === 0 ? 'no batch was compared' : differences.join('\n') || undefined;
  checks.check(`the metadata logs have the same ${equal} batches, byte for byte`, fault);
}

/** Starts three nodes that are brokers and controllers, and runs `test`. */
async function withThreeNodes(
  jars: string,
  folder: string,
  shape: Pick<QuorumShape, 'controllers' | 'hasListedVoters'>,
  test: (nodes: Nodes, ledger: Ledger) => Promise<void>,
): Promise<void> {
  const nodes = await nodesOf(jars, folder, { ...shape, isCombined: true, brokers: [], settings: SNAPSHOTS }).open();
  const ledger = new Ledger(nodes);
  try {
    await ledger.open();
    await test(nodes, ledger);
  } finally {
    ledger.close();
    await nodes.end();
  }
}

async function leadInTurn(checks: Checks, nodes: Nodes, ledger: Ledger): Promise<void> {
  for (const id of nodes.controllerIds) {
    await elect(nodes, id);
    checks.check(`${nameOf(nodes, id)} is elected, creates a topic, and nothing is lost`, await ledger.losses());
  }
}

/** Shuts down the leader `id`, which resigns, and starts it again. */
async function resign(checks: Checks, nodes: Nodes, ledger: Ledger, id: number): Promise<void> {
  await elect(nodes, id);
  await nodes.stop(id);
  await commitChange(nodes.controllers(id));
  await nodes.start(id);
  checks.check(`${nameOf(nodes, id)} stops as the leader, and follows its successor`, await ledger.losses());
}

/** The leader refuses this upgrade until all voters have reported that they support it. */
async function makeDynamic(nodes: Nodes): Promise<void> {
  const admin = new Admin(nodes);
  try {
    await until('kraft.version 1', async () => {
      try {
        await admin.raise('kraft.version', 1);
        return true;
      } catch (error) {
        if (error instanceof Refused && error.code === ErrorCode.INVALID_UPDATE_VERSION) return false;
        throw error;
      }
    });
  } finally {
    admin.close();
  }
}

export function staticVoters(checks: Checks, jars: string, folder: string): Promise<void> {
  const shape = { controllers: ['Blumfeld', 'Apache Kafka', 'Apache Kafka'], hasListedVoters: true } as const;
  return withThreeNodes(jars, folder, shape, async (nodes, ledger) => {
    await leadInTurn(checks, nodes, ledger);
    await resign(checks, nodes, ledger, 101);
    await elect(nodes, 101);
    await makeDynamic(nodes);
    await elect(nodes, 102);
    const { currentVoters } = await until('a leader', () => quorumStatus(nodes.controllers()));
    const named = currentVoters.filter(({ replicaDirectoryId }) => replicaDirectoryId !== ZERO_UUID);
    const fault = named.length === 3 ? await ledger.losses() : `only ${named.length} voters have a directory id`;
    checks.check('Blumfeld makes the quorum dynamic, and Apache Kafka leads the same voters', fault);
    await checkMetadataLogs(checks, nodes);
  });
}

export function dynamicVoters(checks: Checks, jars: string, folder: string): Promise<void> {
  return withThreeNodes(jars, folder, { controllers: ['Apache Kafka', 'Blumfeld', 'Blumfeld'] }, async (nodes, ledger) => {
    await leadInTurn(checks, nodes, ledger);
    for (const id of [103, 101]) await resign(checks, nodes, ledger, id);
    await checkMetadataLogs(checks, nodes);
  });
}

/** Three nodes of Apache Kafka write their directories. Blumfeld continues on them, and then Apache Kafka again. */
export function swappedNodes(checks: Checks, jars: string, folder: string, hasListedVoters: boolean): Promise<void> {
  return withThreeNodes(jars, folder, { controllers: 3, hasListedVoters }, async (nodes, ledger) => {
    await nodes.stopAll();
    await nodes.startAll('Blumfeld');
    checks.check("Blumfeld opens the directories of Apache Kafka's three nodes", await ledger.losses());
    await ledger.loseEachNode();
    checks.check(`each node is killed in turn, and ${ledger.summary} remain`, await ledger.losses());
    await checkMetadataLogs(checks, nodes);
    await nodes.startAll('Apache Kafka');
    checks.check('Apache Kafka opens the directories again', await ledger.losses());
    await checkMetadataLogs(checks, nodes);
  });
}

/** A controller of Apache Kafka is the only voter at first. It adds two Blumfeld controllers, and at last removes itself. */
export async function changedVoters(checks: Checks, jars: string, toolJars: string, folder: string): Promise<void> {
  const controllers = ['Apache Kafka', 'Blumfeld', 'Blumfeld'] as const;
  const nodes = await nodesOf(jars, folder, { controllers, initialVoters: 1, brokers: ['Blumfeld'], settings: SNAPSHOTS }).open();
  const tools = startToolServer(toolJars);
  const voters = async () => (await until('a leader', () => quorumStatus(nodes.controllers()))).currentVoters;
  const add = async (id: number): Promise<string> => {
    await replicatedOffset(nodes.controllers(), [id]);
    return quorumTool(tools, nodes, ['--command-config', nodes.directoryOf(id).properties, 'add-controller']);
  };
  const remove = async (id: number): Promise<string> => {
    const directoryId = (await voters()).find(({ replicaId }) => replicaId === id)?.replicaDirectoryId ?? '';
    return quorumTool(tools, nodes, [
      'remove-controller',
      '--controller-id',
      String(id),
      `--controller-directory-id=${directoryId}`,
    ]);
  };
  const expectVoters = async (name: string, said: string, wanted: RegExp, ids: readonly number[]): Promise<void> => {
    await commitChange(nodes.controllers());
    const found = (await voters()).map(({ replicaId }) => replicaId).sort((a, b) => a - b);
    const isSo = wanted.test(said) && found.join() === ids.join();
    checks.check(name, isSo ? undefined : `the voters are ${found.join()}; ${said}`);
  };
  const done = /^exit code 0/;
  try {
    await expectVoters('Apache Kafka adds a Blumfeld voter', await add(102), done, [101, 102]);
    await expectVoters('Apache Kafka adds a second one', await add(103), done, [101, 102, 103]);
    await elect(nodes, 103);
    const refusal = /^exit code 1[^]*node 103, runs Blumfeld, which does not add or remove voters/;
    await expectVoters('an added voter leads, and refuses to remove a voter', await remove(102), refusal, [101, 102, 103]);
    await elect(nodes, 101);
    await expectVoters('Apache Kafka removes a Blumfeld voter', await remove(103), done, [101, 102]);
    await expectVoters('Apache Kafka removes itself, and Blumfeld leads alone', await remove(101), done, [102]);
    await checkMetadataLogs(checks, nodes);
  } finally {
    await tools.stop();
    await nodes.end();
  }
}
