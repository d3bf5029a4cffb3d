/** Streams groups (KIP-1071), as the rest of the coordinator sees them. */
import { EpochGroupAdapter } from '../epochs/epoch-group-adapter.ts';
import type { GroupRecord } from '../record.ts';
import type { StreamsMember } from './member.ts';
import { type StreamsGroup, computeStreamsGroupState } from './streams-group.ts';
import { findSubtopologyBySourceTopic } from './topology.ts';

export class StreamsGroupAdapter extends EpochGroupAdapter<StreamsGroup, StreamsMember> {
  override get state(): string {
    return computeStreamsGroupState(this.group);
  }

  isSubscribedTo(topic: string): boolean {
    const { topology } = this.group;
    return (
      !this.isEmpty &&
      topology !== undefined &&
      findSubtopologyBySourceTopic(topology, topic) !== undefined
    );
  }

  /** The epoch at which the member got the task that reads the partition. */
  protected getAssignmentEpoch(
    { assignedTasks, tasksPendingRevocation }: StreamsMember,
    _topicId: string,
    partition: number,
    topic: string,
  ): number | undefined {
    const { topology } = this.group;
    const subtopologyId =
      (topology && findSubtopologyBySourceTopic(topology, topic)?.subtopologyId) ?? '';
    return (
      assignedTasks.active.get(subtopologyId)?.get(partition) ??
      tasksPendingRevocation.active.get(subtopologyId)?.get(partition)
    );
  }

  buildTombstones(): readonly GroupRecord[] {
    const key = { groupId: this.group.groupId };
    return [
      { kind: 'StreamsGroupTargetAssignmentMetadata', key, value: null },
      { kind: 'StreamsGroupMetadata', key, value: null },
      { kind: 'StreamsGroupTopology', key, value: null },
    ];
  }
}
