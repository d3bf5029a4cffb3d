/** Waits for a number of messages in a topic. */
import { formatCountWithNoun } from '../../basics/plural.ts';
import {
  validateMessagesOptions,
  type Message,
  readPartitionMessages,
  type MessagesOptions,
} from '../messages.ts';
import { getReadableEndOffset, readRecords } from '../../inspect/messages/records.ts';
import { ClockTimeSlicer } from '../../world/slices.ts';
import type { MessagesCondition, ConditionWatcher } from './condition.ts';
import { findTopic, type InspectionSource } from '../sources/source.ts';

const MAX_PREVIEW_MESSAGES = 5;
const MAX_PREVIEW_LENGTH = 80;

export function createMessagesWatcher(
  source: InspectionSource,
  condition: MessagesCondition,
): ConditionWatcher {
  const {
    topic,
    messages: expectedCount,
    partition,
    isolation = 'read_committed',
    decoded,
  } = condition;
  validateMessagesOptions({ isolation });

  const partitionSuffix = partition === undefined ? '' : `-${partition}`;
  return {
    description: `${formatCountWithNoun(expectedCount, 'message')} in ${topic}${partitionSuffix}`,
    check: async (isLastCheck) => {
      const { partitions, refusal } = (await findTopic(source, topic, partition)) ?? {};
      if (partitions === undefined) return { actualState: 'there is no such topic' };
      if (refusal?.fields?.referral !== undefined && !source.shouldRetryDuringOutage) throw refusal;

      const readMessages = (options: MessagesOptions) =>
        readPartitionMessages(partitions, source, topic, { isolation, ...options });

      // The offsets show whether there can be enough messages. If not, the messages are counted
      // only for the last check's error message.
      const maxMessageCount = partitions.reduce(
        (sum, readablePartition) =>
          sum +
          getReadableEndOffset(readablePartition, isolation) -
          readablePartition.log.logStartOffset,
        0,
      );
      if (maxMessageCount >= expectedCount) {
        const messages = await readMessages({ decoded });
        return messages.length >= expectedCount
          ? { value: messages }
          : { actualState: `there ${formatMessageCount(messages.length, messages)}` };
      }
      if (!isLastCheck) return { actualState: '' };

      let messageCount = 0;
      const timeSlicer = new ClockTimeSlicer(source.clock, { mayItemsBeSlow: true });
      const wholeLog = { from: 0, to: Number.POSITIVE_INFINITY };
      for (const readablePartition of partitions) {
        const records = readRecords(readablePartition, wholeLog, isolation, timeSlicer);
        for await (const _record of records) messageCount++;
      }

      const newestMessages = await readMessages({ limit: MAX_PREVIEW_MESSAGES });
      return { actualState: `there ${formatMessageCount(messageCount, newestMessages)}` };
    },
    isBlockableByTransactionIn: (name) => name === topic && isolation === 'read_committed',
    watch: (changeSignal) => source.watch?.({ topic }, changeSignal),
  };
}

function formatMessageCount(messageCount: number, newestMessages: readonly Message[]): string {
  if (messageCount === 0) return 'is none';

  const values = newestMessages
    .slice(-MAX_PREVIEW_MESSAGES)
    .map(({ value }) => JSON.stringify(value?.slice(0, MAX_PREVIEW_LENGTH) ?? null));
  const countText = messageCount === 1 ? 'is 1' : `are ${messageCount}`;
  return `${countText}, the newest: ${values.join(', ')}`;
}
