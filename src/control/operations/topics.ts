/** Lists, describes, creates, changes and deletes topics. */
import { type Static, Type } from 'typebox';
import { moveLeader } from '../../admin/cluster.ts';
import { fetchTopics } from '../../client/metadata.ts';
import { addPartitions, createTopic, deleteRecords, deleteTopic } from '../../admin/topic-changes.ts';
import { describeTopicWithOffsets, listTopicSummaries } from '../../admin/topics.ts';
import { operationOfKafka, operationOfRestorable } from '../operation.ts';

const Count = Type.Integer({ minimum: 0 });
const Known = Type.Union([Count, Type.Null()]);
const ifAllowed = (meaning: string) =>
  Type.Union([Type.Integer(), Type.Null()], {
    description: `${meaning}. Null only from \`blumfeld console\`, if its user may not see it`,
  });

const SUMMARY = {
  name: Type.String(),
  topicId: Type.String(),
  isInternal: Type.Boolean({ description: 'Whether the topic is internal. Clients cannot write to internal topics' }),
  replicationFactor: Count,
  records: Type.Integer({
    description:
      'Number of offsets between start and end of all partitions. Topics with transactions or compaction have fewer records',
  }),
  endOffsets: Type.Integer({ description: 'The sum of the log end offsets. It grows with each record written' }),
  bytes: ifAllowed('Size on the disks of the leaders'),
  cleanupPolicy: Type.String(),
  retentionMs: ifAllowed('-1 means no limit'),
  leaderless: Type.Integer({ description: 'Number of partitions without a leader' }),
  underReplicated: Type.Integer({ description: 'Number of under-replicated partitions' }),
  uncounted: Type.Optional(
    Type.Integer({ description: 'Number of partitions that the sums omit, because no leader reports their offsets. Default: 0' }),
  ),
};

export type TopicSummary = Static<typeof TopicSummary>;
export const TopicSummary = Type.Object({ ...SUMMARY, partitions: Count });

export type TopicList = Static<typeof TopicList>;
export const TopicList = Type.Object({ topics: Type.Array(TopicSummary) });

export type TopicNames = Static<typeof TopicNames>;
const TopicNames = Type.Object({ topics: Type.Array(Type.Pick(TopicSummary, ['name', 'isInternal'])) });

export type PartitionState = Static<typeof PartitionState>;
export const PartitionState = Type.Object(
  {
    partition: Count,
    leader: Type.Integer({ description: '-1 if there is none' }),
    leaderEpoch: Type.Integer(),
    replicas: Type.Array(Type.Integer()),
    isr: Type.Array(Type.Integer()),
    startOffset: Known,
    highWatermark: Known,
    lastStableOffset: Known,
    endOffset: Known,
    bytes: Known,
  },
  { description: 'Offsets and size are null if no leader reports them' },
);

export type TopicDescription = Static<typeof TopicDescription>;
export const TopicDescription = Type.Object({ ...SUMMARY, partitions: Type.Array(PartitionState) });

const topic = Type.String();
const orders = { topic: 'orders' };
const Done = Type.Object({});

export const TOPIC_OPERATIONS = [
  operationOfRestorable({
    method: 'POST',
    path: 'topics/{topic}/partitions/{partition}/truncate',
    summary: 'Lose the newest records of a partition, as an unclean leader election does',
    description: 'The leader epoch rises. A batch is lost as a whole, so `endOffset` may be lower than `offset`.',
    changes: true,
    settles: true,
    parameters: { topic, partition: Count },
    body: Type.Object({ offset: Type.Integer({ minimum: 0, description: 'The first offset that is lost' }) }),
    example: { parameters: { ...orders, partition: 0 }, body: { offset: 1 } },
    answer: Type.Object({ endOffset: Type.Integer({ minimum: 0, description: 'The offset of the next record' }) }),
    run: async (whole, { parameters, body }) => ({
      endOffset: await (await whole.snapshotStore).truncate({ ...parameters, ...body }),
    }),
  }),
  operationOfKafka({
    method: 'GET',
    path: 'topics',
    summary: 'List all topics with their sizes',
    changes: false,
    answer: TopicList,
    run: async (kafka) => ({ topics: await listTopicSummaries(kafka) }),
    merge: (answers) => ({ topics: mergedTopics(answers.flatMap(({ topics }) => topics)) }),
  }),
  operationOfKafka({
    method: 'GET',
    path: 'topic-names',
    summary: 'List the names of all topics',
    description: 'With thousands of topics, this is much faster than the list with sizes.',
    changes: false,
    actsOnce: true,
    answer: TopicNames,
    run: async (kafka) => ({ topics: (await fetchTopics(kafka)).map(({ name, isInternal }) => ({ name, isInternal })) }),
  }),
  operationOfKafka({
    method: 'GET',
    path: 'topics/{topic}',
    summary: 'Describe a topic with its partitions',
    changes: false,
    parameters: { topic },
    example: { parameters: orders },
    answer: TopicDescription,
    run: async (kafka, { parameters }) => {
      const { topic: summary, partitions } = await describeTopicWithOffsets(parameters.topic, kafka);
      return { ...summary, partitions };
    },
    merge: (answers) => {
      const [first, ...others] = answers;
      if (first === undefined) throw new Error('no broker has answered');
      const partitions = first.partitions.map((own) =>
        others.reduce((known, other) => withLeadersNumbers(known, other.partitions[own.partition]), own),
      );
      return { ...others.reduce((sums, other) => added(sums, other, partitions.length), first), partitions };
    },
  }),
  operationOfKafka({
    method: 'POST',
    path: 'topics',
    summary: 'Create a topic',
    description: 'Missing values have the defaults of the broker. The response is sent when the topic can be used.',
    changes: true,
    changesMetadata: true,
    actsOnce: true,
    body: Type.Object({
      name: Type.String(),
      partitions: Type.Optional(Type.Integer({ minimum: 1, maximum: 2 ** 31 - 1 })),
      replicationFactor: Type.Optional(Type.Integer({ minimum: 1, maximum: 2 ** 15 - 1 })),
      configs: Type.Optional(Type.Record(Type.String(), Type.String())),
    }),
    example: { body: { name: 'refunds', partitions: 3, configs: { 'retention.ms': '3600000' } } },
    answer: Type.Object({ name: Type.String(), topicId: Type.String(), partitions: Count, replicationFactor: Count }),
    run: (kafka, { body }) => createTopic(body, kafka),
  }),
  operationOfKafka({
    method: 'DELETE',
    path: 'topics/{topic}',
    summary: 'Delete a topic and all its records',
    changes: true,
    changesMetadata: true,
    actsOnce: true,
    parameters: { topic },
    example: { parameters: orders },
    answer: Done,
    run: async (kafka, { parameters }) => {
      await deleteTopic(parameters.topic, kafka);
      return {};
    },
  }),
  operationOfKafka({
    method: 'POST',
    path: 'topics/{topic}/partitions',
    summary: 'Add partitions to a topic',
    description: 'Afterwards, new records of a key may go to another partition. Partitions cannot be removed.',
    changes: true,
    changesMetadata: true,
    actsOnce: true,
    parameters: { topic },
    body: Type.Object({
      count: Type.Integer({ minimum: 1, maximum: 2 ** 31 - 1, description: 'The new total number of partitions' }),
    }),
    example: { parameters: orders, body: { count: 5 } },
    answer: Done,
    run: async (kafka, { parameters, body }) => {
      await addPartitions(parameters.topic, body.count, kafka);
      return {};
    },
  }),
  operationOfKafka({
    method: 'PUT',
    path: 'topics/{topic}/partitions/{partition}/leader',
    summary: 'Make another broker the leader of a partition',
    description: 'The broker needs a replica that is in sync.',
    changes: true,
    changesMetadata: true,
    actsOnce: true,
    parameters: { topic, partition: Count },
    body: Type.Object({ broker: Type.Integer() }),
    example: { parameters: { ...orders, partition: 0 }, body: { broker: 1 } },
    answer: Done,
    run: async (kafka, { parameters, body }) => {
      await moveLeader(parameters, body.broker, kafka);
      return {};
    },
  }),
  operationOfKafka({
    method: 'POST',
    path: 'topics/{topic}/delete-records',
    summary: 'Delete the records before an offset',
    changes: true,
    parameters: { topic },
    body: Type.Object({
      offsets: Type.Array(
        Type.Object({
          partition: Count,
          offset: Type.Integer({ minimum: -1, description: 'The first offset to keep; -1 deletes all records' }),
        }),
      ),
    }),
    example: { parameters: orders, body: { offsets: [{ partition: 0, offset: 2 }] } },
    answer: Type.Object({ partitions: Type.Array(Type.Object({ partition: Count, startOffset: Count })) }),
    run: async (kafka, { parameters, body }) => ({
      partitions: await deleteRecords(parameters.topic, body.offsets, kafka),
    }),
    merge: (answers) => ({ partitions: answers.flatMap(({ partitions }) => partitions) }),
  }),
];

type Sums = Omit<TopicSummary, 'partitions'>;

/** Adds up the numbers of two brokers. Each broker has counted only the partitions that it leads. */
function added<T extends Sums>(one: T, other: Sums, partitions: number): T {
  const uncounted = (one.uncounted ?? 0) + (other.uncounted ?? 0) - partitions;
  return {
    ...one,
    uncounted: uncounted > 0 ? uncounted : undefined,
    records: one.records + other.records,
    endOffsets: one.endOffsets + other.endOffsets,
    bytes: (one.bytes ?? 0) + (other.bytes ?? 0),
  };
}

function mergedTopics(all: readonly TopicSummary[]): TopicSummary[] {
  const merged = new Map<string, TopicSummary>();
  for (const one of all) {
    const known = merged.get(one.name);
    merged.set(one.name, known === undefined ? one : added(known, one, one.partitions));
  }
  return [...merged.values()];
}

/** Only the leader of a partition reports offsets and size. */
const withLeadersNumbers = (known: PartitionState, other: PartitionState | undefined): PartitionState =>
  known.endOffset === null && other !== undefined && other.endOffset !== null ? other : known;
