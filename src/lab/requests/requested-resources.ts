/**
 * Extracts the topics, partitions, groups and transactional ids of a request, and describes the
 * request in words for reports.
 */
import type { BrokerServices } from '../../api/context.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { PLACES } from '../../wire/generated/places.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';
import { truncateToLimitMemory } from '../client-errors.ts';
import { decodeRequestBody } from '../decoding.ts';
import { expandIncrementalFetch } from '../faults/fetches.ts';
import { type MessageResource, filterMessageResources } from '../faults/message-resources.ts';
import type { RequestedResource } from '../worst-case/delays.ts';

const VERB_BY_API: Partial<Record<ApiName, string>> = {
  produce: 'wrote to',
  fetch: 'fetched from',
  listOffsets: 'asked for the offsets of',
  metadata: 'asked for the metadata of',
  findCoordinator: 'asked for the coordinator of',
  offsetFetch: 'asked for the committed offsets of',
};

/**
 * Lists the topics, partitions, groups and transactional ids in a request. Empty for a version that
 * the broker does not support.
 */
export function extractRequestedResources(
  header: ParsedRequestHeader,
  services: BrokerServices,
): readonly RequestedResource[] {
  const { servedApi, apiVersion: version, clientId } = header;
  if (version < servedApi.minVersion || version > servedApi.maxVersion) return [];

  const api = servedApi.name;
  const request =
    api === 'fetch'
      ? expandIncrementalFetch(decodeRequestBody(header), services)
      : decodeRequestBody(header);

  const resources: RequestedResource[] = [];
  filterMessageResources(
    request,
    PLACES[api].request,
    { version, topicLookup: services.image },
    (resource) => {
      resources.push({ ...resource, api, request, clientId });
      return true;
    },
  );
  return resources;
}

export const truncateResourceNames = ({
  topic,
  partition,
  groupId,
  transactionalId,
}: MessageResource): MessageResource => ({
  topic: topic && truncateToLimitMemory(topic),
  partition,
  groupId: groupId && truncateToLimitMemory(groupId),
  transactionalId: transactionalId && truncateToLimitMemory(transactionalId),
});

export function formatResource(resource: MessageResource): string | undefined {
  const { topic, partition, groupId, transactionalId } = truncateResourceNames(resource);
  if (groupId !== undefined) return `the group ${groupId}`;
  if (topic !== undefined) {
    return partition === undefined ? topic : formatPartitionName(topic, partition);
  }
  return transactionalId && `the transactional id ${transactionalId}`;
}

export function describeAction(
  { servedApi }: ParsedRequestHeader,
  resource: MessageResource,
): string {
  const subject = formatResource(resource);
  if (subject === undefined) {
    return servedApi.name === 'metadata' ? 'listed the topics' : `sent ${servedApi.api.name}`;
  }

  const verb = VERB_BY_API[servedApi.name] ?? `sent ${servedApi.api.name} for`;
  return `${verb} ${subject}`;
}
