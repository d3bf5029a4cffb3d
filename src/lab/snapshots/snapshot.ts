/** Copies the logs and the metadata of a node into a snapshot. */
import { generateImageRecords } from '../../machine/metadata/image-records.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import type { Log } from '../../log/log.ts';
import type { Partition } from '../../partition/partition.ts';
import { formatDirectoryName } from '../../log/partition-directory-name.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import type { Files } from '../../world/files.ts';
import { inLanes, type SliceClock } from '../../world/slices.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { CopiedPartition } from './snapshot-folder.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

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

/** Copies that were made before clients were held, by their folders. A copy that has failed is undefined. */
export type EarlyCopies = Map<string, Copy | undefined>;

interface Copy {
  readonly log: Log;
  readonly state: string;
  readonly copied: CopiedPartition;
}

export interface Copying {
  readonly logsNow: () => readonly PlacedLog[];
  readonly files: Files;
  readonly clock: SliceClock;
  readonly folders: readonly string[];
}

const folderOf = ({ topic, index, place }: PlacedLog, { folders }: Copying): string =>
  `${folders[place]}/${formatDirectoryName(topic, index)}`;

/** A truncation raises the leader epoch, so equal states mean equal records. */
const stateOf = (log: Log): string => `${log.logStartOffset} ${log.logEndOffset} ${log.leaderEpochs.latestEpoch}`;

/** Copies the logs while clients go on. `copyLogs` repeats the copies that fail, and reports their errors. */
export async function copyEarly(copying: Copying): Promise<EarlyCopies> {
  const early: EarlyCopies = new Map();
  await eachFlushed(copying, async (placed) => {
    const folder = folderOf(placed, copying);
    early.set(folder, undefined);
    early.set(folder, await copyOne(placed, folder).catch(() => undefined));
  }).catch(() => undefined);
  return early;
}

/**
 * Copies the logs in slices, except those that have not changed since their early copy. Clients are held meanwhile, and what
 * coordinators still write is as harmless as between the copies of the brokers of a cluster.
 */
export async function copyLogs(copying: Copying, early: EarlyCopies): Promise<CopiedPartition[]> {
  const copied: CopiedPartition[] = [];
  const unchanged = new Set<Log>();
  const outdated = new Set(early.keys());
  for (const placed of copying.logsNow()) {
    const folder = folderOf(placed, copying);
    const copy = early.get(folder);
    if (copy?.log !== placed.log || copy.state !== stateOf(placed.log)) continue;
    copied.push(copy.copied);
    unchanged.add(placed.log);
    outdated.delete(folder);
  }
  await inLanes([...outdated], copying.clock, (folder) => copying.files.removeLater(folder));
  const logsNow = (): readonly PlacedLog[] => copying.logsNow().filter(({ log }) => !unchanged.has(log));
  await eachFlushed({ ...copying, logsNow }, async (placed) => {
    copied.push((await copyOne(placed, folderOf(placed, copying))).copied);
  });
  return copied;
}

/** Calls `run` for each log that has records, once its closed segments are on disk and can be shared. */
function eachFlushed({ logsNow, files, clock, folders }: Copying, run: (placed: PlacedLog) => Promise<void>): Promise<void> {
  const logs = logsNow().map(({ log }) => log);
  return whileUncompacted(logs, async () => {
    await inLanes(logs, clock, async (log) => {
      if (log.isClosed) return;
      if ((log.segmentList().at(-1)?.size ?? 0) > COPIED_BYTES) log.roll();
      await log.flush();
    });
    for (const folder of folders) files.makeDirectory(folder);
    await inLanes(logsNow(), clock, async (placed) => {
      if (placed.log.isClosed || placed.log.logEndOffset > 0) await run(placed);
    });
  });
}

async function copyOne({ topic, index, place, log }: PlacedLog, folder: string): Promise<Copy> {
  if (log.isClosed)
    throw new Refusal('conflict', `${formatPartitionName(topic, index)} was deleted or moved during the snapshot; try again`);
  const { completion: shared, ...offsets } = log.copyTo(folder);
  const state = stateOf(log);
  await shared;
  return { log, state, copied: { topic, index, place, ...offsets } };
}

export const recordsOf = (image: MetadataImage): readonly MetadataRecordDraft[] =>
  Array.from(generateImageRecords(image)).filter(({ kind }) => !OF_BROKERS.has(kind));

/** Pauses the log cleaner, which would replace segments during the copy. */
async function whileUncompacted<T>(logs: readonly Log[], run: () => Promise<T>): Promise<T> {
  const paused: Log[] = [];
  try {
    for (const log of logs) {
      paused.push(log);
      await log.compactionGate.pause();
    }
    return await run();
  } finally {
    for (const log of paused) log.compactionGate.resume();
  }
}
