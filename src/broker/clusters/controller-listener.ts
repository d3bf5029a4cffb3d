/** The controller listener, where voters elect their leader, and brokers register and fetch the metadata log. */
import { CONTROLLER_GUARDS, wrapHandlersInGuards } from '../../api/access/table.ts';
import { CONTROLLER_HANDLERS, withDelayedAdministration } from '../../api/controller-table.ts';
import type { Endpoint, BrokerServices } from '../../api/context.ts';
import { buildErrorResponse } from '../../api/refusals/table.ts';
import { listAdvertisedApis } from '../../api/table.ts';
import { unmapIpv4Address } from '../../basics/java-address.ts';
import type { MetadataLog } from '../../host/metadata/metadata-log.ts';
import { createQuorumService } from '../../host/quorum/quorum-answers.ts';
import type { ListenerEndpoint } from '../../machine/metadata/broker-image.ts';
import { SUPPORTED_FEATURES } from '../../machine/metadata/features.ts';
import { MetadataImage } from '../../machine/metadata/image.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { CONTROLLER_APIS } from '../../wire/generated/release.ts';
import { buildServedApis } from '../../wire/header.ts';
import { type Dispatch, createDispatch, type MutableConnection } from '../../server/dispatch.ts';
import { answerForwarded } from './forwarding.ts';
import { buildRegistrationEndpoints } from '../../server/endpoints.ts';
import { type Listener, parseListenerConfigs } from '../../server/listener-config.ts';
import { Listeners } from '../../server/listeners.ts';
import type { Logger } from '../../server/logger.ts';
import type { NodeServices } from '../node-services.ts';
import type { ListenerSecurity } from '../../server/connection.ts';
import type { Undo } from '../undo.ts';
import { NOT_FORMATTED } from './cluster-id.ts';
import type { StorageOptions } from './cluster-node.ts';
import { runControllerTasks } from './controller-tasks.ts';

const APIS = buildServedApis(CONTROLLER_APIS);
const RANGES = listAdvertisedApis(CONTROLLER_HANDLERS, APIS);

const WITHOUT_CLUSTER_ID: ReadonlySet<ApiName> = new Set(['apiVersions', 'saslHandshake', 'saslAuthenticate', 'describeCluster']);

/** The port is bound before the metadata is opened, since the quorum's voters record contains the port. */
export class ControllerListener {
  readonly #o: StorageOptions;
  readonly #log: Logger;
  readonly #listeners: Listeners;
  readonly bound: Listener;
  /** Open connections outlive the stages of the startup, each of which has its own dispatch. */
  #dispatch: Dispatch | undefined;
  #stopped: Promise<void> | undefined;

  private constructor(o: StorageOptions, log: Logger, listeners: Listeners, bound: Listener) {
    this.#o = o;
    this.#log = log;
    this.#listeners = listeners;
    this.bound = bound;
  }

  static async open(
    o: StorageOptions,
    listener: Listener,
    security: ListenerSecurity | undefined,
    undo: Undo[],
  ): Promise<ControllerListener> {
    const { network, clock } = o.world;
    const log = o.loggers.getLogger('kafka.network.SocketServer');
    const listeners = new Listeners({ network, clock, settings: o.settings, log, apis: APIS });
    const opened = new ControllerListener(o, log, listeners, await listeners.bind(listener, security));
    undo.push(() => opened.stop());
    return opened;
  }

  /** Call this before the metadata log closes, or other nodes get errors from the closed log. */
  stop(): Promise<void> {
    this.#stopped ??= this.#listeners.stop();
    return this.#stopped;
  }

  /** Tells the other voters that this node has no cluster id, until `asking` has found one. */
  async withoutClusterId(asking: () => Promise<string>): Promise<string> {
    const { world, settings, loggers } = this.#o;
    const services: Partial<BrokerServices> = {
      clock: world.clock,
      random: world.random,
      settings,
      loggers,
      image: new MetadataImage(),
      quotas: { hasAnyQuota: false } as BrokerServices['quotas'],
      supportedFeatures: SUPPORTED_FEATURES,
      finalizedFeatures: () => [],
      advertisedApis: () => RANGES,
    };
    const dispatch = createDispatch(
      {
        ...CONTROLLER_HANDLERS,
        describeCluster: (request, { apiVersion }) =>
          buildErrorResponse('describeCluster', request, ErrorCode.UNSUPPORTED_VERSION, apiVersion, NOT_FORMATTED),
      },
      services as BrokerServices,
    );
    this.#use((head, connection) => (WITHOUT_CLUSTER_ID.has(head.servedApi.name) ? dispatch : hangUp)(head, connection));
    try {
      return await asking();
    } finally {
      this.#use(hangUp);
    }
  }

  /** Lets brokers join the only voter of a quorum. */
  serveAlone(services: NodeServices, metadata: MetadataLog, undo: Undo[]): void {
    const [endpoint] = buildRegistrationEndpoints([this.bound], parseListenerConfigs(this.#o.settings).advertisedByListener) as [
      ListenerEndpoint,
    ];
    this.serve(services, metadata, endpoint);
    this.#log.info(`other brokers may join at ${endpoint.host}:${endpoint.port} (listener ${endpoint.name})`);
    // This fails only if the node stops or its disk fails, which is reported elsewhere.
    metadata.submit('registerController', { controllerId: metadata.nodeId, endpoints: [endpoint] }).catch(() => undefined);
    runControllerTasks(this.#o, metadata);
    undo.push(async () => {
      await metadata.resign();
      await this.stop();
    });
  }

  /** Serves all requests with these services, also on open connections. `endpoint` is the address that this node registers. */
  serve(services: NodeServices, metadata: MetadataLog, endpoint: ListenerEndpoint): void {
    const here = {
      ...services,
      isControllerListener: true,
      quorum: createQuorumService(metadata.quorum),
      getControllerEndpoints: this.#controllers(metadata, endpoint),
      advertisedApis: () => RANGES,
    } satisfies Partial<BrokerServices> as BrokerServices;
    const guarded =
      services.authorizer === undefined ? CONTROLLER_HANDLERS : wrapHandlersInGuards(CONTROLLER_HANDLERS, CONTROLLER_GUARDS);
    // While this node's broker opens its logs, handlers and guards would see outdated topics, configs and ACLs.
    const handlers = withDelayedAdministration(guarded, () => metadata.waitUntilUnfrozen());
    const { olderRelease } = services;
    const older = olderRelease && createDispatch(olderRelease.extendHandlers(handlers), here);
    const dispatch: Dispatch = createDispatch(handlers, {
      ...here,
      handleForwardedRequest: (data, by, connection) =>
        answerForwarded(older ?? dispatch, data, by, olderRelease?.forwardedApis ?? APIS, connection as MutableConnection),
    });
    this.#use(dispatch);
  }

  #use(dispatch: Dispatch): void {
    const isFirst = this.#dispatch === undefined;
    this.#dispatch = dispatch;
    if (isFirst) this.#listeners.serve((head, connection, isLate) => this.#dispatch?.(head, connection, isLate));
  }

  #controllers(
    { image, nodeId, isOnlyVoter }: MetadataLog,
    endpoint: ListenerEndpoint,
  ): BrokerServices['getControllerEndpoints'] {
    const { name, port } = endpoint;
    const named = isOnlyVoter ? parseListenerConfigs(this.#o.settings).advertisedByListener.get(name)?.host : endpoint.host;
    const others = (): Endpoint[] =>
      [...image.controllers].flatMap(([id, { endpoints }]) => {
        const found = id === nodeId ? undefined : endpoints.find((one) => one.name === name);
        return found === undefined ? [] : [{ nodeId: id, host: found.host, port: found.port, rack: null }];
      });
    // If the only voter advertises no host, each broker gets the address to which it connected.
    return ({ localHost }) => [{ nodeId, host: named || unmapIpv4Address(localHost), port, rack: null }, ...others()];
  }
}

/** Other nodes try again after a moment. */
const hangUp: Dispatch = (_head, connection) => {
  connection.destroy();
  return undefined;
};
