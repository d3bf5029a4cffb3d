/** Finds clients that fail before they name a group or a topic: refused connections, and unreachable advertised addresses. */
import type { ConnectionInfo, Endpoint } from '../../api/context.ts';
import { hostAndPort } from '../../basics/host-and-port.ts';
import { unmappedAddress } from '../../basics/java-address.ts';
import type { Cause } from '../../inspect/explain/cause.ts';
import type { RunningBroker } from '../broker-access.ts';
import { type Client, type ClientError, clientOf } from '../client-errors.ts';
import type { ConnectionCloseReason } from '../../server/interceptor.ts';
import { notesOf } from '../client-notes.ts';

type Advice = Pick<Cause, 'cause' | 'remedy'>;

const SAME_PROTOCOL = "Set the client's security.protocol to that of the listener, or connect to another listener";

const REFUSALS: { readonly [R in ConnectionCloseReason]: Advice } = {
  login: { cause: 'A client fails to log in', remedy: 'Check its user name, password, sasl.mechanism and security.protocol' },
  tls: {
    cause: 'The TLS handshake of a client fails',
    remedy: `${SAME_PROTOCOL}. Check that the client trusts the broker's certificate, that it names the host, and the client's own certificate`,
  },
  protocol: { cause: 'A client speaks TLS or another protocol to a listener that expects plain text', remedy: SAME_PROTOCOL },
  size: {
    cause: 'A client sends requests that are larger than socket.request.max.bytes',
    remedy: 'Lower max.request.size in the producer, or raise socket.request.max.bytes of the broker',
  },
  request: {
    cause: 'A client sends requests that the broker cannot answer',
    remedy: "Update the client's library, and remove a fixed protocol version from its settings",
  },
  limit: {
    cause: 'A host has too many connections',
    remedy: 'Reuse and close clients, or raise max.connections.per.ip of the broker',
  },
};

export function adviceOnRefusal(refusal: ConnectionCloseReason, { reason = '', listenerName }: ClientError): Advice {
  if (!reason.includes('before SaslHandshake')) return REFUSALS[refusal];
  return {
    cause: `A client does not log in, although the listener ${listenerName} requires SASL`,
    remedy:
      'Set security.protocol to SASL_PLAINTEXT or SASL_SSL in the client. Without it, a user name and a password are ignored',
  };
}

/** Whether the client has connected again since the error, and has got further. */
export function hasReturned({ clientId, host, lastMs }: ClientError, { connections }: RunningBroker): boolean {
  return [...connections()].some(
    (one) => notesOf(one).hasArrived && one.openedAtMs > lastMs && one.remoteHost === host && one.clientId === clientId,
  );
}

/** Finds clients that were given an address that they do not know, and have sent nothing but requests for metadata. */
export function strandedClients(
  { services, connections, clientErrors }: RunningBroker,
  sinceMs: number,
  concerns: (client: Client) => boolean,
): readonly Cause[] {
  const open = [...connections()]
    .filter(({ api }) => api !== undefined)
    .map((one) => ({ ...clientOf(one, one.clientId), ...endsOf(one), hasArrived: notesOf(one).hasArrived }));
  const all = [...open, ...clientErrors.visits.filter(({ hasArrived, lastMs }) => hasArrived || lastMs >= sinceMs)];
  return all.flatMap((client) => {
    const { host, listenerName, clientId, localHost, localPort } = client;
    if (!concerns(client)) return [];
    if (all.some((one) => one.hasArrived && one.host === host && one.listenerName === listenerName)) return [];
    const endpoint = services.endpointOf(services.nodeId, { listenerName, localHost, localPort } as ConnectionInfo);
    if (endpoint === undefined || all.some((one) => isAt(endpoint, one))) return [];
    const address = hostAndPort({ host: unmappedAddress(localHost), port: localPort });
    return {
      basis: 'guess',
      cause: `A client has not connected to the advertised address ${hostAndPort(endpoint)}`,
      evidence: `${clientId || 'A client'} at ${host} reached the listener ${listenerName} at ${address}, and has requested only metadata`,
      remedy:
        'Set advertised.listeners to an address that clients can reach, or remove it: then each client gets the address that it connected to',
    };
  });
}

type Ends = Pick<ConnectionInfo, 'localHost' | 'localPort'>;

const endsOf = ({ localHost, localPort }: Ends): Ends => ({ localHost, localPort });

/** In a container, the advertised localhost is not the address at which connections arrive. */
function isAt({ host, port }: Endpoint, { localHost, localPort }: Ends): boolean {
  const address = unmappedAddress(localHost);
  return port === localPort && (host === address || (host === 'localhost' && /^(?:127\.|::1$)/.test(address)));
}
