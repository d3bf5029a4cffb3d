/**
 * The deleted topics that the metadata log still knows. A broker may die before it has renamed
 * their directories, or be down while they are deleted. Apache Kafka keeps such directories as
 * strays.
 *
 * The reply to a large deletion does not wait for the directories, so the next startup completes
 * the deletion from this list. A new topic of the same name must inherit nothing:
 * `log/directories/checkpoints.ts` removes the name before it is used again, and coordinators delete the
 * offsets and the share state of missing topics when they load.
 */
import type { Log } from '../log/log.ts';
import type { TopicDeletionCheck } from '../log/directories/partition-loading.ts';
import { readMetadataRecord } from '../wire/metadata-record.ts';
import { iterateBatchRecords } from '../wire/record.ts';
import type { TimeSlicer } from '../world/slices.ts';

/**
 * Returns a function that tells whether the metadata log records the deletion of a topic. It reads
 * the log on its first call, which an ordinary startup never makes.
 */
export function createDeletedTopicCheck(
  metadataLog: Log | undefined,
  timeSlicer: TimeSlicer,
): TopicDeletionCheck {
  let removedTopicIds: Promise<ReadonlySet<string>> | undefined;
  return async (topicId) => {
    if (metadataLog === undefined) return false;

    // If the log cannot be read, no topic counts as deleted, because damage before the newest
    // snapshot must not prevent the startup. The folders of deleted topics are then renamed to
    // `-stray`, with a warning.
    removedTopicIds ??= readRemovedTopicIds(metadataLog, timeSlicer).catch(() => new Set<string>());
    return (await removedTopicIds).has(topicId);
  };
}

async function readRemovedTopicIds(
  metadataLog: Log,
  timeSlicer: TimeSlicer,
): Promise<ReadonlySet<string>> {
  const removedTopicIds = new Set<string>();
  for await (const batch of metadataLog.readBatches()) {
    // An uncommitted removal may still be truncated, so no directory may be deleted because of it.
    if (batch.lastOffset >= metadataLog.highWatermark) break;
    if (batch.isControl) continue;

    for (const { value } of iterateBatchRecords(batch)) {
      const record = value === null ? undefined : readMetadataRecord(value);
      if (record?.kind === 'RemoveTopicRecord') removedTopicIds.add(record.value.topicId);
      if (timeSlicer.shouldYield()) await timeSlicer.yieldToEventLoop();
    }
  }

  return removedTopicIds;
}
