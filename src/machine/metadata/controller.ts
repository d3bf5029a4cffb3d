/**
 * The controller as a pure function: a request and the metadata image in, records and a response
 * out (Kafka's QuorumController with its control managers).
 *
 * The controller never changes the image itself: the records change it once they are in the log.
 * Requests are decided one at a time, and the image always includes the records of all earlier
 * requests.
 *
 * Not included: authorization, which the handlers and the broker do, and policies for creating
 * topics and altering configs.
 */
import { createAcls, deleteAcls } from './acl-operations.ts';
import { alterPartition } from './alter-partition.ts';
import { handleBrokerHeartbeat, fenceStaleBroker } from './broker-heartbeat.ts';
import { registerRemoteBroker } from './broker-registration.ts';
import {
  fenceBroker,
  isCurrentBroker,
  registerBroker,
  unfenceBroker,
  unregisterBroker,
} from './broker-operations.ts';
import { alterConfigs, incrementalAlterConfigs } from './config-operations.ts';
import { registerController, unregisterController } from './controller-operations.ts';
import {
  type PendingControllerResult,
  type ControllerResult,
  resolveControllerResult,
  type ControllerContext,
} from './decision.ts';
import {
  createDelegationToken,
  expireDelegationToken,
  removeExpiredTokens,
  renewDelegationToken,
} from './delegation-token-operations.ts';
import {
  assignReplicasToDirs,
  cordonDirectories,
  handleDirectoriesOffline,
} from './directory-operations.ts';
import { updateFeatures } from './feature-operations.ts';
import { balanceLeaders, electLeaders, electUncleanLeaders } from './leader-elections.ts';
import { allocateProducerIds } from './producer-id-operations.ts';
import { alterClientQuotas } from './quota-operations.ts';
import { alterPartitionReassignments } from './reassignment-operations.ts';
import { alterUserScramCredentials } from './scram-operations.ts';
import { createPartitions, createTopics, deleteTopics } from './topic-operations.ts';
import { runToCompletion } from '../../basics/stepwise.ts';

const OPERATIONS = {
  createTopics,
  deleteTopics,
  createPartitions,
  incrementalAlterConfigs,
  alterConfigs,
  balanceLeaders,
  electUncleanLeaders,
  electLeaders,
  alterPartitionReassignments,
  alterClientQuotas,
  alterUserScramCredentials,
  createDelegationToken,
  renewDelegationToken,
  expireDelegationToken,
  removeExpiredTokens,
  createAcls,
  deleteAcls,
  alterPartition,
  allocateProducerIds,
  registerBroker,
  registerRemoteBroker,
  brokerHeartbeat: handleBrokerHeartbeat,
  isCurrentBroker,
  fenceStaleBroker,
  unfenceBroker,
  fenceBroker,
  unregisterBroker,
  registerController,
  unregisterController,
  assignReplicasToDirs,
  updateFeatures,
  cordonDirectories,
  directoriesOffline: handleDirectoriesOffline,
};

export type ControllerOperation = keyof typeof OPERATIONS;

type ReplyOf<Result> = Result extends PendingControllerResult<infer Reply> ? Reply : never;

/** Request and reply type of every operation. */
export type ControllerOperations = {
  readonly [K in ControllerOperation]: {
    request: Parameters<(typeof OPERATIONS)[K]>[0];
    reply: ReplyOf<ReturnType<(typeof OPERATIONS)[K]>>;
  };
};

type OperationHandlers = {
  readonly [K in ControllerOperation]: (
    request: ControllerOperations[K]['request'],
    context: ControllerContext,
  ) => PendingControllerResult<ControllerOperations[K]['reply']>;
};

/** Decides one request. Throws only on a broken invariant: client errors are in the reply. */
export function runControllerOperation<K extends ControllerOperation>(
  operation: K,
  request: ControllerOperations[K]['request'],
  context: ControllerContext,
): ControllerResult<ControllerOperations[K]['reply']> {
  return runToCompletion(
    resolveControllerResult(startControllerOperation(operation, request, context)),
  );
}

/** Like `runControllerOperation`, but the caller may pause between the items of a large request. */
export function startControllerOperation<K extends ControllerOperation>(
  operation: K,
  request: ControllerOperations[K]['request'],
  context: ControllerContext,
): PendingControllerResult<ControllerOperations[K]['reply']> {
  const handlers: OperationHandlers = OPERATIONS;
  return handlers[operation](request, context);
}
