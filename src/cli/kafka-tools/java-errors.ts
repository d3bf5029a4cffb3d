/** Formats protocol errors like Java: the class of the exception, and its message. */
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import { JAVA_EXCEPTIONS } from '../../wire/generated/java-exceptions.ts';
import { answeredErrorOf } from '../../wire/refusal.ts';
import { messageOf } from '../../wire/thrown.ts';

const MESSAGES = new Map<number, string>([
  [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, 'This server does not host this topic-partition.'],
  [
    ErrorCode.LEADER_NOT_AVAILABLE,
    'There is no leader for this topic-partition as we are in the middle of a leadership election.',
  ],
  [ErrorCode.GROUP_ID_NOT_FOUND, 'The group id does not exist.'],
  [ErrorCode.NON_EMPTY_GROUP, 'The group is not empty.'],
  [
    ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC,
    'Deleting offsets of a topic is forbidden while the consumer group is actively subscribed to it.',
  ],
  [ErrorCode.INVALID_GROUP_ID, 'The configured groupId is invalid.'],
  [ErrorCode.GROUP_AUTHORIZATION_FAILED, 'Group authorization failed.'],
  [ErrorCode.TOPIC_AUTHORIZATION_FAILED, 'Topic authorization failed.'],
  [ErrorCode.CLUSTER_AUTHORIZATION_FAILED, 'Cluster authorization failed.'],
  [ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE, 'The preferred leader was not available.'],
  [ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE, 'Eligible topic partition leaders are not available.'],
  [ErrorCode.OFFSET_OUT_OF_RANGE, 'The requested offset is not within the range of offsets maintained by the server.'],
]);

const nameOf = (errorCode: number): string => ERROR_NAMES.get(errorCode) ?? 'UNKNOWN_SERVER_ERROR';

export const javaMessage = (errorCode: number, errorMessage?: string | null): string =>
  errorMessage || (MESSAGES.get(errorCode) ?? nameOf(errorCode));

export function javaError(errorCode: number, errorMessage?: string | null): string {
  const exception = JAVA_EXCEPTIONS.get(errorCode) ?? JAVA_EXCEPTIONS.get(ErrorCode.UNKNOWN_SERVER_ERROR);
  return `${exception}: ${javaMessage(errorCode, errorMessage)}`;
}

/** Formats an error of one item in a list of changes. */
export function javaReason(error: unknown): string {
  const answered = answeredErrorOf(error);
  return answered === undefined ? messageOf(error) : javaError(answered.errorCode, answered.errorMessage);
}
