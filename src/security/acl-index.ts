/**
 * Finds the few ACLs for a principal and host that apply to a resource by name, by prefix or by
 * wildcard.
 */
import { toNormalizedAddressKey } from '../basics/java-address.ts';
import { appendToMultiMap } from '../basics/map-entries.ts';
import { type Acl, PatternType, PermissionType, WILDCARD } from '../wire/acl.ts';
import { type AddressRangeMatcher, parseAddressRange } from '../wire/address-range.ts';

export interface IndexedAcl extends Acl {
  readonly isDeny: boolean;
  /**
   * Tests whether a client's address is in the ACL's range (KIP-1276). Undefined if the ACL's host
   * is no range.
   */
  readonly matchesAddress: AddressRangeMatcher | undefined;
}

/** The ACLs of one resource pattern, by `toAclKey`. */
export type AclsOfPattern = ReadonlyMap<string, readonly IndexedAcl[]>;

export const ANY_PRINCIPAL = 'User:*';

/**
 * Replaces the host in the key of every ACL whose host is an address range. A host with this
 * character is a range, such as 10.0.0.0/8.
 */
export const ADDRESS_RANGE_KEY = '/';

export function toIndexedAcl(acl: Acl): IndexedAcl {
  return {
    ...acl,
    isDeny: acl.permissionType === PermissionType.DENY,
    matchesAddress: acl.host.includes(ADDRESS_RANGE_KEY) ? parseHostRange(acl) : undefined,
  };
}

/** Returns the matcher for the ACL's address range. An invalid range matches no address. */
function parseHostRange({ host }: Acl): AddressRangeMatcher {
  const result = parseAddressRange(host);
  return 'isInRange' in result ? result.isInRange : () => false;
}

export function toAclKey(principal: string, host: string): string {
  if (host.includes(ADDRESS_RANGE_KEY)) return `${ADDRESS_RANGE_KEY} ${principal}`;

  // In an ACL, Apache Kafka does not read text in brackets as an address.
  return `${host.startsWith('[') ? host : toNormalizedAddressKey(host)} ${principal}`;
}

/** The maximum number of cached resource names, and of cached decisions. */
export const MAX_CACHE_ENTRIES = 10_000;

export class AclIndex {
  readonly #literalPatterns = new Map<string, Map<string, IndexedAcl[]>>();
  readonly #prefixedPatterns = new Map<string, Map<string, IndexedAcl[]>>();
  /** The names of `#prefixedPatterns`, sorted. */
  readonly #prefixes: string[] = [];
  /** The ACLs of all patterns, by `toAclKey`. */
  readonly #aclsByKey = new Map<string, Set<IndexedAcl>>();
  /**
   * Cached results of `findMatchingPatterns`, by resource name. Cleared when a pattern is added or
   * removed.
   */
  readonly #patternCache = new Map<string, readonly AclsOfPattern[]>();

  add(acl: IndexedAcl): void {
    const { resourceName: name, patternType } = acl;
    const isPrefix = patternType === PatternType.PREFIXED;
    const patterns = isPrefix ? this.#prefixedPatterns : this.#literalPatterns;

    let pattern = patterns.get(name);
    if (pattern === undefined) {
      pattern = new Map();
      patterns.set(name, pattern);
      if (isPrefix) this.#prefixes.splice(this.#countPrefixesUpTo(name), 0, name);
      this.#patternCache.clear();
    }

    const key = toAclKey(acl.principal, acl.host);
    appendToMultiMap(pattern, key, acl);
    this.#aclsByKey.getOrInsertComputed(key, () => new Set()).add(acl);
  }

  remove(acl: IndexedAcl): void {
    const { resourceName: name, patternType } = acl;
    const isPrefix = patternType === PatternType.PREFIXED;
    const patterns = isPrefix ? this.#prefixedPatterns : this.#literalPatterns;

    const pattern = patterns.get(name);
    const key = toAclKey(acl.principal, acl.host);
    const acls = pattern?.get(key);
    if (pattern === undefined || acls === undefined) return;

    acls.splice(acls.indexOf(acl), 1);
    if (acls.length === 0) pattern.delete(key);
    // Removes a pattern without ACLs. It would still match, and so deny what
    // allow.everyone.if.no.acl.found allows.
    if (pattern.size === 0) {
      patterns.delete(name);
      if (isPrefix) this.#prefixes.splice(this.#countPrefixesUpTo(name) - 1, 1);
      this.#patternCache.clear();
    }

    const aclsWithKey = this.#aclsByKey.get(key);
    aclsWithKey?.delete(acl);
    if (aclsWithKey?.size === 0) this.#aclsByKey.delete(key);
  }

  getAcls(key: string): Iterable<IndexedAcl> {
    return this.#aclsByKey.get(key) ?? [];
  }

  /**
   * Keeps only the keys for which there is an ACL. Usually one or two remain, which makes it cheap
   * to check many patterns.
   */
  filterKeysThatHaveAcls(keys: readonly string[]): readonly string[] {
    return keys.filter((key) => this.#aclsByKey.has(key));
  }

  /**
   * The patterns that match the name, in Apache Kafka's order: the literal name, the prefixes from
   * longest to shortest, the wildcard.
   */
  findMatchingPatterns(name: string): readonly AclsOfPattern[] {
    const cachedPatterns = this.#patternCache.get(name);
    if (cachedPatterns !== undefined) return cachedPatterns;

    // As in Apache Kafka, the wildcard does not match names that start with an asterisk.
    const wildcard = name.startsWith(WILDCARD) ? undefined : this.#literalPatterns.get(WILDCARD);
    const candidates = [
      this.#literalPatterns.get(name),
      ...this.#findMatchingPrefixes(name).map((prefix) => this.#prefixedPatterns.get(prefix)),
      wildcard,
    ];
    const patterns = candidates.filter((pattern) => pattern !== undefined);

    if (this.#patternCache.size >= MAX_CACHE_ENTRIES) this.#patternCache.clear();
    this.#patternCache.set(name, patterns);
    return patterns;
  }

  /** The matching prefixes, longest first. */
  #findMatchingPrefixes(name: string): string[] {
    const prefixes: string[] = [];
    for (let upperBound = name; upperBound !== '';) {
      const prefix = this.#prefixes[this.#countPrefixesUpTo(upperBound) - 1];
      if (prefix === undefined) break;

      const sharedLength = measureCommonPrefix(name, prefix);
      const isMatch = sharedLength === prefix.length;
      if (isMatch) prefixes.push(prefix);

      // Any shorter matching prefix is also a prefix of the text that `name` and `prefix` have in
      // common. So the search continues from that text, and skips the entries in between.
      upperBound = name.slice(0, isMatch ? sharedLength - 1 : sharedLength);
    }

    return prefixes;
  }

  /** Number of prefixes that sort before `name` or equal it. */
  #countPrefixesUpTo(name: string): number {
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

function measureCommonPrefix(name: string, prefix: string): number {
  const end = Math.min(name.length, prefix.length);
  let length = 0;
  while (length < end && name.charCodeAt(length) === prefix.charCodeAt(length)) length++;
  return length;
}
