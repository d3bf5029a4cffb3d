/**
 * The inputs, replies and effects of the share coordinator's state machine. Each read or write is
 * about one partition of one group.
 */
import type { ErrorCode } from '../../wire/generated/errors.ts';
import type { TopicLookup } from '../topics.ts';
import type { SharePartitionKey, ShareState, ShareUpdate } from './share-state.ts';

export interface ShareConfig {
  readonly topics: Pick<TopicLookup, 'getById'>;
  /** share.coordinator.snapshot.update.records.per.snapshot */
  readonly updatesPerSnapshot: number;
  /** share.coordinator.cold.partition.snapshot.interval.ms */
  readonly coldSnapshotIntervalMs: number;
  /** share.coordinator.state.topic.prune.interval.ms */
  readonly pruneIntervalMs: number;
}

export interface WriteInput extends Omit<ShareUpdate, 'snapshotEpoch'> {
  readonly kind: 'write';
  readonly key: SharePartitionKey;
  readonly stateEpoch: number;
}

export interface InitializeInput extends Pick<ShareState, 'stateEpoch' | 'startOffset'> {
  readonly kind: 'initialize';
  readonly key: SharePartitionKey;
}

export interface ReadInput extends Pick<ShareState, 'leaderEpoch'> {
  readonly kind: 'read';
  readonly key: SharePartitionKey;
}

export type ShareInput =
  | InitializeInput
  | ReadInput
  | WriteInput
  | { readonly kind: 'delete'; readonly key: SharePartitionKey }
  | { readonly kind: 'readSummary'; readonly key: SharePartitionKey }
  /** Topics have been deleted, so the state of their partitions has to be deleted. */
  | { readonly kind: 'topicsDeleted' };

export type ShareReply =
  | { readonly kind: 'done' }
  | {
      readonly kind: 'read';
      readonly state: Pick<ShareState, 'stateEpoch' | 'startOffset' | 'stateBatches'>;
    }
  | {
      readonly kind: 'readSummary';
      readonly state: Pick<
        ShareState,
        'stateEpoch' | 'leaderEpoch' | 'startOffset' | 'deliveryCompleteCount'
      >;
    }
  | { readonly kind: 'refused'; readonly error: ErrorCode; readonly message: string };

/** Remove the records before `offset`: later records have made them redundant. */
export interface ShareEffect {
  readonly kind: 'prune';
  readonly offset: number;
}

export interface ShareAlarm {
  /**
   * `snapshotCold`: write new snapshots of share partitions whose last one is old. `prune`: delete
   * the records that snapshots have made redundant.
   */
  readonly kind: 'snapshotCold' | 'prune';
}
