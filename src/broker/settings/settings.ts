/** The broker's static configs. Types, defaults, valid values and messages come from `protocol/configs.json`. */
import { ConfigValues, type ImitatedBrokers } from '../../config/reader.ts';
import { withFormerLimit } from '../../config/small-segments.ts';
import { BROKER_CONFIG_FACTS } from '../../config/sources.ts';
import { type ConfigValue, parseConfig } from '../../config/value.ts';
import { BROKER_CONFIGS, type ConfigFact } from '../../wire/generated/configs.ts';
import { findClosestName } from '../../basics/nearest-name.ts';
import { isBefore, olderValue, replacementOf, withTimestampLimits } from './older-releases.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { SettingsRemarks, shownValue, withoutEffect } from './settings-remarks.ts';

/**
 * Blumfeld's own defaults for development: one replica and no rebalance delay. `--like-production` disables them. They apply only
 * to configs that no source sets. They count as explicitly set, so DescribeConfigs shows them as static broker configs.
 */
export const DEVELOPMENT_DEFAULTS: ReadonlyMap<string, string> = new Map(
  BROKER_CONFIGS.flatMap(({ name, development }) => (development === undefined ? [] : [[name, development] as const])),
);

/** Matches the settings for the replicas of an internal topic, and captures their common prefix. */
const OF_REPLICAS = /^(.+\.)(?:replication\.factor|min\.isr)$/;
const USUAL_REPLICAS = 3;

/** Required configs for which Kafka has no default. They count as explicitly set, since Kafka requires them in the properties. */
const STANDALONE: ReadonlyMap<string, string> = new Map([
  ['controller.listener.names', 'CONTROLLER'],
  ['process.roles', 'broker,controller'],
]);
const STANDALONE_ID = '1';

/** Overrides a config for one listener (KIP-103). For SASL configs, the mechanism comes before the config name. */
const LISTENER_PREFIX = /^listener\.name\.[^.]+\.(?:(?:gssapi|plain|scram-sha-\d+|oauthbearer|aws_msk_iam)\.)?(.+)$/;
/** Only these configs can differ between listeners in this broker. */
const OF_LISTENERS = /^(?:ssl|sasl)\.|^connections\.max\.reauth\.ms$/;

/** Properties of the authorizer and of config providers, which are not broker configs. */
const OF_PLUG_INS = /^(?:super\.users|allow\.everyone\.if\.no\.acl\.found|config\.providers\..+)$/;
/** Configs without effect or warning: they select parts of Java's TLS, or authenticate this node to others. */
const UNNEEDED =
  /^(?:security\.providers|ssl\.(?:endpoint\.identification\.algorithm|keymanager\.algorithm|protocol|provider|secure\.random\.implementation|trustmanager\.algorithm)|sasl\.(?:client|login|mechanism)\..*)$/;
/** System properties of Apache Kafka's JVM. A properties file may contain them as well. */
const OF_JVM = /^org\.apache\.kafka\./;

/** A source of settings, such as a file or the environment. */
export interface SettingsSource {
  /** The name of the source in messages, such as `server.properties` or `--override`. */
  readonly origin: string;
  readonly values: ReadonlyMap<string, string>;
  /**
   * True for files and environment variables, which may be older than this release. In these sources, unknown names and values
   * that only older releases accept cause warnings, as in Apache Kafka. In options and flags, which are written for this release,
   * they are errors.
   */
  readonly isFound?: boolean;
  /** The names as the user wrote them, if they differ from the config names. For example, the names of environment variables. */
  readonly written?: ReadonlyMap<string, string>;
  /** If true, `log.dirs` is a single path, even if it contains commas. */
  readonly isOnePath?: boolean;
  /** `-D` options of Java, such as org.apache.kafka.sasl.oauthbearer.allowed.urls. */
  readonly systemProperties?: ReadonlyMap<string, string>;
  readonly warnings?: readonly string[];
  /** @internal Settings that only Blumfeld lacks do have an effect on another Kafka. */
  readonly isForOtherKafka?: boolean;
  /** @internal The user has not written these settings, so those without effect cause no warning. */
  readonly isImplied?: boolean;
}

export class Settings extends ConfigValues {
  /** One sentence for each setting that has no effect. */
  readonly warnings: readonly string[];
  readonly developmentDefaults: ReadonlyMap<string, string>;
  readonly systemProperties: ReadonlyMap<string, string>;
  readonly isBeforeKafka4: boolean;
  readonly allowsSmallSegments: boolean;
  /** @internal */
  imitatedBrokers: ImitatedBrokers | undefined;
  /** @internal */
  readonly whyAlone: string | undefined;
  readonly #explicit: ReadonlyMap<string, string>;
  readonly #values = new Map<string, ConfigValue>();

  /** Later sources override earlier ones. Throws SettingsError, whose message names the setting and its source. */
  constructor(
    sources: readonly SettingsSource[],
    o: { readonly likeProduction?: boolean; readonly like?: string | undefined } = {},
  ) {
    super();
    this.isBeforeKafka4 = isBefore(o.like, 4, 0);
    this.allowsSmallSegments = isBefore(o.like, 4, 1);
    const explicit = new Map<string, string>();
    const remarks = new SettingsRemarks();
    /** The origin of each value that comes from a file or the environment. Such a value may be valid only in an older release. */
    const found = new Map<string, string>();
    const systemProperties = new Map(sources.flatMap((source) => [...(source.systemProperties ?? [])]));
    for (const source of sources) {
      const values = this.isBeforeKafka4 ? withTimestampLimits(source.values) : source.values;
      takeSource({ ...source, values }, { explicit, found, remarks, systemProperties });
    }
    this.systemProperties = systemProperties;
    for (const [name, origin] of found) takeOlderValue(this.#factOf(name), origin, explicit, remarks);
    const development = o.likeProduction === true ? [] : developmentDefaultsBeside(explicit);
    this.developmentDefaults = new Map(development);
    const id = explicit.get('node.id') ?? explicit.get('broker.id') ?? STANDALONE_ID;
    for (const [name, value] of [...development, ...STANDALONE, ['node.id', id] as const, ['broker.id', id] as const])
      if (!explicit.has(name)) explicit.set(name, value);
    this.#explicit = explicit;
    this.whyAlone = whyAlone(sources, explicit);
    this.warnings = [...withoutEffect(explicit), ...remarks.sentences(BROKER_CONFIG_FACTS, (as) => settingWritten(as, sources))];
    const last = sources.findLast(({ values }) => values.has('log.dirs'));
    for (const [name, text] of explicit) {
      const fact = this.#factOf(name);
      if (fact === undefined) continue;
      this.#values.set(name, name === 'log.dirs' && last?.isOnePath === true ? [text] : checked(fact, text, name));
    }
  }

  /** @deprecated Use `isBeforeKafka4`. */
  get isOlderRelease(): boolean {
    return this.isBeforeKafka4;
  }

  #factOf(name: string): ConfigFact | undefined {
    const fact = BROKER_CONFIG_FACTS.get(name);
    return fact !== undefined && this.isBeforeKafka4 ? withFormerLimit(fact) : fact;
  }

  explicit(): ReadonlyMap<string, string> {
    return this.#explicit;
  }

  protected override valueOf(name: string): ConfigValue {
    const known = this.#values.get(name);
    if (known !== undefined) return known;
    const fact = BROKER_CONFIG_FACTS.get(name);
    if (fact === undefined) throw new Error(`${name} is not a broker config`);
    const text = fact.default;
    const value = text === undefined || text === null ? null : checked(fact, text, name);
    this.#values.set(name, value);
    return value;
  }
}

function developmentDefaultsBeside(explicit: ReadonlyMap<string, string>): readonly (readonly [string, string])[] {
  const chosen = new Set([...explicit.keys()].map(bounded));
  const isReplicated = (name: string): boolean => {
    const prefix = OF_REPLICAS.exec(name)?.[1];
    return prefix !== undefined && isAmongCombinedNodes(explicit) && !explicit.has(`${prefix}replication.factor`);
  };
  return [...DEVELOPMENT_DEFAULTS].filter(([name]) => !chosen.has(bounded(name)) && !isReplicated(name));
}

/** The number of controllers that the settings of a combined node name. Undefined for a node with one role. */
function controllersOfCombined(explicit: ReadonlyMap<string, string>): number | undefined {
  const countOf = (name: string): number => (explicit.get(name) ?? STANDALONE.get(name))?.match(/[^\s,]+/g)?.length ?? 0;
  if (countOf('process.roles') < 2) return undefined;
  return Math.max(countOf('controller.quorum.voters'), countOf('controller.quorum.bootstrap.servers'));
}

/** Such a cluster has three brokers, and is meant to keep its groups and transactions when one of them fails. */
const isAmongCombinedNodes = (explicit: ReadonlyMap<string, string>): boolean =>
  (controllersOfCombined(explicit) ?? 0) >= USUAL_REPLICAS;

function whyAlone(sources: readonly SettingsSource[], explicit: ReadonlyMap<string, string>): string | undefined {
  const source = sources.findLast(({ values }) => values.has('zookeeper.connect'));
  if (source === undefined || controllersOfCombined(explicit) !== 0) return undefined;
  const name = source.written?.get('zookeeper.connect') ?? 'zookeeper.connect';
  return `This broker stays alone: Blumfeld uses no ZooKeeper, so brokers with the same ${name} are separate clusters`;
}

/**
 * Returns the part of the name that a setting shares with its minimum and maximum. If a file sets one of the three, the other two
 * get Apache Kafka's defaults, since a development default could make a valid file fail.
 */
function bounded(name: string): string {
  return name.replace(/^(group\.\w+\.)(?:min|max)\./, '$1');
}

function settingWritten(as: string, sources: readonly SettingsSource[]): string {
  const all = sources.flatMap(({ written }) => [...(written ?? [])]);
  return all.find(([, one]) => one === as)?.[0] ?? as;
}

function checked(fact: ConfigFact, text: string, name: string): ConfigValue {
  const parsed = parseConfig(fact, text);
  if (parsed.ok) return parsed.value;
  const message = parsed.message.replaceAll(`configuration ${fact.name}:`, `configuration ${name}:`);
  throw new SettingsError(shownValue(fact, text) === text ? message : `Invalid value [hidden] for configuration ${name}`);
}

interface Taken {
  readonly explicit: Map<string, string>;
  readonly found: Map<string, string>;
  readonly remarks: SettingsRemarks;
  readonly systemProperties: Map<string, string>;
}

function takeSource(source: SettingsSource, { explicit, found, remarks, systemProperties }: Taken): void {
  const { origin, values, isFound = false, written } = source;
  for (const warning of source.warnings ?? []) remarks.say(warning);
  for (const [name, text] of values) {
    const plain = LISTENER_PREFIX.exec(name)?.[1] ?? name;
    const fact = BROKER_CONFIG_FACTS.get(plain);
    if (fact === undefined && OF_PLUG_INS.test(name)) {
      explicit.set(name, text);
      continue;
    }
    if (OF_JVM.test(name)) {
      systemProperties.set(name, text);
      continue;
    }
    if (fact === undefined || (fact.dynamicOnly === true && isFound)) {
      takeUnknown(name, written?.get(name) ?? name, source, remarks);
      continue;
    }
    if (fact.dynamicOnly === true) {
      throw new SettingsError(`${name} (${origin}) cannot be set at start; set it with an admin client while the broker runs`);
    }
    if (plain !== name && !isFound) checked(fact, text, name);
    const isLacking = fact.does === undefined || (plain !== name && !OF_LISTENERS.test(plain));
    if (isLacking && !UNNEEDED.test(plain) && source.isForOtherKafka !== true && source.isImplied !== true)
      remarks.note(`${name}=${shownValue(fact, text)}`, origin, 'has no effect yet');
    explicit.set(name, text);
    if (isFound) found.set(name, origin);
    else found.delete(name);
  }
}

function takeUnknown(name: string, written: string, { origin, isFound }: SettingsSource, remarks: SettingsRemarks): void {
  const replacement = replacementOf(name);
  if (replacement !== undefined) return remarks.note(name, origin, `has no effect: ${replacement}`);
  if (isFound === true) return remarks.unknown(written);
  const nearest = findClosestName(name, BROKER_CONFIG_FACTS.keys());
  const hint = nearest === undefined ? 'see the broker configs of Apache Kafka' : `did you mean ${nearest}?`;
  throw new SettingsError(`Unknown setting ${name} (${origin}); ${hint}`);
}

function takeOlderValue(
  fact: ConfigFact | undefined,
  origin: string,
  explicit: Map<string, string>,
  remarks: SettingsRemarks,
): void {
  if (fact === undefined) return;
  const { name } = fact;
  const text = explicit.get(name) ?? '';
  const older = olderValue(fact, text);
  if (older === undefined) return;
  if (older.text === undefined) explicit.delete(name);
  else explicit.set(name, older.text);
  const instead = older.text === undefined ? 'has no effect' : `counts as ${shownValue(fact, older.text)}`;
  remarks.note(`${name}=${shownValue(fact, text)}`, origin, `${instead}: ${older.why}`);
}
