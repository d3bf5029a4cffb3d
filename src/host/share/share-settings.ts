/**
 * The broker configs of the share coordinator. Source: Kafka's broker configs of the same names.
 */
import type { ConfigReader } from '../../config/reader.ts';
import { toCompressionCodec } from '../coordinated-topic.ts';
import { SHARE_STATE_TOPIC } from '../../wire/topic-name.ts';

export type ShareSettings = ReturnType<typeof readShareSettings>;

export function readShareSettings(settings: Pick<ConfigReader, 'int'>) {
  return {
    machine: {
      updatesPerSnapshot: settings.int('share.coordinator.snapshot.update.records.per.snapshot'),
      coldSnapshotIntervalMs: settings.int('share.coordinator.cold.partition.snapshot.interval.ms'),
      pruneIntervalMs: settings.int('share.coordinator.state.topic.prune.interval.ms'),
    },
    writeTimeoutMs: settings.int('share.coordinator.write.timeout.ms'),
    codec: toCompressionCodec(settings.int('share.coordinator.state.topic.compression.codec')),
    topic: {
      name: SHARE_STATE_TOPIC,
      partitions: settings.int('share.coordinator.state.topic.num.partitions'),
      replicationFactor: settings.int('share.coordinator.state.topic.replication.factor'),
      configs: {
        'cleanup.policy': 'delete',
        'compression.type': 'producer',
        'segment.bytes': String(settings.int('share.coordinator.state.topic.segment.bytes')),
        'min.insync.replicas': String(settings.int('share.coordinator.state.topic.min.isr')),
        'retention.ms': '-1',
      },
    },
  };
}
