/** Tells the user which settings form a cluster of brokers that were configured for ZooKeeper. */
import { parseSecurityProtocolMap } from '../../config/listener-protocols.ts';
import type { Settings, SettingsSource } from './settings.ts';

/**
 * The port to suggest for the controller listener. It is not Apache Kafka's usual 9093, because all
 * brokers should suggest the same port, and one of them often serves clients on 9093.
 */
const CONTROLLER_PORT = 9190;
const PROTOCOL_MAP_SETTING = 'listener.security.protocol.map';

export function formatClusterSetupAdvice(
  settings: Settings,
  sources: readonly SettingsSource[],
): string {
  const assignments = suggestClusterSettings(settings).map(
    ([name, value]) => `${formatSettingName(name, sources)}=${value}`,
  );
  return (
    `A single broker needs no change. To join several, give each its own ${formatSettingName('broker.id', sources)} and an empty data ` +
    `directory, and set ${assignments.join(' ')} with the id and host of each broker; see docs/image.md#brokers-with-zookeeper`
  );
}

function suggestClusterSettings(settings: Settings): (readonly [name: string, value: string])[] {
  const name = (settings.list('controller.listener.names')[0] ?? 'CONTROLLER').toUpperCase();
  const listeners = settings.list('listeners');
  const existingListener = listeners.find((listener) =>
    listener.toUpperCase().startsWith(`${name}:`),
  );
  const port =
    existingListener === undefined ? findUnusedPort(listeners) : parsePort(existingListener);

  const addedSettings: [string, string][] = [];
  if (existingListener === undefined) {
    addedSettings.push(['listeners', [...listeners, `${name}://:${port}`].join()]);
  }

  const protocols = parseSecurityProtocolMap(settings.explicit());
  if (protocols.size > 0 && !protocols.has(name)) {
    protocols.set(name, 'PLAINTEXT');
    const protocolMap = [...protocols].map((pair) => pair.join(':')).join();
    addedSettings.push([PROTOCOL_MAP_SETTING, protocolMap]);
  }

  return [...addedSettings, ['controller.quorum.voters', `ID@HOST:${port},ID@HOST:${port},...`]];
}

const parsePort = (listener: string): number => Number(listener.split(':').at(-1));

function findUnusedPort(listeners: readonly string[]): number {
  const usedPorts = new Set(listeners.map(parsePort));
  let port = CONTROLLER_PORT;
  while (usedPorts.has(port)) port++;
  return port;
}

/**
 * Spells a setting's name as the user has written it. A setting that the user has not set is
 * spelled in the style of their `zookeeper.connect`: as a property or as a variable.
 */
function formatSettingName(name: string, sources: readonly SettingsSource[]): string {
  const findVariableName = (setting: string) =>
    sources.findLast(({ values }) => values.has(setting))?.written?.get(setting);

  const suffix = name.toUpperCase().replaceAll('.', '_');
  return (
    findVariableName(name) ??
    findVariableName('zookeeper.connect')?.replace(/ZOOKEEPER.CONNECT/i, suffix) ??
    name
  );
}
