/** Reports the state of the cluster's nodes, and the end offsets of a topic's replicas. */
import { type Static, Type } from 'typebox';
import {
  fetchClusterState,
  NODE_STATES,
  createPlaceholderNode,
} from '../../admin/cluster-state.ts';
import { fetchReplicaOffsets } from '../../admin/topics.ts';
import { defineKafkaProtocolOperation, type ResponseValue } from '../operation.ts';

const Count = Type.Integer({ minimum: 0 });

const createNullableCountSchema = (description: string) =>
  Type.Union([Count, Type.Null()], { description });

const UNHEALTHY_PARTITION_COUNTS = {
  leaderless: Type.Integer({
    minimum: 0,
    description: 'Number of partitions without a running leader',
  }),
  underReplicated: Type.Integer({
    minimum: 0,
    description:
      'Number of other partitions with a replica that is not in sync, or whose broker is not running',
  }),
};

export type ClusterState = Static<typeof ClusterState>;

const ClusterState = Type.Object({
  clusterId: Type.String(),
  controllerId: Type.Union([Type.Integer(), Type.Null()], {
    description:
      'The active controller. -1 if there is none, or if it does not respond. Null if the cluster does not tell',
  }),
  controllerProblem: Type.Optional(
    Type.String({ description: 'Why no active controller is known' }),
  ),
  nodes: Type.Array(
    Type.Object({
      nodeId: Type.Integer(),
      roles: Type.Array(Type.Enum(['broker', 'controller'])),
      state: Type.Enum([...NODE_STATES], {
        description:
          '`down`: the node does not respond. `fenced`: the controller gets no heartbeats from the broker, or it is starting',
      }),
      address: Type.Union([Type.String(), Type.Null()], { description: '`host:port`' }),
      rack: Type.Union([Type.String(), Type.Null()]),
      leaders: Type.Integer({
        minimum: 0,
        description: 'Number of partitions that the broker leads',
      }),
      replicas: Count,
    }),
  ),
  voters: Type.Array(
    Type.Object({
      nodeId: Type.Integer(),
      endOffset: createNullableCountSchema('The end of its metadata log'),
      lag: createNullableCountSchema('Number of records of the leader that it lacks'),
    }),
    { description: 'Only the active controller knows them. Empty with ZooKeeper' },
  ),
  partitions: Count,
  ...UNHEALTHY_PARTITION_COUNTS,
  affectedTopics: Type.Array(Type.Object({ name: Type.String(), ...UNHEALTHY_PARTITION_COUNTS }), {
    description:
      'Up to 20 topics with such partitions, first those without a leader, and also `__consumer_offsets`',
  }),
});

export type TopicReplicas = Static<typeof TopicReplicas>;

const TopicReplicas = Type.Object({
  partitions: Type.Array(
    Type.Object({
      partition: Count,
      leader: Type.Integer({ description: '-1 if there is none' }),
      leaderEpoch: Type.Integer(),
      highWatermark: createNullableCountSchema('Null if no leader reports it'),
      replicas: Type.Array(
        Type.Object({
          nodeId: Type.Integer(),
          isInSync: Type.Boolean(),
          endOffset: createNullableCountSchema('Null if the broker does not report it'),
        }),
      ),
    }),
  ),
});

/** The response of a broker that is not running. */
const EMPTY_CLUSTER_STATE: ClusterState = {
  clusterId: '',
  controllerId: null,
  controllerProblem: 'No broker is running, so none can ask the controllers',
  nodes: [],
  voters: [],
  partitions: 0,
  leaderless: 0,
  underReplicated: 0,
  affectedTopics: [],
};

const UNRESPONSIVE_NODE_TIMEOUT_SECONDS = 2;

export const CLUSTER_OPERATIONS = [
  defineKafkaProtocolOperation({
    method: 'GET',
    path: 'cluster',
    summary:
      'Get the state of all known nodes, and count the partitions that lack a leader or replicas',
    isMutating: false,
    waitsForAckedChanges: false,
    unresponsiveNodeTimeoutSeconds: UNRESPONSIVE_NODE_TIMEOUT_SECONDS,
    responseSchema: ClusterState,
    run: (kafka) => fetchClusterState(kafka),
    respondWhileDown: () => EMPTY_CLUSTER_STATE,
    merge: mergeClusterViews,
  }),
  defineKafkaProtocolOperation({
    method: 'GET',
    path: 'topics/{topic}/replicas',
    summary: 'Get the end offset of each replica of a topic, and the high watermarks',
    isMutating: false,
    waitsForAckedChanges: false,
    runsOnOneBroker: true,
    unresponsiveNodeTimeoutSeconds: UNRESPONSIVE_NODE_TIMEOUT_SECONDS,
    parameters: { topic: Type.String() },
    example: { parameters: { topic: 'orders' } },
    responseSchema: TopicReplicas,
    run: async (kafka, { parameters }) => ({
      partitions: await fetchReplicaOffsets(parameters.topic, kafka),
    }),
  }),
];

/**
 * Merges the states that the brokers report. Takes that of a broker with an active controller and
 * the most running nodes. A broker that reports no nodes counts as down, whatever the others
 * report.
 */
function mergeClusterViews(
  views: readonly ClusterState[],
  brokerIds: readonly number[],
): ResponseValue<ClusterState> {
  const hasController = ({ controllerId }: ClusterState): boolean => (controllerId ?? -1) >= 0;
  const countRunningNodes = ({ nodes }: ClusterState): number =>
    nodes.filter(({ state }) => state === 'running').length;
  const [bestView = EMPTY_CLUSTER_STATE] = views.toSorted(
    (a, b) =>
      Number(hasController(b)) - Number(hasController(a)) ||
      countRunningNodes(b) - countRunningNodes(a),
  );

  const downBrokerIds = brokerIds.filter((_, index) => views[index]?.nodes.length === 0);
  const unlistedNodes = brokerIds
    .filter((id) => !bestView.nodes.some(({ nodeId }) => nodeId === id))
    .map(createPlaceholderNode);
  const nodes = [...bestView.nodes, ...unlistedNodes].map((node) =>
    downBrokerIds.includes(node.nodeId) ? { ...node, state: 'down' as const } : node,
  );

  return { ...bestView, nodes: nodes.sort((a, b) => a.nodeId - b.nodeId) };
}
