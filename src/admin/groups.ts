/** Lists and describes groups of all types, with their members, offsets and lag. */
import { formatCountWithNoun } from '../basics/plural.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../wire/list-offsets-timestamp.ts';
import { getBrokerResponseError, Refusal } from '../wire/refusal.ts';
import {
  type Committed,
  fetchCommittedOffsets,
  describeGroups,
  type GroupDescription,
} from './group-kinds.ts';
import type { SendRequest, Kafka } from '../client/kafka.ts';
import {
  compareTopicPartitions,
  type EndOffsetKind,
  listOffsetsFromLeaders,
  toPartitionKey,
  type TopicPartition,
} from '../client/partition-offsets.ts';
import {
  requestFromEachBroker,
  createNotFoundError,
  createProtocolRefusal,
  throwOnErrorCode,
} from '../client/protocol-errors.ts';
import { GROUP_KEY_TYPE } from '../wire/special-values.ts';
import { yieldToEventLoopFairly } from '../world/slices.ts';

export interface ListedGroup {
  readonly groupId: string;
  /** A GroupType, or empty if the broker is older than Kafka 3.8 and reports none. */
  readonly type: string;
  readonly state: string;
  readonly protocolType: string;
}

/** Number of groups that are described in one turn of the event loop. */
const GROUP_BATCH_SIZE = 50;

export const createMissingGroupError = (groupId: string) =>
  createNotFoundError(`group ${groupId}`, 'groups', ErrorCode.GROUP_ID_NOT_FOUND);

const throwOnOffsetFetchError = (
  groupId: string,
  errorCode: number,
  errorMessage: string | null,
): void =>
  throwOnErrorCode(`offsets of group ${groupId}`, 'cannot be read', errorCode, errorMessage);

const throwOnDescribeError = (
  groupId: string,
  errorCode: number,
  errorMessage: string | null,
): void => throwOnErrorCode(`group ${groupId}`, 'cannot be described', errorCode, errorMessage);

const compareByGroupId = (a: ListedGroup, b: ListedGroup): number =>
  a.groupId < b.groupId ? -1 : 1;

async function listGroupsOnBroker(nodeId: number, kafka: Kafka): Promise<readonly ListedGroup[]> {
  const { errorCode, groups } = await kafka.sendToBroker(nodeId, 'listGroups', {});
  throwOnErrorCode(`groups of broker ${nodeId}`, 'cannot be listed', errorCode);
  return groups.map(({ groupId, groupType, groupState: state, protocolType }) => {
    return { groupId, type: groupType.toLowerCase(), state, protocolType };
  });
}

/**
 * Combines the lists of all brokers, because each broker lists only the groups that it coordinates.
 */
export async function listGroups(kafka: Kafka): Promise<readonly ListedGroup[]> {
  const brokerIds = await kafka.listBrokerIds();
  const lists = await Promise.all(brokerIds.map((nodeId) => listGroupsOnBroker(nodeId, kafka)));
  return lists.flat().sort(compareByGroupId);
}

/**
 * Returns whether any broker lists a group. Throws if none does and a broker has not answered.
 * Unlike FindCoordinator, this does not create the topic __consumer_offsets.
 */
export async function hasGroups(kafka: Kafka): Promise<boolean> {
  const brokerIds = await kafka.listBrokerIds();
  const { responses, refusals } = await requestFromEachBroker(brokerIds, (nodeId) =>
    listGroupsOnBroker(nodeId, kafka),
  );
  if (responses.some((groups) => groups.length > 0)) return true;

  const [refusal] = refusals.values();
  if (refusal !== undefined) throw refusal;
  return false;
}

/**
 * Lists the groups with their member count, topics and lag. With `topic`, returns only the groups
 * that read this topic, with their lag in it. `omitted` has notes on groups that are left out,
 * because their broker failed or the user may not describe them.
 */
export async function listGroupSummaries(kafka: Kafka, topic?: string) {
  // Collects the groups that are listed but may not be described. DESCRIBE on the cluster is enough
  // to list all groups, but not to describe them.
  const deniedGroupIds = new Set<string>();
  const brokerIds = await kafka.listBrokerIds();
  const { responses, refusals } = await requestFromEachBroker(brokerIds, async (nodeId) => {
    const sendRequest: SendRequest = (name, request) => kafka.sendToBroker(nodeId, name, request);
    const listedGroups = await listGroupsOnBroker(nodeId, kafka);

    const summaries: Awaited<ReturnType<typeof summarizeGroups>> = [];
    for (let batchStart = 0; batchStart < listedGroups.length; batchStart += GROUP_BATCH_SIZE) {
      const batch = listedGroups.slice(batchStart, batchStart + GROUP_BATCH_SIZE);
      const batchSummaries = await summarizeGroups(
        batch,
        kafka,
        sendRequest,
        topic,
        deniedGroupIds,
      );
      summaries.push(...batchSummaries);
      await yieldToEventLoopFairly(kafka.clock);
    }
    return summaries;
  });

  const [firstRefusal] = refusals.values();
  if (responses.length === 0 && firstRefusal !== undefined) throw firstRefusal;

  const omissionNotes = [...refusals]
    .sort(([a], [b]) => a - b)
    .map(([nodeId, refusal]) => {
      const subject = `The groups of broker ${nodeId}`;
      const error = getBrokerResponseError(refusal);
      return error === undefined
        ? `${subject}: ${refusal.message}`
        : createProtocolRefusal(subject, error).message;
    });

  if (deniedGroupIds.size > 0) {
    const deniedGroupsText = formatCountWithNoun(deniedGroupIds.size, 'group');
    omissionNotes.push(`${deniedGroupsText} that the user of this connection may not describe`);
  }

  return {
    groups: responses.flat().sort(compareByGroupId),
    ...(omissionNotes.length === 0 ? {} : { omitted: omissionNotes }),
  };
}

/**
 * Adds the member count, topics and lag to listed groups. Omits the groups that the user may not
 * describe, and adds their ids to `deniedGroupIds`.
 */
async function summarizeGroups(
  listedGroups: readonly ListedGroup[],
  kafka: Kafka,
  sendRequest: SendRequest,
  topic: string | undefined,
  deniedGroupIds: Set<string>,
) {
  const descriptions = await describeGroups(
    listedGroups,
    kafka,
    sendRequest,
    (groupId, errorCode) => {
      if (errorCode === ErrorCode.GROUP_AUTHORIZATION_FAILED) deniedGroupIds.add(groupId);
    },
  );
  const descriptionsById = new Map(descriptions.map((group) => [group.groupId, group]));

  const allowedGroups = listedGroups.filter(({ groupId }) => !deniedGroupIds.has(groupId));
  const groupsWithOffsets = await Promise.all(
    allowedGroups.map(async (group) => {
      const { type = '', state = '', members = [] } = descriptionsById.get(group.groupId) ?? {};
      return {
        // Older releases list groups without their type and state.
        group: { ...group, type: group.type || type, state: group.state || state, members },
        committedOffsets: await fetchCommittedOffsets(
          group.groupId,
          group.type,
          sendRequest,
          throwOnOffsetFetchError,
        ),
      };
    }),
  );

  const progress = await fetchProgressOfGroups(groupsWithOffsets, kafka);
  return groupsWithOffsets.flatMap(({ group }, index) => {
    const groupProgress = progress[index] ?? [];
    const selectedProgress =
      topic === undefined
        ? groupProgress
        : groupProgress.filter((partitionProgress) => partitionProgress.topic === topic);
    if (topic !== undefined && selectedProgress.length === 0) return [];

    const topics = [...new Set(groupProgress.map((partitionProgress) => partitionProgress.topic))];
    return [
      {
        ...group,
        members: group.members.length,
        topics,
        lag: selectedProgress.length === 0 ? null : sumLag(selectedProgress),
      },
    ];
  });
}

/** Returns undefined for a missing group. */
export async function findGroup(
  groupId: string,
  kafka: Kafka,
): Promise<GroupDescription | undefined> {
  const sendRequest: SendRequest = (name, request) =>
    kafka.sendToCoordinator(groupId, name, request);

  try {
    const [group] = await describeGroups([{ groupId }], kafka, sendRequest, throwOnDescribeError);
    return group;
  } catch (error) {
    if (error instanceof Refusal && error.kind === 'missing') return undefined;
    throw error;
  }
}

/**
 * Returns the start offsets of a share group, or the committed offsets of any other group. If
 * `type` is missing, reads committed offsets.
 */
export function fetchGroupOffsets(
  { groupId, type = '' }: { readonly groupId: string; readonly type?: string | undefined },
  kafka: Kafka,
): Promise<readonly Committed[]> {
  return fetchCommittedOffsets(
    groupId,
    type,
    (name, request) => kafka.sendToCoordinator(groupId, name, request),
    throwOnOffsetFetchError,
  );
}

export async function describeGroupWithOffsets(groupId: string, kafka: Kafka) {
  const group = await findGroup(groupId, kafka);
  if (group === undefined) throw createMissingGroupError(groupId);

  const { nodeId: coordinator } = await kafka.sendToAnyBroker('findCoordinator', {
    key: groupId,
    keyType: GROUP_KEY_TYPE,
  });
  return { ...group, coordinator, offsets: await fetchGroupProgress(group, kafka) };
}

/** The progress of a group in a partition. */
export interface Progress extends Omit<Committed, 'lag'> {
  readonly startOffset: number | null;
  readonly endOffset: number | null;
  /** Null if no leader reports the end offset. */
  readonly lag: number | null;
  /** The member that reads the partition. */
  readonly memberId: string | null;
}

interface GroupWithOffsets {
  readonly group: Pick<GroupDescription, 'protocolType' | 'members'> & { readonly type: string };
  readonly committedOffsets: readonly Committed[];
}

export async function fetchGroupProgress(
  group: GroupDescription,
  kafka: Kafka,
  endOffsetKind?: EndOffsetKind,
): Promise<readonly Progress[]> {
  const committedOffsets = await fetchGroupOffsets(group, kafka);
  const [progress = []] = await fetchProgressOfGroups(
    [{ group, committedOffsets }],
    kafka,
    endOffsetKind,
  );
  return progress;
}

/** Returns the total lag, or null if the lag of a partition is unknown. */
export const sumLag = (progress: readonly Progress[]): number | null =>
  progress.reduce<number | null>(
    (sum, { lag }) => (sum === null || lag === null ? null : sum + lag),
    0,
  );

/**
 * Returns, for each group, the offsets and the lag of the partitions that it reads or has read. The
 * broker does not know auto.offset.reset, so the lag of a subscribed partition without a committed
 * offset includes all its records. This may be too high, but it hides no unread record.
 */
async function fetchProgressOfGroups(
  groups: readonly GroupWithOffsets[],
  kafka: Kafka,
  endOffsetKind?: EndOffsetKind,
): Promise<readonly (readonly Progress[])[]> {
  const topicNames = new Set(groups.flatMap(listConsumedTopics));
  if (topicNames.size === 0) return groups.map(() => []);

  const requestedTopics = [...topicNames].map((name) => ({ name }));
  const { topics } = await kafka.sendToAnyBroker('metadata', {
    topics: requestedTopics,
    allowAutoTopicCreation: false,
  });

  const partitionsByTopic = new Map(topics.map(({ name, partitions }) => [name, partitions]));
  const partitionsPerGroup = groups.map((groupWithOffsets) =>
    listConsumedPartitions(groupWithOffsets, (topic) =>
      partitionsByTopic.get(topic)?.map(({ partitionIndex }) => partitionIndex),
    ),
  );

  const leaderByPartition = new Map(
    topics.flatMap(({ name, partitions }) =>
      partitions.map(({ partitionIndex, leaderId }) => [
        toPartitionKey({ topic: name ?? '', partition: partitionIndex }),
        leaderId,
      ]),
    ),
  );
  const leaderOf = (topicPartition: TopicPartition): number =>
    leaderByPartition.get(toPartitionKey(topicPartition)) ?? -1;

  const allPartitions = partitionsPerGroup.flat();
  const [startOffsets, endOffsets] = await Promise.all([
    listOffsetsFromLeaders(kafka, allPartitions, leaderOf, EARLIEST_TIMESTAMP, 'read_uncommitted'),
    listOffsetsFromLeaders(
      kafka,
      allPartitions,
      leaderOf,
      LATEST_TIMESTAMP,
      endOffsetKind ?? 'read_uncommitted',
    ),
  ]);

  return partitionsPerGroup.map((partitions) =>
    partitions.map((partitionOffset) => {
      const key = toPartitionKey(partitionOffset);
      const startOffset = startOffsets.get(key) ?? null;
      const endOffset = endOffsets.get(key) ?? null;

      const nextOffset =
        partitionOffset.committedOffset < 0 ? startOffset : partitionOffset.committedOffset;
      const lag =
        endOffset === null || nextOffset === null ? null : Math.max(0, endOffset - nextOffset);
      return { ...partitionOffset, startOffset, endOffset, lag: partitionOffset.lag ?? lag };
    }),
  );
}

const listConsumedTopics = ({ group, committedOffsets }: GroupWithOffsets): readonly string[] => {
  const assignments = group.members.flatMap(({ assignment }) => assignment);
  const readTopics = [...committedOffsets, ...assignments].map(({ topic }) => topic);
  const subscribedTopics = group.members.flatMap(({ subscribed }) => subscribed);
  return [...readTopics, ...subscribedTopics];
};

/**
 * Returns the partitions that a group reads. A group with a subscription reads all partitions of
 * its topics. For share groups, and for groups without a protocol type, which assign partitions
 * manually, only partitions that have an offset or are assigned to a member count.
 */
export function listConsumedPartitions(
  groupWithOffsets: GroupWithOffsets,
  partitionsOf: (topic: string) => readonly number[] | undefined,
) {
  const { group, committedOffsets } = groupWithOffsets;
  const offsetsByPartition = new Map<string, Committed>();

  const isSubscribed = group.protocolType !== '' && group.type !== 'share';
  const subscribedTopics = isSubscribed ? new Set(listConsumedTopics(groupWithOffsets)) : [];
  for (const topic of subscribedTopics) {
    for (const partition of partitionsOf(topic) ?? []) {
      offsetsByPartition.set(toPartitionKey({ topic, partition }), {
        topic,
        partition,
        committedOffset: -1,
        metadata: '',
      });
    }
  }

  for (const partitionOffset of committedOffsets) {
    offsetsByPartition.set(toPartitionKey(partitionOffset), partitionOffset);
  }

  const memberIdByPartition = new Map<string, string>();
  for (const { memberId, assignment } of group.members) {
    for (const { topic, partitions } of assignment) {
      for (const partition of partitions) {
        const key = toPartitionKey({ topic, partition });
        memberIdByPartition.set(key, memberId);
        // An assigned partition without an offset has no lag here, because share groups start at
        // the end by default (share.auto.offset.reset).
        if (!offsetsByPartition.has(key)) {
          offsetsByPartition.set(key, {
            topic,
            partition,
            committedOffset: -1,
            metadata: '',
            lag: 0,
          });
        }
      }
    }
  }

  return [...offsetsByPartition.values()].sort(compareTopicPartitions).map((partitionOffset) => ({
    ...partitionOffset,
    memberId: memberIdByPartition.get(toPartitionKey(partitionOffset)) ?? null,
  }));
}
