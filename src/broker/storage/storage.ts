/**
 * Opens a broker's storage in order: data directories, metadata log, partitions. Also handles
 * storage failures.
 *
 * Invariants: directory assignments are recorded before the broker leads any of the replicas.
 * Directories get their clean shutdown mark only if the metadata log closed cleanly.
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import { EffectiveBrokerConfigs } from '../../config/effective-values.ts';
import type { BrokerConfigs, ConfigReader } from '../../config/reader.ts';
import { buildConfigLayers, describeIgnoredConfigs } from '../../config/valid-layers.ts';
import type { Controller, Metadata } from '../../host/metadata/controller.ts';
import { MetadataLog } from '../../host/metadata/metadata-log.ts';
import { ReplicaAssignments } from '../../host/metadata/replica-assignments.ts';
import { resolveTopicLogConfig } from '../../host/metadata/topic-log-config.ts';
import type { LogDirectory } from '../../log/directories/log-directory.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { describeLogCut, describeMissingRecords } from '../../log/damage-report.ts';
import { RecordBatchWorkerThread } from '../../log/appending/batch-thread.ts';
import { Partitions } from '../../partition/partitions.ts';
import type { Replication } from '../../partition/replication.ts';
import { StorageFailure } from '../../world/files.ts';
import { removeTopicsWithoutDirectories } from './case-insensitive-disks.ts';
import { applyCordonedLogDirs, affectsCordonedLogDirs } from './cordons.ts';
import {
  type DataDirectories,
  type NewDirectoryIdentity,
  openDirectories,
} from './data-directories.ts';
import { buildRegistrationEndpoints } from '../../server/endpoints.ts';
import { findReplicasOnEmptiedDisks, describeMissingDirectories } from './known-directories.ts';
import { refuseLostMetadata } from './lost-metadata.ts';
import { findMissingLogs, findRestoredLogs } from './missing-logs.ts';
import { isWildcardHost } from '../../server/listener-config.ts';
import type { Logger } from '../../server/logger.ts';
import { isBroker, isBrokerOnly, parseQuorumVoters, hasMultipleControllers } from '../roles.ts';
import type { ClusterNode, StorageOptions } from '../cluster-node/cluster-node.ts';
import type { NodeListeners } from '../cluster-node/listening.ts';
import type { Cleanup } from '../cleanup.ts';
import { findRemovalFailure } from './removed-directory.ts';

export interface Storage extends ClusterNode {
  readonly directories: DataDirectories;
  readonly partitions: Partitions;
  readonly configs: BrokerConfigs;
}

/**
 * Opens the storage, joins the cluster and unfences the broker. Rejects with StorageFailure or a
 * one-sentence Error. Adds to `cleanups` what closes the opened parts, even if it rejects.
 */
export async function openStorage(
  options: StorageOptions,
  nodeListeners: NodeListeners,
  cleanups: Cleanup[],
): Promise<Storage> {
  // Directory failures are queued until the partitions exist, which `handleDirectoryFailure` needs.
  const earlyFailures: [path: string, failure: StorageFailure][] = [];
  let onFailure = (path: string, failure: StorageFailure): void => {
    earlyFailures.push([path, failure]);
  };

  const { world, settings } = options;
  const batchThread = new RecordBatchWorkerThread(world.threads, world.clock);
  cleanups.push(() => batchThread.end());

  const directories = await openDirectories(
    world,
    settings,
    createNewDirectoryIdentity(options, nodeListeners),
    batchThread,
    {
      onFailure: (path, failure) => onFailure(path, failure),
      onStray: (folder, reason = 'the metadata has no such partition in this directory') =>
        getLogManagerLogger(options).warn(
          `${folder} is a stray and gets the suffix -stray: ${reason}`,
        ),
      onForeignFolder: (folder) =>
        getLogManagerLogger(options).warn(
          `${folder} has no log files, so the broker leaves it alone; move it out of the data directory, since Apache Kafka would take it for a partition`,
        ),
      onRemovalRefused: ({ path, code }) =>
        getLogManagerLogger(options).warn(
          `${path} cannot be removed yet (${code}), and the broker keeps trying; ` +
            'if it stays, check its permissions, and close programs that have it open, such as a virus scanner',
        ),
      onDamage: (path, offset, reason) =>
        getLogManagerLogger(options).error(
          `the batch at offset ${offset} of ${path} is invalid: ${reason}; ` +
            'see docs/troubleshooting.md#a-damaged-batch',
        ),
      onCut: (cut) =>
        getLogManagerLogger(options)[cut.keptPath === undefined ? 'warn' : 'error'](
          describeLogCut(cut),
        ),
      onMissingRecords: (missing) =>
        getLogManagerLogger(options)[missing.kind === 'skippedEnd' ? 'error' : 'warn'](
          describeMissingRecords(missing),
        ),
    },
    options.isTemporaryPath,
  );

  batchThread.onFailure(({ message }) =>
    getLogManagerLogger(options).warn(
      `the thread for large batches has failed, and starts again for the next one: ${message}`,
    ),
  );

  const stopOptions = { brokerEpoch: -1, clean: false, isOnlyBroker: false };
  cleanups.push(() =>
    stopDirectories(
      [...new Set([...directories.logDirs, directories.metadata])],
      stopOptions,
      options,
    ),
  );

  logDirectoryStates(directories, getLogManagerLogger(options));
  if (options.formatOptions !== undefined) {
    const { formatMetadataDirectoryIfNew } = await import('./formatting.ts');
    await formatMetadataDirectoryIfNew(world, directories.metadata.path, options.formatOptions);
  }

  const node = await openNode(options, nodeListeners, directories);
  const { controller } = node;
  const isOnlyBroker = (): boolean =>
    node.metadata.isOnlyVoter && controller.image.brokers.size === 1;
  for (const directory of directories.logDirs) {
    directory.hasOtherBrokers = () => isBroker(settings) && !isOnlyBroker();
    directory.isReplicated = (topic, partition) =>
      controller.image.partition(topic, partition)?.replicas.length !== 1;
  }

  stopOptions.brokerEpoch = controller.brokerEpoch;
  cleanups.push(async () => {
    options.onStopStep?.('disconnects from other nodes and closes its metadata log');
    try {
      await node.close?.();
      await controller.stop();
    } catch (error) {
      throw findRemovalFailure(world.files, directories.metadata) ?? error;
    }

    // The shutdown counts as clean only now that the metadata log has closed, because the next
    // start trusts the clean shutdown marker and skips recovery.
    stopOptions.clean = true;
    stopOptions.isOnlyBroker = isOnlyBroker();
  });

  if (!isBrokerOnly(settings) && parseQuorumVoters(settings).length > 1) {
    const { warnOfConfiguredVoterMismatch } = await import('../cluster-node/quorum-node.ts');
    warnOfConfiguredVoterMismatch(options, node.metadata);
  }

  options.security?.followDynamicConfigs(node.metadata);

  const { image, nodeId } = controller;
  const configs = new EffectiveBrokerConfigs(() => buildConfigLayers(image, nodeId, settings));
  const assignments = new ReplicaAssignments(world.clock, controller, (message) =>
    getLogManagerLogger(options).warn(message),
  );
  const partitions = createPartitions(
    options,
    { directories, controller, assignments, configs },
    node.replication,
  );
  cleanups.push(() => {
    options.onStopStep?.('waits for the pending work of its partitions');
    return partitions.stop();
  });

  const components = { directories, partitions, controller, assignments, configs };
  onFailure = (path, failure) => handleDirectoryFailure(options, components, path, failure);
  for (const [path, failure] of earlyFailures) onFailure(path, failure);

  const removalWarnings = await removeTopicsWithoutDirectories(
    world.files,
    directories.logDirs,
    controller,
  );
  for (const message of removalWarnings) getLogManagerLogger(options).warn(message);

  // Lost replicas are reported before the partitions are opened. Once the empty logs exist, nothing
  // shows that they replace others, and an empty replica could be elected.
  const emptiedAssignments = findReplicasOnEmptiedDisks(world.files, directories.logDirs, {
    image,
    nodeId,
    isOnlyVoter: node.metadata.isOnlyVoter,
  });
  const missingAssignments = findMissingLogs(
    world.files,
    directories.logDirs,
    controller,
    (message) => getLogManagerLogger(options).warn(message),
  );

  for (const lostAssignment of [...emptiedAssignments, ...missingAssignments]) {
    assertNeverRejects(assignments.assign(lostAssignment));
  }
  await assignments.waitUntilSent();

  await node.withMetadataFrozen(async () => {
    if (!node.metadata.isOnlyVoter) {
      warnOfMissingDirectories(options, directories, controller.image);
    }

    // Apply the dynamic configs before the logs are opened, because a log drops its expired
    // producers at that moment.
    configureDirectories(configs, directories);
    await partitions.start(controller.image, controller.log);
    const { failure } = directories.metadata;
    if (failure !== undefined) throw failure;

    // Tell the controller about logs that were reported as lost, and that are back on disk.
    for (const restoredAssignment of findRestoredLogs(partitions, controller)) {
      assertNeverRejects(assignments.assign(restoredAssignment));
    }
    await subscribeToMetadata(options, components);
  });

  // Directory assignments are recorded before the broker may lead, as in Kafka.
  await assignments.waitUntilSent();
  await node.unfenceBroker();

  const runControlledShutdown = settings.boolean('controlled.shutdown.enable')
    ? node.runControlledShutdown
    : undefined;
  return { ...node, runControlledShutdown, directories, partitions, configs };
}

/**
 * Chooses the cluster id and the metadata directory's id for unformatted directories. A node of a
 * cluster that was given no cluster id gets it from the other nodes.
 */
function createNewDirectoryIdentity(
  options: StorageOptions,
  nodeListeners: NodeListeners,
): NewDirectoryIdentity {
  const { settings, formatOptions } = options;
  const voters = formatOptions?.voters ?? parseQuorumVoters(settings);
  const localVoter = formatOptions?.voters?.find(({ id }) => id === settings.int('node.id'));
  const isVoter = voters.some(({ id }) => id === settings.int('node.id'));
  const hasOtherNodes =
    isBrokerOnly(settings) ||
    formatOptions?.voters !== undefined ||
    hasMultipleControllers(settings);

  const resolveClusterId = async (): Promise<string | undefined> => {
    const isOnlyController = isVoter ? voters.length === 1 : !hasOtherNodes;
    if (options.clusterId !== undefined || isOnlyController) return options.clusterId;

    await nodeListeners.refuseClientsUntilReady();
    if (!isVoter) {
      const { fetchClusterId } = await import('../cluster-node/member.ts');
      return fetchClusterId(options);
    }

    const { discoverClusterIdAsVoter } = await import('../cluster-node/quorum-node.ts');
    return discoverClusterIdAsVoter(options, nodeListeners, voters);
  };

  return { resolveClusterId, metadataDirectoryId: localVoter?.directoryId };
}

/**
 * Opens the metadata log, and sets up this node's role in its cluster. The cluster code is loaded
 * only if there are or may be other nodes.
 */
async function openNode(
  options: StorageOptions,
  nodeListeners: NodeListeners,
  directories: DataDirectories,
): Promise<ClusterNode> {
  const controller = await openMetadata(options, nodeListeners, directories);
  if (!controller.isOnlyVoter) {
    const { openQuorumNode } = await import('../cluster-node/quorum-node.ts');
    return openQuorumNode(options, nodeListeners, directories, controller);
  }

  const hasBrokerRole = isBroker(options.settings);
  const node: ClusterNode = {
    metadata: controller,
    controller,
    withMetadataFrozen: (run) => run(),
    unfenceBroker: async () => {
      if (hasBrokerRole) await controller.submit('unfenceBroker', { brokerId: controller.nodeId });
    },
  };
  if (!hasBrokerRole || nodeListeners.listenerConfigs.controllerListeners.length === 0) return node;

  try {
    const { createCombinedNodeServices } = await import('../cluster-node/combined.ts');
    return { ...node, ...(await createCombinedNodeServices(options, controller)) };
  } catch (error) {
    // Stop the metadata log here: it is not in `cleanups` yet, and its timers would keep the
    // process alive.
    await controller.stop();
    throw error;
  }
}

const getLogManagerLogger = ({ loggers }: Pick<StorageOptions, 'loggers'>): Logger =>
  loggers.getLogger('org.apache.kafka.storage.internals.log.LogManager');

function logDirectoryStates({ logDirs, newlyFormattedPaths }: DataDirectories, log: Logger): void {
  for (const path of newlyFormattedPaths) {
    log.warn(
      `the data directory ${path} was empty and has been formatted; it has no partitions yet`,
    );
  }
  for (const { path, failure } of logDirs) {
    if (failure !== undefined) log.error(`data directory ${path} is offline: ${failure.message}`);
  }
}

/**
 * Warns of directories that the metadata knows and log.dirs lacks. Logs nothing while a directory
 * is offline, since that may be the missing one.
 */
function warnOfMissingDirectories(
  { settings, ...options }: StorageOptions,
  { logDirs, metadata }: DataDirectories,
  image: MetadataImage,
): void {
  if (!isBroker(settings) || logDirs.some(({ failure }) => failure !== undefined)) return;

  const presentDirectoryIds = new Set(logDirs.map(({ directoryId }) => directoryId));
  const warnings = describeMissingDirectories(
    image,
    settings.int('node.id'),
    presentDirectoryIds,
    metadata.directoryId,
  );
  for (const warning of warnings) getLogManagerLogger(options).warn(warning);
}

function createPartitions(
  options: StorageOptions,
  {
    directories: { logDirs },
    controller,
    assignments,
    configs,
  }: Omit<StorageComponents, 'partitions'>,
  replication: Replication | undefined,
): Partitions {
  const { world, settings, worstCase } = options;
  const { image, nodeId } = controller;
  return new Partitions({
    nodeId,
    clock: world.clock,
    directories: logDirs,
    replication,
    worstCaseDelays: worstCase?.delayedSteps,
    logConfigOf: (topic, upcomingImage = image) =>
      resolveTopicLogConfig(upcomingImage, nodeId, settings, topic),
    assignReplicaToDirectory: (assignment) => assignments.assign(assignment),
    maxConcurrentMoves: Number(
      settings.optional('num.replica.alter.log.dirs.threads') ?? logDirs.length,
    ),
    getMaxMoveBytesPerSecond: () => configs.long('replica.alter.log.dirs.io.max.bytes.per.second'),
    warn: (message) => getLogManagerLogger(options).warn(message),
  });
}

/** Applies metadata changes from now on. Resolves when the current metadata has been applied. */
async function subscribeToMetadata(
  options: StorageOptions,
  { controller, partitions, directories, configs }: StorageComponents,
): Promise<void> {
  const { settings } = options;
  const warnOfIgnoredConfigs = createIgnoredConfigLogger(options, controller);
  warnOfIgnoredConfigs();
  controller.beforeChange((changes, upcomingImage) => partitions.prepare(changes, upcomingImage));
  controller.onChange((changes) => {
    const hasConfigChange = changes.some(({ kind }) => kind === 'configsChanged');
    if (hasConfigChange) {
      warnOfIgnoredConfigs();
      configureDirectories(configs, directories);
    }
    return partitions.apply(changes);
  });

  await applyCordonedLogDirs(controller, settings, directories.logDirs);
  controller.onChange((changes) => {
    if (!changes.some(affectsCordonedLogDirs)) return;
    logIfNotRecorded(
      options,
      controller,
      applyCordonedLogDirs(controller, settings, directories.logDirs),
      'cannot record the cordoned data directories',
    );
  });
}

/**
 * Logs `message` if `reportPromise` rejects, unless the metadata log is closed. A failure of that
 * log is reported elsewhere, and the next start records the state of the directories again.
 */
function logIfNotRecorded(
  options: StorageOptions,
  metadata: Pick<Metadata, 'isClosed'>,
  reportPromise: Promise<unknown>,
  message: string,
): void {
  reportPromise.catch((error: unknown) => {
    if (!metadata.isClosed) getLogManagerLogger(options).error(message, { error });
  });
}

function openMetadata(
  options: StorageOptions,
  { listenerConfigs, clientListeners }: NodeListeners,
  directories: DataDirectories,
): Promise<MetadataLog> {
  const { world, settings } = options;
  const { files, clock, random } = world;

  const controllerListener = listenerConfigs.controllerListeners[0];
  const controllerName =
    controllerListener?.name ?? settings.list('controller.listener.names')[0] ?? 'CONTROLLER';
  const advertisedAddress =
    controllerListener && listenerConfigs.advertisedByListener.get(controllerName);
  const host = advertisedAddress?.host || (controllerListener?.host ?? '');
  const clientPort = clientListeners[0]?.port ?? 0;

  const log = options.loggers.getLogger('org.apache.kafka.raft.KafkaRaftClient');
  return MetadataLog.open({
    files,
    clock,
    random,
    directory: directories.metadata,
    getLogDirIds: () =>
      directories.logDirs
        .filter(({ failure }) => failure === undefined)
        .map(({ directoryId }) => directoryId),
    nodeId: settings.int('node.id'),
    configuredVoters: parseQuorumVoters(settings),
    joinsQuorum: hasMultipleControllers(settings),
    isController: !isBrokerOnly(settings),
    isBroker: isBroker(settings),
    initialFeatures: options.olderRelease?.initialFeatures,
    previousBrokerEpoch: directories.previousBrokerEpoch,
    fileSystemNameRules: directories.namingRules,
    onLoaded: (image) => {
      refuseLostMetadata(files, directories, image);
      warnOfMissingDirectories(options, directories, image);
    },
    controllerEndpoint: {
      name: controllerName,
      host: isWildcardHost(host) ? 'localhost' : host,
      port: advertisedAddress?.port || controllerListener?.port || Math.min(clientPort + 1, 65535),
    },
    isEndpointGuessed: isWildcardHost(host),
    onFailure: (error) => {
      // A StorageFailure is not logged here, because the data directory reports it.
      if (!(error instanceof StorageFailure)) {
        log.error(`this node can no longer follow the metadata log: ${error.message}`);
      }
      options.onFatal(error);
    },
    report: (level, message) => log[level](message),
    endpoints: buildRegistrationEndpoints(clientListeners, listenerConfigs.advertisedByListener),
    rack: settings.optional('broker.rack'),
    brokerConfigs: settings,
    worstCaseDelays: options.worstCase?.delayedSteps,
    snapshotRules: {
      maxBytesBetweenSnapshots: settings.long('metadata.log.max.record.bytes.between.snapshots'),
      maxIntervalMs: settings.long('metadata.log.max.snapshot.interval.ms'),
      retentionBytes: settings.long('metadata.max.retention.bytes'),
      retentionMs: settings.long('metadata.max.retention.ms'),
    },
    segments: {
      segmentBytes: Number(
        settings.optional('internal.metadata.log.segment.bytes') ??
          settings.int('metadata.log.segment.bytes'),
      ),
      segmentMs: settings.long('metadata.log.segment.ms'),
    },
  });
}

/**
 * Stops every directory, so that a failed disk does not prevent a clean shutdown of the other
 * disks.
 */
async function stopDirectories(
  directories: readonly LogDirectory[],
  stopOptions: Parameters<LogDirectory['stop']>[0],
  options: StorageOptions,
): Promise<void> {
  const failures: unknown[] = [];
  for (const directory of directories) {
    options.onStopStep?.(`syncs the logs in ${directory.path} to disk`);

    // A removed directory is stopped as unclean, because a clean shutdown would write files and so
    // create parts of it again.
    const removal = findRemovalFailure(options.world.files, directory);
    if (removal !== undefined && directory.failure === undefined) failures.push(removal);
    await directory
      .stop(removal === undefined ? stopOptions : { ...stopOptions, clean: false })
      .catch((error: unknown) => failures.push(error));
  }

  if (failures.length > 0) throw failures[0];
}

/**
 * Returns a function that warns of invalid dynamic configs, which this node ignores. It logs only
 * the warnings that are new since its last call.
 */
function createIgnoredConfigLogger(
  { settings, loggers }: StorageOptions,
  controller: Controller & Metadata,
): () => void {
  let loggedWarnings: readonly string[] = [];
  return () => {
    const warnings = describeIgnoredConfigs(controller.image, controller.nodeId, settings);
    for (const warning of warnings) {
      if (loggedWarnings.includes(warning)) continue;
      loggers.getLogger('kafka.server.BrokerServer').warn(warning);
    }
    loggedWarnings = warnings;
  };
}

/** Applies dynamic broker configs that concern directories, not partitions. */
function configureDirectories(configs: ConfigReader, { logDirs }: DataDirectories): void {
  const dynamicConfig = {
    producerIdExpirationMs: configs.int('producer.id.expiration.ms'),
    directoryDeleteDelayMs: configs.long('log.segment.delete.delay.ms'),
    verifiesTransactions: configs.boolean('transaction.partition.verification.enable'),
  };
  for (const directory of logDirs) directory.configure(dynamicConfig);
}

interface StorageComponents {
  readonly directories: DataDirectories;
  readonly partitions: Partitions;
  readonly controller: Controller & Metadata;
  readonly assignments: ReplicaAssignments;
  readonly configs: BrokerConfigs;
}

/**
 * Takes the partitions of a failed directory offline, and tells the controller. Stops the broker
 * instead if the directory has the metadata log, or was the last one online.
 */
function handleDirectoryFailure(
  options: StorageOptions,
  { directories, partitions, controller, assignments }: StorageComponents,
  path: string,
  failure: StorageFailure,
): void {
  const directory: LogDirectory | undefined = directories.logDirs.find(
    (candidate) => candidate.path === path,
  );
  const removal = findRemovalFailure(options.world.files, directory ?? directories.metadata);
  getLogManagerLogger(options).error(
    removal?.message ?? `data directory ${path} is offline: ${failure.message}`,
  );

  if (directory !== undefined) partitions.handleDirectoryFailure(directory);

  const haveAllFailed = directories.logDirs.every(
    (candidate) => candidate === directory || candidate.failure !== undefined,
  );
  if (haveAllFailed || path === directories.metadata.path) {
    return options.onFatal(removal ?? failure);
  }

  const directoryIds = directory === undefined ? [] : [directory.directoryId];
  // Pending assignments go first. Otherwise the controller would not know all replicas in the
  // directory, and would leave some of them as leaders.
  const reportPromise = assignments
    .waitUntilSent()
    .then(() =>
      controller.submit('directoriesOffline', { brokerId: controller.nodeId, directoryIds }),
    );
  logIfNotRecorded(
    options,
    controller,
    reportPromise,
    `cannot record that data directory ${path} is offline`,
  );
}
