/**
 * Finds out which nodes of a cluster run, and which partitions lack a leader or replicas, as far as
 * Kafka's protocol tells.
 */
import { formatHostAndPort } from '../basics/host-and-port.ts';
import type { ApiResponse, Kafka } from '../client/kafka.ts';
import { NO_ACTIVE_CONTROLLER_MESSAGE } from '../wire/controller-outage.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { errorCodeOf, Refusal } from '../wire/refusal.ts';
import { NO_LEADER } from '../wire/special-values.ts';
import { OFFSETS_TOPIC } from '../wire/topic-name.ts';
import { describeCluster, describeQuorum } from './cluster.ts';

export const NODE_STATES = ['running', 'fenced', 'down', 'unknown'] as const;
type NodeState = (typeof NODE_STATES)[number];

interface ClusterNode {
  readonly nodeId: number;
  readonly roles: readonly ('broker' | 'controller')[];
  readonly state: NodeState;
  readonly address: string | null;
  readonly rack: string | null;
  /** The number of partitions that the node leads. */
  readonly leaders: number;
  /** The number of replicas on the node. */
  readonly replicas: number;
}

/** The first version of DescribeCluster that lists fenced brokers. */
const FIRST_VERSION_WITH_FENCED_BROKERS = 2;
/**
 * A voter counts as down if it has not fetched for this long. A running voter fetches twice a
 * second.
 */
const VOTER_FETCH_TIMEOUT_MS = 3000;
const MAX_LISTED_TOPICS = 20;

/**
 * Returns whether the broker responds. The ping is a ListOffsets request without topics, which
 * needs no ACL, and which Blumfeld's brokers can also send to each other. Its `replicaId` makes it
 * count as a request between brokers, so it neither triggers a test's injected faults nor appears
 * among the recorded requests.
 */
export const pingBroker = (nodeId: number, kafka: Kafka): Promise<boolean> =>
  kafka
    .sendToBroker(
      nodeId,
      'listOffsets',
      { replicaId: nodeId, isolationLevel: 0, topics: [] },
      { connectionKey: 'sign of life' },
    )
    .then(
      () => true,
      () => false,
    );

export async function fetchClusterState(kafka: Kafka) {
  const [{ metadata, brokers }, quorum] = await Promise.all([
    probeBrokers(kafka),
    fetchQuorumState(kafka),
  ]);

  // With ZooKeeper, one of the brokers is the controller.
  const controllerId = quorum === undefined ? metadata.controllerId : quorum.leaderId;
  const nodes = new Map(brokers.map((broker) => [broker.nodeId, broker]));
  const voters = quorum?.voters ?? [];
  const controllers =
    quorum === undefined ? brokers.filter(({ nodeId }) => nodeId === controllerId) : voters;

  for (const { nodeId, state, address } of controllers) {
    const broker = nodes.get(nodeId);
    nodes.set(
      nodeId,
      broker
        ? { ...broker, roles: ['broker', 'controller'] }
        : { ...createPlaceholderNode(nodeId), roles: ['controller'], state, address },
    );
  }

  const runningIds = new Set(
    brokers.flatMap(({ nodeId, state }) => (state === 'running' ? [nodeId] : [])),
  );
  return {
    clusterId: metadata.clusterId ?? '',
    controllerId,
    controllerProblem: quorum?.problem,
    nodes: [...nodes.values()].sort((a, b) => a.nodeId - b.nodeId),
    voters: voters.map(({ nodeId, endOffset, lag }) => ({ nodeId, endOffset, lag })),
    ...summarizePartitionHealth(metadata, runningIds),
  };
}

/** A broker of which only the id is known. */
export const createPlaceholderNode = (nodeId: number): ClusterNode => ({
  nodeId,
  roles: ['broker'],
  state: 'down',
  address: null,
  rack: null,
  leaders: 0,
  replicas: 0,
});

/**
 * Returns the metadata, and each broker with its state. The metadata lists a dead broker until a
 * controller fences it, so each listed broker is pinged.
 */
async function probeBrokers(kafka: Kafka) {
  const metadata = await kafka.sendToAnyBroker('metadata', {
    topics: null,
    allowAutoTopicCreation: false,
  });
  const [fencedBrokers, pingResults] = await Promise.all([
    listFencedBrokers(kafka),
    Promise.all(metadata.brokers.map(({ nodeId }) => pingBroker(nodeId, kafka))),
  ]);

  const brokers = new Map<number, ClusterNode>();
  for (const broker of fencedBrokers) {
    brokers.set(broker.brokerId, {
      ...createPlaceholderNode(broker.brokerId),
      state: 'fenced',
      address: formatHostAndPort(broker),
      rack: broker.rack,
    });
  }
  for (const [index, broker] of metadata.brokers.entries()) {
    const state = pingResults[index] === true ? 'running' : 'down';
    brokers.set(broker.nodeId, {
      ...createPlaceholderNode(broker.nodeId),
      state,
      address: formatHostAndPort(broker),
      rack: broker.rack,
    });
  }

  const leaderCounts = new Map<number, number>();
  const replicaCounts = new Map<number, number>();
  const allPartitions = metadata.topics.flatMap(({ partitions }) => partitions);
  for (const { leaderId, replicaNodes } of allPartitions) {
    leaderCounts.set(leaderId, (leaderCounts.get(leaderId) ?? 0) + 1);
    for (const id of replicaNodes) replicaCounts.set(id, (replicaCounts.get(id) ?? 0) + 1);
  }

  // Adds the brokers that appear only as replicas, because releases before 4.0 do not list fenced
  // brokers.
  const brokerIds = new Set([...brokers.keys(), ...replicaCounts.keys()]);
  const allBrokers = [...brokerIds].map(
    (id): ClusterNode => ({
      ...(brokers.get(id) ?? createPlaceholderNode(id)),
      leaders: leaderCounts.get(id) ?? 0,
      replicas: replicaCounts.get(id) ?? 0,
    }),
  );
  return { metadata, brokers: allBrokers };
}

async function listFencedBrokers(kafka: Kafka) {
  if (!(await kafka.supportsApi('describeCluster', FIRST_VERSION_WITH_FENCED_BROKERS))) return [];
  const { brokers } = await describeCluster(kafka, { includeFencedBrokers: true });
  return brokers.filter(({ isFenced }) => isFenced);
}

interface QuorumState {
  /** The node id of the active controller. NO_LEADER if there is none; null if that is unknown. */
  readonly leaderId: number | null;
  readonly voters: readonly (Pick<ClusterNode, 'nodeId' | 'state' | 'address'> & {
    endOffset: number | null;
    lag: number | null;
  })[];
  readonly problem?: string;
}

const NO_LEADER_MESSAGE_BY_ERROR_CODE: ReadonlyMap<number, string> = new Map([
  [
    ErrorCode.REQUEST_TIMED_OUT,
    'no leader of the controllers responds; check that a majority of them runs',
  ],
  [
    ErrorCode.NOT_LEADER_OR_FOLLOWER,
    'the controllers have lost their leader; check that a majority of them runs',
  ],
]);

/** Undefined for a cluster with ZooKeeper. */
async function fetchQuorumState(kafka: Kafka): Promise<QuorumState | undefined> {
  if (!(await kafka.supportsApi('describeQuorum'))) return undefined;

  try {
    return toQuorumState(await describeQuorum(kafka));
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;

    const problem = NO_LEADER_MESSAGE_BY_ERROR_CODE.get(errorCodeOf(error));
    if (problem === undefined) return { leaderId: null, voters: [], problem: error.message };

    // Prefers the message of a Blumfeld broker, because it names the missing controllers.
    const brokerMessage = error.error?.errorMessage;
    const namesControllers = brokerMessage?.startsWith(NO_ACTIVE_CONTROLLER_MESSAGE) === true;
    return { leaderId: NO_LEADER, voters: [], problem: namesControllers ? brokerMessage : problem };
  }
}

function toQuorumState({
  leaderId,
  currentVoters,
  nodes,
}: Awaited<ReturnType<typeof describeQuorum>>): QuorumState {
  const leader = currentVoters.find(({ replicaId }) => replicaId === leaderId);
  // The leader's own `lastCaughtUpTimestamp` is the current time on its clock. Version 0 of
  // DescribeQuorum has no timestamps.
  const nowMs = Number(leader?.lastCaughtUpTimestamp ?? -1);

  const inferState = (nodeId: number, lastFetchMs: number): NodeState => {
    if (nodeId === leaderId) return 'running';
    if (nowMs < 0) return 'unknown';
    return nowMs - lastFetchMs < VOTER_FETCH_TIMEOUT_MS ? 'running' : 'down';
  };

  const voters = currentVoters.map(({ replicaId: nodeId, logEndOffset, lastFetchTimestamp }) => {
    const [listener] = nodes.find((node) => node.nodeId === nodeId)?.listeners ?? [];
    const state = inferState(nodeId, Number(lastFetchTimestamp));

    const endOffset = logEndOffset < 0 ? null : Number(logEndOffset);
    const lag =
      endOffset === null || leader === undefined
        ? null
        : Math.max(0, Number(leader.logEndOffset) - endOffset);

    return {
      nodeId,
      state,
      address: listener === undefined ? null : formatHostAndPort(listener),
      endOffset,
      lag,
    };
  });

  return { leaderId, voters: voters.sort((a, b) => a.nodeId - b.nodeId) };
}

/**
 * Counts the partitions that lack a leader or in-sync replicas. Only running brokers count as
 * leaders and ISR members, because without an active controller a dead broker keeps both roles in
 * the metadata.
 */
function summarizePartitionHealth(
  metadata: ApiResponse<'metadata'>,
  runningIds: ReadonlySet<number>,
) {
  const topics = metadata.topics.map(({ name, partitions }) => {
    const partitionsWithLeader = partitions.filter(({ leaderId }) => runningIds.has(leaderId));
    const underReplicatedPartitions = partitionsWithLeader.filter(
      ({ isrNodes, replicaNodes }) =>
        isrNodes.filter((id) => runningIds.has(id)).length < replicaNodes.length,
    );
    return {
      name: name ?? '',
      leaderless: partitions.length - partitionsWithLeader.length,
      underReplicated: underReplicatedPartitions.length,
    };
  });

  return {
    partitions: metadata.topics.reduce((sum, { partitions }) => sum + partitions.length, 0),
    leaderless: topics.reduce((sum, { leaderless }) => sum + leaderless, 0),
    underReplicated: topics.reduce((sum, { underReplicated }) => sum + underReplicated, 0),
    affectedTopics: topics
      .filter(({ leaderless, underReplicated }) => leaderless + underReplicated > 0)
      .sort((a, b) => b.leaderless - a.leaderless || (a.name < b.name ? -1 : 1))
      .filter(({ name }, index) => index < MAX_LISTED_TOPICS || name === OFFSETS_TOPIC),
  };
}
