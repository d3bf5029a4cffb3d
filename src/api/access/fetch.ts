/**
 * Finds the topics of a fetch that the requester may not read. Handlers make this check themselves,
 * since an incremental request does not name all topics of its fetch session.
 */
import { AclOperation, CLUSTER_RESOURCE_NAME, ResourceType } from '../../wire/acl.ts';
import type { RequestContext, FetchContext } from '../context.ts';

const NO_UNREADABLE_TOPICS: ReadonlySet<string> = new Set();

/**
 * A consumer needs READ on each topic. A follower needs CLUSTER_ACTION on the cluster instead;
 * without it, all topics are unauthorized.
 */
export function findUnauthorizedFetchTopics(
  { partitions }: FetchContext,
  isFollower: boolean,
  context: RequestContext,
): ReadonlySet<string | undefined> {
  const { authorizer, requester } = context;
  if (!isFollower || authorizer === undefined || authorizer.allowsAll) {
    return findTopicsWithoutReadAccess(partitions, context);
  }

  const allowedNames = authorizer.allowed(
    requester,
    AclOperation.CLUSTER_ACTION,
    ResourceType.CLUSTER,
    [CLUSTER_RESOURCE_NAME],
  );
  const isBroker = allowedNames.size > 0;
  return isBroker ? NO_UNREADABLE_TOPICS : new Set(partitions.map(({ topic }) => topic));
}

export function findTopicsWithoutReadAccess(
  partitions: Iterable<{ readonly topic: string | undefined }>,
  { authorizer, requester }: Pick<RequestContext, 'authorizer' | 'requester'>,
): ReadonlySet<string> {
  if (authorizer === undefined || authorizer.allowsAll) return NO_UNREADABLE_TOPICS;

  const topics = new Set<string>();
  for (const { topic } of partitions) {
    if (topic !== undefined) topics.add(topic);
  }

  const names = [...topics];
  const allowedNames = authorizer.allowed(requester, AclOperation.READ, ResourceType.TOPIC, names);
  return new Set(names.filter((name) => !allowedNames.has(name)));
}
