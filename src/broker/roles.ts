/**
 * The roles of this node: a combined broker and controller, which is the default; a broker with a remote controller; or a
 * dedicated controller. A quorum always has a single voter here, so settings for several voters are refused.
 */
import type { BrokerConfigs } from '../config/reader.ts';
import type { Address } from '../client/connections/broker-connection.ts';
import { SettingsError } from '../config/settings-error.ts';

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
  const voters = votersOf(settings);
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
  const other = voters.find(({ id }) => id !== nodeId);
  if (other !== undefined) {
    throw new SettingsError(
      `controller.quorum.voters names node ${other.id}: a Blumfeld controller is the only voter of its quorum; name node.id=${nodeId} alone or leave it out`,
    );
  }
  if (servers.length > 1) {
    throw new SettingsError(
      'controller.quorum.bootstrap.servers names several controllers: a Blumfeld controller is the only voter of its quorum; leave it out',
    );
  }
}

/** Addresses at which this node looks for the quorum's controllers. */
export function controllerAddresses(settings: BrokerConfigs): readonly Address[] {
  const servers = bootstrapServers(settings);
  return servers.length > 0 ? servers : votersOf(settings);
}

function votersOf(settings: BrokerConfigs): readonly (Address & { readonly id: number })[] {
  return settings.list('controller.quorum.voters').map((voter) => {
    const [, id, server = ''] = /^(\d+)@(.+)$/.exec(voter) ?? [];
    const address = addressOf(server);
    if (id === undefined || address === undefined) {
      throw new SettingsError(`Invalid value ${voter} for configuration controller.quorum.voters: write id@host:port`);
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

function addressOf(text: string): Address | undefined {
  const [, ipv6, host = ipv6, port] = /^(?:\[(.+)\]|(.+)):(\d+)$/.exec(text) ?? [];
  return host === undefined ? undefined : { host, port: Number(port) };
}
