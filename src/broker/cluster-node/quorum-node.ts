/**
 * Assembles a node that is not the only voter of its quorum: one of several controllers, a broker,
 * or both.
 *
 * Among several voters, the controller listener serves before the node's broker starts, with its
 * own services (`broker/node-services.ts`), because the broker needs an elected leader. Voters
 * without data agree on a cluster id first (`cluster-id.ts`). Only the active controller runs the
 * periodic tasks (`controller-tasks.ts`). The broker of a combined node registers like any other,
 * even while its own node is the leader. Both roles share one log and one image.
 */
import { SettingsError } from '../../config/settings-error.ts';
import type { BrokerLifecycle } from '../../host/metadata/broker-lifecycle.ts';
import type { ControllerChannel } from '../../host/metadata/controller-channel.ts';
import { loadBootstrapRecords } from '../../host/metadata/metadata-bootstrap.ts';
import type { MetadataLog } from '../../host/metadata/metadata-log.ts';
import { readMetadataCopy } from '../../host/metadata/quorum-export.ts';
import { joinQuorum, keepControllerRegistered } from '../../host/metadata/quorum-member.ts';
import { RemoteController } from '../../host/metadata/remote-controller.ts';
import { OtherHistory } from '../../host/quorum/history.ts';
import type { ConfiguredVoter } from '../../host/quorum/quorum-service.ts';
import type { ListenerEndpoint } from '../../machine/metadata/broker-image.ts';
import { MetadataImage } from '../../machine/metadata/image.ts';
import { MetadataChanges } from '../../machine/metadata/metadata-change.ts';
import { MetadataReplay } from '../../machine/metadata/replay.ts';
import { readMetadataRecord, writeMetadataRecord } from '../../wire/metadata-record.ts';
import { usesSasl } from '../../wire/security-protocol.ts';
import { isWildcardHost, type ListenerConfigs } from '../../server/listener-config.ts';
import { createNodeServices } from '../node-services.ts';
import { isBroker, isBrokerOnly, parseQuorumVoters } from '../roles.ts';
import type { DataDirectories } from '../storage/data-directories.ts';
import { negotiateClusterId } from './cluster-id.ts';
import type { ClusterNode, StorageOptions } from './cluster-node.ts';
import type { NodeListeners } from './listening.ts';
import type { ControllerListener } from './controller-listener.ts';
import { runControllerTasks } from './controller-tasks.ts';
import {
  createBrokerLifecycle,
  discoverBrokerLocalHost,
  discoverVoterLocalHost,
} from './member.ts';
import { listQuorumVoters, waitForLeader, waitWhileMajorityRuns } from './other-voters.ts';
import { buildControllerConnectionOptions, createPeerServices } from './peers.ts';
import { watchQuorum } from './quorum-watch.ts';
import { runCleanups, type Cleanup } from '../cleanup.ts';

export async function openQuorumNode(
  options: StorageOptions,
  nodeListeners: NodeListeners,
  directories: DataDirectories,
  metadata: MetadataLog,
): Promise<ClusterNode> {
  const { settings, world } = options;
  // The controller listener stays open until a successor is elected, since the election needs this
  // node's vote.
  const cleanups: Cleanup[] = [() => metadata.resign(), () => metadata.stop()];
  const { logEndOffset } = metadata.log;

  try {
    await nodeListeners.refuseClientsUntilReady();
    const connectionOptions = await buildControllerConnectionOptions(options);
    // Restore the key stores and trust stores that dynamic configs had set when this node stopped,
    // because the controllers may accept only those.
    if (connectionOptions.tls !== undefined && logEndOffset > 0) {
      options.security?.restoreTls(loadStoredImage(options, directories, metadata));
    }

    const brokerLocalHost = isBrokerOnly(settings)
      ? await discoverBrokerLocalHost(options)
      : undefined;

    const channel = joinQuorum(metadata, connectionOptions);
    if (!isBrokerOnly(settings)) {
      cleanups.push(await joinAsController(options, nodeListeners, directories, metadata, channel));
    }

    const getOutageReason = watchQuorum(options, metadata);
    const buildJoinContext = async () => ({
      metadata,
      channel,
      directories,
      localHost: brokerLocalHost ?? (await discoverVoterLocalHost(channel)),
    });
    const brokerLifecycle = isBroker(settings)
      ? createBrokerLifecycle(options, nodeListeners, await buildJoinContext())
      : undefined;

    const controller = new RemoteController({
      metadata,
      channel,
      clock: world.clock,
      getBrokerEpoch: () => brokerLifecycle?.brokerEpoch ?? -1,
      timeoutMs: settings.int('request.timeout.ms'),
      getOutageReason,
      shouldWaitForTopics: (confirmedTopics) =>
        options.worstCase?.shouldWaitToSeeCreatedTopics(confirmedTopics) ?? true,
    });
    cleanups.push(async () => {
      await nodeListeners.controllerListener?.stop();
      await controller.stop();
    });

    const node = {
      metadata,
      controller,
      withMetadataFrozen: controller.withMetadataFrozen.bind(controller),
      close: () => runCleanups(cleanups),
    };
    if (brokerLifecycle === undefined) return { ...node, unfenceBroker: () => Promise.resolve() };

    cleanups.push(() => brokerLifecycle.kill());
    await joinAsBroker(brokerLifecycle, metadata);
    const { close, ...peers } = await createPeerServices(options, controller, (request) =>
      controller.alterPartition(request),
    );
    cleanups.push(close);

    const runControlledShutdown = (): Promise<void> => {
      const shutdownPromise = brokerLifecycle.runControlledShutdown(
        settings.int('broker.session.timeout.ms'),
      );
      const voters = listQuorumVoters(metadata);
      return voters.length > 1
        ? waitWhileMajorityRuns(options, voters, shutdownPromise)
        : shutdownPromise;
    };

    return {
      ...node,
      ...peers,
      unfenceBroker: () => brokerLifecycle.serve(),
      runControlledShutdown,
    };
  } catch (error) {
    await runCleanups(cleanups);
    if (error instanceof OtherHistory && metadata.log.logEndOffset === logEndOffset) {
      await restoreShutdownMarkers(directories);
    }
    throw error;
  }
}

/**
 * Registers the broker, and waits for its first successful fetch of the metadata log. The
 * controller checks only the broker's metadata offset. The fetch also detects a log that has
 * diverged from the quorum's, before any partition is opened.
 */
async function joinAsBroker(
  brokerLifecycle: BrokerLifecycle,
  { quorum }: MetadataLog,
): Promise<void> {
  const { conditionWaiters } = quorum;
  await Promise.race([brokerLifecycle.join(), conditionWaiters.waitUntil(() => quorum.isStopped)]);
  await conditionWaiters.waitUntil(
    () => quorum.isStopped || quorum.firstKnownHighWatermark !== undefined,
  );
  if (quorum.failure !== undefined) throw quorum.failure;
}

/**
 * Writes the clean shutdown markers back after a start against the wrong quorum. Without them, the
 * broker would lose its place among the eligible leader replicas of its own cluster.
 */
async function restoreShutdownMarkers({ logDirs, metadata }: DataDirectories): Promise<void> {
  for (const directory of new Set([...logDirs, metadata])) {
    await directory.stop({
      clean: directory.cleanShutdown,
      brokerEpoch: directory.previousBrokerEpoch,
    });
  }
}

export function discoverClusterIdAsVoter(
  options: StorageOptions,
  nodeListeners: NodeListeners,
  voters: readonly ConfiguredVoter[],
): Promise<string> {
  return requireControllerListener(options, nodeListeners).serveWithoutClusterId(() =>
    negotiateClusterId(options, voters),
  );
}

/**
 * Warns if `controller.quorum.voters` names nodes that are no voters in the metadata log, or if
 * this controller is no voter.
 */
export function warnOfConfiguredVoterMismatch(
  { settings, loggers }: StorageOptions,
  metadata: MetadataLog,
): void {
  const log = loggers.getLogger('kafka.server.BrokerServer');
  const voterIds = metadata.voters().map(({ voterId }) => voterId);

  if (parseQuorumVoters(settings).some(({ id }) => !voterIds.includes(id))) {
    log.warn(
      `the metadata log names the voters (${voterIds.join(', ')}), so the other nodes in controller.quorum.voters have no vote and cannot take over; to change the voters, stop the cluster and use blumfeld export-quorum`,
    );
  } else if (!voterIds.includes(metadata.nodeId)) {
    log.warn(
      `controller.quorum.voters does not name node.id=${metadata.nodeId}, so this controller has no vote; correct one of the two`,
    );
  }
}

function requireControllerListener(
  { settings }: StorageOptions,
  { controllerListener }: NodeListeners,
): ControllerListener {
  if (controllerListener !== undefined) return controllerListener;

  const [name = 'CONTROLLER'] = settings.list('controller.listener.names');
  throw new SettingsError(
    `this node is one of several controllers, but has no listener ${name}; add one to listeners, such as ${name}://:9093`,
  );
}

/**
 * Returns the address that this controller registers. The host comes from `advertised.listeners`,
 * else from the listener, else from this node's entry among the voters.
 */
function resolveControllerEndpoint(
  { boundListener }: ControllerListener,
  { advertisedByListener }: ListenerConfigs,
  metadata: MetadataLog,
): ListenerEndpoint {
  const candidates = [
    advertisedByListener.get(boundListener.name),
    boundListener,
    listQuorumVoters(metadata).find(({ id }) => id === metadata.nodeId),
  ];
  const concreteAddress = candidates.find(
    (candidate) => candidate !== undefined && !isWildcardHost(candidate.host),
  );

  return {
    ...boundListener,
    host: concreteAddress?.host ?? 'localhost',
    port: concreteAddress?.port || boundListener.port,
  };
}

/**
 * Starts the controller role of this node, and resolves when the node has the metadata that the
 * quorum has committed. The result is a function that stops renewing the controller's registration.
 */
async function joinAsController(
  options: StorageOptions,
  nodeListeners: NodeListeners,
  directories: DataDirectories,
  metadata: MetadataLog,
  channel: ControllerChannel,
): Promise<Cleanup> {
  const { authorizerFactory, listenerConfigs } = nodeListeners;
  const listener = requireControllerListener(options, nodeListeners);
  const endpoint = resolveControllerEndpoint(listener, listenerConfigs, metadata);
  const services = createNodeServices(options, {
    clusterId: directories.clusterId,
    controller: metadata,
  });

  // The voters have to talk before they know what is committed, so the users and ACLs of the whole
  // local log apply until then.
  const isSecured =
    authorizerFactory !== undefined || usesSasl(listener.boundListener.securityProtocol);
  const image = isSecured ? loadStoredImage(options, directories, metadata) : metadata.image;
  listener.serve(
    { ...services, image, authorizer: authorizerFactory?.createFromImage(image) },
    metadata,
    endpoint,
  );

  await waitForLeader(options, metadata);
  if (metadata.failure !== undefined) throw metadata.failure;

  listener.serve(
    { ...services, authorizer: authorizerFactory?.getLiveAuthorizer(metadata, directories) },
    metadata,
    endpoint,
  );
  runControllerTasks(options, metadata);
  return keepControllerRegistered(metadata, channel.withSeparateConnections(), [endpoint]);
}

/**
 * Builds a metadata image from the local log, including uncommitted records. In a new cluster,
 * builds it from the records with which the directory was formatted.
 */
function loadStoredImage(
  { world: { files } }: StorageOptions,
  directories: DataDirectories,
  { log }: MetadataLog,
): MetadataImage {
  const loggedImage =
    log.logEndOffset === 0
      ? undefined
      : readMetadataCopy(files, log.directory).state.committedImage;
  if (loggedImage !== undefined && loggedImage.features.size > 0) return loggedImage;

  const image = new MetadataImage();
  const replay = new MetadataReplay(image);
  // The 1 is the default of min.insync.replicas.
  for (const draft of loadBootstrapRecords(files, directories.metadata.path, log.directory, 1)) {
    const record = readMetadataRecord(writeMetadataRecord(draft, 0));
    replay.replay(record, new MetadataChanges());
  }
  return image;
}
