/**
 * Builds the handlers of a broker that imitates an older Kafka release. They wrap the usual
 * handlers to adapt configs, errors and messages, and add the API versions that only older releases
 * support.
 */
import type { ApiName } from '../../wire/generated/apis.ts';
import type { Handler, HandlerTable, OlderRelease } from '../context.ts';
import { waitForMetadataCatchUp } from '../shared/metadata-catch-up.ts';
import { handleOlderFetch } from './fetch.ts';
import {
  withEmptyGroupDeletion,
  withOlderGroupDescriptions,
  withHeartbeatsRejectedBeforeSync,
  withoutInvalidGroupIdError,
  withoutGroupNotFoundError,
  withRebalanceCheckedBeforeMember,
} from './groups.ts';
import { handleOlderListOffsets } from './list-offsets.ts';
import {
  toLowerCaseIfInvalidCountMessage,
  toNullMessageOnSuccess,
  toShortSaslMessage,
  withRewrittenErrorMessages,
  toZooKeeperMessage,
} from './messages.ts';
import { createOlderOffsetHandlers } from './offsets.ts';
import { handleOlderProduce, withoutInvalidRecordError } from './produce.ts';
import { withErrorIfTimeoutIsZero, withExpiringReassignmentList } from './timeouts.ts';
import {
  adaptAlterConfigsToRelease,
  adaptCreateTopicsToRelease,
  adaptDescribeConfigsToRelease,
} from './topic-configs.ts';

export function buildOlderReleaseHandlers(
  currentHandlers: HandlerTable,
  release: OlderRelease,
): HandlerTable {
  const handlers = release.hasZooKeeper
    ? withZooKeeperBehaviour(currentHandlers, release)
    : currentHandlers;
  const { alterConfigs, createTopics, describeConfigs, incrementalAlterConfigs } = handlers;

  let { listPartitionReassignments } = handlers;
  if (listPartitionReassignments && release.behaviourFlags.expiresReassignmentLists) {
    listPartitionReassignments = withExpiringReassignmentList(listPartitionReassignments);
  }

  return {
    ...(release.behaviourFlags.servesOldestVersions
      ? withPreKafka4Behaviour(handlers, release)
      : handlers),
    alterConfigs: alterConfigs && adaptAlterConfigsToRelease(alterConfigs, release),
    createTopics: createTopics && adaptCreateTopicsToRelease(createTopics, release),
    describeConfigs: describeConfigs && adaptDescribeConfigsToRelease(describeConfigs, release),
    incrementalAlterConfigs:
      incrementalAlterConfigs && adaptAlterConfigsToRelease(incrementalAlterConfigs, release),
    listPartitionReassignments,
  };
}

/**
 * Adds the API versions that Kafka 4.0 has removed, and the behaviour of the group coordinator
 * before 4.0.
 */
function withPreKafka4Behaviour(handlers: HandlerTable, release: OlderRelease): HandlerTable {
  const { describeGroups, offsetDelete } = handlers;
  const offsetHandlers = createOlderOffsetHandlers(release);
  const { checksGroupIds, checksMembersFirst, countsEarlyHeartbeats, returnsInvalidRecord } =
    release.behaviourFlags;

  let offsetCommit = handlers.offsetCommit && withoutGroupNotFoundError(handlers.offsetCommit);
  if (offsetCommit && !checksMembersFirst) {
    offsetCommit = withRebalanceCheckedBeforeMember(offsetCommit);
  }

  let { heartbeat } = handlers;
  if (heartbeat && !countsEarlyHeartbeats) heartbeat = withHeartbeatsRejectedBeforeSync(heartbeat);

  let produce = routeVersionsBelow(3, handleOlderProduce, handlers.produce);
  if (produce && !returnsInvalidRecord) produce = withoutInvalidRecordError(produce);

  return {
    ...handlers,
    produce,
    fetch: routeVersionsBelow(4, handleOlderFetch, handlers.fetch),
    listOffsets: routeVersionsBelow(1, handleOlderListOffsets, handlers.listOffsets),
    describeGroups: describeGroups && withOlderGroupDescriptions(describeGroups),
    offsetCommit: routeVersionsBelow(1, offsetHandlers.offsetCommit, offsetCommit),
    offsetFetch: routeVersionsBelow(1, offsetHandlers.offsetFetch, handlers.offsetFetch),
    offsetDelete: offsetDelete && withEmptyGroupDeletion(offsetDelete),
    heartbeat,
    ...(!checksGroupIds && {
      heartbeat: withoutInvalidGroupIdError(heartbeat),
      leaveGroup: withoutInvalidGroupIdError(handlers.leaveGroup),
      syncGroup: withoutInvalidGroupIdError(handlers.syncGroup),
    }),
  };
}

function withZooKeeperBehaviour(
  handlers: HandlerTable,
  { behaviourFlags }: OlderRelease,
): HandlerTable {
  const createTopics = withRewrittenErrorMessages(
    toZooKeeperMessage,
    withErrorIfTimeoutIsZero('createTopics', handlers.createTopics),
  );
  const describeAcls = withMetadataCatchUp(handlers.describeAcls);
  const describeConfigs = withMetadataCatchUp(handlers.describeConfigs);

  const { saslAuthenticate: baseSaslAuthenticate } = handlers;
  const saslAuthenticate = behaviourFlags.hasShortSaslMessage
    ? withRewrittenErrorMessages(toShortSaslMessage, baseSaslAuthenticate)
    : baseSaslAuthenticate;

  return {
    ...handlers,
    createPartitions: withRewrittenErrorMessages(
      toZooKeeperMessage,
      withErrorIfTimeoutIsZero('createPartitions', handlers.createPartitions),
    ),
    createTopics: behaviourFlags.hasLowerCaseMessages
      ? withRewrittenErrorMessages(toLowerCaseIfInvalidCountMessage, createTopics)
      : createTopics,
    deleteTopics: withErrorIfTimeoutIsZero('deleteTopics', handlers.deleteTopics),
    describeAcls,
    describeClientQuotas: withMetadataCatchUp(handlers.describeClientQuotas),
    describeConfigs: behaviourFlags.hasNullConfigMessages
      ? withRewrittenErrorMessages(toNullMessageOnSuccess, describeConfigs)
      : describeConfigs,
    describeUserScramCredentials: withMetadataCatchUp(handlers.describeUserScramCredentials),
    saslAuthenticate: behaviourFlags.hasNullSaslMessage
      ? withRewrittenErrorMessages(toNullMessageOnSuccess, saslAuthenticate)
      : saslAuthenticate,
    ...(behaviourFlags.hasNullAclMessages && {
      createAcls: withRewrittenErrorMessages(toNullMessageOnSuccess, handlers.createAcls),
      deleteAcls: withRewrittenErrorMessages(toNullMessageOnSuccess, handlers.deleteAcls),
      describeAcls: withRewrittenErrorMessages(toNullMessageOnSuccess, describeAcls),
    }),
  };
}

function withMetadataCatchUp<N extends ApiName>(handler: Handler<N> | null): Handler<N> | null {
  if (handler === null) return null;
  return async (request, context) => {
    await waitForMetadataCatchUp(context);
    return handler(request, context);
  };
}

type OlderVersionHandler<N extends ApiName> = (
  request: Parameters<Handler<N>>[0],
  context: Parameters<Handler<N>>[1],
  handler: Handler<N>,
) => ReturnType<Handler<N>>;

/** `handler` serves requests from `firstCurrentVersion` on, and `olderHandler` those before. */
function routeVersionsBelow<N extends ApiName>(
  firstCurrentVersion: number,
  olderHandler: OlderVersionHandler<N> | null,
  handler: Handler<N> | null,
): Handler<N> | null {
  if (handler === null || olderHandler === null) return handler;
  return (request, context) =>
    context.apiVersion < firstCurrentVersion
      ? olderHandler(request, context, handler)
      : handler(request, context);
}
