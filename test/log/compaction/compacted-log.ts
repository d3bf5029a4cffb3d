/**
 * Opens a log directory with one compacted log on an in-memory disk, and a cleaner whose threads run in the event loop of the
 * test.
 */
import { serveCompaction } from '../../../src/log/compaction/thread-worker.ts';
import { CompactionThread } from '../../../src/log/compaction/compaction-thread.ts';
import { computeCleanableRange } from '../../../src/log/compaction/cleanable-range.ts';
import { type LogCompactionResult, compactLog } from '../../../src/log/compaction/log-compaction.ts';
import { type CleanerSettings, LogCleaner, type LogCleanerOptions } from '../../../src/log/compaction/log-cleaner.ts';
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../../src/log/log-config.ts';
import type { AppendOptions } from '../../../src/log/log-contract.ts';
import { DEFAULT_DYNAMIC_LOG_SETTINGS } from '../../../src/log/directories/log-directory-options.ts';
import { LogDirectory } from '../../../src/log/directories/log-directory.ts';
import type { Log } from '../../../src/log/log.ts';
import { Throttle } from '../../../src/log/compaction/throttle.ts';
import { type BatchDraft, buildBatch } from '../../../src/wire/record-batch-builder.ts';
import { decodeBatchRecords } from '../../../src/wire/record.ts';
import { createInlineThreads } from '../../../src/world/inline-threads.ts';
import type { Threads } from '../../../src/world/threads.ts';
import { VirtualClock } from '../../../src/world/virtual-clock.ts';
import { FakeFiles } from '../../sim/fake-files.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { TOPIC_ID, turn } from '../log-fixture.ts';

export const DATA = '/data';
const IDENTITY = { clusterId: '4L6g3nShT-eMCtK--X86sw', nodeId: 1, directoryId: 'U0NSzs5MRFCWG_YBqsIJvA' };
export const NOW = 1_700_000_000_000;

const COMPACTED: LogConfig = {
  ...DEFAULT_LOG_CONFIG,
  cleanupPolicy: ['compact'],
  segmentBytes: 1_000_000,
  messageTimestampAfterMaxMs: Number.MAX_SAFE_INTEGER,
};

export const SETTINGS: CleanerSettings = {
  threads: 1,
  dedupeBufferBytes: 4 * 1024 * 1024,
  loadFactor: 0.9,
  ioBufferBytes: 4096,
  maxBytesPerSecond: Number.MAX_VALUE,
  backoffMs: 15_000,
};

/**
 * Disables the background jobs of the log directory. These tests simulate days, in which the jobs would run thousands of times.
 */
const NEVER = Number.MAX_SAFE_INTEGER;
const IDLE = {
  flushOffsetCheckpointIntervalMs: NEVER,
  flushStartOffsetCheckpointIntervalMs: NEVER,
  highWatermarkCheckpointIntervalMs: NEVER,
  retentionCheckIntervalMs: NEVER,
  producerIdExpirationCheckIntervalMs: NEVER,
};

export interface CompactedFixture {
  readonly files: FakeFiles;
  readonly clock: VirtualClock;
  readonly directory: LogDirectory;
  readonly log: Log;
  readonly threads: Threads;
}

export async function openCompacted(
  config: Partial<LogConfig> = {},
  o: { readonly files?: FakeFiles; readonly clock?: VirtualClock } = {},
): Promise<CompactedFixture> {
  const clock = o.clock ?? new VirtualClock(NOW);
  const files = o.files ?? new FakeFiles(() => clock.now());
  const directory = await LogDirectory.open({
    files,
    clock,
    random: new SeededRandom(1),
    path: DATA,
    identity: IDENTITY,
    dynamicSettings: { ...DEFAULT_DYNAMIC_LOG_SETTINGS, verifiesTransactions: false },
    ...IDLE,
  });
  const all = { ...COMPACTED, ...config };
  await directory.openLogs(() => all);
  const log = await directory.create('keyed', 0, TOPIC_ID, all);
  const threads = createInlineThreads(clock, (parent) => serveCompaction(parent, files));
  return { files, clock, directory, log, threads };
}

export interface Entry {
  readonly key: string | null;
  /** Null for a tombstone. */
  readonly value: string | null;
  readonly timestamp?: number;
}

/** Parses entries such as `a=1 b=2 a=`. The last one is a tombstone. */
export const entries = (text: string): Entry[] =>
  text.split(' ').map((pair) => {
    const [key = '', value = ''] = pair.split('=');
    return { key, value: value === '' ? null : value };
  });

/** Appends one batch and advances the high watermark to the log end. */
export async function put(log: Log, records: readonly Entry[], draft: Partial<BatchDraft> = {}): Promise<number> {
  const bytes = buildBatch({
    baseOffset: 0,
    partitionLeaderEpoch: -1,
    records: records.map(({ key, value, timestamp = NOW }) => ({
      key: key === null ? null : Buffer.from(key),
      value: value === null ? null : Buffer.from(value),
      timestamp,
    })),
    ...draft,
  });
  return append(log, bytes);
}

export async function append(log: Log, bytes: Buffer, origin: AppendOptions['origin'] = 'client'): Promise<number> {
  const result = log.append(bytes, { leaderEpoch: 0, origin });
  if (!result.ok) throw new Error(`refused with ${result.error}: ${result.message}`);
  await turn();
  log.setHighWatermark(log.logEndOffset);
  return result.firstOffset;
}

/** Compacts the log once, without checking its dirty ratio or its cleaner offset. */
export async function clean(
  { clock, threads, log }: CompactedFixture,
  firstDirtyOffset?: number,
  maxKeys = 1000,
): Promise<LogCompactionResult> {
  const thread = new CompactionThread({ threads, clock, throttle: new Throttle(clock, Number.MAX_VALUE) });
  const range = computeCleanableRange(log, firstDirtyOffset, clock.now());
  return compactLog(log, range, {
    thread,
    maxKeys,
    loadFactor: 0.9,
    readBufferBytes: 2048,
    nowMs: clock.now(),
    isAborted: () => false,
  });
}

/** Starts a cleaner for the directory and collects its results. */
export function startCleaner(
  fixture: CompactedFixture,
  settings: Partial<CleanerSettings> = {},
  o: Partial<LogCleanerOptions> = {},
): { readonly cleaner: LogCleaner; readonly cleaned: LogCompactionResult[]; readonly uncleanable: Error[] } {
  const cleaned: LogCompactionResult[] = [];
  const uncleanable: Error[] = [];
  const cleaner = new LogCleaner({
    clock: fixture.clock,
    threads: fixture.threads,
    directories: [fixture.directory],
    settings: { ...SETTINGS, ...settings },
    onCompacted: (each) => void cleaned.push(each),
    onUncleanable: (_log, reason) => void uncleanable.push(reason),
    ...o,
  });
  cleaner.start();
  return { cleaner, cleaned, uncleanable };
}

/** Waits for many turns of the event loop, so that all pending work ends. */
export async function turns(count = 200): Promise<void> {
  for (let i = 0; i < count; i++) await turn();
}

/** Returns `offset:key=value` for every record that is not a marker. */
export async function contents(log: Log): Promise<string[]> {
  const found: string[] = [];
  for await (const batch of log.readBatches()) {
    if (batch.isControl) continue;
    for (const { offset, key, value } of decodeBatchRecords(batch))
      found.push(`${offset}:${String(key)}=${value === null ? '' : String(value)}`);
  }
  return found;
}

export const fileNames = (files: FakeFiles): string[] =>
  files
    .list(`${DATA}/keyed-0`)
    .map(({ name }) => name)
    .sort();

export const checkpoint = (files: FakeFiles): string => files.readFile(`${DATA}/cleaner-offset-checkpoint`).toString();
