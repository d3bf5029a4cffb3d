/** The layers between a connection and the handlers. A layer that the settings do not need is neither loaded nor called. */
import type { Authorizer } from '../api/authorizer.ts';
import type { HandlerTable, BrokerServices } from '../api/context.ts';
import type { Dispatch, DispatchMiddleware } from '../api/dispatching.ts';
import { HANDLERS } from '../api/table.ts';
import type { ListenerSecurity } from '../server/connection.ts';
import { createDispatch, type ForwardToController } from '../server/dispatch.ts';
import type { Interceptor } from '../server/interceptor.ts';
import type { Listeners } from '../server/listeners.ts';
import type { TurnMeter } from '../world/turn-meter.ts';
import type { StorageOptions } from './clusters/cluster-node.ts';
import { forwardTo } from './clusters/forwarding.ts';
import { LongTurns } from './long-turns.ts';
import type { StoreCheck } from './security/tls-changes.ts';
import type { Undo } from './undo.ts';

type Decoding = (services: BrokerServices) => Dispatch;

/** A request passes all `aroundDispatch`, then all `aroundDecoding`, and then all `aroundHandlers`. */
interface RequestLayer {
  /** Sees the request and the response as bytes. */
  readonly aroundDispatch?: DispatchMiddleware;
  /** May also replace the services that the handlers get. */
  readonly aroundDecoding?: (next: Decoding) => Decoding;
  /** Sees the decoded request and response. */
  readonly aroundHandlers?: (next: HandlerTable) => HandlerTable;
}

type RequestLayers = readonly (RequestLayer | undefined)[];

interface Parts {
  readonly services: BrokerServices;
  readonly listeners: Listeners;
  readonly securities: ReadonlyMap<string, ListenerSecurity>;
  readonly interception: Interceptor;
  readonly turnMeter: TurnMeter | undefined;
  /** Whether the cluster has other nodes, or may get some. */
  readonly hasPeers: boolean;
  readonly undo: Undo[];
}

interface Dispatches {
  /** Call it once, when the listeners begin to serve. Long turns are reported from then on. */
  readonly clientDispatch: () => Dispatch;
  /** The broker's own requests are those of the newest release, and need no permissions. */
  readonly ownDispatch: () => Dispatch;
}

const ALLOWS_ALL: Authorizer = {
  allowsAll: true,
  filterAllowed: (_requester, _operation, _type, names) => new Set(names),
  allowsAny: () => true,
};

export async function layeredDispatches(options: StorageOptions, parts: Parts): Promise<Dispatches> {
  const { settings, world, loggers, olderRelease, worstCase } = options;
  const { services, interception, turnMeter, hasPeers } = parts;
  const acls = services.authorizer && (await import('../api/access/table.ts'));
  const olderCluster = olderRelease !== undefined && hasPeers ? await import('./clusters/older-cluster.ts') : undefined;
  const keyStores = await keyStoreLayer(parts);

  // A request passes the layers from top to bottom, and its response from bottom to top.
  const layers: RequestLayers = [
    // Finds the slowest request of a long turn of the event loop.
    turnMeter && { aroundDispatch: (next) => watchTurns(turnMeter, options, parts).around(next) },
    // Runs what tests add: faults, the recording of requests, and the wait for a reset.
    { aroundDispatch: (next) => interception.wrapDispatch(next) },
    { aroundDispatch: (next) => loggers.logRequests(next, world.clock) },
    worstCase && { aroundDecoding: (next) => (given) => worstCase.createClientDispatch(given, next) },
    // Here `createDispatch` forwards the request to the controller, or decodes it and applies the quotas.
    acls && { aroundHandlers: acls.wrapHandlersInGuards },
    // Notes what the client has asked, for explanations.
    { aroundHandlers: (next) => interception.wrapHandlers(next) },
    olderCluster && { aroundHandlers: (next) => olderCluster.advertisingToPeers(next, HANDLERS) },
    olderRelease && { aroundHandlers: (next) => olderRelease.extendHandlers(next) },
    keyStores,
  ];

  const forward = forwardTo(services, settings, keyStores?.check);
  const dispatch = innerDispatch(layers, services, forward);
  return {
    clientDispatch: () => layers.reduceRight((next, layer) => layer?.aroundDispatch?.(next) ?? next, dispatch),
    ownDispatch: () => {
      if (acls === undefined && olderRelease === undefined && worstCase === undefined) return dispatch;
      const own = { ...services, olderRelease: undefined, authorizer: services.authorizer && ALLOWS_ALL };
      const plain = innerDispatch([keyStores], own, forward);
      return worstCase?.createInternalDispatch(services, plain) ?? plain;
    },
  };
}

/** Applies `aroundHandlers` and `aroundDecoding`. */
function innerDispatch(layers: RequestLayers, services: BrokerServices, forward: ForwardToController | undefined): Dispatch {
  const handlers = layers.reduceRight<HandlerTable>((next, layer) => layer?.aroundHandlers?.(next) ?? next, HANDLERS);
  const decoding: Decoding = (given) => createDispatch(handlers, given, forward);
  return layers.reduceRight((next, layer) => layer?.aroundDecoding?.(next) ?? next, decoding)(services);
}

function watchTurns(meter: TurnMeter, { loggers }: StorageOptions, { listeners, undo }: Parts): LongTurns {
  const turns = new LongTurns({
    meter,
    log: loggers.getLogger('kafka.server.BrokerServer'),
    activeApis: (withinMs) => [...listeners.connections].flatMap((connection) => connection.getActiveApi(withinMs) ?? []),
  });
  undo.push(turns.stop);
  return turns;
}

/** Reads a changed key store before the new config is stored. Undefined without TLS listeners. */
async function keyStoreLayer({ services, securities }: Parts): Promise<(RequestLayer & { check: StoreCheck }) | undefined> {
  const { nodeId, settings, configs } = services;
  const listeners = new Map([...securities].flatMap(([name, { tls }]) => (tls === undefined ? [] : [[name, tls] as const])));
  if (listeners.size === 0) return undefined;
  const { checkingStores, storeCheck } = await import('./security/tls-changes.ts');
  const check = storeCheck({ listeners, settings, configs });
  return { aroundHandlers: (next) => checkingStores(next, nodeId, check), check };
}
