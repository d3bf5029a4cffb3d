/** Recognizes a broker's request by its fields. Every broker loads this, so it imports no codec. */
import type { ParsedRequestHeader } from '../wire/header.ts';
import type { Struct } from './decoding.ts';

const MIN_INTER_BROKER_ADD_PARTITIONS_VERSION = 4;

/**
 * Whether a follower or a transaction coordinator sent the request. The fields decide, because
 * brokers can use the same listeners as clients.
 */
export function isInterBrokerRequest(
  { servedApi, apiVersion }: ParsedRequestHeader,
  { replicaId, replicaState }: Struct,
): boolean {
  if (servedApi.name === 'addPartitionsToTxn') {
    return apiVersion >= MIN_INTER_BROKER_ADD_PARTITIONS_VERSION;
  }

  // Since version 15, a Fetch request has the follower's id in `replicaState`.
  const nestedReplicaId = Number((replicaState as Struct | undefined)?.['replicaId'] ?? -1);
  return nestedReplicaId >= 0 || (typeof replicaId === 'number' && replicaId >= 0);
}
