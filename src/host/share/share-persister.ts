/**
 * Stores the state of share partitions: the start offset, and the states of the records after it.
 * Callers need not know which broker leads the partition of `__share_group_state` that contains the
 * state.
 *
 * Each method takes a request of its API, for one group and any number of partitions. It resolves
 * with the response, which contains a result for each partition. It never rejects: if a coordinator
 * is unreachable, the results of its partitions contain the error.
 */
import type { ApiTypes } from '../../wire/generated/apis.ts';

type ApiMethod<N extends keyof ApiTypes> = (
  request: ApiTypes[N]['requestDraft'],
) => Promise<ApiTypes[N]['response']>;

export interface SharePersister {
  readonly initialize: ApiMethod<'initializeShareGroupState'>;
  readonly read: ApiMethod<'readShareGroupState'>;
  readonly write: ApiMethod<'writeShareGroupState'>;
  readonly delete: ApiMethod<'deleteShareGroupState'>;
  readonly readSummary: ApiMethod<'readShareGroupStateSummary'>;
}
