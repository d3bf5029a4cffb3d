/**
 * Assembles a node that is not the only voter of its quorum: one of several controllers, a broker, or both.
 *
 * Among several voters, the controller listener serves before the node's broker starts, with its own services
 * (`broker/node-services.ts`), because the broker needs an elected leader. Voters without data agree on a cluster id first
 * (`cluster-id.ts`). Only the active controller runs the periodic tasks (`controller-tasks.ts`). The broker of a combined node
 * registers like any other, even while its own node is the leader. Both roles share one log and one image.
 */
import { SettingsError } from '../../config/settings-error.ts';
import type { BrokerLifecycle } from '../../host/metadata/broker-lifecycle.ts';
import type { ControllerChannel } from '../../host/metadata/controller-channel.ts';
import { loadBootstrapRecords } from '../../host/metadata/metadata-bootstrap.ts';
import type { MetadataLog } from '../../host/metadata/metadata-log.ts';
import { readMetadataCopy } from '../../host/metadata/quorum-export.ts';
import { joinQuorum, registerWithLeader } from '../../host/metadata/quorum-member.ts';
import { RemoteController } from '../../host/metadata/remote-controller.ts';
import { OtherHistory } from '../../host/quorum/history.ts';
import type { ListedVoter } from '../../host/quorum/quorum-service.ts';
import type { ListenerEndpoint } from '../../machine/metadata/broker-image.ts';
import { MetadataImage } from '../../machine/metadata/image.ts';
import { MetadataChanges } from '../../machine/metadata/metadata-change.ts';
import { MetadataReplay } from '../../machine/metadata/replay.ts';
import { readMetadataRecord, writeMetadataRecord } from '../../wire/metadata-record.ts';
import { usesSasl } from '../../wire/security-protocol.ts';
import { isWildcard, type ListenerConfigs } from '../../server/listener-config.ts';
import { nodeServices } from '../node-services.ts';
import { isBroker, isMember, listedVoters } from '../roles.ts';
import type { DataDirectories } from '../storage/data-directories.ts';
import { agreedClusterId } from './cluster-id.ts';
import type { ClusterNode, StorageOptions } from './cluster-node.ts';
import type { Listening } from './listening.ts';
import type { ControllerListener } from './controller-listener.ts';
import { runControllerTasks } from './controller-tasks.ts';
import { lifecycleOf, localHostOfMember, localHostOfVoter } from './member.ts';
import { votersOf, waitForLeader, whileMajorityRuns } from './other-voters.ts';
import { controllerConnectionOptions, peersOf } from './peers.ts';
import { watchQuorum } from './quorum-watch.ts';
import { undoAll, type Undo } from '../undo.ts';

export async function openQuorumNode(
  options: StorageOptions,
  listening: Listening,
  directories: DataDirectories,
  metadata: MetadataLog,
): Promise<ClusterNode> {
  const { settings, world } = options;
  // The controller listener stays open until a successor is elected, since the election needs this node's vote.
  const undo: Undo[] = [() => metadata.resign(), () => metadata.stop()];
  const { logEndOffset } = metadata.log;
  try {
    await listening.refuseClients();
    const memberHost = isMember(settings) ? await localHostOfMember(options) : undefined;
    const channel = joinQuorum(metadata, await controllerConnectionOptions(options));
    if (!isMember(settings)) undo.push(await joinAsController(options, listening, directories, metadata, channel));
    const outage = watchQuorum(options, metadata);
    const joining = async () => ({ metadata, channel, directories, localHost: memberHost ?? (await localHostOfVoter(channel)) });
    const broker = isBroker(settings) ? lifecycleOf(options, listening, await joining()) : undefined;
    const controller = new RemoteController({
      metadata,
      channel,
      clock: world.clock,
      brokerEpoch: () => broker?.brokerEpoch ?? -1,
      timeoutMs: settings.int('request.timeout.ms'),
      outageReason: outage,
      awaitsTopics: (confirmed) => options.worstCase?.shouldAwaitTopics(confirmed) ?? true,
    });
    undo.push(async () => {
      await listening.controller?.stop();
      await controller.stop();
    });
    const node = { metadata, controller, hold: controller.withMetadataFrozen.bind(controller), close: () => undoAll(undo) };
    if (broker === undefined) return { ...node, serve: () => Promise.resolve() };
    undo.push(() => broker.kill());
    await joinAsBroker(broker, metadata);
    const { close, ...peers } = await peersOf(options, controller, (request) => controller.alterPartition(request));
    undo.push(close);
    const leave = (): Promise<void> => {
      const leaving = broker.runControlledShutdown(settings.int('broker.session.timeout.ms'));
      const voters = votersOf(metadata);
      return voters.length > 1 ? whileMajorityRuns(options, voters, leaving) : leaving;
    };
    return { ...node, ...peers, serve: () => broker.serve(), leave };
  } catch (error) {
    await undoAll(undo);
    if (error instanceof OtherHistory && metadata.log.logEndOffset === logEndOffset) await leaveAsFound(directories);
    throw error;
  }
}

/** The controller judges a broker by its offset alone. Partitions are opened only after a fetch has compared the histories. */
async function joinAsBroker(broker: BrokerLifecycle, { quorum }: MetadataLog): Promise<void> {
  const { conditions } = quorum;
  await Promise.race([broker.join(), conditions.waitUntil(() => quorum.isStopped)]);
  await conditions.waitUntil(() => quorum.isStopped || quorum.firstKnownHighWatermark !== undefined);
  if (quorum.failure !== undefined) throw quorum.failure;
}

/** Without its mark of a clean shutdown, the broker would no longer be an eligible leader in its own cluster. */
async function leaveAsFound({ all, metadata }: DataDirectories): Promise<void> {
  for (const directory of new Set([...all, metadata]))
    await directory.stop({ clean: directory.cleanShutdown, brokerEpoch: directory.previousBrokerEpoch });
}

export function clusterIdOfVoter(options: StorageOptions, listening: Listening, voters: readonly ListedVoter[]): Promise<string> {
  return listenerOf(options, listening).withoutClusterId(() => agreedClusterId(options, voters));
}

/** Warns if `controller.quorum.voters` promises a controller more votes than its quorum has. */
export function checkListedVoters({ settings, loggers }: StorageOptions, metadata: MetadataLog): void {
  const log = loggers.getLogger('kafka.server.BrokerServer');
  const ids = metadata.voters().map(({ voterId }) => voterId);
  if (listedVoters(settings).some(({ id }) => !ids.includes(id))) {
    log.warn(
      `the metadata log names the voters (${ids.join(', ')}), so the other nodes in controller.quorum.voters have no vote and cannot take over; to change the voters, stop the cluster and use blumfeld export-quorum`,
    );
  } else if (!ids.includes(metadata.nodeId)) {
    log.warn(
      `controller.quorum.voters does not name node.id=${metadata.nodeId}, so this controller has no vote; correct one of the two`,
    );
  }
}

function listenerOf({ settings }: StorageOptions, { controller }: Listening): ControllerListener {
  if (controller !== undefined) return controller;
  const [name = 'CONTROLLER'] = settings.list('controller.listener.names');
  throw new SettingsError(
    `this node is one of several controllers, but has no listener ${name}; add one to listeners, such as ${name}://:9093`,
  );
}

/** If neither the listener nor `advertised.listeners` has a host, the voters contain the address of this node. */
function endpointOf(
  { bound }: ControllerListener,
  { advertisedByListener }: ListenerConfigs,
  metadata: MetadataLog,
): ListenerEndpoint {
  const candidates = [advertisedByListener.get(bound.name), bound, votersOf(metadata).find(({ id }) => id === metadata.nodeId)];
  const known = candidates.find((one) => one !== undefined && !isWildcard(one.host));
  return { ...bound, host: known?.host ?? 'localhost', port: known?.port || bound.port };
}

/** Resolves when this node has the metadata that the quorum has committed, with the function that ends its registration. */
async function joinAsController(
  options: StorageOptions,
  listening: Listening,
  directories: DataDirectories,
  metadata: MetadataLog,
  channel: ControllerChannel,
): Promise<Undo> {
  const { authorizers, addresses } = listening;
  const listener = listenerOf(options, listening);
  const endpoint = endpointOf(listener, addresses, metadata);
  const services = nodeServices(options, { clusterId: directories.clusterId, controller: metadata });
  // The voters have to talk before they know what is committed, so the users and ACLs of the whole local log apply until then.
  const isSecured = authorizers !== undefined || usesSasl(listener.bound.securityProtocol);
  const image = isSecured ? storedImage(options, directories, metadata) : metadata.image;
  listener.serve({ ...services, image, authorizer: authorizers?.of(image) }, metadata, endpoint);
  await waitForLeader(options, metadata);
  if (metadata.failure !== undefined) throw metadata.failure;
  listener.serve({ ...services, authorizer: authorizers?.following(metadata, directories) }, metadata, endpoint);
  runControllerTasks(options, metadata);
  return registerWithLeader(metadata, channel.withSeparateConnections(), [endpoint]);
}

/** The metadata in the local log, committed or not; in a new cluster, the records with which the directory was formatted. */
function storedImage({ world: { files } }: StorageOptions, directories: DataDirectories, { log }: MetadataLog): MetadataImage {
  const stored = log.logEndOffset === 0 ? undefined : readMetadataCopy(files, log.directory).state.committedImage;
  if (stored !== undefined && stored.features.size > 0) return stored;
  const image = new MetadataImage();
  const replay = new MetadataReplay(image);
  for (const draft of loadBootstrapRecords(files, directories.metadata.path, log.directory, 1))
    replay.replay(readMetadataRecord(writeMetadataRecord(draft, 0)), new MetadataChanges());
  return image;
}
