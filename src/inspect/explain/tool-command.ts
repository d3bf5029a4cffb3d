/**
 * Builds the shell commands that remedies suggest, with the flags that connect them to the cluster.
 */
import { formatShellCommand } from '../../basics/shell-command.ts';
import type { Kafka } from '../../client/kafka.ts';

/** The flags with which a command reaches the cluster, such as `--bootstrap-server HOST:PORT`. */
export type ConnectionFlags = readonly string[];

export const buildConnectionFlags = (
  { bootstrapServers = 'HOST:PORT' }: Pick<Kafka, 'bootstrapServers'>,
  commandConfigFile?: string,
): ConnectionFlags => [
  '--bootstrap-server',
  bootstrapServers,
  ...(commandConfigFile === undefined ? [] : ['--command-config', commandConfigFile]),
];

/**
 * Builds the command line of one of Kafka's tools. It has to be the last part of its remedy,
 * because `endsWithCommand` assumes so.
 */
export const formatToolCommand = (
  tool: string,
  connectionFlags: ConnectionFlags,
  ...args: readonly string[]
): string => formatShellCommand(tool, ...connectionFlags, ...args);

/**
 * Whether the remedy contains a command of Kafka's tools, which is then its last part. Callers add
 * no full stop after it, because that would become a part of the command's last argument, such as
 * the name of a topic.
 */
export const endsWithCommand = (remedy: string): boolean =>
  /\bkafka-[a-z-]+ --bootstrap-server /.test(remedy);
