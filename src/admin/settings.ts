/** Lists the effective configs of topics, brokers, groups, client metrics and loggers with their sources, and changes them. */
import { textOfHtml } from '../basics/html-text.ts';
import { BROKER_CONFIG_FACTS } from '../config/sources.ts';
import { TOPIC_CONFIG_FACTS } from '../config/topic-configs.ts';
import { findEnumName } from '../wire/acl.ts';
import { ConfigResourceType, ConfigSource, ConfigType } from '../wire/config-resource.ts';
import { CLIENT_METRICS_CONFIGS, type ConfigFact, GROUP_CONFIGS } from '../wire/generated/configs.ts';
import { alterConfigs, describedConfigs } from './configs.ts';
import type { Kafka } from '../client/kafka.ts';
import { refuse } from '../client/refused.ts';

export const SETTINGS_KINDS = ['topics', 'brokers', 'groups', 'client-metrics', 'loggers'] as const;
export type SettingsKind = (typeof SETTINGS_KINDS)[number];

interface Kind {
  readonly type: number;
  readonly facts: ReadonlyMap<string, ConfigFact>;
}

const byName = (facts: readonly ConfigFact[]): ReadonlyMap<string, ConfigFact> => new Map(facts.map((fact) => [fact.name, fact]));

const KINDS: Readonly<Record<SettingsKind, Kind>> = {
  topics: { type: ConfigResourceType.TOPIC, facts: TOPIC_CONFIG_FACTS },
  brokers: { type: ConfigResourceType.BROKER, facts: BROKER_CONFIG_FACTS },
  groups: { type: ConfigResourceType.GROUP, facts: byName(GROUP_CONFIGS) },
  'client-metrics': { type: ConfigResourceType.CLIENT_METRICS, facts: byName(CLIENT_METRICS_CONFIGS) },
  loggers: { type: ConfigResourceType.BROKER_LOGGER, facts: new Map() },
};

export async function settingsOf(kind: SettingsKind, name: string, kafka: Kafka) {
  const { type, facts } = KINDS[kind];
  const { errorCode, errorMessage, configs } = await describedConfigs({ type, name }, kafka);
  refuse(`the settings of ${shownName(kind, name)}`, 'cannot be read', errorCode, errorMessage);
  const sorted = configs.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  return sorted.map((config) => {
    const fact = facts.get(config.name);
    return {
      name: config.name,
      value: config.isSensitive ? null : config.value,
      source: findEnumName(ConfigSource, config.configSource),
      isReadOnly: config.readOnly,
      isSensitive: config.isSensitive,
      type: findEnumName(ConfigType, config.configType),
      defaultValue: config.isSensitive ? null : (fact?.default ?? null),
      validValues: fact?.valid,
      documentation: textOfHtml(config.documentation ?? ''),
      synonyms: config.synonyms.map((one) => ({
        name: one.name,
        value: config.isSensitive ? null : one.value,
        source: findEnumName(ConfigSource, one.source),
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
  const { errorCode, errorMessage } = await alterConfigs({ type: KINDS[kind].type, name }, changes, kafka, validateOnly);
  refuse(`the settings of ${shownName(kind, name)}`, 'were not changed', errorCode, errorMessage);
}

function shownName(kind: SettingsKind, name: string): string {
  if (kind === 'brokers' && name === '') return 'all brokers';
  const of = {
    topics: 'topic',
    brokers: 'broker',
    groups: 'group',
    'client-metrics': 'subscription',
    loggers: 'the loggers of broker',
  };
  return `${of[kind]} ${name}`;
}
