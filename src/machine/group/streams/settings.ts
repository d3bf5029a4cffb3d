/** The configs of streams groups, and a step context that includes them. */
import type { EpochGroupSettings } from '../epoch-group.ts';
import type { GroupStepContext } from '../step-context.ts';

export interface StreamsGroupConfig {
  readonly maxSize: number;
  getGroupSettings(groupId: string): StreamsGroupSettings;
}

/**
 * Adds the settings of streams groups to `EpochGroupSettings`, which has those that consumer and
 * share groups have too.
 */
export interface StreamsGroupSettings extends EpochGroupSettings {
  readonly initialRebalanceDelayMs: number;
  /** How often members report the offsets of their tasks. */
  readonly taskOffsetIntervalMs: number;
  /**
   * How many records a member's copy of a task's state may lag behind the changelog and still count
   * as caught up. Members receive the value in heartbeat responses.
   */
  readonly acceptableRecoveryLag: number;
  readonly standbyReplicas: number;
  /** The names of the client tags that tell in which rack a member runs. */
  readonly rackAwareTags: readonly string[];
}

export interface StreamsStepContext extends GroupStepContext {
  readonly streamsConfig: StreamsGroupConfig;
}
