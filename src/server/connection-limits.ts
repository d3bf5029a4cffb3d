/**
 * Limits on the number of connections: `max.connections` limits the total, and
 * `max.connections.per.ip`, with its overrides, limits each address. A connection above the limit
 * of its address is closed. A connection above the total limit stays unread until another
 * connection closes, as in a listen backlog. The limits can change at run time; existing
 * connections stay open.
 *
 * `max.connection.creation.rate` is read here too, and enforced in connection-rates.ts.
 */
import { toNormalizedAddressKey } from '../basics/java-address.ts';
import type { ConfigReader } from '../config/reader.ts';
import { parseConnectionOverrides } from '../config/connection-overrides.ts';
import type { Network } from '../world/network.ts';
import { SettingsError } from '../config/settings-error.ts';

export interface ConnectionLimitSettings {
  readonly maxConnections: number;
  readonly maxPerSecond: number;
  readonly maxPerAddress: number;
  /** Limits for individual addresses. The keys come from `toNormalizedAddressKey`. */
  readonly overrides: ReadonlyMap<string, number>;
}

export const isConnectionLimitConfig = (name: string): boolean => name.startsWith('max.connection');

/**
 * The configured limits. Throws SettingsError for overrides that are not host:count, and for host
 * names that do not resolve.
 */
export async function loadConnectionLimits(
  effectiveConfigs: ConfigReader,
  network: Network,
): Promise<ConnectionLimitSettings> {
  return {
    maxConnections: effectiveConfigs.int('max.connections'),
    maxPerSecond: effectiveConfigs.int('max.connection.creation.rate'),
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
  #limits: Omit<ConnectionLimitSettings, 'maxPerSecond'> = {
    maxConnections: Number.POSITIVE_INFINITY,
    maxPerAddress: Number.POSITIVE_INFINITY,
    overrides: new Map(),
  };
  readonly #countsByAddress = new Map<string, number>();
  #totalCount = 0;

  configure(limits: ConnectionLimitSettings): void {
    this.#limits = limits;
  }

  get isFull(): boolean {
    return this.#totalCount >= this.#limits.maxConnections;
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
  tryAcquire(address: string): boolean {
    const key = toNormalizedAddressKey(address);
    const count = this.#countsByAddress.get(key) ?? 0;
    if (count >= this.getAddressLimit(address)) return false;

    this.#countsByAddress.set(key, count + 1);
    this.#totalCount++;
    return true;
  }

  release(address: string): void {
    const key = toNormalizedAddressKey(address);
    const count = (this.#countsByAddress.get(key) ?? 0) - 1;
    if (count > 0) this.#countsByAddress.set(key, count);
    else this.#countsByAddress.delete(key);
    this.#totalCount--;
  }
}
