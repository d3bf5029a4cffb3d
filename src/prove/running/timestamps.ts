/**
 * Gives the input the same timestamps in every run, because results in windows of time depend on
 * them.
 */
import { alterConfigs } from '../../admin/configs.ts';
import type { Kafka } from '../../client/kafka.ts';
import { fetchTopics } from '../../client/metadata.ts';
import { throwOnErrorCode } from '../../client/protocol-errors.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import type { InputRecord } from '../setup.ts';

const MS_PER_MINUTE = 60_000;
const UNLIMITED = String(Number.MAX_SAFE_INTEGER);

const TIMESTAMP_LIMIT_CONFIGS = [
  'message.timestamp.before.max.ms',
  'message.timestamp.after.max.ms',
];

/** Returns the record's timestamp, or undefined if it has none. Kafka writes -1 for none. */
const getExplicitTimestamp = ({ timestamp = -1 }: InputRecord): number | undefined =>
  timestamp < 0 ? undefined : timestamp;

/**
 * Gives a record without a timestamp the time of the one before it, plus a millisecond. Input
 * without any timestamps begins at a whole minute, so that it lies in one time window, and no order
 * among its partitions makes a record late.
 */
export function withTimestamps(input: readonly InputRecord[], nowMs: number): InputRecord[] {
  const explicitTimestamps = input.map(getExplicitTimestamp);
  const firstExplicitIndex = explicitTimestamps.findIndex((timestamp) => timestamp !== undefined);
  const firstExplicitMs = explicitTimestamps[firstExplicitIndex];

  let nextMs =
    firstExplicitMs === undefined
      ? nowMs - (nowMs % MS_PER_MINUTE)
      : Math.max(0, firstExplicitMs - firstExplicitIndex);
  return input.map((record) => {
    const timestamp = getExplicitTimestamp(record) ?? nextMs;
    nextMs = timestamp + 1;
    return { ...record, timestamp };
  });
}

/**
 * Changes the configs so that the input keeps its timestamps. The other topics accept any
 * timestamp, too, because results often have that of their input.
 */
export async function allowAnyTimestamps(
  isInput: (topic: string) => boolean,
  kafka: Kafka,
): Promise<void> {
  const setConfigs = async (
    type: number,
    name: string,
    configs: readonly (readonly [string, string])[],
  ): Promise<void> => {
    const { errorCode, errorMessage } = await alterConfigs(
      { type, name },
      { added: configs },
      kafka,
    );
    throwOnErrorCode(
      name === '' ? 'the broker' : `topic ${name}`,
      'does not accept the timestamps of the input',
      errorCode,
      errorMessage,
    );
  };

  const buildUnlimitedConfigs = (prefix: string) =>
    TIMESTAMP_LIMIT_CONFIGS.map((limit) => [`${prefix}${limit}`, UNLIMITED] as const);
  const inputTopicConfigs = [
    ...buildUnlimitedConfigs(''),
    ['message.timestamp.type', 'CreateTime'] as const,
  ];

  const topics = (await fetchTopics(kafka)).filter(({ isInternal }) => !isInternal);
  await Promise.all([
    setConfigs(ConfigResourceType.BROKER, '', buildUnlimitedConfigs('log.')),
    ...topics.map(({ name }) =>
      setConfigs(
        ConfigResourceType.TOPIC,
        name,
        isInput(name) ? inputTopicConfigs : buildUnlimitedConfigs(''),
      ),
    ),
  ]);
}
