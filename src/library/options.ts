/**
 * Declares the options of `Broker.start`: `BrokerOptions` has their types and their rows of the
 * manual, and `BROKER_OPTION_VALIDATORS` validates them, since callers in JavaScript have no types.
 * An option, setting or config with the value undefined counts as left out.
 */
import type { TransactionStepName } from '../host/transactions/transaction-steps.ts';
import type { Faults } from '../lab/faults.ts';
import type { PublishedAddress } from '../world/node/node-addresses.ts';
import type { VirtualClock } from '../world/virtual-clock.ts';
import type { GivenWorld, World } from '../world/world.ts';
import type { ControlConfig, RegistryConfig } from './laboratory/control-config.ts';
import type { TopicToCreate } from '../broker/settings/environment.ts';
import { type ClockOption, isVirtualClockOption } from './laboratory/clock-option.ts';
import { MAX_WORST_CASE_SCALE } from '../lab/worst-case/selection.ts';
import { resolveWorstCaseOption } from './laboratory/worst-case-option.ts';
import { LOG_LEVELS, type Logger, type LogLevel } from '../server/logger.ts';
import { rejectUnknownOptions } from '../basics/unknown-option.ts';
import type { OwnRegistryConfig } from './registry/own-registry-config.ts';
import { isRegistryAddress, REGISTRY_ADDRESS_DESCRIPTION } from './laboratory/registry-config.ts';
import type { Settings, SettingsSource } from '../broker/settings/settings.ts';
import type { StorageFormatOptions } from '../broker/storage/formatting.ts';
import { SettingsError } from '../config/settings-error.ts';
import type { LoadedProfile } from '../broker/like/imitation.ts';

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
   * configs: { 'cleanup.policy': 'compact' } } }`. Existing topics stay unchanged.
   */
  readonly topics?: Readonly<Record<string, TopicOptions>>;
  /** The data directory. Default: a temporary directory, which is removed when the broker stops. */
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
   * `true` opens [the control interface](console.md#the-control-interface) on a free port, and a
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

/** The parsed options of a broker, with the sources of its settings. */
export interface BrokerSources
  extends Omit<
    BrokerOptions,
    'port' | 'settings' | 'topics' | 'control' | 'schemaRegistry' | 'schemas'
  > {
  readonly port?: number;
  /** The sources of the settings. Later ones override earlier ones. */
  readonly sources: readonly SettingsSource[];
  /**
   * @internal Settings with a lower precedence than `sources`. Unlike those, they are overridden by
   * a profile and by `worstCase`.
   */
  readonly baseSources?: readonly SettingsSource[];
  /** @internal The file system with the files that settings name, if it is not this machine's. */
  readonly configuredFiles?: World['files'];
  /** @internal True if a fixture or `blumfeld run` has set the listeners' host, and not the user. */
  readonly hasDefaultHost?: boolean;
  /** @internal Adds a listener for the containers of this machine, at `HOST:PORT` if given. */
  readonly forContainers?: true | string;
  /** The HTTP control interface to open; undefined for none. */
  readonly control?: ControlConfig;
  /** The broker's own schema registry; undefined for none. */
  readonly schemaRegistry?: OwnRegistryConfig;
  /** In a container: the address for clients that connect through a published port. */
  readonly published?: PublishedAddress;
  /** @internal Returns what a new metadata log starts with. Rejects with SettingsError. */
  readonly formatting?:
    | ((
        settings: Settings,
        warn: (message: string) => void,
        imitatedFeatures?: ReadonlyMap<string, number>,
      ) => Promise<StorageFormatOptions>)
    | undefined;
  readonly topics: readonly TopicToCreate[];
  /** For the controller of a cluster in this process: the topics that it creates after a reset. */
  readonly topicsOfCluster?: readonly TopicToCreate[];
  /** @internal The loaded profile of the cluster to imitate, if `like` was the path of one. */
  readonly imitation?: LoadedProfile | undefined;
  /**
   * @internal For a node of a cluster that one program starts: the number of brokers that start
   * together, or 0 if this node restarts.
   */
  readonly brokersOfCluster?: number | undefined;
  /** For a node of a cluster: the faults injected in this node, which survive a restart. */
  readonly faults?: Faults;
  /** For a node of a cluster in this process: the clock of all nodes. */
  readonly time?: VirtualClock;
  /**
   * True if no other program shares the event loop. Only then does the broker warn of long turns of
   * the event loop, and of a stop that takes more than one second instead of ten.
   */
  readonly ownsProcess?: boolean;
  /** @internal Lets the simulation and containers treat their data directories as temporary. */
  readonly isTemporaryPath?: (path: string) => boolean;
}

type PlainObject = Readonly<Record<string, unknown>>;

export interface OptionValidator {
  /** Describes a valid value, for error messages of the form "OPTION takes DESCRIPTION". */
  readonly description: string;
  readonly isValid: (value: unknown) => boolean;
  /** If true, error messages do not show the value. */
  readonly isSecret?: boolean;
  /** If true, null counts as left out as well. */
  readonly isNullable?: boolean;
  /** If true, the option is refused if the tests use an external Kafka (BLUMFELD_KAFKA). */
  readonly needsBlumfeld?: boolean;
}

const allowNull = (validator: OptionValidator): OptionValidator => ({
  ...validator,
  isNullable: true,
});

const markBlumfeldOnly = (validator: OptionValidator): OptionValidator => ({
  ...validator,
  needsBlumfeld: true,
});

const stringValidator: OptionValidator = {
  description: 'a non-empty string',
  isValid: (value) => typeof value === 'string' && value !== '',
};

const booleanValidator: OptionValidator = {
  description: 'true or false',
  isValid: (value) => typeof value === 'boolean',
};

const portValidator: OptionValidator = { description: 'a number from 0 to 65535', isValid: isPort };

const functionValidator = allowNull({
  description: 'a function',
  isValid: (value) => typeof value === 'function',
});

export const positiveIntegerValidator: OptionValidator = {
  description: 'a whole number above 0',
  isValid: (value) => Number.isInteger(value) && Number(value) > 0,
};

/**
 * Whether the value is an object that is no array or other iterable. The prototype is not checked,
 * since some test runners give each test its own `Object`.
 */
export const isPlainObject = (value: unknown): value is PlainObject =>
  typeof value === 'object' &&
  value !== null &&
  !Array.isArray(value) &&
  !(Symbol.iterator in value);

/**
 * A topic's partition count or replication factor. As in Kafka's requests, -1 stands for the
 * broker's default.
 */
const countOrDefaultValidator: OptionValidator = {
  ...positiveIntegerValidator,
  isValid: (value) => value === -1 || positiveIntegerValidator.isValid(value),
};

const createMethodsValidator = (...names: string[]): OptionValidator => ({
  description: `an object with the functions ${names.join(', ')}`,
  isValid: (value) =>
    typeof value === 'object' &&
    value !== null &&
    names.every((name) => typeof (value as PlainObject)[name] === 'function'),
});

const createPlainObjectValidator = (example: string): OptionValidator => ({
  description: `an object such as ${example}`,
  isValid: isPlainObject,
});

const clockValidator = createMethodsValidator('now', 'monotonic', 'after', 'endOfTurn');

const objectValidator: OptionValidator = {
  description: 'an object',
  isValid: (value) => typeof value === 'object' && value !== null,
};

export const BROKER_OPTION_VALIDATORS: Readonly<Record<keyof BrokerOptions, OptionValidator>> = {
  port: portValidator,
  topics: allowNull(createPlainObjectValidator('{ orders: 3 }')),
  dataDir: markBlumfeldOnly({
    ...stringValidator,
    description: 'the path of a directory; leave it out for a temporary one',
  }),
  settings: allowNull(createPlainObjectValidator("{ 'log.retention.ms': 1000 }")),
  tls: markBlumfeldOnly({
    description:
      "'auto'; certificates of your own belong in settings, such as ssl.keystore.location",
    isValid: (value) => value === 'auto',
  }),
  users: markBlumfeldOnly({
    description: "an object of names and passwords, such as { alice: 'secret' }",
    isValid: (value) =>
      isPlainObject(value) &&
      Object.entries(value).every(
        ([name, password]) => stringValidator.isValid(name) && stringValidator.isValid(password),
      ),
    isSecret: true,
  }),
  kafkaDefaults: markBlumfeldOnly(allowNull(booleanValidator)),
  worstCase: allowNull({
    description: `true, false, or a factor for the delays from 0 to ${MAX_WORST_CASE_SCALE}, or names of delays such as '-coordinators'`,
    isValid: (value) =>
      typeof value === 'boolean' ||
      typeof value === 'string' ||
      (typeof value === 'number' && value >= 0 && value <= MAX_WORST_CASE_SCALE),
  }),
  like: markBlumfeldOnly(
    allowNull({
      ...stringValidator,
      description: "a release such as 'kafka:2.8', or the path of a profile",
    }),
  ),
  clock: allowNull({
    description:
      "'virtual', { virtual: new Date('2030-01-01') } or an object with the functions of a clock",
    isValid: (value) => isVirtualClockOption(value) || clockValidator.isValid(value),
    needsBlumfeld: true,
  }),
  requests: booleanValidator,
  control: {
    description:
      "true, false, a port, or an object such as { schemaRegistry: 'http://localhost:8081' }",
    isValid: (value) => typeof value === 'boolean' || isPort(value) || isPlainObject(value),
  },
  schemaRegistry: {
    description:
      "true, false or a port; the URL of another registry belongs in control, as in { schemaRegistry: 'http://localhost:8081' }",
    isValid: (value) => typeof value === 'boolean' || isPort(value),
    isSecret: true,
  },
  schemas: allowNull({
    description: "an object of subjects and files, such as { 'orders-value': './order.avsc' }",
    isValid: (value) =>
      isPlainObject(value) &&
      Object.values(value).every((file) => file === undefined || stringValidator.isValid(file)),
  }),
  world: markBlumfeldOnly(createPlainObjectValidator('{ clock, files, network, random, threads }')),
  log: allowNull(createMethodsValidator(...LOG_LEVELS)),
  logLevel: allowNull({
    description: LOG_LEVELS.join(', '),
    isValid: (value) => LOG_LEVELS.includes(value as LogLevel),
  }),
  clusterId: allowNull(stringValidator),
  onFatal: functionValidator,
  onTransactionStep: markBlumfeldOnly(functionValidator),
};

const WORLD_OPTION_VALIDATORS: Readonly<Record<keyof GivenWorld, OptionValidator>> = {
  clock: clockValidator,
  files: objectValidator,
  network: objectValidator,
  random: objectValidator,
  threads: objectValidator,
};

const CONTROL_OPTION_VALIDATORS: Readonly<Record<keyof ControlOptions, OptionValidator>> = {
  port: portValidator,
  schemaRegistry: {
    description: REGISTRY_ADDRESS_DESCRIPTION,
    isValid: isRegistryAddress,
    isSecret: true,
  },
  schemaRegistryCa: {
    ...stringValidator,
    description: 'the path of a file with certificates in PEM',
  },
};

const TOPIC_OPTION_VALIDATORS: Readonly<Record<string, OptionValidator>> = {
  partitions: countOrDefaultValidator,
  replicationFactor: countOrDefaultValidator,
  replicas: countOrDefaultValidator,
  configs: createPlainObjectValidator("{ 'cleanup.policy': 'compact' }"),
};

const SETTING_VALUE_VALIDATOR: OptionValidator = {
  description: 'a text, a number, true or false',
  isValid: (value) =>
    ['string', 'number', 'bigint', 'boolean'].includes(typeof value) ||
    (Array.isArray(value) && value.every((item) => typeof item === 'string')),
};

/** Converts the options of `Broker.start`. Throws SettingsError. */
export function parseBrokerOptions(rawOptions: BrokerOptions): BrokerSources {
  if (!isPlainObject(rawOptions)) {
    throw new SettingsError(
      `Broker.start takes an object such as { port: 0 }, not ${describeOptionValue(rawOptions)}`,
    );
  }

  const {
    port,
    topics,
    settings,
    worstCase,
    control = false,
    schemas,
    schemaRegistry = schemas !== undefined,
    ...otherOptions
  } = validateOptions('Broker.start', rawOptions, BROKER_OPTION_VALIDATORS) as BrokerOptions;

  if (schemas !== undefined && schemaRegistry === false) {
    throw new SettingsError(
      'schemas of Broker.start need the broker’s schema registry; leave out schemaRegistry: false',
    );
  }
  if (otherOptions.world !== undefined) {
    validateOptions('world', otherOptions.world, WORLD_OPTION_VALIDATORS);
  }

  const values = new Map(Object.entries(stringifyValues('settings', settings)));
  const defaults = values.has('listeners')
    ? []
    : [['listeners', 'PLAINTEXT://127.0.0.1:9092'] as const];

  return {
    ...otherOptions,
    ...resolveWorstCaseOption(worstCase, process.env),
    ...(port === undefined ? {} : { port: Number(port) }),
    ...(control === false ? {} : { control: parseControlOption(control) }),
    ...(schemaRegistry === false
      ? {}
      : { schemaRegistry: parseRegistryOption(schemaRegistry, schemas) }),
    sources: [
      { origin: 'default', values: new Map(defaults) },
      { origin: 'settings', values },
    ],
    topics: Object.entries(topics ?? {}).flatMap(([name, topic]) =>
      topic === undefined ? [] : [parseTopicOption(name, topic)],
    ),
  };
}

/**
 * Returns the options that are set, and throws SettingsError for an unknown one or an invalid value.
 * `ownerName` says in messages whose options these are, such as `Broker.start`.
 */
export function validateOptions(
  ownerName: string,
  rawOptions: PlainObject,
  validators: Readonly<Record<string, OptionValidator>>,
): PlainObject {
  const knownNames = Object.keys(validators);
  rejectUnknownOptions(ownerName, rawOptions, knownNames, (message) => new SettingsError(message));

  const validOptions: Record<string, unknown> = {};
  for (const [name, validator] of Object.entries(validators)) {
    const value = Object.hasOwn(rawOptions, name) ? rawOptions[name] : undefined;
    if (value === undefined || (value === null && validator.isNullable === true)) continue;

    if (!validator.isValid(value)) {
      const actualValueSuffix = validator.isSecret ? '' : `, not ${describeOptionValue(value)}`;
      throw new SettingsError(
        `${name} of ${ownerName} takes ${validator.description}${actualValueSuffix}`,
      );
    }
    validOptions[name] = value;
  }

  return validOptions;
}

function stringifyValues(ownerName: string, rawValues: object = {}): Record<string, string> {
  const definedEntries = Object.entries(rawValues).filter(([, value]) => value !== undefined);
  for (const [name, value] of definedEntries) {
    if (!SETTING_VALUE_VALIDATOR.isValid(value)) {
      throw new SettingsError(
        `${name} of ${ownerName} takes ${SETTING_VALUE_VALIDATOR.description}, not ${describeOptionValue(value)}`,
      );
    }
  }

  return Object.fromEntries(definedEntries.map(([name, value]) => [name, String(value)]));
}

function parseRegistryOption(
  port: true | number | string,
  schemas: BrokerOptions['schemas'],
): OwnRegistryConfig {
  return {
    port: port === true ? 0 : Number(port),
    schemas: schemas && stringifyValues('schemas', schemas),
  };
}

function parseControlOption(
  rawOptions: Exclude<BrokerOptions['control'], false | undefined>,
): ControlConfig {
  if (typeof rawOptions !== 'object') return { port: rawOptions === true ? 0 : Number(rawOptions) };

  const { port = 0, ...registry } = validateOptions(
    'control',
    { ...rawOptions },
    CONTROL_OPTION_VALIDATORS,
  ) as ControlOptions;
  return { ...registry, port: Number(port) };
}

function parseTopicOption(name: string, rawOptions: TopicOptions): TopicToCreate {
  const ownerName = `topic ${name}`;
  if (typeof rawOptions !== 'number' && !isPlainObject(rawOptions)) {
    throw new SettingsError(
      `${ownerName} takes a number of partitions or an object such as { partitions: 3 }, not ${describeOptionValue(rawOptions)}`,
    );
  }

  const options = validateOptions(
    ownerName,
    typeof rawOptions === 'number' ? { partitions: rawOptions } : rawOptions,
    TOPIC_OPTION_VALIDATORS,
  ) as Exclude<TopicOptions, number>;

  const { partitions = -1, replicas = -1, replicationFactor = replicas, configs } = options;
  return { name, partitions, replicationFactor, configs: stringifyValues(ownerName, configs) };
}

/**
 * Whether the value is a port from 0 to 65535. A string of digits counts too, since environment
 * variables are strings.
 */
function isPort(value: unknown): boolean {
  const port = typeof value === 'string' && /^\d+$/.test(value) ? Number(value) : value;
  return Number.isInteger(port) && Number(port) >= 0 && Number(port) <= 65535;
}

export function describeOptionValue(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(value);
  if (typeof value === 'function') return 'a function';
  if (typeof value !== 'object' || value === null) return String(value);
  return Array.isArray(value) ? 'a list' : 'an object';
}
