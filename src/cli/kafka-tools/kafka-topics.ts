/** `kafka-topics`: Apache Kafka's TopicCommand. */
import { describeConfigs } from '../../admin/configs.ts';
import type { Answer } from '../../client/kafka.ts';
import type { KafkaClient } from '../../client/kafka-client.ts';
import { type Topic, topicsOf } from '../../client/metadata.ts';
import { createTopics, deleteTopics, createPartitions } from '../../admin/topic-changes.ts';
import { ConfigResourceType, ConfigSource } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { failureFor } from '../client/failure.ts';
import type { Tool, ToolCall } from './tool.ts';
import { type ToolOptions, UsageError } from './tool-options.ts';

const ACTIONS = ['list', 'describe', 'create', 'alter', 'delete'];
/** The actions that accept these options. Every action accepts the other options. */
const ACTIONS_OF: Readonly<Record<string, readonly string[]>> = {
  config: ['create'],
  partitions: ['create', 'alter'],
  'replica-assignment': ['create', 'alter'],
  'replication-factor': ['create'],
  'if-not-exists': ['create'],
  'if-exists': ['alter', 'delete', 'describe'],
  'exclude-internal': ['list', 'describe'],
  'topics-with-overrides': ['describe'],
  'at-min-isr-partitions': ['describe'],
  'under-replicated-partitions': ['describe'],
  'unavailable-partitions': ['describe'],
  'under-min-isr-partitions': ['describe'],
};
const PARTITIONS_PER_ANSWER = 2000;

export const KAFKA_TOPICS: Tool = {
  async run(call) {
    const { options, out } = call;
    const actions = ACTIONS.filter((action) => options.has(action));
    if (actions.length !== 1)
      throw new UsageError('Command must include exactly one action: --list, --describe, --create, --alter or --delete');
    if (!options.has('bootstrap-server')) throw new Error('--bootstrap-server must be specified');
    if (!options.has('list') && !options.has('describe') && !options.has('topic'))
      throw new UsageError('Missing required argument "[topic]"');
    if (options.has('alter') && !options.has('partitions')) throw new UsageError('Missing required argument "[partitions]"');
    for (const [option, accepting] of Object.entries(ACTIONS_OF))
      options.exclude(option, ...ACTIONS.filter((action) => !accepting.includes(action)));
    if (options.has('create')) options.exclude('replica-assignment', 'partitions', 'replication-factor');
    if (options.has('list')) await out.write(`${(await chosen(call)).map(({ name }) => name).join('\n')}\n`);
    else if (options.has('create')) await create(call);
    else if (options.has('describe')) await describe(call);
    else if (options.has('alter')) await alter(call);
    else await remove(call);
    return 0;
  },
  complaint: { prefix: 'Error while executing topic command :', exitCode: 1 },
};

/** Returns the topics whose whole name matches `--topic`, a comma-separated list of regular expressions. */
async function chosen({ client, options }: ToolCall): Promise<Topic[]> {
  const pattern = options
    .value('topic')
    ?.trim()
    .replaceAll(/^["']|["']$/g, '')
    .replaceAll(',', '|')
    .replaceAll(' ', '');
  const wanted = pattern === undefined ? undefined : new RegExp(`^(?:${pattern})$`);
  const id = options.has('describe') ? options.value('topic-id') : undefined;
  const topics = await topicsOf(client);
  return topics.filter(
    (topic) =>
      (id === undefined ? (wanted?.test(topic.name) ?? true) : topic.topicId === id) &&
      !(topic.isInternal && options.has('exclude-internal')),
  );
}

async function existing(call: ToolCall): Promise<Topic[]> {
  const topics = await chosen(call);
  const name = call.options.value('topic');
  if (topics.length === 0 && name !== undefined && !call.options.has('if-exists'))
    throw new Error(`Topic '${name}' does not exist as expected`);
  return topics;
}

/** Parses replica assignments: `1:2,2:1` lists the brokers of each partition. */
function assignmentsOf(options: ToolOptions) {
  const text = options.value('replica-assignment') ?? '';
  if (!/^(?:\d+(?:[:,]\d+)*)?$/.test(text)) throw new Error(`Invalid replica assignment '${text}'; write 1:2,2:1`);
  const partitions = text === '' ? [] : text.split(',');
  return partitions.map((brokers, partitionIndex) => ({ partitionIndex, brokerIds: brokers.split(':').map(Number) }));
}

async function create({ client, options, out }: ToolCall): Promise<void> {
  const name = options.value('topic') ?? '';
  if (/[._]/.test(name))
    await out.write(
      "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. To avoid issues it is best to use either, but not both.\n",
    );
  const configs = options.values('config').map((text): [string, string] => {
    const [, key, value] = /^\s*([^=]*?)\s*=\s*(.*?)\s*$/.exec(text) ?? [];
    if (key === undefined || value === undefined || value === '')
      throw new Error('requirement failed: Invalid topic config: all configs to be added must be in the format "key=val".');
    return [key, value];
  });
  const [replicationFactor, partitions] = [options.int('replication-factor'), options.int('partitions')];
  if (replicationFactor !== undefined && (replicationFactor < 1 || replicationFactor > 32767))
    throw new Error('The replication factor must be between 1 and 32767 inclusive');
  if (partitions !== undefined && partitions < 1) throw new Error('The partitions must be greater than 0');
  const topic = {
    name,
    partitions,
    replicationFactor,
    assignments: assignmentsOf(options),
    configs: Object.fromEntries(configs),
  };
  const [made] = await createTopics([topic], client);
  if (made?.errorCode === ErrorCode.TOPIC_ALREADY_EXISTS && options.has('if-not-exists')) return;
  if (made !== undefined && made.errorCode !== 0) throw new Error(made.errorMessage ?? failureFor(name, made.errorCode).message);
  await out.write(`Created topic ${name}.\n`);
}

async function alter(call: ToolCall): Promise<void> {
  const count = call.options.int('partitions') ?? 0;
  const names = (await existing(call)).map(({ name }) => name);
  for (const { name, errorCode, errorMessage } of await createPartitions(names, count, call.client, assignmentsOf(call.options)))
    if (errorCode !== 0) throw new Error(errorMessage ?? failureFor(name, errorCode).message);
}

async function remove(call: ToolCall): Promise<void> {
  const names = (await existing(call)).map(({ name }) => name);
  if (names.length === 0) return;
  for (const { name, errorCode, errorMessage } of await deleteTopics(names, call.client))
    if (errorCode !== 0) throw new Error(errorMessage ?? failureFor(name ?? '', errorCode).message);
}

type DescribedPartition = Answer<'describeTopicPartitions'>['topics'][number]['partitions'][number];
type Partition = Topic['partitions'][number] & Partial<Pick<DescribedPartition, 'eligibleLeaderReplicas' | 'lastKnownElr'>>;

async function describe(call: ToolCall): Promise<void> {
  const { client, options, out } = call;
  const topics = await existing(call);
  if (topics.length === 0) return;
  const limit = options.int('partition-size-limit-per-response') ?? PARTITIONS_PER_ANSWER;
  const partitions = await partitionsOf(client, topics, limit);
  const { brokers } = await client.cluster();
  const report = (name: string): boolean => options.has(name);
  const isWholeReport = !['under-replicated', 'unavailable', 'under-min-isr', 'at-min-isr'].some((name) =>
    report(`${name}-partitions`),
  );
  for (const topic of topics) {
    const { configs } = await describeConfigs({ type: ConfigResourceType.TOPIC, name: topic.name }, client);
    const set = configs.filter(({ configSource }) => configSource !== ConfigSource.DEFAULT_CONFIG);
    const own = partitions.get(topic.name) ?? [];
    if (isWholeReport && !(report('topics-with-overrides') && set.length === 0)) {
      const shown = set.map(({ name, value }) => `${name}=${value}`).join(',');
      const factor = own[0]?.replicaNodes.length ?? 0;
      await out.write(
        `Topic: ${topic.name}\tTopicId: ${topic.topicId}\tPartitionCount: ${own.length}\tReplicationFactor: ${factor}\tConfigs: ${shown}\n`,
      );
    }
    if (report('topics-with-overrides')) continue;
    const minIsr = Number(configs.find(({ name }) => name === 'min.insync.replicas')?.value ?? 1);
    const isWanted = ({ leaderId, replicaNodes: replicas, isrNodes: isr }: Partition): boolean =>
      isWholeReport ||
      (report('under-replicated-partitions') && isr.length < replicas.length) ||
      (report('unavailable-partitions') && !brokers.some(({ nodeId }) => nodeId === leaderId)) ||
      (report('under-min-isr-partitions') && (leaderId < 0 || isr.length < minIsr)) ||
      (report('at-min-isr-partitions') && isr.length === minIsr);
    await out.write(
      own
        .filter(isWanted)
        .map((partition) => lineOf(topic.name, partition))
        .join(''),
    );
  }
}

function lineOf(topic: string, partition: Partition): string {
  const { partitionIndex, leaderId, replicaNodes, isrNodes, eligibleLeaderReplicas, lastKnownElr } = partition;
  const fields = [
    `Topic: ${topic}`,
    `Partition: ${partitionIndex}`,
    `Leader: ${leaderId < 0 ? 'none' : leaderId}`,
    `Replicas: ${replicaNodes.join(',')}`,
    `Isr: ${isrNodes.join(',')}`,
    `Elr: ${eligibleLeaderReplicas?.join(',') ?? 'N/A'}`,
    `LastKnownElr: ${lastKnownElr?.join(',') ?? 'N/A'}`,
  ];
  return `\t${fields.join('\t')}\n`;
}

/** Uses DescribeTopicPartitions if possible, because Metadata does not return eligible leader replicas. */
async function partitionsOf(client: KafkaClient, topics: readonly Topic[], limit: number): Promise<Map<string, Partition[]>> {
  if (!(await client.takes('describeTopicPartitions'))) return new Map(topics.map(({ name, partitions }) => [name, partitions]));
  const found = new Map<string, Partition[]>();
  const names = topics.map(({ name }) => ({ name }));
  for (let cursor: Answer<'describeTopicPartitions'>['nextCursor'] = null; ; ) {
    const draft = { topics: names, responsePartitionLimit: limit, cursor };
    const answer: Answer<'describeTopicPartitions'> = await client.any('describeTopicPartitions', draft);
    for (const { name, partitions } of answer.topics) found.set(name ?? '', [...(found.get(name ?? '') ?? []), ...partitions]);
    cursor = answer.nextCursor;
    if (cursor === null) return found;
  }
}
