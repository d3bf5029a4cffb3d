/**
 * Tells the clients of a container's published ports from those that reach the container directly.
 * The engine rewrites the destination of a connection, so only its source is left to go by.
 */
import { readFileSync } from 'node:fs';
import { endianness, networkInterfaces } from 'node:os';
import { parseIpv6 } from '../../basics/java-address.ts';
import type { PublishedAddress } from './node-addresses.ts';

export interface ContainerNetworks {
  /** Each address of the container, with the length of its network's prefix: `172.17.0.2/16`. */
  readonly ownAddresses: readonly string[];
  /** The default gateway of IPv4. */
  readonly defaultGateway: string | undefined;
}

/**
 * The source address of the host's clients under Docker Desktop. It is not in any of the
 * container's networks.
 */
const DOCKER_DESKTOP_GATEWAY = '192.168.65.1';

/**
 * The address ranges that are not public: the private ones, carrier-grade NAT, loopback and
 * link-local.
 */
const NON_PUBLIC_RANGES = [
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
  'fc00::/7',
  'fe80::/10',
  '::1/128',
];

export function usesPublishedPort(
  localAddress: string,
  remoteAddress: string,
  { reach }: PublishedAddress,
  { ownAddresses, defaultGateway }: ContainerNetworks = readContainerNetworks(),
): boolean {
  // A socket that the client has reset has no address.
  if (remoteAddress === '') return false;

  const source = toBits(remoteAddress);
  if (ownAddresses.some((own) => toBits(own) === source)) return false;
  if (remoteAddress === DOCKER_DESKTOP_GATEWAY) return true;
  if (reach === 'ipv4-gateway' && remoteAddress.includes(':')) return false;

  // The engine forwards the host's clients from the network's gateway. Every other address in that
  // network is another container, which connects directly.
  const sharedNetwork = ownAddresses.find((own) => isInRange(source, own));
  if (sharedNetwork !== undefined) return source === findGateway(sharedNetwork, defaultGateway);

  // By default, a client outside the container's networks counts as using the published port:
  // Docker on Linux keeps the address of a client on another machine.
  if (reach === undefined) return true;

  // A public source address counts, because Docker Desktop may show one for a client on the host.
  // That does not apply if the container's own address is public, since clients then reach it
  // directly.
  return reach === 'public' && isPublic(source) && !isPublic(toBits(localAddress));
}

/**
 * The gateway of a network: the default gateway if it lies in the network, or else the first
 * address, which engines use unless the user chooses another one.
 */
function findGateway(network: string, defaultGateway: string | undefined): string {
  if (defaultGateway !== undefined && isInRange(toBits(defaultGateway), network)) {
    return toBits(defaultGateway);
  }
  return `${toPrefix(network).padEnd(toBits(network).length - 1, '0')}1`;
}

const isPublic = (bits: string): boolean =>
  !NON_PUBLIC_RANGES.some((range) => isInRange(bits, range));

const isInRange = (bits: string, range: string): boolean =>
  bits.length === toBits(range).length && bits.startsWith(toPrefix(range));

const toPrefix = (range: string): string => toBits(range).slice(0, Number(range.split('/')[1]));

/** An address of either family as 32 or 128 binary digits. Ignores a zone or a prefix length. */
function toBits(text: string): string {
  const [address = ''] = text.split(/[%/]/);
  const { groups } = parseIpv6(address);
  const bitsPerPart = groups === undefined ? 8 : 16;

  return (groups ?? address.split('.').map(Number))
    .map((part) => part.toString(2).padStart(bitsPerPart, '0'))
    .join('');
}

/**
 * Reads this container's addresses and default gateway. The result is not cached, because a running
 * container can join further networks.
 */
function readContainerNetworks(): ContainerNetworks {
  const ownAddresses = Object.values(networkInterfaces()).flatMap((addresses = []) =>
    addresses.flatMap(({ cidr }) => cidr ?? []),
  );

  try {
    return {
      ownAddresses,
      defaultGateway: parseDefaultGateway(readFileSync('/proc/net/route', 'latin1')),
    };
  } catch {
    // Only Linux has the file.
    return { ownAddresses, defaultGateway: undefined };
  }
}

/**
 * Parses /proc/net/route. A line has the interface, the destination and the gateway, in hex and in
 * the machine's byte order.
 */
export function parseDefaultGateway(routes: string): string | undefined {
  const [, gateway] = /^\S+\t0{8}\t(?!0{8})([\dA-F]{8})\t/m.exec(routes) ?? [];
  if (gateway === undefined) return undefined;

  const bytes = Buffer.from(gateway, 'hex');
  return (endianness() === 'LE' ? bytes.swap32() : bytes).join('.');
}
