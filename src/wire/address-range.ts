/** Ranges of IP addresses in CIDR notation (KIP-1276). Errors have the same text as in Apache Kafka. */
import { javaAddress } from '../basics/java-address.ts';

/** Whether an address is in the range. The address must have Java's spelling. */
export type AddressRange = (address: string) => boolean;

export type ParsedRange = { readonly range: AddressRange } | { readonly problem: string };

const IPV4 = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})$/;
const IPV4_RANGE = /^(\d{1,3}\.\d{1,3}\.\d{1,3}\.\d{1,3})\/(\d{1,2})$/;
const IPV4_BITS = 32;
const IPV6_BITS = 128;
const GROUP_BITS = 16;

export function addressRange(text: string): ParsedRange {
  return text.includes(':') ? ipv6Range(text) : ipv4Range(text);
}

function ipv4Range(text: string): ParsedRange {
  const [, address = '', length = ''] = IPV4_RANGE.exec(text) ?? [];
  const bytes = bytesOf(address);
  if (bytes === undefined) return { problem: `Could not parse [${text}]` };
  const wrong = bytes.find((byte) => byte > 255);
  if (wrong !== undefined) return { problem: `Value [${wrong}] not in range [0,255]` };
  const bits = Number(length);
  if (bits > IPV4_BITS) return { problem: `Value [${bits}] not in range [0,${IPV4_BITS}]` };
  // Calculate with numbers, since JavaScript shifts by at most 31 bits.
  const size = 2 ** (IPV4_BITS - bits);
  const first = Math.floor(numberOf(bytes) / size);
  return {
    range: (host) => {
      const asked = bytesOf(host);
      if (asked === undefined) return false;
      const number = numberOf(asked);
      return number !== 0 && Math.floor(number / size) === first;
    },
  };
}

function bytesOf(address: string): number[] | undefined {
  return IPV4.exec(address)?.slice(1).map(Number);
}

const numberOf = (bytes: readonly number[]): number => bytes.reduce((sum, byte) => sum * 256 + byte, 0);

function ipv6Range(text: string): ParsedRange {
  const slash = text.indexOf('/');
  const [address, length] = [text.slice(0, slash), text.slice(slash + 1)];
  const bits = Number(length);
  if (!/^[+-]?\d+$/.test(length) || Math.abs(bits) > 2 ** 31 - 1)
    return { problem: `Could not parse [${text}] - invalid prefix length` };
  if (bits < 0 || bits > IPV6_BITS)
    return { problem: `Could not parse [${text}] - prefix length must be between 0 and ${IPV6_BITS}` };
  // Refuse named zones, since their meaning depends on the machine. Numbered zones are allowed.
  const groups = /%.*\D/.test(address) ? undefined : groupsOf(address);
  if (groups === undefined) {
    const isIpv4 = bytesOf(javaAddress(address)) !== undefined;
    return { problem: `Could not parse [${address}]${isIpv4 ? ' - not an IPv6 address' : ''}` };
  }
  return {
    range: (host) => {
      const asked = groupsOf(host);
      return asked !== undefined && groups.every((group, i) => isSameStart(group, asked[i] ?? 0, bits - i * GROUP_BITS));
    },
  };
}

/** The eight groups of an IPv6 address; undefined for other text. */
function groupsOf(address: string): number[] | undefined {
  const groups = (javaAddress(address).split('%', 1)[0] as string).split(':');
  return groups.length === IPV6_BITS / GROUP_BITS ? groups.map((group) => Number.parseInt(group, 16)) : undefined;
}

/** Whether the first `bits` of two groups are the same. */
function isSameStart(a: number, b: number, bits: number): boolean {
  const ignored = Math.min(GROUP_BITS, Math.max(0, GROUP_BITS - bits));
  return a >> ignored === b >> ignored;
}
