/** Resolves host names, and finds the address by which a client reaches this machine. */
import { isIP } from 'node:net';
import { hostname, networkInterfaces } from 'node:os';

export const IPV4_LOOPBACK = '127.0.0.1';
export const IPV6_LOOPBACK = '::1';
export const LOOPBACK_ADDRESSES: readonly string[] = [IPV4_LOOPBACK, IPV6_LOOPBACK];

/**
 * All addresses of a machine, with one socket for each family. A single IPv6 socket could serve
 * both families, as in Java. But software that forwards connections to a virtual machine, such as
 * WSL, may assume that IPv4 clients cannot reach that socket.
 */
export const WILDCARD_ADDRESSES: readonly string[] = ['0.0.0.0', '::'];

/**
 * Converts an IPv4 address that is mapped to IPv6: `::ffff:127.0.0.1` becomes `127.0.0.1`. Sockets
 * report the first form, and all other code expects the second.
 */
export function unmapIpv4Address(address: string): string {
  // The first test spares a startup the compilation of the pattern.
  const isMapped =
    address.includes(':') && address.includes('.') && /^::ffff:\d+\.\d+\.\d+\.\d+$/i.test(address);
  return isMapped ? address.slice(7) : address;
}

/**
 * Whether `host` stands for all addresses of both families. As in Java, this includes `0.0.0.0`.
 */
export function isWildcardHost(host: string): boolean {
  if (host === '') return true;
  if (!host.startsWith('0') && !host.startsWith(':')) return false;

  const isAllZeros = /^[0:.]+$/.test(unmapIpv4Address(host));
  return isAllZeros && (WILDCARD_ADDRESSES.includes(host) || isIP(host) !== 0);
}

/**
 * Returns the addresses to listen on for `host`: the first of each family, IPv4 before IPv6.
 * Rejects if the name is unknown.
 */
export async function resolveBindAddresses(host: string): Promise<readonly string[]> {
  if (isWildcardHost(host)) return WILDCARD_ADDRESSES;
  // `localhost` always means both loopback addresses. The resolver's answer would depend on this
  // machine's hosts file, while clients use their own.
  if (['localhost', 'localhost.'].includes(host.toLowerCase())) return LOOPBACK_ADDRESSES;
  if (isIP(host) !== 0) return [host];

  const { lookup } = await import('node:dns/promises');
  const lookupResults = await lookup(host, { all: true });
  return [4, 6].flatMap(
    (requiredFamily) =>
      lookupResults.find(({ family }) => family === requiredFamily)?.address ?? [],
  );
}

/** Returns the addresses that node:net would try. Rejects if the name is unknown. */
export async function resolveConnectAddresses(host: string): Promise<readonly string[]> {
  if (isIP(host) !== 0) return [host];

  const { ADDRCONFIG, promises } = await import('node:dns');
  const lookupResults = await promises.lookup(host || 'localhost', {
    all: true,
    hints: process.platform === 'win32' ? 0 : ADDRCONFIG,
  });
  return lookupResults.map(({ address }) => address);
}

/**
 * Returns the first address of a name, IPv4 before IPv6. An empty name means loopback, as in
 * Java.
 */
export async function resolveFirstAddress(host: string): Promise<string> {
  const bracketedAddress = /^\[(.*)\]$/.exec(host)?.[1] ?? '';
  const name = isIP(bracketedAddress) === 6 ? bracketedAddress : host;

  const { lookup } = await import('node:dns/promises');
  const { address } = await lookup(name === '' ? 'localhost' : name, { verbatim: false });
  return unmapIpv4Address(address);
}

/**
 * Returns the address that a client should use after it has connected to `localAddress`. A
 * link-local address (`fe80::1%eth0`) contains the name of an interface of this machine, which
 * other machines do not know. In this case, another address of the same interface is returned.
 */
export function chooseAdvertisedAddress(localAddress: string, remoteAddress: string): string {
  const [, linkLocalAddress, zone] = /^(fe[89ab][\da-f]:.*)%(.+)$/i.exec(localAddress) ?? [];
  if (linkLocalAddress === undefined || zone === undefined) return localAddress;

  const interfaces = networkInterfaces();
  const [remoteWithoutZone] = remoteAddress.split('%', 1);
  const isClientOnThisMachine = Object.values(interfaces).some((interfaceAddresses) =>
    interfaceAddresses?.some(({ address }) => address === remoteWithoutZone),
  );
  if (isClientOnThisMachine) return localAddress;

  const routableAddresses = (interfaces[zone] ?? []).filter(
    ({ address }) => !/^fe[89ab]/i.test(address),
  );
  const preferredAddress =
    routableAddresses.find(({ family }) => family === 'IPv4') ?? routableAddresses[0];
  return preferredAddress?.address ?? localAddress;
}

/** The address for clients that connect through a published port of a container. */
export interface PublishedAddress {
  readonly host: string;
  /** Undefined: use the port on which the connection arrived. */
  readonly port?: number;
  /**
   * @internal Which clients get this address. `ipv4-gateway`: those that connect from an IPv4
   * gateway. `public`: those from any gateway or from a public address. Default: all clients
   * outside the container's networks.
   */
  readonly reach?: 'ipv4-gateway' | 'public';
}

/** Replaces the zone in an address by the number of the interface, as Java does. */
export function withNumericIpv6Zone(address: string): string {
  const [addressWithoutZone = '', zone] = address.split('%');
  if (zone === undefined) return address;

  const scopeId = networkInterfaces()[zone]?.find(
    (addressInfo) => addressInfo.family === 'IPv6',
  )?.scopeid;
  return scopeId === undefined ? address : `${addressWithoutZone}%${scopeId}`;
}

/**
 * The names and addresses by which clients may reach this machine, for its certificate. The
 * addresses of network interfaces are included only with `listensOnAllAddresses`.
 */
export function listLocalHosts(listensOnAllAddresses: boolean): readonly string[] {
  const interfaceAddresses = Object.values(networkInterfaces()).flatMap(
    (addressInfos) => addressInfos ?? [],
  );
  // Leaves out link-local addresses, which are meaningless on another machine.
  const reachableAddresses = interfaceAddresses.filter(
    ({ address, internal }) => !internal && !/^fe[89ab]/i.test(address),
  );

  return [
    'localhost',
    ...LOOPBACK_ADDRESSES,
    hostname(),
    ...(listensOnAllAddresses ? reachableAddresses.map(({ address }) => address) : []),
  ];
}
