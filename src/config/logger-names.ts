/**
 * Logger names of Apache Kafka 4.4, as they exist with its default logging configuration after
 * clients have produced and consumed. Most of these loggers correspond to a part of Blumfeld.
 */

/**
 * The loggers that Blumfeld itself uses, under their names in Apache Kafka. A logger is the parent
 * of every logger whose name starts with the parent's name and a dot; `root` is the parent of all.
 */
export const LOGGERS = [
  'root',
  'kafka',
  'kafka.authorizer.logger',
  'kafka.coordinator.transaction.TransactionMarkerChannelManager',
  'kafka.network.SocketServer',
  'kafka.server.BrokerServer',
  'kafka.server.ConfigAdminManager',
  'org.apache.kafka',
  'org.apache.kafka.coordinator.common.runtime.CoordinatorRuntime',
  'org.apache.kafka.raft.KafkaRaftClient',
  'org.apache.kafka.server.DefaultAutoTopicCreationManager',
  'org.apache.kafka.storage.internals.log.LogCleaner',
  'org.apache.kafka.storage.internals.log.LogManager',
] as const;

export const REQUEST_LOGGER = 'kafka.request.logger';
export const REQUEST_CHANNEL_LOGGER = 'kafka.network.RequestChannel$';
export type LoggerName = (typeof LOGGERS)[number] | typeof REQUEST_LOGGER;
export const ROOT_LOGGER = 'root' satisfies LoggerName;

export const BLUMFELD_LOGGERS: readonly LoggerName[] = [...LOGGERS, REQUEST_LOGGER];

/** Apache Kafka's other loggers, grouped by the Blumfeld logger that covers the same work. */
const KAFKA_LOGGERS_BY_BLUMFELD_LOGGER: Readonly<Partial<Record<LoggerName, string>>> = {
  [REQUEST_LOGGER]: REQUEST_CHANNEL_LOGGER,
  'kafka.network.SocketServer': `
    kafka.network.ConnectionQuotas kafka.network.DataPlaneAcceptor kafka.network.Processor kafka.server.ControllerApis
    kafka.server.KafkaApis kafka.server.KafkaRequestHandler org.apache.kafka.common.network.ChannelBuilders
    org.apache.kafka.common.network.NetworkReceive org.apache.kafka.common.network.Selector org.apache.kafka.network.Request
    org.apache.kafka.server.network.EndpointReadyFutures`,
  'kafka.coordinator.transaction.TransactionMarkerChannelManager': `
    org.apache.kafka.coordinator.transaction.TxnMarkerQueue`,
  'org.apache.kafka.coordinator.common.runtime.CoordinatorRuntime': `
    kafka.coordinator.transaction.TransactionCoordinator kafka.coordinator.transaction.TransactionStateManager
    org.apache.kafka.coordinator.common.runtime.CoordinatorExecutorImpl
    org.apache.kafka.coordinator.common.runtime.CoordinatorLoaderImpl
    org.apache.kafka.coordinator.common.runtime.CoordinatorTimerImpl
    org.apache.kafka.coordinator.common.runtime.MultiThreadedEventProcessor
    org.apache.kafka.coordinator.common.runtime.MultiThreadedEventProcessor$EventProcessorThread
    org.apache.kafka.coordinator.common.runtime.SnapshottableCoordinator org.apache.kafka.coordinator.group.GroupConfig
    org.apache.kafka.coordinator.group.GroupCoordinatorConfig org.apache.kafka.coordinator.group.GroupCoordinatorService
    org.apache.kafka.coordinator.group.GroupCoordinatorShard org.apache.kafka.coordinator.group.GroupMetadataManager
    org.apache.kafka.coordinator.group.OffsetMetadataManager org.apache.kafka.coordinator.group.assignor.SimpleAssignor
    org.apache.kafka.coordinator.group.assignor.UniformAssignor org.apache.kafka.coordinator.group.classic.ClassicGroup
    org.apache.kafka.coordinator.group.streams.StreamsGroupTopologyDescriptionManager
    org.apache.kafka.coordinator.group.streams.assignor.StickyTaskAssignor
    org.apache.kafka.coordinator.share.ShareCoordinatorService org.apache.kafka.coordinator.transaction.RPCProducerIdManager`,
  'org.apache.kafka.storage.internals.log.LogCleaner': `
    kafka.log.LogCleaner org.apache.kafka.storage.internals.log.Cleaner
    org.apache.kafka.storage.internals.log.LogCleaner$CleanerThread`,
  'org.apache.kafka.storage.internals.log.LogManager': `
    kafka.cluster.Partition kafka.server.ReplicaFetcherManager kafka.server.ReplicaManager
    kafka.server.ReplicaManager$LogDirFailureHandler org.apache.kafka.server.AssignmentsManager
    org.apache.kafka.storage.internals.checkpoint.CheckpointFileWithFailureHandler
    org.apache.kafka.storage.internals.checkpoint.CleanShutdownFileHandler
    org.apache.kafka.storage.internals.epoch.LeaderEpochFileCache org.apache.kafka.storage.internals.log.AbstractIndex
    org.apache.kafka.storage.internals.log.LocalLog org.apache.kafka.storage.internals.log.LogDirFailureChannel
    org.apache.kafka.storage.internals.log.LogLoader org.apache.kafka.storage.internals.log.LogSegment
    org.apache.kafka.storage.internals.log.OffsetIndex org.apache.kafka.storage.internals.log.ProducerAppendInfo
    org.apache.kafka.storage.internals.log.ProducerStateManager org.apache.kafka.storage.internals.log.TimeIndex
    org.apache.kafka.storage.internals.log.UnifiedLog org.apache.kafka.storage.internals.utils.Throttler
    org.apache.kafka.storage.log.metrics.BrokerTopicStats state.change.logger`,
  'org.apache.kafka.server.DefaultAutoTopicCreationManager': `
    org.apache.kafka.controller org.apache.kafka.controller.AclControlManager org.apache.kafka.controller.BrokerHeartbeatManager
    org.apache.kafka.controller.ClientQuotaControlManager org.apache.kafka.controller.ClusterControlManager
    org.apache.kafka.controller.ConfigurationControlManager org.apache.kafka.controller.DelegationTokenControlManager
    org.apache.kafka.controller.EventPerformanceMonitor org.apache.kafka.controller.FeatureControlManager
    org.apache.kafka.controller.OffsetControlManager org.apache.kafka.controller.PeriodicTaskControlManager
    org.apache.kafka.controller.ProducerIdControlManager org.apache.kafka.controller.QuorumController
    org.apache.kafka.controller.ReplicationControlManager org.apache.kafka.controller.ScramControlManager`,
  'kafka.server.ConfigAdminManager': `
    org.apache.kafka.server.logger.Log4jControllerRegistration org.apache.kafka.server.logger.LoggingController`,
  'kafka.server.BrokerServer': `
    kafka.server.ControllerServer kafka.server.KafkaRaftServer kafka.server.SharedServer
    org.apache.kafka.common.config.AbstractConfig org.apache.kafka.common.config.ConfigDef org.apache.kafka.raft.CandidateState
    org.apache.kafka.raft.FileQuorumStateStore org.apache.kafka.raft.KafkaNetworkChannel
    org.apache.kafka.raft.KafkaNetworkChannel$SendThread
    org.apache.kafka.raft.KafkaRaftClientDriver org.apache.kafka.raft.LeaderState org.apache.kafka.raft.ProspectiveState
    org.apache.kafka.raft.QuorumState org.apache.kafka.raft.TimingWheelExpirationService$ExpiredOperationReaper
    org.apache.kafka.raft.UnattachedState org.apache.kafka.raft.internals.AddVoterHandler
    org.apache.kafka.raft.internals.DefaultRequestSender org.apache.kafka.raft.internals.KRaftControlRecordStateMachine
    org.apache.kafka.raft.internals.KafkaRaftLog org.apache.kafka.raft.internals.RecordsIterator
    org.apache.kafka.raft.internals.RemoveVoterHandler org.apache.kafka.raft.internals.UpdateVoterHandler
    org.apache.kafka.raft.internals.VoterSetHistory org.apache.kafka.server.BrokerFeatures
    org.apache.kafka.server.BrokerLifecycleManager org.apache.kafka.server.ForwardingManagerImpl
    org.apache.kafka.server.NodeToControllerChannelManagerImpl org.apache.kafka.server.NodeToControllerRequestThread
    org.apache.kafka.server.config.ConfigSynonym org.apache.kafka.server.config.DynamicProducerStateManagerConfig
    org.apache.kafka.server.controller.ControllerRegistrationManager
    org.apache.kafka.server.share.dlq.DefaultShareGroupDLQManager org.apache.kafka.server.share.dlq.ShareGroupDLQStateManager
    org.apache.kafka.server.share.dlq.ShareGroupDLQStateManager$SendThread`,
};

/** Apache Kafka's loggers that have no counterpart in Blumfeld. */
const UNMAPPED_KAFKA_LOGGERS = `
  LogFutureTimestampLogger com.yammer.metrics.reporting.JmxReporter kafka.server.TopicConfigHandler
  kafka.server.metadata.BrokerMetadataPublisher kafka.server.metadata.DynamicConfigPublisher
  kafka.server.share.ReplicaManagerLogReader kafka.server.share.ReplicaManagerPartitionMetadataProvider
  kafka.server.share.ShareCoordinatorMetadataCacheHelperImpl kafka.server.share.SharePartitionManager
  org.apache.kafka.clients.ClientUtils org.apache.kafka.clients.ClusterConnectionStates
  org.apache.kafka.clients.CommonClientConfigs org.apache.kafka.clients.NetworkClient
  org.apache.kafka.common.metrics.JmxReporter org.apache.kafka.common.metrics.Metrics
  org.apache.kafka.common.metrics.stats.Percentiles org.apache.kafka.common.protocol.Errors
  org.apache.kafka.common.record.internal.ControlRecordType org.apache.kafka.common.record.internal.MultiRecordsSend
  org.apache.kafka.common.requests.FetchMetadata org.apache.kafka.common.requests.OffsetFetchRequest
  org.apache.kafka.common.security.oauthbearer.DefaultJwtRetriever org.apache.kafka.common.utils.Utils
  org.apache.kafka.common.utils.internals.AppInfoParser org.apache.kafka.common.utils.internals.ConfigUtils
  org.apache.kafka.common.utils.internals.KafkaThread org.apache.kafka.common.utils.internals.LoggingSignalHandler
  org.apache.kafka.common.utils.internals.ThreadUtils org.apache.kafka.deferred.DeferredEventQueue
  org.apache.kafka.image.loader.MetadataBatchLoader org.apache.kafka.image.loader.MetadataLoader
  org.apache.kafka.image.publisher.BrokerRegistrationTracker org.apache.kafka.image.publisher.SnapshotEmitter
  org.apache.kafka.image.publisher.SnapshotGenerator org.apache.kafka.metadata.KRaftMetadataCache
  org.apache.kafka.metadata.ListenerInfo org.apache.kafka.metadata.properties.MetaPropertiesEnsemble
  org.apache.kafka.metadata.publisher.AclPublisher org.apache.kafka.metadata.publisher.FeaturesPublisher
  org.apache.kafka.queue.KafkaEventQueue org.apache.kafka.server.ClientMetricsManager
  org.apache.kafka.server.DelayedActionQueue org.apache.kafka.server.FetchContext$FullFetchContext
  org.apache.kafka.server.FetchContext$IncrementalFetchContext org.apache.kafka.server.FetchContext$SessionlessFetchContext
  org.apache.kafka.server.FetchManager org.apache.kafka.server.FetchSessionCacheShard
  org.apache.kafka.server.fault.LoggingFaultHandler org.apache.kafka.server.fault.ProcessTerminatingFaultHandler
  org.apache.kafka.server.metrics.LinuxIoMetricsCollector org.apache.kafka.server.partition.DefaultAlterPartitionManager
  org.apache.kafka.server.purgatory.DelayedOperationPurgatory
  org.apache.kafka.server.purgatory.DelayedOperationPurgatory$ExpiredOperationReaper
  org.apache.kafka.server.purgatory.DelayedProduce org.apache.kafka.server.quota.ClientQuotaManager
  org.apache.kafka.server.quota.ClientQuotaManager$ThrottledChannelReaper
  org.apache.kafka.server.quota.ControllerMutationQuotaManager org.apache.kafka.server.quota.ReplicationQuotaManager
  org.apache.kafka.server.share.persister.DefaultStatePersister
  org.apache.kafka.server.share.persister.PersisterStateManager$SendThread
  org.apache.kafka.server.transaction.AddPartitionsToTxnManager org.apache.kafka.server.util.FileLock
  org.apache.kafka.server.util.KafkaScheduler org.apache.kafka.server.util.NetworkPartitionMetadataClient
  org.apache.kafka.server.util.timer.SystemTimerReaper$Reaper org.apache.kafka.snapshot.Snapshots
  org.apache.kafka.timeline.SnapshotRegistry`;

const splitAtWhitespace = (text: string): string[] => text.trim().split(/\s+/);

let cachedLoggerMapping: ReadonlyMap<string, LoggerName | undefined> | undefined;

/**
 * All loggers that clients can see, each with the Blumfeld logger that covers it. Built on first
 * use, since the logger levels of most brokers never change.
 */
function getLoggerMapping(): ReadonlyMap<string, LoggerName | undefined> {
  cachedLoggerMapping ??= new Map([
    ...BLUMFELD_LOGGERS.map((name) => [name, name] as const),
    ...Object.entries(KAFKA_LOGGERS_BY_BLUMFELD_LOGGER).flatMap(([blumfeldLogger, names]) =>
      splitAtWhitespace(names).map((name) => [name, blumfeldLogger as LoggerName] as const),
    ),
    ...splitAtWhitespace(UNMAPPED_KAFKA_LOGGERS).map((name) => [name, undefined] as const),
  ]);
  return cachedLoggerMapping;
}

export const listLoggerNames = (): readonly string[] => [...getLoggerMapping().keys()].sort();
export const isLoggerName = (name: string): boolean => getLoggerMapping().has(name);

/** The Blumfeld logger that the level of `name` affects; undefined if there is none. */
export const toBlumfeldLogger = (name: string): LoggerName | undefined =>
  getLoggerMapping().get(name);
