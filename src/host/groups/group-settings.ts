/**
 * The broker configs of the group coordinator. Source: Kafka's broker configs of the same names.
 */
import type { ConfigReader } from '../../config/reader.ts';
import type { ConsumerGroupConfig, GroupConfig } from '../../machine/group/input.ts';
import { toCompressionCodec } from '../coordinated-topic.ts';
import { OFFSETS_TOPIC } from '../../wire/topic-name.ts';

export type GroupSettings = ReturnType<typeof readGroupSettings>;

const MS_PER_MINUTE = 60_000;

export function readGroupSettings(
  settings: Pick<ConfigReader, 'int' | 'long'>,
  consumerGroupConfig: ConsumerGroupConfig,
  olderReleaseBehaviour?: GroupConfig['olderReleaseBehaviour'],
) {
  return {
    // The config of the coordinator's state machine.
    machine: {
      groupMaxSize: settings.int('group.max.size'),
      groupInitialRebalanceDelayMs: settings.int('group.initial.rebalance.delay.ms'),
      offsetMetadataMaxBytes: settings.int('offset.metadata.max.bytes'),
      offsetsRetentionMs: settings.int('offsets.retention.minutes') * MS_PER_MINUTE,
      offsetsRetentionCheckIntervalMs: settings.long('offsets.retention.check.interval.ms'),
      olderReleaseBehaviour,
      consumer: consumerGroupConfig,
    },
    groupMinSessionTimeoutMs: settings.int('group.min.session.timeout.ms'),
    groupMaxSessionTimeoutMs: settings.int('group.max.session.timeout.ms'),
    offsetsCommitTimeoutMs: settings.int('offsets.commit.timeout.ms'),
    offsetsTopicCodec: toCompressionCodec(settings.int('offsets.topic.compression.codec')),
    offsetsTopic: {
      name: OFFSETS_TOPIC,
      partitions: settings.int('offsets.topic.num.partitions'),
      replicationFactor: settings.int('offsets.topic.replication.factor'),
      configs: {
        'cleanup.policy': 'compact',
        'compression.type': 'producer',
        'segment.bytes': String(settings.int('offsets.topic.segment.bytes')),
      },
    },
  };
}
