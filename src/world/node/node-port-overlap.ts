/**
 * Linux refuses a port that another process has on an overlapping address, such as 0.0.0.0 and
 * 127.0.0.1. macOS and Windows open it, and the socket on the single address gets its clients. This
 * check refuses such a port there, too.
 *
 * The check never listens. Listening on all addresses would raise the firewall's dialog, and
 * listening on a single address would take clients from the other process.
 */
import { isIP, Socket, type TcpSocketConnectOpts } from 'node:net';
import { networkInterfaces } from 'node:os';
import { isPortInUse } from '../port-failures.ts';
import {
  IPV4_LOOPBACK,
  IPV6_LOOPBACK,
  LOOPBACK_ADDRESSES,
  unmapIpv4Address,
  WILDCARD_ADDRESSES,
} from './node-addresses.ts';

/**
 * Longer than the two seconds that Windows needs to report a closed port of an address other than
 * loopback.
 */
const CONNECT_TIMEOUT_MS = 3000;

/**
 * Rejects with EADDRINUSE, as `listen` would on Linux, if another socket has the port on an
 * overlapping address.
 */
export async function assertNoOverlap(address: string, port: number): Promise<void> {
  const hasSameFamily = (ownAddress: string): boolean => isIP(ownAddress) === isIP(address);
  const hasOverlap = WILDCARD_ADDRESSES.includes(address)
    ? await isBoundOnAny(listOwnAddresses().filter(hasSameFamily), port)
    : await isServedByWildcardSocket(unmapIpv4Address(address), port);
  if (!hasOverlap) return;

  const error = new Error(`listen EADDRINUSE: address already in use ${address}:${port}`);
  throw Object.assign(error, { code: 'EADDRINUSE', address, port });
}

/**
 * The addresses of this machine's interfaces. Leaves out link-local ones, of which a Mac has a
 * dozen that no client uses.
 */
function listOwnAddresses(): readonly string[] {
  try {
    return Object.values(networkInterfaces())
      .flatMap((addressInfos) => addressInfos ?? [])
      .flatMap(({ address, scopeid }) => (scopeid ? [] : [address]));
  } catch {
    // Falls back to loopback, because a sandbox may forbid listing the interfaces.
    return LOOPBACK_ADDRESSES;
  }
}

async function isServedByWildcardSocket(address: string, port: number): Promise<boolean> {
  // Checks the wildcard addresses of both families, because a socket on `::` may serve IPv4, too.
  if (!(await isBoundOnAny(WILDCARD_ADDRESSES, port))) return false;

  // A failed bind proves nothing yet: the wildcard socket may serve only the other family, and
  // macOS also refuses the bind if another user has the port on any single address. So only a
  // connection can tell. `localAddress` makes that connection fail if `address` belongs to another
  // machine.
  return (await tryConnect({ host: address, port, localAddress: address })) === undefined;
}

async function isBoundOnAny(addresses: readonly string[], port: number): Promise<boolean> {
  for (const localAddress of addresses) {
    // Tests the bind by connecting from that address and port, the only way in which node:net binds
    // without listening. The target is port 0, on which nobody can listen.
    const host = isIP(localAddress) === 4 ? IPV4_LOOPBACK : IPV6_LOOPBACK;
    const failure = await tryConnect({ localAddress, localPort: port, host, port: 0 });
    if (isPortInUse(failure)) return true;
  }

  return false;
}

/**
 * Connects and closes again. Resolves to the error, or to undefined on success, once the socket has
 * released its port. A timeout counts as success: a process that accepts no connections still holds
 * its port.
 */
function tryConnect(options: TcpSocketConnectOpts): Promise<Error | undefined> {
  return new Promise((resolve) => {
    let failure: Error | undefined;
    const socket = new Socket();
    socket.on('error', (error) => (failure = error));
    socket.once('close', () => resolve(failure));
    socket.setTimeout(CONNECT_TIMEOUT_MS, () => socket.destroy());
    socket.connect(options, () => socket.destroy());
  });
}
