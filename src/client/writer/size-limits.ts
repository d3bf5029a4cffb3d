/** Tells which config of a topic a batch has exceeded, since a Produce response does not. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Kafka } from '../kafka.ts';
import { fetchTopicLimits } from './topic-leaders.ts';

/** Names the config, its value if the user may read it, and the remedy. */
export async function explainSizeLimit(
  kafka: Kafka,
  topic: string,
  errorCode: number,
): Promise<string> {
  const { maxBatchBytes, limitingConfig } = await fetchTopicLimits(kafka, topic);
  const refusingConfig =
    errorCode === ErrorCode.RECORD_LIST_TOO_LARGE ? 'segment.bytes' : 'max.message.bytes';

  const limit =
    limitingConfig === undefined
      ? `the limit is ${refusingConfig} of topic ${topic}`
      : `${limitingConfig} of topic ${topic} is ${maxBatchBytes}`;
  return `${limit}; raise it, or write smaller records`;
}
