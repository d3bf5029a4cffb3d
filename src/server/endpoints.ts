/**
 * The addresses that Metadata and FindCoordinator return. `advertised.listeners` takes precedence. If it is not set, clients get
 * the address and port to which they connected, so localhost, a container's name and a second network all work at once. TLS
 * clients get the host name that they requested, because the certificate has to match that name. In a cluster with several
 * brokers, clients get the address that each broker has registered: clients close their connections to a broker whose address
 * differs from the previous response.
 */
import type { ConnectionInfo, Endpoint } from '../api/context.ts';
import { unmappedAddress } from '../basics/java-address.ts';
import type { ListenerEndpoint } from '../machine/metadata/broker-image.ts';
import type { MetadataImage } from '../machine/metadata/image.ts';
import { isLoopback, isWildcard, type Listener, type ListenerAddress } from './listener-config.ts';

/** The concrete addresses that this broker registers for other nodes and tools. `bound` contains the actual ports. */
export function registeredEndpoints(
  bound: readonly Listener[],
  advertised: ReadonlyMap<string, ListenerAddress>,
): ListenerEndpoint[] {
  return bound.map(({ name, host, port, securityProtocol }) => {
    const configured = advertised.get(name);
    return {
      name,
      host: configured?.host || (isWildcard(host) ? 'localhost' : host),
      port: configured === undefined || configured.port === 0 ? port : configured.port,
      securityProtocol,
    };
  });
}

export interface EndpointsOptions {
  readonly nodeId: number;
  readonly rack: string | null;
  readonly image: MetadataImage;
  readonly advertised: ReadonlyMap<string, ListenerAddress>;
}

/** See Services.endpointOf. */
export function endpointLookup({ nodeId, rack, image, advertised }: EndpointsOptions) {
  return (wanted: number, connection: ConnectionInfo): Endpoint | undefined => {
    const broker = image.brokers.get(wanted);
    const registered = broker?.endpoints.find(({ name }) => name === connection.listenerName);
    if (wanted === nodeId && (image.brokers.size < 2 || !isReachable(registered, connection))) {
      const configured = advertised.get(connection.listenerName);
      const host = configured?.host || connection.serverName || unmappedAddress(connection.localHost);
      const port = configured === undefined || configured.port === 0 ? connection.localPort : configured.port;
      return { nodeId, host, port, rack };
    }
    if (broker === undefined || registered === undefined) return undefined;
    return { nodeId: wanted, host: registered.host, port: registered.port, rack: broker.rack };
  };
}

/** Returns false for a registered loopback address if the client is on another machine. */
const isReachable = (registered: ListenerEndpoint | undefined, { localHost }: ConnectionInfo): boolean =>
  registered !== undefined && (!isLoopback(registered.host) || isLoopback(unmappedAddress(localHost)));
