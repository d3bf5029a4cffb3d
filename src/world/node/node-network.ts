/**
 * TCP through node:net. IPv4 addresses never appear in their IPv6-mapped form, since clients
 * receive these addresses.
 */
import { createServer, isIP, type LookupFunction, type Server, Socket } from 'node:net';
import type { OptionalAddress } from '../joint-listening.ts';
import type {
  Connection,
  ListeningSocket,
  Network,
  PortNotices,
  TlsCaller,
  TlsListener,
} from '../network.ts';
import {
  resolveBindAddresses,
  resolveConnectAddresses,
  resolveFirstAddress,
  WILDCARD_ADDRESSES,
  IPV4_LOOPBACK,
  IPV6_LOOPBACK,
  LOOPBACK_ADDRESSES,
  type PublishedAddress,
} from './node-addresses.ts';
import {
  type ConnectionAddresses,
  getConnectionAddresses,
  NodeConnection,
} from './node-connection.ts';
import {
  admitSocketWithinDescriptorLimit,
  getMaxSockets,
  trackSocketDescriptor,
} from './node-descriptors.ts';
import { listenTcp } from './node-listening.ts';
import { preferReno } from './node-system-calls.ts';

/** A closed server has no handle. */
interface ServerInternals {
  readonly _handle?: { readonly fd?: number } | null;
}

const createPlaintextConnection = (
  socket: Socket,
  connectionAddresses: ConnectionAddresses,
): Connection => new NodeConnection(socket, connectionAddresses);

/**
 * Treats a connection over ::1 as one over 127.0.0.1. A client of `localhost` may pick either
 * address, and that must change neither the advertised address, nor the ACLs and limits that apply
 * to the client.
 */
const mapToIpv4Loopback = (addresses: ConnectionAddresses): ConnectionAddresses => ({
  ...addresses,
  localHost: IPV4_LOOPBACK,
  remoteHost: addresses.remoteHost === IPV6_LOOPBACK ? IPV4_LOOPBACK : addresses.remoteHost,
});

/**
 * A `lookup` function for node:net that returns addresses which are already resolved. node:net
 * still tries both families, unless `autoSelectFamily` is off.
 */
function createStaticLookup(addresses: readonly string[]): LookupFunction {
  const lookupResults = addresses.map((address) => ({ address, family: isIP(address) }));
  return (_host, options, callback) =>
    process.nextTick(() =>
      options.all === true
        ? callback(null, lookupResults)
        : callback(null, addresses[0] ?? '', lookupResults[0]?.family),
    );
}

/** Returns a replacement of `listenTcp` whose ports the containers of this machine reach, too. */
export async function loadContainerListening(
  warn: (message: string) => void,
): Promise<typeof listenTcp> {
  const { listenTcpForContainers } = await import('./node-container-bridges.ts');
  return (addresses, port, createAddressServer, options) =>
    listenTcpForContainers(addresses, port, createAddressServer, { ...options, warn });
}

export interface NodeNetworkOptions {
  /** Length of the operating system's queue of connections (`socket.listen.backlog.size`). */
  readonly backlog?: number;
  /** In a container: the address for clients that connect through a published port. */
  readonly publishedAddress?: PublishedAddress | undefined;
  /** If it is set, a port of 127.0.0.1 is opened on ::1 as well, where that is possible. */
  readonly ipv6Loopback?: Pick<OptionalAddress, 'onPortInUse'> | undefined;
  /**
   * Receives the warnings of `listenForContainers`, such as a refused client or a bridge address
   * that cannot be opened.
   */
  readonly warn?: (message: string) => void;
}

export class NodeNetwork implements Network {
  readonly udpStartupNotices: PortNotices = {
    post: async (...notice) => (await import('./node-notices.ts')).serveClosedPortReason(...notice),
    read: async (...address) =>
      (await import('./node-notices.ts')).fetchClosedPortReason(...address),
  };
  readonly #backlog: number;
  readonly #publishedAddress: PublishedAddress | undefined;
  readonly #ipv6Loopback: OptionalAddress | undefined;
  readonly #warn: (message: string) => void;

  constructor(options: NodeNetworkOptions = {}) {
    this.#backlog = options.backlog ?? 511;
    this.#warn = options.warn ?? (() => undefined);
    this.#publishedAddress = options.publishedAddress;
    this.#ipv6Loopback = options.ipv6Loopback && {
      ...options.ipv6Loopback,
      address: IPV6_LOOPBACK,
    };
  }

  get maxSockets(): number {
    return getMaxSockets();
  }

  listen(...args: Parameters<Network['listen']>): Promise<ListeningSocket> {
    return this.#listen(listenTcp, ...args);
  }

  async listenForContainers(...args: Parameters<Network['listen']>): Promise<ListeningSocket> {
    return this.#listen(await loadContainerListening(this.#warn), ...args);
  }

  async #listen(
    openPort: typeof listenTcp,
    host: string,
    port: number,
    accept: (connection: Connection) => void,
    tls?: TlsListener,
  ): Promise<ListeningSocket> {
    let createConnection = createPlaintextConnection;
    if (tls !== undefined) {
      const { createTlsAcceptor } = await import('./node-tls.ts');
      createConnection = createTlsAcceptor(tls);
    }

    const addsIpv6Loopback = host === IPV4_LOOPBACK && this.#ipv6Loopback !== undefined;
    const createAddressServer = (address: string): Server =>
      this.#createServer(address, (socket, addresses) =>
        accept(
          createConnection(socket, addsIpv6Loopback ? mapToIpv4Loopback(addresses) : addresses),
        ),
      );

    const addresses = addsIpv6Loopback ? LOOPBACK_ADDRESSES : await resolveBindAddresses(host);
    return openPort(addresses, port, createAddressServer, {
      backlog: this.#backlog,
      optionalAddress: addsIpv6Loopback ? this.#ipv6Loopback : undefined,
    });
  }

  async connectTo(
    host: string,
    port: number,
    // The TLS options and the failure callback of the connecting side.
    tls?: TlsCaller,
    signal?: AbortSignal,
    addresses?: readonly string[],
  ): Promise<Connection> {
    const socket = new Socket({ pauseOnCreate: true } as ConstructorParameters<typeof Socket>[0]);
    trackSocketDescriptor(socket);

    await new Promise<void>((resolve, reject) => {
      signal?.addEventListener('abort', () => {
        socket.destroy();
        reject(signal.reason as Error);
      });
      socket.once('error', reject);
      socket.connect({ host, port, lookup: addresses && createStaticLookup(addresses) }, () => {
        socket.removeListener('error', reject);
        resolve();
      });
    });

    const connectionAddresses = getConnectionAddresses(socket);
    if (tls === undefined) return new NodeConnection(socket, connectionAddresses);

    const { connectTls } = await import('./node-tls-caller.ts');
    return connectTls(socket, host, tls, connectionAddresses, signal);
  }

  #createServer(
    address: string,
    accept: (socket: Socket, connectionAddresses: ConnectionAddresses) => void,
  ): Server {
    const isWildcardListener = WILDCARD_ADDRESSES.includes(address);
    const publishedAddress = this.#publishedAddress;
    const server = createServer({ pauseOnConnect: true }, (socket) => {
      if (admitSocketWithinDescriptorLimit(socket)) {
        accept(socket, getConnectionAddresses(socket, { isWildcardListener, publishedAddress }));
      }
    });

    // Other listeners keep the system's congestion control, which was chosen for their network.
    if (address === IPV6_LOOPBACK || address.startsWith('127.')) {
      const getDescriptor = () => (server as ServerInternals)._handle?.fd;
      server.once('listening', () => server.once('close', preferReno(getDescriptor)));
    }
    return server;
  }

  lookUp(host: string): Promise<readonly string[]> {
    return resolveConnectAddresses(host);
  }

  addressOf(host: string): Promise<string> {
    return resolveFirstAddress(host);
  }
}
