/**
 * The settings under which Apache Kafka has timeouts, elections or a smaller ISR without any fault. Calm seeds draw all other
 * values. Each condition names the class of Apache Kafka that causes it.
 */
import { idsOf, type Layout } from './layouts.ts';

/** More than a request and its response take on the quick disks and networks of a calm seed. */
export const ROUND_TRIP_MS = 200;
/** The default of `request.timeout.ms` in Java's clients. */
export const CLIENT_TIMEOUT_MS = 30_000;
export const MAX_PRODUCERS = 6;
export const MAX_BATCHES = 48;
/** The producers, two consumers, a committer and an administrator. */
const MAX_CLIENTS = MAX_PRODUCERS + 4;
/** For the metadata log, heartbeats, forwarded requests, ISR changes, producer ids and replication. */
const CONNECTIONS_PER_NODE = 6;
/** More than any request but Produce has here. */
export const SMALL_REQUEST_BYTES = 1000;
/** KafkaRaftClient.MAX_FETCH_WAIT_MS, and the longest wait of the simulated consumers. */
const FETCH_WAIT_MS = 500;
/** A seed would take too many steps if its nodes waited longer for something. */
const LONGEST_WAIT_MS = 5000;

interface Cluster {
  readonly brokerCount: number;
  readonly voterCount: number;
  /** The most connections that a node accepts. */
  readonly connectionCount: number;
}

type Condition = (get: (name: string) => number, cluster: Cluster) => boolean;

/** How long a follower may stay behind its leader. */
function computeReplicationMs(get: (name: string) => number): number {
  const waitMs = Math.max(0, get('replica.fetch.wait.max.ms'));
  // DelayedFetch counts at most replica.fetch.max.bytes of a partition, so even a follower that lags may wait each time.
  const mayAlwaysWait = get('replica.fetch.min.bytes') > Math.min(1, get('replica.fetch.max.bytes'));
  // AbstractFetcherThread backs off if the leader does not know a new partition yet.
  return get('replica.fetch.backoff.ms') + (mayAlwaysWait ? MAX_BATCHES : 1) * waitMs + ROUND_TRIP_MS;
}

const computeLongestRequestMs = (get: (name: string) => number, { brokerCount }: Cluster): number =>
  Math.max(FETCH_WAIT_MS + ROUND_TRIP_MS, brokerCount > 1 ? computeReplicationMs(get) : 0);

const computeElectionMs = (get: (name: string) => number): number =>
  2 * get('controller.quorum.election.timeout.ms') + get('controller.quorum.election.backoff.max.ms');

const OF_ALL_LAYOUTS: Readonly<Record<string, Condition>> = {
  'NetworkReceive refuses requests that have no records': (get) => get('socket.request.max.bytes') < SMALL_REQUEST_BYTES,
  'ConnectionQuotas refuses or holds a connection': (get, { connectionCount }) =>
    Math.min(get('max.connections'), get('max.connections.per.ip')) < connectionCount,
  // Rate divides by at least all windows but one, and by at least a millisecond.
  'ConnectionQuotas delays a connection for up to a window': (get, { connectionCount }) =>
    get('max.connection.creation.rate') * Math.max(0.001, (get('quota.window.num') - 1) * get('quota.window.size.seconds')) <
    connectionCount,
  'Selector closes a connection whose request waits': (get, cluster) =>
    get('connections.max.idle.ms') >= 0 && get('connections.max.idle.ms') < computeLongestRequestMs(get, cluster),
  'AbstractIndex refuses a time index without room for an entry': (get) => get('log.index.size.max.bytes') < 12,
  'UnifiedLog refuses a batch of metadata that is larger than a segment': (get) =>
    get('internal.metadata.log.segment.bytes') < 4 * SMALL_REQUEST_BYTES,
  'BrokerHeartbeatManager fences a broker between two heartbeats': (get) =>
    get('broker.session.timeout.ms') < Math.max(get('broker.heartbeat.interval.ms'), ROUND_TRIP_MS) + ROUND_TRIP_MS,
  'BrokerLifecycleManager gives up before there is a controller': (get) =>
    get('initial.broker.registration.timeout.ms') < 10 * LONGEST_WAIT_MS,
  'AutoTopicCreationManager cannot create the topic for offsets': (get, { brokerCount }) =>
    get('offsets.topic.replication.factor') > brokerCount,
  'LogConfig refuses the lags of compaction': (get) =>
    get('log.cleaner.min.compaction.lag.ms') > get('log.cleaner.max.compaction.lag.ms'),
  'CompressionType has no such id': (get) => ![0, 1, 2, 3, 4].includes(get('offsets.topic.compression.codec')),
  'LogConfig refuses the segment.bytes of the topic for offsets': (get) => get('offsets.topic.segment.bytes') < 1024 * 1024,
  'CoordinatorRuntime gives up an offset commit before it is replicated': (get, { brokerCount }) =>
    get('offsets.commit.timeout.ms') < (brokerCount > 1 ? computeReplicationMs(get) : ROUND_TRIP_MS),
};

const OF_CLUSTERS: Readonly<Record<string, Condition>> = {
  'Partition removes a follower from the ISR while it waits': (get) => get('replica.lag.time.max.ms') < computeReplicationMs(get),
  'NetworkClient gives up a connection before it is open': (get) => get('socket.connection.setup.timeout.ms') < ROUND_TRIP_MS,
  'NetworkClient gives up the waiting Fetch of a follower': (get) =>
    get('request.timeout.ms') < Math.max(0, get('replica.fetch.wait.max.ms')) + ROUND_TRIP_MS,
  'KafkaRaftClient gives up a waiting Fetch, or its leader': (get) =>
    Math.min(get('controller.quorum.request.timeout.ms'), get('controller.quorum.fetch.timeout.ms')) <
    FETCH_WAIT_MS + ROUND_TRIP_MS,
  'RequestManager backs off for longer than a follower waits for its leader': (get) =>
    get('controller.quorum.retry.backoff.ms') + ROUND_TRIP_MS > get('controller.quorum.fetch.timeout.ms'),
  'CandidateState ends an election before the votes arrive': (get, { voterCount }) =>
    voterCount > 1 && get('controller.quorum.election.timeout.ms') < ROUND_TRIP_MS,
};

/** Apache Kafka may be calm under these, but a seed would take too long. */
const TOO_COSTLY: Readonly<Record<string, Condition>> = {
  'the topic for offsets has many partitions': (get) => get('offsets.topic.num.partitions') > 8,
  'a follower takes long': (get, { brokerCount }) => brokerCount > 1 && computeReplicationMs(get) > LONGEST_WAIT_MS,
  'the start takes long': (get) =>
    Math.max(get('broker.heartbeat.interval.ms'), get('controller.quorum.retry.backoff.ms'), computeElectionMs(get)) >
    LONGEST_WAIT_MS,
};

/** Returns the reason why a calm seed cannot have these settings. */
export function findExcuse(layout: Layout, read: (name: string) => string): string | undefined {
  const { brokers, controllers } = idsOf(layout);
  const otherNodeCount = new Set([...brokers, ...controllers]).size - 1;
  const connectionCount = MAX_CLIENTS + CONNECTIONS_PER_NODE * Math.min(otherNodeCount, brokers.length + 1);
  const cluster = { brokerCount: brokers.length, voterCount: controllers.length, connectionCount };

  const conditions = { ...OF_ALL_LAYOUTS, ...(otherNodeCount > 0 && OF_CLUSTERS), ...TOO_COSTLY };
  return Object.entries(conditions).find(([, isMet]) => isMet((name) => Number.parseFloat(read(name)), cluster))?.[0];
}
