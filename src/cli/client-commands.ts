/**
 * Names of commands and events that the launcher needs before it loads a bundle. So this file
 * imports nothing.
 */

/** Commands with the names and flags of Apache Kafka's tools. */
export const KAFKA_TOOL_NAMES = [
  'kafka-topics',
  'kafka-console-producer',
  'kafka-console-consumer',
  'kafka-consumer-groups',
  'kafka-configs',
  'kafka-broker-api-versions',
  'kafka-acls',
  'kafka-get-offsets',
  'kafka-metadata-quorum',
  'kafka-cluster',
  'kafka-features',
  'kafka-leader-election',
  'kafka-share-groups',
  'kafka-producer-perf-test',
  'kafka-groups',
  'kafka-delete-records',
  'kafka-log-dirs',
];

/**
 * Adds the name of the tool to the arguments if the command was started through a symbolic link
 * with that name: `kafka-topics --list` becomes `blumfeld kafka-topics --list`. `argv` starts with
 * the program and the script. An executable without a script has its name in `argv0`.
 */
export function getArgsWithKafkaToolName(
  argv: readonly string[],
  argv0: string,
): readonly string[] {
  const names = [argv[1] ?? '', argv0].map(
    (path) =>
      (path.includes('kafka-') && /(?:^|[\\/])(kafka-[a-z-]+)(?:\.sh)?$/.exec(path)?.[1]) || '',
  );
  const name = names.find(
    (candidate) => candidate === 'kafka-storage' || KAFKA_TOOL_NAMES.includes(candidate),
  );

  return name === undefined ? argv : [...argv.slice(0, 2), name, ...argv.slice(2)];
}

/**
 * The internal command with which `blumfeld cluster` starts its nodes. It takes the arguments of
 * `start`.
 */
export const CLUSTER_NODE_COMMAND = 'cluster-node';

/**
 * The internal command with which `--testcontainers` runs, as a local process, a Kafka tool or a
 * schema registry that tests expect in a container.
 */
export const CONTAINER_PROCESS_COMMAND = 'container-process';

/**
 * The event that `process` emits after the ready line. On it, the launcher starts to build any
 * missing V8 code caches.
 */
export const READY_EVENT = 'blumfeld:ready';

/** The environment variable with the arguments of the process that `--detach` starts, as JSON. */
export const DETACHED_ARGS_VARIABLE = 'BLUMFELD_DETACHED_ARGS';
