/** Parses and validates the configs of listeners. Error messages are close to Kafka's. */
import { toNormalizedAddressKey } from '../basics/java-address.ts';
import { appendToMultiMap } from '../basics/map-entries.ts';
import type { BrokerConfigs } from '../config/reader.ts';
import { splitCommaList } from '../config/list.ts';
import { SecurityProtocol, type SecurityProtocolName } from '../wire/security-protocol.ts';
import { SettingsError } from '../config/settings-error.ts';

/**
 * A listener's address, as configured or as bound. Not to be confused with ListenerEndpoint, which
 * the metadata stores, or Endpoint, which clients get and which also has the node's id.
 */
export interface ListenerAddress {
  /** The listener's name in upper case, as in Kafka. */
  readonly name: string;
  /** The host without brackets; empty for all interfaces. */
  readonly host: string;
  readonly port: number;
}

export interface Listener extends ListenerAddress {
  readonly securityProtocol: SecurityProtocol;
}

export interface ListenerConfigs {
  /** Client listeners; empty for a dedicated controller. */
  readonly clientListeners: readonly Listener[];
  /** Controller listeners (`controller.listener.names`), where other brokers join. */
  readonly controllerListeners: readonly Listener[];
  /**
   * Advertised addresses by listener name. A listener without an entry advertises the address to
   * which each client connected.
   */
  readonly advertisedByListener: ReadonlyMap<string, ListenerAddress>;
}

/**
 * A listener with this name also accepts connections from containers, on the bridge networks of
 * their engine, such as Docker.
 */
export const CONTAINER_LISTENER_NAME = 'FOR_CONTAINERS';

const ADDRESS_PATTERN = /^([A-Za-z0-9_-]+):\/\/(?:\[([0-9A-Fa-f:.%\w]*)\]|([\w\-%.]*)):(-?\d+)$/;
const WILDCARD_HOSTS = new Set(['', '0.0.0.0', '0:0:0:0:0:0:0:0']);
const LOOPBACK_PATTERN = /^(?:localhost|127\.\d+\.\d+\.\d+|::1)$/;
const SECURITY_PROTOCOLS = Object.keys(SecurityProtocol);

/** Parses and validates the listener settings. Throws SettingsError. */
export function parseListenerConfigs(settings: BrokerConfigs): ListenerConfigs {
  const addresses = parseAddresses(settings, 'listeners');
  requireDistinctListeners(addresses, settings);

  const controllerNames = new Set(
    settings.list('controller.listener.names').map((name) => name.toUpperCase()),
  );
  const protocols = parseProtocolMap(settings, controllerNames);
  const allListeners = addresses.map((address) => ({
    ...address,
    securityProtocol: requireProtocol(address.name, protocols),
  }));

  const clientListeners = allListeners.filter(({ name }) => !controllerNames.has(name));
  if (clientListeners.length === 0 && settings.list('process.roles').includes('broker')) {
    throw new SettingsError(
      `listeners=${settings.string('listeners')} has no listener for clients, only those in controller.listener.names; add one, such as PLAINTEXT://:9092`,
    );
  }

  const allAdvertisedByListener = parseAdvertisedListeners(settings, controllerNames);
  const advertisedByListener = new Map(
    [...allAdvertisedByListener].filter(([name]) => !controllerNames.has(name)),
  );
  for (const name of advertisedByListener.keys()) {
    if (clientListeners.some((listener) => listener.name === name)) continue;
    throw new SettingsError(
      `advertised.listeners names ${name}, which is not in listeners=${settings.string('listeners')}; add it there or leave it out`,
    );
  }

  requireKnownNames(allListeners, advertisedByListener, settings);
  return {
    clientListeners,
    controllerListeners: allListeners.filter(({ name }) => controllerNames.has(name)),
    advertisedByListener: allAdvertisedByListener,
  };
}

export function isWildcardHost(host: string): boolean {
  return WILDCARD_HOSTS.has(toNormalizedAddressKey(host));
}

export const isLoopback = (host: string): boolean => LOOPBACK_PATTERN.test(host);

function parseAddresses(
  settings: BrokerConfigs,
  setting: 'listeners' | 'advertised.listeners',
): ListenerAddress[] {
  return settings.list(setting).map((text) => {
    const [, name, ipv6, host, port] = ADDRESS_PATTERN.exec(text) ?? [];
    const portNumber = Number(port);
    const isPortValid = portNumber >= 0 && portNumber <= 65535;
    if (name === undefined || !isPortValid) {
      throw new SettingsError(
        `Invalid value ${text} for configuration ${setting}: Unable to parse it; write NAME://host:port`,
      );
    }

    return { name: name.toUpperCase(), host: ipv6 ?? host ?? '', port: portNumber };
  });
}

function requireDistinctListeners(
  listeners: readonly ListenerAddress[],
  settings: BrokerConfigs,
): void {
  const text = settings.optional('listeners') ?? '';
  if (listeners.length === 0) throw new SettingsError('listeners is empty; write NAME://host:port');
  if (new Set(listeners.map(({ name }) => name)).size < listeners.length) {
    throw new SettingsError(`Each listener must have a different name, listeners: ${text}`);
  }

  const listenersByPort = new Map<number, ListenerAddress[]>();
  for (const listener of listeners) {
    if (listener.port !== 0) appendToMultiMap(listenersByPort, listener.port, listener);
  }
  for (const listenersOnPort of listenersByPort.values()) {
    if (listenersOnPort.length > 1 && !areDistinctHosts(listenersOnPort)) {
      throw new SettingsError(
        `Each listener must have a different port unless their addresses differ, listeners: ${text}`,
      );
    }
  }
}

function areDistinctHosts(listeners: readonly ListenerAddress[]): boolean {
  const hosts = listeners.map(({ host }) => toNormalizedAddressKey(host));
  return !hosts.some(isWildcardHost) && new Set(hosts).size === hosts.length;
}

/**
 * Returns the security protocol of a listener on other nodes; PLAINTEXT if the map has no entry.
 * Throws SettingsError.
 */
export function resolveSecurityProtocol(
  listenerName: string,
  settings: BrokerConfigs,
): SecurityProtocol {
  const controllerNames = new Set(
    settings.list('controller.listener.names').map((name) => name.toUpperCase()),
  );
  return (
    parseProtocolMap(settings, controllerNames).get(listenerName) ?? SecurityProtocol.PLAINTEXT
  );
}

function parseProtocolMap(
  settings: BrokerConfigs,
  controllerNames: ReadonlySet<string>,
): Map<string, SecurityProtocol> {
  const hasExplicitMap = settings.explicit().has('listener.security.protocol.map');
  const protocolsByListener = new Map<string, SecurityProtocol>();
  if (!hasExplicitMap) {
    for (const name of controllerNames) protocolsByListener.set(name, SecurityProtocol.PLAINTEXT);
  }

  for (const entry of settings.string('listener.security.protocol.map').split(',')) {
    if (entry.trim() === '') continue;

    const [name = '', protocol = '', ...extraParts] = entry.trim().split(':');
    const isValid =
      name !== '' && extraParts.length === 0 && SECURITY_PROTOCOLS.includes(protocol.toUpperCase());
    if (!isValid) {
      throw new SettingsError(
        `Invalid value ${entry} for configuration listener.security.protocol.map: write LISTENER:PROTOCOL, one of ${SECURITY_PROTOCOLS.join(', ')}`,
      );
    }

    protocolsByListener.set(
      name.toUpperCase(),
      SecurityProtocol[protocol.toUpperCase() as SecurityProtocolName],
    );
  }

  return protocolsByListener;
}

function requireProtocol(
  name: string,
  protocols: ReadonlyMap<string, SecurityProtocol>,
): SecurityProtocol {
  const protocol = protocols.get(name);
  if (protocol !== undefined) return protocol;
  throw new SettingsError(
    `No security protocol defined for listener ${name}; add ${name}:PLAINTEXT to listener.security.protocol.map`,
  );
}

/**
 * Throws SettingsError if early.start.listeners or the inter-broker settings name a listener that
 * does not exist. Apache Kafka refuses to start then, so this broker does, too, even where the
 * setting has no effect here.
 */
function requireKnownNames(
  allListeners: readonly ListenerAddress[],
  advertisedByListener: ReadonlyMap<string, ListenerAddress>,
  settings: BrokerConfigs,
): void {
  const controllerNames = settings.list('controller.listener.names');
  const isKnown = (name: string): boolean =>
    controllerNames.includes(name) || allListeners.some((listener) => listener.name === name);

  const earlyListeners = splitCommaList(settings.explicit().get('early.start.listeners') ?? '');
  const unknownEarlyListener = earlyListeners.find((name) => !isKnown(name));
  if (unknownEarlyListener !== undefined) {
    throw new SettingsError(
      `early.start.listeners contains listener ${unknownEarlyListener}, but this is not contained in listeners or controller.listener.names`,
    );
  }

  // A dedicated controller does not use the inter-broker listener, and Apache Kafka does not check
  // it.
  if (!settings.list('process.roles').includes('broker')) return;

  const listenerNameConfig = 'inter.broker.listener.name';
  const protocolConfig = 'security.inter.broker.protocol';
  const explicitConfigs = settings.explicit();
  if (explicitConfigs.has(listenerNameConfig) && explicitConfigs.has(protocolConfig)) {
    throw new SettingsError(
      `Only one of ${listenerNameConfig} and ${protocolConfig} should be set.`,
    );
  }

  const setting = explicitConfigs.has(listenerNameConfig) ? listenerNameConfig : protocolConfig;
  const interBrokerListener = settings.string(setting);

  const availableNames =
    advertisedByListener.size > 0
      ? [...advertisedByListener.keys()]
      : allListeners.map(({ name }) => name);
  const clientNames = availableNames.filter((name) => !controllerNames.includes(name));
  if (!explicitConfigs.has(setting) || clientNames.includes(interBrokerListener.toUpperCase())) {
    return;
  }

  throw new SettingsError(
    `${setting}=${interBrokerListener} must be a listener name defined in advertised.listeners. The valid options based on currently configured listeners are ${clientNames.join(',')}`,
  );
}

function parseAdvertisedListeners(
  settings: BrokerConfigs,
  controllerNames: ReadonlySet<string>,
): Map<string, ListenerAddress> {
  const advertisedByListener = new Map<string, ListenerAddress>();
  for (const address of parseAddresses(settings, 'advertised.listeners')) {
    if (address.host !== '' && isWildcardHost(address.host)) {
      // Ignore a wildcard for a controller listener: brokers then get the controller address to
      // which they connected.
      if (controllerNames.has(address.name)) continue;
      throw new SettingsError(
        `advertised.listeners cannot use the nonroutable meta-address ${address.host}. Use a routable IP address.`,
      );
    }

    if (advertisedByListener.has(address.name)) {
      throw new SettingsError(
        `Each listener must have a different name, advertised.listeners: ${settings.string('advertised.listeners')}`,
      );
    }
    advertisedByListener.set(address.name, address);
  }

  return advertisedByListener;
}

/**
 * Returns the name of the inter-broker listener. All brokers have to register a listener with this
 * name.
 */
export function getInterBrokerListenerName(settings: BrokerConfigs): string {
  return (
    settings.optional('inter.broker.listener.name') ??
    settings.string('security.inter.broker.protocol')
  ).toUpperCase();
}
