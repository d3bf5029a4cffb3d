/** The broker configs of the group coordinator. Source: Kafka's broker configs of the same names. */
import type { ConfigReader } from '../../config/reader.ts';
import type { ConsumerGroupConfig, GroupConfig } from '../../machine/group/input.ts';
import { codecOf } from '../coordinated-topic.ts';
import { OFFSETS_TOPIC } from '../../wire/topic-name.ts';

export type GroupSettings = ReturnType<typeof groupSettingsOf>;

const MS_PER_MINUTE = 60_000;

export function groupSettingsOf(
  settings: Pick<ConfigReader, 'int' | 'long'>,
  consumer: ConsumerGroupConfig,
  older?: GroupConfig['olderReleaseBehaviour'],
) {
  return {
    machine: {
      groupMaxSize: settings.int('group.max.size'),
      groupInitialRebalanceDelayMs: settings.int('group.initial.rebalance.delay.ms'),
      offsetMetadataMaxBytes: settings.int('offset.metadata.max.bytes'),
      offsetsRetentionMs: settings.int('offsets.retention.minutes') * MS_PER_MINUTE,
      offsetsRetentionCheckIntervalMs: settings.long('offsets.retention.check.interval.ms'),
      olderReleaseBehaviour: older,
      consumer,
    },
    groupMinSessionTimeoutMs: settings.int('group.min.session.timeout.ms'),
    groupMaxSessionTimeoutMs: settings.int('group.max.session.timeout.ms'),
    offsetsCommitTimeoutMs: settings.int('offsets.commit.timeout.ms'),
    offsetsTopicCodec: codecOf(settings.int('offsets.topic.compression.codec')),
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
