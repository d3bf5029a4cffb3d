/** `blumfeld topic`: lists, creates, describes, clears and deletes topics in any Kafka cluster. */
import { describeConfigs } from '../admin/configs.ts';
import { findLostReplicas } from '../admin/lost-replicas.ts';
import { type Topic, fetchTopics } from '../client/metadata.ts';
import { listOffsetsAtTimestamp, toPartitionKey } from '../client/partition-offsets.ts';
import { createTopics, deleteTopics } from '../admin/topic-changes.ts';
import { clearTopic } from '../admin/topic-clearing.ts';
import { MAX_PARTITIONS, MAX_REPLICAS, parseTopicSpec } from '../broker/settings/environment.ts';
import { throwOnErrorCode } from '../client/protocol-errors.ts';
import { ConfigResourceType, ConfigSource } from '../wire/config-resource.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../wire/list-offsets-timestamp.ts';
import { SCHEMAS_TOPIC } from '../wire/topic-name.ts';
import { type CommandAction, defineClientCommand, type CommandSession } from './client/command.ts';
import { Failure } from './client/failure.ts';
import { warn } from './warn.ts';
import { warnAboutConfigUnits } from './client/unit-mistakes.ts';
import {
  repeatableFlag,
  valueFlag,
  booleanFlag,
  type FlagValues,
  createIntegerParser,
} from './flags.ts';
import { onShutdownSignals } from './signals.ts';

const CREATE_FLAG_DETAILS = {
  onlyForSubcommand: 'create',
  defaultDescription: "the broker's default",
};

const FLAGS = {
  internal: booleanFlag('includes internal topics', { onlyForSubcommand: 'list' }),
  partitions: valueFlag('N', 'partitions of each topic; `orders:3` sets those of one topic', {
    ...CREATE_FLAG_DETAILS,
    parse: createIntegerParser(1, MAX_PARTITIONS),
  }),
  replicas: valueFlag('N', 'replicas of each partition', {
    ...CREATE_FLAG_DETAILS,
    parse: createIntegerParser(1, MAX_REPLICAS),
  }),
  config: repeatableFlag('NAME=VALUE', 'config of each topic', {
    ...CREATE_FLAG_DETAILS,
    parse: parseConfigEntry,
  }),
  'if-not-exists': booleanFlag('ignores topics that exist', { onlyForSubcommand: 'create' }),
  'if-exists': booleanFlag('ignores topics that do not exist', { onlyForSubcommand: 'delete' }),
};

/**
 * These flags name a part of a topic. If `clear` or `delete` ignored them, it would delete more
 * than the user named.
 */
const FLAGS_REJECTED_BY_DELETIONS: readonly (keyof typeof FLAGS)[] = [
  'partitions',
  'replicas',
  'config',
];

export const TOPIC_COMMAND = defineClientCommand({
  positionalChoices: [['list', 'create', 'describe', 'clear', 'delete']],
  usage: '[NAME...]',
  description:
    'manages topics of any Kafka cluster; `clear` deletes their records, for which a compacted topic briefly gets another cleanup.policy',
  commonFlags: ['bootstrap-server', 'partitions', 'config', 'json'],
  flags: FLAGS,
  rejectsOtherSubcommandFlag: (subcommand, flag) =>
    ['clear', 'delete'].includes(subcommand) && FLAGS_REJECTED_BY_DELETIONS.includes(flag),
  warnsOfUnreachableBrokers: true,
  createAction(values, [subcommand, ...names]) {
    if (subcommand === 'list' && names.length === 0) {
      return (session) => printTopicList(session, values.internal);
    }
    if (names.length === 0) throw new Error(`Which topic? Write blumfeld topic ${subcommand} NAME`);
    if (subcommand === 'create') return buildCreateAction(values, names);
    if (subcommand === 'clear') return (session) => runClear(session, names);
    if (subcommand === 'delete') return (session) => runDelete(session, names, values['if-exists']);
    if (subcommand === 'describe') return (session) => runDescribe(session, names);
    throw new Error('blumfeld topic list takes no names');
  },
});

async function printTopicList(
  { client, output, isJson }: CommandSession,
  includesInternal: boolean,
): Promise<void> {
  const rows = (await fetchTopics(client))
    .filter(({ isInternal }) => includesInternal || !isInternal)
    .map(({ name, partitions }) => ({
      topic: name,
      partitions: partitions.length,
      replicas: Math.max(0, ...partitions.map(({ replicaNodes }) => replicaNodes.length)),
    }));

  if (isJson) {
    for (const row of rows) await output.writeJson(row);
  } else {
    await output.writeTable(
      ['TOPIC', 'PARTITIONS', 'REPLICAS'],
      rows.map(({ topic, partitions, replicas }) => [topic, partitions, replicas]),
    );
  }
}

function buildCreateAction(
  values: FlagValues<typeof FLAGS>,
  names: readonly string[],
): CommandAction {
  const configs = Object.fromEntries(values.config);
  const { partitions, replicas: replicationFactor } = values;
  const topics = names.map((text) => {
    const topic = parseTopicSpec(text, 'blumfeld topic create');
    return {
      name: topic.name,
      partitions: topic.partitions > 0 ? topic.partitions : partitions,
      replicationFactor: topic.replicationFactor > 0 ? topic.replicationFactor : replicationFactor,
      configs: { ...configs, ...topic.configs },
    };
  });

  warnAboutConfigUnits(new Map(topics.flatMap((topic) => Object.entries(topic.configs))));
  const numericName = names.slice(1).find((name) => /^\d+$/.test(name));
  if (numericName !== undefined) {
    warn(
      `${numericName} is taken as the name of another topic; the partitions of a new topic are set with --partitions ${numericName}`,
    );
  }

  return async ({ client, output, isJson }) => {
    const results = await createTopics(topics, client);
    for (const { name, errorCode, errorMessage, ...createdTopic } of results) {
      const exists = errorCode === ErrorCode.TOPIC_ALREADY_EXISTS;
      if (!(exists && values['if-not-exists'])) {
        throwOnErrorCode(`topic ${name}`, 'was not created', errorCode, errorMessage);
      }

      const sizeFields = exists
        ? {}
        : { partitions: createdTopic.numPartitions, replicas: createdTopic.replicationFactor };
      if (isJson) await output.writeJson({ topic: name, created: !exists, ...sizeFields });
      else await output.writeLine(exists ? `Topic ${name} exists` : `Created topic ${name}`);
    }
  };
}

/** Parses `name=value`. The value may be a secret, so an error shows only the name. */
export function parseConfigEntry(text: string): [string, string] {
  const equalsIndex = text.indexOf('=');
  if (equalsIndex < 1) {
    const subject = equalsIndex < 0 ? text : 'A config';
    throw new Error(`${subject} has no value or no name; write NAME=VALUE`);
  }
  return [text.slice(0, equalsIndex).trim(), text.slice(equalsIndex + 1)];
}

async function runClear(
  { client, output, isJson }: CommandSession,
  names: readonly string[],
): Promise<void> {
  // A deletion cannot be undone, so a wrong name must fail before the first one.
  const topics = await fetchTopics(client, [...new Set(names)]);
  const internalTopic = topics.find(({ isInternal }) => isInternal);
  if (internalTopic !== undefined) {
    throw new Failure(`Kafka deletes no records of its internal topic ${internalTopic.name}`);
  }

  // An immediate exit could leave a compacted topic with the wrong policy.
  let isInterrupted = false;
  onShutdownSignals(() => {
    isInterrupted = true;
  });

  for (const topic of topics) {
    const { name } = topic;
    if (isInterrupted) throw new Failure(`Interrupted before topic ${name} was cleared`);

    const startOffsets = await clearTopic(topic, client, () =>
      warn(
        `Topic ${name} is compacted, so it gets cleanup.policy=compact,delete until it is cleared`,
      ),
    );
    warnIfSchemasWereDeleted(name);

    const partitions = startOffsets.map(({ partition, startOffset }) => ({
      partition,
      start: startOffset,
    }));
    if (isJson) await output.writeJson({ topic: name, cleared: true, partitions });
    else await output.writeLine(`Cleared topic ${name}`);
  }
}

function warnIfSchemasWereDeleted(topic: string | null): void {
  if (topic !== SCHEMAS_TOPIC) return;
  warn(
    `Topic ${topic} held the schemas of the registry, so all schemas are deleted, and records that name their ids can no longer be decoded`,
  );
}

async function runDelete(
  { client, output, isJson }: CommandSession,
  names: readonly string[],
  ifExists: boolean,
): Promise<void> {
  for (const { name, errorCode, errorMessage } of await deleteTopics(names, client)) {
    const isMissing = errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    if (!(isMissing && ifExists)) {
      throwOnErrorCode(`topic ${name}`, 'was not deleted', errorCode, errorMessage);
      warnIfSchemasWereDeleted(name);
    }

    if (isJson) {
      await output.writeJson({ topic: name, deleted: !isMissing });
    } else {
      await output.writeLine(isMissing ? `Topic ${name} does not exist` : `Deleted topic ${name}`);
    }
  }
}

async function runDescribe(session: CommandSession, names: readonly string[]): Promise<void> {
  const { client, output, isJson } = session;
  for (const topic of await fetchTopics(client, names)) {
    const configs = await fetchTopicOverrides(session, topic.name);
    const rows = await fetchPartitionRows(session, topic);
    const lostReplicas = await findLostReplicas(topic, client);
    if (lostReplicas !== undefined) {
      warn(
        `${topic.name} has partitions without a leader. ${lostReplicas.reason}. ${lostReplicas.remedy}`,
      );
    }

    if (isJson) {
      await output.writeJson({
        topic: topic.name,
        topicId: topic.topicId,
        internal: topic.isInternal,
        configs,
        partitions: rows,
      });
      continue;
    }

    const configTexts = Object.entries(configs).map(([name, value]) => ` ${name}=${value}`);
    await output.writeLine(`${topic.name}${configTexts.join('')}`);
    await output.writeTable(
      ['PARTITION', 'LEADER', 'REPLICAS', 'IN-SYNC', 'START', 'END'],
      rows.map((row) => [
        row.partition,
        row.leader,
        row.replicas.join(','),
        row.inSync.join(','),
        row.start,
        row.end,
      ]),
    );
  }
}

async function fetchPartitionRows({ client }: CommandSession, { name: topic, partitions }: Topic) {
  const topicPartitions = partitions.map(({ partitionIndex: partition }) => ({ topic, partition }));
  const [startOffsets, endOffsets] = await Promise.all([
    listOffsetsAtTimestamp(client, topicPartitions, EARLIEST_TIMESTAMP),
    listOffsetsAtTimestamp(client, topicPartitions, LATEST_TIMESTAMP),
  ]);

  return partitions.map(({ partitionIndex: partition, leaderId, replicaNodes, isrNodes }) => ({
    partition,
    leader: leaderId < 0 ? null : leaderId,
    replicas: replicaNodes,
    inSync: isrNodes,
    start: startOffsets.get(toPartitionKey({ topic, partition })) ?? null,
    end: endOffsets.get(toPartitionKey({ topic, partition })) ?? null,
  }));
}

/** Configs that were set for the topic itself. */
async function fetchTopicOverrides(
  { client }: CommandSession,
  name: string,
): Promise<Record<string, string | null>> {
  const { configs } = await describeConfigs({ type: ConfigResourceType.TOPIC, name }, client);
  const overrides = configs.filter(
    ({ configSource }) => configSource === ConfigSource.DYNAMIC_TOPIC_CONFIG,
  );
  return Object.fromEntries(overrides.map((config) => [config.name, config.value]));
}
