/**
 * Makes a broker a member of its cluster, unless its node is the only voter: registration,
 * heartbeats and replication.
 */
import { unmapIpv4Address } from '../../basics/java-address.ts';
import { BrokerLifecycle } from '../../host/metadata/broker-lifecycle.ts';
import { ControllerChannel } from '../../host/metadata/controller-channel.ts';
import type { MetadataLog } from '../../host/metadata/metadata-log.ts';
import { formatClusterIdMismatchHint } from '../../host/quorum/history.ts';
import type { ListenerEndpoint } from '../../machine/metadata/broker-image.ts';
import { supportsCordonedLogDirs } from '../../machine/metadata/record-versions.ts';
import type { DescribeClusterResponse } from '../../wire/generated/describe-cluster.ts';
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import type { DataDirectories } from '../storage/data-directories.ts';
import { buildRegistrationEndpoints } from '../../server/endpoints.ts';
import {
  isLoopback,
  isWildcardHost,
  type Listener,
  type ListenerConfigs,
} from '../../server/listener-config.ts';
import type { PeerSecurity } from '../security/peer-security.ts';
import { getControllerAddresses, isBrokerOnly, hasMultipleControllers } from '../roles.ts';
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { DESCRIBE_CONTROLLERS_REQUEST } from './cluster-id.ts';
import {
  listConfiguredControllers,
  computeMaxElectionMs,
  describeLostMajority,
  warnWhileWaiting,
  findUnresponsiveVoters,
  withOtherVoterConnections,
} from './other-voters.ts';
import { buildControllerConnectionOptions } from './peers.ts';
import type { StorageOptions } from './cluster-node.ts';
import type { NodeListeners } from './listening.ts';

interface JoinContext {
  readonly metadata: MetadataLog;
  readonly channel: ControllerChannel;
  readonly directories: DataDirectories;
  /** The address at which the controllers reach this node. */
  readonly localHost: string;
}

/**
 * Resolves when this node's metadata shows its broker as unfenced. Also resolves if the quorum
 * stops, or if the registration with `brokerEpoch` is gone, so that startup does not hang.
 */
function waitUntilUnfenced(metadata: MetadataLog, brokerEpoch: number): Promise<unknown> {
  const { quorum, nodeId } = metadata;
  return quorum.conditionWaiters.waitUntil(() => {
    // The controller unfences only a broker that has applied its registration.
    const broker = metadata.image.brokers.get(nodeId);
    return quorum.isStopped || broker?.epoch !== brokerEpoch || !broker.fenced;
  });
}

export function createBrokerLifecycle(
  { settings, world: { clock, random }, loggers }: StorageOptions,
  { listenerConfigs: configs, clientListeners }: NodeListeners,
  { metadata, channel, directories, localHost }: JoinContext,
): BrokerLifecycle {
  const log = loggers.getLogger('kafka.server.BrokerServer');
  return new BrokerLifecycle({
    // The steady clock ignores the time by which tests advance the broker's clock, so that
    // advancing it causes no timeouts between nodes.
    clock: clock.steady,
    random,
    channel: channel.withSeparateConnections(),
    clusterId: directories.clusterId,
    brokerId: metadata.nodeId,
    endpoints: resolveWildcardHosts(
      buildRegistrationEndpoints(clientListeners, configs.advertisedByListener),
      clientListeners,
      configs,
      localHost,
    ),
    rack: settings.optional('broker.rack'),
    getLogDirIds: () => listOnlineDirectoryIds(directories),
    getOfflineLogDirIds: () =>
      directories.logDirs
        .filter(({ failure }) => failure !== undefined)
        .map(({ directoryId }) => directoryId),
    getCordonedLogDirIds: () =>
      supportsCordonedLogDirs(metadata.image) ? listCordonedDirectoryIds(directories) : null,
    isStalled: () => metadata.quorum.state.isDiskStalled,
    getClusterIdMismatchHint: () =>
      formatClusterIdMismatchHint(metadata.quorum, directories.clusterId),
    previousBrokerEpoch: directories.previousBrokerEpoch,
    metadataOffset: () => metadata.appliedOffset - 1,
    waitUntilUnfencedInMetadata: (brokerEpoch) => waitUntilUnfenced(metadata, brokerEpoch),
    heartbeatIntervalMs: settings.int('broker.heartbeat.interval.ms'),
    registrationTimeoutMs: settings.int('initial.broker.registration.timeout.ms'),
    maxElectionMs: hasMultipleControllers(settings) ? computeMaxElectionMs(settings) : 0,
    log: (message) => log.warn(message),
  });
}

const formatControllerAddresses = (settings: StorageOptions['settings']): string =>
  getControllerAddresses(settings).map(formatHostAndPort).join();

/**
 * Gets the cluster id from the controller, for a broker that has no data yet. Rejects with an error
 * message for the operator.
 */
export async function fetchClusterId(options: StorageOptions): Promise<string> {
  const { settings } = options;
  const formatWaitReason = (): string =>
    `this controller has no data and is no voter, so it waits for the cluster id from ${formatControllerAddresses(settings)}: ` +
    'start the voters, or list this node in controller.quorum.voters, or format a new cluster with --initial-controllers';

  const descriptionPromise = isBrokerOnly(settings)
    ? describeClusterAsBroker(options)
    : warnWhileWaiting(options, describeCluster(options), formatWaitReason);
  const { errorCode, clusterId } = (await descriptionPromise).response;
  if (errorCode === ErrorCode.NONE) return clusterId;

  const errorName = ERROR_NAMES.get(errorCode) ?? errorCode;
  throw new Error(`the controller did not return the cluster id (${errorName}): set CLUSTER_ID`);
}

/**
 * Resolves with this node's own address on its connection to a controller. Rejects if a controller
 * has this broker's node.id.
 */
export async function discoverBrokerLocalHost(options: StorageOptions): Promise<string> {
  const nodeId = options.settings.int('node.id');
  const { response, localHost } = await describeClusterAsBroker(options);
  if (response.brokers.every(({ brokerId }) => brokerId !== nodeId)) return localHost;
  throw new Error(`node.id=${nodeId} is the id of a controller; give this broker another`);
}

/** The address at which the leader of the quorum reaches this node. */
export async function discoverVoterLocalHost(channel: ControllerChannel): Promise<string> {
  for (;;) {
    const localHost = await channel.requestFromLeader((peer) =>
      peer.getApiVersions().then(() => peer.localHost ?? ''),
    );
    if (localHost !== undefined || channel.isStopped) return unmapIpv4Address(localHost ?? '');
  }
}

interface DescribeClusterResult {
  readonly response: DescribeClusterResponse;
  readonly localHost: string;
}

function describeClusterAsBroker(options: StorageOptions): Promise<DescribeClusterResult> {
  const voters = listConfiguredControllers(options.settings);
  return withOtherVoterConnections(options, voters, (otherVoters) =>
    warnWhileWaiting(options, describeCluster(options), async () => {
      const unresponsiveVoters = await findUnresponsiveVoters(otherVoters);
      const reason =
        describeLostMajority(voters, unresponsiveVoters) ??
        'they answer, but have not told it the cluster id yet; see their logs';
      return `this broker waits for its controllers: ${reason}`;
    }),
  );
}

async function describeCluster(options: StorageOptions): Promise<DescribeClusterResult> {
  const { settings, world } = options;
  let authFailureMessage: string | undefined;
  const connectionOptions = await buildControllerConnectionOptions(options);
  const channel = new ControllerChannel({
    ...connectionOptions,
    ...withAuthFailureReporting(connectionOptions, (message) => {
      authFailureMessage = message;
    }),
  });

  const timeoutMs = settings.int('initial.broker.registration.timeout.ms');
  const deadline = world.clock.monotonic() + timeoutMs;
  let notReadyResult: DescribeClusterResult | undefined;
  try {
    while (world.clock.monotonic() < deadline) {
      const result = await channel.requestFromLeader(async (peer) => {
        const response = await peer.request('describeCluster', DESCRIBE_CONTROLLERS_REQUEST);
        return { response, localHost: unmapIpv4Address(peer.localHost ?? '') };
      });

      if (result === undefined) continue;
      if (result.response.errorCode !== ErrorCode.UNSUPPORTED_VERSION) return result;

      // An Apache Kafka controller returns this error until it has read the cluster's
      // metadata.version.
      notReadyResult = result;
      await channel.backOff();
    }
  } finally {
    channel.stop();
  }

  if (notReadyResult !== undefined) return notReadyResult;
  const hint = authFailureMessage ?? 'start it, or correct controller.quorum.bootstrap.servers';
  throw new Error(
    `no controller has answered at ${formatControllerAddresses(settings)} for ${timeoutMs} ms: ${hint}`,
  );
}

/** Also tells `report` why authentication between this node and a controller failed. */
function withAuthFailureReporting(
  { login, tls }: PeerSecurity,
  report: (message: string) => void,
): PeerSecurity {
  return {
    login: login && {
      ...login,
      onRejected: (message) => {
        report(message);
        login.onRejected?.(message);
      },
    },
    tls: tls && {
      get terms() {
        return tls.terms;
      },
      checksHost: tls.checksHost,
      failed: (socketAddresses, reason, isRejection) => {
        report(
          `${socketAddresses.remoteHost}:${socketAddresses.remotePort} cannot be used over TLS: ${reason}`,
        );
        tls.failed(socketAddresses, reason, isRejection);
      },
    },
  };
}

const listCordonedDirectoryIds = ({ logDirs }: DataDirectories): readonly string[] =>
  logDirs.filter(({ isCordoned }) => isCordoned).map(({ directoryId }) => directoryId);

const listOnlineDirectoryIds = ({ logDirs }: DataDirectories): readonly string[] =>
  logDirs.filter(({ failure }) => failure === undefined).map(({ directoryId }) => directoryId);

/**
 * Gives each endpoint that listens on a wildcard address and advertises no host the address
 * `localHost`, at which the controllers see this node. Changes nothing if `localHost` is a loopback
 * address.
 */
function resolveWildcardHosts(
  endpoints: readonly ListenerEndpoint[],
  clientListeners: readonly Listener[],
  { advertisedByListener }: ListenerConfigs,
  localHost: string,
): readonly ListenerEndpoint[] {
  if (isLoopback(localHost)) return endpoints;

  return endpoints.map((endpoint, i) => {
    const lacksHost =
      (advertisedByListener.get(endpoint.name)?.host ?? '') === '' &&
      isWildcardHost(clientListeners[i]?.host ?? '');
    return lacksHost ? { ...endpoint, host: localHost } : endpoint;
  });
}
