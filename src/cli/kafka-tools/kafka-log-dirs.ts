/** `kafka-log-dirs`: Apache Kafka's LogDirsCommand. */
import { placeOf } from '../../client/partition-offsets.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { javaError } from './java-errors.ts';
import type { Tool } from './tool.ts';

const listOf = (text = ''): readonly string[] => text.split(',').filter((one) => one !== '');

export const KAFKA_LOG_DIRS: Tool = {
  async run({ client, options, out }) {
    const all = await client.brokerIds();
    const named = listOf(options.value('broker-list')).map(Number);
    const missing = named.filter((id) => !all.includes(id));
    if (missing.length > 0)
      throw new Error(
        `ERROR: The given brokers do not exist from --broker-list: ${missing.join(',')}. Current existent brokers: ${all.join(',')}`,
      );
    const topics = listOf(options.value('topic-list'));
    const asked = named.length === 0 ? all : named;
    await out.write('Querying brokers for log directories information\n');
    const brokers = await Promise.all(
      asked.map(async (broker) => {
        const { results } = await client.broker(broker, 'describeLogDirs', { topics: null });
        const logDirs = results.map(({ errorCode, logDir, topics: found }) => ({
          partitions: found
            .filter(({ name }) => topics.length === 0 || topics.includes(name))
            .flatMap(({ name, partitions }) =>
              partitions.map(({ partitionIndex, partitionSize, offsetLag, isFutureKey }) => ({
                partition: placeOf({
                  topic: name,
                  partition: partitionIndex,
                }),
                size: Number(partitionSize),
                offsetLag: Number(offsetLag),
                isFuture: isFutureKey,
              })),
            ),
          error: errorCode === ErrorCode.NONE ? null : javaError(errorCode).replace(/:.*/, ''),
          logDir,
        }));
        return { broker, logDirs };
      }),
    );
    await out.write(`Received log directory information from brokers ${asked.join(',')}\n`);
    await out.write(`${JSON.stringify({ brokers, version: 1 })}\n`);
    return 0;
  },
};
