/**
 * Tells from a request and its response whether a delay of `--worst-case` has changed the response,
 * and describes the change that the client was too early for.
 */
import type { MetadataChange } from '../../machine/metadata/metadata-change.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import type { ApiName, ApiTypes } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { EARLIEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import { INTERNAL_TOPICS } from '../../wire/topic-name.ts';
import { WILDCARD_DELAY_KEY, type RequestedResource, DELAYS, type DelayName } from './delays.ts';
import type { PendingStep } from './pending-steps.ts';

interface DelaySymptoms {
  /** The errors that the delay causes. */
  readonly errors: readonly number[];
  /** The APIs that return no error during the delay, but show the former state. */
  readonly staleApiPattern?: RegExp;
}

export const AUTHORIZATION_ERRORS: readonly number[] = [
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.GROUP_AUTHORIZATION_FAILED,
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
];

/** The symptoms of delays that only make a client wait: no error, and no outdated response. */
const WAIT_ONLY_SYMPTOMS: DelaySymptoms = { errors: [] };

/** How each delay of `--worst-case` shows in responses. */
export const SYMPTOMS_BY_DELAY: Readonly<Record<DelayName, DelaySymptoms>> = {
  topics: {
    errors: [
      ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      ErrorCode.LEADER_NOT_AVAILABLE,
      ErrorCode.COORDINATOR_NOT_AVAILABLE,
    ],
    staleApiPattern: /^(?:metadata|describeTopicPartitions)$/,
  },
  configs: {
    errors: [
      ErrorCode.MESSAGE_TOO_LARGE,
      ErrorCode.INVALID_RECORD,
      ErrorCode.INVALID_TIMESTAMP,
      ErrorCode.RESOURCE_NOT_FOUND,
    ],
    staleApiPattern: /^(?:describe.*|apiVersions|produce)$/,
  },
  leader: {
    errors: [
      ErrorCode.NOT_LEADER_OR_FOLLOWER,
      ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      ErrorCode.UNKNOWN_TOPIC_ID,
    ],
  },
  election: { errors: [ErrorCode.NOT_COORDINATOR, ErrorCode.COORDINATOR_NOT_AVAILABLE] },
  loading: {
    errors: [ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, ErrorCode.COORDINATOR_NOT_AVAILABLE],
  },
  'producer-ids': { errors: [ErrorCode.COORDINATOR_LOAD_IN_PROGRESS] },
  markers: {
    errors: [ErrorCode.CONCURRENT_TRANSACTIONS, ErrorCode.UNSTABLE_OFFSET_COMMIT],
    staleApiPattern: /^(?:listOffsets|fetch|offsetFetch|describeTransactions)$/,
  },
  'high-watermark': { errors: [], staleApiPattern: /^(?:listOffsets|fetch|deleteRecords)$/ },
  offsets: WAIT_ONLY_SYMPTOMS,
  rebalance: WAIT_ONLY_SYMPTOMS,
  partitions: WAIT_ONLY_SYMPTOMS,
  'list-offsets': WAIT_ONLY_SYMPTOMS,
  commit: WAIT_ONLY_SYMPTOMS,
  produce: WAIT_ONLY_SYMPTOMS,
  acknowledgement: WAIT_ONLY_SYMPTOMS,
  fetch: WAIT_ONLY_SYMPTOMS,
};

const narrowRequest = <N extends ApiName>(
  name: N,
  { api, request }: RequestedResource,
): ApiTypes[N]['request'] | undefined =>
  api === name ? (request as unknown as ApiTypes[N]['request']) : undefined;

/**
 * Returns the timestamp that a ListOffsets request asks for in this partition; NaN for other
 * requests.
 */
function getListOffsetsTimestamp(requestedResource: RequestedResource): number {
  const request = narrowRequest('listOffsets', requestedResource);
  const topic = request?.topics.find(({ name }) => name === requestedResource.topic);
  const partition = topic?.partitions.find(
    ({ partitionIndex }) => partitionIndex === requestedResource.partition,
  );
  return Number(partition?.timestamp);
}

export const isStaleRead = (delay: DelayName, requestedResource: RequestedResource): boolean =>
  SYMPTOMS_BY_DELAY[delay].staleApiPattern?.test(requestedResource.api) === true &&
  getListOffsetsTimestamp(requestedResource) !== EARLIEST_TIMESTAMP;

/**
 * Describes what began a delay, worded to follow the word "after". Undefined if the request is not
 * about any change of the step.
 */
export function describeDelayTrigger(
  { delay, event }: PendingStep,
  requestedResource: RequestedResource,
): string | undefined {
  if (typeof event === 'string') return event;
  // `leader` begins only when the change has become visible in the metadata, so the text names that
  // moment.
  if (delay === 'leader') return 'the partition appeared in the metadata';

  const subject = DELAYS[delay].getSubject(requestedResource);
  const change = event.find((candidate) => isChangeRelevant(candidate, subject, requestedResource));
  return change && describeChange(change, requestedResource);
}

function isChangeRelevant(
  change: MetadataChange,
  subject: string | undefined,
  requestedResource: RequestedResource,
): boolean {
  if ('topic' in change) {
    return subject === WILDCARD_DELAY_KEY
      ? !INTERNAL_TOPICS.has(change.topic.name)
      : subject === change.topic.name;
  }
  if (change.kind !== 'configsChanged') return change.kind === subject;

  const { type, name } = change.resource;
  if (requestedResource.api === 'produce') {
    return type === ConfigResourceType.TOPIC && name === requestedResource.topic;
  }

  const describedResources = narrowRequest('describeConfigs', requestedResource)?.resources ?? [];
  return describedResources.some(({ resourceType, resourceName, configurationKeys: keys }) => {
    const isSameResource = resourceType === type && (name === '' || name === resourceName);
    if (!isSameResource) return false;

    // A request without keys describes all configs.
    return !keys?.length || keys.some((key) => change.names.includes(key));
  });
}

const NOUN_BY_CHANGE_KIND: Partial<Record<MetadataChange['kind'], string>> = {
  aclChanged: 'an ACL',
  clientQuotasChanged: 'a quota',
  scramCredentialsChanged: 'a user',
  delegationTokensChanged: 'a delegation token',
  featureChanged: 'a feature',
};

function describeChange(change: MetadataChange, requestedResource: RequestedResource): string {
  if (change.kind === 'configsChanged') {
    return `${change.names[0]} of ${change.resource.name || 'all brokers'} was changed`;
  }
  if (!('topic' in change)) {
    return `${NOUN_BY_CHANGE_KIND[change.kind] ?? 'the metadata'} was changed`;
  }

  const topic = change.topic.name === requestedResource.topic ? 'the topic' : change.topic.name;
  if (change.kind === 'partitionsAdded') return `partitions were added to ${topic}`;
  return `${topic} was ${change.kind === 'topicDeleted' ? 'deleted' : 'created'}`;
}
