/**
 * Brokers for tests listen on 127.0.0.1 by default. Their clients often connect to `localhost`,
 * which most machines also map to ::1, so these brokers open their ports there, too. An address that
 * the user has chosen means only that address.
 */
import type { Logger } from '../server/logger.ts';
import type { NodeNetworkOptions } from '../world/node/node-network.ts';
import type { BrokerSources } from './options.ts';

/**
 * Blumfeld's libraries for other languages (clients/) set this variable to `true`. It says that the
 * `--host` which they pass is a default, and not the user's choice.
 */
export const DEFAULT_HOST_VARIABLE = 'BLUMFELD_HAS_DEFAULT_HOST';

/** Blumfeld's library for Java looks for these words of the warning, and shows it to the user. */
const IPV6_PORT_IN_USE_TEXT = 'is in use by another process on ::1';

export function createIpv6LoopbackOption(
  { hasDefaultHost = false, sources }: BrokerSources,
  log: Logger,
): NodeNetworkOptions['ipv6Loopback'] {
  const listenersSource = sources.findLast(({ values }) => values.has('listeners'));
  if (!hasDefaultHost && listenersSource?.origin !== 'default') return undefined;

  // Warn only once for each port, since a node of a cluster opens its port twice: to check it, and
  // when it is ready.
  const reportedPorts = new Set<number>();
  return {
    onPortInUse: (port) => {
      if (reportedPorts.has(port)) return;

      reportedPorts.add(port);
      log.warn(
        `Port ${port} ${IPV6_PORT_IN_USE_TEXT}, so clients of localhost:${port} may reach that process instead of this broker; stop it, choose another port, or connect to 127.0.0.1:${port}`,
      );
    },
  };
}
