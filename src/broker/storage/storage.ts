/**
 * Opens a broker's storage in order: data directories, metadata log, partitions. Also handles storage failures.
 *
 * Invariants: directory assignments are recorded before the broker leads any of the replicas. Directories get their clean
 * shutdown mark only if the metadata log closed cleanly.
 */
import { ConfigsInForce } from '../../config/in-force.ts';
import type { BrokerConfigs, ConfigReader } from '../../config/reader.ts';
import { configLayers } from '../../config/sources.ts';
import type { Controller, Metadata } from '../../host/metadata/controller.ts';
import { MetadataLog } from '../../host/metadata/metadata-log.ts';
import { ReplicaAssignments } from '../../host/metadata/replica-assignments.ts';
import { resolveTopicLogConfig } from '../../host/metadata/topic-log-config.ts';
import type { LogDirectory } from '../../log/log-directory.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { BatchThread } from '../../log/batch-thread.ts';
import { Partitions } from '../../partition/partitions.ts';
import type { Replication } from '../../partition/replication.ts';
import { StorageFailure } from '../../world/files.ts';
import { removeTopicsWithoutDirectories } from './case-insensitive-disks.ts';
import { applyCordons, concernsCordons } from './cordons.ts';
import { type DataDirectories, type NewIdentity, openDirectories } from './data-directories.ts';
import { buildRegistrationEndpoints } from '../../server/endpoints.ts';
import { emptiedReplicas, missingDirectories } from './known-directories.ts';
import { missingLogs, returnedLogs } from './missing-logs.ts';
import { isWildcard } from '../../server/listener-config.ts';
import type { Logger } from '../../server/logger.ts';
import { isBroker, isMember, listedVoters, namesSeveralControllers } from '../roles.ts';
import type { ClusterNode, StorageOptions } from '../clusters/cluster-node.ts';
import type { Listening } from '../clusters/listening.ts';
import type { Undo } from '../undo.ts';

export interface Storage extends ClusterNode {
  readonly directories: DataDirectories;
  readonly partitions: Partitions;
  readonly configs: BrokerConfigs;
}

/** Rejects with StorageFailure or a one-sentence Error. `undo` closes everything that was opened, even then. */
export async function openStorage(options: StorageOptions, listening: Listening, undo: Undo[]): Promise<Storage> {
  const earlyFailures: [path: string, failure: StorageFailure][] = [];
  let onFailure = (path: string, failure: StorageFailure): void => void earlyFailures.push([path, failure]);
  const { world, settings } = options;
  const batchThread = new BatchThread(world.threads, world.clock);
  undo.push(() => batchThread.end());
  const directories = await openDirectories(world, settings, newIdentity(options, listening), batchThread, {
    onFailure: (path, failure) => onFailure(path, failure),
    onStray: (folder, reason = 'the metadata has no such partition in this directory') =>
      directoriesLog(options).warn(`${folder} is a stray and gets the suffix -stray: ${reason}`),
    onRemovalRefused: ({ path, code }) =>
      directoriesLog(options).warn(
        `${path} cannot be removed yet (${code}), and the broker keeps trying; ` +
          'if it stays, check its permissions, and close programs that have it open, such as a virus scanner',
      ),
  });
  batchThread.onFailure(({ message }) =>
    directoriesLog(options).warn(`the thread for large batches has failed, and starts again for the next one: ${message}`),
  );
  const shutdown = { brokerEpoch: -1, clean: false, isOnlyBroker: false };
  undo.push(() => stopAll([...new Set([...directories.all, directories.metadata])], shutdown, options));
  logDirectoryStates(directories, directoriesLog(options));
  if (options.formatting !== undefined)
    await (await import('./formatting.ts')).formatIfNew(world, directories.metadata.path, options.formatting);

  const node = await openNode(options, listening, directories);
  const { controller } = node;
  const isOnlyBroker = (): boolean => node.metadata.isOnlyVoter && controller.image.brokers.size === 1;
  for (const directory of directories.all) directory.hasOtherBrokers = () => isBroker(settings) && !isOnlyBroker();
  shutdown.brokerEpoch = controller.brokerEpoch;
  undo.push(async () => {
    await node.close?.();
    await controller.stop();
    shutdown.clean = true;
    shutdown.isOnlyBroker = isOnlyBroker();
  });
  if (!isMember(settings) && listedVoters(settings).length > 1)
    (await import('../clusters/quorum-node.ts')).checkListedVoters(options, node.metadata);

  const { image, nodeId } = controller;
  const configs = new ConfigsInForce(() => configLayers(image, nodeId, settings));
  const assignments = new ReplicaAssignments(world.clock, controller, (message) => directoriesLog(options).warn(message));
  const partitions = partitionsOf(options, { directories, controller, assignments, configs }, node.replication);
  undo.push(() => partitions.stop());
  const affected = { directories, partitions, controller, assignments, configs };
  onFailure = (path, failure) => directoryFailed(options, affected, path, failure);
  for (const [path, failure] of earlyFailures) onFailure(path, failure);
  const removedTopics = await removeTopicsWithoutDirectories(world.files, directories.all, controller);
  for (const sentence of removedTopics) directoriesLog(options).warn(sentence);
  // Once the empty logs exist, nothing shows that they replace others.
  const emptied = emptiedReplicas(world.files, directories.all, { image, nodeId, isOnlyVoter: node.metadata.isOnlyVoter });
  const missing = missingLogs(world.files, directories.all, controller, (message) => directoriesLog(options).warn(message));
  for (const lost of [...emptied, ...missing]) void assignments.assign(lost);
  await assignments.waitUntilSent();
  await node.hold(async () => {
    if (!node.metadata.isOnlyVoter) warnOfMissing(options, directories, controller.image);
    await partitions.start(controller.image, controller.log);
    const { failure } = directories.metadata;
    if (failure !== undefined) throw failure;
    for (const returned of returnedLogs(partitions, controller)) void assignments.assign(returned);
    await followMetadata(options, affected);
  });
  // Directory assignments are recorded before the broker may lead, as in Kafka.
  await assignments.waitUntilSent();
  await node.serve();
  const leave = settings.boolean('controlled.shutdown.enable') ? node.leave : undefined;
  return { ...node, leave, directories, partitions, configs };
}

/** A node without data and without a cluster id gets the id from the other nodes. */
function newIdentity(options: StorageOptions, listening: Listening): NewIdentity {
  const { settings, formatting } = options;
  const voters = formatting?.voters ?? listedVoters(settings);
  const own = formatting?.voters?.find(({ id }) => id === settings.int('node.id'));
  const isVoter = voters.some(({ id }) => id === settings.int('node.id'));
  const hasOthers = isMember(settings) || formatting?.voters !== undefined || namesSeveralControllers(settings);
  const clusterId = async (): Promise<string | undefined> => {
    if (options.clusterId !== undefined || (isVoter ? voters.length === 1 : !hasOthers)) return options.clusterId;
    await listening.refuseClients();
    if (!isVoter) return (await import('../clusters/member.ts')).clusterIdFor(options);
    return (await import('../clusters/quorum-node.ts')).clusterIdOfVoter(options, listening, voters);
  };
  return { clusterId, metadataDirectoryId: own?.directoryId };
}

/** Loads the cluster code only if the broker is in a cluster. */
async function openNode(options: StorageOptions, listening: Listening, directories: DataDirectories): Promise<ClusterNode> {
  const controller = await openMetadata(options, listening, directories);
  if (!controller.isOnlyVoter)
    return (await import('../clusters/quorum-node.ts')).openQuorumNode(options, listening, directories, controller);
  const isOne = isBroker(options.settings);
  return {
    metadata: controller,
    controller,
    hold: (run) => run(),
    serve: async () => {
      if (isOne) await controller.submit('unfenceBroker', { brokerId: controller.nodeId });
    },
    ...(isOne && listening.addresses.controller.length > 0
      ? await (await import('../clusters/combined.ts')).amongOthers(options, controller)
      : {}),
  };
}

const directoriesLog = ({ loggers }: Pick<StorageOptions, 'loggers'>): Logger =>
  loggers.getLogger('org.apache.kafka.storage.internals.log.LogManager');

function logDirectoryStates({ all, formatted }: DataDirectories, log: Logger): void {
  for (const path of formatted) log.warn(`the data directory ${path} was empty and has been formatted; it has no partitions yet`);
  for (const { path, failure } of all)
    if (failure !== undefined) log.error(`data directory ${path} is offline: ${failure.message}`);
}

/** Logs no warning while a directory is offline, since that may be the missing directory. */
function warnOfMissing({ settings, ...options }: StorageOptions, { all, metadata }: DataDirectories, image: MetadataImage): void {
  if (!isBroker(settings) || all.some(({ failure }) => failure !== undefined)) return;
  const present = new Set(all.map(({ directoryId }) => directoryId));
  for (const sentence of missingDirectories(image, settings.int('node.id'), present, metadata.directoryId))
    directoriesLog(options).warn(sentence);
}

function partitionsOf(
  { world, settings, worstCase }: StorageOptions,
  { directories: { all }, controller, assignments, configs }: Omit<Affected, 'partitions'>,
  replication: Replication | undefined,
): Partitions {
  const { image, nodeId } = controller;
  return new Partitions({
    nodeId,
    clock: world.clock,
    directories: all,
    replication,
    worstCaseDelays: worstCase?.steps,
    logConfigOf: (topic, ahead = image) => resolveTopicLogConfig(ahead, nodeId, settings, topic),
    assignReplicaToDirectory: (assignment) => assignments.assign(assignment),
    maxConcurrentMoves: Number(settings.optional('num.replica.alter.log.dirs.threads') ?? all.length),
    maxMoveBytesPerSecond: () => configs.long('replica.alter.log.dirs.io.max.bytes.per.second'),
  });
}

/** Applies metadata changes from now on. Resolves when the current metadata has been applied. */
async function followMetadata(
  options: StorageOptions,
  { controller, partitions, directories, configs }: Affected,
): Promise<void> {
  const { settings } = options;
  configureDirectories(configs, directories);
  controller.beforeChange((changes, ahead) => partitions.prepare(changes, ahead));
  controller.onChange((changes) => {
    const hasConfigChange = changes.some(({ kind }) => kind === 'configsChanged');
    if (hasConfigChange) configureDirectories(configs, directories);
    return partitions.apply(changes);
  });
  await applyCordons(controller, settings, directories.all);
  controller.onChange((changes) => {
    if (!changes.some(concernsCordons)) return;
    applyCordons(controller, settings, directories.all).catch((error: unknown) =>
      directoriesLog(options).error('cannot record the cordoned data directories', { error }),
    );
  });
}

function openMetadata(
  options: StorageOptions,
  { addresses, bound }: Listening,
  directories: DataDirectories,
): Promise<MetadataLog> {
  const { world, settings } = options;
  const { files, clock, random } = world;
  const named = addresses.controller[0];
  const controllerName = named?.name ?? settings.list('controller.listener.names')[0] ?? 'CONTROLLER';
  const advertised = named && addresses.advertisedByListener.get(controllerName);
  const host = advertised?.host || (named?.host ?? '');
  const clientPort = bound[0]?.port ?? 0;
  const log = options.loggers.getLogger('org.apache.kafka.raft.KafkaRaftClient');
  return MetadataLog.open({
    files,
    clock,
    random,
    directory: directories.metadata,
    logDirIds: () => directories.all.filter(({ failure }) => failure === undefined).map(({ directoryId }) => directoryId),
    nodeId: settings.int('node.id'),
    listedVoters: listedVoters(settings),
    joinsQuorum: namesSeveralControllers(settings),
    isController: !isMember(settings),
    isBroker: isBroker(settings),
    initialFeatures: options.olderRelease?.initialFeatures,
    previousBrokerEpoch: directories.previousBrokerEpoch,
    diskNames: directories.diskNames,
    onLoaded: (image) => warnOfMissing(options, directories, image),
    controllerEndpoint: {
      name: controllerName,
      host: isWildcard(host) ? 'localhost' : host,
      port: advertised?.port || named?.port || Math.min(clientPort + 1, 65535),
    },
    isEndpointGuessed: isWildcard(host),
    onFailure: (error) => {
      // The data directory reports its own failures.
      if (!(error instanceof StorageFailure)) log.error(`this node can no longer follow the metadata log: ${error.message}`);
      options.onFatal(error);
    },
    report: (level, message) => log[level](message),
    endpoints: buildRegistrationEndpoints(bound, addresses.advertisedByListener),
    rack: settings.optional('broker.rack'),
    brokerConfigs: settings,
    lateSteps: options.worstCase?.steps,
    snapshotRules: {
      maxBytesBetweenSnapshots: settings.long('metadata.log.max.record.bytes.between.snapshots'),
      maxIntervalMs: settings.long('metadata.log.max.snapshot.interval.ms'),
      retentionBytes: settings.long('metadata.max.retention.bytes'),
      retentionMs: settings.long('metadata.max.retention.ms'),
    },
    segments: {
      segmentBytes: Number(
        settings.optional('internal.metadata.log.segment.bytes') ?? settings.int('metadata.log.segment.bytes'),
      ),
      segmentMs: settings.long('metadata.log.segment.ms'),
    },
  });
}

/** Stops every directory, so that a failed disk does not prevent a clean shutdown of the other disks. */
async function stopAll(
  directories: readonly LogDirectory[],
  o: Parameters<LogDirectory['stop']>[0],
  options: StorageOptions,
): Promise<void> {
  const failures: unknown[] = [];
  for (const directory of directories) {
    options.onStopStep?.(`syncs the logs in ${directory.path} to disk`);
    await directory.stop(o).catch((error: unknown) => failures.push(error));
  }
  if (failures.length > 0) throw failures[0];
}

/** Applies dynamic broker configs that concern directories, not partitions. */
function configureDirectories(configs: ConfigReader, { all }: DataDirectories): void {
  const live = {
    producerIdExpirationMs: configs.int('producer.id.expiration.ms'),
    directoryDeleteDelayMs: configs.long('log.segment.delete.delay.ms'),
    verifiesTransactions: configs.boolean('transaction.partition.verification.enable'),
  };
  for (const directory of all) directory.configure(live);
}

interface Affected {
  readonly directories: DataDirectories;
  readonly partitions: Partitions;
  readonly controller: Controller & Metadata;
  readonly assignments: ReplicaAssignments;
  readonly configs: BrokerConfigs;
}

/** The partitions lose their leader. The broker stops if the metadata log or the last data directory has failed. */
function directoryFailed(
  options: StorageOptions,
  { directories, partitions, controller, assignments }: Affected,
  path: string,
  failure: StorageFailure,
): void {
  const log = directoriesLog(options);
  log.error(`data directory ${path} is offline: ${failure.message}`);
  const directory: LogDirectory | undefined = directories.all.find((one) => one.path === path);
  if (directory !== undefined) partitions.handleDirectoryFailure(directory);
  const allFailed = directories.all.every((one) => one === directory || one.failure !== undefined);
  if (allFailed || path === directories.metadata.path) return options.onFatal(failure);
  const directoryIds = directory === undefined ? [] : [directory.directoryId];
  // Send pending directory assignments first, then report the directory offline.
  const reported = assignments
    .waitUntilSent()
    .then(() => controller.submit('directoriesOffline', { brokerId: controller.nodeId, directoryIds }));
  reported.catch((error: unknown) => log.error(`cannot record that data directory ${path} is offline`, { error }));
}
