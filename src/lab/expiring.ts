/**
 * Counts the records of this broker that retention and compaction may delete, from the segments of
 * its logs.
 */
import type { BrokerServices } from '../api/context.ts';
import type { ConfigsByResource } from '../config/sources.ts';
import { resolveTopicLogConfig } from '../host/metadata/topic-log-config.ts';
import {
  type ExpiryScenario,
  countExpiringRecordsByTopic,
  type TopicExpiryCounter,
} from '../inspect/expiring.ts';
import type { LogConfig } from '../log/log-config.ts';
import { findSegmentsOverRetentionSize } from '../log/segments/retention.ts';
import type { Partition } from '../partition/partition.ts';
import { listLeaderPartitions } from './sources/own-source.ts';

/** Counts the records in the partitions that this broker leads. */
export function countExpiringRecords(expiry: ExpiryScenario, services: BrokerServices) {
  const { image, nodeId, settings } = services;
  const topics = [...image.topicsByName.keys()].map((topic): TopicExpiryCounter => {
    const resolveTopicConfig = (configs: ConfigsByResource): LogConfig =>
      resolveTopicLogConfig(configs, nodeId, settings, topic);

    return {
      topic,
      resolveRetentionRules: resolveTopicConfig,
      countExpiringRecords: async (retentionRules, atMs) => {
        let recordCount = 0;
        for (const partition of listLeaderPartitions(services, topic)) {
          const { logStartOffset, logEndOffset } = partition.log;
          // 'all' counts every record: a topic that becomes compacted may lose any of them.
          const config =
            retentionRules === 'all'
              ? undefined
              : { ...resolveTopicConfig(image), ...retentionRules };
          const newStartOffset =
            config === undefined
              ? logEndOffset
              : await computeStartOffsetAfterRetention(partition, config, atMs);
          recordCount += Math.max(0, newStartOffset - logStartOffset);
        }
        return recordCount;
      },
    };
  });

  return countExpiringRecordsByTopic(topics, image, expiry);
}

/**
 * Returns the first offset that the retention limits keep at `atMs`. The broker's retention by time
 * deletes whole segments, so some expired records remain until all records of their segment have
 * expired.
 */
async function computeStartOffsetAfterRetention(
  { log }: Partition,
  config: LogConfig,
  atMs: number,
): Promise<number> {
  const { logStartOffset, logEndOffset, highWatermark } = log;
  const { cleanupPolicy, retentionMs } = config;
  if (!cleanupPolicy.includes('delete') || logStartOffset === logEndOffset) return logStartOffset;

  const segments = log.segmentList();
  const excessSegmentCount = findSegmentsOverRetentionSize({
    segments,
    config,
    logStartOffset,
    logEndOffset,
    highWatermark,
    nowMs: atMs,
  }).length;
  const startOffsetAfterSizeRetention =
    excessSegmentCount === 0
      ? logStartOffset
      : (segments[excessSegmentCount]?.baseOffset ?? logEndOffset);
  if (!(retentionMs >= 0)) return startOffsetAfterSizeRetention;

  const firstRetainedRecord = await log.offsetForTimestamp(Math.max(0, atMs - retentionMs));
  return Math.max(startOffsetAfterSizeRetention, firstRetainedRecord?.offset ?? logEndOffset);
}
