/** Error responses to requests about groups, their members and their offsets. */
import { getDefaultErrorMessage } from '../shared/error-text.ts';
import {
  type ErrorResponseBuilderTable,
  buildErrorCodeOnly,
  buildErrorWithDefaultMessage,
  buildErrorWithOptionalMessage,
  buildPartitionErrors,
} from './shapes.ts';

const buildGroupHeartbeatError = (_request: unknown, errorCode: number) => ({
  errorCode,
  memberEpoch: 0,
  heartbeatIntervalMs: 0,
});

const buildDescribedGroupError = (groupId: string, errorCode: number) => ({
  groupId,
  errorCode,
  groupState: '',
  groupEpoch: 0,
  assignmentEpoch: 0,
  members: [],
});

export const GROUP_ERROR_RESPONSE_BUILDERS = {
  offsetCommit: ({ topics }, errorCode) => ({ topics: buildPartitionErrors(topics, errorCode) }),
  offsetFetch: ({ topics, groups }, errorCode, apiVersion) => {
    if (apiVersion >= 8) {
      return { groups: groups.map(({ groupId }) => ({ groupId, topics: [], errorCode })) };
    }
    if (apiVersion >= 2) return { topics: [], errorCode };

    return {
      topics: (topics ?? []).map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({
          partitionIndex,
          committedOffset: -1,
          metadata: '',
          errorCode,
        })),
      })),
    };
  },
  findCoordinator: ({ coordinatorKeys }, errorCode, apiVersion) => {
    const coordinatorError = {
      errorCode,
      errorMessage: getDefaultErrorMessage(errorCode),
      nodeId: -1,
      host: '',
      port: -1,
    };

    return apiVersion < 4
      ? coordinatorError
      : { coordinators: coordinatorKeys.map((key) => ({ key, ...coordinatorError })) };
  },
  joinGroup: (_request, errorCode, apiVersion) => ({
    errorCode,
    protocolName: apiVersion < 7 ? '' : null,
    leader: '',
    memberId: '',
    members: [],
  }),
  heartbeat: buildErrorCodeOnly,
  leaveGroup: buildErrorCodeOnly,
  syncGroup: (_request, errorCode) => ({ errorCode, assignment: Buffer.alloc(0) }),
  describeGroups: ({ groups }, errorCode) => ({
    groups: groups.map((groupId) => ({
      groupId,
      errorCode,
      groupState: '',
      protocolType: '',
      protocolData: '',
      members: [],
    })),
  }),
  listGroups: (_request, errorCode) => ({ errorCode, groups: [] }),
  txnOffsetCommit: ({ topics }, errorCode) => ({ topics: buildPartitionErrors(topics, errorCode) }),
  deleteGroups: ({ groupsNames }, errorCode) => ({
    results: groupsNames.map((groupId) => ({ groupId, errorCode })),
  }),
  offsetDelete: (_request, errorCode) => ({ errorCode, topics: [] }),
  consumerGroupHeartbeat: buildGroupHeartbeatError,
  consumerGroupDescribe: ({ groupIds }, errorCode) => ({
    groups: groupIds.map((groupId) => ({
      ...buildDescribedGroupError(groupId, errorCode),
      assignorName: '',
    })),
  }),
  shareGroupHeartbeat: buildGroupHeartbeatError,
  shareGroupDescribe: ({ groupIds }, errorCode) => ({
    groups: groupIds.map((groupId) => ({
      ...buildDescribedGroupError(groupId, errorCode),
      assignorName: '',
    })),
  }),
  shareFetch: (_request, errorCode) => ({
    errorCode,
    acquisitionLockTimeoutMs: 0,
    responses: [],
    nodeEndpoints: [],
  }),
  shareAcknowledge: (_request, errorCode) => ({ errorCode, responses: [], nodeEndpoints: [] }),
  streamsGroupHeartbeat: (request, errorCode) => ({
    ...buildGroupHeartbeatError(request, errorCode),
    memberId: '',
    taskOffsetIntervalMs: 0,
    status: [],
    endpointInformationEpoch: 0,
  }),
  streamsGroupDescribe: ({ groupIds }, errorCode) => ({
    groups: groupIds.map((groupId) => buildDescribedGroupError(groupId, errorCode)),
  }),
  describeShareGroupOffsets: ({ groups }, errorCode, _version, message) => ({
    groups: groups.map(({ groupId }) => ({
      groupId,
      topics: [],
      errorCode,
      errorMessage: message ?? getDefaultErrorMessage(errorCode),
    })),
  }),
  alterShareGroupOffsets: (request, errorCode) => ({
    ...buildErrorWithDefaultMessage(request, errorCode),
    responses: [],
  }),
  deleteShareGroupOffsets: (request, errorCode) => ({
    ...buildErrorWithDefaultMessage(request, errorCode),
    responses: [],
  }),
  streamsGroupTopologyDescriptionUpdate: buildErrorWithOptionalMessage,
} satisfies Partial<ErrorResponseBuilderTable>;
