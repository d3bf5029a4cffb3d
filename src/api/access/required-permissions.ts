/**
 * Finds the permissions without which a request would be refused; this also works on a broker
 * without ACLs. The API's guard (its ACL check) runs without the handler, and asks an authorizer
 * that records the permissions.
 */
import { AclOperation, CLUSTER_RESOURCE_NAME, ResourceType } from '../../wire/acl.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { INTERNAL_TOPICS } from '../../wire/topic-name.ts';
import type { Authorizer } from '../authorizer.ts';
import type { Request, RequestContext, Response } from '../context.ts';
import { parseCreateDelegationTokenRequest } from '../shared/token-creation.ts';
import { findTopicsWithoutReadAccess } from './fetch.ts';
import { runGuardWithoutHandler } from './table.ts';

export interface Permission {
  readonly operation: AclOperation;
  readonly resourceType: ResourceType;
  readonly resourceName: string;
}

export const IDEMPOTENT_WRITE_PERMISSION: Permission = {
  operation: AclOperation.IDEMPOTENT_WRITE,
  resourceType: ResourceType.CLUSTER,
  resourceName: CLUSTER_RESOURCE_NAME,
};

/**
 * APIs that refuse a group if the requester may not describe a topic in the response. Other APIs
 * only filter their responses.
 */
export const APIS_AUTHORIZED_BY_RESPONSE: ReadonlySet<ApiName> = new Set([
  'consumerGroupDescribe',
  'shareGroupDescribe',
  'streamsGroupDescribe',
]);

/**
 * Lists the permissions that the request needs. Pass a `response` only for
 * `APIS_AUTHORIZED_BY_RESPONSE`.
 */
export function listRequiredPermissions<N extends ApiName>(
  name: N,
  request: Request<N>,
  context: RequestContext,
  response?: Response<N>,
): readonly Permission[] {
  // A listing of all topics needs no permission, because denied topics are only left out. Its guard
  // does not mark these checks as optional, since Apache Kafka logs their denials, so they are
  // excluded here.
  const isTopicListing =
    name === 'describeTopicPartitions' &&
    (request as Request<'describeTopicPartitions'>).topics.length === 0;
  if (isTopicListing) return [];

  const permissions: Permission[] = [];
  const authorizer = createRecordingAuthorizer(permissions);
  runGuardWithoutHandler(name, request, context, authorizer, response);

  const { apiVersion, requester, image } = context;
  HANDLER_CHECKS[name]?.(request, { apiVersion, requester, image, authorizer });

  // Metadata needs no permission for internal topics. Clients ask about them while they wait for a
  // coordinator, and go on after a denial.
  return name === 'metadata'
    ? permissions.filter(({ resourceName }) => !INTERNAL_TOPICS.has(resourceName))
    : permissions;
}

function createRecordingAuthorizer(permissions: Permission[]): Authorizer {
  return {
    allowsAll: false,
    allowed: (_requester, operation, resourceType, names, logContext) => {
      // Denies optional permissions without recording them. The guard then asks for the narrower
      // permission that is really required, if there is one.
      const kind = logContext?.kind;
      if (kind === 'optionalPermission' || kind === 'permissionQuery') return new Set();

      for (const resourceName of names) permissions.push({ operation, resourceType, resourceName });
      return new Set(names);
    },
    // Only InitProducerId calls this, to accept WRITE on any topic in place of IDEMPOTENT_WRITE.
    // Both are recorded as IDEMPOTENT_WRITE.
    allowsAny: () => {
      permissions.push(IDEMPOTENT_WRITE_PERMISSION);
      return true;
    },
  };
}

interface HandlerCheckContext extends Pick<RequestContext, 'apiVersion' | 'requester' | 'image'> {
  readonly authorizer: Authorizer;
}

/** Requests identify a topic by one of these fields, depending on the API and its version. */
export interface TopicReference {
  readonly name?: string;
  readonly topic?: string;
  readonly topicId?: string;
}

/** Returns the topic's name, or undefined for an unknown id. */
export const resolveTopicReference = (
  { name, topic, topicId = '' }: TopicReference,
  topicsById: Pick<ReadonlyMap<string, { readonly name: string }>, 'get'>,
): string | undefined => name || topic || topicsById.get(topicId)?.name;

function checkReadAccess(
  { topics }: { readonly topics: readonly TopicReference[] },
  context: HandlerCheckContext,
): void {
  const { topicsById } = context.image;
  const namedTopics = topics.map((topic) => ({ topic: resolveTopicReference(topic, topicsById) }));
  findTopicsWithoutReadAccess(namedTopics, context);
}

function checkInternalTopicCreation(
  { topology }: Request<'streamsGroupHeartbeat'>,
  { authorizer, requester, image }: HandlerCheckContext,
): void {
  const missingNames = (topology?.subtopologies ?? [])
    .flatMap((subtopology) => [
      ...subtopology.repartitionSourceTopics,
      ...subtopology.stateChangelogTopics,
    ])
    .map(({ name }) => name)
    .filter((name) => !image.topicsByName.has(name));

  authorizer.allowed(requester, AclOperation.CREATE, ResourceType.TOPIC, missingNames);
}

/** The checks that handlers make themselves, after their guards. */
const HANDLER_CHECKS: {
  readonly [N in ApiName]?: (request: Request<N>, context: HandlerCheckContext) => unknown;
} = {
  fetch: checkReadAccess,
  shareFetch: checkReadAccess,
  shareAcknowledge: checkReadAccess,
  offsetCommit: checkReadAccess,
  txnOffsetCommit: checkReadAccess,
  streamsGroupHeartbeat: checkInternalTopicCreation,
  createDelegationToken: parseCreateDelegationTokenRequest,
};
