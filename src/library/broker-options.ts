/**
 * The published types of the options of `Broker.start`, whose comments are the rows of the manual.
 * `description/table.ts` declares the options. One with the value undefined counts as left out.
 */
import type { TransactionStepName } from '../host/transactions/transaction-steps.ts';
import type { Logger, LogLevel } from '../server/logger.ts';
import type { GivenWorld } from '../world/world.ts';
import type { ClockOption } from './laboratory/clock-option.ts';
import type { RegistryConfig } from './laboratory/control-config.ts';

/**
 * A partition count, or the topic's options. Both counts default to the broker's settings
 * `num.partitions` and `default.replication.factor`. `replicas` is another name for
 * `replicationFactor`.
 */
export type TopicOptions =
  | number
  | {
      readonly partitions?: number;
      readonly replicationFactor?: number;
      readonly replicas?: number;
      readonly configs?: Readonly<Record<string, string>>;
      /** Only in `topics`: a file with the first records, as lines of `blumfeld produce --json`. */
      readonly seed?: string;
    };

export interface ControlOptions extends RegistryConfig {
  /** Port of the control interface. Default: a free port. */
  readonly port?: number | string;
}

export interface BrokerOptions {
  /**
   * Port of the first listener, on 127.0.0.1 and ::1 unless `settings` specify an address. 0
   * selects a free port, and `broker.bootstrapServers` contains the address. Default: 9092, or the
   * port in `listeners`.
   */
  readonly port?: number | string;
  /**
   * Topics to create before the broker is ready: `{ orders: 3 }` or `{ orders: { partitions: 3,
   * configs: { 'cleanup.policy': 'compact' } } }`. `seed` names a file with [a topic's first
   * records](project.md#seeds). Existing topics stay unchanged.
   */
  readonly topics?: Readonly<Record<string, TopicOptions>>;
  /**
   * The data directory. [A restart](start.md#a-restart) that leaves out its login, TLS or longer
   * retention is refused. Default: a temporary directory, which is removed when the broker stops.
   */
  readonly dataDir?: string;
  /**
   * Apache Kafka's [broker settings](#settings-of-the-broker), such as
   * `{ 'log.retention.ms': 1000 }`.
   */
  readonly settings?: Readonly<Record<string, string | number | boolean | undefined>>;
  /**
   * `'auto'` [encrypts connections](security.md) with a new certificate. Clients have to trust the
   * CA in `broker.ca`.
   */
  readonly tls?: 'auto';
  /**
   * Passwords by user name, such as `{ alice: 'secret' }`. Clients have to authenticate with PLAIN
   * or SCRAM.
   */
  readonly users?: Readonly<Record<string, string>>;
  /**
   * `true` selects Apache Kafka's defaults instead of the defaults for development. Groups and
   * transactions then need three brokers.
   */
  readonly kafkaDefaults?: boolean;
  /**
   * `true` takes each step as late as Apache Kafka may, so that races show. A number up to 10
   * multiplies the delays, and a text such as `'-coordinators'` [selects
   * them](worst-case.md#delays-by-name). Default: the variable `BLUMFELD_WORST_CASE`, else `false`.
   */
  readonly worstCase?: boolean | number | string;
  /**
   * The file of [a profile](profile.md), or [a release](older-releases.md) from `'kafka:0.11'` to
   * `'kafka:4.4'`.
   */
  readonly like?: string;
  /**
   * `'virtual'`: time advances only with `broker.time.advance`, from now or from
   * `{ virtual: new Date('2030-01-01') }`.
   */
  readonly clock?: ClockOption;
  /** `true` [records requests](testing.md#requests) from startup on, for `broker.requests()`. */
  readonly requests?: boolean;
  /**
   * `true` opens [the control interface](control.md) on a free port, and a
   * number opens it on that port. `broker.controlUrl` and `broker.controlToken` contain its address
   * and token. `{ schemaRegistry, schemaRegistryCa }` also sets [the schema
   * registry](console.md#avro-protobuf-and-json-schema).
   */
  readonly control?: boolean | number | string | ControlOptions;
  /**
   * `true` opens [the broker's own schema registry](schema-registry.md) on a free port, and a
   * number opens it on that port. `broker.schemaRegistryUrl` contains its address.
   */
  readonly schemaRegistry?: boolean | number | string;
  /**
   * Schemas to register before the broker is ready, and after each `reset`:
   * [files](schema-registry.md#schemas-from-files) by subject, such as
   * `{ 'orders-value': './order.avsc' }`. The broker then has its own schema registry.
   */
  readonly schemas?: Readonly<Record<string, string>>;
  /**
   * Replacements for the machine's files, network, clock or random numbers, for example to simulate
   * a failing disk. If the replaced files throw an error, the broker handles it as a disk failure.
   * The error's `code`, such as `ENOSPC`, is the reason.
   */
  readonly world?: Partial<GivenWorld>;
  /**
   * An object whose functions `error`, `warn`, `info` and `debug` receive the log lines. Default:
   * standard error.
   */
  readonly log?: Logger;
  /**
   * The least severe level that is logged: `error`, `warn`, `info` or `debug`. Default: `warn`, or
   * `debug` if `log` is given.
   */
  readonly logLevel?: LogLevel;
  /** Cluster id for data directories that are not formatted yet. Default: random. */
  readonly clusterId?: string;
  /**
   * Called when a storage failure, or a change of metadata that cannot be applied, leaves the
   * broker unable to serve. The program should then stop the broker. Without this option, the
   * broker stops by itself after such a change.
   */
  readonly onFatal?: (reason: Error) => void;
  /**
   * Called at each step of the transaction coordinator, for tests that stop a broker in the middle
   * of a transaction.
   */
  readonly onTransactionStep?: ((step: TransactionStepName) => void) | undefined;
}
