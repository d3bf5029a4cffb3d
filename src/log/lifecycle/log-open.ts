/**
 * Opens a log. Files that recovery has rewritten are treated as unsynced, so the recovery point
 * passes them only after a sync. Source: Apache Kafka's UnifiedLog.create.
 */
import { CompactionGate } from '../compaction/compaction-gate.ts';
import { FileHandleCache } from '../files/file-handles.ts';
import { LEADER_EPOCH_FILE, LeaderEpochs } from '../leader-epochs.ts';
import type { LogOptions } from '../log-contract.ts';
import { DEFAULT_DYNAMIC_LOG_SETTINGS } from '../directories/log-directory-options.ts';
import type { LogState } from '../log-state.ts';
import { LogReader } from '../reading/log-reader.ts';
import { LogWriter } from '../appending/log-writer.ts';
import { ensureTopicId } from '../directories/partition-metadata.ts';
import { ProducerSnapshots } from '../producers/snapshot-store.ts';
import { ProducerState } from '../producers/producer-state.ts';
import { listFileNames, type RecoveredLog, recoverLog, type RecoveryOptions } from './recovery.ts';
import { Segment } from '../segments/segment.ts';
import { randomizeRollJitter, scheduleFileRemoval } from '../segments/segment-lifecycle.ts';
import {
  formatOffsetAsFileNamePrefix,
  isDeletedFileName,
  LOG_SUFFIX,
} from '../segments/segment-names.ts';
import { LogSegments } from '../segments/segments.ts';
import { LogTailCache, TailCacheMemory } from '../reading/tail-cache.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

const FIRST_SEGMENT_FILE = `${formatOffsetAsFileNamePrefix(0)}${LOG_SUFFIX}`;

// One empty array for all logs, since there may be thousands.
export const NO_WRITE_LISTENERS: LogState['writeListeners'] = [];
const NO_REMOVAL_TIMERS: LogState['removalTimers'] = [];

export async function openLogState(options: LogOptions): Promise<LogState> {
  const { files, clock, directory } = options;
  if (options.fileNames === undefined) files.makeDirectory(directory);
  const fileNames = options.fileNames ?? listFileNames(files, directory);
  const isNew = fileNames.length === 0;
  const topicId =
    options.fileNames === undefined
      ? await ensureTopicId(files, directory, options.topicId)
      : options.topicId;

  const handles = options.handles ?? new FileHandleCache(files);
  const leaderEpochs = new LeaderEpochs(files, directory, fileNames.includes(LEADER_EPOCH_FILE));
  const cleanShutdown = options.cleanShutdown ?? false;
  const recoveryOptions = {
    files,
    handles,
    clock,
    directory,
    fileNames,
    config: options.config,
    producerStateOptions: buildProducerStateOptions(options),
    leaderEpochs,
    recoveryPoint: options.recoveryPoint ?? 0,
    logStartOffset: options.logStartOffset ?? 0,
    cleanShutdown,
    onDamage: options.onDamage,
    onCut: options.onCut,
    findSnapshotEndOffset: options.findSnapshotEndOffset,
  };

  const isEmpty = isNew && recoveryOptions.logStartOffset === 0;
  if (isEmpty) handles.create(formatFirstSegmentPath(directory));
  const recoveredLog = isEmpty
    ? buildEmptyLog(options, handles)
    : await recoverLog(recoveryOptions);

  const components = { topicId, handles, leaderEpochs, compactionGate: new CompactionGate() };
  const log = assembleLogState(options, recoveredLog, components);
  const { writer, segments } = log;
  if (options.fileNames === undefined) leaderEpochs.save();
  leaderEpochs.setFailureHandler(writer);
  if (log.failure !== undefined) throw log.failure;

  // After a crash, the next sync includes the directory, even for an empty log, because its topic
  // id may be unsynced.
  if (isNew || !cleanShutdown) {
    const unsyncedSegments = segments.listFromOffset(writer.recoveryPoint);
    writer.markSegmentsUnsynced(unsyncedSegments.filter((segment) => segment !== segments.active));
  }

  // A killed process may have written records without syncing them. If flush.messages requires a
  // sync, it comes before readers see the records.
  const unsyncedRecordCount = writer.queuedEndOffset - writer.recoveryPoint;
  if (unsyncedRecordCount >= options.config.flushMessages) await writer.flush();

  // Recovery could not remove deleted files that another program has open, so try again later.
  if (fileNames.some(isDeletedFileName)) {
    scheduleFileRemoval(log, [], listFileNames(files, directory).filter(isDeletedFileName));
  }

  return log;
}

/** Does not access the disk. The caller creates the file of the first segment. */
export function createEmptyLogState(
  options: LogOptions,
  { leaderEpochs, compactionGate }: Pick<LogState, 'leaderEpochs' | 'compactionGate'>,
): LogState {
  const { topicId, handles = new FileHandleCache(options.files) } = options;
  const components = { topicId, handles, leaderEpochs, compactionGate };
  const log = assembleLogState(options, buildEmptyLog(options, handles), components);

  leaderEpochs.setFailureHandler(log.writer);
  // The first sync has to include the new directory.
  log.writer.markSegmentsUnsynced([]);
  return log;
}

export const formatFirstSegmentPath = (directory: string): string =>
  `${directory}/${FIRST_SEGMENT_FILE}`;

function buildProducerStateOptions(options: LogOptions): RecoveryOptions['producerStateOptions'] {
  return {
    files: options.files,
    directory: options.directory,
    partitionName: formatPartitionName(options.topic, options.partition),
    expirationMs:
      options.producerIdExpirationMs ?? DEFAULT_DYNAMIC_LOG_SETTINGS.producerIdExpirationMs,
    verifiesTransactions: options.verifiesTransactions,
  };
}

function buildEmptyLog(options: LogOptions, handles: FileHandleCache): RecoveredLog {
  const { files, clock, directory } = options;
  const segment = new Segment({ files, handles, clock, directory }, 0, 0);
  segment.indexes.initializeEmpty();

  const segments = new LogSegments();
  segments.add(segment);
  const producerState = new ProducerState({
    snapshots: new ProducerSnapshots(files, directory, []),
    ...buildProducerStateOptions(options),
  });

  return { segments, producerState, logStartOffset: 0, recoveryPoint: 0, logEndOffset: 0 };
}

function assembleLogState(
  options: LogOptions,
  recoveredLog: RecoveredLog,
  components: Pick<LogState, 'topicId' | 'handles' | 'leaderEpochs' | 'compactionGate'>,
): LogState {
  const { segments, producerState, logStartOffset } = recoveredLog;
  const { topicId, handles, leaderEpochs, compactionGate } = components;
  const tailMemory = options.tailCacheMemory ?? new TailCacheMemory();

  const writer = new LogWriter({
    clock: options.clock,
    files: options.files,
    getDirectory: () => log.directory,
    leaderEpochs,
    segments,
    fileChecks: options.fileChecks,
    onWritten: () => {
      for (const listener of log.writeListeners) listener();
    },
    onFailure: (failure) => {
      log.failure = failure;
      options.onFailure?.(failure);
      for (const listener of log.writeListeners) listener(failure);
    },
  });

  writer.flushMessages = options.config.flushMessages;
  const recoveryPoint = options.isUnsyncedCopy === true ? 0 : recoveredLog.recoveryPoint;
  writer.reset(recoveredLog.logEndOffset, recoveryPoint);

  const log: LogState = {
    options,
    topicId,
    handles,
    leaderEpochs,
    segments,
    producerState,
    writer,
    reader: new LogReader(segments, writer, tailMemory.budgetBytes, options),
    tailCache: new LogTailCache(tailMemory),
    config: options.config,
    directory: options.directory,
    startOffset: logStartOffset,
    highWatermark: logStartOffset,
    heldLastStableOffset: undefined,
    gapOffset: recoveredLog.gapOffset,
    writeListeners: NO_WRITE_LISTENERS,
    failure: undefined,
    isClosed: false,
    compactionGate,
    removalTimers: NO_REMOVAL_TIMERS,
    pendingRemoval: undefined,
  };

  randomizeRollJitter(log);
  return log;
}
