/**
 * Limits on the number of connections: `max.connections` limits the total and each listener, and
 * `max.connections.per.ip`, with its overrides, limits each address. A connection above the limit
 * of its address is closed. A connection above another limit stays unread until a connection
 * closes, as in a listen backlog. The limits can change at run time.
 *
 * The total limit does not apply to the protected (inter-broker) listener, so that clients cannot
 * stop replication (KIP-402). Connections of the other listeners are closed to make room.
 *
 * `max.connection.creation.rate` is read here too, and enforced in connection-rates.ts.
 */
import { toNormalizedAddressKey } from '../basics/java-address.ts';
import { createListenerConfigReader } from '../config/listener-configs.ts';
import type { BrokerConfigs, ConfigReader } from '../config/reader.ts';
import { parseConnectionOverrides } from '../config/connection-overrides.ts';
import type { Network } from '../world/network.ts';
import { SettingsError } from '../config/settings-error.ts';

export interface ListenerLimits {
  readonly maxConnections: number;
  readonly maxPerSecond: number;
}

export interface ConnectionLimitSettings extends ListenerLimits {
  /** The listeners that have limits of their own, by their names in upper case. */
  readonly limitsByListener: ReadonlyMap<string, ListenerLimits>;
  readonly maxPerAddress: number;
  /** Limits for individual addresses. The keys come from `toNormalizedAddressKey`. */
  readonly overrides: ReadonlyMap<string, number>;
}

const LIMIT_CONFIG_PATTERN = /^(?:listener\.name\.([^.]+)\.)?max\.connection/;

export const isConnectionLimitConfig = (name: string): boolean =>
  name.includes('max.connection') && LIMIT_CONFIG_PATTERN.test(name);

const readListenerLimits = (configs: ConfigReader): ListenerLimits => ({
  maxConnections: configs.int('max.connections'),
  maxPerSecond: configs.int('max.connection.creation.rate'),
});

/**
 * The configured limits. Throws SettingsError for overrides that are not host:count, and for host
 * names that do not resolve.
 */
export async function loadConnectionLimits(
  effectiveConfigs: BrokerConfigs,
  network: Network,
): Promise<ConnectionLimitSettings> {
  const limitsByListener = new Map<string, ListenerLimits>();
  for (const name of effectiveConfigs.explicit().keys()) {
    const listenerName = LIMIT_CONFIG_PATTERN.exec(name)?.[1];
    if (listenerName === undefined) continue;

    const listenerConfigs = createListenerConfigReader(effectiveConfigs, listenerName);
    limitsByListener.set(listenerName.toUpperCase(), readListenerLimits(listenerConfigs));
  }

  return {
    ...readListenerLimits(effectiveConfigs),
    limitsByListener,
    maxPerAddress: effectiveConfigs.int('max.connections.per.ip'),
    overrides: await resolveOverrides(
      effectiveConfigs.string('max.connections.per.ip.overrides'),
      network,
    ),
  };
}

async function resolveOverrides(text: string, network: Network): Promise<Map<string, number>> {
  const name = 'max.connections.per.ip.overrides';
  const parseResult = parseConnectionOverrides(text);
  if (!parseResult.ok) {
    throw new SettingsError(
      `${name}=${text}: ${parseResult.problem}; write host:count, such as 10.0.0.1:5`,
    );
  }

  const overrides = new Map<string, number>();
  for (const [host, count] of parseResult.limitsByHost) {
    const address = await network.addressOf(host).catch(() => undefined);
    if (address === undefined) {
      throw new SettingsError(
        `${name}=${text} names ${host}, which cannot be resolved; write its address`,
      );
    }
    overrides.set(toNormalizedAddressKey(address), count);
  }

  return overrides;
}

export class ConnectionLimits {
  #limits: ConnectionLimitSettings = {
    maxConnections: Number.POSITIVE_INFINITY,
    maxPerSecond: Number.POSITIVE_INFINITY,
    limitsByListener: new Map(),
    maxPerAddress: Number.POSITIVE_INFINITY,
    overrides: new Map(),
  };
  readonly #countsByAddress = new Map<string, number>();
  readonly #countsByListener = new Map<string, number>();
  #totalCount = 0;

  configure(limits: ConnectionLimitSettings): void {
    this.#limits = limits;
  }

  /** The number of connections above the total limit. */
  get excessCount(): number {
    return Math.max(0, this.#totalCount - this.#limits.maxConnections);
  }

  getListenerLimits(listenerName: string): ListenerLimits {
    return this.#limits.limitsByListener.get(listenerName) ?? this.#limits;
  }

  isFull(listenerName: string, isProtected: boolean): boolean {
    const count = this.#countsByListener.get(listenerName) ?? 0;
    if (count >= this.getListenerLimits(listenerName).maxConnections) return true;
    return !isProtected && this.#totalCount >= this.#limits.maxConnections;
  }

  getAddressLimit(address: string): number {
    return (
      this.#limits.overrides.get(toNormalizedAddressKey(address)) ?? this.#limits.maxPerAddress
    );
  }

  /**
   * Returns false if the address is at its limit. Otherwise counts the connection until `release`
   * is called.
   */
  tryAcquire(address: string, listenerName: string): boolean {
    const key = toNormalizedAddressKey(address);
    const count = this.#countsByAddress.get(key) ?? 0;
    if (count >= this.getAddressLimit(address)) return false;

    this.#countsByAddress.set(key, count + 1);
    this.#addToCounts(listenerName, 1);
    return true;
  }

  release(address: string, listenerName: string): void {
    const key = toNormalizedAddressKey(address);
    const count = (this.#countsByAddress.get(key) ?? 0) - 1;
    if (count > 0) this.#countsByAddress.set(key, count);
    else this.#countsByAddress.delete(key);
    this.#addToCounts(listenerName, -1);
  }

  #addToCounts(listenerName: string, change: number): void {
    const count = this.#countsByListener.get(listenerName) ?? 0;
    this.#countsByListener.set(listenerName, count + change);
    this.#totalCount += change;
  }
}
