/** Assembles a broker with a remote controller. Loaded only with `process.roles=broker`. */
import { unmappedAddress } from '../../basics/java-address.ts';
import { BrokerLifecycle } from '../../host/metadata/broker-lifecycle.ts';
import { ControllerChannel } from '../../host/metadata/controller-channel.ts';
import { loadObserved } from '../../host/metadata/metadata-observer.ts';
import { RemoteController } from '../../host/metadata/remote-controller.ts';
import type { ListenerEndpoint } from '../../machine/metadata/broker-image.ts';
import { knowsCordons } from '../../machine/metadata/record-versions.ts';
import type { DescribeClusterResponse } from '../../wire/generated/describe-cluster.ts';
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import type { DataDirectories } from '../storage/data-directories.ts';
import { registeredEndpoints } from '../connections/endpoints.ts';
import { isLoopback, isWildcard, type Listener, type ListenerConfigs } from '../connections/listener-config.ts';
import type { PeerSecurity } from '../security/peer-security.ts';
import { controllerConnectionOptions, peersOf } from './peers.ts';
import type { ClusterNode, StorageOptions } from './cluster-node.ts';

export async function openMember(
  options: StorageOptions,
  configs: ListenerConfigs,
  bound: readonly Listener[],
  directories: DataDirectories,
): Promise<ClusterNode> {
  const localHost = await refuseControllerId(options);
  const { settings, world, loggers } = options;
  const { clock, files, random } = world;
  const nodeId = settings.int('node.id');
  const channel = new ControllerChannel(await controllerConnectionOptions(options));
  const log = loggers.of('kafka.server.BrokerServer');
  const observed = await loadObserved(files, directories.metadata);
  const controller = new RemoteController(
    {
      files,
      clock,
      directory: directories.metadata,
      nodeId,
      channel,
      brokerConfigs: settings,
      brokerEpoch: () => lifecycle.brokerEpoch,
      timeoutMs: settings.int('request.timeout.ms'),
      onFailure: (error) => options.onFatal(error),
    },
    observed,
  );
  const lifecycle = new BrokerLifecycle({
    clock: clock.steady ?? clock,
    random,
    channel: channel.withSeparateConnections(),
    clusterId: directories.clusterId,
    brokerId: nodeId,
    endpoints: reachable(registeredEndpoints(bound, configs.advertised), bound, configs, localHost),
    rack: settings.optional('broker.rack'),
    logDirIds: () => online(directories),
    offlineLogDirIds: () => directories.all.filter(({ failure }) => failure !== undefined).map(({ directoryId }) => directoryId),
    cordonedLogDirIds: () => (knowsCordons(controller.image) ? cordoned(directories) : null),
    previousBrokerEpoch: directories.previousBrokerEpoch,
    metadataOffset: () => controller.appliedOffset - 1,
    heartbeatIntervalMs: settings.int('broker.heartbeat.interval.ms'),
    registrationTimeoutMs: settings.int('initial.broker.registration.timeout.ms'),
    log: (message) => log.warn(message),
  });
  controller.start();
  try {
    await lifecycle.join();
  } catch (error) {
    lifecycle.kill();
    await controller.stop();
    throw error;
  }
  const { close, ...peers } = await peersOf(options, controller, (request) => controller.alterPartition(request));
  return {
    controller,
    ...peers,
    hold: (run) => controller.hold(run),
    serve: () => lifecycle.serve(),
    leave: () => lifecycle.leave(settings.int('broker.session.timeout.ms')),
    close: () => {
      lifecycle.kill();
      close();
    },
  };
}

/** Gets the cluster id from the controller, for a broker that has no data yet. Rejects with an error message for the operator. */
export async function clusterIdFor(options: StorageOptions): Promise<string> {
  const { errorCode, clusterId } = (await describedCluster(options)).answer;
  if (errorCode === ErrorCode.NONE) return clusterId;
  throw new Error(`the controller did not return the cluster id (${ERROR_NAMES.get(errorCode) ?? errorCode}): set CLUSTER_ID`);
}

/** Rejects if a controller has this node.id. Resolves with the address at which the controller reaches this node. */
async function refuseControllerId(options: StorageOptions): Promise<string> {
  const nodeId = options.settings.int('node.id');
  const { answer, localHost } = await describedCluster(options);
  if (answer.brokers.every(({ brokerId }) => brokerId !== nodeId)) return localHost;
  throw new Error(`node.id=${nodeId} is the id of a controller; give this broker another`);
}

interface Described {
  readonly answer: DescribeClusterResponse;
  readonly localHost: string;
}

async function describedCluster(options: StorageOptions): Promise<Described> {
  const { settings, world } = options;
  let refusal: string | undefined;
  const connection = await controllerConnectionOptions(options);
  const channel = new ControllerChannel({ ...connection, ...reportingRefusals(connection, (sentence) => (refusal = sentence)) });
  const timeoutMs = settings.int('initial.broker.registration.timeout.ms');
  const deadline = world.clock.monotonic() + timeoutMs;
  const request = { includeClusterAuthorizedOperations: false, endpointType: ENDPOINT_CONTROLLER };
  let early: Described | undefined;
  try {
    while (world.clock.monotonic() < deadline) {
      const described = await channel.requestFromLeader(async (peer) => {
        const answer = await peer.request('describeCluster', request);
        return { answer, localHost: unmappedAddress(peer.localHost ?? '') };
      });
      // An Apache Kafka controller returns this error until it has read the cluster's metadata.version.
      if (described?.answer.errorCode !== ErrorCode.UNSUPPORTED_VERSION) {
        if (described !== undefined) return described;
        continue;
      }
      early = described;
      await channel.refused(ErrorCode.UNSUPPORTED_VERSION);
    }
  } finally {
    channel.stop();
  }
  if (early !== undefined) return early;
  const why = refusal ?? 'start it, or correct controller.quorum.bootstrap.servers';
  throw new Error(
    `no controller has answered at ${settings.list('controller.quorum.bootstrap.servers').join()} for ${timeoutMs} ms: ${why}`,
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

const ENDPOINT_CONTROLLER = 2;

const cordoned = ({ all }: DataDirectories): readonly string[] =>
  all.filter(({ isCordoned }) => isCordoned).map(({ directoryId }) => directoryId);

const online = ({ all }: DataDirectories): readonly string[] =>
  all.filter(({ failure }) => failure === undefined).map(({ directoryId }) => directoryId);

/** Replaces wildcard addresses by the address that controllers see, unless the whole cluster is on this machine. */
function reachable(
  endpoints: readonly ListenerEndpoint[],
  bound: readonly Listener[],
  { advertised }: ListenerConfigs,
  localHost: string,
): readonly ListenerEndpoint[] {
  if (isLoopback(localHost)) return endpoints;
  return endpoints.map((endpoint, i) => {
    const isUnnamed = (advertised.get(endpoint.name)?.host ?? '') === '' && isWildcard(bound[i]?.host ?? '');
    return isUnnamed ? { ...endpoint, host: localHost } : endpoint;
  });
}
