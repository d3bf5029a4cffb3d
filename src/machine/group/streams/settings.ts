/** The configs of streams groups that the machine uses, and a step that can access them. */
import type { EpochGroupSettings } from '../epoch-group.ts';
import type { GroupStepContext } from '../step-context.ts';

export interface StreamsGroupConfig {
  readonly maxSize: number;
  getGroupSettings(groupId: string): StreamsGroupSettings;
}

/** `EpochGroupSettings` are those that consumer, share and streams groups have in common. */
export interface StreamsGroupSettings extends EpochGroupSettings {
  readonly initialRebalanceDelayMs: number;
  /** How often members report the offsets of their tasks. */
  readonly taskOffsetIntervalMs: number;
  /** The maximum lag with which a member may take over the active task. */
  readonly acceptableRecoveryLag: number;
  readonly standbyReplicas: number;
  /** Client tags that distinguish racks. */
  readonly rackAwareTags: readonly string[];
}

export interface StreamsStepContext extends GroupStepContext {
  readonly streamsConfig: StreamsGroupConfig;
}
