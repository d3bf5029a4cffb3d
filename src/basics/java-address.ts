/**
 * IP addresses as Java prints and compares them. One address has many spellings (`::1`, `0:0:0:0:0:0:0:1`, `[::1]`; `127.0.0.1`,
 * `::FFFF:127.0.0.1`). Apache Kafka counts connections by address, and shows the addresses of group members in Java's spelling.
 */

const IPV6_GROUPS = 8;
const MAPPED = 0xffff;

/** IPv6 as eight groups without leading zeros, and IPv4-mapped IPv6 as IPv4. Other text is returned unchanged. */
export function javaAddress(text: string): string {
  const { groups, zone } = ipv6Of(text);
  if (groups === undefined) return text;
  return mappedIpv4(groups) ?? groups.map((group) => group.toString(16)).join(':') + zone;
}

/** The same key for all spellings of one address. As in Java, the zone (`%eth0`) is ignored. */
export function addressKey(text: string): string {
  const address = javaAddress(text);
  return address.includes(':') ? (address.split('%', 1)[0] as string) : address;
}

/** Converts IPv4-mapped IPv6 to IPv4, which every client can use. Other text is returned unchanged. */
export function unmappedAddress(text: string): string {
  const { groups } = ipv6Of(text);
  return (groups === undefined ? undefined : mappedIpv4(groups)) ?? text;
}

const NO_ADDRESS = { groups: undefined, zone: '' };

function ipv6Of(text: string): { readonly groups: readonly number[] | undefined; readonly zone: string } {
  if (!text.includes(':')) return NO_ADDRESS;
  const [, address = '', zone = ''] = /^\[?([\da-f:.]+)(%[^\]]+)?\]?$/i.exec(text) ?? [];
  const [head = '', tail, ...more] = address.split('::');
  const [before, after] = [groupsOf(head), groupsOf(tail ?? '')];
  if (before === undefined || after === undefined || more.length > 0) return NO_ADDRESS;
  const missing = IPV6_GROUPS - before.length - after.length;
  if (tail === undefined ? missing !== 0 : missing < 1) return NO_ADDRESS;
  return { groups: [...before, ...Array<number>(missing).fill(0), ...after], zone };
}

/** The groups on one side of `::`. The last two may be written as an IPv4 address. */
function groupsOf(text: string): number[] | undefined {
  if (text === '') return [];
  const groups: number[] = [];
  const parts = text.split(':');
  for (const [index, part] of parts.entries()) {
    const bytes = part.split('.').map(Number);
    if (/^[\da-f]{1,4}$/i.test(part)) groups.push(Number.parseInt(part, 16));
    else if (index < parts.length - 1 || !/^(?:\d{1,3}\.){3}\d{1,3}$/.test(part) || bytes.some((byte) => byte > 255))
      return undefined;
    else groups.push(pair(bytes[0], bytes[1]), pair(bytes[2], bytes[3]));
  }
  return groups;
}

const pair = (high = 0, low = 0): number => high * 256 + low;

function mappedIpv4(groups: readonly number[]): string | undefined {
  if (groups[5] !== MAPPED || groups.slice(0, 5).some((group) => group !== 0)) return undefined;
  return groups
    .slice(6)
    .flatMap((group) => [group >> 8, group & 0xff])
    .join('.');
}
