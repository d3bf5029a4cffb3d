/** Converts a topic's configs to the typed values that its logs use. */
import { safeInteger } from '../../basics/safe-integer.ts';
import type { CleanupPolicy, CompressionType, LogConfig, MessageTimestampType } from '../../log/log-config.ts';
import { type ConfigLayers, configLayers, type ConfigsByResource } from '../../config/sources.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { topicConfigValue } from '../../config/topic-configs.ts';

/** The effective log config of a topic. A topic that does not exist gets the broker's defaults. */
export function logConfigOf(configs: ConfigsByResource, nodeId: number, brokerConfigs: BrokerConfigs, topic: string): LogConfig {
  return logConfigFrom(configs.configsOf(ConfigResourceType.TOPIC, topic), configLayers(configs, nodeId, brokerConfigs));
}

function logConfigFrom(own: ReadonlyMap<string, string>, layers: ConfigLayers): LogConfig {
  const text = (name: string): string => topicConfigValue(name, own, layers) ?? '';
  const number = (name: string): number => safeInteger(Number(text(name)));
  const internalSegmentBytes = text('internal.segment.bytes');
  return {
    segmentBytes: internalSegmentBytes === '' ? number('segment.bytes') : Number(internalSegmentBytes),
    segmentMs: number('segment.ms'),
    segmentJitterMs: number('segment.jitter.ms'),
    segmentIndexBytes: number('segment.index.bytes'),
    indexIntervalBytes: number('index.interval.bytes'),
    retentionMs: number('retention.ms'),
    retentionBytes: number('retention.bytes'),
    fileDeleteDelayMs: number('file.delete.delay.ms'),
    flushMessages: number('flush.messages'),
    flushMs: number('flush.ms'),
    maxMessageBytes: number('max.message.bytes'),
    maxDecompressedMessageBytes: number('max.decompressed.message.bytes'),
    messageTimestampType: text('message.timestamp.type') as MessageTimestampType,
    messageTimestampBeforeMaxMs: number('message.timestamp.before.max.ms'),
    messageTimestampAfterMaxMs: number('message.timestamp.after.max.ms'),
    cleanupPolicy: text('cleanup.policy')
      .split(',')
      .filter((policy) => policy !== '') as CleanupPolicy[],
    deleteRetentionMs: number('delete.retention.ms'),
    minCompactionLagMs: number('min.compaction.lag.ms'),
    maxCompactionLagMs: number('max.compaction.lag.ms'),
    minCleanableDirtyRatio: number('min.cleanable.dirty.ratio'),
    compressionType: text('compression.type') as CompressionType,
    compressionLevels: {
      gzip: number('compression.gzip.level'),
      lz4: number('compression.lz4.level'),
      zstd: number('compression.zstd.level'),
    },
    minInsyncReplicas: number('min.insync.replicas'),
  };
}
