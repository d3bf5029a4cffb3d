/**
 * The delays of `--worst-case`: their lengths, the requests that meet them, and the advice for a client that has met one.
 *
 * A delay is long against a round trip, and shorter than the first retry of most clients, which comes after 100 ms. A client that
 * backs off after one delay would sleep through the next one. So a delay counts from the first request that meets it, up to a
 * bound.
 */
import type { MetadataChange } from '../../machine/metadata/metadata-change.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { READ_COMMITTED } from '../../wire/special-values.ts';
import { OFFSETS_TOPIC, formatPartitionName, TRANSACTION_TOPIC } from '../../wire/topic-name.ts';
import type { Struct } from '../decoding.ts';
import type { Part } from '../faults/parts.ts';

/** One topic, partition, group or transaction of a request. */
export interface Asked extends Part {
  readonly api: ApiName;
  readonly request: Struct;
  readonly clientId: string;
}

export type DelayEvent = string | readonly MetadataChange[];

interface Timing {
  /** The time from the first request of a connection that meets the delay. If absent, the delay always lasts `boundMs`. */
  readonly lengthMs?: number;
  /** The time after which the delay ends if no request has met it. */
  readonly boundMs: number;
}

export interface Delay extends Timing {
  /** The request meets a delay that has this subject. */
  subjectOf(asked: Asked): string | undefined;
  readonly advice: string;
}

/** The subject of a request that names no topic. No topic has this name. */
export const ALL = '*';
export const ofTransaction = (transactionalId: string): string => `transaction ${transactionalId}`;
/** Consumers of different groups often have the same client id. */
export const ofMember = ({ groupId, clientId }: Asked): string => JSON.stringify([groupId, clientId]);

const OF_LEADER = /^(?:produce|fetch|listOffsets|offsetForLeaderEpoch|deleteRecords|describeProducers)$/;

/** The kinds of changes that Apache Kafka's brokers describe from their own copy of the metadata. */
const DESCRIBED: Partial<Record<ApiName, string>> = {
  describeConfigs: 'configsChanged',
  describeAcls: 'aclChanged',
  describeClientQuotas: 'clientQuotasChanged',
  describeUserScramCredentials: 'scramCredentialsChanged',
  describeDelegationToken: 'delegationTokensChanged',
  apiVersions: 'featureChanged',
};

const partitionOf = ({ topic, partition }: Part): string | undefined =>
  topic === undefined || partition === undefined ? undefined : formatPartitionName(topic, partition);

const isRead = ({ api }: Asked): boolean => api === 'listOffsets' || api === 'fetch';

function coordinatorTopicOf({ api, groupId, transactionalId }: Asked): string | undefined {
  if (groupId !== undefined && api !== 'addOffsetsToTxn') return OFFSETS_TOPIC;
  return transactionalId === undefined ? undefined : TRANSACTION_TOPIC;
}

const ofCoordinator = (asked: Asked): string | undefined =>
  asked.api === 'findCoordinator' ? undefined : coordinatorTopicOf(asked);

/** On a busy machine, a new client needs more than half a second for its first request. */
const AFTER_CONFIRMATION: Timing = { lengthMs: 50, boundMs: 900 };

const TABLE = {
  /** It has a fixed length, because kafkajs asks for a new topic after 100 ms, and only once. */
  topics: {
    boundMs: 50,
    subjectOf: (asked) => {
      if (asked.api === 'findCoordinator') return coordinatorTopicOf(asked);
      return asked.topic ?? (asked.api === 'metadata' && asked.request['topics'] === null ? ALL : undefined);
    },
    advice: "Kafka's brokers learn of a change to topics after the controller has confirmed it: retry until they show it",
  },
  configs: {
    ...AFTER_CONFIRMATION,
    subjectOf: ({ api, topic }) => DESCRIBED[api] ?? (api === 'produce' ? topic : undefined),
    advice: "Kafka's brokers apply a change after the controller has confirmed it: describe it until it shows",
  },
  leader: {
    lengthMs: 50,
    boundMs: 2000,
    subjectOf: (asked) => (OF_LEADER.test(asked.api) ? partitionOf(asked) : undefined),
    advice:
      'Kafka may not serve a partition yet when CreateTopics returns: retry on NOT_LEADER_OR_FOLLOWER. With acks=0, the records are lost',
  },
  election: {
    lengthMs: 50,
    boundMs: 3000,
    subjectOf: ofCoordinator,
    advice: 'Kafka may name a coordinator before that broker has taken the role: find it again after NOT_COORDINATOR',
  },
  loading: {
    lengthMs: 50,
    boundMs: 3000,
    subjectOf: ofCoordinator,
    advice: 'A new coordinator first loads its state: retry on COORDINATOR_LOAD_IN_PROGRESS',
  },
  'producer-ids': {
    boundMs: 50,
    subjectOf: ({ api, transactionalId }) => (api === 'initProducerId' && transactionalId === undefined ? ALL : undefined),
    advice: 'A broker has no producer ids after its start: retry on COORDINATOR_LOAD_IN_PROGRESS',
  },
  markers: {
    ...AFTER_CONFIRMATION,
    subjectOf: (asked) => {
      const { api, transactionalId, request } = asked;
      if (transactionalId !== undefined) return api === 'findCoordinator' ? undefined : ofTransaction(transactionalId);
      if (api === 'offsetFetch') return OFFSETS_TOPIC;
      return isRead(asked) && request['isolationLevel'] === READ_COMMITTED ? partitionOf(asked) : undefined;
    },
    advice:
      'Kafka writes the markers of a transaction after EndTxn has returned: retry on CONCURRENT_TRANSACTIONS, and wait for the records and offsets',
  },
  'high-watermark': {
    ...AFTER_CONFIRMATION,
    subjectOf: (asked) => (isRead(asked) || asked.api === 'deleteRecords' ? partitionOf(asked) : undefined),
    advice: 'Kafka shows a record only when the followers have it: write with acks=all, or wait for the end offset',
  },
  /** The request itself waits. It has to outlast a producer's retry, so that the records are written first. */
  offsets: {
    lengthMs: 700,
    boundMs: 10_000,
    subjectOf: (asked) => (asked.api === 'offsetFetch' ? ofMember(asked) : undefined),
    advice:
      'A member gets its offsets after its join, and with auto.offset.reset=latest it skips the records written meanwhile: start from the earliest offset, or wait for its first fetch',
  },
  /** Apache Kafka's default of group.initial.rebalance.delay.ms. The coordinator measures it. */
  rebalance: {
    boundMs: 3000,
    subjectOf: () => undefined,
    advice:
      'A new group waits for more members (group.initial.rebalance.delay.ms): wait for the assignment or the records, not for silence',
  },
  /** See `separate-partitions.ts`. */
  partitions: {
    boundMs: 50,
    subjectOf: () => undefined,
    advice:
      'Partitions have different leaders, so their records arrive separately and in any order: poll until all have arrived, and expect an order only within a partition',
  },
} satisfies Record<string, Delay>;

export type DelayName = keyof typeof TABLE;
export const DELAYS: Readonly<Record<DelayName, Delay>> = TABLE;

/** Of the changes to topics, only a creation needs the fixed length. */
export function timingOf(delay: DelayName, event: DelayEvent): Timing {
  const isOfKnownTopics = delay === 'topics' && typeof event !== 'string' && event.every(({ kind }) => kind !== 'topicCreated');
  return isOfKnownTopics ? AFTER_CONFIRMATION : DELAYS[delay];
}
