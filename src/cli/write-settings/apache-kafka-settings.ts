/**
 * Adds the settings that only Apache Kafka needs. Even a single node of Apache Kafka reaches its
 * controller and its own partitions over the network, so it needs listeners and rights for that.
 */
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { DEFAULT_PORT } from '../../config/default-port.ts';
import {
  getControllerAddresses,
  hasMultipleControllers,
  isBroker,
  isBrokerOnly,
} from '../../broker/roles.ts';
import type { Settings } from '../../broker/settings/settings.ts';
import {
  INTER_NODE_LISTENER_NAME,
  parseSecurityProtocolMap,
} from '../../config/listener-protocols.ts';
import {
  createNodePassword,
  generateLoginSettings,
  generateSuperUserSettings,
} from '../../security/auto/node-login-settings.ts';
import {
  isWildcardHost,
  type ListenerAddress,
  type ListenerConfigs,
  parseListenerConfigs,
} from '../../server/listener-config.ts';
import { SecurityProtocol, usesSasl } from '../../wire/security-protocol.ts';
import type { Random } from '../../world/random.ts';

const PROTOCOL_MAP_SETTING = 'listener.security.protocol.map';
/** The host of the added listeners, so that the migration opens no port to other machines. */
const LOCAL_HOST = 'localhost';

/**
 * Returns the node's settings, including the defaults that Blumfeld sets, plus the listeners and
 * logins that Apache Kafka needs. Throws SettingsError.
 */
export function completeForApacheKafka(
  settings: Settings,
  random: Random,
): ReadonlyMap<string, string> {
  const values = new Map(settings.explicit());
  // Nodes that talk to other nodes already have their listeners and logins.
  if (isBrokerOnly(settings) || hasMultipleControllers(settings)) return values;

  const listenerConfigs = parseListenerConfigs(settings);
  const { clientListeners, controllerListeners, advertisedByListener } = listenerConfigs;
  const needsLogin =
    hasAuthorizer(settings) ||
    clientListeners.some(({ securityProtocol }) => securityProtocol !== SecurityProtocol.PLAINTEXT);
  const password = needsLogin ? createNodePassword(random) : undefined;
  values.set('listeners', settings.list('listeners').join());
  const usedPorts = [...clientListeners, ...controllerListeners].map(({ port }) => port);

  const [quorumAddress] = getControllerAddresses(settings);
  const controllerListener = controllerListeners[0] ?? {
    name: (settings.list('controller.listener.names')[0] ?? 'CONTROLLER').toUpperCase(),
    ...(quorumAddress ?? { host: LOCAL_HOST, port: findUnusedPort(usedPorts) }),
  };
  if (controllerListeners.length === 0) {
    addListener(values, settings, controllerListener, password);
    if (needsLogin) values.set('sasl.mechanism.controller.protocol', 'PLAIN');
  }
  if (quorumAddress === undefined) {
    const { host, port } = advertisedByListener.get(controllerListener.name) ?? controllerListener;
    const address = { host: isWildcardHost(host) ? LOCAL_HOST : host, port };
    values.set('controller.quorum.bootstrap.servers', formatHostAndPort(address));
  }

  if (isBroker(settings) && !hasUsableInterBrokerListener(settings, listenerConfigs)) {
    const port = findUnusedPort([...usedPorts, controllerListener.port]);
    addListener(
      values,
      settings,
      { name: INTER_NODE_LISTENER_NAME, host: LOCAL_HOST, port },
      password,
    );
    values.set('inter.broker.listener.name', INTER_NODE_LISTENER_NAME);
    values.delete('security.inter.broker.protocol');
    if (needsLogin) values.set('sasl.mechanism.inter.broker.protocol', 'PLAIN');
  }

  // Add the controller's listener to the protocol map. Apache Kafka assumes PLAINTEXT for it only
  // if no map is set and no listener is secured.
  if (!parseSecurityProtocolMap(values).has(controllerListener.name)) {
    setProtocol(values, settings, controllerListener.name, 'PLAINTEXT');
  }
  return values;
}

export function getInterBrokerListenerName(values: ReadonlyMap<string, string>): string {
  const name =
    values.get('inter.broker.listener.name') ??
    values.get('security.inter.broker.protocol') ??
    'PLAINTEXT';
  return name.trim().toUpperCase();
}

const hasAuthorizer = (settings: Settings): boolean =>
  Boolean(settings.optional('authorizer.class.name'));

function hasUsableInterBrokerListener(
  settings: Settings,
  { clientListeners, controllerListeners }: ListenerConfigs,
): boolean {
  const listenerName = getInterBrokerListenerName(settings.explicit());
  const listener = clientListeners.find(({ name }) => name === listenerName);
  if (listener === undefined) return false;

  // With an authorizer, a node without a controller listener gets a new inter-broker listener. No
  // other broker could ever join that node, so its existing listeners are not known to grant a
  // broker the rights that it needs.
  if (hasAuthorizer(settings) && controllerListeners.length === 0) return false;
  return (
    !usesSasl(listener.securityProtocol) ||
    settings.explicit().has('sasl.mechanism.inter.broker.protocol')
  );
}

function findUnusedPort(usedPorts: readonly number[]): number {
  let port = (usedPorts[0] || DEFAULT_PORT) + 1;
  while (usedPorts.includes(port)) port++;
  return port;
}

function addListener(
  values: Map<string, string>,
  settings: Settings,
  listener: ListenerAddress,
  password: string | undefined,
): void {
  const text = `${listener.name}://${formatHostAndPort(listener)}`;
  for (const name of ['listeners', 'advertised.listeners']) {
    if (values.get(name)) values.set(name, `${values.get(name)},${text}`);
  }

  setProtocol(
    values,
    settings,
    listener.name,
    password === undefined ? 'PLAINTEXT' : 'SASL_PLAINTEXT',
  );
  if (password === undefined) return;

  // Without a login, the node would be User:ANONYMOUS, and every client would share its rights.
  const loginSettings = [
    ...generateLoginSettings(listener.name, password),
    ...generateSuperUserSettings(settings.explicit()),
  ];
  for (const [name, value] of loginSettings) values.set(name, value);
}

function setProtocol(
  values: Map<string, string>,
  settings: Settings,
  listenerName: string,
  protocol: string,
): void {
  if (!values.has(PROTOCOL_MAP_SETTING)) {
    values.set(PROTOCOL_MAP_SETTING, settings.string(PROTOCOL_MAP_SETTING));
  }

  const protocols = parseSecurityProtocolMap(values).set(listenerName, protocol);
  values.set(PROTOCOL_MAP_SETTING, [...protocols].map((pair) => pair.join(':')).join());
}
