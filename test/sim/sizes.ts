/**
 * Lets a seed choose the broker's internal sizes, the traits of its disk, and how soon data expires. Small logs then take the
 * paths of large ones, and segments roll and disappear while a request waits for the disk.
 */
import type { InternalSizes } from '../../src/config/internal-sizes.ts';
import type { DiskTraits } from './disk-timing.ts';
import type { Plan } from './environment.ts';
import type { Settings } from './layouts.ts';
import { SeededRandom } from './seeded-random.ts';

/** Most batches of the workloads have 80 to 300 bytes. A read or a scan needs room for a header of 61. */
const TINY_SIZES: Readonly<Record<keyof InternalSizes, readonly number[]>> = {
  tailCacheBytes: [0, 0, 2048, 8192],
  tailCacheBypassBytes: [1, 150, 500],
  maxRecentBytes: [0, 300],
  maxSyncReadBytes: [0, 300],
  maxReadBytes: [300, 2000],
  minFileRangeBytes: [100, 500],
  scanChunkBytes: [300, 2000],
  maxSyncScanBytes: [0, 200],
  readAheadChunkBytes: [200, 2000],
  maxOpenFiles: [2, 8],
  maxBlockingNs: [64, 1024],
  maxEagerlyCreatedFolders: [1, 2],
  maxRenamesBeforeReply: [0, 1],
  newPartitionsPerStep: [1, 2],
  moveStepBytes: [1, 500],
  producerIdsPerBlock: [1, 3],
  replayedRecordsPerStep: [1, 2],
  subscribedTopicsPerStep: [1],
  maxInlineAssignmentSize: [0, 4],
  metadataReadBytes: [300, 2000],
  snapshotRecordsPerBatch: [2, 10],
};

/** Has random numbers of its own, so that a new size leaves the rest of a plan as it is. The plan's own settings stay. */
export function withSizes(plan: Plan): Plan {
  const random = new SeededRandom(plan.seed ^ 0x0051_2e50);
  const tinyQuarters = random.pick([0, 1, 2, 3, 3]);
  if (tinyQuarters === 0) return plan;

  const tiny = Object.entries(TINY_SIZES).filter(() => random.below(4) < tinyQuarters);
  const sizes = Object.fromEntries(tiny.map(([name, choices]) => [name, random.pick(choices)]));
  const disk: DiskTraits = {
    pageCache: random.pick(['warm', 'cold', 'cold', 'unknown']),
    readSlowdown: random.pick([1, 6, 6]),
    writeSlowdown: random.pick([0, 1, 1, 2]),
    hasBusyFolders: random.oneIn(3),
  };
  const settings = {
    'log.initial.task.delay.ms': random.pick(['0', '0', '500']),
    ...(random.oneIn(3) && { 'replica.fetch.max.bytes': random.pick(['300', '2000']) }),
  };
  return { ...plan, sizes, disk, settings: { ...settings, ...plan.settings } };
}

/** For workloads whose checkers do not need the whole history of the coordinators' logs. */
export function withEarlyCleanup(plan: Plan, random: SeededRandom): Plan {
  // Each run of a job costs steps on every broker.
  const intervalsMs = plan.layout === 'single broker' ? ['20', '100'] : ['100', '300'];
  const cleaner = random.oneIn(3) && {
    'log.roll.ms': random.pick(['100', '1000']),
    'log.cleaner.backoff.ms': random.pick(intervalsMs),
    'log.cleaner.delete.retention.ms': random.pick(['0', '86400000']),
    'log.cleaner.dedupe.buffer.size': '2000000',
  };
  return { ...plan, settings: { ...plan.settings, ...cleaner, 'log.retention.check.interval.ms': random.pick(intervalsMs) } };
}

/** The configs of a topic that keeps its records only for moments. */
export function chooseShortRetention(random: SeededRandom): Settings {
  const byTime = { 'retention.ms': random.pick(['0', '1000', '2000']) };
  const bySize = { 'retention.bytes': random.pick(['0', '500', '2000']) };
  return { 'segment.ms': random.pick(['1', '100']), ...random.pick([byTime, bySize, bySize, { ...byTime, ...bySize }]) };
}
