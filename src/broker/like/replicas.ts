/**
 * Imitates the broker count and replication factors of the cluster that a profile describes,
 * although fewer brokers may run here.
 */
import type { OlderRelease } from '../../api/context.ts';
import type { ImitatedBrokers } from '../../config/reader.ts';
import type { Profile } from '../../profile/profile.ts';

export function createImitatedBrokers(
  { brokers, settings, topics }: Profile,
  release: OlderRelease | undefined,
): ImitatedBrokers {
  const defaultFactor = Number(settings.get('default.replication.factor') ?? 1);
  const brokerCount =
    brokers ??
    [...topics.values()].reduce(
      (max, topic) => Math.max(max, topic.replicationFactor ?? 1),
      defaultFactor,
    );
  // Since Kafka 3.7, min.insync.replicas is capped at the replication factor. Only older releases
  // need the imitated factor of each topic.
  if (release?.behaviourFlags.limitsMinIsr !== false) return { count: brokerCount };

  // The requested factors are kept in memory, because the metadata log records only the replicas
  // that really exist.
  const replicationFactorByTopicId = new Map<string, number>();
  return {
    count: brokerCount,
    recordReplicationFactor(name, topicId, factor) {
      if (factor !== (topics.get(name)?.replicationFactor ?? brokerCount)) {
        replicationFactorByTopicId.set(topicId, factor);
      }
    },
    getReplicationFactor(
      { topic, topicId, replicas: { length: replicaCount } },
      registeredBrokerCount,
    ) {
      if (replicaCount < registeredBrokerCount || registeredBrokerCount >= brokerCount) {
        return replicaCount;
      }

      return (
        replicationFactorByTopicId.get(topicId) ??
        topics.get(topic)?.replicationFactor ??
        brokerCount
      );
    },
  };
}
