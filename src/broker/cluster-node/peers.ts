/**
 * Connects a broker to the other brokers of its cluster: for replication, transactions, share
 * groups and offsets.
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import { EffectiveBrokerConfigs } from '../../config/effective-values.ts';
import { buildConfigLayers } from '../../config/valid-layers.ts';
import { RemoteCoordinator } from '../../host/transactions/remote-coordinator.ts';
import type { Controller, Metadata } from '../../host/metadata/controller.ts';
import { BrokerConnectionPool } from '../../host/broker-connection-pool.ts';
import { RemoteLeader } from '../../host/remote-leader.ts';
import { RemoteMarkerWriter } from '../../host/transactions/remote-markers.ts';
import { isBrokerActive } from '../../machine/metadata/broker-image.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { getMetadataRecordVersions } from '../../machine/metadata/record-versions.ts';
import { ReplicationThrottle } from '../../machine/quota/replication-throttle.ts';
import { Replication, type ReplicationOptions } from '../../partition/replication.ts';
import type { NodeMechanismSetting } from '../../security/node-login.ts';
import { ConnectionFailure } from '../../client/connections/connection-failure.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { SecurityProtocol } from '../../wire/security-protocol.ts';
import type { Clock } from '../../world/clock.ts';
import type { ClusterNode, StorageOptions } from './cluster-node.ts';
import { logElections } from './election-log.ts';
import {
  getInterBrokerListenerName,
  resolveSecurityProtocol,
} from '../../server/listener-config.ts';
import type { PeerSecurity, PeerSecurityState } from '../security/peer-security.ts';
import { formatBlockedWritesWarning, startLoggingReplicaHealth } from './replica-watch.ts';
import { RACK_AWARE_SELECTOR_CLASS } from '../settings/requirements.ts';
import { getControllerAddresses } from '../roles.ts';
import type { Settings } from '../settings/settings.ts';

export interface PeerServices extends Required<Pick<ClusterNode, 'replication' | 'remoteBrokers'>> {
  close(): void;
}

/**
 * Sets up replication and the connections to the other brokers. `isAlone` is true if no other
 * broker has registered so far.
 */
export async function createPeerServices(
  options: StorageOptions,
  controller: Controller & Metadata,
  alterPartition: ReplicationOptions['alterPartition'],
  isAlone = false,
): Promise<PeerServices> {
  const { settings, world, loggers } = options;
  const clock = world.clock.steady;
  const { image, nodeId } = controller;

  const listenerName = getInterBrokerListenerName(settings);
  const security = await loadPeerSecurity(
    listenerName,
    'sasl.mechanism.inter.broker.protocol',
    options,
    { isAlone, image },
  );

  const brokerConnections = new BrokerConnectionPool({
    ...buildConnectionOptions(options),
    ...security,
    image,
    listenerName,
  });
  const fetchConnections = brokerConnections.withSeparateConnections();
  const shareStateConnections = brokerConnections.withSeparateConnections();
  const produceConnections = brokerConnections.withSeparateConnections();

  const log = loggers.getLogger('kafka.server.BrokerServer');
  const markers = new RemoteMarkerWriter(clock, brokerConnections, (message) => log.warn(message));
  const replication = new Replication({
    clock,
    nodeId,
    getBrokerEpoch: () => controller.brokerEpoch,
    maxLagMs: settings.long('replica.lag.time.max.ms'),
    maxWaitMs: settings.int('replica.fetch.wait.max.ms'),
    minBytes: settings.int('replica.fetch.min.bytes'),
    maxBytes: settings.int('replica.fetch.response.max.bytes'),
    partitionMaxBytes: settings.int('replica.fetch.max.bytes'),
    backoffMs: settings.int('replica.fetch.backoff.ms'),
    isEligibleForIsr: (brokerId, epoch) => {
      // A fetch with another broker epoch may predate a restart in which the follower lost its
      // data, so it must not bring the follower into the ISR (KIP-903).
      const broker = image.brokers.get(brokerId);
      return isBrokerActive(broker) && (epoch === -1 || broker?.epoch === epoch);
    },
    rackOf:
      settings.optional('replica.selector.class') === RACK_AWARE_SELECTOR_CLASS
        ? (brokerId) => getUnfencedBrokerRack(image, brokerId)
        : undefined,
    throttles: createReplicationThrottles(settings, image, clock),
    createLeaderEndPoint: (brokerId) => {
      const isUnfenced = image.brokers.get(brokerId)?.fenced === false;
      const peer = isUnfenced ? fetchConnections.getPeer(brokerId) : undefined;
      if (peer === undefined) return undefined;

      return new RemoteLeader({
        peer,
        clock,
        nodeId,
        getRequestVersions: () => getMetadataRecordVersions(image),
        backoffMs: settings.int('replica.fetch.backoff.ms'),
      });
    },
    alterPartition,
    log: (message, level) =>
      loggers.getLogger('org.apache.kafka.storage.internals.log.LogManager')[level](message),
    onIsrShrinkBlocked: (missingReplicasByPartition) =>
      log.warn(formatBlockedWritesWarning(missingReplicasByPartition)),
  });

  controller.onChange((changes) => {
    for (const change of changes) {
      if (change.kind === 'brokerChanged') {
        assertNeverRejects(replication.handleBrokerChange(change.brokerId));
      }
    }
  });
  logElections(controller, log, (brokerId) => brokerId === nodeId && !controller.isActive);
  const stopReplicaWatch = startLoggingReplicaHealth({
    clock,
    metadata: controller,
    configs: settings,
    log,
  });

  return {
    replication,
    remoteBrokers: {
      writeMarker: (brokerId, topic, index, marker) =>
        markers.write(brokerId, topic, index, marker),
      createVerificationCoordinator: (localCoordinator) =>
        new RemoteCoordinator({ nodeId, image, localCoordinator, brokers: brokerConnections }),
      listOffsets: (brokerId, request) =>
        ignoreConnectionFailure(
          brokerConnections.getPeer(brokerId)?.request('listOffsets', request),
        ),
      produce: (brokerId, request) =>
        ignoreConnectionFailure(produceConnections.getPeer(brokerId)?.request('produce', request)),
      // `highestVersion` makes the peer send ApiVersions first, from which the other broker learns
      // that this connection comes from a broker and not from a client.
      request: (brokerId, name, request, version) =>
        ignoreConnectionFailure(
          produceConnections.getPeer(brokerId)?.request(name, request, { highestVersion: version }),
        ),
      getShareStatePeer: (brokerId) => ({
        request: (name, request) =>
          ignoreConnectionFailure(shareStateConnections.getPeer(brokerId)?.request(name, request)),
      }),
    },
    close: () => {
      stopReplicaWatch();
      fetchConnections.stop();
      shareStateConnections.stop();
      produceConnections.stop();
      brokerConnections.stop();
    },
  };
}

/**
 * Replication throttles from the effective configs: the broker's rates, and the throttled replicas
 * of each topic.
 */
function createReplicationThrottles(settings: Settings, image: MetadataImage, clock: Clock) {
  const nodeId = settings.int('node.id');
  const configs = new EffectiveBrokerConfigs(() => buildConfigLayers(image, nodeId, settings));
  const windows = {
    count: settings.int('replication.quota.window.num'),
    sizeMs: settings.int('replication.quota.window.size.seconds') * 1000,
  };

  const createThrottle = (rateConfig: string, replicasConfig: string): ReplicationThrottle =>
    new ReplicationThrottle({
      nodeId,
      windows,
      now: () => clock.monotonic(),
      getLimitBytesPerSecond: () => {
        const rate = configs.long(rateConfig);
        return rate === Number.MAX_SAFE_INTEGER ? undefined : rate;
      },
      getThrottledReplicas: (topic) =>
        image.configsOf(ConfigResourceType.TOPIC, topic).get(replicasConfig) ?? '',
    });

  return {
    leader: createThrottle(
      'leader.replication.throttled.rate',
      'leader.replication.throttled.replicas',
    ),
    follower: createThrottle(
      'follower.replication.throttled.rate',
      'follower.replication.throttled.replicas',
    ),
  };
}

/** Resolves with undefined if the other node does not respond. */
export async function ignoreConnectionFailure<T>(
  response: Promise<T> | undefined,
): Promise<T | undefined> {
  try {
    return await response;
  } catch (error) {
    if (error instanceof ConnectionFailure) return undefined;
    throw error;
  }
}

/** Returns null for a fenced broker, since consumers must not fetch from it. */
function getUnfencedBrokerRack({ brokers }: MetadataImage, brokerId: number): string | null {
  const broker = brokers.get(brokerId);
  return broker === undefined || broker.fenced ? null : broker.rack;
}

const buildConnectionOptions = ({ settings, world: { network, clock } }: StorageOptions) => ({
  network,
  clock: clock.steady,
  clientId: String(settings.int('node.id')),
  requestTimeoutMs: settings.int('request.timeout.ms'),
  connectTimeoutMs: settings.long('socket.connection.setup.timeout.ms'),
  backoffMs: RECONNECT_BACKOFF_MS,
});

/**
 * Returns the TLS and SASL options for connections to the listener `listenerName` of other nodes.
 * They are taken from this node's settings for that listener.
 */
async function loadPeerSecurity(
  listenerName: string,
  mechanism: NodeMechanismSetting,
  options: StorageOptions,
  state: PeerSecurityState = {},
): Promise<PeerSecurity> {
  const protocol = resolveSecurityProtocol(listenerName, options.settings);
  const { security } = options;
  if (protocol === SecurityProtocol.PLAINTEXT) return {};
  if (security === undefined) throw new Error(`the security of ${listenerName} is not loaded`);

  const { createPeerSecurity } = await import('../security/peer-security.ts');
  return createPeerSecurity(listenerName, protocol, mechanism, { ...options, security }, state);
}

export async function buildControllerConnectionOptions(options: StorageOptions) {
  const [name = ''] = options.settings.list('controller.listener.names');
  const security = await loadPeerSecurity(
    name.toUpperCase(),
    'sasl.mechanism.controller.protocol',
    options,
  );

  return {
    ...buildConnectionOptions(options),
    ...security,
    bootstrap: getControllerAddresses(options.settings),
  };
}

const RECONNECT_BACKOFF_MS = 50;
