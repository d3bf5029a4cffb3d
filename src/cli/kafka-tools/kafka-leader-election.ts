/** `kafka-leader-election`: Apache Kafka's LeaderElectionCommand. */
import { ELECTION_TYPES, electLeaders, type LeaderElectionResult } from '../../admin/cluster.ts';
import { toPartitionKey, type TopicPartition } from '../../client/partition-offsets.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { formatJavaError } from './java-errors.ts';
import { readPartitionsFile } from './partitions-file.ts';
import type { KafkaTool } from './tool.ts';
import type { ToolOptions } from './tool-options.ts';

const SCOPE_OPTIONS = ['topic', 'all-topic-partitions', 'path-to-json-file'];

export const KAFKA_LEADER_ELECTION: KafkaTool = {
  shouldPrintBrokerErrorsAsJavaExceptions: true,
  configOptions: ['admin.config', 'command-config'],
  async run({ client, options, output }) {
    const missingOptions = ['bootstrap-server', 'election-type'].filter(
      (name) => !options.has(name),
    );
    if (missingOptions.length > 0) {
      throw new Error(`Missing required option(s): ${missingOptions.join(', ')}`);
    }

    const typeText = options.value('election-type');
    const type = (typeText ?? '').toUpperCase() as keyof typeof ELECTION_TYPES;
    if (!Object.hasOwn(ELECTION_TYPES, type)) {
      throw new Error(`Cannot parse argument '${typeText}' of option election-type`);
    }

    const partitions = parseSelectedPartitions(options);
    if (options.has('admin.config')) {
      await output.write(
        'Option --admin.config has been deprecated and will be removed in a future version. Use --command-config instead.\n',
      );
    }

    const results = await electLeaders(ELECTION_TYPES[type], partitions, client);
    const filterByErrorCode = (...codes: readonly number[]): readonly LeaderElectionResult[] =>
      results.filter(({ errorCode }) => codes.includes(errorCode));
    const successfulElections = filterByErrorCode(ErrorCode.NONE);
    const unneededElections = filterByErrorCode(ErrorCode.ELECTION_NOT_NEEDED);
    const failedElections = results.filter(
      ({ errorCode }) =>
        errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.ELECTION_NOT_NEEDED,
    );

    if (successfulElections.length > 0) {
      const partitionList = successfulElections.map(toPartitionKey).join(', ');
      await output.write(
        `Successfully completed leader election (${type}) for partitions ${partitionList}\n`,
      );
    }
    if (unneededElections.length > 0) {
      const partitionList = unneededElections.map(toPartitionKey).join(', ');
      await output.write(`Valid replica already elected for partitions ${partitionList}\n`);
    }
    for (const result of failedElections) {
      const reason = formatJavaError(result.errorCode, result.errorMessage);
      await output.write(
        `Error completing leader election (${type}) for partition: ${toPartitionKey(result)}: ${reason}\n`,
      );
    }

    if (failedElections.length > 0) {
      throw new Error(`${failedElections.length} replica(s) could not be elected`);
    }
    return 0;
  },
};

/** Returns the partitions that the options name, or undefined for `--all-topic-partitions`. */
function parseSelectedPartitions(options: ToolOptions): readonly TopicPartition[] | undefined {
  if (SCOPE_OPTIONS.filter((name) => options.has(name)).length !== 1) {
    throw new Error(
      `One and only one of the following options is required: ${SCOPE_OPTIONS.join(', ')}`,
    );
  }

  const topic = options.value('topic');
  const partition = options.getInt('partition');
  const path = options.value('path-to-json-file');
  if (topic !== undefined && partition === undefined) {
    throw new Error('Missing required option(s): partition');
  }
  if (topic === undefined && partition !== undefined) {
    throw new Error('Option partition is only allowed if topic is used');
  }

  if (topic !== undefined && partition !== undefined) return [{ topic, partition }];
  return path === undefined ? undefined : readPartitionsFile(path, 'Replica election data');
}
