/**
 * Limits on the number of connections: `max.connections` limits the total, and `max.connections.per.ip`, with its overrides,
 * limits each address. A connection above the limit of its address is closed. A connection above the total limit stays unread
 * until another connection closes, as in a listen backlog. The limits can change at run time; existing connections stay open.
 *
 * `max.connection.creation.rate` is read here too, and enforced in connection-rates.ts.
 */
import { addressKey } from '../basics/java-address.ts';
import type { ConfigReader } from '../config/reader.ts';
import { connectionOverrides } from '../config/connection-overrides.ts';
import type { Network } from '../world/network.ts';
import { SettingsError } from '../config/settings-error.ts';

export interface Limits {
  readonly max: number;
  readonly maxPerSecond: number;
  readonly maxPerAddress: number;
  /** Limits for individual addresses. The keys come from `addressKey`. */
  readonly overrides: ReadonlyMap<string, number>;
}

export const limitsConnections = (name: string): boolean => name.startsWith('max.connection');

/** The configured limits. Throws SettingsError for overrides that are not host:count, and for host names that do not resolve. */
export async function limitsOf(inForce: ConfigReader, network: Network): Promise<Limits> {
  return {
    max: inForce.int('max.connections'),
    maxPerSecond: inForce.int('max.connection.creation.rate'),
    maxPerAddress: inForce.int('max.connections.per.ip'),
    overrides: await overridesOf(inForce.string('max.connections.per.ip.overrides'), network),
  };
}

async function overridesOf(text: string, network: Network): Promise<Map<string, number>> {
  const name = 'max.connections.per.ip.overrides';
  const read = connectionOverrides(text);
  if (!read.ok) throw new SettingsError(`${name}=${text}: ${read.problem}; write host:count, such as 10.0.0.1:5`);
  const overrides = new Map<string, number>();
  for (const [host, count] of read.byHost) {
    const address = await network.addressOf(host).catch(() => undefined);
    if (address === undefined)
      throw new SettingsError(`${name}=${text} names ${host}, which cannot be resolved; write its address`);
    overrides.set(addressKey(address), count);
  }
  return overrides;
}

export class ConnectionLimits {
  private limits: Omit<Limits, 'maxPerSecond'> = {
    max: Number.POSITIVE_INFINITY,
    maxPerAddress: Number.POSITIVE_INFINITY,
    overrides: new Map(),
  };
  private readonly perAddress = new Map<string, number>();
  private total = 0;

  configure(limits: Limits): void {
    this.limits = limits;
  }

  get isFull(): boolean {
    return this.total >= this.limits.max;
  }

  allowedFrom(address: string): number {
    return this.limits.overrides.get(addressKey(address)) ?? this.limits.maxPerAddress;
  }

  /** Returns false if the address is at its limit. Otherwise counts the connection until `leave` is called. */
  enter(address: string): boolean {
    const key = addressKey(address);
    const count = this.perAddress.get(key) ?? 0;
    if (count >= this.allowedFrom(address)) return false;
    this.perAddress.set(key, count + 1);
    this.total++;
    return true;
  }

  leave(address: string): void {
    const key = addressKey(address);
    const count = (this.perAddress.get(key) ?? 0) - 1;
    if (count > 0) this.perAddress.set(key, count);
    else this.perAddress.delete(key);
    this.total--;
  }
}
