/** Makes a broker a member of its cluster, unless its node is the only voter: registration, heartbeats and replication. */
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
import { isLoopback, isWildcard, type Listener, type ListenerConfigs } from '../../server/listener-config.ts';
import type { PeerSecurity } from '../security/peer-security.ts';
import { controllerAddresses, isMember, namesSeveralControllers } from '../roles.ts';
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { DESCRIBE_CONTROLLERS } from './cluster-id.ts';
import { configuredVoters, electionMsOf, lostMajority, remindWhile, silentAmong, withOtherVoters } from './other-voters.ts';
import { controllerConnectionOptions } from './peers.ts';
import type { StorageOptions } from './cluster-node.ts';
import type { Listening } from './listening.ts';

interface Joining {
  readonly metadata: MetadataLog;
  readonly channel: ControllerChannel;
  readonly directories: DataDirectories;
  /** The address at which the controllers reach this node. */
  readonly localHost: string;
}

export function lifecycleOf(
  { settings, world: { clock, random }, loggers }: StorageOptions,
  { addresses: configs, bound }: Listening,
  { metadata, channel, directories, localHost }: Joining,
): BrokerLifecycle {
  const log = loggers.getLogger('kafka.server.BrokerServer');
  return new BrokerLifecycle({
    clock: clock.steady,
    random,
    channel: channel.withSeparateConnections(),
    clusterId: directories.clusterId,
    brokerId: metadata.nodeId,
    endpoints: reachable(buildRegistrationEndpoints(bound, configs.advertisedByListener), bound, configs, localHost),
    rack: settings.optional('broker.rack'),
    logDirIds: () => online(directories),
    offlineLogDirIds: () => directories.all.filter(({ failure }) => failure !== undefined).map(({ directoryId }) => directoryId),
    cordonedLogDirIds: () => (supportsCordonedLogDirs(metadata.image) ? cordoned(directories) : null),
    isStalled: () => metadata.quorum.state.isStalled,
    getRestoreHint: () => formatClusterIdMismatchHint(metadata.quorum, directories.clusterId),
    previousBrokerEpoch: directories.previousBrokerEpoch,
    metadataOffset: () => metadata.appliedOffset - 1,
    heartbeatIntervalMs: settings.int('broker.heartbeat.interval.ms'),
    registrationTimeoutMs: settings.int('initial.broker.registration.timeout.ms'),
    maxElectionMs: namesSeveralControllers(settings) ? electionMsOf(settings) : 0,
    log: (message) => log.warn(message),
  });
}

/** Gets the cluster id from the controller, for a broker that has no data yet. Rejects with an error message for the operator. */
export async function clusterIdFor(options: StorageOptions): Promise<string> {
  const { settings } = options;
  const reminder = (): string =>
    `this controller has no data and is no voter, so it waits for the cluster id from ${controllerAddresses(settings).map(formatHostAndPort).join()}: ` +
    'start the voters, or list this node in controller.quorum.voters, or format a new cluster with --initial-controllers';
  const describing = isMember(settings) ? describedToMember(options) : remindWhile(options, describedCluster(options), reminder);
  const { errorCode, clusterId } = (await describing).answer;
  if (errorCode === ErrorCode.NONE) return clusterId;
  throw new Error(`the controller did not return the cluster id (${ERROR_NAMES.get(errorCode) ?? errorCode}): set CLUSTER_ID`);
}

/** Rejects if a controller has this node.id. Resolves with the address at which the controller reaches this node. */
export async function localHostOfMember(options: StorageOptions): Promise<string> {
  const nodeId = options.settings.int('node.id');
  const { answer, localHost } = await describedToMember(options);
  if (answer.brokers.every(({ brokerId }) => brokerId !== nodeId)) return localHost;
  throw new Error(`node.id=${nodeId} is the id of a controller; give this broker another`);
}

/** The address at which the leader of the quorum reaches this node. */
export async function localHostOfVoter(channel: ControllerChannel): Promise<string> {
  for (;;) {
    const localHost = await channel.requestFromLeader((peer) => peer.versions().then(() => peer.localHost ?? ''));
    if (localHost !== undefined || channel.isStopped) return unmapIpv4Address(localHost ?? '');
  }
}

interface Described {
  readonly answer: DescribeClusterResponse;
  readonly localHost: string;
}

function describedToMember(options: StorageOptions): Promise<Described> {
  const voters = configuredVoters(options.settings);
  return withOtherVoters(options, voters, (others) =>
    remindWhile(options, describedCluster(options), async () => {
      const lost = lostMajority(voters, await silentAmong(others));
      return `this broker waits for its controllers: ${lost ?? 'they answer, but have not told it the cluster id yet; see their logs'}`;
    }),
  );
}

async function describedCluster(options: StorageOptions): Promise<Described> {
  const { settings, world } = options;
  let refusal: string | undefined;
  const connection = await controllerConnectionOptions(options);
  const channel = new ControllerChannel({ ...connection, ...reportingRefusals(connection, (sentence) => (refusal = sentence)) });
  const timeoutMs = settings.int('initial.broker.registration.timeout.ms');
  const deadline = world.clock.monotonic() + timeoutMs;
  let early: Described | undefined;
  try {
    while (world.clock.monotonic() < deadline) {
      const described = await channel.requestFromLeader(async (peer) => {
        const answer = await peer.request('describeCluster', DESCRIBE_CONTROLLERS);
        return { answer, localHost: unmapIpv4Address(peer.localHost ?? '') };
      });
      // An Apache Kafka controller returns this error until it has read the cluster's metadata.version.
      if (described?.answer.errorCode !== ErrorCode.UNSUPPORTED_VERSION) {
        if (described !== undefined) return described;
        continue;
      }
      early = described;
      await channel.backOff();
    }
  } finally {
    channel.stop();
  }
  if (early !== undefined) return early;
  const why = refusal ?? 'start it, or correct controller.quorum.bootstrap.servers';
  throw new Error(
    `no controller has answered at ${controllerAddresses(settings).map(formatHostAndPort).join()} for ${timeoutMs} ms: ${why}`,
  );
}

/** Also tells `report` why authentication between this node and a controller failed. */
function reportingRefusals({ login, tls }: PeerSecurity, report: (sentence: string) => void): PeerSecurity {
  return {
    login: login && {
      ...login,
      refused: (sentence) => {
        report(sentence);
        login.refused?.(sentence);
      },
    },
    tls: tls && {
      get terms() {
        return tls.terms;
      },
      checksHost: tls.checksHost,
      failed: (ends, reason, isRejection) => {
        report(`${ends.remoteHost}:${ends.remotePort} cannot be used over TLS: ${reason}`);
        tls.failed(ends, reason, isRejection);
      },
    },
  };
}

const cordoned = ({ all }: DataDirectories): readonly string[] =>
  all.filter(({ isCordoned }) => isCordoned).map(({ directoryId }) => directoryId);

const online = ({ all }: DataDirectories): readonly string[] =>
  all.filter(({ failure }) => failure === undefined).map(({ directoryId }) => directoryId);

/** Replaces wildcard addresses by the address that controllers see, unless the whole cluster is on this machine. */
function reachable(
  endpoints: readonly ListenerEndpoint[],
  bound: readonly Listener[],
  { advertisedByListener }: ListenerConfigs,
  localHost: string,
): readonly ListenerEndpoint[] {
  if (isLoopback(localHost)) return endpoints;
  return endpoints.map((endpoint, i) => {
    const isUnnamed = (advertisedByListener.get(endpoint.name)?.host ?? '') === '' && isWildcard(bound[i]?.host ?? '');
    return isUnnamed ? { ...endpoint, host: localHost } : endpoint;
  });
}
