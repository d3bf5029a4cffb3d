/** Counts the records of this broker that retention and compaction may delete, from the segments of its logs. */
import type { BrokerServices } from '../api/context.ts';
import type { ConfigsByResource } from '../config/sources.ts';
import { resolveTopicLogConfig } from '../host/metadata/topic-log-config.ts';
import { type Expiry, expiringIn, type LedTopic } from '../inspect/expiring.ts';
import type { LogConfig } from '../log/log-config.ts';
import { findSegmentsOverRetentionSize } from '../log/retention.ts';
import type { Partition } from '../partition/partition.ts';
import { ledPartitions } from './sources/own-source.ts';

/** Counts the records in the partitions that this broker leads. */
export function expiringRecords(expiry: Expiry, services: BrokerServices) {
  const { image, nodeId, settings } = services;
  const topics = [...image.topicsByName.keys()].map((topic): LedTopic => {
    const configIn = (configs: ConfigsByResource): LogConfig => resolveTopicLogConfig(configs, nodeId, settings, topic);
    return {
      topic,
      rulesIn: configIn,
      count: async (which, atMs) => {
        let records = 0;
        for (const partition of ledPartitions(services, topic)) {
          const { logStartOffset, logEndOffset } = partition.log;
          const config = which === 'all' ? undefined : { ...configIn(image), ...which };
          const start = config === undefined ? logEndOffset : await startAfterRetention(partition, config, atMs);
          records += Math.max(0, start - logStartOffset);
        }
        return records;
      },
    };
  });
  return expiringIn(topics, image, expiry);
}

/**
 * Retention by time deletes whole segments, so that some of the expired records remain until all records of their segment have
 * expired.
 */
async function startAfterRetention({ log }: Partition, config: LogConfig, atMs: number): Promise<number> {
  const { logStartOffset, logEndOffset, highWatermark } = log;
  const { cleanupPolicy, retentionMs } = config;
  if (!cleanupPolicy.includes('delete') || logStartOffset === logEndOffset) return logStartOffset;
  const segments = log.segmentList();
  const excess = findSegmentsOverRetentionSize({
    segments,
    config,
    logStartOffset,
    logEndOffset,
    highWatermark,
    nowMs: atMs,
  }).length;
  const afterSize = excess === 0 ? logStartOffset : (segments[excess]?.baseOffset ?? logEndOffset);
  if (!(retentionMs >= 0)) return afterSize;
  const kept = await log.offsetForTimestamp(Math.max(0, atMs - retentionMs));
  return Math.max(afterSize, kept?.offset ?? logEndOffset);
}
