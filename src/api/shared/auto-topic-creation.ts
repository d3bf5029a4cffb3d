/** Creates topics on demand, with the broker's defaults. */
import type { CreateTopicsRequest } from '../../wire/generated/create-topics.ts';
import type { Context } from '../context.ts';
import { OFFSETS_TOPIC, SHARE_STATE_TOPIC, TRANSACTION_TOPIC } from '../../wire/topic-name.ts';

type CreatableTopic = CreateTopicsRequest['topics'][number];

/**
 * Does not wait: clients retry, as in Apache Kafka, and do not learn the reason for a failure. The metadata log reports a failed
 * disk.
 */
export function createTopicsLater(names: readonly string[], context: Context): void {
  context.partitions.track(createTopics(names, context)).catch(() => undefined);
}

async function createTopics(names: readonly string[], context: Context): Promise<void> {
  const topics = names.map((name) => creatableTopic(name, context));
  const request = { topics, timeoutMs: context.configs.int('request.timeout.ms'), validateOnly: false };
  // If the quota is exceeded, no topic is created. The client is not throttled, because it did not request the creation.
  const mayChangePartitions = context.charge?.mutations(true).apply;
  await context.controller.submit('createTopics', request, { requester: context.requester, mayChangePartitions });
}

function creatableTopic(name: string, { groups, transactions, shareStateTopic }: Context): CreatableTopic {
  switch (name) {
    case OFFSETS_TOPIC:
      return topicOf(groups.topic.asCreated);
    case TRANSACTION_TOPIC:
      return topicOf(transactions.topic.asCreated);
    case SHARE_STATE_TOPIC:
      return topicOf(shareStateTopic());
    default:
      return topicOf({ name, partitions: -1, replicationFactor: -1, configs: {} });
  }
}

function topicOf({ name, partitions, replicationFactor, configs }: Context['groups']['topic']['asCreated']): CreatableTopic {
  return {
    name,
    numPartitions: partitions,
    replicationFactor,
    assignments: [],
    configs: Object.entries(configs).map(([config, value]) => ({ name: config, value })),
  };
}
