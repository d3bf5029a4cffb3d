/** Converts a topic's configs to the typed values that its logs use. */
import { clampToSafeInteger } from '../../basics/safe-integer.ts';
import type {
  CleanupPolicy,
  CompressionType,
  LogConfig,
  MessageTimestampType,
} from '../../log/log-config.ts';
import type { ConfigLayers, ConfigsByResource } from '../../config/sources.ts';
import { buildConfigLayers } from '../../config/valid-layers.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { resolveTopicConfigValue } from '../../config/topic-configs.ts';

/** The effective log config of a topic. A topic that does not exist gets the broker's defaults. */
export function resolveTopicLogConfig(
  configs: ConfigsByResource,
  nodeId: number,
  brokerConfigs: BrokerConfigs,
  topic: string,
): LogConfig {
  return buildLogConfig(
    configs.configsOf(ConfigResourceType.TOPIC, topic),
    buildConfigLayers(configs, nodeId, brokerConfigs),
  );
}

function buildLogConfig(
  topicConfigs: ReadonlyMap<string, string>,
  layers: ConfigLayers,
): LogConfig {
  const getString = (name: string): string =>
    resolveTopicConfigValue(name, topicConfigs, layers) ?? '';
  const getNumber = (name: string): number => clampToSafeInteger(Number(getString(name)));

  const internalSegmentBytes = getString('internal.segment.bytes');
  return {
    segmentBytes:
      internalSegmentBytes === '' ? getNumber('segment.bytes') : Number(internalSegmentBytes),
    segmentMs: getNumber('segment.ms'),
    segmentJitterMs: getNumber('segment.jitter.ms'),
    segmentIndexBytes: getNumber('segment.index.bytes'),
    indexIntervalBytes: getNumber('index.interval.bytes'),
    retentionMs: getNumber('retention.ms'),
    retentionBytes: getNumber('retention.bytes'),
    fileDeleteDelayMs: getNumber('file.delete.delay.ms'),
    flushMessages: getNumber('flush.messages'),
    flushMs: getNumber('flush.ms'),
    maxMessageBytes: getNumber('max.message.bytes'),
    maxDecompressedMessageBytes: getNumber('max.decompressed.message.bytes'),
    messageTimestampType: getString('message.timestamp.type') as MessageTimestampType,
    messageTimestampBeforeMaxMs: getNumber('message.timestamp.before.max.ms'),
    messageTimestampAfterMaxMs: getNumber('message.timestamp.after.max.ms'),
    cleanupPolicy: getString('cleanup.policy')
      .split(',')
      .filter((policy) => policy !== '') as CleanupPolicy[],
    deleteRetentionMs: getNumber('delete.retention.ms'),
    minCompactionLagMs: getNumber('min.compaction.lag.ms'),
    maxCompactionLagMs: getNumber('max.compaction.lag.ms'),
    minCleanableDirtyRatio: getNumber('min.cleanable.dirty.ratio'),
    compressionType: getString('compression.type') as CompressionType,
    compressionLevels: {
      gzip: getNumber('compression.gzip.level'),
      lz4: getNumber('compression.lz4.level'),
      zstd: getNumber('compression.zstd.level'),
    },
    minInsyncReplicas: getNumber('min.insync.replicas'),
  };
}
