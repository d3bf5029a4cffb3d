/**
 * The roles of this node: a combined broker and controller, which is the default; a broker with a remote controller; or a
 * dedicated controller. Also the settings that name the controllers.
 */
import type { BrokerConfigs } from '../config/reader.ts';
import type { Address } from '../client/connections/broker-connection.ts';
import { SettingsError } from '../config/settings-error.ts';
import type { ListedVoter } from '../host/quorum/quorum-service.ts';
import type { ListenerConfigs } from '../server/listener-config.ts';

const has = (settings: BrokerConfigs, role: string): boolean => settings.list('process.roles').includes(role);

/** Whether this is a broker with a remote controller. */
export const isMember = (settings: BrokerConfigs): boolean => !has(settings, 'controller');

export const isBroker = (settings: BrokerConfigs): boolean => has(settings, 'broker');

/** Throws SettingsError if the roles or voters in the settings are not supported. */
export function checkRoles(settings: BrokerConfigs): void {
  const roles = settings.list('process.roles');
  const unknown = roles.find((role) => role !== 'broker' && role !== 'controller');
  if (unknown !== undefined || roles.length === 0 || new Set(roles).size < roles.length) {
    throw new SettingsError(`Invalid value ${roles.join(',')} for configuration process.roles: write broker, controller or both`);
  }
  const nodeId = settings.int('node.id');
  if (settings.explicit().has('broker.id') && settings.int('broker.id') !== nodeId) {
    throw new SettingsError(
      `\`node.id\` and \`broker.id\` must be set to the same value: they are ${nodeId} and ${settings.int('broker.id')}; leave broker.id out`,
    );
  }
  if (nodeId < 0) throw new SettingsError(`Invalid value ${nodeId} for configuration node.id: Value must be at least 0`);
  const voters = listedVoters(settings);
  const repeated = voters.find(({ id }, index) => voters.findIndex((one) => one.id === id) < index);
  if (repeated !== undefined && !isMember(settings))
    throw new SettingsError(`controller.quorum.voters names node ${repeated.id} twice; give each controller its own id`);
  const servers = bootstrapServers(settings);
  if (isMember(settings)) {
    if (voters.length + servers.length === 0) {
      throw new SettingsError(
        'process.roles=broker needs a controller: set controller.quorum.bootstrap.servers=HOST:PORT, or process.roles=broker,controller for a broker on its own',
      );
    }
    const own = voters.find(({ id }) => id === nodeId);
    if (own === undefined) return;
    throw new SettingsError(`node.id=${nodeId} is a controller in controller.quorum.voters; give this broker another id`);
  }
  const [only, ...others] = voters;
  if (only === undefined || only.id === nodeId || others.length > 0) return;
  throw new SettingsError(
    `controller.quorum.voters names node ${only.id}, but not this controller: add node.id=${nodeId} to it on all nodes, or set process.roles=broker`,
  );
}

/** Apache Kafka refuses to start a node that has a listener of a role that it lacks. */
export function foreignListeners(settings: BrokerConfigs, { client, controller }: ListenerConfigs): readonly string[] {
  const foreign = [...(isBroker(settings) ? [] : client), ...(isMember(settings) ? controller : [])];
  const role = isBroker(settings) ? 'broker' : 'controller';
  return foreign.map(
    ({ name }) =>
      `process.roles=${role} has no use for the listener ${name}, and Apache Kafka would not start: remove it from listeners`,
  );
}

/** Addresses at which this node looks for the quorum's controllers. */
export function controllerAddresses(settings: BrokerConfigs): readonly Address[] {
  const servers = bootstrapServers(settings);
  return servers.length > 0 ? servers : listedVoters(settings);
}

/** Whether the settings name several controllers. The metadata log may name them instead. */
export const namesSeveralControllers = (settings: BrokerConfigs): boolean =>
  listedVoters(settings).length > 1 || bootstrapServers(settings).length > 1;

/** The voters in `controller.quorum.voters`, in the listed order. */
export function listedVoters(settings: BrokerConfigs): readonly ListedVoter[] {
  return settings.list('controller.quorum.voters').map((voter) => {
    const [, id, server = ''] = /^(\d+)@(.+)$/.exec(voter) ?? [];
    const address = addressOf(server);
    if (id === undefined || address === undefined) {
      throw new SettingsError(
        `Invalid value ${voter} for configuration controller.quorum.voters: write id@host:port, with commas between the voters`,
      );
    }
    return { id: Number(id), ...address };
  });
}

function bootstrapServers(settings: BrokerConfigs): readonly Address[] {
  return settings.list('controller.quorum.bootstrap.servers').map((server) => {
    const address = addressOf(server);
    if (address !== undefined) return address;
    throw new SettingsError(
      `Failed to parse host name from ${server} for the configuration controller.quorum.bootstrap.servers. Each entry should be in the form "{host}:{port}"`,
    );
  });
}

export function addressOf(text: string): Address | undefined {
  const [, ipv6, host = ipv6, port] = /^(?:\[([^\]]+)\]|([^\s@;]+)):(\d+)$/.exec(text) ?? [];
  return host === undefined || Number(port) > 65535 ? undefined : { host, port: Number(port) };
}
