/**
 * FindCoordinator, versions 0 to 6: returns the coordinator of a group (key type 0), a
 * transactional id (key type 1, KIP-98) or a share partition (key type 2, KIP-932, version 6). From
 * version 4 on, a request can have several keys (KIP-699).
 *
 * The first request creates the internal topic of the coordinators, and waits until the topic
 * exists. Apache Kafka returns an error instead, so that the client retries.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { RequestContext, Handler } from './context.ts';
import { getDefaultErrorMessage } from './shared/error-text.ts';
import { GROUP_KEY_TYPE, SHARE_KEY_TYPE, TRANSACTION_KEY_TYPE } from '../wire/special-values.ts';

const BATCHED_FROM_VERSION = 4;
const SHARE_FROM_VERSION = 6;

/**
 * The end of `groupId:topicId:partition`. The group id may contain colons, but must not be blank.
 */
const SHARE_KEY_SUFFIX_PATTERN = /:[A-Za-z0-9_-]{22}:\d{1,10}$/;

function isShareKey(key: string): boolean {
  const suffixIndex = key.search(SHARE_KEY_SUFFIX_PATTERN);
  if (suffixIndex < 0) return false;

  const groupId = key.slice(0, suffixIndex);
  return groupId.trim() !== '';
}

const NO_NODE = { nodeId: -1, host: '', port: -1 };

type CoordinatorResult = typeof NO_NODE & { readonly errorCode: ErrorCode };

export const findCoordinator: Handler<'findCoordinator'> = async (request, context) => {
  const { keyType } = request;
  if (context.apiVersion < BATCHED_FROM_VERSION) {
    const coordinator = await findCoordinatorForKey(keyType, request.key, context);
    return { ...coordinator, errorMessage: getDefaultErrorMessage(coordinator.errorCode) };
  }

  const coordinators = await Promise.all(
    request.coordinatorKeys.map(async (key) => {
      const coordinator = { key, ...(await findCoordinatorForKey(keyType, key, context)) };
      return isKnownKeyType(keyType)
        ? coordinator
        : { ...coordinator, errorMessage: getDefaultErrorMessage(coordinator.errorCode) };
    }),
  );
  return { coordinators };
};

function isKnownKeyType(keyType: number): boolean {
  return (
    keyType === GROUP_KEY_TYPE || keyType === TRANSACTION_KEY_TYPE || keyType === SHARE_KEY_TYPE
  );
}

async function findCoordinatorForKey(
  keyType: number,
  key: string,
  context: RequestContext,
): Promise<CoordinatorResult> {
  switch (keyType) {
    case GROUP_KEY_TYPE:
      return resolveCoordinator(context.groups.topic, key, context);
    case TRANSACTION_KEY_TYPE:
      return resolveCoordinator(context.transactions.topic, key, context);
    case SHARE_KEY_TYPE: {
      const isValid = context.apiVersion >= SHARE_FROM_VERSION && isShareKey(key);
      if (!isValid) return { errorCode: ErrorCode.INVALID_REQUEST, ...NO_NODE };

      const shareCoordinator = await context.shareCoordinator();
      return resolveCoordinator(shareCoordinator.topic, key, context);
    }
    default:
      return { errorCode: ErrorCode.INVALID_REQUEST, ...NO_NODE };
  }
}

async function resolveCoordinator(
  topic: Pick<RequestContext['groups']['topic'], 'coordinatorOf'>,
  key: string,
  context: RequestContext,
): Promise<CoordinatorResult> {
  const { error, nodeId } = await topic.coordinatorOf(key);
  const endpoint =
    error === ErrorCode.NONE ? context.endpointOf(nodeId, context.connection) : undefined;
  if (endpoint === undefined) return { errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE, ...NO_NODE };
  return { errorCode: ErrorCode.NONE, nodeId, host: endpoint.host, port: endpoint.port };
}
