/**
 * Describes groups of each type in a common form, which the commands, tools, control interface and
 * console use.
 */
import { decodeAssignment, decodeSubscribedTopics } from '../wire/consumer-protocol.ts';
import type { ApiName } from '../wire/generated/apis.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { StreamsGroupDescribeResponseTopology } from '../wire/generated/streams-group-describe.ts';
import type { SendRequest, Kafka } from '../client/kafka.ts';
import type { TopicPartition } from '../client/partition-offsets.ts';

export type GroupType = 'classic' | 'consumer' | 'share' | 'streams';

export interface Assigned {
  readonly topic: string;
  readonly partitions: readonly number[];
}

export interface GroupMemberDescription {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  /** The topics in the subscription of the member. */
  readonly subscribed: readonly string[];
  readonly assignment: readonly Assigned[];
  readonly memberEpoch?: number;
  /**
   * For consumer groups: the partitions that the member gets once other members have revoked them.
   */
  readonly targetAssignment?: readonly Assigned[];
  /** For consumer groups: whether the member uses the classic protocol. */
  readonly isClassic?: boolean;
  /** For streams groups: the partitions of standby tasks. */
  readonly standby?: readonly Assigned[];
  /** For streams groups: the partitions of warm-up tasks. */
  readonly warmup?: readonly Assigned[];
}

export interface GroupDescription {
  readonly groupId: string;
  readonly type: GroupType;
  /** Kafka's name of the state: Stable, Empty, PreparingRebalance and so on. */
  readonly state: string;
  readonly protocolType: string;
  /** The name of the assignor. */
  readonly protocol: string;
  readonly groupEpoch?: number;
  /** The group epoch of the target assignment. */
  readonly assignmentEpoch?: number;
  readonly members: readonly GroupMemberDescription[];
}

/** The offset at which a group continues in a partition. */
export interface Committed extends TopicPartition {
  /** The start offset for share groups. -1 if there is no offset. */
  readonly committedOffset: number;
  readonly metadata: string;
  /** Leader epoch of the last consumed record, if the client committed it. */
  readonly leaderEpoch?: number;
  /** Undefined if the coordinator does not report the lag. */
  readonly lag?: number;
}

/** The fields that the descriptions of all group types have in common. */
interface DescribedGroupBase {
  readonly groupId: string;
  readonly errorCode: number;
  readonly errorMessage: string | null;
  readonly groupState: string;
}

interface GroupDescriber {
  readonly type: GroupType;
  /**
   * The API that describes groups of this type. A broker that does not support the API has no such
   * groups.
   */
  readonly api: ApiName;
  /**
   * Describes those of `groupIds` that are groups of this type. Missing groups and groups of other
   * types are omitted. A group with any other error is omitted too, and passed to `onGroupError`.
   */
  describe(
    groupIds: readonly string[],
    sendRequest: SendRequest,
    onGroupError: GroupErrorHandler,
  ): Promise<readonly GroupDescription[]>;
}

/** The fields that `createGroupDescriber` sets for all types of groups. */
type CommonGroupField = 'groupId' | 'type' | 'state';

type GroupErrorHandler = (groupId: string, errorCode: number, errorMessage: string | null) => void;

/** Errors for a missing group, or a group of another type. */
const GROUP_ABSENT_ERROR_CODES: readonly number[] = [
  ErrorCode.GROUP_ID_NOT_FOUND,
  ErrorCode.UNSUPPORTED_VERSION,
];

const isFailure = (errorCode: number): boolean =>
  errorCode !== ErrorCode.NONE && !GROUP_ABSENT_ERROR_CODES.includes(errorCode);

function createGroupDescriber<D extends DescribedGroupBase>(
  type: GroupType,
  api: ApiName,
  describe: (
    groupIds: readonly string[],
    sendRequest: SendRequest,
  ) => Promise<{ readonly groups: readonly D[] }>,
  extractTypeSpecificFields: (describedGroup: D) => Omit<GroupDescription, CommonGroupField>,
): GroupDescriber {
  return {
    type,
    api,
    async describe(groupIds, sendRequest, onGroupError) {
      const { groups } = await describe(groupIds, sendRequest);
      return groups.flatMap((describedGroup) => {
        const { groupId, errorCode, errorMessage, groupState: state } = describedGroup;
        if (errorCode === ErrorCode.NONE && state !== 'Dead') {
          return [{ groupId, type, state, ...extractTypeSpecificFields(describedGroup) }];
        }
        if (isFailure(errorCode)) onGroupError(groupId, errorCode, errorMessage);
        return [];
      });
    },
  };
}

const toAssignedPartitions = (assignment: {
  readonly topicPartitions: readonly {
    readonly topicName: string;
    readonly partitions: readonly number[];
  }[];
}): readonly Assigned[] =>
  assignment.topicPartitions.map(({ topicName, partitions }) => ({ topic: topicName, partitions }));

const CLASSIC_MEMBER_TYPE = 0;

const GROUP_DESCRIBERS: readonly GroupDescriber[] = [
  createGroupDescriber(
    'classic',
    'describeGroups',
    (groups, sendRequest) => sendRequest('describeGroups', { groups }),
    ({ protocolType, protocolData, members }) => ({
      protocolType,
      protocol: protocolData,
      members: members.map(
        ({ memberId, groupInstanceId, clientId, clientHost, memberMetadata, memberAssignment }) => {
          // Only the protocol type `consumer` has a known format for metadata and assignments.
          // Clients write these bytes, so decoding may fail even then.
          const isConsumer = protocolType === 'consumer';
          const subscribedTopics = isConsumer ? decodeSubscribedTopics(memberMetadata) : undefined;
          const assignment = isConsumer ? decodeAssignment(memberAssignment) : undefined;
          const assignedPartitions = assignment?.assignedPartitions ?? [];

          return {
            memberId,
            groupInstanceId,
            clientId,
            clientHost,
            subscribed: subscribedTopics ?? [],
            assignment: assignedPartitions.map(({ topic, partitions }) => ({ topic, partitions })),
          };
        },
      ),
    }),
  ),
  createGroupDescriber(
    'consumer',
    'consumerGroupDescribe',
    (groupIds, sendRequest) =>
      sendRequest('consumerGroupDescribe', { groupIds, includeAuthorizedOperations: false }),
    ({ assignorName, groupEpoch, assignmentEpoch, members }) => ({
      protocolType: 'consumer',
      protocol: assignorName,
      groupEpoch,
      assignmentEpoch,
      members: members.map(
        ({
          memberId,
          instanceId,
          clientId,
          clientHost,
          subscribedTopicNames,
          assignment,
          memberEpoch,
          targetAssignment,
          memberType,
        }) => ({
          memberId,
          groupInstanceId: instanceId,
          clientId,
          clientHost,
          memberEpoch,
          subscribed: subscribedTopicNames,
          assignment: toAssignedPartitions(assignment),
          targetAssignment: toAssignedPartitions(targetAssignment),
          ...(memberType < 0 ? {} : { isClassic: memberType === CLASSIC_MEMBER_TYPE }),
        }),
      ),
    }),
  ),
  createGroupDescriber(
    'share',
    'shareGroupDescribe',
    (groupIds, sendRequest) =>
      sendRequest('shareGroupDescribe', { groupIds, includeAuthorizedOperations: false }),
    ({ assignorName, groupEpoch, assignmentEpoch, members }) => ({
      protocolType: 'share',
      protocol: assignorName,
      groupEpoch,
      assignmentEpoch,
      members: members.map(
        ({ memberId, clientId, clientHost, subscribedTopicNames, assignment, memberEpoch }) => ({
          memberId,
          groupInstanceId: null,
          clientId,
          clientHost,
          memberEpoch,
          subscribed: subscribedTopicNames,
          assignment: toAssignedPartitions(assignment),
        }),
      ),
    }),
  ),
  createGroupDescriber(
    'streams',
    'streamsGroupDescribe',
    (groupIds, sendRequest) =>
      sendRequest('streamsGroupDescribe', { groupIds, includeAuthorizedOperations: false }),
    ({ assignorName, groupEpoch, members, topology }) => ({
      protocolType: 'streams',
      protocol: assignorName ?? '',
      groupEpoch,
      members: members.map(
        ({ memberId, instanceId, clientId, clientHost, assignment, memberEpoch }) => ({
          memberId,
          groupInstanceId: instanceId,
          clientId,
          clientHost,
          memberEpoch,
          subscribed: [],
          assignment: convertTasksToPartitions(assignment.activeTasks, topology),
          standby: convertTasksToPartitions(assignment.standbyTasks, topology),
          warmup: convertTasksToPartitions(assignment.warmupTasks, topology),
        }),
      ),
    }),
  ),
];

/**
 * Converts tasks to partitions. A task reads the same partition of all source topics of its
 * subtopology.
 */
function convertTasksToPartitions(
  tasks: readonly { readonly subtopologyId: string; readonly partitions: readonly number[] }[],
  topology: StreamsGroupDescribeResponseTopology | null,
): readonly Assigned[] {
  return tasks.flatMap(({ subtopologyId, partitions }) => {
    const subtopology = topology?.subtopologies?.find(
      (candidate) => candidate.subtopologyId === subtopologyId,
    );
    const repartitionTopics = (subtopology?.repartitionSourceTopics ?? []).map(({ name }) => name);
    const sourceTopics = subtopology?.sourceTopics ?? [];

    return [...sourceTopics, ...repartitionTopics].map((topic) => ({ topic, partitions }));
  });
}

/**
 * Describes groups, and omits missing ones. If the `type` of a group is not given, tries all types.
 */
export async function describeGroups(
  requestedGroups: readonly { readonly groupId: string; readonly type?: string }[],
  kafka: Pick<Kafka, 'supportsApi'>,
  sendRequest: SendRequest,
  onGroupError: GroupErrorHandler = () => undefined,
): Promise<readonly GroupDescription[]> {
  const groupsById = new Map<string, GroupDescription>();
  for (const { type, api, describe } of GROUP_DESCRIBERS) {
    const remainingGroupIds = requestedGroups
      .filter((group) => !groupsById.has(group.groupId) && (!group.type || group.type === type))
      .map(({ groupId }) => groupId);
    if (remainingGroupIds.length === 0 || !(await kafka.supportsApi(api))) continue;

    for (const group of await describe(remainingGroupIds, sendRequest, onGroupError)) {
      groupsById.set(group.groupId, group);
    }
  }

  return [...groupsById.values()];
}

/** Returns the committed offsets of a group, or the start offsets of a share group. */
export async function fetchCommittedOffsets(
  groupId: string,
  type: string,
  sendRequest: SendRequest,
  onGroupError: GroupErrorHandler,
): Promise<readonly Committed[]> {
  if (type === 'share') {
    const { groups } = await sendRequest('describeShareGroupOffsets', {
      groups: [{ groupId, topics: null }],
    });
    for (const { errorCode, errorMessage } of groups) {
      if (isFailure(errorCode)) onGroupError(groupId, errorCode, errorMessage);
    }

    return groups.flatMap(({ topics }) =>
      topics.flatMap(({ topicName, partitions }) =>
        partitions
          // Keeps partitions with an error. Otherwise, a partition whose leader does not report its
          // end offset would seem to have no lag.
          .filter(({ errorCode, startOffset }) => errorCode !== ErrorCode.NONE || startOffset >= 0n)
          .map(({ partitionIndex, errorCode, startOffset, lag }) => ({
            topic: topicName,
            partition: partitionIndex,
            committedOffset: errorCode === ErrorCode.NONE ? Number(startOffset) : -1,
            metadata: '',
            ...(lag < 0n ? {} : { lag: Number(lag) }),
          })),
      ),
    );
  }

  const { errorCode, topics } = await sendRequest('offsetFetch', { groupId, topics: null });
  if (isFailure(errorCode)) onGroupError(groupId, errorCode, null);

  return topics.flatMap(({ name, partitions }) =>
    partitions
      .filter(({ committedOffset }) => committedOffset >= 0n)
      .map(({ partitionIndex, committedOffset, committedLeaderEpoch, metadata }) => ({
        topic: name,
        partition: partitionIndex,
        committedOffset: Number(committedOffset),
        metadata: metadata ?? '',
        ...(committedLeaderEpoch < 0 ? {} : { leaderEpoch: committedLeaderEpoch }),
      })),
  );
}
