/**
 * Decides which authentication the schema registry, the console and the metrics require of a
 * client: at least that of a Kafka listener on the same address. This matters in a container, where
 * these HTTP ports are open on all addresses, even if the listeners are not.
 */
import { parseRegistryAddress } from '../registry/client/registry-address.ts';
import { toNormalizedAddressKey } from '../basics/java-address.ts';
import type { BrokerConfigs } from '../config/reader.ts';
import {
  CONTAINER_LISTENER_NAME,
  isLoopback,
  isWildcardHost,
  type Listener,
  parseListenerConfigs,
} from '../server/listener-config.ts';
import { SecurityProtocol, usesSasl, usesTls } from '../wire/security-protocol.ts';
import { LOOPBACK_ADDRESSES, resolveBindAddresses } from '../world/node/node-addresses.ts';
import type { RegistryConfig } from './laboratory/control-config.ts';
import type { OwnRegistryConfig } from './registry/own-registry-config.ts';

type RegistryTerms = Pick<OwnRegistryConfig, 'host' | 'demandsLogin'>;

export interface HttpAccess {
  /** Whether reading the console and the metrics needs the token. Changes always need it. */
  readonly needsToken: boolean;
  /**
   * The listener whose logins and ACLs apply to the client in the registry. Undefined if the
   * registry refuses the client.
   */
  readonly registryListener: Listener | undefined;
}

/** The address to which a client has connected. */
interface Destination {
  /** Whether only clients on this machine can use the address. */
  readonly isLocal: boolean;
  /** The hosts in `listeners` that stand for the address, apart from wildcards. */
  readonly hosts: readonly string[];
}

export function decideHttpAccess(
  settings: BrokerConfigs,
  { isLocal, hosts }: Destination,
  registry: RegistryTerms = {},
): HttpAccess {
  const { clientListeners, controllerListeners } = parseListenerConfigs(settings);
  // A dedicated controller has no client listeners, so its controller listeners decide.
  const listeners = clientListeners.length > 0 ? clientListeners : controllerListeners;
  // A client on this machine can reach every listener.
  const reachableListeners = listeners.filter(
    ({ host }) => isLocal || isWildcardHost(host) || hosts.includes(host),
  );

  const needsToken =
    reachableListeners.length === 0 ||
    listeners.some(({ securityProtocol }) => securityProtocol !== SecurityProtocol.PLAINTEXT) ||
    settings.string('authorizer.class.name') !== '';

  // A registry without its own `host` listens on a listener's address, and also on the bridge
  // networks of containers. So an address that no listener has must be that of a bridge.
  const isBridge = reachableListeners.length === 0 && registry.host === undefined;
  const portListener = selectRegistryPortListener(settings, registry);
  const isUsable = (listener: Listener): boolean =>
    portListener !== undefined && hasTlsOf(portListener, listener, settings);
  const usableListeners = (
    isBridge ? listeners.filter(({ name }) => name === CONTAINER_LISTENER_NAME) : reachableListeners
  ).filter(isUsable);

  // If a usable listener needs no login, the node's first listener is preferred. That is safe,
  // since it cannot demand less than no login.
  const admitsEveryone = usableListeners.some((listener) => !demandsLogin(listener, settings));
  const firstListeners = admitsEveryone ? listeners.slice(0, 1).filter(isUsable) : [];
  const registryListener = [...firstListeners, ...usableListeners].find(
    (listener) => isLocal || registry.demandsLogin !== true || demandsLogin(listener, settings),
  );

  return { needsToken, registryListener };
}

/**
 * Whether the registry's URL contains a login. The console shows whatever that login may read, so
 * it then requires its token on every address.
 */
export const hasRegistryLogin = ({ schemaRegistry }: RegistryConfig): boolean =>
  parseRegistryAddress(schemaRegistry ?? '')?.login !== undefined;

/**
 * Resolves the listeners' hosts, and returns a function that gives the `HttpAccess` for the local
 * address of a connection.
 */
export async function loadHttpAccess(
  settings: BrokerConfigs,
  registry?: RegistryTerms,
): Promise<(localAddress: string) => HttpAccess> {
  const { clientListeners, controllerListeners } = parseListenerConfigs(settings);
  const boundHosts = await Promise.all(
    [...clientListeners, ...controllerListeners].map(async ({ host }) => ({
      host,
      addresses: (await resolveBindAddresses(host).catch(() => [])).map(toNormalizedAddressKey),
    })),
  );

  const accessByAddress = new Map<string, HttpAccess>();
  return (localAddress) =>
    accessByAddress.getOrInsertComputed(localAddress, () => {
      const hosts = boundHosts
        .filter(({ addresses }) => addresses.includes(toNormalizedAddressKey(localAddress)))
        .map(({ host }) => host);
      const isLocal = LOOPBACK_ADDRESSES.includes(localAddress);
      return decideHttpAccess(settings, { isLocal, hosts }, registry);
    });
}

/**
 * Selects the listener whose TLS settings the registry's port uses, on all its addresses. That is
 * the first listener, unless its TLS is weaker than that of every listener that other machines can
 * reach. Then it is the first of those.
 */
export function selectRegistryPortListener(
  settings: BrokerConfigs,
  { host }: RegistryTerms,
): Listener | undefined {
  const { clientListeners } = parseListenerConfigs(settings);
  const [firstListener] = clientListeners;
  if (host === undefined || firstListener === undefined) return firstListener;

  const networkListeners = clientListeners.filter((listener) => !isLoopback(listener.host));
  return networkListeners.some((listener) => hasTlsOf(firstListener, listener, settings))
    ? firstListener
    : (networkListeners[0] ?? firstListener);
}

/** Whether a client needs a password, a token or a certificate. */
export const demandsLogin = (listener: Listener, settings: BrokerConfigs): boolean =>
  usesSasl(listener.securityProtocol) || readClientAuth(listener, settings) === 'required';

/**
 * Whether the TLS of `portListener` is at least as strict as that of `listener`: it has TLS if that
 * does, and demands certificates from the same trust store if that demands any.
 */
function hasTlsOf(portListener: Listener, listener: Listener, settings: BrokerConfigs): boolean {
  if (!usesTls(listener.securityProtocol)) return true;
  if (!usesTls(portListener.securityProtocol)) return false;
  if (readClientAuth(listener, settings) !== 'required') return true;

  const hasSameTruststore = ['ssl.truststore.location', 'ssl.truststore.certificates'].every(
    (name) =>
      readListenerSetting(listener, name, settings) ===
      readListenerSetting(portListener, name, settings),
  );
  return hasSameTruststore && readClientAuth(portListener, settings) === 'required';
}

/**
 * Returns the listener's effective `ssl.client.auth`. With SASL, only the setting with the
 * listener's prefix counts (KIP-684).
 */
function readClientAuth(listener: Listener, settings: BrokerConfigs): string {
  if (!usesTls(listener.securityProtocol)) return 'none';

  const name = 'ssl.client.auth';
  const commonValue = usesSasl(listener.securityProtocol) ? undefined : settings.optional(name);
  const value = readListenerSetting(listener, name, settings) ?? commonValue;
  return value?.trim().toLowerCase() || 'none';
}

const readListenerSetting = (
  listener: Listener,
  name: string,
  settings: BrokerConfigs,
): string | undefined =>
  settings.explicit().get(`listener.name.${listener.name.toLowerCase()}.${name}`);
