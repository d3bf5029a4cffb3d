/**
 * The metrics of a broker, each with the corresponding MBean of Apache Kafka. The names are those
 * that the JMX exporter generates with Strimzi's rules (examples/metrics/kafka-metrics.yaml,
 * release 1.2.0), so that dashboards for these rules work.
 */
import type { Metric, MetricType } from './exposition.ts';

export interface BrokerMetric extends Metric {
  /**
   * The MBean of Apache Kafka to which this metric corresponds. Undefined for metrics of the
   * process, which the JMX exporter reads from the JVM.
   */
  readonly mbean?: string;
  readonly labels: readonly string[];
}

/**
 * Returns a function that defines metrics for the MBeans under `mbeanPrefix`. Like Strimzi's rules,
 * it joins the domain, type and name of the MBean into the metric's name, and turns a rate
 * (`PerSec`) into a counter.
 */
const createMBeanMetricFactory =
  (mbeanPrefix: string, ...labels: readonly string[]) =>
  (name: string, help: string): BrokerMetric => {
    const mbean = `${mbeanPrefix},name=${name}`;
    const suffixedName = mbean.replace(/PerSec$/, '_total').replace(/Percent$/, '_percent');
    const metricName = suffixedName.replaceAll(/:type=|,name=|[.-]/g, '_').toLowerCase();

    return {
      name: metricName,
      type: name.endsWith('PerSec') ? 'counter' : 'gauge',
      mbean,
      help,
      labels,
    };
  };

const defineMetric = (
  type: MetricType,
  name: string,
  help: string,
  ...labels: readonly string[]
): BrokerMetric => {
  return { name, type, help, labels };
};

const defineTopicMetric = createMBeanMetricFactory('kafka.server:type=BrokerTopicMetrics', 'topic');

/** These metrics have one sample for each topic, and one without labels for all topics together. */
export const TRAFFIC_METRICS = {
  messagesIn: defineTopicMetric(
    'MessagesInPerSec',
    'Records appended to partitions led by this broker',
  ),
  bytesIn: defineTopicMetric(
    'BytesInPerSec',
    'Bytes of records appended to partitions led by this broker',
  ),
  bytesOut: defineTopicMetric(
    'BytesOutPerSec',
    'Bytes of records that consumers fetched from this broker',
  ),
  produceRequests: defineTopicMetric(
    'TotalProduceRequestsPerSec',
    'Produce requests, counted once for each partition in the request',
  ),
  fetchRequests: defineTopicMetric(
    'TotalFetchRequestsPerSec',
    'Fetch requests, counted once for each partition in the request',
  ),
  failedProduceRequests: defineTopicMetric(
    'FailedProduceRequestsPerSec',
    'Appends to a partition that failed because of invalid records or an invalid producer state',
  ),
  failedFetchRequests: defineTopicMetric(
    'FailedFetchRequestsPerSec',
    'Fetches from a partition that failed with an unexpected error',
  ),
} as const;

/** This metric has only one sample, for all topics together. */
export const REPLICATION_BYTES_OUT_METRIC = createMBeanMetricFactory(
  'kafka.server:type=BrokerTopicMetrics',
)('ReplicationBytesOutPerSec', 'Bytes of records that followers fetched from this broker');

const REQUEST_MBEAN_PREFIX = 'kafka.network:type=RequestMetrics';

const defineRequestTimeMetric = createMBeanMetricFactory(
  REQUEST_MBEAN_PREFIX,
  'request',
  'quantile',
);

/**
 * Defines the counter that accompanies a metric of `defineRequestTimeMetric`: the number of
 * measured requests.
 */
const defineRequestCountMetric = (name: string, help: string): BrokerMetric => {
  const metric = createMBeanMetricFactory(REQUEST_MBEAN_PREFIX, 'request')(name, help);
  return { ...metric, type: 'counter', name: `${metric.name}_count_total` };
};

export const REQUEST_METRICS = {
  requests: createMBeanMetricFactory(
    REQUEST_MBEAN_PREFIX,
    'request',
    'version',
  )('RequestsPerSec', 'Requests that received a response'),
  totalTime: defineRequestTimeMetric(
    'TotalTimeMs',
    'Milliseconds from the arrival of a request until its response is ready',
  ),
  totalTimeCount: defineRequestCountMetric('TotalTimeMs', 'Requests whose total time was measured'),
  localTime: defineRequestTimeMetric(
    'LocalTimeMs',
    'Milliseconds of processing until the response is ready or the request has to wait',
  ),
  localTimeCount: defineRequestCountMetric('LocalTimeMs', 'Requests whose local time was measured'),
  remoteTime: defineRequestTimeMetric(
    'RemoteTimeMs',
    'Milliseconds that a request waited, for example for replication',
  ),
  remoteTimeCount: defineRequestCountMetric(
    'RemoteTimeMs',
    'Requests whose remote time was measured',
  ),
} as const;

const definePartitionMetric = createMBeanMetricFactory(
  'kafka.cluster:type=Partition',
  'topic',
  'partition',
);

export const PARTITION_METRICS = {
  replicas: definePartitionMetric('ReplicasCount', 'Replicas of a partition led by this broker'),
  inSync: definePartitionMetric(
    'InSyncReplicasCount',
    'In-sync replicas of a partition led by this broker',
  ),
  underReplicated: definePartitionMetric(
    'UnderReplicated',
    '1 if a partition led by this broker has out-of-sync replicas',
  ),
  underMinIsr: definePartitionMetric(
    'UnderMinIsr',
    '1 if a partition led by this broker has fewer in-sync replicas than min.insync.replicas',
  ),
  atMinIsr: definePartitionMetric(
    'AtMinIsr',
    '1 if a partition led by this broker has exactly min.insync.replicas in-sync replicas',
  ),
  lastStableOffsetLag: definePartitionMetric(
    'LastStableOffsetLag',
    'Offsets between the last stable offset and the high watermark',
  ),
} as const;

const defineLogMetric = createMBeanMetricFactory('kafka.log:type=Log', 'topic', 'partition');

export const LOG_METRICS = {
  size: defineLogMetric('Size', 'Size of the log in bytes'),
  startOffset: defineLogMetric('LogStartOffset', 'First offset of the log'),
  endOffset: defineLogMetric('LogEndOffset', 'Offset that the next record in the log will get'),
  segments: defineLogMetric('NumLogSegments', 'Segments of the log'),
} as const;

const defineLogManagerMetric = createMBeanMetricFactory('kafka.log:type=LogManager');

export const DIRECTORY_METRICS = {
  offline: defineLogManagerMetric(
    'OfflineLogDirectoryCount',
    'Log directories that are offline after a disk failure',
  ),
  cordoned: defineLogManagerMetric(
    'CordonedLogDirectoryCount',
    'Log directories that get no new partitions',
  ),
} as const;

const defineReplicaManagerMetric = createMBeanMetricFactory('kafka.server:type=ReplicaManager');

export const REPLICA_METRICS = {
  partitions: defineReplicaManagerMetric('PartitionCount', 'Replicas on this broker'),
  leaders: defineReplicaManagerMetric(
    'LeaderCount',
    'Replicas on this broker that are the leader of their partition',
  ),
  offline: defineReplicaManagerMetric(
    'OfflineReplicaCount',
    'Replicas on this broker that are offline after a disk failure',
  ),
  underReplicated: defineReplicaManagerMetric(
    'UnderReplicatedPartitions',
    'Partitions led by this broker that have out-of-sync replicas',
  ),
  underMinIsr: defineReplicaManagerMetric(
    'UnderMinIsrPartitionCount',
    'Partitions led by this broker that have fewer in-sync replicas than min.insync.replicas',
  ),
  atMinIsr: defineReplicaManagerMetric(
    'AtMinIsrPartitionCount',
    'Partitions led by this broker that have exactly min.insync.replicas in-sync replicas',
  ),
  reassigning: defineReplicaManagerMetric(
    'ReassigningPartitions',
    'Partitions led by this broker that are being reassigned',
  ),
  isrShrinks: defineReplicaManagerMetric(
    'IsrShrinksPerSec',
    'Number of times that the ISR of a partition led by this broker shrank',
  ),
  isrExpands: defineReplicaManagerMetric(
    'IsrExpandsPerSec',
    'Number of times that the ISR of a partition led by this broker expanded',
  ),
  fetchSessions: createMBeanMetricFactory('kafka.server:type=FetchSessionCache')(
    'NumIncrementalFetchSessions',
    'Incremental fetch sessions on this broker',
  ),
} as const;

const defineControllerMetric = createMBeanMetricFactory('kafka.controller:type=KafkaController');

/** Only nodes with the controller role report these metrics. */
export const CONTROLLER_METRICS = {
  activeControllers: defineControllerMetric(
    'ActiveControllerCount',
    '1 if this node is the active controller',
  ),
  topics: defineControllerMetric('GlobalTopicCount', 'Topics in the cluster'),
  partitions: defineControllerMetric('GlobalPartitionCount', 'Partitions in the cluster'),
  offlinePartitions: defineControllerMetric(
    'OfflinePartitionsCount',
    'Partitions without a leader',
  ),
  preferredReplicaImbalance: defineControllerMetric(
    'PreferredReplicaImbalanceCount',
    'Partitions whose leader is not the preferred replica',
  ),
  activeBrokers: defineControllerMetric(
    'ActiveBrokerCount',
    'Registered brokers that are not fenced',
  ),
  fencedBrokers: defineControllerMetric('FencedBrokerCount', 'Registered brokers that are fenced'),
  uncleanElections: createMBeanMetricFactory('kafka.controller:type=ControllerStats')(
    'UncleanLeaderElectionsPerSec',
    'Unclean leader elections',
  ),
} as const;

const defineGroupMetric = createMBeanMetricFactory(
  'kafka.coordinator.group:type=GroupMetadataManager',
);

/**
 * Strimzi's rules drop these metrics. Their names follow the example of the JMX exporter
 * (examples/kafka-2_0_0.yml).
 */
export const GROUP_METRICS = {
  total: defineGroupMetric('NumGroups', 'Groups that this broker coordinates'),
  Stable: defineGroupMetric('NumGroupsStable', 'Stable groups'),
  PreparingRebalance: defineGroupMetric(
    'NumGroupsPreparingRebalance',
    'Groups that wait for their members to join',
  ),
  CompletingRebalance: defineGroupMetric(
    'NumGroupsCompletingRebalance',
    'Groups that wait for the assignment of their partitions',
  ),
  Empty: defineGroupMetric('NumGroupsEmpty', 'Groups without members'),
  Dead: defineGroupMetric('NumGroupsDead', 'Groups that are being deleted'),
} as const;

const defineConnectionMetric = (
  name: string,
  help: string,
  ...labels: readonly string[]
): BrokerMetric => {
  const labelPatterns = labels.map((label) => `${label}=*`).join();
  const mbean = `kafka.server:type=socket-server-metrics,${labelPatterns}`;
  return {
    ...defineMetric('gauge', `kafka_server_socket_server_metrics_${name}`, help, ...labels),
    mbean,
  };
};

const LISTENER_LABELS = ['listener', 'networkProcessor'];

export const CONNECTION_METRICS = {
  count: defineConnectionMetric(
    'connection_count',
    'Open connections of a listener',
    ...LISTENER_LABELS,
  ),
  countByClientSoftware: defineConnectionMetric(
    'connections_software',
    'Open connections of a client library',
    'clientSoftwareName',
    'clientSoftwareVersion',
    ...LISTENER_LABELS,
  ),
} as const;

/**
 * Both metrics report the same value, because one event loop does the work of Apache Kafka's
 * network and request threads.
 */
export const EVENT_LOOP_METRICS = {
  networkProcessorIdleRatio: createMBeanMetricFactory('kafka.network:type=SocketServer')(
    'NetworkProcessorAvgIdlePercent',
    'Idle time of the event loop since the last scrape, as a ratio from 0 to 1',
  ),
  requestHandlerIdleRatio: createMBeanMetricFactory('kafka.server:type=KafkaRequestHandlerPool')(
    'RequestHandlerAvgIdlePercent',
    'Same as networkprocessoravgidle_percent, because there is only one event loop',
  ),
} as const;

const defineServerMetric = createMBeanMetricFactory('kafka.server:type=KafkaServer');

export const PROCESS_METRICS = {
  diskRead: defineServerMetric(
    'linux-disk-read-bytes',
    'Bytes that this process has read from disks',
  ),
  diskWritten: defineServerMetric(
    'linux-disk-write-bytes',
    'Bytes that this process has written to disks',
  ),
  cpu: defineMetric(
    'counter',
    'process_cpu_seconds_total',
    'Total user and system CPU time spent in seconds.',
  ),
  startTime: defineMetric(
    'gauge',
    'process_start_time_seconds',
    'Start time of the process since unix epoch in seconds.',
  ),
  residentMemory: defineMetric(
    'gauge',
    'process_resident_memory_bytes',
    'Resident memory size in bytes.',
  ),
  virtualMemory: defineMetric(
    'gauge',
    'process_virtual_memory_bytes',
    'Virtual memory size in bytes.',
  ),
  openFiles: defineMetric('gauge', 'process_open_fds', 'Number of open file descriptors.'),
  maxFiles: defineMetric('gauge', 'process_max_fds', 'Maximum number of open file descriptors.'),
  /** These metrics have the names of JVM metrics, because dashboards query those names. */
  memory: defineMetric(
    'gauge',
    'jvm_memory_used_bytes',
    'Bytes of memory that the JavaScript engine uses: heap for its heap, nonheap for its buffers',
    'area',
  ),
  garbageCollections: defineMetric(
    'summary',
    'jvm_gc_collection_seconds',
    'Garbage collections of the JavaScript engine since the first scrape',
    'gc',
  ),
  threads: defineMetric('gauge', 'jvm_threads_current', 'Threads of this process'),
} as const;
