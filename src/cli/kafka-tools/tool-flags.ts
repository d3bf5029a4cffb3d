/**
 * The flags and the description of each tool. The parser, `--help` and shell completion use this
 * table. Unsupported flags of Apache Kafka's tools are listed with the alternative to use.
 */

/**
 * The values that an option takes. `flag`: none. `value`: one, and the option may not be repeated.
 * `repeatable`: one each time. `lastValueWins`: one, and the last one applies, as in those tools of
 * Apache Kafka that use argparse4j. `optionalValue`: none or one. `values`: several. `alternative`
 * says what to use in place of an unsupported option. `aliasOf` names the option that a short
 * option stands for.
 */
export type OptionKind =
  | 'flag'
  | 'value'
  | 'repeatable'
  | 'lastValueWins'
  | 'optionalValue'
  | 'values'
  | { readonly alternative: string }
  | { readonly aliasOf: string };

export type OptionKinds = Readonly<Record<string, OptionKind>>;

export interface ToolFlags {
  readonly description: string;
  readonly options: OptionKinds;
  /** Subcommands, with the options that only they take. */
  readonly commands?: Readonly<Record<string, readonly string[]>>;
  readonly requiredOptions?: readonly string[];
  /**
   * Whether positional arguments, and values given to flags, are errors. Tools with subcommands
   * refuse them anyway.
   */
  readonly refusesExtraArguments?: boolean;
}

/** Returns the full names of the supported options. */
export const listSupportedOptions = (options: OptionKinds): readonly string[] =>
  Object.keys(options)
    .filter((name) => typeof options[name] === 'string')
    .toSorted();

/** Options of every tool. */
export const COMMON_TOOL_OPTIONS = { help: 'flag', version: 'flag' } as const;

type SplitWords<Text> = Text extends `${infer First} ${infer Rest}`
  ? First | SplitWords<Rest>
  : Text;

/** Options of the same kind. The names are separated by blanks. */
const defineOptions = <Names extends string>(kind: OptionKind, names: Names) =>
  Object.fromEntries(names.split(' ').map((name) => [name, kind])) as Record<
    SplitWords<Names>,
    OptionKind
  >;

const CLIENT_OPTIONS = defineOptions('value', 'bootstrap-server command-config');

const UNSUPPORTED_CONTROLLER_OPTION = {
  'bootstrap-controller': {
    alternative: '--bootstrap-server; brokers forward requests to the controller',
  },
};

const UNSUPPORTED_TRANSACTION_OPTION = {
  alternative: 'a test without transactions, or the tool of Apache Kafka',
};

const GROUP_OPTIONS = {
  ...defineOptions(
    'flag',
    'list describe delete reset-offsets delete-offsets all-groups all-topics members offsets verbose',
  ),
  ...defineOptions('flag', 'execute dry-run to-earliest to-latest'),
  ...defineOptions('value', 'timeout to-datetime'),
  ...defineOptions('repeatable', 'group topic'),
  state: 'optionalValue',
} as const;

const LAST_WINS_CLIENT_OPTIONS = defineOptions('lastValueWins', 'bootstrap-server command-config');

const TOOLS = {
  'kafka-topics': {
    description: 'This tool helps to create, delete, describe, or change a topic.',
    options: {
      ...CLIENT_OPTIONS,
      ...defineOptions(
        'flag',
        'list create delete alter describe if-exists if-not-exists exclude-internal topics-with-overrides',
      ),
      ...defineOptions(
        'flag',
        'under-replicated-partitions unavailable-partitions under-min-isr-partitions at-min-isr-partitions',
      ),
      ...defineOptions('value', 'topic partitions replication-factor replica-assignment'),
      // Declare these two as repeatable, so that several values are an error only when the tool
      // reads the option, as in Apache Kafka. Only --describe reads them.
      ...defineOptions('repeatable', 'topic-id partition-size-limit-per-response'),
      config: 'repeatable',
      'delete-config': { alternative: 'kafka-configs --alter --topic NAME --delete-config' },
    },
  },
  'kafka-console-producer': {
    description: 'This tool helps to read data from standard input and publish it to Kafka.',
    options: {
      ...CLIENT_OPTIONS,
      ...defineOptions(
        'value',
        'topic broker-list batch-size message-send-max-retries retry-backoff-ms timeout request-required-acks',
      ),
      ...defineOptions(
        'value',
        'request-timeout-ms metadata-expiry-ms max-block-ms max-memory-bytes max-partition-memory-bytes',
      ),
      ...defineOptions('value', 'line-reader socket-buffer-size reader-config producer.config'),
      ...defineOptions('repeatable', 'property reader-property producer-property command-property'),
      sync: 'flag',
      'compression-codec': 'optionalValue',
    },
    requiredOptions: ['topic'],
  },
  'kafka-console-consumer': {
    description:
      'This tool helps to read data from Kafka topics and outputs it to standard output.',
    options: {
      ...CLIENT_OPTIONS,
      ...defineOptions(
        'value',
        'topic include whitelist partition offset consumer.config formatter formatter-config max-messages',
      ),
      ...defineOptions(
        'value',
        'timeout-ms key-deserializer value-deserializer isolation-level group',
      ),
      ...defineOptions(
        'repeatable',
        'consumer-property command-property property formatter-property',
      ),
      ...defineOptions('flag', 'from-beginning skip-message-on-error enable-systest-events'),
    },
  },
  'kafka-broker-api-versions': {
    description: 'This tool helps to retrieve broker version information.',
    options: CLIENT_OPTIONS,
    requiredOptions: ['bootstrap-server'],
  },
  'kafka-consumer-groups': {
    description:
      'This tool helps to list, describe, delete and manage the offsets of consumer groups.',
    options: {
      ...CLIENT_OPTIONS,
      ...GROUP_OPTIONS,
      ...defineOptions('value', 'validate-regex from-file to-offset by-duration shift-by'),
      ...defineOptions('flag', 'export to-current'),
      type: 'optionalValue',
    },
  },
  'kafka-share-groups': {
    description: 'This tool helps to list, describe, reset and delete share groups.',
    options: { ...CLIENT_OPTIONS, ...GROUP_OPTIONS },
    requiredOptions: ['bootstrap-server'],
  },
  'kafka-groups': {
    description: 'This tool helps to list groups of all types.',
    options: {
      ...CLIENT_OPTIONS,
      ...defineOptions('flag', 'list consumer share streams'),
      ...defineOptions('value', 'group-type protocol'),
    },
    requiredOptions: ['bootstrap-server'],
  },
  'kafka-configs': {
    description:
      'This tool helps to manipulate and describe entity config for a topic, client, user, broker, ip, client-metrics or group',
    options: {
      ...CLIENT_OPTIONS,
      ...UNSUPPORTED_CONTROLLER_OPTION,
      ...defineOptions(
        'flag',
        'alter describe all force entity-default client-defaults user-defaults broker-defaults ip-defaults',
      ),
      ...defineOptions('repeatable', 'entity-type entity-name delete-config'),
      ...defineOptions(
        'value',
        'add-config add-config-file topic client user broker broker-logger ip client-metrics group',
      ),
      zookeeper: {
        alternative:
          '--bootstrap-server, or --add-scram in STORAGE_FORMAT_ARGS for a user before the first start',
      },
    },
  },
  'kafka-acls': {
    description: 'This tool helps to manage acls on kafka.',
    options: {
      ...CLIENT_OPTIONS,
      ...UNSUPPORTED_CONTROLLER_OPTION,
      ...defineOptions('flag', 'add remove list force producer consumer idempotent cluster'),
      ...defineOptions(
        'repeatable',
        'topic group transactional-id delegation-token user-principal operation',
      ),
      ...defineOptions('repeatable', 'allow-principal deny-principal allow-host deny-host'),
      'resource-pattern-type': 'value',
      principal: 'optionalValue',
    },
  },
  'kafka-get-offsets': {
    description: 'An interactive shell for getting topic-partition offsets.',
    options: {
      ...CLIENT_OPTIONS,
      ...defineOptions('value', 'topic partitions topic-partitions time'),
      'exclude-internal-topics': 'flag',
    },
    requiredOptions: ['bootstrap-server'],
  },
  'kafka-metadata-quorum': {
    description: 'This tool describes kraft metadata quorum status.',
    commands: {
      describe: ['status', 'replication', 'human-readable'],
      'remove-controller': ['controller-id', 'controller-directory-id', 'dry-run', 'unregister'],
    },
    options: {
      ...LAST_WINS_CLIENT_OPTIONS,
      ...UNSUPPORTED_CONTROLLER_OPTION,
      ...defineOptions('flag', 'status replication human-readable dry-run unregister'),
      ...defineOptions('lastValueWins', 'controller-id controller-directory-id'),
      h: { aliasOf: 'help' },
      i: { aliasOf: 'controller-id' },
      d: { aliasOf: 'controller-directory-id' },
    },
    requiredOptions: ['bootstrap-server'],
  },
  'kafka-cluster': {
    description: 'The Kafka cluster tool.',
    commands: {
      'cluster-id': [],
      unregister: ['id'],
      'list-endpoints': ['include-fenced-brokers'],
    },
    options: {
      ...LAST_WINS_CLIENT_OPTIONS,
      ...UNSUPPORTED_CONTROLLER_OPTION,
      ...defineOptions('lastValueWins', 'config id'),
      b: { aliasOf: 'bootstrap-server' },
      c: { aliasOf: 'command-config' },
      C: { aliasOf: 'bootstrap-controller' },
      i: { aliasOf: 'id' },
      'include-fenced-brokers': 'flag',
    },
    requiredOptions: ['bootstrap-server'],
  },
  'kafka-features': {
    description: 'This tool manages feature flags in Kafka.',
    commands: {
      describe: ['node-id'],
      upgrade: ['metadata', 'release-version', 'feature', 'dry-run'],
      downgrade: ['metadata', 'release-version', 'feature', 'unsafe', 'dry-run'],
      disable: ['feature', 'unsafe', 'dry-run'],
      'version-mapping': ['release-version'],
      'feature-dependencies': ['feature'],
    },
    options: {
      ...LAST_WINS_CLIENT_OPTIONS,
      ...UNSUPPORTED_CONTROLLER_OPTION,
      ...defineOptions('lastValueWins', 'node-id metadata release-version'),
      ...defineOptions('flag', 'unsafe dry-run'),
      feature: 'repeatable',
    },
    requiredOptions: ['bootstrap-server'],
  },
  'kafka-leader-election': {
    description:
      'This tool attempts to elect a new leader for a set of topic partitions. The type of elections supported are preferred replicas and unclean replicas.',
    options: {
      ...CLIENT_OPTIONS,
      ...defineOptions('value', 'admin.config election-type topic partition path-to-json-file'),
      'all-topic-partitions': 'flag',
    },
  },
  'kafka-delete-records': {
    description:
      'This tool helps to delete records of the given partitions down to the specified offset.',
    options: { ...CLIENT_OPTIONS, 'offset-json-file': 'value' },
    requiredOptions: ['bootstrap-server', 'offset-json-file'],
  },
  'kafka-log-dirs': {
    description: 'This tool helps to query log directory usage on the specified brokers.',
    options: {
      ...CLIENT_OPTIONS,
      describe: 'flag',
      ...defineOptions('value', 'topic-list broker-list'),
    },
    requiredOptions: ['bootstrap-server', 'describe'],
  },
  'kafka-producer-perf-test': {
    description: 'This tool is used to verify the producer performance.',
    options: {
      ...LAST_WINS_CLIENT_OPTIONS,
      ...defineOptions(
        'lastValueWins',
        'topic num-records throughput warmup-records reporting-interval record-size payload-file',
      ),
      ...defineOptions('lastValueWins', 'payload-delimiter producer.config'),
      ...defineOptions('values', 'producer-props command-property'),
      'payload-monotonic': 'flag',
      'print-metrics': {
        alternative: "the metrics of the broker: curl its control interface's /metrics",
      },
      'transactional-id': UNSUPPORTED_TRANSACTION_OPTION,
      'transaction-duration-ms': UNSUPPORTED_TRANSACTION_OPTION,
    },
    requiredOptions: ['topic', 'num-records', 'throughput'],
    refusesExtraArguments: true,
  },
} satisfies Record<string, ToolFlags>;

export const TOOL_FLAGS: Readonly<Record<string, ToolFlags>> = TOOLS;

/**
 * The flags of `kafka-storage`. It is not in `TOOLS`, because it works on files, not on a cluster,
 * and prints its own usage.
 */
export const STORAGE_FLAGS = {
  description: 'The Kafka storage tool.',
  commands: {
    format: [],
    info: [],
    'version-mapping': [],
    'feature-dependencies': [],
    'random-uuid': [],
  },
  options: {
    config: 'lastValueWins',
    'cluster-id': 'lastValueWins',
    'ignore-formatted': 'flag',
    'release-version': 'lastValueWins',
    feature: 'repeatable',
    'add-scram': 'repeatable',
    standalone: 'flag',
    'no-initial-controllers': 'flag',
    'initial-controllers': 'lastValueWins',
    help: 'flag',
    version: 'flag',
  },
} satisfies ToolFlags;

type OptionsOf<Tool> = Tool extends { readonly options: infer Options } ? keyof Options : never;
type AnyOption = OptionsOf<(typeof TOOLS)[keyof typeof TOOLS] | typeof STORAGE_FLAGS>;

/**
 * A literal name compiles only if some tool has this option. Names that are computed at run time
 * are not checked.
 */
export type DeclaredOptionName<Name extends string> = string extends Name ? Name : Name & AnyOption;
