/** Values with a special meaning in Kafka's protocol. Those of record batches and of ListOffsets have their own files. */

/** The `acks` with which a producer waits for all in-sync replicas. */
export const ALL_REPLICAS = -1;

export const READ_UNCOMMITTED = 0;
export const READ_COMMITTED = 1;

/** The replica id of a client. */
export const CONSUMER = -1;
/** With this replica id, brokers return the log end offset. */
export const DEBUGGING_CONSUMER = -2;

/** The key types of FindCoordinator. */
export const GROUP_KEY = 0;
export const TRANSACTION_KEY = 1;
export const SHARE_KEY = 2;

/** Member epochs in heartbeats. */
export const JOINING = 0;
export const LEAVING = -1;
/** A static member leaves, and keeps its partitions until its session ends. */
export const LEAVING_FOR_NOW = -2;

/** The epochs of the first and the last request in a fetch session or a share session. */
export const INITIAL_EPOCH = 0;
export const FINAL_EPOCH = -1;

export const NO_SESSION = 0;
export const NO_BROKER = -1;
export const NO_LEADER = -1;
export const NO_EPOCH = -1;
export const NO_START_OFFSET = -1;

/** The highest producer epoch. Coordinators reserve it for fencing. */
export const MAX_EPOCH = 0x7fff;
/** The fewest iterations of SCRAM. */
export const MIN_ITERATIONS = 4096;
export const METADATA_VERSION = 'metadata.version';
