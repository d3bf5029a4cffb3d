/** Error responses to requests between brokers, controllers and coordinators. */
import { getDefaultErrorMessage } from '../shared/error-text.ts';
import {
  type ErrorResponseBuilderTable,
  buildErrorCodeOnly,
  buildErrorWithMessageOrDefault,
  buildErrorWithDefaultMessage,
} from './shapes.ts';

export const NODE_ERROR_RESPONSE_BUILDERS = {
  writeTxnMarkers: ({ markers }, errorCode) => ({
    markers: markers.map(({ producerId, topics }) => ({
      producerId,
      topics: topics.map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, errorCode })),
      })),
    })),
  }),
  vote: (_request, errorCode) => ({ errorCode, topics: [] }),
  beginQuorumEpoch: (_request, errorCode) => ({ errorCode, topics: [] }),
  endQuorumEpoch: (_request, errorCode) => ({ errorCode, topics: [] }),
  describeQuorum: (request, errorCode) => ({
    ...buildErrorWithDefaultMessage(request, errorCode),
    topics: [],
    nodes: [],
  }),
  alterPartition: (_request, errorCode) => ({ errorCode, topics: [] }),
  envelope: buildErrorCodeOnly,
  fetchSnapshot: (_request, errorCode) => ({ errorCode, topics: [] }),
  brokerRegistration: buildErrorCodeOnly,
  brokerHeartbeat: (_request, errorCode) => ({ errorCode, shouldShutDown: false }),
  allocateProducerIds: (_request, errorCode) => ({
    errorCode,
    producerIdStart: 0,
    producerIdLen: 0,
  }),
  controllerRegistration: buildErrorWithDefaultMessage,
  assignReplicasToDirs: (_request, errorCode) => ({ errorCode, directories: [] }),
  addRaftVoter: buildErrorWithDefaultMessage,
  removeRaftVoter: buildErrorWithDefaultMessage,
  updateRaftVoter: buildErrorCodeOnly,
  initializeShareGroupState: ({ topics }, errorCode) => ({
    results: buildShareStateErrors(topics, { errorCode }),
  }),
  readShareGroupState: ({ topics }, errorCode) => ({
    results: buildShareStateErrors(topics, {
      errorCode,
      errorMessage: getDefaultErrorMessage(errorCode),
      stateEpoch: 0,
      startOffset: 0,
      stateBatches: [],
    }),
  }),
  writeShareGroupState: ({ topics }, errorCode) => ({
    results: buildShareStateErrors(topics, {
      errorCode,
      errorMessage: getDefaultErrorMessage(errorCode),
    }),
  }),
  deleteShareGroupState: ({ topics }, errorCode) => ({
    results: buildShareStateErrors(topics, { errorCode }),
  }),
  readShareGroupStateSummary: ({ topics }, errorCode) => ({
    results: buildShareStateErrors(topics, {
      errorCode,
      errorMessage: getDefaultErrorMessage(errorCode),
      stateEpoch: 0,
      leaderEpoch: 0,
      startOffset: 0,
    }),
  }),
  unregisterController: buildErrorWithMessageOrDefault,
} satisfies Partial<ErrorResponseBuilderTable>;

function buildShareStateErrors<P extends object>(
  topics: readonly {
    readonly topicId: string;
    readonly partitions: readonly { readonly partition: number }[];
  }[],
  errorFields: P,
) {
  return topics.map(({ topicId, partitions }) => ({
    topicId,
    partitions: partitions.map(({ partition }) => ({ partition, ...errorFields })),
  }));
}
