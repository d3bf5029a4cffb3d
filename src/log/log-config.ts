/**
 * The configs of a topic as plain values for its logs: parsed once per config change, read on every
 * append.
 *
 * The fields are named like Kafka's topic configs, in camel case, and have the same units. Values
 * above 2^53, which mean "never" in Kafka, become `Number.MAX_SAFE_INTEGER`.
 */

export type CleanupPolicy = 'delete' | 'compact';
export type CompressionType = 'producer' | 'uncompressed' | 'gzip' | 'snappy' | 'lz4' | 'zstd';
export type MessageTimestampType = 'CreateTime' | 'LogAppendTime';

/** Apache Kafka's defaults for topic configs. A test compares them with protocol/configs.json. */
export const DEFAULT_LOG_CONFIG = {
  segmentBytes: 1_073_741_824,
  segmentMs: 604_800_000,
  segmentJitterMs: 0,
  segmentIndexBytes: 10_485_760,
  indexIntervalBytes: 4096,
  /** -1: no limit. */
  retentionMs: 604_800_000,
  /** -1: no limit. */
  retentionBytes: -1,
  fileDeleteDelayMs: 60_000,
  flushMessages: Number.MAX_SAFE_INTEGER,
  flushMs: Number.MAX_SAFE_INTEGER,
  maxMessageBytes: 1_048_588,
  /** Largest uncompressed size of a record in a compressed batch. */
  maxDecompressedMessageBytes: 2_147_483_639,
  messageTimestampType: 'CreateTime' as MessageTimestampType,
  messageTimestampBeforeMaxMs: Number.MAX_SAFE_INTEGER,
  messageTimestampAfterMaxMs: 3_600_000,
  cleanupPolicy: ['delete'] as readonly CleanupPolicy[],
  deleteRetentionMs: 86_400_000,
  minCompactionLagMs: 0,
  maxCompactionLagMs: Number.MAX_SAFE_INTEGER,
  minCleanableDirtyRatio: 0.5,
  compressionType: 'producer' as CompressionType,
  /** The level of each codec for batches that the broker compresses. Snappy has no levels. */
  compressionLevels: { gzip: -1, lz4: 9, zstd: 3 },
  minInsyncReplicas: 1,
};

export type LogConfig = Readonly<typeof DEFAULT_LOG_CONFIG>;
