/**
 * Finds clients that fail before they name a group or a topic: refused connections, and unreachable
 * advertised addresses.
 */
import type { ConnectionInfo, Endpoint } from '../../api/context.ts';
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { unmapIpv4Address } from '../../basics/java-address.ts';
import type { Cause } from '../../inspect/explain/cause.ts';
import type { RunningBroker } from '../broker-access.ts';
import { type ClientDescription, type ClientError, describeClient } from '../client-errors.ts';
import type { ConnectionCloseReason } from '../../server/interceptor.ts';
import { getConnectionActivity } from '../client-notes.ts';

type Advice = Pick<Cause, 'cause' | 'remedy'>;

const PROTOCOL_MISMATCH_REMEDY =
  "Set the client's security.protocol to that of the listener, or connect to another listener";

const ADVICE_BY_CLOSE_REASON: {
  readonly [R in Exclude<ConnectionCloseReason, 'noLogin' | 'unreadable' | 'unfinished'>]: Advice;
} = {
  login: {
    cause: 'A client fails to log in',
    remedy: 'Check its user name, password, sasl.mechanism and security.protocol',
  },
  tls: {
    cause: 'The TLS handshake of a client fails',
    remedy: `${PROTOCOL_MISMATCH_REMEDY}. Check that the client trusts the broker's certificate, that it names the host, and the client's own certificate`,
  },
  protocol: {
    cause: 'A client speaks TLS or another protocol to a listener that expects plain text',
    remedy: PROTOCOL_MISMATCH_REMEDY,
  },
  size: {
    cause: 'A client sends requests that are larger than socket.request.max.bytes',
    remedy:
      'Lower max.request.size in the producer, or raise socket.request.max.bytes of the broker',
  },
  request: {
    cause: 'A client sends requests that the broker cannot answer',
    remedy: "Update the client's library, and remove a fixed protocol version from its settings",
  },
  newerRequest: {
    cause: "A client sends requests of a later release than the broker's",
    remedy:
      "Lower the client's fixed protocol version to the broker's release, and use no feature of a later one",
  },
  limit: {
    cause: 'A host has too many connections',
    remedy: 'Reuse and close clients, or raise max.connections.per.ip of the broker',
  },
};

export function getRefusedConnectionAdvice(
  closeReason: ConnectionCloseReason,
  { listenerName, mistake }: ClientError,
): Advice {
  if (closeReason === 'unreadable') {
    return {
      cause: `A client's ${mistake}`,
      remedy:
        "Compare this field, and those before it, with that version in Kafka's protocol guide. If the client is not your own, update its library",
    };
  }
  if (closeReason === 'unfinished') {
    return {
      cause: `A client's ${mistake}`,
      remedy:
        'The size counts the bytes after it, without its own four. If the client is not your own, update its library',
    };
  }
  if (closeReason !== 'noLogin') return ADVICE_BY_CLOSE_REASON[closeReason];
  return {
    cause: `A client does not log in, although the listener ${listenerName} requires SASL`,
    remedy:
      'Set security.protocol to SASL_PLAINTEXT or SASL_SSL in the client. Without it, a user name and a password are ignored',
  };
}

/**
 * Whether the client has connected again since the error, and has got past its bootstrap requests.
 */
export function hasReconnected(
  { clientId, host, lastSeenMs }: ClientError,
  { listConnections }: RunningBroker,
): boolean {
  return [...listConnections()].some(
    (connection) =>
      getConnectionActivity(connection).hasUsedAdvertisedAddress &&
      connection.openedAtMs > lastSeenMs &&
      connection.remoteHost === host &&
      connection.clientId === clientId,
  );
}

/**
 * Finds clients that have sent only requests for metadata, and were given an advertised address at
 * which no connection has arrived.
 */
export function findUnreachableAddressCauses(
  { services, listConnections, clientErrors }: RunningBroker,
  sinceMs: number,
  isRelevantClient: (client: ClientDescription) => boolean,
): readonly Cause[] {
  const connectedClients = [...listConnections()]
    .filter(({ api }) => api !== undefined)
    .map((connection) => ({
      ...describeClient(connection, connection.clientId),
      ...toLocalAddress(connection),
      hasUsedAdvertisedAddress: getConnectionActivity(connection).hasUsedAdvertisedAddress,
    }));
  const clients = [
    ...connectedClients,
    ...clientErrors.closedConnections.filter(
      ({ hasUsedAdvertisedAddress, lastSeenMs }) =>
        hasUsedAdvertisedAddress || lastSeenMs >= sinceMs,
    ),
  ];

  const toRouteKey = ({ host, listenerName }: (typeof clients)[number]): string =>
    `${host} ${listenerName}`;
  const workingRouteKeys = new Set(
    clients.filter((client) => client.hasUsedAdvertisedAddress).map(toRouteKey),
  );
  const usedAddresses = [
    ...new Map(
      clients.map((client) => [`${client.localHost} ${client.localPort}`, client]),
    ).values(),
  ];

  return clients.flatMap((client) => {
    const { host, listenerName, clientId, localHost, localPort } = client;
    if (workingRouteKeys.has(toRouteKey(client)) || !isRelevantClient(client)) return [];

    const endpoint = services.endpointOf(services.nodeId, {
      listenerName,
      localHost,
      localPort,
    } as ConnectionInfo);
    if (endpoint === undefined) return [];
    if (usedAddresses.some((usedAddress) => matchesLocalAddress(endpoint, usedAddress))) return [];

    const address = formatHostAndPort({ host: unmapIpv4Address(localHost), port: localPort });
    return {
      basis: 'guess',
      cause: `A client has not connected to the advertised address ${formatHostAndPort(endpoint)}`,
      evidence: `${clientId || 'A client'} at ${host} reached the listener ${listenerName} at ${address}, and has requested only metadata`,
      remedy:
        'Set advertised.listeners to an address that clients can reach, or remove it: then each client gets the address that it connected to',
    };
  });
}

type LocalAddress = Pick<ConnectionInfo, 'localHost' | 'localPort'>;

const toLocalAddress = ({ localHost, localPort }: LocalAddress): LocalAddress => ({
  localHost,
  localPort,
});

/**
 * Whether a connection has arrived at an advertised endpoint. `localhost` matches only loopback
 * addresses, because in a container, connections arrive at another address.
 */
function matchesLocalAddress(
  { host, port }: Endpoint,
  { localHost, localPort }: LocalAddress,
): boolean {
  const address = unmapIpv4Address(localHost);
  if (port !== localPort) return false;
  return host === address || (host === 'localhost' && /^(?:127\.|::1$)/.test(address));
}
