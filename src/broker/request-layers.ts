/**
 * The layers between a connection and the handlers. A layer that the settings do not need is
 * neither loaded nor called.
 */
import type { Authorizer } from '../api/authorizer.ts';
import type { HandlerTable, BrokerServices } from '../api/context.ts';
import type { Dispatch, DispatchMiddleware } from '../api/dispatching.ts';
import { HANDLERS } from '../api/table.ts';
import { createDispatch, type ForwardToController } from '../server/dispatch.ts';
import type { Interceptor } from '../server/interceptor.ts';
import type { Listeners } from '../server/listeners.ts';
import type { EventLoopMeter } from '../world/turn-meter.ts';
import type { StorageOptions } from './cluster-node/cluster-node.ts';
import { createForwarder } from './cluster-node/forwarding.ts';
import { EventLoopStallMonitor } from './long-turns.ts';
import type { KeyStoreValidator } from './security/tls-changes.ts';
import type { Cleanup } from './cleanup.ts';

type DispatchFactory = (services: BrokerServices) => Dispatch;

/**
 * One layer, with up to three wrappers. A request passes the `wrapDispatch` of all layers first,
 * then their `wrapDispatchFactory`, and then their `wrapHandlers`.
 */
interface RequestLayer {
  /** Sees the request and the response as bytes. */
  readonly wrapDispatch?: DispatchMiddleware;
  /**
   * Wraps the creation of the dispatch, so that the layer can also replace the services that the
   * handlers get.
   */
  readonly wrapDispatchFactory?: (next: DispatchFactory) => DispatchFactory;
  /** Sees the decoded request and response. */
  readonly wrapHandlers?: (next: HandlerTable) => HandlerTable;
}

type RequestLayers = readonly (RequestLayer | undefined)[];

interface RequestLayerDependencies {
  readonly services: BrokerServices;
  readonly listeners: Listeners;
  readonly interception: Interceptor;
  readonly eventLoopMeter: EventLoopMeter | undefined;
  /** Whether the cluster has other nodes, or may get some. */
  readonly hasPeers: boolean;
  readonly cleanups: Cleanup[];
}

interface DispatchFactories {
  /**
   * Creates the dispatch for the requests of clients. Call it once, when the listeners begin to
   * serve, because it also starts the monitor for long turns of the event loop.
   */
  readonly createClientDispatch: () => Dispatch;
  /**
   * The dispatch for requests from within this process. They are handled as in the newest release,
   * even if an older one is imitated, and need no permissions.
   */
  readonly getInternalDispatch: () => Dispatch;
}

const ALLOW_ALL_AUTHORIZER: Authorizer = {
  allowsAll: true,
  allowed: (_requester, _operation, _type, names) => new Set(names),
  allowsAny: () => true,
};

export async function createRequestDispatchFactories(
  options: StorageOptions,
  dependencies: RequestLayerDependencies,
): Promise<DispatchFactories> {
  const { settings, world, loggers, olderRelease, worstCase } = options;
  const { services, interception, eventLoopMeter, hasPeers } = dependencies;
  const aclModule = services.authorizer && (await import('../api/access/table.ts'));
  const olderClusterModule =
    olderRelease !== undefined && hasPeers
      ? await import('./cluster-node/older-cluster.ts')
      : undefined;
  const keyStoreLayer = await createKeyStoreLayer(options, services);

  // A request passes the layers from top to bottom, and its response from bottom to top.
  const layers: RequestLayers = [
    // Finds the slowest request of a long turn of the event loop.
    eventLoopMeter && {
      wrapDispatch: (next) =>
        startStallMonitor(eventLoopMeter, options, dependencies).wrapDispatch(next),
    },
    // Runs the interceptors that tests add, which inject faults, record requests, or hold them back
    // during a reset of the broker.
    { wrapDispatch: (next) => interception.wrapDispatch(next) },
    { wrapDispatch: (next) => loggers.logRequests(next, world.clock) },
    worstCase && {
      wrapDispatchFactory: (next) => (handlerServices) =>
        worstCase.createClientDispatch(handlerServices, next),
    },
    // Between the layers above and those below, `createDispatch` forwards the request to the
    // controller, or decodes it and applies the quotas. The next layer checks the ACLs.
    aclModule && { wrapHandlers: aclModule.wrapHandlersInGuards },
    // Remembers what the client has asked, so that `blumfeld explain` can diagnose problems.
    { wrapHandlers: (next) => interception.wrapHandlers(next) },
    olderClusterModule && {
      wrapHandlers: (next) => olderClusterModule.withPeerApiVersionsHandler(next, HANDLERS),
    },
    olderRelease && { wrapHandlers: (next) => olderRelease.extendHandlers(next) },
    keyStoreLayer,
  ];

  const forward = createForwarder(services, settings, keyStoreLayer?.validator);
  const dispatch = createInnerDispatch(layers, services, forward);

  return {
    createClientDispatch: () =>
      layers.reduceRight((next, layer) => layer?.wrapDispatch?.(next) ?? next, dispatch),
    getInternalDispatch: () => {
      if (aclModule === undefined && olderRelease === undefined && worstCase === undefined) {
        return dispatch;
      }

      const internalServices = {
        ...services,
        olderRelease: undefined,
        authorizer: services.authorizer && ALLOW_ALL_AUTHORIZER,
      };
      const internalDispatch = createInnerDispatch([keyStoreLayer], internalServices, forward);
      return worstCase?.createInternalDispatch(services, internalDispatch) ?? internalDispatch;
    },
  };
}

/**
 * Builds the dispatch from the layers' `wrapHandlers` and `wrapDispatchFactory`. Their
 * `wrapDispatch` is left to the caller.
 */
function createInnerDispatch(
  layers: RequestLayers,
  services: BrokerServices,
  forward: ForwardToController | undefined,
): Dispatch {
  const handlers = layers.reduceRight<HandlerTable>(
    (next, layer) => layer?.wrapHandlers?.(next) ?? next,
    HANDLERS,
  );

  const createDecodingDispatch: DispatchFactory = (handlerServices) =>
    createDispatch(handlers, handlerServices, forward);
  const createWrappedDispatch = layers.reduceRight(
    (next, layer) => layer?.wrapDispatchFactory?.(next) ?? next,
    createDecodingDispatch,
  );
  return createWrappedDispatch(services);
}

function startStallMonitor(
  meter: EventLoopMeter,
  { loggers }: StorageOptions,
  { listeners, cleanups }: RequestLayerDependencies,
): EventLoopStallMonitor {
  const monitor = new EventLoopStallMonitor({
    meter,
    log: loggers.getLogger('kafka.server.BrokerServer'),
    listActiveApis: (withinMs) =>
      [...listeners.connections].flatMap((connection) => connection.getActiveApi(withinMs) ?? []),
  });
  cleanups.push(monitor.stop);
  return monitor;
}

/**
 * Creates the layer that validates changed key stores before their new configs are stored.
 * Undefined without TLS listeners.
 */
async function createKeyStoreLayer(
  { security }: StorageOptions,
  { nodeId, settings, configs }: BrokerServices,
): Promise<(RequestLayer & { validator: KeyStoreValidator }) | undefined> {
  const listeners = security?.tlsByListener;
  if (listeners === undefined || listeners.size === 0) return undefined;

  const { withKeyStoreValidation, createKeyStoreValidator } = await import(
    './security/tls-changes.ts'
  );
  const validator = createKeyStoreValidator({ listeners, settings, configs });
  return { wrapHandlers: (next) => withKeyStoreValidation(next, nodeId, validator), validator };
}
