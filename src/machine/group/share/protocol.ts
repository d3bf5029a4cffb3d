/**
 * The protocol of share groups (KIP-932) for the group machine. SPEC.md contains its rules and
 * invariants.
 */
import type { TopicsChange } from '../../machine.ts';
import { collectTimedOutMembers, setMissingMemberDeadlines } from '../epochs/deadlines.ts';
import { findGroupOfType } from '../epochs/members.ts';
import { buildGroupEpochRecord } from '../epochs/records.ts';
import type { GroupProtocol } from '../protocol.ts';
import type { ShareGroupConfig, ShareInput } from '../share-input.ts';
import type { GroupStepContext } from '../step-context.ts';
import { fenceShareMembers, handleShareGroupHeartbeat } from './heartbeat.ts';
import { handleShareStateInitialized } from './initialization.ts';
import {
  handleAlterShareOffsets,
  handleDeleteShareOffsets,
  handleDeleteShareStates,
  handleFindShareOffsets,
  handleShareOffsetsDeleted,
} from './offsets.ts';
import { type ShareGroup, type ShareMember, SHARE_RECORD_CODEC } from './share-group.ts';
import { ShareGroupAdapter, handleShareGroupDescribe } from './share-group-adapter.ts';
import { writePartitionStates, markPartitionStatesChanged, withoutTopics } from './states.ts';

export type ShareProtocol = GroupProtocol<ShareGroup, ShareInput>;

export function createShareProtocol(config: ShareGroupConfig): ShareProtocol {
  return {
    create: SHARE_RECORD_CODEC.create,
    apply: SHARE_RECORD_CODEC.apply,
    createAdapter: (group) => new ShareGroupAdapter(group),
    onLoaded(context, { groupId, partitionStates }) {
      if (partitionStates !== undefined) markPartitionStatesChanged(context, groupId);
    },
    buildEpochRecord: ({ groupId, metadataHash }, epoch) =>
      buildGroupEpochRecord('share', groupId, epoch, { metadataHash }),
    restoreDeadlines(context, group) {
      setMissingMemberDeadlines(
        context,
        group,
        config.getGroupSettings(group.groupId).sessionTimeoutMs,
      );
    },
    handleInput(context, requestId, input) {
      dispatchShareInput(context, requestId, input, config);
    },
    onDeadlinesPassed(context, alarms) {
      const timedOutMembersByGroup = collectTimedOutMembers<ShareGroup, ShareMember>(
        context,
        alarms,
      );
      for (const [group, members] of timedOutMembersByGroup) {
        fenceShareMembers(context, group, members);
      }
    },
    onTopicsChanged: removeDeletedTopics,
    onGroupRemoved({ shareStateWriteTimesMs }, groupId) {
      shareStateWriteTimesMs.delete(groupId);
    },
  };
}

function dispatchShareInput(
  context: GroupStepContext,
  requestId: number,
  input: ShareInput,
  config: ShareGroupConfig,
): void {
  switch (input.kind) {
    case 'heartbeat':
      return handleShareGroupHeartbeat(context, requestId, input, config);
    case 'describe':
      return handleShareGroupDescribe(context, requestId, input.groupIds);
    case 'initialized':
      return handleShareStateInitialized(context, requestId, input);
    case 'findOffsets':
      return handleFindShareOffsets(context, requestId, input.groupId);
    case 'alterOffsets':
      return handleAlterShareOffsets(context, requestId, input.request);
    case 'deleteOffsets':
      return handleDeleteShareOffsets(context, requestId, input.groupId, input.topicNames);
    case 'offsetsDeleted':
      return handleShareOffsetsDeleted(context, requestId, input.groupId, input.topicIds);
    case 'deleteStates':
      return handleDeleteShareStates(context, requestId, input.groupIds);
  }
}

/**
 * Removes deleted topics from the groups. The share coordinator deletes the state of these topics
 * by itself.
 */
function removeDeletedTopics(context: GroupStepContext, { deletedTopics }: TopicsChange): void {
  if (deletedTopics.length === 0) return;

  const topicIds = new Set(deletedTopics.map(({ id }) => id));
  for (const groupId of context.durable.groups.keys()) {
    const previousStates = findGroupOfType<ShareGroup>(context, 'share', groupId)?.partitionStates;
    const states = previousStates && withoutTopics(previousStates, topicIds);
    if (states !== undefined && states !== previousStates) {
      writePartitionStates(context, groupId, states);
    }
  }
}
