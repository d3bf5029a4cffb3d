/** Converts protocol errors to messages with the failed action, the reason and the remedy. */
import { ERROR_NAMES, ErrorCode } from '../wire/generated/errors.ts';
import {
  type ProtocolError,
  extractErrorReason,
  Refusal,
  type RefusalKind,
} from '../wire/refusal.ts';
import { OTHER_CLUSTER_ERROR_CODE } from './connections/connection-failure.ts';

interface ErrorExplanation {
  readonly kind: RefusalKind;
  /** The reason, used if the response has no error message. */
  readonly defaultReason: string;
  /**
   * What the user can do. It is also appended to the broker's own message, so it has to fit every
   * cause of the error.
   */
  readonly remedy?: string;
}

/**
 * The explanation for all authorization errors. Its remedy says "the user of this connection",
 * because that may be a broker's user: in a cluster, a broker's control interface sends changes to
 * the controller under the broker's own login.
 */
const NOT_AUTHORIZED: ErrorExplanation = {
  kind: 'conflict',
  defaultReason: 'ACLs do not allow it',
  remedy: 'allow it to the user of this connection, or add this user to super.users',
};

const EXPLANATION_BY_ERROR_CODE: ReadonlyMap<number, ErrorExplanation> = new Map<
  number,
  ErrorExplanation
>([
  [
    ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    { kind: 'missing', defaultReason: 'there is no such topic or partition' },
  ],
  [
    ErrorCode.TOPIC_ALREADY_EXISTS,
    {
      kind: 'conflict',
      defaultReason: 'it exists already',
      remedy: 'choose another name, or delete it first',
    },
  ],
  [
    ErrorCode.TOPIC_DELETION_DISABLED,
    {
      kind: 'conflict',
      defaultReason: 'topics may not be deleted',
      remedy: 'start the broker with delete.topic.enable=true',
    },
  ],
  [
    ErrorCode.INVALID_REPLICATION_FACTOR,
    { kind: 'invalid', defaultReason: 'there are too few brokers; ask for fewer replicas' },
  ],
  [
    ErrorCode.OFFSET_OUT_OF_RANGE,
    {
      kind: 'invalid',
      defaultReason: 'the offset is beyond the high watermark',
      remedy: 'name a lower one, or -1 for all records',
    },
  ],
  [
    ErrorCode.POLICY_VIOLATION,
    {
      kind: 'conflict',
      defaultReason:
        'the topic is compacted; add delete to its cleanup.policy, or write tombstones',
    },
  ],
  [
    ErrorCode.INVALID_TOPIC_EXCEPTION,
    { kind: 'invalid', defaultReason: 'the name is invalid or belongs to an internal topic' },
  ],
  [
    ErrorCode.NOT_LEADER_OR_FOLLOWER,
    {
      kind: 'conflict',
      defaultReason: 'another broker leads the partition',
      remedy: 'send the request to it',
    },
  ],
  [
    ErrorCode.NOT_CONTROLLER,
    { kind: 'conflict', defaultReason: 'there is no active controller', remedy: 'try again' },
  ],
  [
    ErrorCode.REQUEST_TIMED_OUT,
    {
      kind: 'conflict',
      defaultReason: 'the request timed out',
      remedy:
        'it may still take effect, so check that all nodes are running, and look at the result before you try again',
    },
  ],
  [
    ErrorCode.SECURITY_DISABLED,
    {
      kind: 'conflict',
      defaultReason: 'there is no authorizer',
      remedy: 'start the broker with authorizer.class.name',
    },
  ],
  [ErrorCode.RESOURCE_NOT_FOUND, { kind: 'missing', defaultReason: 'the resource does not exist' }],
  [ErrorCode.TOPIC_AUTHORIZATION_FAILED, NOT_AUTHORIZED],
  [ErrorCode.GROUP_AUTHORIZATION_FAILED, NOT_AUTHORIZED],
  [ErrorCode.CLUSTER_AUTHORIZATION_FAILED, NOT_AUTHORIZED],
  [ErrorCode.GROUP_ID_NOT_FOUND, { kind: 'missing', defaultReason: 'there is no such group' }],
  [
    ErrorCode.NON_EMPTY_GROUP,
    { kind: 'conflict', defaultReason: 'it has members', remedy: 'stop them first' },
  ],
  [
    ErrorCode.UNKNOWN_MEMBER_ID,
    { kind: 'conflict', defaultReason: 'the group has members', remedy: 'stop them first' },
  ],
  [
    ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC,
    {
      kind: 'conflict',
      defaultReason: 'members of the group are subscribed to the topic',
      remedy: 'stop them first',
    },
  ],
  [
    ErrorCode.COORDINATOR_NOT_AVAILABLE,
    { kind: 'conflict', defaultReason: 'the coordinator is not available', remedy: 'try again' },
  ],
  [
    ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
    { kind: 'conflict', defaultReason: 'the groups are still being loaded', remedy: 'try again' },
  ],
  [
    ErrorCode.NOT_COORDINATOR,
    {
      kind: 'conflict',
      defaultReason: 'another broker coordinates the group',
      remedy: 'send the request to it',
    },
  ],
  [
    ErrorCode.THROTTLING_QUOTA_EXCEEDED,
    {
      kind: 'conflict',
      defaultReason: 'controller_mutation_rate is exceeded',
      remedy: 'try again later, or raise the quota',
    },
  ],
]);

/**
 * Throws a Refusal unless the error is NONE. `subject` and `failureText`: for example
 * `topic orders` and `was not created`.
 */
export function throwOnErrorCode(
  subject: string,
  failureText: string,
  errorCode: number,
  errorMessage?: string | null,
): void {
  if (errorCode !== ErrorCode.NONE) {
    throw createProtocolRefusal(`${subject} ${failureText}`, {
      subject,
      errorCode,
      errorMessage,
    });
  }
}

export function createProtocolRefusal(failureText: string, error: ProtocolError): Refusal {
  const { errorCode, errorMessage } = error;
  const {
    kind = 'invalid',
    defaultReason,
    remedy,
  } = EXPLANATION_BY_ERROR_CODE.get(errorCode) ?? {};

  const reason =
    extractErrorReason(errorMessage) ||
    (defaultReason ?? ERROR_NAMES.get(errorCode) ?? `error ${errorCode}`);
  const remedySuffix = remedy === undefined ? '' : `; ${remedy}`;
  return new Refusal(kind, `${failureText}: ${reason}${remedySuffix}`, error);
}

/**
 * Asks several brokers at once. `refusals` contains the brokers that are unavailable or refuse, by
 * their ids. Rejects if an address leads to another cluster, because that is no passing outage.
 */
export async function requestFromEachBroker<T>(
  nodeIds: Iterable<number>,
  sendRequest: (nodeId: number) => Promise<T>,
) {
  const responses: T[] = [];
  const refusals = new Map<number, Refusal>();

  const pendingRequests = [...nodeIds].map(async (nodeId) => {
    try {
      responses.push(await sendRequest(nodeId));
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      if (error.error?.errorCode === OTHER_CLUSTER_ERROR_CODE) throw error;
      refusals.set(nodeId, error);
    }
  });

  await Promise.all(pendingRequests);
  return { responses, refusals };
}

/** `listName` is the name of the list in which users find all existing names, such as `topics`. */
export function createNotFoundError(subject: string, listName: string, errorCode: number): Refusal {
  const message = `there is no ${subject}; check the name in the list of ${listName}`;
  return new Refusal('missing', message, { subject, errorCode });
}
