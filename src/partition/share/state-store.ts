/**
 * The share-group state that a share partition reads and writes, and the errors that members get.
 */
import type { ApiTypes } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { SharePartitionFailure } from './acknowledge.ts';

/**
 * Reads and writes state at the share coordinator. Neither method rejects: the response contains
 * the errors.
 */
export interface ShareStatePersister {
  read(
    request: ApiTypes['readShareGroupState']['requestDraft'],
  ): Promise<ApiTypes['readShareGroupState']['response']>;
  write(
    request: ApiTypes['writeShareGroupState']['requestDraft'],
  ): Promise<ApiTypes['writeShareGroupState']['response']>;
}

interface PartitionStateResult {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

const MEMBER_ERROR_BY_COORDINATOR_ERROR: ReadonlyMap<number, ErrorCode> = new Map([
  [ErrorCode.NOT_COORDINATOR, ErrorCode.COORDINATOR_NOT_AVAILABLE],
  [ErrorCode.COORDINATOR_NOT_AVAILABLE, ErrorCode.COORDINATOR_NOT_AVAILABLE],
  [ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, ErrorCode.COORDINATOR_NOT_AVAILABLE],
  [ErrorCode.GROUP_ID_NOT_FOUND, ErrorCode.GROUP_ID_NOT_FOUND],
  [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION],
  [ErrorCode.FENCED_LEADER_EPOCH, ErrorCode.NOT_LEADER_OR_FOLLOWER],
  [ErrorCode.FENCED_STATE_EPOCH, ErrorCode.NOT_LEADER_OR_FOLLOWER],
]);

/**
 * The error that members receive if the state could not be read or written; undefined if there was
 * no error.
 */
export function toSharePartitionFailure(
  result: PartitionStateResult | undefined,
): SharePartitionFailure | undefined {
  if (result === undefined) {
    return {
      error: ErrorCode.UNKNOWN_SERVER_ERROR,
      message: 'The share coordinator did not respond.',
    };
  }
  if (result.errorCode === ErrorCode.NONE) return undefined;

  return {
    error:
      MEMBER_ERROR_BY_COORDINATOR_ERROR.get(result.errorCode) ?? ErrorCode.UNKNOWN_SERVER_ERROR,
    message: result.errorMessage,
  };
}

/**
 * After these errors, the state must be loaded again: another leader has taken it over, or it was
 * deleted.
 */
export const FENCING_ERRORS: ReadonlySet<ErrorCode> = new Set([
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.FENCED_STATE_EPOCH,
  ErrorCode.GROUP_ID_NOT_FOUND,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
]);
