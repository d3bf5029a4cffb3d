/** Finds out which nodes of a cluster run, and which partitions lack a leader or replicas, as far as Kafka's protocol tells. */
import { hostAndPort } from '../basics/host-and-port.ts';
import type { Answer, Kafka } from '../client/kafka.ts';
import { NO_ACTIVE_CONTROLLER_MESSAGE } from '../wire/controller-outage.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { errorCodeOf, Refusal } from '../wire/refusal.ts';
import { NO_LEADER } from '../wire/special-values.ts';
import { OFFSETS_TOPIC } from '../wire/topic-name.ts';
import { describedCluster, describedQuorum } from './cluster.ts';

export const NODE_STATES = ['running', 'fenced', 'down', 'unknown'] as const;
type NodeState = (typeof NODE_STATES)[number];

interface Node {
  readonly nodeId: number;
  readonly roles: readonly ('broker' | 'controller')[];
  readonly state: NodeState;
  readonly address: string | null;
  readonly rack: string | null;
  readonly leaders: number;
  readonly replicas: number;
}

/** The first version of DescribeCluster that lists fenced brokers. */
const WITH_FENCED_BROKERS = 2;
/** A voter fetches twice a second. */
const SILENT_VOTER_MS = 3000;
const MOST_TOPICS = 20;

/**
 * ListOffsets needs no rights if it names no topic, and Blumfeld's brokers can send it to each other. With the id of a replica,
 * it counts as a request between brokers, so it triggers no fault of a test and is not recorded.
 */
export const askForSignOfLife = (nodeId: number, kafka: Kafka): Promise<boolean> =>
  kafka.broker(nodeId, 'listOffsets', { replicaId: nodeId, isolationLevel: 0, topics: [] }, { lane: 'sign of life' }).then(
    () => true,
    () => false,
  );

export async function clusterState(kafka: Kafka) {
  const [{ metadata, brokers }, quorum] = await Promise.all([brokersOf(kafka), quorumOf(kafka)]);
  // With ZooKeeper, one of the brokers is the controller.
  const controllerId = quorum === undefined ? metadata.controllerId : quorum.leaderId;
  const nodes = new Map(brokers.map((broker) => [broker.nodeId, broker]));
  const voters = quorum?.voters ?? [];
  const controllers = quorum === undefined ? brokers.filter(({ nodeId }) => nodeId === controllerId) : voters;
  for (const { nodeId, state, address } of controllers) {
    const broker = nodes.get(nodeId);
    nodes.set(
      nodeId,
      broker ? { ...broker, roles: ['broker', 'controller'] } : { ...nodeWith(nodeId), roles: ['controller'], state, address },
    );
  }
  return {
    clusterId: metadata.clusterId ?? '',
    controllerId,
    controllerProblem: quorum?.problem,
    nodes: [...nodes.values()].sort((a, b) => a.nodeId - b.nodeId),
    voters: voters.map(({ nodeId, endOffset, lag }) => ({ nodeId, endOffset, lag })),
    ...partitionsOf(metadata, new Set(brokers.flatMap(({ nodeId, state }) => (state === 'running' ? [nodeId] : [])))),
  };
}

/** A broker of which only the id is known. */
export const nodeWith = (nodeId: number): Node => ({
  nodeId,
  roles: ['broker'],
  state: 'down',
  address: null,
  rack: null,
  leaders: 0,
  replicas: 0,
});

/** The metadata still lists a dead broker until a controller fences it, so each broker is asked. */
async function brokersOf(kafka: Kafka) {
  const metadata = await kafka.any('metadata', { topics: null, allowAutoTopicCreation: false });
  const [fenced, signs] = await Promise.all([
    fencedBrokers(kafka),
    Promise.all(metadata.brokers.map(({ nodeId }) => askForSignOfLife(nodeId, kafka))),
  ]);
  const brokers = new Map<number, Node>();
  for (const one of fenced)
    brokers.set(one.brokerId, { ...nodeWith(one.brokerId), state: 'fenced', address: hostAndPort(one), rack: one.rack });
  for (const [index, one] of metadata.brokers.entries()) {
    const state = signs[index] === true ? 'running' : 'down';
    brokers.set(one.nodeId, { ...nodeWith(one.nodeId), state, address: hostAndPort(one), rack: one.rack });
  }
  const [leaders, replicas] = [new Map<number, number>(), new Map<number, number>()];
  for (const { leaderId, replicaNodes } of metadata.topics.flatMap(({ partitions }) => partitions)) {
    leaders.set(leaderId, (leaders.get(leaderId) ?? 0) + 1);
    for (const id of replicaNodes) replicas.set(id, (replicas.get(id) ?? 0) + 1);
  }
  // Releases before 4.0 name a missing broker only as a replica.
  const all = [...new Set([...brokers.keys(), ...replicas.keys()])].map(
    (id): Node => ({ ...(brokers.get(id) ?? nodeWith(id)), leaders: leaders.get(id) ?? 0, replicas: replicas.get(id) ?? 0 }),
  );
  return { metadata, brokers: all };
}

async function fencedBrokers(kafka: Kafka) {
  if (!(await kafka.takes('describeCluster', WITH_FENCED_BROKERS))) return [];
  return (await describedCluster(kafka, true)).brokers.filter(({ isFenced }) => isFenced);
}

interface Quorum {
  /** Null if it is unknown whether there is a leader. */
  readonly leaderId: number | null;
  readonly voters: readonly (Pick<Node, 'nodeId' | 'state' | 'address'> & { endOffset: number | null; lag: number | null })[];
  readonly problem?: string;
}

const WITHOUT_LEADER: ReadonlyMap<number, string> = new Map([
  [ErrorCode.REQUEST_TIMED_OUT, 'no leader of the controllers responds; check that a majority of them runs'],
  [ErrorCode.NOT_LEADER_OR_FOLLOWER, 'the controllers have lost their leader; check that a majority of them runs'],
]);

/** Undefined for a cluster with ZooKeeper. */
async function quorumOf(kafka: Kafka): Promise<Quorum | undefined> {
  if (!(await kafka.takes('describeQuorum'))) return undefined;
  try {
    return votersIn(await describedQuorum(kafka));
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    const problem = WITHOUT_LEADER.get(errorCodeOf(error));
    if (problem === undefined) return { leaderId: null, voters: [], problem: error.message };
    // Blumfeld names the missing controllers.
    const said = error.error?.errorMessage;
    return { leaderId: NO_LEADER, voters: [], problem: said?.startsWith(NO_ACTIVE_CONTROLLER_MESSAGE) === true ? said : problem };
  }
}

function votersIn({ leaderId, currentVoters, nodes }: Awaited<ReturnType<typeof describedQuorum>>): Quorum {
  const leader = currentVoters.find(({ replicaId }) => replicaId === leaderId);
  // The leader's own time is the present by its clock. Version 0 has no times.
  const nowMs = Number(leader?.lastCaughtUpTimestamp ?? -1);
  const voters = currentVoters.map(({ replicaId: nodeId, logEndOffset, lastFetchTimestamp }) => {
    const [listener] = nodes.find((node) => node.nodeId === nodeId)?.listeners ?? [];
    const fetches = nowMs - Number(lastFetchTimestamp) < SILENT_VOTER_MS;
    const silentState: NodeState = nowMs < 0 ? 'unknown' : 'down';
    const state: NodeState = nodeId === leaderId || (nowMs >= 0 && fetches) ? 'running' : silentState;
    const endOffset = logEndOffset < 0 ? null : Number(logEndOffset);
    const lag = endOffset === null || leader === undefined ? null : Math.max(0, Number(leader.logEndOffset) - endOffset);
    return { nodeId, state, address: listener === undefined ? null : hostAndPort(listener), endOffset, lag };
  });
  return { leaderId, voters: voters.sort((a, b) => a.nodeId - b.nodeId) };
}

/** Without an active controller, a dead broker stays a leader and stays in the ISR. So only running brokers count. */
function partitionsOf(metadata: Answer<'metadata'>, runningIds: ReadonlySet<number>) {
  const topics = metadata.topics.map(({ name, partitions }) => {
    const led = partitions.filter(({ leaderId }) => runningIds.has(leaderId));
    const short = led.filter(
      ({ isrNodes, replicaNodes }) => isrNodes.filter((id) => runningIds.has(id)).length < replicaNodes.length,
    );
    return { name: name ?? '', leaderless: partitions.length - led.length, underReplicated: short.length };
  });
  return {
    partitions: metadata.topics.reduce((sum, { partitions }) => sum + partitions.length, 0),
    leaderless: topics.reduce((sum, { leaderless }) => sum + leaderless, 0),
    underReplicated: topics.reduce((sum, { underReplicated }) => sum + underReplicated, 0),
    affectedTopics: topics
      .filter(({ leaderless, underReplicated }) => leaderless + underReplicated > 0)
      .sort((a, b) => b.leaderless - a.leaderless || (a.name < b.name ? -1 : 1))
      .filter(({ name }, index) => index < MOST_TOPICS || name === OFFSETS_TOPIC),
  };
}
