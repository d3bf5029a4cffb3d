/**
 * Finds the offsets that a log lacks after its recovery, as if a segment was removed or emptied.
 * Apache Kafka does not look for them, and gives the offsets of a lost end to new records.
 */
import { assembleBatch } from '../../wire/record-batch-builder.ts';
import { NO_TIMESTAMP } from '../../wire/record-batch.ts';
import type { MissingRecords } from '../log-contract.ts';
import type { Log } from '../log.ts';
import { isIndexFileName, parseOffsetFromFileName } from '../segments/segment-names.ts';

const MAX_OFFSETS_IN_BATCH = 2 ** 31 - 1;

/** What the directory has stored about a log, apart from its segments. */
export interface StoredLogFacts {
  readonly cleanShutdown: boolean;
  /** The files before the recovery. */
  readonly fileNames: readonly string[];
  readonly recoveryPoint: number;
  readonly highWatermark: number;
  readonly cleanerOffset: number;
  /** Whether other brokers have replicas, from which this one may get the records again. */
  isReplicated(): boolean;
}

type OffsetRange = Pick<MissingRecords, 'startOffset' | 'endOffset'>;

/** Call it right after the log is opened. Rejects with StorageFailure. */
export async function handleMissingRecords(
  log: Log,
  facts: StoredLogFacts,
  report: (missingRecords: MissingRecords) => void,
): Promise<void> {
  const { directory, leaderEpochs, logStartOffset, logEndOffset } = log;

  // The first leader epoch moves with the log's start, but a crash may come before it is saved.
  const formerStartOffset = leaderEpochs.earliestEntry?.startOffset ?? logStartOffset;
  if (formerStartOffset < logStartOffset) {
    leaderEpochs.truncateFromStart(logStartOffset);
    if (facts.cleanShutdown) {
      report({ directory, kind: 'gap', startOffset: formerStartOffset, endOffset: logStartOffset });
    }
  }

  for (const gap of findGaps(log, facts)) report({ directory, kind: 'gap', ...gap });

  if (logEndOffset >= facts.highWatermark) return;
  const range = { directory, startOffset: logEndOffset, endOffset: facts.highWatermark };
  if (logEndOffset >= facts.recoveryPoint) return report({ ...range, kind: 'unsyncedEnd' });
  // A replica that claimed these offsets would never fetch their records.
  if (facts.isReplicated()) return report({ ...range, kind: 'replicatedEnd' });

  report({ ...range, kind: 'skippedEnd' });
  await skipOffsets(log, facts.highWatermark);
}

function findGaps(log: Log, facts: StoredLogFacts): OffsetRange[] {
  const segments = log.segmentList();
  const isCompacted = log.config.cleanupPolicy.includes('compact');
  const gaplessFromOffset = isCompacted ? Number.POSITIVE_INFINITY : facts.cleanerOffset;
  const gaps: OffsetRange[] = [];
  let orphanedOffsets: readonly number[] | undefined;

  for (const [index, segment] of segments.entries()) {
    const endOffset = segments[index + 1]?.baseOffset;
    if (endOffset === undefined || endOffset <= log.logStartOffset) continue;

    // The time index usually names the last offset, which saves a read of the segment.
    const isWhole = segment.size > 0 && segment.indexes.hasEntriesAtOrAbove(endOffset - 1);
    if (isWhole) continue;

    orphanedOffsets ??= listOrphanedIndexOffsets(log, facts);
    const startOffset =
      endOffset > gaplessFromOffset
        ? Math.max(segment.readNextOffset(), gaplessFromOffset)
        : (orphanedOffsets.find((offset) => offset > segment.baseOffset) ?? endOffset);
    if (startOffset < endOffset) gaps.push({ startOffset, endOffset });
  }

  return gaps;
}

/** A compaction leaves gaps, too, but no index without its segment, unless a crash interrupts it. */
function listOrphanedIndexOffsets(
  log: Log,
  { cleanShutdown, fileNames }: StoredLogFacts,
): number[] {
  const baseOffsets = new Set(log.segmentList().map(({ baseOffset }) => baseOffset));
  return (cleanShutdown ? fileNames : [])
    .filter(isIndexFileName)
    .flatMap((name) => parseOffsetFromFileName(name) ?? [])
    .filter((offset) => !baseOffsets.has(offset))
    .toSorted((a, b) => a - b);
}

/**
 * Fills the log with empty batches, as a compaction leaves them. Consumers that have read the lost
 * records would skip new ones with the same offsets, and others would wait for the log's end.
 */
async function skipOffsets(log: Log, endOffset: number): Promise<void> {
  const leaderEpoch = Math.max(0, log.leaderEpochs.latestEpoch);

  while (log.logEndOffset < endOffset) {
    const batch = assembleBatch(Buffer.alloc(0), {
      baseOffset: log.logEndOffset,
      lastOffsetDelta: Math.min(endOffset - log.logEndOffset, MAX_OFFSETS_IN_BATCH) - 1,
      partitionLeaderEpoch: leaderEpoch,
      count: 0,
      baseTimestamp: NO_TIMESTAMP,
      maxTimestamp: NO_TIMESTAMP,
    });

    const result = log.append(batch, { leaderEpoch, origin: 'replication' });
    if (!result.ok) {
      throw log.failure ?? new Error(`${log.directory} refuses an empty batch: ${result.message}`);
    }
    await log.flush();
  }
}
