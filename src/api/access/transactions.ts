/** Guards (ACL checks before the handler) of requests for transactional ids and producers. */
import { AclOperation, ResourceType } from '../../wire/acl.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { buildNotAttemptedResults } from '../add-partitions-to-txn.ts';
import type { AuthorizationGuard } from './access.ts';
import { guardGroupMemberRequest } from './groups.ts';

const { TRANSACTIONAL_ID_AUTHORIZATION_FAILED } = ErrorCode;
const { GROUP, TOPIC, TRANSACTIONAL_ID } = ResourceType;
const BATCHED_FROM_VERSION = 4;

/** The permission WRITE on any topic implies IDEMPOTENT_WRITE (KIP-679). */
export const guardInitProducerId: AuthorizationGuard<'initProducerId'> = (request, access) => {
  const { transactionalId } = request;
  if (transactionalId === null) {
    const canWrite =
      access.isAllowedOnCluster(AclOperation.IDEMPOTENT_WRITE, 'optionalPermission') ||
      access.isAllowedOnAnyResource(AclOperation.WRITE, TOPIC);
    return canWrite
      ? access.handle(request)
      : access.buildErrorResponse(request, ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
  }

  const canWrite = access.isAllowed(AclOperation.WRITE, TRANSACTIONAL_ID, transactionalId);
  const canPrepare =
    !request.enable2Pc ||
    access.isAllowed(AclOperation.TWO_PHASE_COMMIT, TRANSACTIONAL_ID, transactionalId);
  return canWrite && canPrepare
    ? access.handle(request)
    : access.buildErrorResponse(request, TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
};

/** Only brokers may use version 4 and later. */
export const guardAddPartitionsToTxn: AuthorizationGuard<'addPartitionsToTxn'> = (
  request,
  access,
) => {
  if (access.context.apiVersion >= BATCHED_FROM_VERSION) {
    const isBroker = access.isAllowedOnCluster(AclOperation.CLUSTER_ACTION);
    return isBroker
      ? access.handle(request)
      : access.buildMissingPermissionResponse(AclOperation.CLUSTER_ACTION, request);
  }

  const { v3AndBelowTransactionalId: transactionalId, v3AndBelowTopics: topics } = request;
  if (!access.isAllowed(AclOperation.WRITE, TRANSACTIONAL_ID, transactionalId)) {
    return access.buildErrorResponse(request, TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
  }

  // A topic without partitions needs no permission.
  const topicsWithPartitions = topics.filter(({ partitions }) => partitions.length > 0);
  const { denied } = access.splitByPermission(
    AclOperation.WRITE,
    TOPIC,
    topicsWithPartitions,
    ({ name }) => name,
  );
  if (denied.length === 0) return access.handle(request);

  const deniedNames = new Set(denied.map(({ name }) => name));
  return {
    throttleTimeMs: 0,
    resultsByTopicV3AndBelow: buildNotAttemptedResults(topics, deniedNames, access.context),
  };
};

export const guardAddOffsetsToTxn: AuthorizationGuard<'addOffsetsToTxn'> = (request, access) => {
  if (!access.isAllowed(AclOperation.WRITE, TRANSACTIONAL_ID, request.transactionalId)) {
    return access.buildErrorResponse(request, TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
  }

  const canReadGroup = access.isAllowed(AclOperation.READ, GROUP, request.groupId);
  return canReadGroup
    ? access.handle(request)
    : access.buildErrorResponse(request, ErrorCode.GROUP_AUTHORIZATION_FAILED);
};

export const guardEndTxn: AuthorizationGuard<'endTxn'> = (request, access) => {
  const canWrite = access.isAllowed(AclOperation.WRITE, TRANSACTIONAL_ID, request.transactionalId);
  return canWrite
    ? access.handle(request)
    : access.buildErrorResponse(request, TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
};

export const guardTxnOffsetCommit: AuthorizationGuard<'txnOffsetCommit'> = (request, access) => {
  const canWrite = access.isAllowed(AclOperation.WRITE, TRANSACTIONAL_ID, request.transactionalId);
  return canWrite
    ? guardGroupMemberRequest(request, access)
    : access.buildErrorResponse(request, TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
};

/**
 * Administrators use this API to end hanging transactions (KIP-664), and brokers use it to end all
 * other transactions.
 */
export const guardWriteTxnMarkers: AuthorizationGuard<'writeTxnMarkers'> = (request, access) => {
  const canEndTransactions =
    access.isAllowedOnCluster(AclOperation.ALTER, 'optionalPermission') ||
    access.isAllowedOnCluster(AclOperation.CLUSTER_ACTION);
  return canEndTransactions
    ? access.handle(request)
    : access.buildMissingPermissionResponse(AclOperation.CLUSTER_ACTION, request);
};

export const guardDescribeTransactions: AuthorizationGuard<'describeTransactions'> = (
  request,
  access,
) => {
  const { transactionalIds } = request;
  const { allowed, denied } = access.splitByPermission(
    AclOperation.DESCRIBE,
    TRANSACTIONAL_ID,
    transactionalIds,
    (id) => id,
  );

  return access.handleAndTransform({ transactionalIds: allowed }, (response) => {
    const visibleStates = response.transactionStates.map((state) => ({
      ...state,
      topics: access.splitByPermission(
        AclOperation.DESCRIBE,
        TOPIC,
        state.topics,
        ({ topic }) => topic,
      ).allowed,
    }));

    const allowedResults = visibleStates.values();
    const errorResponse = access.buildErrorResponse(
      { transactionalIds: denied },
      TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
    );
    const deniedResults = errorResponse.transactionStates.values();

    // Merge both lists back into the order of the request.
    const transactionStates = transactionalIds.flatMap((id) => {
      const results = denied.includes(id) ? deniedResults : allowedResults;
      return results.next().value ?? [];
    });
    return { ...response, transactionStates };
  });
};

export const guardListTransactions: AuthorizationGuard<'listTransactions'> = (request, access) =>
  access.handleAndTransform(request, (response) => {
    const { transactionStates } = response;
    const { allowed } = access.splitByPermission(
      AclOperation.DESCRIBE,
      TRANSACTIONAL_ID,
      transactionStates,
      (state) => state.transactionalId,
    );
    return { ...response, transactionStates: allowed };
  });
