/**
 * Supports `blumfeld start --in-container`: makes software for Apache Kafka's images work with this
 * image.
 */
import { SettingsError } from '../../config/settings-error.ts';
import type { PublishedAddress } from '../../world/node/node-addresses.ts';

/** Parses `--published HOST[:PORT]`. */
export function parsePublishedAddress(text: string): PublishedAddress {
  const [, ipv6Host, plainHost, port] =
    /^(?:\[([\da-fA-F:.]+)\]|([\w.-]+))(?::(\d+))?$/.exec(text) ?? [];
  const host = ipv6Host ?? plainHost;

  const isPortValid = port === undefined || (Number(port) >= 1 && Number(port) <= 65535);
  if (host === undefined || !isPortValid) {
    throw new SettingsError(
      `--published ${text} is not an address; write HOST or HOST:PORT as clients outside the container use it`,
    );
  }
  return port === undefined ? { host } : { host, port: Number(port) };
}
