/**
 * Lists the effective configs of topics, brokers, groups, client metrics and loggers with their
 * sources, and changes them.
 */
import { htmlToText } from '../basics/html-text.ts';
import { BROKER_CONFIGS_BY_NAME } from '../config/sources.ts';
import { TOPIC_CONFIGS_BY_NAME } from '../config/topic-configs.ts';
import { findEnumName } from '../wire/acl.ts';
import { ConfigResourceType, ConfigSource, ConfigType } from '../wire/config-resource.ts';
import {
  CLIENT_METRICS_CONFIGS,
  type ConfigFact,
  GROUP_CONFIGS,
} from '../wire/generated/configs.ts';
import { alterConfigs, describeConfigs } from './configs.ts';
import type { Kafka } from '../client/kafka.ts';
import { throwOnErrorCode } from '../client/protocol-errors.ts';

export const SETTINGS_KINDS = ['topics', 'brokers', 'groups', 'client-metrics', 'loggers'] as const;
export type SettingsKind = (typeof SETTINGS_KINDS)[number];

interface ConfigResourceKind {
  readonly type: number;
  /** Kafka's definition of each config, by its name. */
  readonly definitions: ReadonlyMap<string, ConfigFact>;
}

const indexByName = (definitions: readonly ConfigFact[]): ReadonlyMap<string, ConfigFact> =>
  new Map(definitions.map((definition) => [definition.name, definition]));

const RESOURCE_KINDS: Readonly<Record<SettingsKind, ConfigResourceKind>> = {
  topics: { type: ConfigResourceType.TOPIC, definitions: TOPIC_CONFIGS_BY_NAME },
  brokers: { type: ConfigResourceType.BROKER, definitions: BROKER_CONFIGS_BY_NAME },
  groups: { type: ConfigResourceType.GROUP, definitions: indexByName(GROUP_CONFIGS) },
  'client-metrics': {
    type: ConfigResourceType.CLIENT_METRICS,
    definitions: indexByName(CLIENT_METRICS_CONFIGS),
  },
  loggers: { type: ConfigResourceType.BROKER_LOGGER, definitions: new Map() },
};

export async function listSettings(kind: SettingsKind, name: string, kafka: Kafka) {
  const { type, definitions } = RESOURCE_KINDS[kind];
  const { errorCode, errorMessage, configs } = await describeConfigs({ type, name }, kafka);
  throwOnErrorCode(
    `the settings of ${formatResourceName(kind, name)}`,
    'cannot be read',
    errorCode,
    errorMessage,
  );

  const sortedConfigs = configs.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  return sortedConfigs.map((config) => {
    const definition = definitions.get(config.name);
    return {
      name: config.name,
      value: config.isSensitive ? null : config.value,
      source: findEnumName(ConfigSource, config.configSource),
      isReadOnly: config.readOnly,
      isSensitive: config.isSensitive,
      type: findEnumName(ConfigType, config.configType),
      defaultValue: config.isSensitive ? null : (definition?.default ?? null),
      validValues: definition?.valid,
      documentation: htmlToText(config.documentation ?? ''),
      synonyms: config.synonyms.map((synonym) => ({
        name: synonym.name,
        value: config.isSensitive ? null : synonym.value,
        source: findEnumName(ConfigSource, synonym.source),
      })),
    };
  });
}

export interface SettingsChange {
  readonly set?: Readonly<Record<string, string>> | undefined;
  /** Configs to return to their defaults. */
  readonly remove?: readonly string[] | undefined;
  readonly validateOnly?: boolean | undefined;
}

export async function changeSettings(
  kind: SettingsKind,
  name: string,
  { set = {}, remove = [], validateOnly = false }: SettingsChange,
  kafka: Kafka,
): Promise<void> {
  const changes = { added: Object.entries(set), deleted: remove };
  const { errorCode, errorMessage } = await alterConfigs(
    { type: RESOURCE_KINDS[kind].type, name },
    changes,
    kafka,
    validateOnly,
  );

  throwOnErrorCode(
    `the settings of ${formatResourceName(kind, name)}`,
    'were not changed',
    errorCode,
    errorMessage,
  );
}

function formatResourceName(kind: SettingsKind, name: string): string {
  if (kind === 'brokers' && name === '') return 'all brokers';

  const labelByKind = {
    topics: 'topic',
    brokers: 'broker',
    groups: 'group',
    'client-metrics': 'subscription',
    loggers: 'the loggers of broker',
  };
  return `${labelByKind[kind]} ${name}`;
}
