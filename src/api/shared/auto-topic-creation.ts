/** Creates topics on demand, with the broker's defaults. */
import type { CreateTopicsRequest } from '../../wire/generated/create-topics.ts';
import type { RequestContext } from '../context.ts';
import { OFFSETS_TOPIC, SHARE_STATE_TOPIC, TRANSACTION_TOPIC } from '../../wire/topic-name.ts';

type CreatableTopic = CreateTopicsRequest['topics'][number];

/**
 * Starts to create the topics, and ignores failures: clients retry, as in Apache Kafka, and do not
 * learn the reason. If the disk has failed, the metadata log reports that itself.
 */
export function createTopicsInBackground(names: readonly string[], context: RequestContext): void {
  context.partitions.trackPendingWork(createTopics(names, context)).catch(() => undefined);
}

async function createTopics(names: readonly string[], context: RequestContext): Promise<void> {
  const topics = names.map((name) => buildAutoCreatedTopic(name, context));
  const request = {
    topics,
    timeoutMs: context.configs.int('request.timeout.ms'),
    validateOnly: false,
  };

  // If the quota is exceeded, no topic is created. The client is not throttled, because it did not
  // request the creation.
  const mutationQuota = context.quotaCharge?.createMutationQuota({ isStrict: true });
  await context.controller.submit('createTopics', request, {
    requester: context.requester,
    mayChangePartitions: mutationQuota?.tryConsume,
  });
}

function buildAutoCreatedTopic(
  name: string,
  { groups, transactions, getShareStateTopic }: RequestContext,
): CreatableTopic {
  switch (name) {
    case OFFSETS_TOPIC:
      return toCreatableTopic(groups.topic.definition);
    case TRANSACTION_TOPIC:
      return toCreatableTopic(transactions.topic.definition);
    case SHARE_STATE_TOPIC:
      return toCreatableTopic(getShareStateTopic());
    default:
      return toCreatableTopic({ name, partitions: -1, replicationFactor: -1, configs: {} });
  }
}

function toCreatableTopic({
  name,
  partitions,
  replicationFactor,
  configs,
}: RequestContext['groups']['topic']['definition']): CreatableTopic {
  return {
    name,
    numPartitions: partitions,
    replicationFactor,
    assignments: [],
    configs: Object.entries(configs).map(([configName, value]) => ({ name: configName, value })),
  };
}
