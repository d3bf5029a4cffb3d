/**
 * Describes each of the five APIs for share-group state as a `ShareStateOperation`, so that one
 * implementation serves them all. Each request lists partitions and gets a result for each of them.
 */
import type { ShareInput, ShareReply } from '../../machine/share/input.ts';
import {
  clampOffsetToSafeInteger,
  type SharePartitionKey,
} from '../../machine/share/share-state.ts';
import type { ApiTypes } from '../../wire/generated/apis.ts';
import type { SharePersister } from './share-persister.ts';
import { toStateBatches } from './share-records.ts';

export type ShareStateApi =
  | 'initializeShareGroupState'
  | 'readShareGroupState'
  | 'writeShareGroupState'
  | 'deleteShareGroupState'
  | 'readShareGroupStateSummary';

export interface ShareStatePeer {
  /** Resolves with undefined if the broker does not respond. */
  request<N extends ShareStateApi>(
    name: N,
    request: ApiTypes[N]['requestDraft'],
  ): Promise<ApiTypes[N]['response'] | undefined>;
}

export interface ShareStateRequest<P> {
  readonly groupId: string;
  readonly topics: readonly { readonly topicId: string; readonly partitions: readonly P[] }[];
}

export interface ShareStateResponse<R> {
  results: { topicId: string; partitions: R[] }[];
}

export interface PartitionResponse {
  partition: number;
  errorCode: number;
  errorMessage: string | null;
}

export interface PartitionRequest {
  readonly partition: number;
}

export interface ShareStateOperation<P extends PartitionRequest, R extends PartitionResponse> {
  /**
   * Apache Kafka's name for the operation, for error messages such as `Error in read state RPC.`
   */
  readonly rpcName: string;
  /** Completes the error message `Unable to …`. */
  readonly action: string;
  toMachineInput(key: SharePartitionKey, partitionRequest: P): ShareInput;
  /** `reply` is undefined after an error. */
  toPartitionResponse(commonFields: PartitionResponse, reply: ShareReply | undefined): R;
  send(
    peer: ShareStatePeer,
    request: ShareStateRequest<P>,
  ): Promise<ShareStateResponse<R> | undefined>;
}

type RequestedPartition<N extends ShareStateApi> =
  ApiTypes[N]['requestDraft']['topics'][number]['partitions'][number];

type PartitionResult<N extends ShareStateApi> =
  ApiTypes[N]['response']['results'][number]['partitions'][number];

type OperationOf<N extends ShareStateApi> = ShareStateOperation<
  RequestedPartition<N>,
  PartitionResult<N>
>;

const INITIALIZE: OperationOf<'initializeShareGroupState'> = {
  rpcName: 'initialize state',
  action: 'initialize share group state',
  toMachineInput: (key, { stateEpoch, startOffset }) => ({
    kind: 'initialize',
    key,
    stateEpoch,
    startOffset: clampOffsetToSafeInteger(startOffset),
  }),
  toPartitionResponse: (commonFields) => commonFields,
  send: (peer, request) => peer.request('initializeShareGroupState', request),
};

const READ: OperationOf<'readShareGroupState'> = {
  rpcName: 'read state',
  action: 'read share group state',
  toMachineInput: (key, { leaderEpoch }) => ({ kind: 'read', key, leaderEpoch }),
  toPartitionResponse: (commonFields, reply) => {
    if (reply?.kind !== 'read') {
      return { ...commonFields, stateEpoch: 0, startOffset: 0n, stateBatches: [] };
    }

    const { stateEpoch, startOffset, stateBatches } = reply.state;
    const batches = stateBatches.map(
      ({ firstOffset, lastOffset, deliveryState, deliveryCount }) => ({
        firstOffset: BigInt(firstOffset),
        lastOffset: BigInt(lastOffset),
        deliveryState,
        deliveryCount,
      }),
    );
    return { ...commonFields, stateEpoch, startOffset: BigInt(startOffset), stateBatches: batches };
  },
  send: (peer, request) => peer.request('readShareGroupState', request),
};

const WRITE: OperationOf<'writeShareGroupState'> = {
  rpcName: 'write state',
  action: 'write share group state',
  toMachineInput: (
    key,
    { stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount = -1, stateBatches },
  ) => ({
    kind: 'write',
    key,
    stateEpoch,
    leaderEpoch,
    startOffset: clampOffsetToSafeInteger(startOffset),
    deliveryCompleteCount,
    stateBatches: toStateBatches(stateBatches),
  }),
  toPartitionResponse: (commonFields) => commonFields,
  send: (peer, request) => peer.request('writeShareGroupState', request),
};

const DELETE: OperationOf<'deleteShareGroupState'> = {
  rpcName: 'delete state',
  action: 'delete share group state',
  toMachineInput: (key) => ({ kind: 'delete', key }),
  toPartitionResponse: (commonFields) => commonFields,
  send: (peer, request) => peer.request('deleteShareGroupState', request),
};

const READ_SUMMARY: OperationOf<'readShareGroupStateSummary'> = {
  rpcName: 'read state summary',
  action: 'read share group state summary',
  toMachineInput: (key) => ({ kind: 'readSummary', key }),
  toPartitionResponse: (commonFields, reply) => {
    if (reply?.kind !== 'readSummary') {
      return {
        ...commonFields,
        stateEpoch: 0,
        leaderEpoch: 0,
        startOffset: 0n,
        deliveryCompleteCount: -1,
      };
    }

    const { stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount } = reply.state;
    return {
      ...commonFields,
      stateEpoch,
      leaderEpoch,
      startOffset: BigInt(startOffset),
      deliveryCompleteCount,
    };
  },
  send: (peer, request) => peer.request('readShareGroupStateSummary', request),
};

export abstract class BaseSharePersister implements SharePersister {
  readonly initialize: SharePersister['initialize'] = (request) =>
    this.execute(INITIALIZE, request);
  readonly read: SharePersister['read'] = (request) => this.execute(READ, request);
  readonly write: SharePersister['write'] = (request) => this.execute(WRITE, request);
  readonly delete: SharePersister['delete'] = (request) => this.execute(DELETE, request);
  readonly readSummary: SharePersister['readSummary'] = (request) =>
    this.execute(READ_SUMMARY, request);

  protected abstract execute<P extends PartitionRequest, R extends PartitionResponse>(
    operation: ShareStateOperation<P, R>,
    request: ShareStateRequest<P>,
  ): Promise<ShareStateResponse<R>>;
}
