/**
 * The controller listener, where voters elect their leader, and brokers register and fetch the
 * metadata log.
 */
import { CONTROLLER_GUARDS, wrapHandlersInGuards } from '../../api/access/table.ts';
import { CONTROLLER_HANDLERS, withDelayedAdminRequests } from '../../api/controller-table.ts';
import type { Endpoint, BrokerServices } from '../../api/context.ts';
import { buildErrorResponse } from '../../api/refusals/table.ts';
import { listAdvertisedApis } from '../../api/table.ts';
import { unmapIpv4Address } from '../../basics/java-address.ts';
import type { MetadataLog } from '../../host/metadata/metadata-log.ts';
import { createQuorumService } from '../../host/quorum/quorum-handlers.ts';
import type { ListenerEndpoint } from '../../machine/metadata/broker-image.ts';
import { SUPPORTED_FEATURES } from '../../machine/metadata/features.ts';
import { MetadataImage } from '../../machine/metadata/image.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { CONTROLLER_APIS } from '../../wire/generated/release.ts';
import { buildServedApis } from '../../wire/header.ts';
import { type Dispatch, createDispatch, type MutableConnection } from '../../server/dispatch.ts';
import { handleForwardedRequest } from './forwarding.ts';
import { buildRegistrationEndpoints } from '../../server/endpoints.ts';
import { type Listener, parseListenerConfigs } from '../../server/listener-config.ts';
import { Listeners } from '../../server/listeners.ts';
import type { Logger } from '../../server/logger.ts';
import type { NodeServices } from '../node-services.ts';
import type { ListenerSecurity } from '../../server/connection.ts';
import type { Cleanup } from '../cleanup.ts';
import { NOT_FORMATTED_MESSAGE } from './cluster-id.ts';
import type { StorageOptions } from './cluster-node.ts';
import { runControllerTasks } from './controller-tasks.ts';

const SERVED_APIS = buildServedApis(CONTROLLER_APIS);
const API_VERSION_RANGES = listAdvertisedApis(CONTROLLER_HANDLERS, SERVED_APIS);

const APIS_SERVED_WITHOUT_CLUSTER_ID: ReadonlySet<ApiName> = new Set([
  'apiVersions',
  'saslHandshake',
  'saslAuthenticate',
  'describeCluster',
]);

/**
 * Binds the controller port and serves its requests. The port is bound before the metadata is
 * opened, since the quorum's voters record contains the port.
 */
export class ControllerListener {
  readonly #options: StorageOptions;
  readonly #log: Logger;
  readonly #listeners: Listeners;
  readonly boundListener: Listener;
  /**
   * The function that currently handles requests. Each stage of the startup replaces it. Open
   * connections outlive the stages, so every request reads this field.
   */
  #dispatch: Dispatch | undefined;
  #stopPromise: Promise<void> | undefined;

  private constructor(
    options: StorageOptions,
    log: Logger,
    listeners: Listeners,
    boundListener: Listener,
  ) {
    this.#options = options;
    this.#log = log;
    this.#listeners = listeners;
    this.boundListener = boundListener;
  }

  static async open(
    options: StorageOptions,
    listener: Listener,
    security: ListenerSecurity | undefined,
    cleanups: Cleanup[],
  ): Promise<ControllerListener> {
    const { network, clock } = options.world;
    const log = options.loggers.getLogger('kafka.network.SocketServer');
    const listeners = new Listeners({
      network,
      clock,
      settings: options.settings,
      log,
      apis: SERVED_APIS,
    });

    const boundListener = await listeners.bind(listener, security);
    const controllerListener = new ControllerListener(options, log, listeners, boundListener);
    cleanups.push(() => controllerListener.stop());
    return controllerListener;
  }

  /** Call this before the metadata log closes, or other nodes get errors from the closed log. */
  stop(): Promise<void> {
    this.#stopPromise ??= this.#listeners.stop();
    return this.#stopPromise;
  }

  /**
   * Tells the other voters that this node has no cluster id, until `discoverClusterId` has found
   * one.
   */
  async serveWithoutClusterId(discoverClusterId: () => Promise<string>): Promise<string> {
    const { world, settings, loggers } = this.#options;
    const services: Partial<BrokerServices> = {
      clock: world.clock,
      random: world.random,
      settings,
      loggers,
      image: new MetadataImage(),
      quotas: { hasAnyQuota: false } as BrokerServices['quotas'],
      supportedFeatures: SUPPORTED_FEATURES,
      finalizedFeatures: () => [],
      advertisedApis: () => API_VERSION_RANGES,
    };

    const dispatch = createDispatch(
      {
        ...CONTROLLER_HANDLERS,
        describeCluster: (request, { apiVersion }) =>
          buildErrorResponse(
            'describeCluster',
            request,
            ErrorCode.UNSUPPORTED_VERSION,
            apiVersion,
            NOT_FORMATTED_MESSAGE,
          ),
      },
      services as BrokerServices,
    );
    this.#setDispatch((header, connection) =>
      APIS_SERVED_WITHOUT_CLUSTER_ID.has(header.servedApi.name)
        ? dispatch(header, connection)
        : closeConnection(header, connection),
    );

    try {
      return await discoverClusterId();
    } finally {
      this.#setDispatch(closeConnection);
    }
  }

  /** Lets brokers join the only voter of a quorum. */
  serveAsSoleVoter(services: NodeServices, metadata: MetadataLog, cleanups: Cleanup[]): void {
    const [endpoint] = buildRegistrationEndpoints(
      [this.boundListener],
      parseListenerConfigs(this.#options.settings).advertisedByListener,
    ) as [ListenerEndpoint];
    this.serve(services, metadata, endpoint);
    this.#log.info(
      `other brokers may join at ${endpoint.host}:${endpoint.port} (listener ${endpoint.name})`,
    );

    // A failed registration is ignored: it fails only if the node stops or its disk fails, which is
    // reported elsewhere.
    metadata
      .submit('registerController', { controllerId: metadata.nodeId, endpoints: [endpoint] })
      .catch(() => undefined);

    runControllerTasks(this.#options, metadata);
    cleanups.push(async () => {
      this.#options.onStopStep?.('resigns as the controller');
      await metadata.resign();
      await this.stop();
    });
  }

  /**
   * Serves all requests with `services` from now on, also on open connections. `endpoint` is the
   * address that this node registers as a controller.
   */
  serve(services: NodeServices, metadata: MetadataLog, endpoint: ListenerEndpoint): void {
    const listenerServices = {
      ...services,
      isControllerListener: true,
      quorum: createQuorumService(metadata.quorum),
      controllers: this.#createControllerLister(metadata, endpoint),
      advertisedApis: () => API_VERSION_RANGES,
    } satisfies Partial<BrokerServices> as BrokerServices;

    const authorizedHandlers =
      services.authorizer === undefined
        ? CONTROLLER_HANDLERS
        : wrapHandlersInGuards(CONTROLLER_HANDLERS, CONTROLLER_GUARDS);
    // Admin requests wait while this node's broker opens its logs, because handlers and guards
    // would see outdated topics, configs and ACLs.
    const handlers = withDelayedAdminRequests(authorizedHandlers, () =>
      metadata.waitUntilImageUpdatesResume(),
    );

    const { olderRelease } = services;
    const olderReleaseDispatch =
      olderRelease && createDispatch(olderRelease.extendHandlers(handlers), listenerServices);
    const dispatch: Dispatch = createDispatch(handlers, {
      ...listenerServices,
      answerForwarded: (data, caller, connection) =>
        handleForwardedRequest(
          olderReleaseDispatch ?? dispatch,
          data,
          caller,
          olderRelease?.forwardedApis ?? SERVED_APIS,
          connection as MutableConnection,
        ),
    });
    this.#setDispatch(dispatch);
  }

  #setDispatch(dispatch: Dispatch): void {
    const isFirst = this.#dispatch === undefined;
    this.#dispatch = dispatch;
    if (isFirst) {
      this.#listeners.serve((header, connection, isDuringShutdown) =>
        this.#dispatch?.(header, connection, isDuringShutdown),
      );
    }
  }

  #createControllerLister(
    { image, nodeId, isOnlyVoter }: MetadataLog,
    endpoint: ListenerEndpoint,
  ): BrokerServices['controllers'] {
    const { name, port } = endpoint;
    const advertisedHost = isOnlyVoter
      ? parseListenerConfigs(this.#options.settings).advertisedByListener.get(name)?.host
      : endpoint.host;

    const listOtherControllers = (): Endpoint[] =>
      [...image.controllers].flatMap(([id, { endpoints }]) => {
        if (id === nodeId) return [];

        const matchingEndpoint = endpoints.find((candidate) => candidate.name === name);
        if (matchingEndpoint === undefined) return [];
        return [
          { nodeId: id, host: matchingEndpoint.host, port: matchingEndpoint.port, rack: null },
        ];
      });

    // If the only voter advertises no host, each broker gets the address to which it connected.
    return ({ localHost }) => [
      { nodeId, host: advertisedHost || unmapIpv4Address(localHost), port, rack: null },
      ...listOtherControllers(),
    ];
  }
}

/** Closes the connection instead of answering. The other node retries after a moment. */
const closeConnection: Dispatch = (_header, connection) => {
  connection.destroy();
  return undefined;
};
