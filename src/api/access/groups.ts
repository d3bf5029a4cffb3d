/** Guards of requests for groups, their members and their offsets. */
import { AclOperation, ResourceType } from '../../wire/acl.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { NOT_ASKED } from '../shared/authorized-operations.ts';
import { isWithoutProtocol } from '../sync-group.ts';
import type { Access, Answer, Guard, Request, Response } from './access.ts';
import { SHARE_KEY } from '../../wire/special-values.ts';

const { GROUP_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED } = ErrorCode;
const { GROUP, TOPIC } = ResourceType;

type Member = 'heartbeat' | 'joinGroup' | 'leaveGroup' | 'syncGroup' | 'offsetCommit' | 'txnOffsetCommit';

/** Checks the permission for the group. The handlers check the permissions for the topics of an OffsetCommit. */
export function asMember<N extends Member>(request: Request<N>, access: Access<N>): Answer<N> {
  const isMember = access.may(AclOperation.READ, GROUP, request.groupId);
  return isMember ? access.handle(request) : access.refuse(request, GROUP_AUTHORIZATION_FAILED);
}

export const syncGroup: Guard<'syncGroup'> = (request, access) =>
  isWithoutProtocol(request, access.context.apiVersion) ? access.handle(request) : asMember(request, access);

export const describeGroups: Guard<'describeGroups'> = (request, access) => {
  const { allowed, denied } = access.part(AclOperation.DESCRIBE, GROUP, request.groups, (name) => name);
  return access.handled({ ...request, groups: allowed }, (answered) => ({
    ...answered,
    groups: [
      ...access.refuse({ ...request, groups: denied }, GROUP_AUTHORIZATION_FAILED).groups,
      ...answered.groups.map((group) => {
        const { groupId, authorizedOperations = NOT_ASKED } = group;
        if (authorizedOperations === NOT_ASKED) return group;
        return { ...group, authorizedOperations: access.operations(GROUP, groupId) };
      }),
    ],
  }));
};

export const listGroups: Guard<'listGroups'> = (request, access) => {
  if (access.mayOnCluster(AclOperation.DESCRIBE, 'filter')) return access.handle(request);
  return access.handled(request, (answered) => ({
    ...answered,
    groups: access.part(AclOperation.DESCRIBE, GROUP, answered.groups, ({ groupId }) => groupId, 'filter').allowed,
  }));
};

export const deleteGroups: Guard<'deleteGroups'> = (request, access) => {
  const names = [...new Set(request.groupsNames)];
  const { allowed, denied } = access.part(AclOperation.DELETE, GROUP, names, (name) => name);
  return access.joined('results', { groupsNames: allowed }, { groupsNames: denied }, GROUP_AUTHORIZATION_FAILED);
};

export const offsetDelete: Guard<'offsetDelete'> = (request, access) => {
  if (!access.may(AclOperation.DELETE, GROUP, request.groupId)) return access.refuse(request, GROUP_AUTHORIZATION_FAILED);
  const { allowed, denied } = access.part(AclOperation.READ, TOPIC, request.topics, ({ name }) => name);
  const errorCode = TOPIC_AUTHORIZATION_FAILED;
  const refused = denied.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
  }));
  return access.handled({ ...request, topics: allowed }, (answered) =>
    answered.errorCode === ErrorCode.NONE ? { ...answered, topics: [...refused, ...answered.topics] } : answered,
  );
};

const SEVERAL_GROUPS_FROM_VERSION = 8;
const FETCH_BY_ID_FROM_VERSION = 10;

type OffsetGroups = Response<'offsetFetch'>['groups'] & {};

export const offsetFetch: Guard<'offsetFetch'> = (request, access) => {
  const { apiVersion } = access.context;
  if (apiVersion < SEVERAL_GROUPS_FROM_VERSION) return offsetsOfOne(request, access);
  const { denied } = access.part(AclOperation.DESCRIBE, GROUP, request.groups, ({ groupId }) => groupId);
  const refusedTopics = new Map<Request<'offsetFetch'>['groups'][number], OffsetGroups[number]['topics'] & {}>();
  const groups = request.groups.flatMap((group) => {
    if (denied.includes(group)) return [];
    if (group.topics === null) return [group];
    const parted = access.partTopics(AclOperation.DESCRIBE, group.topics, apiVersion >= FETCH_BY_ID_FROM_VERSION);
    refusedTopics.set(group, parted.denied.map(refusedOffsets));
    return [{ ...group, topics: parted.allowed }];
  });
  return access.handled({ ...request, groups }, (answered) => {
    const rest = (answered.groups ?? []).values();
    const all = request.groups.flatMap((group) => {
      if (denied.includes(group)) return { groupId: group.groupId, topics: [], errorCode: GROUP_AUTHORIZATION_FAILED };
      const one = rest.next().value;
      if (one === undefined || (one.errorCode ?? ErrorCode.NONE) !== ErrorCode.NONE) return one ?? [];
      const topics = one.topics ?? [];
      const seen = group.topics === null ? seenOffsets(topics, access) : [...topics, ...(refusedTopics.get(group) ?? [])];
      return { ...one, topics: seen };
    });
    return { ...answered, groups: all };
  });
};

function offsetsOfOne(request: Request<'offsetFetch'>, access: Access<'offsetFetch'>): Answer<'offsetFetch'> {
  if (!access.may(AclOperation.DESCRIBE, GROUP, request.groupId)) return access.refuse(request, GROUP_AUTHORIZATION_FAILED);
  const { allowed, denied } = access.part(AclOperation.DESCRIBE, TOPIC, request.topics ?? [], ({ name }) => name);
  const topics = request.topics === null ? null : allowed;
  return access.handled({ ...request, topics }, (answered) => {
    if ((answered.errorCode ?? ErrorCode.NONE) !== ErrorCode.NONE) return answered;
    const found = answered.topics ?? [];
    if (topics === null)
      return { ...answered, topics: access.part(AclOperation.DESCRIBE, TOPIC, found, ({ name = '' }) => name).allowed };
    const refused = denied.map(({ name, partitionIndexes }) => ({ name, partitions: partitionIndexes.map(refusedOffset) }));
    return { ...answered, topics: [...found, ...refused] };
  });
}

function seenOffsets(topics: OffsetGroups[number]['topics'] & {}, access: Access<'offsetFetch'>) {
  const named = topics.map((topic) => ({ topic, name: topic.name ?? '', topicId: topic.topicId ?? '' }));
  const byId = access.context.apiVersion >= FETCH_BY_ID_FROM_VERSION;
  return access.partTopics(AclOperation.DESCRIBE, named, byId).allowed.map(({ topic }) => topic);
}

function refusedOffsets({ name, topicId, partitionIndexes }: (Request<'offsetFetch'>['groups'][number]['topics'] & {})[number]) {
  return { name, topicId, partitions: partitionIndexes.map(refusedOffset) };
}

function refusedOffset(partitionIndex: number) {
  return { partitionIndex, committedOffset: -1, metadata: '', errorCode: TOPIC_AUTHORIZATION_FAILED };
}

/** Before version 4, a request has a single key. From version 4 on, it has a list of keys. */
export const findCoordinator: Guard<'findCoordinator'> = (request, access) => {
  const { apiVersion } = access.context;
  const asked = RESOURCES.get(request.keyType);
  if (asked === undefined) {
    const isShare = request.keyType === SHARE_KEY && apiVersion >= SHARE_FROM_VERSION;
    const mayAsk = !isShare || access.mayOnCluster(AclOperation.CLUSTER_ACTION);
    return mayAsk ? access.handle(request) : access.refuseWithout(AclOperation.CLUSTER_ACTION, request);
  }
  const { resourceType, errorCode } = asked;
  if (apiVersion < BATCHED_FROM_VERSION) {
    const isAllowed = access.may(AclOperation.DESCRIBE, resourceType, request.key);
    return isAllowed ? access.handle(request) : access.refuse(request, errorCode);
  }
  const { allowed, denied } = access.part(AclOperation.DESCRIBE, resourceType, request.coordinatorKeys, (key) => key);
  return access.handled({ ...request, coordinatorKeys: allowed }, (answered) => {
    const rest = (answered.coordinators ?? []).values();
    const coordinators = request.coordinatorKeys.flatMap((key) =>
      denied.includes(key) ? { key, errorCode, nodeId: -1, host: '', port: -1 } : (rest.next().value ?? []),
    );
    return { ...answered, coordinators };
  });
};

const BATCHED_FROM_VERSION = 4;
const SHARE_FROM_VERSION = 6;
const RESOURCES = new Map([
  [0, { resourceType: GROUP, errorCode: GROUP_AUTHORIZATION_FAILED }],
  [1, { resourceType: ResourceType.TRANSACTIONAL_ID, errorCode: ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED }],
]);
