/** The five requests for share-group state as data: each lists partitions and gets a result for each of them. */
import type { ShareInput, ShareReply } from '../../machine/share/input.ts';
import { toSafeOffset, type SharePartitionKey } from '../../machine/share/share-state.ts';
import type { ApiTypes } from '../../wire/generated/apis.ts';
import type { SharePersister } from './share-persister.ts';
import { batchesOf } from './share-records.ts';

export type ShareStateApi =
  | 'initializeShareGroupState'
  | 'readShareGroupState'
  | 'writeShareGroupState'
  | 'deleteShareGroupState'
  | 'readShareGroupStateSummary';

export interface ShareStatePeer {
  /** Resolves with undefined if the broker does not respond. */
  request<N extends ShareStateApi>(name: N, request: ApiTypes[N]['requestDraft']): Promise<ApiTypes[N]['response'] | undefined>;
}

export interface Requested<P> {
  readonly groupId: string;
  readonly topics: readonly { readonly topicId: string; readonly partitions: readonly P[] }[];
}

export interface Answered<R> {
  results: { topicId: string; partitions: R[] }[];
}

export interface PartitionAnswer {
  partition: number;
  errorCode: number;
  errorMessage: string | null;
}

export interface PartitionRequest {
  readonly partition: number;
}

export interface Operation<P extends PartitionRequest, R extends PartitionAnswer> {
  /** Apache Kafka's name for the operation, as in the messages of its clients. */
  readonly rpc: string;
  input(key: SharePartitionKey, requested: P): ShareInput;
  /** `reply` is undefined after an error. */
  result(common: PartitionAnswer, reply: ShareReply | undefined): R;
  send(peer: ShareStatePeer, request: Requested<P>): Promise<Answered<R> | undefined>;
}

type RequestedPartition<N extends ShareStateApi> = ApiTypes[N]['requestDraft']['topics'][number]['partitions'][number];
type PartitionResult<N extends ShareStateApi> = ApiTypes[N]['response']['results'][number]['partitions'][number];
type OperationOf<N extends ShareStateApi> = Operation<RequestedPartition<N>, PartitionResult<N>>;

const INITIALIZE: OperationOf<'initializeShareGroupState'> = {
  rpc: 'initialize state',
  input: (key, { stateEpoch, startOffset }) => ({ kind: 'initialize', key, stateEpoch, startOffset: toSafeOffset(startOffset) }),
  result: (common) => common,
  send: (peer, request) => peer.request('initializeShareGroupState', request),
};

const READ: OperationOf<'readShareGroupState'> = {
  rpc: 'read state',
  input: (key, { leaderEpoch }) => ({ kind: 'read', key, leaderEpoch }),
  result: (common, reply) => {
    if (reply?.kind !== 'read') return { ...common, stateEpoch: 0, startOffset: 0n, stateBatches: [] };
    const { stateEpoch, startOffset, stateBatches } = reply.state;
    const batches = stateBatches.map(({ firstOffset, lastOffset, deliveryState, deliveryCount }) => ({
      firstOffset: BigInt(firstOffset),
      lastOffset: BigInt(lastOffset),
      deliveryState,
      deliveryCount,
    }));
    return { ...common, stateEpoch, startOffset: BigInt(startOffset), stateBatches: batches };
  },
  send: (peer, request) => peer.request('readShareGroupState', request),
};

const WRITE: OperationOf<'writeShareGroupState'> = {
  rpc: 'write state',
  input: (key, { stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount = -1, stateBatches }) => ({
    kind: 'write',
    key,
    stateEpoch,
    leaderEpoch,
    startOffset: toSafeOffset(startOffset),
    deliveryCompleteCount,
    stateBatches: batchesOf(stateBatches),
  }),
  result: (common) => common,
  send: (peer, request) => peer.request('writeShareGroupState', request),
};

const DELETE: OperationOf<'deleteShareGroupState'> = {
  rpc: 'delete state',
  input: (key) => ({ kind: 'delete', key }),
  result: (common) => common,
  send: (peer, request) => peer.request('deleteShareGroupState', request),
};

const READ_SUMMARY: OperationOf<'readShareGroupStateSummary'> = {
  rpc: 'read state summary',
  input: (key) => ({ kind: 'readSummary', key }),
  result: (common, reply) => {
    if (reply?.kind !== 'readSummary')
      return { ...common, stateEpoch: 0, leaderEpoch: 0, startOffset: 0n, deliveryCompleteCount: -1 };
    const { stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount } = reply.state;
    return { ...common, stateEpoch, leaderEpoch, startOffset: BigInt(startOffset), deliveryCompleteCount };
  },
  send: (peer, request) => peer.request('readShareGroupStateSummary', request),
};

export abstract class Persister implements SharePersister {
  readonly initialize: SharePersister['initialize'] = (request) => this.answer(INITIALIZE, request);
  readonly read: SharePersister['read'] = (request) => this.answer(READ, request);
  readonly write: SharePersister['write'] = (request) => this.answer(WRITE, request);
  readonly delete: SharePersister['delete'] = (request) => this.answer(DELETE, request);
  readonly readSummary: SharePersister['readSummary'] = (request) => this.answer(READ_SUMMARY, request);

  protected abstract answer<P extends PartitionRequest, R extends PartitionAnswer>(
    operation: Operation<P, R>,
    request: Requested<P>,
  ): Promise<Answered<R>>;
}
