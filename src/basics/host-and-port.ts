/** Reads and writes addresses as URLs and lists of brokers contain them. */

/** Brackets separate the colons of an IPv6 address from the port. */
export const bracketIpv6Host = (host: string): string => (host.includes(':') ? `[${host}]` : host);

export const formatHostAndPort = ({
  host,
  port,
}: {
  readonly host: string;
  readonly port: number;
}): string => `${bracketIpv6Host(host)}:${port}`;

const ADDRESS_PATTERN = /^(?:([\w%.-]*):\/\/)?\[?(.*?)\]?(?::(\d+))?$/s;
const HOST_PATTERN = /^(?:[^\s:/[\]]+|[\da-f]*(?::[\da-f.]*){2,}(?:%\S+)?)$/i;

/**
 * Splits `[PROTOCOL://]HOST[:PORT]` like Java's clients, and validates nothing. The last colon
 * starts the port, so an IPv6 address needs no brackets. An empty host means this machine.
 */
export function splitAddress(text: string) {
  const [, protocol = '', host = '', portText] = ADDRESS_PATTERN.exec(text) ?? [];
  if (portText === undefined) return { protocol, host, port: undefined };
  return { protocol, host: host || 'localhost', port: Number(portText) };
}

/**
 * Parses `HOST[:PORT]`. Returns undefined if the host is malformed, or if the port is missing or
 * outside 1 to 65535.
 */
export function parseAddress(
  text: string,
  defaultPort?: number,
): { readonly host: string; readonly port: number } | undefined {
  const { host, port = defaultPort } = splitAddress(text);
  const isPortValid = port !== undefined && port >= 1 && port <= 65535;
  return isPortValid && HOST_PATTERN.test(host) ? { host, port } : undefined;
}
