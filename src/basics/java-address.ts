/**
 * IP addresses as Java prints and compares them. One address has many spellings (`::1`,
 * `0:0:0:0:0:0:0:1`, `[::1]`; `127.0.0.1`, `::FFFF:127.0.0.1`). Apache Kafka counts connections by
 * address, and shows the addresses of group members in Java's spelling.
 */

const IPV6_GROUP_COUNT = 8;
const IPV4_MAPPED_MARKER = 0xffff;

/**
 * IPv6 as eight groups without leading zeros, and IPv4-mapped IPv6 as IPv4. Other text is returned
 * unchanged.
 */
export function formatJavaAddress(text: string): string {
  const { groups, zone } = parseIpv6(text);
  if (groups === undefined) return text;
  return extractMappedIpv4(groups) ?? groups.map((group) => group.toString(16)).join(':') + zone;
}

/**
 * The same key for all spellings of one address. As in Java, the zone (`%eth0`) is ignored, and a
 * part of IPv4 with leading zeros is decimal.
 */
export function toNormalizedAddressKey(text: string): string {
  if (/^(?:\d+\.){3}\d+$/.test(text)) return text.split('.').map(Number).join('.');

  const address = formatJavaAddress(text);
  return address.includes(':') ? (address.split('%', 1)[0] as string) : address;
}

/**
 * Converts IPv4-mapped IPv6 to IPv4, which every client can use. Other text is returned unchanged.
 */
export function unmapIpv4Address(text: string): string {
  const { groups } = parseIpv6(text);
  if (groups === undefined) return text;
  return extractMappedIpv4(groups) ?? text;
}

const NO_ADDRESS = { groups: undefined, zone: '' };

/** `groups` is undefined if the text is no IPv6 address. */
export function parseIpv6(text: string): {
  readonly groups: readonly number[] | undefined;
  readonly zone: string;
} {
  if (!text.includes(':')) return NO_ADDRESS;

  const [, address = '', zone = ''] = /^\[?([\dA-Fa-f:.]+)(%[^\]]+)?\]?$/.exec(text) ?? [];
  const [head = '', tail, ...extraParts] = address.split('::');
  const headGroups = parseIpv6Groups(head);
  const tailGroups = parseIpv6Groups(tail ?? '');
  if (headGroups === undefined || tailGroups === undefined || extraParts.length > 0) {
    return NO_ADDRESS;
  }

  const omittedGroupCount = IPV6_GROUP_COUNT - headGroups.length - tailGroups.length;
  const hasValidLength = tail === undefined ? omittedGroupCount === 0 : omittedGroupCount >= 1;
  if (!hasValidLength) return NO_ADDRESS;

  return {
    groups: [...headGroups, ...Array<number>(omittedGroupCount).fill(0), ...tailGroups],
    zone,
  };
}

/** The groups on one side of `::`. The last two may be written as an IPv4 address. */
function parseIpv6Groups(text: string): number[] | undefined {
  if (text === '') return [];

  const groups: number[] = [];
  const parts = text.split(':');
  for (const [index, part] of parts.entries()) {
    const bytes = part.split('.').map(Number);
    if (/^[\da-f]{1,4}$/i.test(part)) {
      groups.push(Number.parseInt(part, 16));
      continue;
    }

    const isTrailingIpv4 = index === parts.length - 1 && /^(?:\d{1,3}\.){3}\d{1,3}$/.test(part);
    if (!isTrailingIpv4 || bytes.some((byte) => byte > 255)) return undefined;
    groups.push(toUint16(bytes[0], bytes[1]), toUint16(bytes[2], bytes[3]));
  }

  return groups;
}

const toUint16 = (high = 0, low = 0): number => high * 256 + low;

function extractMappedIpv4(groups: readonly number[]): string | undefined {
  if (groups[5] !== IPV4_MAPPED_MARKER || groups.slice(0, 5).some((group) => group !== 0)) {
    return undefined;
  }

  return groups
    .slice(6)
    .flatMap((group) => [group >> 8, group & 0xff])
    .join('.');
}
