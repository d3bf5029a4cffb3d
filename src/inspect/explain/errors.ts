/**
 * What each error code means to the user of a client, and what to do. `blumfeld explain` and the
 * console's Requests page show these texts.
 */
import type { ErrorName } from '../../wire/generated/errors.ts';

/** Two sentences without a full stop. */
type Advice = readonly [cause: string, remedy: string];

const READ_LOG_REMEDY = "Look for the reason in the broker's log";

const AUTO_RETRY_REMEDY =
  'Clients retry by themselves. If the error persists, check that all brokers run';

const METADATA_REFRESH_REMEDY =
  'Clients refresh their metadata and retry. If the error persists, check that each broker advertises its own address';

const NEW_SESSION_REMEDY =
  'Clients open a new session by themselves. If the error persists, look for lost connections';

const GRANT_ACL_REMEDY = 'Add the missing ACL with kafka-acls, or log in as another user';

const FENCED_PRODUCER_REMEDY =
  'Give each running producer its own transactional.id, and end each transaction within transaction.timeout.ms. Then create a new producer';

const REJOIN_GROUP_REMEDY =
  'The consumer has to join again. Process records within max.poll.interval.ms, and send heartbeats within session.timeout.ms';

const INTER_NODE_REQUEST_REMEDY =
  'Only the nodes of a cluster send this request. Compare their node.id, cluster id and controller settings';

const CHECK_VOTERS_REMEDY =
  'Compare the request with the voters that kafka-metadata-quorum describes';

const ADVICE_BY_ERROR: { readonly [N in Exclude<ErrorName, 'NONE'>]: Advice } = {
  UNKNOWN_SERVER_ERROR: ['The broker failed to process a request', READ_LOG_REMEDY],
  OFFSET_OUT_OF_RANGE: [
    'A consumer asked for an offset that the partition does not have',
    'auto.offset.reset decides where it continues: latest skips records, and none fails. Reset the offsets of the group, or raise retention.ms',
  ],
  CORRUPT_MESSAGE: [
    'The broker refuses a batch as damaged',
    "Correct what the broker's reason names, which is also in its log. If the client is not your own, update it",
  ],
  UNKNOWN_TOPIC_OR_PARTITION: [
    'A client uses a topic or partition that does not exist',
    'Create it, for example with --topic of blumfeld run or start, or correct it in the client',
  ],
  INVALID_FETCH_SIZE: [
    'A consumer asked for an invalid number of bytes',
    'Correct fetch.max.bytes and max.partition.fetch.bytes',
  ],
  LEADER_NOT_AVAILABLE: [
    'A partition has no leader',
    'Start a broker that has a replica of the partition',
  ],
  NOT_LEADER_OR_FOLLOWER: [
    'A client sends requests to a broker that does not lead the partition',
    METADATA_REFRESH_REMEDY,
  ],
  REQUEST_TIMED_OUT: [
    'The broker could not finish a request in time',
    'Check that the other replicas and the controller run, or raise request.timeout.ms. A request that changes topics always fails if its own timeout is 0, as with operation_timeout=0',
  ],
  BROKER_NOT_AVAILABLE: ['A request needs a broker that does not run', 'Start that broker'],
  REPLICA_NOT_AVAILABLE: ['A replica of the partition is offline', AUTO_RETRY_REMEDY],
  MESSAGE_TOO_LARGE: [
    'The broker refuses batches that are larger than max.message.bytes of the topic',
    "Raise max.message.bytes of the topic (its default is the broker's message.max.bytes), or send smaller records. The producer's own limit does not change it",
  ],
  STALE_CONTROLLER_EPOCH: ['A request came from a former controller', INTER_NODE_REQUEST_REMEDY],
  OFFSET_METADATA_TOO_LARGE: [
    'The metadata of a committed offset is too long',
    'Commit shorter metadata, or raise offset.metadata.max.bytes of the broker',
  ],
  NETWORK_EXCEPTION: ['The broker lost its connection to another node', AUTO_RETRY_REMEDY],
  COORDINATOR_LOAD_IN_PROGRESS: [
    'The coordinator is still loading its state',
    `Wait until it has loaded. ${READ_LOG_REMEDY}`,
  ],
  COORDINATOR_NOT_AVAILABLE: [
    'No broker can act as the coordinator',
    'Check that the partitions of __consumer_offsets and __transaction_state have leaders and enough replicas in sync',
  ],
  NOT_COORDINATOR: [
    'A client sends requests to a broker that is not its coordinator',
    METADATA_REFRESH_REMEDY,
  ],
  INVALID_TOPIC_EXCEPTION: [
    'A client uses an invalid topic name, or writes to an internal topic',
    'Use 1 to 249 ASCII letters, digits, dots, underscores and hyphens. Look for spaces, quotes and commas in the name',
  ],
  RECORD_LIST_TOO_LARGE: [
    'The broker refuses batches that are larger than a segment of the topic',
    'Raise segment.bytes of the topic, or lower batch.size',
  ],
  NOT_ENOUGH_REPLICAS: [
    'The broker refuses records with acks=all, because too few replicas are in sync',
    'Start the other brokers, or lower min.insync.replicas',
  ],
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: [
    'Records were stored on fewer replicas than min.insync.replicas requires',
    'Start the other brokers. Set enable.idempotence=true, so that retries write no duplicates',
  ],
  INVALID_REQUIRED_ACKS: ['A producer has an invalid value of acks', 'Set acks to all, 1 or 0'],
  ILLEGAL_GENERATION: [
    'A consumer acted for a former generation of its group, which has rebalanced since',
    REJOIN_GROUP_REMEDY,
  ],
  INCONSISTENT_GROUP_PROTOCOL: [
    'A consumer cannot join, because it has no assignor or protocol type in common with the group',
    'Give all members a common partition.assignment.strategy, or give different applications and libraries their own group.id',
  ],
  INVALID_GROUP_ID: ['A client uses an empty or invalid group id', 'Set group.id'],
  UNKNOWN_MEMBER_ID: [
    'A consumer acted as a member after the group had removed it',
    REJOIN_GROUP_REMEDY,
  ],
  INVALID_SESSION_TIMEOUT: [
    "A consumer cannot join, because its session.timeout.ms is outside the broker's range",
    'Set session.timeout.ms between group.min.session.timeout.ms and group.max.session.timeout.ms of the broker',
  ],
  REBALANCE_IN_PROGRESS: [
    'The group rebalances while its members send requests',
    'Members join again by themselves. If the error persists, look for a member that keeps joining or leaving',
  ],
  INVALID_COMMIT_OFFSET_SIZE: [
    'A commit is too large for __consumer_offsets',
    'Commit fewer partitions at once or shorter metadata, or raise max.message.bytes of __consumer_offsets',
  ],
  TOPIC_AUTHORIZATION_FAILED: ['A user lacks a right on the topic', GRANT_ACL_REMEDY],
  GROUP_AUTHORIZATION_FAILED: ['A user lacks a right on the group', GRANT_ACL_REMEDY],
  CLUSTER_AUTHORIZATION_FAILED: [
    'A user lacks a right on the cluster',
    `${GRANT_ACL_REMEDY}. An idempotent producer needs WRITE on a topic, or IDEMPOTENT_WRITE on the cluster`,
  ],
  INVALID_TIMESTAMP: [
    "The broker refuses records whose timestamps are too far from the broker's time",
    "Check the producer's clock, and that timestamps are in milliseconds. Or raise message.timestamp.before.max.ms and message.timestamp.after.max.ms",
  ],
  UNSUPPORTED_SASL_MECHANISM: [
    'A client uses a SASL mechanism that is not enabled',
    'Set sasl.mechanism to one of the sasl.enabled.mechanisms of the broker',
  ],
  ILLEGAL_SASL_STATE: [
    'A client tries to log in with SASL where the listener expects no login',
    "Set the client's security.protocol to that of the listener, or connect to the port of a SASL listener",
  ],
  UNSUPPORTED_VERSION: [
    'A client needs a version or a feature that the broker does not serve',
    'Check group.protocol of the client against group.coordinator.rebalance.protocols and the features of the broker, or update the older side',
  ],
  TOPIC_ALREADY_EXISTS: [
    'A client tried to create a topic that exists',
    'Treat this error as success, or choose another name',
  ],
  INVALID_PARTITIONS: [
    'A client asked for an invalid number of partitions',
    'Ask for at least one partition. The number of partitions of a topic can only grow',
  ],
  INVALID_REPLICATION_FACTOR: [
    'A topic cannot be created with the requested replication factor',
    'Set the replication factor between 1 and the number of running brokers, or start more brokers, as with blumfeld run --brokers 3',
  ],
  INVALID_REPLICA_ASSIGNMENT: [
    'A client asked for an invalid assignment of replicas',
    'Name the same number of existing brokers for each partition, each broker once',
  ],
  INVALID_CONFIG: [
    'A client sent an unknown config or an invalid value',
    'Correct the config that the message names',
  ],
  NOT_CONTROLLER: ['A request reached a node that is not the active controller', AUTO_RETRY_REMEDY],
  INVALID_REQUEST: [
    'A request has invalid values',
    'Correct the value that the message names, or update the client',
  ],
  UNSUPPORTED_FOR_MESSAGE_FORMAT: [
    'The format of the records does not support the request',
    'Update the client',
  ],
  POLICY_VIOLATION: [
    'A request exceeds a limit or breaks a policy of the cluster',
    'Keep to the limit that the message names',
  ],
  OUT_OF_ORDER_SEQUENCE_NUMBER: [
    'A batch of an idempotent producer does not follow its previous batch',
    'Look for a batch that failed and was overtaken, which max.in.flight.requests.per.connection=1 prevents. Create a new producer if the error persists',
  ],
  DUPLICATE_SEQUENCE_NUMBER: [
    'A producer repeated a batch that is already stored',
    'Treat this error as success',
  ],
  INVALID_PRODUCER_EPOCH: [
    'A producer is fenced: another producer has taken its transactional id, or its transaction has timed out',
    FENCED_PRODUCER_REMEDY,
  ],
  INVALID_TXN_STATE: [
    'A producer sent a request that the state of its transaction does not allow',
    'Begin a transaction before sending, end it once, and end it within transaction.timeout.ms',
  ],
  INVALID_PRODUCER_ID_MAPPING: [
    'The coordinator does not know this producer under its transactional id',
    'Create a new producer. Raise transactional.id.expiration.ms if producers are idle for that long',
  ],
  INVALID_TRANSACTION_TIMEOUT: [
    "A producer cannot start, because its transaction.timeout.ms is outside the broker's range",
    'Lower transaction.timeout.ms, or raise transaction.max.timeout.ms of the broker',
  ],
  CONCURRENT_TRANSACTIONS: [
    'The previous transaction of this transactional id is still ending',
    AUTO_RETRY_REMEDY,
  ],
  TRANSACTION_COORDINATOR_FENCED: [
    'A former coordinator tried to end a transaction',
    'The new coordinator ends it by itself',
  ],
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: [
    'A user lacks a right on the transactional id',
    GRANT_ACL_REMEDY,
  ],
  SECURITY_DISABLED: [
    'The broker has no authorizer, so it has no ACLs',
    'Set authorizer.class.name of the broker',
  ],
  OPERATION_NOT_ATTEMPTED: [
    'A part of a request was skipped, because another part failed',
    'Remove the cause of the other error',
  ],
  KAFKA_STORAGE_ERROR: [
    'The log directory of the partition has failed',
    "Check the disk's free space and permissions, and restart the broker",
  ],
  LOG_DIR_NOT_FOUND: [
    'A request names a log directory that the broker does not have',
    'Use an absolute path from log.dirs',
  ],
  SASL_AUTHENTICATION_FAILED: [
    'A client failed to log in',
    'Check its user name, password and sasl.mechanism',
  ],
  UNKNOWN_PRODUCER_ID: [
    'The partition no longer remembers this producer',
    'Create a new producer if it does not recover. Raise producer.id.expiration.ms if producers are idle for that long',
  ],
  REASSIGNMENT_IN_PROGRESS: [
    'The partitions are being reassigned',
    'Wait for the reassignment, or cancel it',
  ],
  DELEGATION_TOKEN_AUTH_DISABLED: [
    'Delegation tokens are disabled',
    'Set delegation.token.secret.key on all nodes',
  ],
  DELEGATION_TOKEN_NOT_FOUND: [
    'The delegation token does not exist',
    'Check its HMAC, or create a new token',
  ],
  DELEGATION_TOKEN_OWNER_MISMATCH: [
    'The user may not renew or expire this delegation token',
    'Log in as its owner or a renewer',
  ],
  DELEGATION_TOKEN_REQUEST_NOT_ALLOWED: [
    'This connection may not manage delegation tokens',
    'Log in with SASL or a client certificate, and not with a token',
  ],
  DELEGATION_TOKEN_AUTHORIZATION_FAILED: [
    'A user lacks a right on the delegation token',
    GRANT_ACL_REMEDY,
  ],
  DELEGATION_TOKEN_EXPIRED: [
    'The delegation token has expired',
    'Create a new token, and renew it in time',
  ],
  INVALID_PRINCIPAL_TYPE: [
    'A principal has an unsupported type',
    'Write the principal as User:NAME',
  ],
  NON_EMPTY_GROUP: ['The group cannot be changed while it has members', 'Stop its consumers first'],
  GROUP_ID_NOT_FOUND: [
    'The group does not exist, or is not of the type that the client expects',
    'Check group.id. Consumers, share consumers and Kafka Streams cannot use the same one',
  ],
  FETCH_SESSION_ID_NOT_FOUND: [
    'The broker no longer has the fetch session of a consumer',
    NEW_SESSION_REMEDY,
  ],
  INVALID_FETCH_SESSION_EPOCH: [
    'A Fetch request is out of order in its session',
    NEW_SESSION_REMEDY,
  ],
  LISTENER_NOT_FOUND: [
    'The leader of a partition lacks the listener that the client uses',
    'Give all brokers the same listener names in listeners and advertised.listeners',
  ],
  TOPIC_DELETION_DISABLED: ['The broker does not delete topics', 'Set delete.topic.enable=true'],
  FENCED_LEADER_EPOCH: [
    'A client knows only a former leader of the partition',
    METADATA_REFRESH_REMEDY,
  ],
  UNKNOWN_LEADER_EPOCH: [
    'A client knows a later leader epoch than the broker',
    'Clients retry by themselves. Restart the client if the topic or the cluster was created again',
  ],
  UNSUPPORTED_COMPRESSION_TYPE: [
    'A client is too old for records that are compressed with zstd',
    'Update the client, or choose another compression.type in the producer and the topic',
  ],
  STALE_BROKER_EPOCH: ['A request came from a former run of a broker', INTER_NODE_REQUEST_REMEDY],
  OFFSET_NOT_AVAILABLE: [
    'A new leader does not know the end of the partition yet',
    AUTO_RETRY_REMEDY,
  ],
  MEMBER_ID_REQUIRED: [
    'The coordinator has given a new member its id',
    'This is a normal step of joining, and needs no action',
  ],
  PREFERRED_LEADER_NOT_AVAILABLE: [
    'The preferred leader is offline or not in sync',
    'Start it, and wait until it is in sync',
  ],
  GROUP_MAX_SIZE_REACHED: [
    'A consumer cannot join, because the group is full',
    'Stop other members, or raise group.max.size, group.consumer.max.size or group.share.max.size of the broker',
  ],
  FENCED_INSTANCE_ID: [
    'A consumer is fenced, because another one has joined with the same group.instance.id',
    'Give each running consumer its own group.instance.id',
  ],
  ELIGIBLE_LEADERS_NOT_AVAILABLE: [
    'No replica can become the leader',
    'Start a broker that has a replica of the partition',
  ],
  ELECTION_NOT_NEEDED: [
    'The partition already has the requested leader',
    'Treat this error as success',
  ],
  NO_REASSIGNMENT_IN_PROGRESS: [
    'The partition has no reassignment to cancel',
    'Treat this error as success',
  ],
  GROUP_SUBSCRIBED_TO_TOPIC: [
    'Offsets cannot be deleted while the group reads their topic',
    'Stop its consumers first',
  ],
  INVALID_RECORD: [
    'The broker refuses records as invalid',
    "Correct what the error's message names, or the reason in the broker's log",
  ],
  UNSTABLE_OFFSET_COMMIT: [
    'A consumer waits for its offsets, which an open transaction is about to commit',
    'Commit or abort that transaction, or wait for its transaction.timeout.ms',
  ],
  THROTTLING_QUOTA_EXCEEDED: [
    'A client exceeds its quota',
    'Retry after the throttle time, or raise controller_mutation_rate',
  ],
  PRODUCER_FENCED: [
    'A producer is fenced: another producer has taken its transactional id, or its transaction has timed out',
    FENCED_PRODUCER_REMEDY,
  ],
  RESOURCE_NOT_FOUND: [
    'A request names a user or another resource that does not exist',
    'Check its name',
  ],
  DUPLICATE_RESOURCE: ['A request names the same resource twice', 'Name each resource once'],
  UNACCEPTABLE_CREDENTIAL: [
    'A SCRAM credential is invalid',
    'Give a user name, and 4096 to 16384 iterations',
  ],
  INCONSISTENT_VOTER_SET: ['Two controllers disagree about the voters', INTER_NODE_REQUEST_REMEDY],
  INVALID_UPDATE_VERSION: [
    'A feature or a partition cannot change to the requested version',
    'Check the levels with kafka-features',
  ],
  FEATURE_UPDATE_FAILED: ['The controller could not change a feature', READ_LOG_REMEDY],
  PRINCIPAL_DESERIALIZATION_FAILURE: [
    'The controller cannot read the user of a forwarded request',
    'Use the same principal.builder.class on all nodes',
  ],
  SNAPSHOT_NOT_FOUND: [
    'A node asked for a metadata snapshot that does not exist',
    INTER_NODE_REQUEST_REMEDY,
  ],
  POSITION_OUT_OF_RANGE: [
    'A node asked for a position outside a metadata snapshot',
    INTER_NODE_REQUEST_REMEDY,
  ],
  UNKNOWN_TOPIC_ID: [
    'A client uses the id of a deleted topic',
    'Create the topic again. Restart the client if it keeps the old id',
  ],
  DUPLICATE_BROKER_REGISTRATION: [
    'Two brokers have the same id',
    'Give each broker its own node.id',
  ],
  BROKER_ID_NOT_REGISTERED: [
    'The controller does not know this broker',
    'Check the id, or start the broker',
  ],
  INCONSISTENT_TOPIC_ID: [
    'A client uses the id of a former topic with this name',
    'Restart the client if it keeps the old id',
  ],
  INCONSISTENT_CLUSTER_ID: ['A node belongs to another cluster', INTER_NODE_REQUEST_REMEDY],
  TRANSACTIONAL_ID_NOT_FOUND: [
    'The coordinator does not know the transactional id',
    'Check transactional.id of the producer',
  ],
  FETCH_SESSION_TOPIC_ID_ERROR: [
    'A fetch session mixes topic names and topic ids',
    NEW_SESSION_REMEDY,
  ],
  INELIGIBLE_REPLICA: [
    'A replica may not be in sync, because its broker is fenced or stopping',
    'Start that broker again',
  ],
  NEW_LEADER_ELECTED: ['The partition has a new leader', METADATA_REFRESH_REMEDY],
  OFFSET_MOVED_TO_TIERED_STORAGE: [
    'A follower asked for records that are only in tiered storage',
    'The follower recovers by itself',
  ],
  FENCED_MEMBER_EPOCH: [
    'A consumer has lost its partitions, because its member epoch is out of date',
    REJOIN_GROUP_REMEDY,
  ],
  UNRELEASED_INSTANCE_ID: [
    'A consumer cannot join, because a member still has the same group.instance.id',
    'Give each running consumer its own group.instance.id. After a crash, wait for the session timeout of the old member',
  ],
  UNSUPPORTED_ASSIGNOR: [
    'A consumer cannot join, because the broker does not have its assignor',
    'Set group.remote.assignor to one of the group.consumer.assignors of the broker, or remove it',
  ],
  STALE_MEMBER_EPOCH: [
    'A consumer committed or read offsets with a former member epoch',
    'Retry after the next heartbeat',
  ],
  MISMATCHED_ENDPOINT_TYPE: [
    'A client mistakes a controller for a broker, or the reverse',
    'Put only brokers in bootstrap.servers, and only controllers in bootstrap.controllers',
  ],
  UNSUPPORTED_ENDPOINT_TYPE: [
    'This kind of node does not serve the request',
    'Send it to a broker, with bootstrap.servers',
  ],
  UNKNOWN_CONTROLLER_ID: ['A request names an unknown controller', CHECK_VOTERS_REMEDY],
  UNKNOWN_SUBSCRIPTION_ID: [
    'A client sent metrics for a former subscription',
    'Clients fetch the new subscription by themselves',
  ],
  TELEMETRY_TOO_LARGE: [
    'The metrics of a client are too large',
    'Subscribe to fewer metrics, or raise telemetry.max.bytes',
  ],
  INVALID_REGISTRATION: ['The controller refuses the registration of a node', READ_LOG_REMEDY],
  TRANSACTION_ABORTABLE: [
    'A transaction cannot continue',
    'Abort it, and send its records in a new transaction',
  ],
  INVALID_RECORD_STATE: [
    'A share consumer acknowledged records that it no longer holds',
    'Acknowledge records sooner, or raise share.record.lock.duration.ms of the group',
  ],
  SHARE_SESSION_NOT_FOUND: [
    'The broker no longer has the session of a share consumer',
    NEW_SESSION_REMEDY,
  ],
  INVALID_SHARE_SESSION_EPOCH: [
    'A request of a share consumer is out of order in its session',
    NEW_SESSION_REMEDY,
  ],
  FENCED_STATE_EPOCH: ['The state of a share partition has changed meanwhile', AUTO_RETRY_REMEDY],
  INVALID_VOTER_KEY: ['A request names a voter with a wrong id or directory', CHECK_VOTERS_REMEDY],
  DUPLICATE_VOTER: ['The controller is already a voter', CHECK_VOTERS_REMEDY],
  VOTER_NOT_FOUND: ['The controller is not a voter', CHECK_VOTERS_REMEDY],
  INVALID_REGULAR_EXPRESSION: [
    'A consumer cannot join, because the pattern of its subscription is invalid',
    'Write the pattern in the syntax of RE2, which has no lookarounds and no backreferences',
  ],
  REBOOTSTRAP_REQUIRED: [
    "A client's metadata is out of date",
    'Clients connect to bootstrap.servers again by themselves',
  ],
  STREAMS_INVALID_TOPOLOGY: [
    'The topology of a Kafka Streams application is invalid',
    'Correct what the message names',
  ],
  STREAMS_INVALID_TOPOLOGY_EPOCH: [
    'A Kafka Streams application and its group have different topologies',
    'Run the same topology in all instances, or use a new application.id',
  ],
  STREAMS_TOPOLOGY_FENCED: [
    'A Kafka Streams instance has an older topology than its group',
    'Update that instance',
  ],
  SHARE_SESSION_LIMIT_REACHED: [
    'The broker has no room for another share session',
    'Stop other share consumers, or raise group.share.max.share.sessions',
  ],
  GROUP_DELETION_FAILED: ['The group could not be deleted', READ_LOG_REMEDY],
  STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED: [
    'The broker could not store the description of a topology',
    READ_LOG_REMEDY,
  ],
  CONTROLLER_ID_NOT_REGISTERED: ['The cluster does not know this controller', CHECK_VOTERS_REMEDY],
};

export const MISSING_KEY_REMEDY =
  'Give each record a key, or set cleanup.policy=delete for the topic';

/**
 * Other invalid records get the same error code. Only Apache Kafka's wording in the response tells
 * them apart.
 */
export const isMissingKeyReason = (reason: string | undefined): boolean =>
  reason?.includes('without key') === true;

/** Returns undefined for NONE, and for a text that is not the name of an error. */
export function getErrorAdvice(
  errorName: string,
): { readonly cause: string; readonly remedy: string } | undefined {
  if (!Object.hasOwn(ADVICE_BY_ERROR, errorName)) return undefined;
  const [cause, remedy] = ADVICE_BY_ERROR[errorName as keyof typeof ADVICE_BY_ERROR];
  return { cause, remedy };
}
