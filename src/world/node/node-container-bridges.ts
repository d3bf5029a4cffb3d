/**
 * Opens a port for the containers of this machine. Docker Desktop forwards their connections to
 * loopback. An engine on Linux sends them to the address of a bridge, so the port opens there, too.
 */
import { readFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { endianness } from 'node:os';
import type { ListeningSocket } from '../network.ts';
import { describePortFailure } from '../port-failures.ts';
import { IPV4_LOOPBACK, WILDCARD_ADDRESSES } from './node-addresses.ts';
import { listenTcp } from './node-listening.ts';

/**
 * The names that Docker and Podman give their bridges. Other bridges, such as `br0` or `br-lan`,
 * must not match, because they may lead to the LAN.
 */
const BRIDGE_NAME_PATTERN = /^(?:docker\d+|docker_gwbridge|br-[\da-f]{12}|(?:cni-)?podman\d+)$/;
const BRIDGE_CHECK_INTERVAL_MS = 1000;
/**
 * The number of refused client addresses for which a warning is logged, so that a scan of the
 * network cannot flood the log.
 */
const MAX_REPORTED_CLIENTS = 10;

interface Route {
  readonly device: string;
  readonly network: number;
  readonly mask: number;
  readonly metric: number;
  readonly hasGateway: boolean;
}

/** Returns an empty text on systems other than Linux, which lack these files. */
function readNetworkTable(name: 'route' | 'fib_trie'): string {
  try {
    return readFileSync(`/proc/net/${name}`, 'latin1');
  } catch {
    return '';
  }
}

/** Parses /proc/net/route, whose addresses are in hex, and in the machine's byte order. */
function parseRoutes(routeTable: string): Route[] {
  const parseHex = (text: string): number =>
    Buffer.from(text, 'hex')[endianness() === 'LE' ? 'readUInt32LE' : 'readUInt32BE']();

  const rows = routeTable.matchAll(/^(\S+)\t(\w{8})\t(\w{8})\t(?:\w+\t){3}(\d+)\t(\w{8})\t/gm);
  return [...rows].map(([, device = '', network = '', gateway = '', metric, mask = '']) => ({
    device,
    network: parseHex(network),
    mask: parseHex(mask),
    metric: Number(metric),
    hasGateway: parseHex(gateway) !== 0,
  }));
}

/**
 * Whether packets to this IPv4 address go to a container engine's bridge. A machine on the LAN
 * cannot connect by forging such a source address, because the reply to its TCP handshake would go
 * to the bridge.
 */
export function isOnContainerBridge(address: string, routeTable: string): boolean {
  const bits = address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0);
  const [route] = parseRoutes(routeTable)
    .filter(({ network, mask }) => (bits & mask) >>> 0 === network)
    .sort((a, b) => b.mask - a.mask || a.metric - b.metric);
  return route !== undefined && !route.hasGateway && BRIDGE_NAME_PATTERN.test(route.device);
}

/**
 * The machine's own addresses on the bridges. They are read from /proc, because node:os leaves out
 * a bridge without containers.
 */
export function listBridgeAddresses(
  routeTable = readNetworkTable('route'),
  addressTable = readNetworkTable('fib_trie'),
): string[] {
  const ownAddresses = addressTable.match(/[\d.]+(?=\n(?:\s+\/.*\n)*?\s+\/32 host LOCAL)/g) ?? [];
  return [...new Set(ownAddresses)].filter((address) => isOnContainerBridge(address, routeTable));
}

interface ContainerListenOptions {
  readonly backlog?: number;
  readonly warn: (message: string) => void;
}

/**
 * Listens on `addresses`, on 127.0.0.1, and on the address of each container bridge that exists now
 * or appears later. A wildcard address covers all of these by itself.
 */
export async function listenTcpForContainers(
  addresses: readonly string[],
  port: number,
  createAddressServer: (address: string) => Server,
  { warn, ...options }: ContainerListenOptions,
): Promise<ListeningSocket> {
  if (addresses.some((address) => WILDCARD_ADDRESSES.includes(address))) {
    return listenTcp(addresses, port, createAddressServer, options);
  }

  const reportedClients = new Set<string>();
  const reportRefusal = (client: string): void => {
    if (reportedClients.has(client) || reportedClients.size >= MAX_REPORTED_CLIENTS) return;
    reportedClients.add(client);
    warn(
      `refused a connection from ${client}, which is not on a bridge of Docker or Podman; to serve other machines, use --host`,
    );
  };

  const hostAddresses = [...new Set([...addresses, IPV4_LOOPBACK])];
  const createAnyServer = (address: string): Server =>
    hostAddresses.includes(address)
      ? createAddressServer(address)
      : admitOnlyContainers(createAddressServer(address), reportRefusal);

  const knownAddresses = new Set([...hostAddresses, ...listBridgeAddresses()]);
  const firstSocket = await listenTcp([...knownAddresses], port, createAnyServer, options);
  const sockets = [Promise.resolve<ListeningSocket | undefined>(firstSocket)];

  // Listens on each new bridge address once. The socket stays open if its bridge is removed, and
  // works again when the bridge returns.
  const stopWatching = watchBridges((address) => {
    if (knownAddresses.has(address)) return;

    knownAddresses.add(address);
    const socket = listenTcp([address], firstSocket.port, createAnyServer, options);
    sockets.push(
      socket.catch((error: unknown) => {
        warn(
          `Containers cannot connect to ${address}: port ${firstSocket.port} ${describePortFailure(error)}; start again, or choose another port`,
        );
        return undefined;
      }),
    );
  });

  const close = async (): Promise<void> => {
    stopWatching();
    for (const socket of await Promise.all(sockets)) await socket?.close();
  };
  return { ...firstSocket, close };
}

/**
 * Wraps a server so that it accepts only clients on a container bridge. Listening on the bridge's
 * address is not enough: Linux accepts a packet for that address from any interface, also from the
 * LAN.
 */
function admitOnlyContainers(server: Server, onRefusal: (client: string) => void): Server {
  const guard = createServer({ pauseOnConnect: true, noDelay: true }, (socket) => {
    // A socket that the client has reset has no address.
    const client = socket.remoteAddress;
    if (client !== undefined && isOnContainerBridge(client, readNetworkTable('route'))) {
      server.emit('connection', socket);
      return;
    }

    socket.destroy();
    if (client !== undefined) onRefusal(client);
  });
  guard.maxConnections = server.maxConnections;
  return guard;
}

/** Reports all addresses of bridges whenever the routes change. Returns a function that stops it. */
function watchBridges(onAddress: (address: string) => void): () => void {
  if (process.platform !== 'linux') return () => undefined;

  let lastRouteTable = '';
  const timer = setInterval(() => {
    const routeTable = readNetworkTable('route');
    if (routeTable === lastRouteTable) return;

    lastRouteTable = routeTable;
    for (const address of listBridgeAddresses(routeTable)) onAddress(address);
  }, BRIDGE_CHECK_INTERVAL_MS).unref();
  return () => clearInterval(timer);
}
