/**
 * The response of each API if the whole request fails. It equals the result of getErrorResponse in
 * Apache Kafka's request classes.
 *
 * It is used if authorization fails, or if no controller is available.
 */
import type { ApiName, ApiTypes } from '../../wire/generated/apis.ts';
import { ProtocolViolation } from '../../wire/protocol-violation.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import { getDefaultErrorMessage } from '../shared/error-text.ts';
import { mergeDuplicateTopics } from '../shared/merged-topics.ts';
import { GROUP_ERROR_RESPONSE_BUILDERS } from './groups.ts';
import { NODE_ERROR_RESPONSE_BUILDERS } from './nodes.ts';
import {
  type ErrorResponseBuilder,
  type ErrorResponseBuilderTable,
  buildErrorCodeOnly,
  buildErrorWithMessageOrDefault,
  buildErrorWithOptionalMessage,
  buildPartitionErrors,
} from './shapes.ts';

const ERROR_RESPONSE_BUILDERS: ErrorResponseBuilderTable = {
  ...GROUP_ERROR_RESPONSE_BUILDERS,
  ...NODE_ERROR_RESPONSE_BUILDERS,
  produce: ({ acks, topicData }, errorCode, apiVersion, errorMessage) => {
    if (acks === 0) {
      throw new ProtocolViolation(
        `produce with acks=0 failed with error ${errorCode}: no response can report it`,
      );
    }

    const errorFields = {
      errorCode,
      baseOffset: -1,
      errorMessage: apiVersion < 8 ? null : errorMessage,
    };
    const topics = mergeDuplicateTopics(topicData, 'partitionData', ({ index }) => index);

    return {
      responses: topics.map(({ name, topicId, partitionData }) => ({
        name,
        topicId,
        partitionResponses: partitionData.map(({ index }) => ({ index, ...errorFields })),
      })),
    };
  },
  fetch: ({ sessionId, topics }, errorCode, apiVersion) => ({
    errorCode,
    sessionId,
    responses: (apiVersion < 13 ? topics : []).map(({ topic, partitions }) => ({
      topic,
      partitions: partitions.map(({ partition: partitionIndex }) => ({
        partitionIndex,
        errorCode,
        highWatermark: -1,
        records: Buffer.alloc(0),
      })),
    })),
  }),
  listOffsets: ({ topics }, errorCode) => ({ topics: buildPartitionErrors(topics, errorCode) }),
  metadata: ({ topics }, errorCode) => ({
    brokers: [],
    topics: (topics ?? []).map(({ name, topicId }) => ({
      name,
      topicId,
      errorCode,
      partitions: [],
    })),
    errorCode,
  }),
  saslHandshake: (_request, errorCode) => ({ errorCode, mechanisms: [] }),
  apiVersions: (_request, errorCode) => ({ errorCode, apiKeys: [] }),
  createTopics: ({ topics }, errorCode, _version, errorMessage) => ({
    topics: topics.map(({ name }) => ({ name, errorCode, errorMessage })),
  }),
  deleteTopics: ({ topicNames, topics }, errorCode, apiVersion) => ({
    responses:
      apiVersion < 6
        ? topicNames.map((name) => ({ name, errorCode }))
        : topics.map(({ name, topicId }) => ({ name, topicId, errorCode })),
  }),
  deleteRecords: ({ topics }, errorCode) => ({
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        lowWatermark: -1,
        errorCode,
      })),
    })),
  }),
  initProducerId: (_request, errorCode) => ({ errorCode, producerId: -1, producerEpoch: -1 }),
  offsetForLeaderEpoch: ({ topics }, errorCode) => ({
    topics: topics.map(({ topic, partitions }) => ({
      topic,
      partitions: partitions.map(({ partition }) => ({ partition, errorCode })),
    })),
  }),
  addPartitionsToTxn: ({ v3AndBelowTopics }, errorCode, apiVersion) => {
    if (apiVersion >= 4) return { errorCode };

    return {
      resultsByTopicV3AndBelow: v3AndBelowTopics.map(({ name, partitions }) => ({
        name,
        resultsByPartition: partitions.map((partitionIndex) => ({
          partitionIndex,
          partitionErrorCode: errorCode,
        })),
      })),
    };
  },
  addOffsetsToTxn: buildErrorCodeOnly,
  endTxn: buildErrorCodeOnly,
  describeAcls: (request, errorCode, version, message) => ({
    ...buildErrorWithOptionalMessage(request, errorCode, version, message),
    resources: [],
  }),
  createAcls: (request, errorCode, version, message) => ({
    results: request.creations.map(() =>
      buildErrorWithOptionalMessage(request, errorCode, version, message),
    ),
  }),
  deleteAcls: (request, errorCode, version, message) => ({
    filterResults: request.filters.map(() => ({
      ...buildErrorWithOptionalMessage(request, errorCode, version, message),
      matchingAcls: [],
    })),
  }),
  describeConfigs: ({ resources }, errorCode) => ({
    results: resources.map(({ resourceType, resourceName }) => ({
      errorCode,
      errorMessage: getDefaultErrorMessage(errorCode),
      resourceType,
      resourceName,
      configs: [],
    })),
  }),
  alterConfigs: ({ resources }, errorCode, _version, message) => ({
    responses: buildResourceErrors(resources, errorCode, message),
  }),
  alterReplicaLogDirs: ({ dirs }, errorCode) => ({
    results: dirs.flatMap(({ topics }) =>
      topics.map(({ name: topicName, partitions }) => ({
        topicName,
        partitions: partitions.map((partitionIndex) => ({ partitionIndex, errorCode })),
      })),
    ),
  }),
  describeLogDirs: (_request, errorCode) => ({ errorCode, results: [] }),
  saslAuthenticate: (request, errorCode, version, message) => ({
    ...buildErrorWithOptionalMessage(request, errorCode, version, message),
    authBytes: Buffer.alloc(0),
  }),
  createPartitions: ({ topics }, errorCode, _version, errorMessage) => ({
    results: topics.map(({ name }) => ({ name, errorCode, errorMessage })),
  }),
  createDelegationToken: (_request, errorCode, apiVersion) => ({
    errorCode,
    principalType: 'User',
    principalName: 'ANONYMOUS',
    tokenRequesterPrincipalType: apiVersion < 3 ? '' : 'User',
    tokenRequesterPrincipalName: apiVersion < 3 ? '' : 'ANONYMOUS',
    issueTimestampMs: -1,
    expiryTimestampMs: -1,
    maxTimestampMs: -1,
    tokenId: '',
    hmac: Buffer.alloc(0),
  }),
  renewDelegationToken: (_request, errorCode) => ({ errorCode, expiryTimestampMs: 0 }),
  expireDelegationToken: (_request, errorCode) => ({ errorCode, expiryTimestampMs: 0 }),
  describeDelegationToken: (_request, errorCode) => ({ errorCode, tokens: [] }),
  electLeaders: ({ topicPartitions }, errorCode, apiVersion, errorMessage) => ({
    errorCode: apiVersion < 1 ? 0 : errorCode,
    replicaElectionResults: (topicPartitions ?? []).map(({ topic, partitions }) => ({
      topic,
      partitionResult: partitions.map((partitionId) => ({ partitionId, errorCode, errorMessage })),
    })),
  }),
  incrementalAlterConfigs: ({ resources }, errorCode, _version, message) => ({
    responses: buildResourceErrors(resources, errorCode, message),
  }),
  alterPartitionReassignments: ({ topics }, errorCode, _version, errorMessage) => ({
    errorCode,
    errorMessage,
    responses: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        errorCode,
        errorMessage,
      })),
    })),
  }),
  listPartitionReassignments: ({ topics }, errorCode, _version, errorMessage) => ({
    errorCode,
    errorMessage,
    topics: (topics ?? []).map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({
        partitionIndex,
        replicas: [],
        addingReplicas: [],
        removingReplicas: [],
      })),
    })),
  }),
  describeClientQuotas: (request, errorCode, version, message) => ({
    ...buildErrorWithOptionalMessage(request, errorCode, version, message),
    entries: null,
  }),
  alterClientQuotas: ({ entries }, errorCode) => ({
    entries: entries.map(({ entity }) => ({
      errorCode,
      errorMessage: getDefaultErrorMessage(errorCode),
      entity,
    })),
  }),
  // The user names are empty, as in Apache Kafka. If all users were requested, this broker returns
  // no results, while Apache Kafka does not respond.
  describeUserScramCredentials: ({ users }, errorCode, _version, errorMessage) => ({
    errorCode,
    errorMessage,
    results: (users ?? []).map(() => ({ user: '', errorCode, errorMessage, credentialInfos: [] })),
  }),
  alterUserScramCredentials: ({ deletions, upsertions }, errorCode, _version, errorMessage) => {
    const users = new Set([...deletions, ...upsertions].map(({ name }) => name));
    return { results: [...users].map((user) => ({ user, errorCode, errorMessage })) };
  },
  updateFeatures: (request, errorCode, version, message) => ({
    ...buildErrorWithOptionalMessage(request, errorCode, version, message),
    results: [],
  }),
  describeCluster: (request, errorCode, version, message) => ({
    ...buildErrorWithOptionalMessage(request, errorCode, version, message),
    clusterId: '',
    brokers: [],
  }),
  describeProducers: ({ topics }, errorCode) => ({
    topics: topics.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({
        partitionIndex,
        errorCode,
        activeProducers: [],
      })),
    })),
  }),
  unregisterBroker: buildErrorWithMessageOrDefault,
  describeTransactions: ({ transactionalIds }, errorCode) => ({
    transactionStates: transactionalIds.map((transactionalId) => ({
      transactionalId,
      errorCode,
      transactionState: '',
      transactionTimeoutMs: 0,
      transactionStartTimeMs: 0,
      producerId: 0,
      producerEpoch: 0,
      topics: [],
    })),
  }),
  listTransactions: (_request, errorCode) => ({
    errorCode,
    unknownStateFilters: [],
    transactionStates: [],
  }),
  getTelemetrySubscriptions: (_request, errorCode) => ({
    errorCode,
    clientInstanceId: ZERO_UUID,
    subscriptionId: 0,
    acceptedCompressionTypes: [],
    pushIntervalMs: 0,
    telemetryMaxBytes: 0,
    deltaTemporality: false,
    requestedMetrics: [],
  }),
  pushTelemetry: buildErrorCodeOnly,
  listConfigResources: (_request, errorCode) => ({ errorCode, configResources: [] }),
  describeTopicPartitions: ({ topics }, errorCode) => ({
    topics: topics.map(({ name }) => ({ name, errorCode, isInternal: false, partitions: [] })),
  }),
};

export function buildErrorResponse<N extends ApiName>(
  name: N,
  request: ApiTypes[N]['request'],
  errorCode: number,
  apiVersion: number,
  message: string | null = null,
): ApiTypes[N]['responseDraft'] {
  const buildResponse: ErrorResponseBuilder<N> = ERROR_RESPONSE_BUILDERS[name];
  return { throttleTimeMs: 0, ...buildResponse(request, errorCode, apiVersion, message) };
}

function buildResourceErrors(
  resources: readonly { readonly resourceType: number; readonly resourceName: string }[],
  errorCode: number,
  errorMessage: string | null,
) {
  return resources.map(({ resourceType, resourceName }) => ({
    errorCode,
    errorMessage,
    resourceType,
    resourceName,
  }));
}
