/** Finds the few ACLs for a principal and host that apply to a resource by name, by prefix or by wildcard. */
import { appendToMultiMap, getOrAdd } from '../basics/map-entries.ts';
import { type Acl, PatternType, PermissionType, WILDCARD } from '../wire/acl.ts';
import { type AddressRangeMatcher, parseAddressRange } from '../wire/address-range.ts';

export interface IndexedAcl extends Acl {
  readonly isDeny: boolean;
  /** Set if the host is an address range (KIP-1276). */
  readonly range: AddressRangeMatcher | undefined;
}

/** The ACLs of one resource pattern, by `keyOf`. */
export type AclsOfPattern = ReadonlyMap<string, readonly IndexedAcl[]>;

export const ANY_PRINCIPAL = 'User:*';

/** The key for all ACLs whose host is an address range. The notation of ranges contains a slash. */
export const RANGE = '/';

export function indexed(acl: Acl): IndexedAcl {
  return {
    ...acl,
    isDeny: acl.permissionType === PermissionType.DENY,
    range: acl.host.includes(RANGE) ? rangeOf(acl) : undefined,
  };
}

/** An invalid range matches no address. */
function rangeOf({ host }: Acl): AddressRangeMatcher {
  const parsed = parseAddressRange(host);
  return 'range' in parsed ? parsed.range : () => false;
}

export function keyOf(principal: string, host: string): string {
  return `${host.includes(RANGE) ? RANGE : host} ${principal}`;
}

/** The maximum number of cached resource names, and of cached decisions. */
export const MAX_KNOWN = 10_000;

export class AclIndex {
  readonly #literal = new Map<string, Map<string, IndexedAcl[]>>();
  readonly #prefixed = new Map<string, Map<string, IndexedAcl[]>>();
  /** The names of `#prefixed`, sorted. */
  readonly #prefixes: string[] = [];
  /** The ACLs of all patterns, by `keyOf`. */
  readonly #byKey = new Map<string, Set<IndexedAcl>>();
  /** Cached results of `patternsOf`, by resource name. Cleared when a pattern is added or removed. */
  readonly #known = new Map<string, readonly AclsOfPattern[]>();

  add(acl: IndexedAcl): void {
    const { resourceName: name, patternType } = acl;
    const isPrefix = patternType === PatternType.PREFIXED;
    const patterns = isPrefix ? this.#prefixed : this.#literal;
    let pattern = patterns.get(name);
    if (pattern === undefined) {
      pattern = new Map();
      patterns.set(name, pattern);
      if (isPrefix) this.#prefixes.splice(this.#countUpTo(name), 0, name);
      this.#known.clear();
    }
    const key = keyOf(acl.principal, acl.host);
    appendToMultiMap(pattern, key, acl);
    getOrAdd(this.#byKey, key, () => new Set()).add(acl);
  }

  remove(acl: IndexedAcl): void {
    const { resourceName: name, patternType } = acl;
    const isPrefix = patternType === PatternType.PREFIXED;
    const patterns = isPrefix ? this.#prefixed : this.#literal;
    const pattern = patterns.get(name);
    const key = keyOf(acl.principal, acl.host);
    const acls = pattern?.get(key);
    if (pattern === undefined || acls === undefined) return;
    acls.splice(acls.indexOf(acl), 1);
    if (acls.length === 0) pattern.delete(key);
    if (pattern.size === 0) {
      patterns.delete(name);
      if (isPrefix) this.#prefixes.splice(this.#countUpTo(name) - 1, 1);
      this.#known.clear();
    }
    const own = this.#byKey.get(key);
    own?.delete(acl);
    if (own?.size === 0) this.#byKey.delete(key);
  }

  of(key: string): Iterable<IndexedAcl> {
    return this.#byKey.get(key) ?? [];
  }

  /** The keys for which there is an ACL. Most requesters have only one or two, which makes it cheap to check many patterns. */
  inUse(keys: readonly string[]): readonly string[] {
    return keys.filter((key) => this.#byKey.has(key));
  }

  /** The patterns that match the name, in Apache Kafka's order. */
  patternsOf(name: string): readonly AclsOfPattern[] {
    const known = this.#known.get(name);
    if (known !== undefined) return known;
    // As in Apache Kafka, the wildcard does not match names that start with an asterisk.
    const wildcard = name.startsWith(WILDCARD) ? undefined : this.#literal.get(WILDCARD);
    const found = [this.#literal.get(name), ...this.#prefixesOf(name).map((prefix) => this.#prefixed.get(prefix)), wildcard];
    const patterns = found.filter((pattern) => pattern !== undefined);
    if (this.#known.size >= MAX_KNOWN) this.#known.clear();
    this.#known.set(name, patterns);
    return patterns;
  }

  /** The matching prefixes, longest first. */
  #prefixesOf(name: string): string[] {
    const found: string[] = [];
    for (let bound = name; bound !== ''; ) {
      const prefix = this.#prefixes[this.#countUpTo(bound) - 1];
      if (prefix === undefined) break;
      const common = commonLength(name, prefix);
      if (common === prefix.length) found.push(prefix);
      bound = name.slice(0, common === prefix.length ? common - 1 : common);
    }
    return found;
  }

  /** Number of prefixes that sort before `name` or equal it. */
  #countUpTo(name: string): number {
    let low = 0;
    let high = this.#prefixes.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#prefixes[middle] as string) <= name) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

function commonLength(a: string, b: string): number {
  const end = Math.min(a.length, b.length);
  let length = 0;
  while (length < end && a.charCodeAt(length) === b.charCodeAt(length)) length++;
  return length;
}
