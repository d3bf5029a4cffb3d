/**
 * Requests to the controller whose timeoutMs is 0 or less. Apache Kafka's controller takes the
 * timeout as the deadline for starting the work. Such a request has missed it on arrival, so it
 * changes nothing and fails as a whole with REQUEST_TIMED_OUT.
 *
 * A request never reaches the controller's queue if it is empty, or if the checks before the queue
 * refuse all its topics. It then gets its usual response. Source: Apache Kafka's ControllerApis and
 * KafkaEventQueue.
 */
import { findDuplicates } from '../../basics/duplicates.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import type { Request, RequestContext } from '../context.ts';

type ReleaseContext = Pick<RequestContext, 'olderRelease'>;

/** With ZooKeeper, the timeout limits only the wait for the result (`older/timeouts.ts`). */
export function hasExpiredOnArrival(
  { timeoutMs }: { readonly timeoutMs: number },
  { olderRelease }: ReleaseContext,
): boolean {
  if (timeoutMs > 0) return false;
  if (olderRelease === undefined) return true;
  return !olderRelease.hasZooKeeper && olderRelease.behaviourFlags.expiresControllerRequests;
}

/** Repeated names and ids are refused before the controller's queue. */
export function hasUnrepeatedKey(keys: readonly string[]): boolean {
  const repeatedKeys = findDuplicates(keys);
  return keys.some((key) => !repeatedKeys.has(key));
}

/** The controller looks up the topics in its queue, so a deletion expires before any ACL counts. */
export function hasDeletionExpired(
  request: Request<'deleteTopics'>,
  context: ReleaseContext,
): boolean {
  if (!hasExpiredOnArrival(request, context)) return false;

  const names = [...request.topicNames];
  const ids: string[] = [];
  for (const { name, topicId } of request.topics) {
    if (name !== null && topicId === ZERO_UUID) names.push(name);
    if (name === null && topicId !== ZERO_UUID) ids.push(topicId);
  }
  return hasUnrepeatedKey(names) || hasUnrepeatedKey(ids);
}
