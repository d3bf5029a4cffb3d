/**
 * Values with a special meaning in Kafka's protocol. Those of record batches and of ListOffsets
 * have their own files.
 */

/** The `acks` with which a producer waits for all in-sync replicas. */
export const ACKS_ALL = -1;

export const READ_UNCOMMITTED = 0;
export const READ_COMMITTED = 1;

/** The replica id of a client. */
export const CONSUMER_REPLICA_ID = -1;
/**
 * A replica id for tools. With it, ListOffsets returns the log end offset instead of the high
 * watermark.
 */
export const DEBUGGING_REPLICA_ID = -2;

/** The key types of FindCoordinator. */
export const GROUP_KEY_TYPE = 0;
export const TRANSACTION_KEY_TYPE = 1;
export const SHARE_KEY_TYPE = 2;

/** Member epochs in heartbeats. */
export const JOIN_GROUP_MEMBER_EPOCH = 0;
export const LEAVE_GROUP_MEMBER_EPOCH = -1;
/** A static member leaves, and keeps its partitions until its session ends. */
export const LEAVE_GROUP_STATIC_MEMBER_EPOCH = -2;

/** The epochs of the first and the last request in a fetch session or a share session. */
export const INITIAL_SESSION_EPOCH = 0;
export const FINAL_SESSION_EPOCH = -1;

export const NO_SESSION = 0;
export const NO_BROKER = -1;
export const NO_LEADER = -1;
export const NO_EPOCH = -1;
export const NO_START_OFFSET = -1;

/** The highest producer epoch. Coordinators reserve it for fencing. */
export const MAX_PRODUCER_EPOCH = 0x7fff;
/** The lowest iteration count that a SCRAM credential may have. */
export const MIN_SCRAM_ITERATIONS = 4096;
export const METADATA_VERSION = 'metadata.version';
