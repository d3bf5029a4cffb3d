/** The requests with which a member takes part in a group, by the classic, the consumer or the streams protocol. */
import {
  CONSUMER_PROTOCOL_TYPE,
  decodeAssignment,
  decodeSubscription,
  encodeAssignment,
  encodeSubscription,
} from '../../src/wire/consumer-protocol.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import type { ApiTypes } from '../../src/wire/generated/apis.ts';
import { JOIN_GROUP_MEMBER_EPOCH, LEAVE_GROUP_MEMBER_EPOCH } from '../../src/wire/special-values.ts';
import type { Client } from './client.ts';
import type { Target } from './cluster-model.ts';
import { type GroupOwners, MEMBER_TIMEOUT_MS } from './group-owners.ts';
import { demand } from './violation.ts';

export interface Membership {
  readonly client: Client;
  readonly group: GroupOwners;
  memberId: string;
  /** The generation of a classic member. Each protocol joins and leaves with the epochs of the consumer protocol. */
  epoch: number;
  assigned: readonly Target[];
  /** By default, chance selects it. */
  readonly assignor?: string | undefined;
  /** Replaces the pattern of a member that subscribes with one. */
  readonly getNewPattern?: (() => string | undefined) | undefined;
  /** Runs when the member leads a classic group, before it sends the assignments. */
  readonly beforeAssigning?: (() => Promise<void>) | undefined;
}

/** Updates the membership. Resolves with the error code, or with undefined if the request has to be repeated. */
export type Heartbeat = () => Promise<number | undefined>;

/** Both match all topics of the workload. The second is large enough for the worker thread. */
const PATTERNS = ['in-.*', 'in-[a-z]{1,900}'];

export const PROTOCOLS = {
  classic: (member) => createClassicHeartbeat(member, false),
  cooperative: (member) => createClassicHeartbeat(member, true),
  consumer: (member) => createConsumerHeartbeat(member, null),
  pattern: (member) => createConsumerHeartbeat(member, member.client.random.pick(PATTERNS)),
  streams: createStreamsHeartbeat,
} satisfies Record<string, (member: Membership) => Heartbeat>;

function groupByTopic(targets: readonly Target[]) {
  return [...Map.groupBy(targets, ({ topic }) => topic)].map(([{ name, id }, ofTopic]) => ({
    topic: name,
    topicId: id,
    subtopologyId: name,
    partitions: ofTopic.map(({ index }) => index),
  }));
}

function selectTargets<T extends { readonly partitions: readonly number[] }>(
  { targets }: GroupOwners,
  topics: readonly T[],
  nameOrIdOf: (topic: T) => string,
): readonly Target[] {
  return targets.filter(({ topic: { name, id }, index }) =>
    topics.some((topic) => [name, id].includes(nameOrIdOf(topic)) && topic.partitions.includes(index)),
  );
}

function createConsumerHeartbeat(member: Membership, pattern: string | null): Heartbeat {
  const { client, group } = member;
  const subscription = {
    rebalanceTimeoutMs: MEMBER_TIMEOUT_MS,
    subscribedTopicNames: pattern === null ? group.topicNames : [],
    subscribedTopicRegex: pattern,
    serverAssignor: member.assignor ?? client.random.pick([null, 'uniform', 'range']),
  };
  // As in Java's consumer, a request after a failure has all fields. Its response then repeats the assignment.
  let hasFailed = false;

  return async () => {
    const newPattern = member.getNewPattern?.();
    const answer = await client.ask({ group: group.groupId }, 'consumerGroupHeartbeat', 1, {
      groupId: group.groupId,
      memberId: member.memberId,
      memberEpoch: member.epoch,
      topicPartitions: groupByTopic(member.assigned),
      ...((hasFailed || member.epoch === JOIN_GROUP_MEMBER_EPOCH) && subscription),
      ...(newPattern !== undefined && { subscribedTopicRegex: newPattern }),
    });
    hasFailed = answer?.errorCode !== ErrorCode.NONE;
    if (answer === undefined || hasFailed) return answer?.errorCode;

    member.epoch = answer.memberEpoch;
    if (answer.assignment !== null)
      member.assigned = selectTargets(group, answer.assignment.topicPartitions, ({ topicId }) => topicId);
    return ErrorCode.NONE;
  };
}

/** Each topic is the source of a subtopology with its name. The first has a changelog, which the broker has to create. */
function createStreamsHeartbeat(member: Membership): Heartbeat {
  const { client, group } = member;
  const changelog = {
    name: `${group.groupId}-changelog`,
    partitions: 0,
    replicationFactor: client.world.brokers.length,
    topicConfigs: [],
  };
  const subtopologies = group.topicNames.map((name, index) => ({
    subtopologyId: name,
    sourceTopics: [name],
    sourceTopicRegex: [],
    stateChangelogTopics: index === 0 ? [changelog] : [],
    repartitionSinkTopics: [],
    repartitionSourceTopics: [],
    copartitionGroups: [],
  }));
  const application = { topology: { epoch: 0, subtopologies }, processId: client.name, rebalanceTimeoutMs: MEMBER_TIMEOUT_MS };
  let standbyTasks: ApiTypes['streamsGroupHeartbeat']['response']['standbyTasks'] = [];

  return async () => {
    const isJoining = member.epoch === JOIN_GROUP_MEMBER_EPOCH;
    if (isJoining) standbyTasks = [];
    const answer = await client.ask({ group: group.groupId }, 'streamsGroupHeartbeat', client.random.below(2), {
      groupId: group.groupId,
      memberId: member.memberId,
      memberEpoch: member.epoch,
      endpointInformationEpoch: 0,
      activeTasks: groupByTopic(member.assigned),
      standbyTasks,
      warmupTasks: [],
      ...(isJoining && application),
    });
    if (answer?.errorCode !== ErrorCode.NONE) return answer?.errorCode;

    member.epoch = answer.memberEpoch;
    standbyTasks = answer.standbyTasks ?? standbyTasks;
    if (answer.activeTasks !== null)
      member.assigned = selectTargets(group, answer.activeTasks, ({ subtopologyId }) => subtopologyId);
    return ErrorCode.NONE;
  };
}

/**
 * A cooperative member keeps its partitions during a rebalance, and joins again after it has revoked some (KIP-429). The
 * coordinator can read the subscriptions and assignments, which a migration requires.
 */
function createClassicHeartbeat(member: Membership, isCooperative: boolean): Heartbeat {
  const { client, group } = member;
  const { groupId } = group;
  member.memberId = '';

  let isRejoining = false;

  const join = async (): Promise<number | undefined> => {
    if (!group.hasLease(client)) member.assigned = [];
    const before = member.assigned;

    const errorCode = await joinAndSync(member);
    isRejoining = errorCode !== ErrorCode.NONE || before.some((target) => !member.assigned.includes(target));
    return errorCode;
  };

  const sendRequests: Heartbeat = async () => {
    const { memberId, epoch } = member;
    if (epoch === LEAVE_GROUP_MEMBER_EPOCH)
      return (await client.ask({ group: groupId }, 'leaveGroup', 5, { groupId, members: [{ memberId }] }))?.errorCode;
    if (epoch === JOIN_GROUP_MEMBER_EPOCH || isRejoining) return join();

    const downgrade = group.downgrades.current;
    const isCoordinator = client.roleGuard({ group: groupId });
    const answer = await client.ask({ group: groupId }, 'heartbeat', 4, { groupId, memberId, generationId: epoch });
    if (answer?.errorCode !== ErrorCode.NONE) return answer?.errorCode;

    const isRebalancing = downgrade?.group.generation === epoch && downgrade.interruption === undefined;
    demand(
      !isRebalancing || !isCoordinator(),
      () => `${client.name}: ${groupId} confirms a heartbeat of generation ${epoch}, so its downgrade has started no rebalance`,
    );

    // As in Apache Kafka, a coordinator that is loading confirms any heartbeat, even that of a member that it has removed.
    const mustRejoin = !group.hasLease(client) || hasMissedDowngrade(member);
    return mustRejoin ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE;
  };

  return async () => {
    const errorCode = await sendRequests();
    if (!isCooperative || errorCode !== ErrorCode.REBALANCE_IN_PROGRESS) return errorCode;

    isRejoining = true;
    return undefined;
  };
}

/**
 * The next coordinator knows nothing of the rebalance that a downgrade has begun, as in Apache Kafka. The partitions of the
 * member that has left would stay without an owner. `compat/run cluster lagging` shows that.
 */
function hasMissedDowngrade({ group, epoch }: Membership): boolean {
  const downgrade = group.downgrades.current;
  return downgrade?.interruption === 'new coordinator' && downgrade.group.generation === epoch && group.listUnowned().length > 0;
}

async function joinAndSync(member: Membership): Promise<number | undefined> {
  const { client, group } = member;
  const { groupId } = group;
  const identity = { groupId, memberId: member.memberId, protocolType: CONSUMER_PROTOCOL_TYPE };
  const joined = await client.ask({ group: groupId }, 'joinGroup', client.random.between(4, 9), {
    ...identity,
    sessionTimeoutMs: MEMBER_TIMEOUT_MS,
    rebalanceTimeoutMs: MEMBER_TIMEOUT_MS,
    protocols: [
      {
        name: 'roundrobin',
        metadata: encodeSubscription({ topics: group.topicNames, ownedPartitions: groupByTopic(member.assigned) }),
      },
    ],
  });
  if (joined?.errorCode === ErrorCode.MEMBER_ID_REQUIRED) {
    member.memberId = joined.memberId;
    return joinAndSync(member);
  }
  if (joined?.errorCode === ErrorCode.UNKNOWN_MEMBER_ID) member.memberId = '';
  if (joined?.errorCode !== ErrorCode.NONE) return joined?.errorCode;

  const { generationId, members } = joined;
  if (members.length > 0) await member.beforeAssigning?.();

  const ownedByMember = members.map(({ metadata }) =>
    selectTargets(group, decodeSubscription(metadata)?.ownedPartitions ?? [], ({ topic }) => topic),
  );
  const assignments = members.map(({ memberId }, memberIndex) => {
    // A partition that moves is in no assignment until its owner has revoked it.
    const isFree = (target: Target) => ownedByMember.every((owned, index) => index === memberIndex || !owned.includes(target));
    const targets = group.targets.filter((target, index) => index % members.length === memberIndex && isFree(target));
    return { memberId, assignment: encodeAssignment(groupByTopic(targets), 0) };
  });
  const request = { ...identity, generationId, protocolName: 'roundrobin', assignments };
  const synced = await client.ask({ group: groupId }, 'syncGroup', 5, request);
  if (synced?.errorCode !== ErrorCode.NONE) return synced?.errorCode;

  member.epoch = generationId;
  member.assigned = selectTargets(group, decodeAssignment(synced.assignment)?.assignedPartitions ?? [], ({ topic }) => topic);
  return ErrorCode.NONE;
}
