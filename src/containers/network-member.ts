/** The networks and names of a container, real or not, and the hosts that it wants to reach. */
import { type ContainerConfig, listCommandWords } from './messages.ts';

export interface NetworkName {
  readonly Id: string;
  readonly Name: string;
}

/** Containers cannot reach each other by name in these. */
export const BUILT_IN_NETWORKS = ['bridge', 'default', 'host', 'none'];

export class NetworkMember {
  readonly image: string;
  readonly hostNames: Set<string>;
  readonly networkNameById = new Map<string, string>();
  readonly #neededHosts: ReadonlySet<string>;

  constructor(config: ContainerConfig, hostNames: readonly string[] = []) {
    this.image = config.Image ?? '';
    this.hostNames = new Set(hostNames);
    this.#neededHosts = findNeededHosts(config);
  }

  join({ Id, Name }: NetworkName, aliases: readonly string[]): void {
    if (!BUILT_IN_NETWORKS.includes(Name)) this.networkNameById.set(Id, Name);
    for (const alias of aliases) this.hostNames.add(alias);
  }

  sharesNetworkWith(other: NetworkMember): boolean {
    return [...this.networkNameById.keys()].some((id) => other.networkNameById.has(id));
  }

  /** The name by which this container, or a command in it, addresses the other one. */
  findNeededName(other: NetworkMember, command?: ContainerConfig): string | undefined {
    if (!this.sharesNetworkWith(other)) return undefined;

    const neededHosts = command === undefined ? this.#neededHosts : findNeededHosts(command);
    return [...other.hostNames].find((name) => neededHosts.has(name));
  }
}

/** Only a name with a port counts, because "kafka" may just as well name a database or a user. */
function findNeededHosts(config: ContainerConfig): ReadonlySet<string> {
  const text = [...(config.Env ?? []), ...listCommandWords(config)].join(' ');
  return new Set(text.match(/(?<![\w.-])[\w.-]+(?=:\d+(?![\w@]))/g));
}
