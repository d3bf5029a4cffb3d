/** Finds out which partitions a Fetch request reads, and whether a broker sent the request. */
import type { BrokerServices } from '../../api/context.ts';
import type { ParsedRequestHeader } from '../../wire/header.ts';
import type { Struct } from '../decoding.ts';

const TRANSACTIONS_OF_BROKERS_FROM_VERSION = 4;

/** Followers and transaction coordinators can send their requests to the same listeners as clients. */
export function isOfBroker({ servedApi, apiVersion }: ParsedRequestHeader, { replicaId, replicaState }: Struct): boolean {
  if (servedApi.name === 'addPartitionsToTxn') return apiVersion >= TRANSACTIONS_OF_BROKERS_FROM_VERSION;
  const id = Number((replicaState as Struct | undefined)?.['replicaId'] ?? -1);
  return id >= 0 || (typeof replicaId === 'number' && replicaId >= 0);
}

/** Test functions and the schema registry also send requests to other brokers, with the node's id as their client id. */
export function isOtherBroker(clientId: string, { nodeId, image }: BrokerServices): boolean {
  const id = /^\d+$/.test(clientId) ? Number(clientId) : nodeId;
  return id !== nodeId && image.brokers.has(id);
}

/** Adds the unchanged partitions of the fetch session, which a Fetch request does not list (KIP-227). */
export function fetchedBy(request: Struct, { fetchSessions, image }: BrokerServices): Struct {
  const { sessionId, sessionEpoch, topics, forgottenTopicsData } = request as {
    readonly sessionId: number;
    readonly sessionEpoch: number;
    readonly topics: readonly Fetched[];
    readonly forgottenTopicsData: readonly {
      readonly topic: string;
      readonly topicId: string;
      readonly partitions: readonly number[];
    }[];
  };
  if (sessionEpoch <= 0) return request;
  const keyOf = (topic: string, topicId: string, index: number): string =>
    `${topic === '' ? (image.topicsById.get(topicId)?.name ?? '') : topic}/${index}`;
  const gone = new Set(forgottenTopicsData.flatMap((one) => one.partitions.map((index) => keyOf(one.topic, one.topicId, index))));
  const listed = new Set(
    topics.flatMap((one) => one.partitions.map(({ partition }) => keyOf(one.topic, one.topicId, partition))),
  );
  const remembered = fetchSessions.partitionsOf(sessionId).flatMap(({ topic = '', topicId, index }) => {
    const key = keyOf(topic, topicId, index);
    return gone.has(key) || listed.has(key) ? [] : [{ topic, topicId, partitions: [{ partition: index }] }];
  });
  return { ...request, topics: [...topics, ...remembered] };
}

interface Fetched {
  readonly topic: string;
  readonly topicId: string;
  readonly partitions: readonly { readonly partition: number }[];
}
