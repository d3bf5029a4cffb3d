/** Resolves host names, and finds the address by which a client reaches this machine. */
import { isIP } from 'node:net';
import { hostname, networkInterfaces } from 'node:os';

export const LOOPBACK: readonly string[] = ['127.0.0.1', '::1'];

/**
 * All addresses of a machine, by family. A single IPv6 socket could serve both families, as in Java. But software that forwards
 * connections to a virtual machine, such as WSL, may assume that IPv4 clients cannot reach that socket.
 */
export const EVERY_ADDRESS: readonly string[] = ['0.0.0.0', '::'];

/**
 * Converts an IPv4 address that is mapped to IPv6: `::ffff:127.0.0.1` becomes `127.0.0.1`, which all code but the socket uses.
 */
export function plainAddress(address: string): string {
  return /^::ffff:\d+\.\d+\.\d+\.\d+$/i.test(address) ? address.slice(7) : address;
}

/** Whether `host` stands for all addresses of both families. As in Java, this includes `0.0.0.0`. */
export function isEveryAddress(host: string): boolean {
  return host === '' || (/^[0:.]+$/.test(plainAddress(host)) && (EVERY_ADDRESS.includes(host) || isIP(host) !== 0));
}

/** Returns the first address of each family, IPv4 before IPv6. Rejects if the name is unknown. */
export async function addressesOf(host: string): Promise<readonly string[]> {
  // The result of a resolver would depend on the files of this machine, while clients use their own files.
  if (/^localhost\.?$/i.test(host)) return LOOPBACK;
  if (isIP(host) !== 0) return [host];
  const { lookup } = await import('node:dns/promises');
  const found = await lookup(host, { all: true });
  return [4, 6].flatMap((wanted) => found.find(({ family }) => family === wanted)?.address ?? []);
}

/** Returns the addresses that node:net would try. Rejects if the name is unknown. */
export async function addressesToCall(host: string): Promise<readonly string[]> {
  if (isIP(host) !== 0) return [host];
  const { ADDRCONFIG, promises } = await import('node:dns');
  const found = await promises.lookup(host || 'localhost', { all: true, hints: process.platform === 'win32' ? 0 : ADDRCONFIG });
  return found.map(({ address }) => address);
}

/** Returns the first address of a name, IPv4 before IPv6. For an empty name, returns the address of this machine. */
export async function addressOf(host: string): Promise<string> {
  const inBrackets = /^\[(.*)\]$/.exec(host)?.[1] ?? '';
  const name = isIP(inBrackets) === 6 ? inBrackets : host;
  const { lookup } = await import('node:dns/promises');
  const { address } = await lookup(name === '' ? 'localhost' : name, { verbatim: false });
  return plainAddress(address);
}

/**
 * Returns the address that a client should use after it has connected to `local`. A link-local address (`fe80::1%eth0`) contains
 * the name of an interface of this machine, which other machines do not know. In this case, another address of the same interface
 * is returned.
 */
export function returnAddress(local: string, remote: string): string {
  const [, link, zone] = /^(fe[89ab][\da-f]:.*)%(.+)$/i.exec(local) ?? [];
  if (link === undefined || zone === undefined) return local;
  const interfaces = networkInterfaces();
  const [from] = remote.split('%', 1);
  if (Object.values(interfaces).some((here) => here?.some(({ address }) => address === from))) return local;
  const others = (interfaces[zone] ?? []).filter(({ address }) => !/^fe[89ab]/i.test(address));
  return (others.find(({ family }) => family === 'IPv4') ?? others[0])?.address ?? local;
}

/** The address for clients that connect through a published port of a container. */
export interface PublishedAddress {
  readonly host: string;
  /** Undefined: use the port on which the connection arrived. */
  readonly port?: number;
}

/** The gateway of Docker Desktop. It is not in any of the container's networks. */
const DESKTOP_GATEWAY = '192.168.65.1';

/** The container engine forwards published ports from its own address, the first address of each network. */
export function isContainerGateway(remote: string, interfaces = networkInterfaces()): boolean {
  if (remote === DESKTOP_GATEWAY) return true;
  return Object.values(interfaces).some((here) =>
    here?.some(({ address, netmask, family, internal }) => {
      if (internal || family !== 'IPv4' || netmask === '255.255.255.255') return false;
      const [own, mask, from] = [address, netmask, remote].map(numberOfIpv4);
      return own !== undefined && mask !== undefined && from === ((own & mask) >>> 0) + 1 && from !== own;
    }),
  );
}

const numberOfIpv4 = (address: string): number | undefined =>
  isIP(address) === 4 ? address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0) : undefined;

/** Replaces the zone in an address by the number of the interface, as Java does. */
export function withZoneNumber(address: string): string {
  const [plain = '', zone] = address.split('%');
  if (zone === undefined) return address;
  const number = networkInterfaces()[zone]?.find((one) => one.family === 'IPv6')?.scopeid;
  return number === undefined ? address : `${plain}%${number}`;
}

/** Where clients may reach this machine, for its certificate. `everywhere`: the broker listens on all addresses. */
export function ownHosts(everywhere: boolean): readonly string[] {
  const here = Object.values(networkInterfaces()).flatMap((one) => one ?? []);
  // A link-local address is meaningless on another machine.
  const reachable = here.filter(({ address, internal }) => !internal && !/^fe[89ab]/i.test(address));
  return ['localhost', ...LOOPBACK, hostname(), ...(everywhere ? reachable.map(({ address }) => address) : [])];
}
