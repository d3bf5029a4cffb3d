/**
 * Broker configs as typed values, by Kafka's names. The compiler knows every name and its type.
 */
import type { NameMapping } from '../basics/name-mapping.ts';
import type { CreateTopicsRequest } from '../wire/generated/create-topics.ts';
import type { BrokerConfigTypes } from '../wire/generated/configs.ts';
import type { ConfigValue } from './value.ts';

export type BrokerConfigName = keyof BrokerConfigTypes;

/** Names of the configs that have one of these types. */
type ConfigNameOfType<Type extends string> = {
  [Name in BrokerConfigName]: BrokerConfigTypes[Name] extends Type ? Name : never;
}[BrokerConfigName];

export interface ConfigReader {
  int(name: ConfigNameOfType<'INT' | 'SHORT'>): number;
  /** Returns the value clamped to the range of safe integers. */
  long(name: ConfigNameOfType<'INT' | 'LONG'>): number;
  double(name: ConfigNameOfType<'DOUBLE'>): number;
  boolean(name: ConfigNameOfType<'BOOLEAN'>): boolean;
  string(name: BrokerConfigName): string;
  /** Like `string`, but null if the config has no value. */
  optional(name: BrokerConfigName): string | null;
  list(name: ConfigNameOfType<'LIST'>): readonly string[];
}

/**
 * The brokers of the real cluster that this broker imitates. The two functions are set only for
 * Kafka releases that do not cap min.insync.replicas at the replication factor.
 */
export interface ImitatedBrokers {
  readonly count: number;
  /**
   * @internal How tests may create topics of the imitated cluster. Set only under `blumfeld check`.
   */
  readonly topicCreation?: TopicCreationRules;
  /** Receives the replication factor that was requested for a new topic. */
  recordReplicationFactor?(topic: string, topicId: string, replicationFactor: number): void;
  /**
   * The number of replicas that the partition would have in the imitated cluster.
   * `registeredBrokerCount` is the number of brokers that Blumfeld really has.
   */
  getReplicationFactor?(
    partition: {
      readonly topic: string;
      readonly topicId: string;
      readonly replicas: readonly number[];
    },
    registeredBrokerCount: number,
  ): number;
}

/**
 * Lets tests create topics that the profile, the description of the imitated cluster, already has.
 * Such a topic keeps the profile's partitions and configs.
 */
export interface TopicCreationRules {
  /** The topics that a client has created since the start or the last reset. */
  readonly createdNames: Set<string>;
  /** The mappings of `--test-name`, from the names that tests use to those in the profile. */
  readonly testNames: readonly NameMapping[];
  /** Whether the broker creates the topic before any client does. */
  isCreatedAtStart(name: string): boolean;
  /**
   * Returns the profile's definition of the topic `name`, or of the topic to which `--test-name`
   * maps `name`. The result has the name `name` in both cases.
   */
  findProfileTopic(name: string): CreateTopicsRequest['topics'][number] | undefined;
}

/** A broker's static configs: from its properties, environment and command line. */
export interface BrokerConfigs extends ConfigReader {
  /** The configs that were set, as text by name, with Blumfeld's own defaults but not Kafka's. */
  explicit(): ReadonlyMap<string, string>;
  /** True if the broker imitates a release before Apache Kafka 4. */
  readonly isBeforeKafka4?: boolean;
  /** True if the imitated release accepts a `segment.bytes` below 1 MiB for topics. */
  readonly allowsSmallSegments?: boolean;
  /** @internal Whether the broker imitates a release of Apache Kafka older than `major.minor`. */
  imitatesReleaseBefore?(major: number, minor: number): boolean;
  /** @internal Set only if the broker imitates another cluster from a profile. */
  readonly imitatedBrokers?: ImitatedBrokers | undefined;
  /**
   * @internal A sentence, without its final period, that says why this broker forms no cluster with
   * others. Set only if the settings rely on ZooKeeper to find other brokers.
   */
  readonly whyAlone?: string | undefined;
  /**
   * Java `-D` options that Apache Kafka reads, such as
   * org.apache.kafka.sasl.oauthbearer.allowed.urls.
   */
  readonly systemProperties?: ReadonlyMap<string, string>;
}

/**
 * Typed access to config values from any source. Throws if the config has another type, which is a
 * bug in the caller.
 */
export abstract class ConfigValues {
  protected abstract valueOf(name: string): ConfigValue;

  int(name: string): number {
    return Number(this.#getNumericValue(name));
  }

  long(name: string): number {
    const value = Number(this.#getNumericValue(name));
    return Math.max(-Number.MAX_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, value));
  }

  double(name: string): number {
    return Number(this.#getNumericValue(name));
  }

  boolean(name: string): boolean {
    const value = this.valueOf(name);
    if (typeof value !== 'boolean') {
      throw new Error(`broker config ${name} is not a boolean: ${String(value)}`);
    }
    return value;
  }

  string(name: string): string {
    const value = this.optional(name);
    if (value === null) throw new Error(`broker config ${name} has no value`);
    return value;
  }

  optional(name: string): string | null {
    const value = this.valueOf(name);
    if (value === null) return null;
    return typeof value === 'object' ? value.join(',') : String(value);
  }

  list(name: string): readonly string[] {
    const value = this.valueOf(name);
    if (value === null) return [];
    if (typeof value !== 'object') {
      throw new Error(`broker config ${name} is not a list: ${String(value)}`);
    }
    return value;
  }

  #getNumericValue(name: string): bigint | number {
    const value = this.valueOf(name);
    if (typeof value !== 'bigint' && typeof value !== 'number') {
      throw new Error(`broker config ${name} is not a number: ${String(value)}`);
    }
    return value;
  }
}
