/** `blumfeld topic`: lists, creates, describes and deletes topics in any Kafka cluster. */
import { describeConfigs } from '../admin/configs.ts';
import { findLostReplicas } from '../admin/lost-replicas.ts';
import { type Topic, topicsOf } from '../client/metadata.ts';
import { offsetsAt, placeOf } from '../client/partition-offsets.ts';
import { createTopics, deleteTopics } from '../admin/topic-changes.ts';
import { MAX_PARTITIONS, MAX_REPLICAS, parseTopicSpec } from '../broker/settings/environment.ts';
import { refuse } from '../client/refused.ts';
import { ConfigResourceType, ConfigSource } from '../wire/config-resource.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../wire/list-offsets-timestamp.ts';
import { type Action, clientCommand, type Session } from './client/command.ts';
import { warn } from './client/output.ts';
import { repeated, single, toggle, type Values, wholeNumber } from './flags.ts';

const FOR_NEW = { of: 'create', otherwise: "the broker's default" };

const FLAGS = {
  internal: toggle('includes internal topics', { of: 'list' }),
  partitions: single('N', 'partitions of each topic; `orders:3` sets those of one topic', {
    ...FOR_NEW,
    parse: wholeNumber(1, MAX_PARTITIONS),
  }),
  replicas: single('N', 'replicas of each partition', { ...FOR_NEW, parse: wholeNumber(1, MAX_REPLICAS) }),
  config: repeated('NAME=VALUE', 'config of each topic', { ...FOR_NEW, parse: configOf }),
  'if-not-exists': toggle('ignores topics that exist', { of: 'create' }),
  'if-exists': toggle('ignores topics that do not exist', { of: 'delete' }),
};

/** These flags name a part of a topic. If `delete` ignored them, it would delete more than the user named. */
const OF_PARTS: readonly (keyof typeof FLAGS)[] = ['partitions', 'replicas', 'config'];

export const TOPIC = clientCommand({
  choices: [['list', 'create', 'describe', 'delete']],
  usage: '[NAME...]',
  about: 'manages topics of any Kafka cluster',
  flags: FLAGS,
  refuses: (subcommand, flag) => subcommand === 'delete' && OF_PARTS.includes(flag),
  mayBePartial: true,
  action(values, [subcommand, ...names]) {
    if (subcommand === 'list' && names.length === 0) return (session) => list(session, values.internal);
    if (names.length === 0) throw new Error(`Which topic? Write blumfeld topic ${subcommand} NAME`);
    if (subcommand === 'create') return create(values, names);
    if (subcommand === 'delete') return (session) => remove(session, names, values['if-exists']);
    if (subcommand === 'describe') return (session) => describe(session, names);
    throw new Error('blumfeld topic list takes no names');
  },
});

async function list({ client, out, isJson }: Session, withInternal: boolean): Promise<void> {
  const rows = (await topicsOf(client))
    .filter(({ isInternal }) => withInternal || !isInternal)
    .map(({ name, partitions }) => ({
      topic: name,
      partitions: partitions.length,
      replicas: Math.max(0, ...partitions.map(({ replicaNodes }) => replicaNodes.length)),
    }));
  if (isJson) for (const row of rows) await out.json(row);
  else
    await out.table(
      ['TOPIC', 'PARTITIONS', 'REPLICAS'],
      rows.map(({ topic, partitions, replicas }) => [topic, partitions, replicas]),
    );
}

function create(values: Values<typeof FLAGS>, names: readonly string[]): Action {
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
  return async ({ client, out, isJson }) => {
    for (const { name, errorCode, errorMessage, ...made } of await createTopics(topics, client)) {
      const exists = errorCode === ErrorCode.TOPIC_ALREADY_EXISTS;
      if (!(exists && values['if-not-exists'])) refuse(`topic ${name}`, 'was not created', errorCode, errorMessage);
      const shown = exists ? {} : { partitions: made.numPartitions, replicas: made.replicationFactor };
      if (isJson) await out.json({ topic: name, created: !exists, ...shown });
      else await out.line(exists ? `Topic ${name} exists` : `Created topic ${name}`);
    }
  };
}

/** Parses `name=value`. The value may be a secret, so an error shows only the name. */
export function configOf(text: string): [string, string] {
  const at = text.indexOf('=');
  if (at < 1) throw new Error(`${at < 0 ? text : 'A config'} has no value or no name; write NAME=VALUE`);
  return [text.slice(0, at).trim(), text.slice(at + 1)];
}

async function remove({ client, out, isJson }: Session, names: readonly string[], ifExists: boolean): Promise<void> {
  for (const { name, errorCode, errorMessage } of await deleteTopics(names, client)) {
    const isMissing = errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    if (!(isMissing && ifExists)) refuse(`topic ${name}`, 'was not deleted', errorCode, errorMessage);
    if (isJson) await out.json({ topic: name, deleted: !isMissing });
    else await out.line(isMissing ? `Topic ${name} does not exist` : `Deleted topic ${name}`);
  }
}

async function describe(session: Session, names: readonly string[]): Promise<void> {
  const { client, out, isJson } = session;
  for (const topic of await topicsOf(client, names)) {
    const configs = await ownConfigs(session, topic.name);
    const rows = await partitionRows(session, topic);
    const lost = await findLostReplicas(topic, client);
    if (lost !== undefined) warn(`${topic.name} has partitions without a leader. ${lost.reason}. ${lost.remedy}`);
    if (isJson) {
      await out.json({ topic: topic.name, topicId: topic.topicId, internal: topic.isInternal, configs, partitions: rows });
      continue;
    }
    const set = Object.entries(configs).map(([name, value]) => ` ${name}=${value}`);
    await out.line(`${topic.name}${set.join('')}`);
    await out.table(
      ['PARTITION', 'LEADER', 'REPLICAS', 'IN-SYNC', 'START', 'END'],
      rows.map((row) => [row.partition, row.leader, row.replicas.join(','), row.inSync.join(','), row.start, row.end]),
    );
  }
}

async function partitionRows({ client }: Session, { name: topic, partitions }: Topic) {
  const all = partitions.map(({ partitionIndex: partition }) => ({ topic, partition }));
  const [starts, ends] = await Promise.all([
    offsetsAt(client, all, EARLIEST_TIMESTAMP),
    offsetsAt(client, all, LATEST_TIMESTAMP),
  ]);
  return partitions.map(({ partitionIndex: partition, leaderId, replicaNodes, isrNodes }) => ({
    partition,
    leader: leaderId < 0 ? null : leaderId,
    replicas: replicaNodes,
    inSync: isrNodes,
    start: starts.get(placeOf({ topic, partition })) ?? null,
    end: ends.get(placeOf({ topic, partition })) ?? null,
  }));
}

/** Configs that were set for the topic itself. */
async function ownConfigs({ client }: Session, name: string): Promise<Record<string, string | null>> {
  const { configs } = await describeConfigs({ type: ConfigResourceType.TOPIC, name }, client);
  const own = configs.filter(({ configSource }) => configSource === ConfigSource.DYNAMIC_TOPIC_CONFIG);
  return Object.fromEntries(own.map((config) => [config.name, config.value]));
}
