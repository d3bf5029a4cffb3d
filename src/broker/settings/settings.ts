/**
 * The broker's static configs. Types, defaults, valid values and messages come from
 * `protocol/configs.json`.
 */
import { ConfigValues, type ImitatedBrokers } from '../../config/reader.ts';
import { withLegacyMinSegmentBytes } from '../../config/small-segments.ts';
import { BROKER_CONFIGS_BY_NAME } from '../../config/sources.ts';
import { type ConfigValue, parseConfigValue } from '../../config/value.ts';
import { BROKER_CONFIGS, type ConfigFact } from '../../wire/generated/configs.ts';
import { findClosestName } from '../../basics/nearest-name.ts';
import {
  findAnyAudienceWarnings,
  findScramUserWarnings,
  findUnadvertisedListenerWarnings,
  findUnprefixedValidatorWarnings,
  findUnsignedTokenWarnings,
} from './admission-warnings.ts';
import { type CustomClass, findAdmittingClass } from './custom-classes.ts';
import { findEmptyVariableWarnings } from './empty-variables.ts';
import {
  isReleaseBefore,
  translateLegacyValue,
  explainRemovedConfig,
  withLegacyTimestampLimitApplied,
} from './older-releases.ts';
import { SettingsError } from '../../config/settings-error.ts';
import {
  SettingsWarnings,
  redactSettingValue,
  findIneffectiveSecuritySettings,
  describeNoEffect,
  describeReplacedValue,
} from './settings-warnings.ts';

/**
 * Blumfeld's own defaults for development: one replica and no rebalance delay. `--kafka-defaults`
 * disables them. They apply only to configs that no source sets. They count as explicitly set, so
 * DescribeConfigs shows them as static broker configs.
 */
export const DEVELOPMENT_DEFAULTS: ReadonlyMap<string, string> = new Map(
  BROKER_CONFIGS.flatMap(({ name, development: developmentDefault }) =>
    developmentDefault === undefined ? [] : [[name, developmentDefault] as const],
  ),
);

/** Matches the settings for the replicas of an internal topic, and captures their common prefix. */
const REPLICA_SETTING_PATTERN = /^(.+\.)(?:replication\.factor|min\.isr)$/;
const TYPICAL_REPLICATION_FACTOR = 3;

/**
 * Required configs for which Kafka has no default. They count as explicitly set, since Kafka
 * requires them in the properties.
 */
const STANDALONE_DEFAULTS: ReadonlyMap<string, string> = new Map([
  ['controller.listener.names', 'CONTROLLER'],
  ['process.roles', 'broker,controller'],
]);

const STANDALONE_NODE_ID = '1';

/**
 * Overrides a config for one listener (KIP-103). For SASL configs, the mechanism comes before the
 * config name.
 */
const LISTENER_PREFIX_PATTERN =
  /^listener\.name\.[^.]+\.(?:(?:gssapi|plain|scram-sha-\d+|oauthbearer|aws_msk_iam)\.)?(.+)$/;

export const withoutListenerPrefix = (name: string): string =>
  name.startsWith('listener.name.') ? (LISTENER_PREFIX_PATTERN.exec(name)?.[1] ?? name) : name;

/** Only these configs can differ between listeners in this broker. */
const PER_LISTENER_SETTING_PATTERN =
  /^(?:ssl|sasl)\.|^(?:connections\.max\.reauth\.ms|max\.connections|max\.connection\.creation\.rate)$/;

/** Properties of the authorizer and of config providers, which are not broker configs. */
const PLUGIN_SETTING_PATTERN =
  /^(?:super\.users|allow\.everyone\.if\.no\.acl\.found|config\.providers\..+)$/;

export const isKnownSetting = (name: string): boolean =>
  BROKER_CONFIGS_BY_NAME.has(withoutListenerPrefix(name)) || PLUGIN_SETTING_PATTERN.test(name);

/**
 * Configs that cause no warning, even if they count as not implemented: they select parts of Java's
 * TLS, or authenticate this node to others.
 */
const SILENTLY_IGNORED_PATTERN =
  /^(?:security\.providers|ssl\.(?:endpoint\.identification\.algorithm|keymanager\.algorithm|protocol|provider|secure\.random\.implementation|trustmanager\.algorithm)|sasl\.(?:client|login|mechanism)\..*)$/;

/** System properties of Apache Kafka's JVM. A properties file may contain them as well. */
const JVM_PROPERTY_PREFIX = 'org.apache.kafka.';

/** A source of settings, such as a file or the environment. */
export interface SettingsSource {
  /** The name of the source in messages, such as `server.properties` or `--override`. */
  readonly origin: string;
  readonly values: ReadonlyMap<string, string>;
  /**
   * True for files and environment variables, which may have been written for an older Kafka
   * release. In these sources, unknown names and values that only older releases accept cause
   * warnings, as in Apache Kafka. In Blumfeld's options and flags, they are errors.
   */
  readonly isFound?: boolean;
  /**
   * The names as the user wrote them, if they differ from the config names. For example, the names
   * of environment variables.
   */
  readonly written?: ReadonlyMap<string, string>;
  /** If true, `log.dirs` is a single path, even if it contains commas. */
  readonly isOnePath?: boolean;
  /** `-D` options of Java, such as org.apache.kafka.sasl.oauthbearer.allowed.urls. */
  readonly systemProperties?: ReadonlyMap<string, string>;
  readonly warnings?: readonly string[];
  /**
   * @internal The settings are meant for a real Kafka, so those that Blumfeld does not implement
   * cause no warning.
   */
  readonly isForOtherKafka?: boolean;
  /**
   * @internal The user has not written these settings, so those without effect cause no warning.
   */
  readonly isImplied?: boolean;
}

export class Settings extends ConfigValues {
  /** The warnings about the settings, such as those that have no effect or weaken security. */
  readonly warnings: readonly string[];
  readonly developmentDefaults: ReadonlyMap<string, string>;
  readonly systemProperties: ReadonlyMap<string, string>;
  readonly isBeforeKafka4: boolean;
  /** Whether the imitated release accepts smaller log segments than Kafka 4.1 does. */
  readonly allowsSmallSegments: boolean;
  /**
   * @internal The broker count and replication factors of the real cluster that this broker
   * imitates from a profile.
   */
  imitatedBrokers: ImitatedBrokers | undefined;
  /** @internal Why a broker that is configured for ZooKeeper forms no cluster with others. */
  readonly whyAlone: string | undefined;
  /** @internal A class that would decide who gets in. A node must not start without it. */
  readonly admittingClass: CustomClass | undefined;
  readonly #imitatedRelease: string | undefined;
  readonly #explicitSettings: ReadonlyMap<string, string>;
  readonly #values = new Map<string, ConfigValue>();

  /**
   * Later sources override earlier ones. Throws SettingsError, whose message names the setting and
   * its source.
   */
  constructor(
    sources: readonly SettingsSource[],
    options: { readonly kafkaDefaults?: boolean; readonly like?: string | undefined } = {},
  ) {
    super();
    this.#imitatedRelease = options.like;
    this.isBeforeKafka4 = isReleaseBefore(options.like, 4, 0);
    this.allowsSmallSegments = isReleaseBefore(options.like, 4, 1);

    const explicitSettings = new Map<string, string>();
    const warningCollector = new SettingsWarnings();
    /**
     * The origin of each value that comes from a file or the environment. Such a value may be valid
     * only in an older release.
     */
    const lenientOriginByName = new Map<string, string>();
    const systemProperties = new Map(
      sources.flatMap((source) => [...(source.systemProperties ?? [])]),
    );

    for (const source of sources) {
      const values = this.isBeforeKafka4
        ? withLegacyTimestampLimitApplied(source.values)
        : source.values;
      applySource(
        { ...source, values },
        { explicitSettings, lenientOriginByName, warningCollector, systemProperties },
      );
    }
    this.systemProperties = systemProperties;

    // What admits clients is looked at first, because `applyLegacyValue` below removes custom
    // classes from the settings.
    this.admittingClass = findAdmittingClass(explicitSettings);
    const admissionWarnings = [
      ...findScramUserWarnings(explicitSettings),
      ...findUnadvertisedListenerWarnings(explicitSettings),
      ...findUnprefixedValidatorWarnings(explicitSettings),
      ...findUnsignedTokenWarnings(explicitSettings),
      ...(this.imitatesReleaseBefore(4, 4) ? findAnyAudienceWarnings(explicitSettings) : []),
    ];
    for (const warning of admissionWarnings) warningCollector.add(warning);

    for (const [name, origin] of lenientOriginByName) {
      applyLegacyValue(this.#getDefinition(name), origin, explicitSettings, warningCollector);
    }

    const developmentEntries =
      options.kafkaDefaults === true ? [] : selectDevelopmentDefaults(explicitSettings);
    this.developmentDefaults = new Map(developmentEntries);

    const nodeId =
      explicitSettings.get('node.id') ?? explicitSettings.get('broker.id') ?? STANDALONE_NODE_ID;
    const defaultEntries = [
      ...developmentEntries,
      ...STANDALONE_DEFAULTS,
      ['node.id', nodeId] as const,
      ['broker.id', nodeId] as const,
    ];
    for (const [name, value] of defaultEntries) {
      if (!explicitSettings.has(name)) explicitSettings.set(name, value);
    }
    this.#explicitSettings = explicitSettings;

    this.whyAlone = explainStandaloneMode(sources, explicitSettings);
    const warnings = [
      ...findEmptyVariableWarnings(sources),
      ...findIneffectiveSecuritySettings(explicitSettings),
      ...warningCollector.toMessages(BROKER_CONFIGS_BY_NAME, (originalName) =>
        resolveSettingName(originalName, sources),
      ),
    ];
    this.warnings = [...new Set(warnings)];

    const logDirsSource = sources.findLast(({ values }) => values.has('log.dirs'));
    for (const [name, text] of explicitSettings) {
      const definition = this.#getDefinition(name);
      if (definition === undefined) continue;

      const isSinglePath = name === 'log.dirs' && logDirsSource?.isOnePath === true;
      this.#values.set(name, isSinglePath ? [text] : parseOrThrow(definition, text, name));
    }
  }

  /** @internal */
  imitatesReleaseBefore(major: number, minor: number): boolean {
    return isReleaseBefore(this.#imitatedRelease, major, minor);
  }

  #getDefinition(name: string): ConfigFact | undefined {
    const definition = BROKER_CONFIGS_BY_NAME.get(name);
    return definition !== undefined && this.isBeforeKafka4
      ? withLegacyMinSegmentBytes(definition)
      : definition;
  }

  explicit(): ReadonlyMap<string, string> {
    return this.#explicitSettings;
  }

  protected override valueOf(name: string): ConfigValue {
    const cachedValue = this.#values.get(name);
    if (cachedValue !== undefined) return cachedValue;

    const definition = BROKER_CONFIGS_BY_NAME.get(name);
    if (definition === undefined) throw new Error(`${name} is not a broker config`);

    const text = definition.default;
    const value = text === undefined || text === null ? null : parseOrThrow(definition, text, name);
    this.#values.set(name, value);
    return value;
  }
}

function selectDevelopmentDefaults(
  explicitSettings: ReadonlyMap<string, string>,
): readonly (readonly [string, string])[] {
  const explicitBaseNames = new Set([...explicitSettings.keys()].map(stripMinMax));

  const isReplicated = (name: string): boolean => {
    const prefix = REPLICA_SETTING_PATTERN.exec(name)?.[1];
    return (
      prefix !== undefined &&
      isInCombinedCluster(explicitSettings) &&
      !explicitSettings.has(`${prefix}replication.factor`)
    );
  };

  return [...DEVELOPMENT_DEFAULTS].filter(
    ([name]) => !explicitBaseNames.has(stripMinMax(name)) && !isReplicated(name),
  );
}

/**
 * The number of controllers that the settings of a combined node name. Undefined for a node with
 * one role.
 */
function countControllersOfCombinedNode(
  explicitSettings: ReadonlyMap<string, string>,
): number | undefined {
  const countListItems = (name: string): number =>
    (explicitSettings.get(name) ?? STANDALONE_DEFAULTS.get(name))?.match(/[^\s,]+/g)?.length ?? 0;

  if (countListItems('process.roles') < 2) return undefined;
  return Math.max(
    countListItems('controller.quorum.voters'),
    countListItems('controller.quorum.bootstrap.servers'),
  );
}

/**
 * Whether this is one of at least three combined nodes. Such a cluster is meant to keep its groups
 * and transactions when a broker fails, so its internal topics keep Kafka's replication defaults.
 */
const isInCombinedCluster = (explicitSettings: ReadonlyMap<string, string>): boolean =>
  (countControllersOfCombinedNode(explicitSettings) ?? 0) >= TYPICAL_REPLICATION_FACTOR;

function explainStandaloneMode(
  sources: readonly SettingsSource[],
  explicitSettings: ReadonlyMap<string, string>,
): string | undefined {
  const source = sources.findLast(({ values }) => values.has('zookeeper.connect'));
  if (source === undefined || countControllersOfCombinedNode(explicitSettings) !== 0) {
    return undefined;
  }

  const name = source.written?.get('zookeeper.connect') ?? 'zookeeper.connect';
  return `This broker stays alone: Blumfeld uses no ZooKeeper, so brokers with the same ${name} are separate clusters`;
}

/**
 * Returns the part of the name that a setting shares with its minimum and maximum. If a file sets
 * one of the three, the other two get Apache Kafka's defaults, since a development default could
 * make a valid file fail.
 */
function stripMinMax(name: string): string {
  return name.replace(/^(group\.\w+\.)(?:min|max)\./, '$1');
}

function resolveSettingName(originalName: string, sources: readonly SettingsSource[]): string {
  const namePairs = sources.flatMap(({ written: originalNames }) => [...(originalNames ?? [])]);
  return namePairs.find(([, candidate]) => candidate === originalName)?.[0] ?? originalName;
}

function parseOrThrow(definition: ConfigFact, text: string, name: string): ConfigValue {
  const parsed = parseConfigValue(definition, text);
  if (parsed.ok) return parsed.value;

  const message = parsed.message.replaceAll(
    `configuration ${definition.name}:`,
    `configuration ${name}:`,
  );
  const isSecret = redactSettingValue(definition, text) !== text;
  throw new SettingsError(isSecret ? `Invalid value [hidden] for configuration ${name}` : message);
}

interface SettingsAccumulator {
  readonly explicitSettings: Map<string, string>;
  readonly lenientOriginByName: Map<string, string>;
  readonly warningCollector: SettingsWarnings;
  readonly systemProperties: Map<string, string>;
}

function applySource(
  source: SettingsSource,
  {
    explicitSettings,
    lenientOriginByName,
    warningCollector,
    systemProperties,
  }: SettingsAccumulator,
): void {
  const { origin, values, isFound: isLenient = false, written: originalNames } = source;
  for (const warning of source.warnings ?? []) warningCollector.add(warning);

  for (const [name, text] of values) {
    const unprefixedName = withoutListenerPrefix(name);
    const definition = BROKER_CONFIGS_BY_NAME.get(unprefixedName);
    if (definition === undefined && PLUGIN_SETTING_PATTERN.test(name)) {
      explicitSettings.set(name, text);
      continue;
    }

    if (name.startsWith(JVM_PROPERTY_PREFIX)) {
      systemProperties.set(name, text);
      continue;
    }

    if (definition === undefined || (definition.dynamicOnly === true && isLenient)) {
      handleUnknownSetting(name, originalNames?.get(name) ?? name, source, warningCollector);
      continue;
    }
    if (definition.dynamicOnly === true) {
      throw new SettingsError(
        `${name} (${origin}) cannot be set at start; set it with an admin client while the broker runs`,
      );
    }
    // A custom token handler is not rejected here: the listener refuses it later, with advice. An
    // error here would lead users to remove the setting, and the listener would then admit unsigned
    // tokens.
    const isTokenHandler = name.endsWith('.oauthbearer.sasl.server.callback.handler.class');
    if (unprefixedName !== name && !isLenient && !isTokenHandler) {
      parseOrThrow(definition, text, name);
    }

    const isUnimplemented =
      definition.effectIndex === undefined ||
      (unprefixedName !== name && !PER_LISTENER_SETTING_PATTERN.test(unprefixedName));
    const shouldWarn =
      isUnimplemented &&
      !SILENTLY_IGNORED_PATTERN.test(unprefixedName) &&
      source.isForOtherKafka !== true &&
      source.isImplied !== true;
    if (shouldWarn) {
      warningCollector.addForSetting(
        `${name}=${redactSettingValue(definition, text)}`,
        origin,
        describeNoEffect(' yet'),
      );
    }

    explicitSettings.set(name, text);
    if (isLenient) lenientOriginByName.set(name, origin);
    else lenientOriginByName.delete(name);
  }
}

function handleUnknownSetting(
  name: string,
  originalName: string,
  { origin, isFound: isLenient }: SettingsSource,
  warningCollector: SettingsWarnings,
): void {
  const replacement = explainRemovedConfig(name);
  if (replacement !== undefined) {
    return warningCollector.addForSetting(name, origin, describeNoEffect(`: ${replacement}`));
  }
  if (isLenient === true) return warningCollector.addUnknownSetting(originalName);

  const suggestion = findClosestName(name, BROKER_CONFIGS_BY_NAME.keys());
  const hint =
    suggestion === undefined
      ? 'see the broker configs of Apache Kafka'
      : `did you mean ${suggestion}?`;
  throw new SettingsError(`Unknown setting ${name} (${origin}); ${hint}`);
}

function applyLegacyValue(
  definition: ConfigFact | undefined,
  origin: string,
  explicitSettings: Map<string, string>,
  warningCollector: SettingsWarnings,
): void {
  if (definition === undefined) return;

  const { name } = definition;
  const text = explicitSettings.get(name) ?? '';
  const translation = translateLegacyValue(definition, text);
  if (translation === undefined) return;

  if (translation.text === undefined) explicitSettings.delete(name);
  else explicitSettings.set(name, translation.text);

  const problem =
    translation.text === undefined
      ? describeNoEffect(`: ${translation.reason}`)
      : describeReplacedValue(redactSettingValue(definition, translation.text), translation.reason);
  warningCollector.addForSetting(
    `${name}=${redactSettingValue(definition, text)}`,
    origin,
    problem,
  );
}
