/** Writes addresses as URLs and lists of brokers contain them. */

/** Brackets separate the colons of an IPv6 address from the port. */
export const bracketIpv6Host = (host: string): string => (host.includes(':') ? `[${host}]` : host);

export const formatHostAndPort = ({
  host,
  port,
}: {
  readonly host: string;
  readonly port: number;
}): string => `${bracketIpv6Host(host)}:${port}`;
