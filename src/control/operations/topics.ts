/** Lists, describes, creates, changes and deletes topics. */
import { type Static, Type } from 'typebox';
import { moveLeader } from '../../admin/cluster.ts';
import { fetchTopics } from '../../client/metadata.ts';
import {
  addPartitions,
  createTopic,
  deleteRecords,
  deleteTopic,
} from '../../admin/topic-changes.ts';
import { describeTopicWithOffsets, listTopicSummaries } from '../../admin/topics.ts';
import { toCurrentReleaseConfigs } from '../../api/older/configs.ts';
import {
  defineOperation,
  defineKafkaProtocolOperation,
  defineClusterWideOperation,
} from '../operation.ts';

const Count = Type.Integer({ minimum: 0 });
const NullableCount = Type.Union([Count, Type.Null()]);

const createIntegerOrNullIfDenied = (description: string) =>
  Type.Union([Type.Integer(), Type.Null()], {
    description: `${description}. Null only from \`blumfeld console\`, if its user may not see it`,
  });

const SUMMARY_PROPERTIES = {
  name: Type.String(),
  topicId: Type.String(),
  isInternal: Type.Boolean({
    description: 'Whether the topic is internal. Clients cannot write to internal topics',
  }),
  replicationFactor: Count,
  records: Type.Integer({
    description:
      'Number of offsets between start and end of all partitions. Topics with transactions or compaction have fewer records',
  }),
  endOffsets: Type.Integer({
    description: 'The sum of the log end offsets. It grows with each record written',
  }),
  bytes: createIntegerOrNullIfDenied('Size on the disks of the leaders'),
  cleanupPolicy: Type.String(),
  retentionMs: createIntegerOrNullIfDenied('-1 means no limit'),
  leaderless: Type.Integer({ description: 'Number of partitions without a leader' }),
  underReplicated: Type.Integer({ description: 'Number of under-replicated partitions' }),
  uncounted: Type.Optional(
    Type.Integer({
      description:
        'Number of partitions that the sums omit, because no leader reports their offsets. Default: 0',
    }),
  ),
};

export type TopicSummary = Static<typeof TopicSummary>;
export const TopicSummary = Type.Object({ ...SUMMARY_PROPERTIES, partitions: Count });

export type TopicList = Static<typeof TopicList>;
export const TopicList = Type.Object({ topics: Type.Array(TopicSummary) });

export type TopicNames = Static<typeof TopicNames>;

const TopicNames = Type.Object({
  topics: Type.Array(Type.Pick(TopicSummary, ['name', 'isInternal'])),
});

export type PartitionState = Static<typeof PartitionState>;

export const PartitionState = Type.Object(
  {
    partition: Count,
    leader: Type.Integer({ description: '-1 if there is none' }),
    leaderEpoch: Type.Integer(),
    replicas: Type.Array(Type.Integer()),
    isr: Type.Array(Type.Integer()),
    startOffset: NullableCount,
    highWatermark: NullableCount,
    lastStableOffset: NullableCount,
    endOffset: NullableCount,
    bytes: NullableCount,
  },
  { description: 'Offsets and size are null if no leader reports them' },
);

export type TopicDescription = Static<typeof TopicDescription>;

export const TopicDescription = Type.Object({
  ...SUMMARY_PROPERTIES,
  partitions: Type.Array(PartitionState),
});

const topicNameSchema = Type.String();
const EXAMPLE_TOPIC = { topic: 'orders' };
const EmptyResponse = Type.Object({});

export const TOPIC_OPERATIONS = [
  defineClusterWideOperation({
    method: 'POST',
    path: 'topics/{topic}/partitions/{partition}/truncate',
    summary: 'Lose the newest records of a partition, as an unclean leader election does',
    description:
      'The leader epoch rises. A batch is lost as a whole, so `endOffset` may be lower than `offset`.',
    isMutating: true,
    waitsForAckedChanges: true,
    parameters: { topic: topicNameSchema, partition: Count },
    body: Type.Object({
      offset: Type.Integer({ minimum: 0, description: 'The first offset that is lost' }),
    }),
    example: { parameters: { ...EXAMPLE_TOPIC, partition: 0 }, body: { offset: 1 } },
    responseSchema: Type.Object({
      endOffset: Type.Integer({ minimum: 0, description: 'The offset of the next record' }),
    }),
    run: async (cluster, { parameters, body }) => {
      const store = await cluster.snapshotStore;
      return { endOffset: await store.truncate({ ...parameters, ...body }) };
    },
  }),
  defineKafkaProtocolOperation({
    method: 'GET',
    path: 'topics',
    summary: 'List all topics with their sizes',
    isMutating: false,
    responseSchema: TopicList,
    run: async (kafka) => ({ topics: await listTopicSummaries(kafka) }),
    merge: (responses) => ({
      topics: mergeTopicSummaries(responses.flatMap(({ topics }) => topics)),
    }),
  }),
  defineKafkaProtocolOperation({
    method: 'GET',
    path: 'topic-names',
    summary: 'List the names of all topics',
    description: 'With thousands of topics, this is much faster than the list with sizes.',
    isMutating: false,
    runsOnOneBroker: true,
    responseSchema: TopicNames,
    run: async (kafka) => {
      const topics = await fetchTopics(kafka);
      return { topics: topics.map(({ name, isInternal }) => ({ name, isInternal })) };
    },
  }),
  defineKafkaProtocolOperation({
    method: 'GET',
    path: 'topics/{topic}',
    summary: 'Describe a topic with its partitions',
    isMutating: false,
    parameters: { topic: topicNameSchema },
    example: { parameters: EXAMPLE_TOPIC },
    responseSchema: TopicDescription,
    run: async (kafka, { parameters }) => {
      const { topic: summary, partitions } = await describeTopicWithOffsets(
        parameters.topic,
        kafka,
      );
      return { ...summary, partitions };
    },
    merge: (responses) => {
      const [firstResponse, ...otherResponses] = responses;
      if (firstResponse === undefined) throw new Error('no broker has answered');

      let totals = firstResponse;
      let { partitions } = firstResponse;
      for (const response of otherResponses) {
        totals = addTotals(totals, response, partitions.length);
        partitions = partitions.map((state) =>
          preferLeaderState(state, response.partitions[state.partition]),
        );
      }

      return { ...totals, partitions };
    },
  }),
  defineOperation({
    method: 'GET',
    path: 'profile/topics/{topic}',
    summary: 'Show the options that the profile gives a topic',
    description:
      'They suit `POST topics`. There are none without a profile, or if it lacks the topic.',
    isMutating: false,
    runsOnOneBroker: true,
    parameters: { topic: topicNameSchema },
    example: { parameters: EXAMPLE_TOPIC },
    responseSchema: Type.Object({
      partitions: Type.Optional(Count),
      replicationFactor: Type.Optional(Count),
      configs: Type.Record(Type.String(), Type.String()),
      isMissing: Type.Optional(
        Type.Boolean({ description: 'True if the profile describes topics, but not this one' }),
      ),
    }),
    run: ({ running: { profile }, services: { olderRelease } }, { parameters }) => {
      const describesTopics =
        (profile?.topics.size ?? 0) > 0 || profile?.topicPattern !== undefined;
      const topic = profile?.topics.get(parameters.topic);
      const configs = Array.from(topic?.configs ?? [], ([name, value]) => ({ name, value }));
      // With `--like`, the profile's configs may be those of an older Kafka version. Translate
      // them, because `POST topics` takes those of the newest version.
      const currentConfigs = configs.flatMap((config) =>
        olderRelease ? toCurrentReleaseConfigs(config, configs, olderRelease.topicConfigs) : config,
      );

      return {
        isMissing: (describesTopics && topic === undefined) || undefined,
        partitions: topic?.partitions,
        replicationFactor: topic?.replicationFactor,
        configs: Object.fromEntries(currentConfigs.map(({ name, value }) => [name, value])),
      };
    },
  }),
  defineKafkaProtocolOperation({
    method: 'POST',
    path: 'topics',
    summary: 'Create a topic',
    description:
      'Missing values have the defaults of the broker. The response is sent when the topic can be used.',
    isMutating: true,
    changesMetadata: true,
    runsOnOneBroker: true,
    body: Type.Object({
      name: Type.String(),
      partitions: Type.Optional(Type.Integer({ minimum: 1, maximum: 2 ** 31 - 1 })),
      replicationFactor: Type.Optional(Type.Integer({ minimum: 1, maximum: 2 ** 15 - 1 })),
      configs: Type.Optional(Type.Record(Type.String(), Type.String())),
    }),
    example: { body: { name: 'refunds', partitions: 3, configs: { 'retention.ms': '3600000' } } },
    responseSchema: Type.Object({
      name: Type.String(),
      topicId: Type.String(),
      partitions: Count,
      replicationFactor: Count,
    }),
    run: (kafka, { body }) => createTopic(body, kafka),
  }),
  defineKafkaProtocolOperation({
    method: 'DELETE',
    path: 'topics/{topic}',
    summary: 'Delete a topic and all its records',
    isMutating: true,
    changesMetadata: true,
    runsOnOneBroker: true,
    parameters: { topic: topicNameSchema },
    example: { parameters: EXAMPLE_TOPIC },
    responseSchema: EmptyResponse,
    run: async (kafka, { parameters }) => {
      await deleteTopic(parameters.topic, kafka);
      return {};
    },
  }),
  defineKafkaProtocolOperation({
    method: 'POST',
    path: 'topics/{topic}/partitions',
    summary: 'Add partitions to a topic',
    description:
      'Afterwards, new records of a key may go to another partition. Partitions cannot be removed.',
    isMutating: true,
    changesMetadata: true,
    runsOnOneBroker: true,
    parameters: { topic: topicNameSchema },
    body: Type.Object({
      count: Type.Integer({
        minimum: 1,
        maximum: 2 ** 31 - 1,
        description: 'The new total number of partitions',
      }),
    }),
    example: { parameters: EXAMPLE_TOPIC, body: { count: 5 } },
    responseSchema: EmptyResponse,
    run: async (kafka, { parameters, body }) => {
      await addPartitions(parameters.topic, body.count, kafka);
      return {};
    },
  }),
  defineKafkaProtocolOperation({
    method: 'PUT',
    path: 'topics/{topic}/partitions/{partition}/leader',
    summary: 'Make another broker the leader of a partition',
    description: 'The broker needs a replica that is in sync.',
    isMutating: true,
    changesMetadata: true,
    runsOnOneBroker: true,
    parameters: { topic: topicNameSchema, partition: Count },
    body: Type.Object({ broker: Type.Integer() }),
    example: { parameters: { ...EXAMPLE_TOPIC, partition: 0 }, body: { broker: 1 } },
    responseSchema: EmptyResponse,
    run: async (kafka, { parameters, body }) => {
      await moveLeader(parameters, body.broker, kafka);
      return {};
    },
  }),
  defineKafkaProtocolOperation({
    method: 'POST',
    path: 'topics/{topic}/delete-records',
    summary: 'Delete the records before an offset',
    isMutating: true,
    parameters: { topic: topicNameSchema },
    body: Type.Object({
      offsets: Type.Array(
        Type.Object({
          partition: Count,
          offset: Type.Integer({
            minimum: -1,
            description: 'The first offset to keep; -1 deletes all records',
          }),
        }),
      ),
    }),
    example: { parameters: EXAMPLE_TOPIC, body: { offsets: [{ partition: 0, offset: 2 }] } },
    responseSchema: Type.Object({
      partitions: Type.Array(Type.Object({ partition: Count, startOffset: Count })),
    }),
    run: async (kafka, { parameters, body }) => ({
      partitions: await deleteRecords(parameters.topic, body.offsets, kafka),
    }),
    merge: (responses) => ({ partitions: responses.flatMap(({ partitions }) => partitions) }),
  }),
];

type TopicTotals = Omit<TopicSummary, 'partitions'>;

/**
 * Adds up the numbers of two brokers. Each broker has counted only the partitions that it leads.
 */
function addTotals<T extends TopicTotals>(
  summary: T,
  otherSummary: TopicTotals,
  partitionCount: number,
): T {
  // Each broker reports as uncounted all partitions that it does not lead. No partition has two
  // leaders, so subtracting the total leaves those that neither broker has counted.
  const uncountedPartitions =
    (summary.uncounted ?? 0) + (otherSummary.uncounted ?? 0) - partitionCount;

  return {
    ...summary,
    uncounted: uncountedPartitions > 0 ? uncountedPartitions : undefined,
    records: summary.records + otherSummary.records,
    endOffsets: summary.endOffsets + otherSummary.endOffsets,
    bytes: (summary.bytes ?? 0) + (otherSummary.bytes ?? 0),
  };
}

function mergeTopicSummaries(summaries: readonly TopicSummary[]): TopicSummary[] {
  const summaryByName = new Map<string, TopicSummary>();
  for (const summary of summaries) {
    const existingSummary = summaryByName.get(summary.name);
    const mergedSummary =
      existingSummary === undefined
        ? summary
        : addTotals(existingSummary, summary, summary.partitions);
    summaryByName.set(summary.name, mergedSummary);
  }

  return [...summaryByName.values()];
}

/** Returns the state that has offsets, because only the partition's leader reports them. */
const preferLeaderState = (
  currentState: PartitionState,
  otherState: PartitionState | undefined,
): PartitionState =>
  currentState.endOffset === null && otherState !== undefined && otherState.endOffset !== null
    ? otherState
    : currentState;
