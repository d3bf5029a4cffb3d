/**
 * A new log is dormant until something needs more than its offsets, which are all 0. A dormant log
 * has no segment, writer, reader or producer state in memory, and periodic jobs do not visit it.
 * This saves memory, since a broker may have thousands of partitions that no client touches. An
 * empty log that is found at startup is recovered like any other, and is then dormant with the
 * state that it has loaded.
 *
 * Invariants: activation is synchronous, does not access the disk, and gives the state that the log
 * would have had if it had never been dormant. Every method of `Log` activates the log, unless it
 * explicitly handles a dormant one.
 */
import { markLogClosed } from './log-close.ts';
import type { LogConfig } from '../log-config.ts';
import type { LogOptions } from '../log-contract.ts';
import { createEmptyLogState } from './log-open.ts';
import type { LogState } from '../log-state.ts';

export type LogIdentity = Pick<LogOptions, 'topic' | 'partition' | 'topicId'>;

/**
 * What dormant logs need from their log directory. One object serves all of them, to save memory.
 */
export interface DormantLogOwner {
  /**
   * Builds the options for a log that is being activated, with the directory's current settings.
   */
  buildOptions(
    identity: LogIdentity,
    directory: string,
    config: LogConfig,
  ): LogOptions & {
    readonly producerIdExpirationMs: number;
    readonly verifiesTransactions: boolean;
  };
  /** Closes the file of the log's empty segment, which may still be open from its creation. */
  closeFiles(identity: LogIdentity, directory: string): void;
  /**
   * Called when a dormant log is activated. Not called for a closed log, since the folder's name
   * may belong to a new partition by now.
   */
  onActivated(identity: LogIdentity, directory: string): void;
}

/** The state that both a dormant and an active log have. */
export type CommonLogState = Pick<
  LogState,
  'directory' | 'config' | 'leaderEpochs' | 'compactionGate' | 'writeListeners' | 'isClosed'
>;

export interface DormantLogState extends CommonLogState {
  readonly owner: DormantLogOwner;
  readonly createdMs: number;
  /** The state that recovery has loaded for an empty log on disk; undefined for a new log. */
  readonly loadedState: LogState | undefined;
  /**
   * The epochs of the producers whose next batch may skip sequence numbers, from the last
   * `Log.allowSequenceGap` with a non-empty map. They are applied at the activation.
   */
  gapEpochByProducerId: ReadonlyMap<number, number> | undefined;
}

export function buildDormantLogState(
  loadedState: LogState,
  owner: DormantLogOwner,
): DormantLogState {
  const { directory, config, leaderEpochs, compactionGate, writeListeners, writer } = loadedState;
  return {
    owner,
    directory,
    config,
    createdMs: writer.lastSyncMs,
    loadedState,
    leaderEpochs,
    compactionGate,
    writeListeners,
    gapEpochByProducerId: undefined,
    isClosed: false,
  };
}

export function buildActiveLogState(identity: LogIdentity, dormantLog: DormantLogState): LogState {
  const { owner, directory, config, createdMs, loadedState, gapEpochByProducerId } = dormantLog;
  const options = owner.buildOptions(identity, directory, config);
  const log = loadedState ?? createEmptyLogState(options, dormantLog);

  if (loadedState === undefined) {
    // flush.ms and segment.ms count from the creation.
    log.writer.lastSyncMs = createdMs;
    log.segments.active.createdMs = createdMs;
  } else {
    log.config = config;
    log.writer.flushMessages = config.flushMessages;
    log.producerState.expirationMs = options.producerIdExpirationMs;
    log.producerState.verifiesTransactions = options.verifiesTransactions;
  }

  log.writeListeners = dormantLog.writeListeners;
  if (gapEpochByProducerId !== undefined) log.producerState.allowSequenceGap(gapEpochByProducerId);

  if (dormantLog.isClosed) {
    markLogClosed(log);
    log.writer.abort();
  }
  return log;
}
