/** Copies the logs and the metadata of a node into a snapshot. */
import { imageRecords } from '../../machine/metadata/image-records.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import type { Log } from '../../log/log.ts';
import type { Partition } from '../../partition/partition.ts';
import { directoryName } from '../../log/partition-directory-name.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import type { Files } from '../../world/files.ts';
import { inLanes, type SliceClock } from '../../world/slices.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { CopiedPartition } from './snapshot-folder.ts';

/** A larger active segment is rolled first, because closed segments are shared and not copied. */
const COPIED_BYTES = 1024 * 1024;
/** Records that describe this node, and not the state of the cluster. */
const OF_BROKERS: ReadonlySet<string> = new Set(['FeatureLevelRecord', 'RegisterBrokerRecord', 'RegisterControllerRecord']);

export interface PlacedLog {
  readonly topic: string;
  readonly index: number;
  readonly log: Log;
  /** Index of the snapshot folder to which the log is copied. */
  readonly place: number;
}

export function checkOnline({ failure, name }: Partition): void {
  if (failure !== ErrorCode.NONE)
    throw new Refusal('conflict', `the log directory of ${name} is offline; a snapshot needs all log directories`);
}

/**
 * Copies the logs in slices. Clients are held meanwhile, and what coordinators still write is as harmless as between the copies
 * of the brokers of a cluster.
 */
export function copyLogs(
  logsNow: () => readonly PlacedLog[],
  files: Files,
  clock: SliceClock,
  folders: readonly string[],
): Promise<CopiedPartition[]> {
  const logs = logsNow().map(({ log }) => log);
  return whileUncompacted(logs, async () => {
    await inLanes(logs, clock, async (log) => {
      if (log.isClosed) return;
      if ((log.segmentList().at(-1)?.size ?? 0) > COPIED_BYTES) log.roll();
      // Closed segments have to be on disk before they are shared.
      await log.flush();
    });
    for (const folder of folders) files.makeDirectory(folder);
    const copied: CopiedPartition[] = [];
    await inLanes(logsNow(), clock, async ({ topic, index, place, log }) => {
      if (log.isClosed) throw new Refusal('conflict', `${topic}-${index} was deleted or moved during the snapshot; try again`);
      if (log.logEndOffset === 0) return;
      const { shared, ...offsets } = log.copyTo(`${folders[place]}/${directoryName(topic, index)}`);
      copied.push({ topic, index, place, ...offsets });
      await shared;
    });
    return copied;
  });
}

export const recordsOf = (image: MetadataImage): readonly MetadataRecordDraft[] =>
  Array.from(imageRecords(image)).filter(({ kind }) => !OF_BROKERS.has(kind));

/** Pauses the log cleaner, which would replace segments during the copy. */
async function whileUncompacted<T>(logs: readonly Log[], run: () => Promise<T>): Promise<T> {
  const paused: Log[] = [];
  try {
    for (const log of logs) {
      paused.push(log);
      await log.compaction.pause();
    }
    return await run();
  } finally {
    for (const log of paused) log.compaction.resume();
  }
}
