/** What may become of the requests of a producer that has left. */
import { ErrorCode } from '../../src/wire/generated/errors.ts';

interface SentRequest {
  readonly values: readonly string[];
  /** Undefined without a response. */
  readonly errorCode: number | undefined;
}

export interface Outcome {
  readonly acks: number;
  readonly isHalfClose: boolean;
  readonly requests: readonly SentRequest[];
  readonly storedValues: readonly string[];
}

/** Each allows some errors. None allows a record twice, out of order, or without the rest of its batch. */
export interface Excuses {
  readonly hasSlowFollowers: boolean;
  readonly hasLackedReplicas: boolean;
  readonly hasLostLeadership: boolean;
}

export function findFault({ acks, isHalfClose, requests, storedValues }: Outcome, excuses: Excuses): string | undefined {
  const allowedErrors = listAllowedErrors(excuses);
  const stored = new Set(storedValues);
  const isStored = ({ values }: SentRequest): boolean => values.some((value) => stored.has(value));

  for (const [index, request] of requests.entries()) {
    const { errorCode } = request;
    if (errorCode === undefined && acks !== 0 && isHalfClose) return `request ${index} is not answered`;
    if (errorCode !== undefined && !allowedErrors.includes(errorCode)) return `request ${index} gets error ${errorCode}`;
    if (isStored(request) && errorCode === ErrorCode.NOT_ENOUGH_REPLICAS) return `request ${index} is refused, but stored`;
    if (!isStored(request) && !mayBeMissing(request, acks, excuses)) return `request ${index} is not stored`;
  }

  const expectedValues = requests.filter(isStored).flatMap(({ values }) => values);
  return storedValues.join() === expectedValues.join() ? undefined : 'its records are out of order, repeated or incomplete';
}

function listAllowedErrors({ hasSlowFollowers, hasLackedReplicas, hasLostLeadership }: Excuses): readonly number[] {
  return [
    ErrorCode.NONE,
    ...(hasSlowFollowers ? [ErrorCode.REQUEST_TIMED_OUT] : []),
    ...(hasLackedReplicas ? [ErrorCode.NOT_ENOUGH_REPLICAS, ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND] : []),
    ...(hasLostLeadership ? [ErrorCode.NOT_LEADER_OR_FOLLOWER] : []),
  ];
}

function mayBeMissing({ errorCode }: SentRequest, acks: number, excuses: Excuses): boolean {
  // A former leader truncates what its successor lacks, so only an acknowledgement of all replicas holds.
  if (excuses.hasLostLeadership) return acks !== -1 || errorCode !== ErrorCode.NONE;
  return excuses.hasLackedReplicas && (errorCode === undefined || errorCode === ErrorCode.NOT_ENOUGH_REPLICAS);
}
