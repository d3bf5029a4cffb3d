/**
 * The addresses that Metadata and FindCoordinator return. `advertised.listeners` takes precedence.
 * If it is not set, clients get the address and port to which they connected, so localhost, a
 * container's name and a second network all work at once. TLS clients get the host name that they
 * requested, because the certificate has to match that name. In a cluster with several brokers,
 * clients get the address that each broker has registered: clients close their connections to a
 * broker whose address differs from the previous response. If the brokers have registered loopback
 * addresses, they share a machine, and a client from outside gets the host to which it connected.
 */
import type { ConnectionInfo, Endpoint } from '../api/context.ts';
import { unmapIpv4Address } from '../basics/java-address.ts';
import type { ListenerEndpoint } from '../machine/metadata/broker-image.ts';
import type { MetadataImage } from '../machine/metadata/image.ts';
import {
  isLoopback,
  isWildcardHost,
  type Listener,
  type ListenerAddress,
} from './listener-config.ts';

/**
 * The concrete addresses that this broker registers for other nodes and tools. `boundListeners`
 * contains the actual ports.
 */
export function buildRegistrationEndpoints(
  boundListeners: readonly Listener[],
  advertisedByListener: ReadonlyMap<string, ListenerAddress>,
): ListenerEndpoint[] {
  return boundListeners.map(({ name, host, port, securityProtocol }) => {
    const advertisedAddress = advertisedByListener.get(name);
    // If the host is 0.0.0.0 and the advertised address has none, register 127.0.0.1, not
    // localhost: a container may publish the ports of `cluster --host 0.0.0.0` only for IPv4.
    const loopback =
      host === '0.0.0.0' && advertisedAddress !== undefined ? '127.0.0.1' : 'localhost';
    return {
      name,
      host: advertisedAddress?.host || (isWildcardHost(host) ? loopback : host),
      port:
        advertisedAddress === undefined || advertisedAddress.port === 0
          ? port
          : advertisedAddress.port,
      securityProtocol,
    };
  });
}

export interface EndpointsOptions {
  readonly nodeId: number;
  readonly rack: string | null;
  readonly image: MetadataImage;
  readonly advertisedByListener: ReadonlyMap<string, ListenerAddress>;
}

/** Returns a function that gives a broker's address for the client of a connection. */
export function createEndpointLookup({
  nodeId,
  rack,
  image,
  advertisedByListener,
}: EndpointsOptions) {
  return (brokerId: number, connection: ConnectionInfo): Endpoint | undefined => {
    const broker = image.brokers.get(brokerId);
    const registeredEndpoint = findEndpoint(broker, connection);
    const advertisedAddress = advertisedByListener.get(connection.listenerName);

    const usesLocalAddress =
      brokerId === nodeId &&
      (image.brokers.size < 2 || !isReachable(registeredEndpoint, connection));
    if (usesLocalAddress) {
      const host = advertisedAddress?.host || getConnectedHost(connection);
      const port =
        advertisedAddress === undefined || advertisedAddress.port === 0
          ? connection.localPort
          : advertisedAddress.port;
      return { nodeId, host, port, rack };
    }

    if (broker === undefined || registeredEndpoint === undefined) return undefined;

    const isOnThisMachine =
      !advertisedAddress?.host &&
      !isReachable(registeredEndpoint, connection) &&
      !isReachable(findEndpoint(image.brokers.get(nodeId), connection), connection);
    return {
      nodeId: brokerId,
      host: isOnThisMachine ? getConnectedHost(connection) : registeredEndpoint.host,
      port: registeredEndpoint.port,
      rack: broker.rack,
    };
  };
}

const findEndpoint = (
  broker: { readonly endpoints: readonly ListenerEndpoint[] } | undefined,
  { listenerName }: ConnectionInfo,
): ListenerEndpoint | undefined => broker?.endpoints.find(({ name }) => name === listenerName);

const getConnectedHost = ({ serverName, localHost }: ConnectionInfo): string =>
  serverName || unmapIpv4Address(localHost);

/**
 * Whether the client can use the registered address. It cannot if there is none, or if it is a
 * loopback address and the client has connected through another interface.
 */
const isReachable = (
  registeredEndpoint: ListenerEndpoint | undefined,
  { localHost }: ConnectionInfo,
): boolean =>
  registeredEndpoint !== undefined &&
  (!isLoopback(registeredEndpoint.host) || isLoopback(unmapIpv4Address(localHost)));
