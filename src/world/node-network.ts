/** TCP through node:net. IPv4 addresses never appear in their IPv6-mapped form, since clients receive these addresses. */
import { createServer, isIP, type LookupFunction, Socket } from 'node:net';
import { listenTogether, requireFree } from './joint-listening.ts';
import type { Connection, ListeningSocket, Network, PortNotices, TlsCaller, TlsListener } from './network.ts';
import {
  addressesOf,
  addressesToCall,
  addressOf,
  isEveryAddress,
  EVERY_ADDRESS,
  LOOPBACK,
  type PublishedAddress,
} from './node-addresses.ts';
import { type Ends, endsOf, NodeConnection } from './node-connection.ts';
import { admit, countSocket } from './node-descriptors.ts';
import { listenOn } from './node-listening.ts';

/** Other systems open a port on all addresses even if another process already uses it on one, and gets its clients. */
const SHARES_PORTS = process.platform !== 'linux';

const plain = (socket: Socket, ends: Ends): Connection => new NodeConnection(socket, ends);

/** Gives node:net addresses that are known already. It still tries both families, unless that is switched off. */
function lookupOf(addresses: readonly string[]): LookupFunction {
  const all = addresses.map((address) => ({ address, family: isIP(address) }));
  return (_host, options, found) =>
    process.nextTick(() => (options.all === true ? found(null, all) : found(null, addresses[0] ?? '', all[0]?.family)));
}

export interface NodeNetworkOptions {
  /** Length of the operating system's queue of connections (`socket.listen.backlog.size`). */
  readonly backlog?: number;
  /** In a container: the address for clients that connect through a published port. */
  readonly published?: PublishedAddress | undefined;
}

export class NodeNetwork implements Network {
  readonly notices: PortNotices = {
    post: async (...notice) => (await import('./node-notices.ts')).postNotice(...notice),
    read: async (...address) => (await import('./node-notices.ts')).readNotice(...address),
  };
  private readonly backlog: number;
  private readonly published: PublishedAddress | undefined;

  constructor(options: NodeNetworkOptions = {}) {
    this.backlog = options.backlog ?? 511;
    this.published = options.published;
  }

  async listen(
    host: string,
    port: number,
    accept: (connection: Connection) => void,
    tls?: TlsListener,
  ): Promise<ListeningSocket> {
    const connect = tls === undefined ? plain : (await import('./node-tls.ts')).securedBy(tls);
    const open = (address: string, wanted: number): Promise<ListeningSocket> =>
      this.open(address, wanted, (socket, ends) => accept(connect(socket, ends)));
    if (!isEveryAddress(host)) return listenTogether(await addressesOf(host), port, open);
    const check = async (): Promise<void> => (port === 0 ? undefined : requireFree(LOOPBACK, port, open));
    if (SHARES_PORTS) await check();
    try {
      return await listenTogether(EVERY_ADDRESS, port, open);
    } catch (error) {
      // Check each address, since an error that contains the occupied address helps to find the other process.
      await check();
      throw error;
    }
  }

  async connectTo(
    host: string,
    port: number,
    tls?: TlsCaller,
    signal?: AbortSignal,
    addresses?: readonly string[],
  ): Promise<Connection> {
    const socket = new Socket({ pauseOnCreate: true } as ConstructorParameters<typeof Socket>[0]);
    countSocket(socket);
    await new Promise<void>((resolve, reject) => {
      signal?.addEventListener('abort', () => {
        socket.destroy();
        reject(signal.reason as Error);
      });
      socket.once('error', reject);
      socket.connect({ host, port, lookup: addresses && lookupOf(addresses) }, () => {
        socket.removeListener('error', reject);
        resolve();
      });
    });
    const ends = endsOf(socket, false);
    return tls === undefined
      ? new NodeConnection(socket, ends)
      : (await import('./node-tls-caller.ts')).secured(socket, host, tls, ends, signal);
  }

  private open(address: string, port: number, accept: (socket: Socket, ends: Ends) => void): Promise<ListeningSocket> {
    const isOnEveryAddress = EVERY_ADDRESS.includes(address);
    const server = createServer({ pauseOnConnect: true }, (socket) => {
      if (admit(socket)) accept(socket, endsOf(socket, isOnEveryAddress, this.published));
    });
    return listenOn(server, address, port, this.backlog);
  }

  lookUp(host: string): Promise<readonly string[]> {
    return addressesToCall(host);
  }

  addressOf(host: string): Promise<string> {
    return addressOf(host);
  }
}
