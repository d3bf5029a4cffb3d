/**
 * The delays of `--worst-case`, which make the broker as late as a real cluster can be, for example
 * in showing a new topic. This file has their lengths, the requests that meet them, and the advice
 * for a client that has met one. A request "meets" a delay if it asks about what is being delayed.
 *
 * The delays of 50 ms outlast a round trip, but end before most clients retry (after 100 ms), so a
 * client that retries succeeds. A delay with `durationMs` starts its countdown only when a request
 * meets it; otherwise it could run out unnoticed while the client backs off from an earlier delay.
 * If no request meets it, it ends after `maxWaitMs`. All other delays last `maxWaitMs`.
 */
import type { MetadataChange } from '../../machine/metadata/metadata-change.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { READ_COMMITTED } from '../../wire/special-values.ts';
import { OFFSETS_TOPIC, formatPartitionName, TRANSACTION_TOPIC } from '../../wire/topic-name.ts';
import type { Struct } from '../decoding.ts';
import type { MessageResource } from '../faults/message-resources.ts';
import { LATE_MARKERS_ADVICE, SEPARATE_PARTITIONS_ADVICE } from './cluster-advice.ts';
import type { DelayName } from './selection.ts';

export type { DelayName };

/** One topic, partition, group or transaction of a request. */
export interface RequestedResource extends MessageResource {
  readonly api: ApiName;
  readonly request: Struct;
  readonly clientId: string;
}

/** What has begun a delay: a description, or changes of the metadata. */
export type DelayTrigger = string | readonly MetadataChange[];

interface Timing {
  /**
   * How long the delay lasts after a connection's first request has met it. If absent, the delay
   * lasts `maxWaitMs`.
   */
  readonly durationMs?: number;
  /** The time after which the delay ends if no request has met it. */
  readonly maxWaitMs: number;
}

export interface Delay extends Timing {
  /**
   * Returns what the request asks about, such as a partition name. The request meets the delay if a
   * running delay has this subject.
   */
  getSubject(resource: RequestedResource): string | undefined;
  readonly advice: string;
}

/** The subject of a request that is about no particular topic. No topic has this name. */
export const WILDCARD_DELAY_KEY = '*';

export const toTransactionDelayKey = (transactionalId: string): string =>
  `transaction ${transactionalId}`;

/**
 * The subject of the delay `offsets`. It includes the group, because consumers of different groups
 * often have the same client id.
 */
export const toMemberDelayKey = ({ groupId, clientId }: RequestedResource): string =>
  JSON.stringify([groupId, clientId]);

const LEADER_API_PATTERN =
  /^(?:produce|fetch|listOffsets|offsetForLeaderEpoch|deleteRecords|describeProducers)$/;

/**
 * For each API that a Kafka broker answers from its own copy of the metadata: the kind of change
 * that the API shows.
 */
const CHANGE_KIND_BY_DESCRIBE_API: Partial<Record<ApiName, string>> = {
  describeConfigs: 'configsChanged',
  describeAcls: 'aclChanged',
  describeClientQuotas: 'clientQuotasChanged',
  describeUserScramCredentials: 'scramCredentialsChanged',
  describeDelegationToken: 'delegationTokensChanged',
  apiVersions: 'featureChanged',
};

export const toPartitionSubject = ({ topic, partition }: MessageResource): string | undefined =>
  topic === undefined || partition === undefined
    ? undefined
    : formatPartitionName(topic, partition);

const isReadRequest = ({ api }: RequestedResource): boolean =>
  api === 'listOffsets' || api === 'fetch' || api === 'shareFetch';

function getCoordinatorTopic({
  api,
  groupId,
  transactionalId,
}: RequestedResource): string | undefined {
  if (groupId !== undefined && api !== 'addOffsetsToTxn') return OFFSETS_TOPIC;
  return transactionalId === undefined ? undefined : TRANSACTION_TOPIC;
}

const toCoordinatorSubject = (resource: RequestedResource): string | undefined =>
  resource.api === 'findCoordinator' ? undefined : getCoordinatorTopic(resource);

/**
 * The timing of delays that begin when the broker acknowledges a change. `maxWaitMs` is long,
 * because on a busy machine a new client needs more than half a second for its first request.
 */
const POST_ACKNOWLEDGEMENT_TIMING: Timing = { durationMs: 50, maxWaitMs: 900 };

export const DELAYS: Readonly<Record<DelayName, Delay>> = {
  /**
   * Delays the moment when changes to topics show in the metadata. The length is fixed, because
   * kafkajs asks for a new topic after 100 ms, and only once.
   */
  topics: {
    maxWaitMs: 50,
    getSubject: (resource) => {
      if (resource.api === 'findCoordinator') return getCoordinatorTopic(resource);
      if (resource.topic !== undefined) return resource.topic;

      const listsAllTopics = resource.api === 'metadata' && resource.request['topics'] === null;
      return listsAllTopics ? WILDCARD_DELAY_KEY : undefined;
    },
    advice:
      "Kafka's brokers learn of a change to topics after the controller has confirmed it: retry until they show it",
  },
  configs: {
    ...POST_ACKNOWLEDGEMENT_TIMING,
    getSubject: ({ api, topic }) =>
      CHANGE_KIND_BY_DESCRIBE_API[api] ?? (api === 'produce' ? topic : undefined),
    advice:
      "Kafka's brokers apply a change after the controller has confirmed it: describe it until it shows",
  },
  leader: {
    durationMs: 50,
    maxWaitMs: 2000,
    getSubject: (resource) =>
      LEADER_API_PATTERN.test(resource.api) ? toPartitionSubject(resource) : undefined,
    advice:
      'Kafka may not serve a partition yet when CreateTopics returns: retry on NOT_LEADER_OR_FOLLOWER. With acks=0, the records are lost',
  },
  election: {
    durationMs: 50,
    maxWaitMs: 3000,
    getSubject: toCoordinatorSubject,
    advice:
      'Kafka may name a coordinator before that broker has taken the role: find it again after NOT_COORDINATOR',
  },
  loading: {
    durationMs: 50,
    maxWaitMs: 3000,
    getSubject: toCoordinatorSubject,
    advice: 'A new coordinator first loads its state: retry on COORDINATOR_LOAD_IN_PROGRESS',
  },
  'producer-ids': {
    maxWaitMs: 50,
    getSubject: ({ api, transactionalId }) =>
      api === 'initProducerId' && transactionalId === undefined ? WILDCARD_DELAY_KEY : undefined,
    advice: 'A broker has no producer ids after its start: retry on COORDINATOR_LOAD_IN_PROGRESS',
  },
  markers: {
    ...POST_ACKNOWLEDGEMENT_TIMING,
    getSubject: (resource) => {
      const { api, transactionalId, request } = resource;
      if (transactionalId !== undefined) {
        return api === 'findCoordinator' ? undefined : toTransactionDelayKey(transactionalId);
      }
      if (api === 'offsetFetch') return OFFSETS_TOPIC;

      const isCommittedRead =
        isReadRequest(resource) && request['isolationLevel'] === READ_COMMITTED;
      return isCommittedRead ? toPartitionSubject(resource) : undefined;
    },
    advice: LATE_MARKERS_ADVICE,
  },
  'high-watermark': {
    ...POST_ACKNOWLEDGEMENT_TIMING,
    getSubject: (resource) =>
      isReadRequest(resource) || resource.api === 'deleteRecords'
        ? toPartitionSubject(resource)
        : undefined,
    advice:
      'Kafka shows a record only when the followers have it: write with acks=all, or wait for the end offset',
  },
  /**
   * Holds a member's OffsetFetch request after its join. The delay has to outlast a producer's
   * retry, so that the records are written before the member gets its position.
   */
  offsets: {
    durationMs: 700,
    maxWaitMs: 10_000,
    getSubject: (resource) =>
      resource.api === 'offsetFetch' ? toMemberDelayKey(resource) : undefined,
    advice:
      'A member gets its offsets after its join, and with auto.offset.reset=latest it skips the records written meanwhile: start from the earliest offset, or wait for its first fetch',
  },
  /**
   * Makes an empty group wait for more members, for Apache Kafka's default of
   * group.initial.rebalance.delay.ms. The group coordinator applies this delay itself.
   */
  rebalance: {
    maxWaitMs: 3000,
    getSubject: () => undefined,
    advice:
      'A new group waits for more members (group.initial.rebalance.delay.ms): wait for the assignment or the records, not for silence',
  },
  /**
   * Spreads the records of a fetch's partitions over several responses, as if they had different
   * leaders.
   */
  partitions: {
    maxWaitMs: 50,
    getSubject: () => undefined,
    advice: SEPARATE_PARTITIONS_ADVICE,
  },
  // `slow-requests.ts` applies the delays below. Each request waits for a delay of its own.
  /**
   * Holds each ListOffsets request. The delay has to outlast `produce`, so that a record is written
   * before the consumer gets the end offset.
   */
  'list-offsets': {
    maxWaitMs: 400,
    getSubject: () => undefined,
    advice:
      'A consumer looks up the end some time after its assignment: wait for its position before you send, or assign an offset',
  },
  commit: {
    maxWaitMs: 300,
    getSubject: () => undefined,
    advice:
      'An asynchronous commit is stored later: commit synchronously, or wait for its callback',
  },
  produce: {
    maxWaitMs: 300,
    getSubject: () => undefined,
    advice:
      'A record is stored some time after it is sent: flush the producer, or wait for the result of the send',
  },
  /**
   * Holds each Produce response. The delay has to outlast `produce`, so that a consumer's reply is
   * written before the producer gets its acknowledgement.
   */
  acknowledgement: {
    maxWaitMs: 400,
    getSubject: () => undefined,
    advice:
      'Consumers may get a record before its producer gets the acknowledgement: prepare for the reply before you send',
  },
  fetch: {
    maxWaitMs: 300,
    getSubject: () => undefined,
    advice:
      'Separate writes may arrive in one fetch: process each record of a poll, and expect no size of a batch',
  },
};

export function getDelayTiming(
  delay: DelayName,
  event: DelayTrigger,
  hasOtherBrokers: boolean,
): Timing {
  if (delay === 'offsets' && hasOtherBrokers) {
    // Makes `offsets` longer in a cluster. A single broker ends the delays that hide new records
    // when a member starts, but the other brokers of a cluster do not see the start. So the member
    // has to wait until their delays have run out.
    const { durationMs = 0, maxWaitMs } = DELAYS.offsets;
    return { durationMs: durationMs + POST_ACKNOWLEDGEMENT_TIMING.maxWaitMs, maxWaitMs };
  }

  // Only the creation of a topic needs the fixed length of `DELAYS.topics`. Other changes to topics
  // count from the first request.
  const isExistingTopicChange =
    delay === 'topics' &&
    typeof event !== 'string' &&
    event.every(({ kind }) => kind !== 'topicCreated');
  return isExistingTopicChange ? POST_ACKNOWLEDGEMENT_TIMING : DELAYS[delay];
}
