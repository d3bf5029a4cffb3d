/**
 * Finds out whether the sender of a request can get an error at all. A fault spares other clients: they do not expect the error,
 * and a test would blame them for it.
 */
import type { ApiName } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { parseBatches } from '../../wire/record-batch.ts';
import type { Struct } from '../decoding.ts';
import { ACKS_ALL } from '../../wire/special-values.ts';

type Condition = (request: Struct, name: ApiName) => boolean;

/** True if a field with this name has such a value, or if the request has no field with this name. */
function has<T>(field: string, test: (value: T) => boolean): Condition {
  return (request) => {
    const values = [...valuesOf(request, field)] as T[];
    return values.length === 0 || values.some(test);
  };
}

function* valuesOf(part: unknown, field: string): Generator {
  if (typeof part !== 'object' || part === null || Buffer.isBuffer(part)) return;
  if (!Array.isArray(part) && field in part) yield (part as Struct)[field];
  for (const inner of Object.values(part)) yield* valuesOf(inner, field);
}

const isGiven = (value: string | null): boolean => value !== null && value !== '';
const isTransactional = has('transactionalId', isGiven);
const isMember = has('memberId', isGiven);
const waitsForAll = has('acks', (acks: number) => acks === ACKS_ALL);
const knowsLeaderEpoch = has('currentLeaderEpoch', (epoch: number) => epoch >= 0);
const hasFetchSession = has('sessionId', (id: number) => id !== 0);
const hasShareSession = has('shareSessionEpoch', (epoch: number) => epoch > 0);

/** Producers without idempotence have no producer id. */
const hasProducerId: Condition = (request, name) => {
  if (name === 'initProducerId') return isTransactional(request, name);
  return has('records', (records: Buffer | null) => {
    const [first] = records === null ? [] : parseBatches(records);
    return first !== undefined && first.producerId >= 0;
  })(request, name);
};

const isStatic: Condition = (request, name) =>
  has('groupInstanceId', isGiven)(request, name) && has('instanceId', isGiven)(request, name);

const CONDITIONS: ReadonlyMap<number, Condition> = new Map<number, Condition>([
  [ErrorCode.UNKNOWN_PRODUCER_ID, hasProducerId],
  [ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, hasProducerId],
  [ErrorCode.DUPLICATE_SEQUENCE_NUMBER, hasProducerId],
  [ErrorCode.INVALID_PRODUCER_EPOCH, hasProducerId],
  [ErrorCode.PRODUCER_FENCED, hasProducerId],
  [ErrorCode.INVALID_TXN_STATE, isTransactional],
  [ErrorCode.INVALID_PRODUCER_ID_MAPPING, isTransactional],
  [ErrorCode.INVALID_TRANSACTION_TIMEOUT, isTransactional],
  [ErrorCode.CONCURRENT_TRANSACTIONS, isTransactional],
  [ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, isTransactional],
  [ErrorCode.TRANSACTION_ABORTABLE, isTransactional],
  [ErrorCode.NOT_ENOUGH_REPLICAS, waitsForAll],
  [ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND, waitsForAll],
  [ErrorCode.REQUEST_TIMED_OUT, waitsForAll],
  [ErrorCode.FENCED_INSTANCE_ID, isStatic],
  [ErrorCode.UNRELEASED_INSTANCE_ID, isStatic],
  [ErrorCode.ILLEGAL_GENERATION, isMember],
  [ErrorCode.STALE_MEMBER_EPOCH, isMember],
  [ErrorCode.REBALANCE_IN_PROGRESS, isMember],
  [ErrorCode.UNKNOWN_MEMBER_ID, (request, name) => name !== 'joinGroup' || isMember(request, name)],
  [ErrorCode.MEMBER_ID_REQUIRED, (request, name) => !isMember(request, name)],
  [ErrorCode.UNSTABLE_OFFSET_COMMIT, has('requireStable', Boolean)],
  [ErrorCode.FENCED_LEADER_EPOCH, knowsLeaderEpoch],
  [ErrorCode.UNKNOWN_LEADER_EPOCH, knowsLeaderEpoch],
  [ErrorCode.FETCH_SESSION_ID_NOT_FOUND, hasFetchSession],
  [ErrorCode.INVALID_FETCH_SESSION_EPOCH, hasFetchSession],
  [ErrorCode.SHARE_SESSION_NOT_FOUND, hasShareSession],
  [ErrorCode.INVALID_SHARE_SESSION_EPOCH, hasShareSession],
]);

export const isPossible = (errorCode: number, request: Struct, name: ApiName): boolean =>
  CONDITIONS.get(errorCode)?.(request, name) ?? true;
