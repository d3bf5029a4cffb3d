/** `kafka-leader-election`: Apache Kafka's LeaderElectionCommand. */
import { ELECTION_TYPES, electLeaders, type LeaderElectionResult } from '../../admin/cluster.ts';
import { placeOf, type TopicPartition } from '../../client/partition-offsets.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { javaError } from './java-errors.ts';
import { partitionsOfFile } from './partitions-file.ts';
import type { Tool } from './tool.ts';
import type { ToolOptions } from './tool-options.ts';

const SCOPES = ['topic', 'all-topic-partitions', 'path-to-json-file'];

export const KAFKA_LEADER_ELECTION: Tool = {
  namesExceptions: true,
  configOptions: ['admin.config', 'command-config'],
  async run({ client, options, out }) {
    const missing = ['bootstrap-server', 'election-type'].filter((name) => !options.has(name));
    if (missing.length > 0) throw new Error(`Missing required option(s): ${missing.join(', ')}`);
    const type = (options.value('election-type') ?? '').toUpperCase() as keyof typeof ELECTION_TYPES;
    if (!Object.hasOwn(ELECTION_TYPES, type))
      throw new Error(`Cannot parse argument '${options.value('election-type')}' of option election-type`);
    const partitions = partitionsOf(options);
    if (options.has('admin.config'))
      await out.write(
        'Option --admin.config has been deprecated and will be removed in a future version. Use --command-config instead.\n',
      );
    const results = await electLeaders(ELECTION_TYPES[type], partitions, client);
    const of = (...codes: readonly number[]): readonly LeaderElectionResult[] =>
      results.filter(({ errorCode }) => codes.includes(errorCode));
    const [done, unneeded] = [of(ErrorCode.NONE), of(ErrorCode.ELECTION_NOT_NEEDED)];
    const failed = results.filter((one) => !done.includes(one) && !unneeded.includes(one));
    if (done.length > 0)
      await out.write(`Successfully completed leader election (${type}) for partitions ${done.map(placeOf).join(', ')}\n`);
    if (unneeded.length > 0)
      await out.write(`Valid replica already elected for partitions ${unneeded.map(placeOf).join(', ')}\n`);
    for (const one of failed)
      await out.write(
        `Error completing leader election (${type}) for partition: ${placeOf(one)}: ${javaError(one.errorCode, one.errorMessage)}\n`,
      );
    if (failed.length > 0) throw new Error(`${failed.length} replica(s) could not be elected`);
    return 0;
  },
};

/** Returns undefined if the options select all partitions. */
function partitionsOf(options: ToolOptions): readonly TopicPartition[] | undefined {
  if (SCOPES.filter((name) => options.has(name)).length !== 1)
    throw new Error(`One and only one of the following options is required: ${SCOPES.join(', ')}`);
  const [topic, partition, path] = [options.value('topic'), options.int('partition'), options.value('path-to-json-file')];
  if (topic !== undefined && partition === undefined) throw new Error('Missing required option(s): partition');
  if (topic === undefined && partition !== undefined) throw new Error('Option partition is only allowed if topic is used');
  if (topic !== undefined && partition !== undefined) return [{ topic, partition }];
  return path === undefined ? undefined : partitionsOfFile(path, 'Replica election data');
}
