/** Converts protocol errors to messages with the failed action, the reason and the remedy. */
import { ERROR_NAMES, ErrorCode } from '../wire/generated/errors.ts';
import { type ProtocolError, extractErrorReason, Refusal, type RefusalKind } from '../wire/refusal.ts';

interface Words {
  readonly kind: RefusalKind;
  /** The reason, used if the response has no error message. */
  readonly why: string;
  /** Also follows the broker's own message, so it has to fit every reason for the error. */
  readonly remedy?: string;
}

/** In a cluster, a broker's control interface sends changes to the controller with the user of the broker. */
const NOT_AUTHORIZED: Words = {
  kind: 'conflict',
  why: 'ACLs do not allow it',
  remedy: 'allow it to the user of this connection, or add this user to super.users',
};

const WORDS: ReadonlyMap<number, Words> = new Map<number, Words>([
  [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, { kind: 'missing', why: 'there is no such topic or partition' }],
  [
    ErrorCode.TOPIC_ALREADY_EXISTS,
    { kind: 'conflict', why: 'it exists already', remedy: 'choose another name, or delete it first' },
  ],
  [
    ErrorCode.TOPIC_DELETION_DISABLED,
    { kind: 'conflict', why: 'topics may not be deleted', remedy: 'start the broker with delete.topic.enable=true' },
  ],
  [ErrorCode.INVALID_REPLICATION_FACTOR, { kind: 'invalid', why: 'there are too few brokers; ask for fewer replicas' }],
  [
    ErrorCode.OFFSET_OUT_OF_RANGE,
    { kind: 'invalid', why: 'the offset is beyond the high watermark', remedy: 'name a lower one, or -1 for all records' },
  ],
  [
    ErrorCode.POLICY_VIOLATION,
    { kind: 'conflict', why: 'the topic is compacted; add delete to its cleanup.policy, or write tombstones' },
  ],
  [ErrorCode.INVALID_TOPIC_EXCEPTION, { kind: 'invalid', why: 'the name is invalid or belongs to an internal topic' }],
  [
    ErrorCode.NOT_LEADER_OR_FOLLOWER,
    { kind: 'conflict', why: 'another broker leads the partition', remedy: 'send the request to it' },
  ],
  [ErrorCode.NOT_CONTROLLER, { kind: 'conflict', why: 'there is no active controller', remedy: 'try again' }],
  [
    ErrorCode.REQUEST_TIMED_OUT,
    {
      kind: 'conflict',
      why: 'the request timed out',
      remedy: 'it may still take effect, so check that all nodes are running, and look at the result before you try again',
    },
  ],
  [
    ErrorCode.SECURITY_DISABLED,
    { kind: 'conflict', why: 'there is no authorizer', remedy: 'start the broker with authorizer.class.name' },
  ],
  [ErrorCode.RESOURCE_NOT_FOUND, { kind: 'missing', why: 'the resource does not exist' }],
  [ErrorCode.TOPIC_AUTHORIZATION_FAILED, NOT_AUTHORIZED],
  [ErrorCode.GROUP_AUTHORIZATION_FAILED, NOT_AUTHORIZED],
  [ErrorCode.CLUSTER_AUTHORIZATION_FAILED, NOT_AUTHORIZED],
  [ErrorCode.GROUP_ID_NOT_FOUND, { kind: 'missing', why: 'there is no such group' }],
  [ErrorCode.NON_EMPTY_GROUP, { kind: 'conflict', why: 'it has members', remedy: 'stop them first' }],
  [ErrorCode.UNKNOWN_MEMBER_ID, { kind: 'conflict', why: 'the group has members', remedy: 'stop them first' }],
  [
    ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC,
    { kind: 'conflict', why: 'members of the group are subscribed to the topic', remedy: 'stop them first' },
  ],
  [ErrorCode.COORDINATOR_NOT_AVAILABLE, { kind: 'conflict', why: 'the coordinator is not available', remedy: 'try again' }],
  [ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, { kind: 'conflict', why: 'the groups are still being loaded', remedy: 'try again' }],
  [
    ErrorCode.NOT_COORDINATOR,
    { kind: 'conflict', why: 'another broker coordinates the group', remedy: 'send the request to it' },
  ],
  [
    ErrorCode.THROTTLING_QUOTA_EXCEEDED,
    { kind: 'conflict', why: 'controller_mutation_rate is exceeded', remedy: 'try again later, or raise the quota' },
  ],
]);

/** Throws a Refusal unless the error is NONE. `what` and `undone`: for example `topic orders` and `was not created`. */
export function refuse(what: string, undone: string, errorCode: number, errorMessage?: string | null): void {
  if (errorCode !== ErrorCode.NONE) throw refusalFor(`${what} ${undone}`, { what, errorCode, errorMessage });
}

export function refusalFor(undone: string, error: ProtocolError): Refusal {
  const { errorCode, errorMessage } = error;
  const { kind = 'invalid', why, remedy } = WORDS.get(errorCode) ?? {};
  const said = extractErrorReason(errorMessage) || (why ?? ERROR_NAMES.get(errorCode) ?? `error ${errorCode}`);
  return new Refusal(kind, `${undone}: ${said}${remedy === undefined ? '' : `; ${remedy}`}`, error);
}

/** Asks several brokers at once. `refusals` contains the brokers that are unavailable or refuse, by their ids. */
export async function askEachBroker<T>(nodeIds: Iterable<number>, ask: (nodeId: number) => Promise<T>) {
  const answers: T[] = [];
  const refusals = new Map<number, Refusal>();
  const asking = [...nodeIds].map(async (nodeId) => {
    try {
      answers.push(await ask(nodeId));
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      refusals.set(nodeId, error);
    }
  });
  await Promise.all(asking);
  return { answers, refusals };
}

/** `list` is the name of the list in which users find all existing names, such as `topics`. */
export function missing(what: string, list: string, errorCode: number): Refusal {
  return new Refusal('missing', `there is no ${what}; check the name in the list of ${list}`, { what, errorCode });
}
