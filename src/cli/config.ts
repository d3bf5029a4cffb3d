/** `blumfeld config`: shows and changes configs of topics, brokers and groups in any Kafka cluster. */
import { alterConfigs, type ConfigChanges, describeConfigs } from '../admin/configs.ts';
import type { Kafka } from '../client/kafka.ts';
import { refuse } from '../client/refused.ts';
import { ConfigResourceType, ConfigSource } from '../wire/config-resource.ts';
import { clientCommand, type Session } from './client/command.ts';
import { toggle } from './flags.ts';
import { configOf } from './topic.ts';

const TYPES: Readonly<Record<string, number>> = {
  topic: ConfigResourceType.TOPIC,
  broker: ConfigResourceType.BROKER,
  group: ConfigResourceType.GROUP,
};

const SOURCES = new Map<number, string>([
  [ConfigSource.DYNAMIC_TOPIC_CONFIG, 'topic'],
  [ConfigSource.DYNAMIC_BROKER_CONFIG, 'broker'],
  [ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG, 'all brokers'],
  [ConfigSource.STATIC_BROKER_CONFIG, 'properties'],
  [ConfigSource.DEFAULT_CONFIG, 'default'],
  [ConfigSource.GROUP_CONFIG, 'group'],
]);

export const CONFIG = clientCommand({
  choices: [['describe', 'set', 'unset'], Object.keys(TYPES)],
  usage: 'NAME [CONFIG[=VALUE]...]',
  about: 'manages configs of any Kafka cluster; `broker all`: the defaults of all brokers',
  flags: { all: toggle('includes configs with default values', { of: 'describe' }) },
  action(values, [subcommand, type = '', name, ...rest]) {
    const resourceType = Object.hasOwn(TYPES, type) ? TYPES[type] : undefined;
    if (resourceType === undefined || name === undefined)
      throw new Error(`Whose configs? Write blumfeld config ${subcommand} topic|broker|group NAME`);
    const resource: Resource = { type, resourceType, name: type === 'broker' && name === 'all' ? '' : name };
    if (subcommand === 'describe') return (session) => describe(session, resource, rest, values.all);
    if (rest.length === 0)
      throw new Error(
        `Which configs? Write blumfeld config ${subcommand} ${type} ${name} ${subcommand === 'set' ? 'NAME=VALUE' : 'NAME'}`,
      );
    const changes = subcommand === 'set' ? { added: rest.map(configOf) } : { deleted: rest };
    return ({ client }) => alter(client, resource, changes);
  },
});

interface Resource {
  readonly type: string;
  readonly resourceType: number;
  /** An empty name means the defaults of all brokers. */
  readonly name: string;
}

const titleOf = ({ type, name }: Resource): string =>
  name === '' ? 'All brokers' : `${type[0]?.toUpperCase()}${type.slice(1)} ${name}`;

async function describe(
  { client, out, isJson }: Session,
  resource: Resource,
  names: readonly string[],
  isAll: boolean,
): Promise<void> {
  const owner = { type: resource.resourceType, name: resource.name };
  const found = await describeConfigs(owner, client, names.length > 0 ? names : null);
  refuse(titleOf(resource), 'was not described', found.errorCode, found.errorMessage);
  const rows = found.configs
    .filter(({ configSource }) => isAll || names.length > 0 || configSource !== ConfigSource.DEFAULT_CONFIG)
    .map(({ name: config, value, configSource, isSensitive }) => ({
      config,
      value: isSensitive ? null : value,
      from: SOURCES.get(configSource) ?? String(configSource),
      ...(isSensitive ? { sensitive: true } : {}),
    }))
    .toSorted((a, b) => (a.config < b.config ? -1 : 1));
  if (isJson) for (const row of rows) await out.json(row);
  else
    await out.table(
      ['CONFIG', 'VALUE', 'FROM'],
      rows.map(({ config, value, from, sensitive }) => [config, sensitive === true ? '(secret)' : value, from]),
    );
}

async function alter(kafka: Kafka, resource: Resource, changes: ConfigChanges): Promise<void> {
  const owner = { type: resource.resourceType, name: resource.name };
  const { errorCode, errorMessage } = await alterConfigs(owner, changes, kafka);
  refuse(titleOf(resource), 'was not changed', errorCode, errorMessage);
}
