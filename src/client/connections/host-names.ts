/**
 * Looks up the host names of nodes, so that a missing or slow name delays no connection to another
 * node. Node.js runs only two look-ups at once, and cannot cancel one.
 *
 * Invariants: a name has at most one look-up in progress. Of the names that have failed slowly,
 * only one is looked up at a time.
 */
import type { Clock } from '../../world/clock.ts';
import type { Network } from '../../world/network.ts';
import { startDelay } from '../../world/pause.ts';

type Resolver = Pick<Network, 'lookUp'>;
type Addresses = readonly string[] | undefined;

/** How long the result of a look-up is cached, whether the name was found or not. */
const CACHE_TTL_MS = 1000;
/** How long connections wait for a look-up, before they use the previous result. */
const STALE_FALLBACK_AFTER_MS = 200;
const SLOW_LOOKUP_MS = 1000;

interface HostCacheEntry {
  /** The last look-up that has ended. */
  lastSettledLookup?: Promise<Addresses>;
  /**
   * The result that new connections use now. During a slow look-up, it is that of the previous one.
   */
  currentLookup?: Promise<Addresses>;
  /** When the next look-up is due. Infinity while one is in progress. */
  expiresAtMs: number;
  hasFailedSlowly: boolean;
}

class HostLookupCache {
  readonly #resolver: Resolver;
  readonly #clock: Clock;
  readonly #entriesByHost = new Map<string, HostCacheEntry>();
  #lastSlowLookup: Promise<unknown> = Promise.resolve();

  constructor(resolver: Resolver, clock: Clock) {
    this.#resolver = resolver;
    this.#clock = clock;
  }

  async resolveAddresses(host: string): Promise<Addresses> {
    const entry = this.#entriesByHost.getOrInsertComputed(host, () => ({
      expiresAtMs: -Infinity,
      hasFailedSlowly: false,
    }));

    if (this.#clock.monotonic() >= entry.expiresAtMs) {
      entry.currentLookup = this.#renew(host, entry);
    }
    return entry.currentLookup;
  }

  async #renew(host: string, entry: HostCacheEntry): Promise<Addresses> {
    const { lastSettledLookup, hasFailedSlowly } = entry;
    entry.expiresAtMs = Infinity;
    const lookup = hasFailedSlowly
      ? this.#lastSlowLookup.then(() => this.#lookUp(host, entry))
      : this.#lookUp(host, entry);

    const maxWaitMs = lastSettledLookup === undefined ? Infinity : STALE_FALLBACK_AFTER_MS;
    const { promise: pauseEnded, end: endPause } = startDelay(this.#clock, maxWaitMs);

    const finish = (): void => {
      entry.currentLookup = lookup;
      entry.lastSettledLookup = lookup;
      entry.expiresAtMs = this.#clock.monotonic() + CACHE_TTL_MS;
      endPause();
    };
    const lookupSettled = lookup.then(finish, finish);
    if (hasFailedSlowly) this.#lastSlowLookup = lookupSettled;

    await pauseEnded;
    return entry.lastSettledLookup;
  }

  async #lookUp(host: string, entry: HostCacheEntry): Promise<Addresses> {
    const startMs = this.#clock.monotonic();
    entry.hasFailedSlowly = false;

    try {
      const addresses = await this.#resolver.lookUp(host);
      return addresses.length === 0 ? undefined : addresses;
    } catch (error) {
      entry.hasFailedSlowly = this.#clock.monotonic() - startMs >= SLOW_LOOKUP_MS;
      throw error;
    }
  }
}

/**
 * One cache for each network and clock, so that the channels of a node or a client share their
 * look-ups.
 */
const cachesByResolver = new WeakMap<Resolver, WeakMap<Clock, HostLookupCache>>();

/**
 * Returns the addresses of `host`, from the cache if possible, or undefined if the look-up returns
 * none. Rejects with the error of the look-up.
 */
export function resolveHostAddresses(
  network: Resolver,
  clock: Clock,
  host: string,
): Promise<Addresses> {
  const cacheByClock = cachesByResolver.getOrInsertComputed(network, () => new WeakMap());
  const cache = cacheByClock.getOrInsertComputed(clock, () => new HostLookupCache(network, clock));
  return cache.resolveAddresses(host);
}
