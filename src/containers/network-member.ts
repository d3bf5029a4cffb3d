/**
 * The networks and host names of a container, real or simulated by Blumfeld, and the hosts that it
 * wants to reach.
 */
import { type ContainerConfig, listCommandWords } from './messages.ts';

export interface NetworkName {
  readonly Id: string;
  readonly Name: string;
}

/** Docker's built-in networks, in which containers cannot reach each other by name. */
export const BUILT_IN_NETWORKS = ['bridge', 'default', 'host', 'none'];

interface Endpoint {
  readonly networkId: string;
  readonly aliases: readonly string[];
}

export class NetworkMember {
  readonly image: string;
  readonly endpointByNetworkName = new Map<string, Endpoint>();
  readonly #ownNames: readonly string[];
  readonly #neededHosts: ReadonlySet<string>;

  constructor(config: ContainerConfig, ownNames: readonly string[] = []) {
    this.image = config.Image ?? '';
    this.#ownNames = ownNames;
    this.#neededHosts = findNeededHosts(config);
  }

  get hostNames(): readonly string[] {
    return [
      ...this.#ownNames,
      ...[...this.endpointByNetworkName.values()].flatMap(({ aliases }) => aliases),
    ];
  }

  join({ Id, Name }: NetworkName, aliases: readonly string[]): void {
    this.endpointByNetworkName.set(Name, { networkId: Id, aliases });
  }

  sharesNetworkWith(other: NetworkMember): boolean {
    return [...this.endpointByNetworkName.keys()].some(
      (name) => !BUILT_IN_NETWORKS.includes(name) && other.endpointByNetworkName.has(name),
    );
  }

  /**
   * Returns the host name of `other` that appears in this container's variables or command, or in
   * `command` if that is given. Undefined if there is none, or if the two share no network.
   */
  findNeededName(other: NetworkMember, command?: ContainerConfig): string | undefined {
    if (!this.sharesNetworkWith(other)) return undefined;

    const neededHosts = command === undefined ? this.#neededHosts : findNeededHosts(command);
    return other.hostNames.find((name) => neededHosts.has(name));
  }
}

/**
 * Finds the hosts that the variables and the command refer to. Only a name with a port counts,
 * because "kafka" may just as well name a database or a user.
 */
function findNeededHosts(config: ContainerConfig): ReadonlySet<string> {
  const text = [...(config.Env ?? []), ...listCommandWords(config)].join(' ');
  return new Set(text.match(/(?<![\w.-])[\w.-]+(?=:\d+(?![\w@]))/g));
}
