/** A streams group (KIP-1071). In addition to the fields of `EpochGroup`, it has a topology. */
import { NO_EPOCH } from '../../../wire/special-values.ts';
import { type EpochGroup, computeEpochGroupState, newEpochGroup } from '../epoch-group.ts';
import type { GroupRecord } from '../record.ts';
import type { StreamsMember } from './member.ts';
import type { TasksByRole } from './tasks.ts';
import { type Topology, normalizeTopologyValue, fromTopologyValue } from './topology.ts';

export interface StreamsGroup extends EpochGroup<StreamsMember, TasksByRole> {
  readonly type: 'streams';
  /** Undefined only until the first topology record is applied. */
  topology: Topology | undefined;
  /** The topology's epoch once all of its topics exist; -1 before that. */
  validatedTopologyEpoch: number;
  /**
   * Epochs of the topology description that an Apache Kafka plug-in stores. Blumfeld has no such
   * plug-in, but keeps the values.
   */
  topologyDescriptionEpochs: DescriptionEpochs;
  /**
   * The assignor's configs, as stored with the group epoch. When they change, the epoch is raised.
   */
  assignmentConfigs: ReadonlyMap<string, string>;
}

interface DescriptionEpochs {
  readonly storedEpoch: number;
  readonly failedEpoch: number;
}

export function newStreamsGroup(groupId: string): StreamsGroup {
  return {
    ...newEpochGroup('streams', groupId),
    topology: undefined,
    validatedTopologyEpoch: NO_EPOCH,
    topologyDescriptionEpochs: { storedEpoch: NO_EPOCH, failedEpoch: NO_EPOCH },
    assignmentConfigs: new Map(),
  };
}

/** Applies the records and fields that only streams groups have. */
export function applyStreamsOnlyRecord(group: StreamsGroup, { kind, value }: GroupRecord): void {
  if (kind === 'StreamsGroupTopology') {
    group.topology = value === null ? undefined : fromTopologyValue(normalizeTopologyValue(value));
  }

  if (kind !== 'StreamsGroupMetadata' || value === null) return;
  group.validatedTopologyEpoch = value.validatedTopologyEpoch;
  group.assignmentConfigs = new Map(
    (value.lastAssignmentConfigs ?? []).map(({ key, value: text }) => [key, text]),
  );
  group.topologyDescriptionEpochs = {
    storedEpoch: value.storedDescriptionTopologyEpoch,
    failedEpoch: value.failedDescriptionTopologyEpoch,
  };
}

/**
 * The group's state, named as in Apache Kafka. `NotReady`: the group has members, but the topics of
 * its topology are missing or do not fit.
 */
export type StreamsGroupState = 'NotReady' | ReturnType<typeof computeEpochGroupState>;

export function computeStreamsGroupState(group: StreamsGroup): StreamsGroupState {
  const { members, topology, validatedTopologyEpoch } = group;
  return members.size > 0 && topology?.epoch !== validatedTopologyEpoch
    ? 'NotReady'
    : computeEpochGroupState(group);
}
