/** Reports the state of the cluster's nodes, and how far the replicas of a topic are. */
import { type Static, Type } from 'typebox';
import { fetchClusterState, NODE_STATES, createPlaceholderNode } from '../../admin/cluster-state.ts';
import { fetchReplicaOffsets } from '../../admin/topics.ts';
import { operationOfKafka, type Sent } from '../operation.ts';

const Count = Type.Integer({ minimum: 0 });
const known = (description: string) => Type.Union([Count, Type.Null()], { description });

const LACKING = {
  leaderless: Type.Integer({ minimum: 0, description: 'Number of partitions without a running leader' }),
  underReplicated: Type.Integer({
    minimum: 0,
    description: 'Number of other partitions with a replica that is not in sync, or whose broker is not running',
  }),
};

export type ClusterState = Static<typeof ClusterState>;
const ClusterState = Type.Object({
  clusterId: Type.String(),
  controllerId: Type.Union([Type.Integer(), Type.Null()], {
    description: 'The active controller. -1 if there is none, or if it does not respond. Null if the cluster does not tell',
  }),
  controllerProblem: Type.Optional(Type.String({ description: 'Why no active controller is known' })),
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
      leaders: Type.Integer({ minimum: 0, description: 'Number of partitions that the broker leads' }),
      replicas: Count,
    }),
  ),
  voters: Type.Array(
    Type.Object({
      nodeId: Type.Integer(),
      endOffset: known('The end of its metadata log'),
      lag: known('Number of records of the leader that it lacks'),
    }),
    { description: 'Only the active controller knows them. Empty with ZooKeeper' },
  ),
  partitions: Count,
  ...LACKING,
  affectedTopics: Type.Array(Type.Object({ name: Type.String(), ...LACKING }), {
    description: 'Up to 20 topics with such partitions, first those without a leader, and also `__consumer_offsets`',
  }),
});

export type TopicReplicas = Static<typeof TopicReplicas>;
const TopicReplicas = Type.Object({
  partitions: Type.Array(
    Type.Object({
      partition: Count,
      leader: Type.Integer({ description: '-1 if there is none' }),
      leaderEpoch: Type.Integer(),
      highWatermark: known('Null if no leader reports it'),
      replicas: Type.Array(
        Type.Object({
          nodeId: Type.Integer(),
          isInSync: Type.Boolean(),
          endOffset: known('Null if the broker does not report it'),
        }),
      ),
    }),
  ),
});

/** The view of a broker that is not running. */
const NO_VIEW: ClusterState = {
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

const WAIT_SECONDS = 2;

export const CLUSTER_OPERATIONS = [
  operationOfKafka({
    method: 'GET',
    path: 'cluster',
    summary: 'Get the state of all known nodes, and count the partitions that lack a leader or replicas',
    changes: false,
    settles: false,
    waitSeconds: WAIT_SECONDS,
    answer: ClusterState,
    run: (kafka) => fetchClusterState(kafka),
    whileDown: () => NO_VIEW,
    merge: mergedViews,
  }),
  operationOfKafka({
    method: 'GET',
    path: 'topics/{topic}/replicas',
    summary: 'Get the end offset of each replica of a topic, and the high watermarks',
    changes: false,
    settles: false,
    actsOnce: true,
    waitSeconds: WAIT_SECONDS,
    parameters: { topic: Type.String() },
    example: { parameters: { topic: 'orders' } },
    answer: TopicReplicas,
    run: async (kafka, { parameters }) => ({ partitions: await fetchReplicaOffsets(parameters.topic, kafka) }),
  }),
];

/** Takes the view of the broker that reaches most of the cluster. A broker without a view is down, whatever others believe. */
function mergedViews(views: readonly ClusterState[], brokerIds: readonly number[]): Sent<ClusterState> {
  const hasController = ({ controllerId }: ClusterState): number => Number((controllerId ?? -1) >= 0);
  const running = ({ nodes }: ClusterState): number => nodes.filter(({ state }) => state === 'running').length;
  const [best = NO_VIEW] = views.toSorted((a, b) => hasController(b) - hasController(a) || running(b) - running(a));
  const downIds = brokerIds.filter((_, index) => views[index]?.nodes.length === 0);
  const unlisted = brokerIds.filter((id) => !best.nodes.some(({ nodeId }) => nodeId === id)).map(createPlaceholderNode);
  const nodes = [...best.nodes, ...unlisted].map((node) =>
    downIds.includes(node.nodeId) ? { ...node, state: 'down' as const } : node,
  );
  return { ...best, nodes: nodes.sort((a, b) => a.nodeId - b.nodeId) };
}
