/**
 * What the group machine needs from consumer, share and streams groups. The code of consumer groups
 * is always loaded. The code of share groups (KIP-932) and streams groups (KIP-1071) is loaded with
 * the first group of that type; until then, a replay keeps their records.
 */
import type { TopicsChange } from '../machine.ts';
import type { GroupRecordReplayer } from './durable-state.ts';
import type { EpochGroup } from './epoch-group.ts';
import type { Group } from './group.ts';
import type { MemberAlarm } from './input.ts';
import type { GroupRecord, LazyLoadedGroupType } from './record.ts';
import type { GroupStepContext, GroupVolatileState } from './step-context.ts';

export interface EpochGroupProtocol<TGroup extends EpochGroup = EpochGroup>
  extends GroupRecordReplayer<TGroup> {
  /** The group, as the rest of the coordinator sees it. */
  createAdapter(group: TGroup): Group;
  onLoaded?(context: GroupStepContext, group: TGroup): void;
  /** Builds the record that raises the group epoch to `epoch` and changes nothing else. */
  buildEpochRecord(group: TGroup, epoch: number): GroupRecord;
  restoreDeadlines(context: GroupStepContext, group: TGroup): void;
  /**
   * Handles deadlines that have passed: `alarms` of members, and groups whose first assignment is
   * due.
   */
  onDeadlinesPassed(
    context: GroupStepContext,
    alarms: readonly MemberAlarm[],
    dueGroupIds: readonly string[],
  ): void;
  /**
   * Clears what `volatileState` holds for a group. Called when the group's tombstone is applied.
   */
  onGroupRemoved(volatileState: GroupVolatileState, groupId: string): void;
}

export interface GroupProtocol<TGroup extends EpochGroup = EpochGroup, Input = unknown>
  extends EpochGroupProtocol<TGroup> {
  handleInput(context: GroupStepContext, requestId: number, input: Input): void;
  onTopicsChanged(context: GroupStepContext, change: TopicsChange): void;
}

/** The protocols whose code is loaded. */
export type GroupProtocols = { [type in LazyLoadedGroupType]?: GroupProtocol };

export function requireGroupProtocol(
  protocols: GroupProtocols,
  type: LazyLoadedGroupType,
): GroupProtocol {
  const protocol = protocols[type];
  if (protocol === undefined) throw new Error(`the code of ${type} groups is not loaded`);
  return protocol;
}
