/**
 * Apache Kafka's StandardAuthorizer for the ACLs in the metadata log. Loaded only if `authorizer.class.name` selects it.
 *
 * A matching DENY overrides every ALLOW. If no ACL matches, access is denied. The exceptions are resources that have no ACL at
 * all: everyone may access them if `allow.everyone.if.no.acl.found` is true.
 */
import { formatJavaAddress } from '../basics/java-address.ts';
import { getOrAdd } from '../basics/map-entries.ts';
import type { BrokerConfigs } from '../config/reader.ts';
import { SettingsError } from '../config/settings-error.ts';
import {
  type Acl,
  AclOperation,
  ALL_OPERATIONS,
  compareAcls,
  type AuthorizationDenial,
  findEnumName,
  type AuthorizationLogContext,
  PatternType,
  PermissionType,
  ResourceType,
  WILDCARD,
} from '../wire/acl.ts';
import type { Requester } from '../wire/requester.ts';
import { AclIndex, type AclsOfPattern, ANY_PRINCIPAL, indexed, type IndexedAcl, keyOf, MAX_KNOWN, RANGE } from './acl-index.ts';

/** Denied operations are logged at INFO, allowed ones at DEBUG, and checks that only filter results at TRACE. */
export interface AuditLog {
  isAt(level: 'INFO' | 'DEBUG' | 'TRACE'): boolean;
  info(sentence: string): void;
  debug(sentence: string): void;
}

export interface AuthorizerOptions extends AuthorizerSettings {
  readonly log: AuditLog;
}

type Rule = IndexedAcl | 'SuperUser' | 'DefaultAllow' | 'DefaultDeny';

const isAllowed = (rule: Rule): boolean => (typeof rule === 'string' ? rule !== 'DefaultDeny' : !rule.isDeny);

const aclOf = (rule: Rule): Acl | undefined => (typeof rule === 'string' ? undefined : rule);

const isRefusal = (occasion: AuthorizationLogContext | undefined): boolean =>
  occasion?.kind === undefined || occasion.kind === 'unlogged';

const { READ, WRITE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS } = AclOperation;

/** For each operation, the other operations that include it: an ALLOW for one of them also allows the operation. */
const IMPLIED_BY: ReadonlyMap<number, ReadonlySet<number>> = new Map<number, ReadonlySet<number>>([
  [DESCRIBE, new Set([READ, WRITE, DELETE, ALTER])],
  [DESCRIBE_CONFIGS, new Set([ALTER_CONFIGS])],
]);

/** Principal and host of a requester, in the format of ACLs. */
interface AclIdentity {
  readonly principal: string;
  readonly host: string;
  /** The keys under which the index may contain ACLs for this requester. */
  readonly keys: readonly string[];
}

/** Implements the interface `Authorizer` of `src/api`. */
export class StandardAuthorizer {
  readonly allowsAll = false;
  readonly #o: AuthorizerOptions;
  readonly #acls = new Map<string, IndexedAcl>();
  readonly #byType = new Map<number, AclIndex>();
  /** Cached decisions for resource names that match many patterns. Cleared when an ACL changes. */
  readonly #known = new Map<string, Rule>();
  /** Cached for each requester. A requester object lives as long as its connection. */
  readonly #identities = new WeakMap<Requester, AclIdentity>();
  #onDenial: ((denial: AuthorizationDenial) => void) | undefined;

  constructor(options: AuthorizerOptions) {
    this.#o = options;
  }

  onDenial(listener: (denial: AuthorizationDenial) => void): void {
    this.#onDenial = listener;
  }

  /** Adds or replaces an ACL from the metadata. If `acl` is undefined, removes it. */
  put(id: string, acl: Acl | undefined): void {
    this.#known.clear();
    const old = this.#acls.get(id);
    if (old !== undefined) {
      this.#acls.delete(id);
      this.#byType.get(old.resourceType)?.remove(old);
    }
    if (acl === undefined) return;
    const added = indexed(acl);
    this.#acls.set(id, added);
    const index = getOrAdd(this.#byType, acl.resourceType, () => new AclIndex());
    index.add(added);
  }

  filterAllowed(
    requester: Requester,
    operation: AclOperation,
    resourceType: ResourceType,
    names: readonly string[],
    occasion?: AuthorizationLogContext,
  ): ReadonlySet<string> {
    const identity = this.#identityOf(requester);
    const found = new Set<string>();
    const { log } = this.#o;
    for (const name of new Set(names)) {
      const rule = this.#ruleFor(identity, operation, resourceType, name);
      const mayDo = isAllowed(rule);
      if (mayDo) found.add(name);
      else if (isRefusal(occasion))
        this.#onDenial?.({ requester, operation, resourceType, name, apiName: occasion?.apiName, matchedDenyAcl: aclOf(rule) });
      const level = levelOf(mayDo, occasion?.kind);
      if (!log.isAt(level)) continue;
      const count = names.reduce((sum, one) => (one === name ? sum + 1 : sum), 0);
      const resource = `${pascalCase(findEnumName(ResourceType, resourceType))}:LITERAL:${name}`;
      const sentence =
        `Principal = ${identity.principal} is ${mayDo ? 'Allowed' : 'Denied'} operation = ${findEnumName(AclOperation, operation)} ` +
        `from host = ${identity.host} on resource = ${resource} for request = ${occasion?.apiName ?? 'unknown'} ` +
        `with resourceRefCount = ${count} based on rule ${shownRule(rule)}`;
      if (level === 'INFO') log.info(sentence);
      else log.debug(sentence);
    }
    return found;
  }

  allowsAny(
    requester: Requester,
    operation: AclOperation,
    resourceType: ResourceType,
    occasion?: AuthorizationLogContext,
  ): boolean {
    if (this.#allowsAny(requester, operation, resourceType, occasion)) return true;
    const deny = aclOf(this.#ruleFor(this.#identityOf(requester), operation, resourceType, ANY_NAME));
    if (isRefusal(occasion))
      this.#onDenial?.({ requester, operation, resourceType, name: undefined, apiName: occasion?.apiName, matchedDenyAcl: deny });
    return false;
  }

  /** An ALLOW does not count if a DENY applies to the same name or to a prefix of it. */
  #allowsAny(
    requester: Requester,
    operation: AclOperation,
    resourceType: ResourceType,
    occasion?: AuthorizationLogContext,
  ): boolean {
    const filtering = { apiName: occasion?.apiName ?? 'unknown', kind: 'filter' } as const;
    if (this.filterAllowed(requester, operation, resourceType, [ANY_NAME], filtering).size > 0) return true;
    const identity = this.#identityOf(requester);
    const index = this.#byType.get(resourceType);
    if (index === undefined) return false;
    const allows: IndexedAcl[] = [];
    const denied = new Set<string>();
    for (const key of identity.keys) {
      for (const acl of index.of(key)) {
        if ((acl.operation !== operation && acl.operation !== ALL_OPERATIONS) || acl.range?.(identity.host) === false) continue;
        if (!acl.isDeny) allows.push(acl);
        else if (isWildcard(acl)) return false;
        else denied.add(`${acl.patternType}${acl.resourceName}`);
      }
    }
    return allows.some((acl) => isWildcard(acl) || !isOverridden(acl, denied));
  }

  #identityOf(requester: Requester): AclIdentity {
    const known = this.#identities.get(requester);
    if (known !== undefined) return known;
    const { principal, host } = requester;
    const own = `${principal.type}:${principal.name}`;
    const address = formatJavaAddress(host);
    const keys = [own, ANY_PRINCIPAL].flatMap((name) => [WILDCARD, address, RANGE].map((from) => keyOf(name, from)));
    const identity = { principal: own, host: address, keys };
    this.#identities.set(requester, identity);
    return identity;
  }

  #ruleFor(identity: AclIdentity, operation: AclOperation, resourceType: ResourceType, name: string): Rule {
    const { superUsers, allowsWithoutAcl } = this.#o;
    if (superUsers.has(identity.principal)) return 'SuperUser';
    const index = this.#byType.get(resourceType);
    const patterns = index?.patternsOf(name) ?? [];
    if (patterns.length === 0) return allowsWithoutAcl ? 'DefaultAllow' : 'DefaultDeny';
    const keys = index?.inUse(identity.keys) ?? [];
    if (keys.length === 0) return 'DefaultDeny';
    if (patterns.length <= FEW_PATTERNS) return ruleOf(patterns, keys, identity.host, operation);
    // Names may contain any character. The length makes the key unambiguous.
    const key = `${operation},${resourceType},${identity.host},${name.length},${name}${identity.principal}`;
    let rule = this.#known.get(key);
    if (rule === undefined) {
      rule = ruleOf(patterns, keys, identity.host, operation);
      if (this.#known.size >= MAX_KNOWN) this.#known.clear();
      this.#known.set(key, rule);
    }
    return rule;
  }
}

/** With this many patterns or fewer, a search costs less than caching the decision. */
const FEW_PATTERNS = 4;

function ruleOf(patterns: readonly AclsOfPattern[], keys: readonly string[], host: string, operation: AclOperation): Rule {
  let found: IndexedAcl | undefined;
  for (const acls of patterns) {
    found = matching(acls, keys, host, operation) ?? found;
    if (found?.isDeny === true) return found;
  }
  return found ?? 'DefaultDeny';
}

/** Apache Kafka checks this name first, to find out whether the operation is allowed for every name. */
const ANY_NAME = 'hardcode';

/** Returns the first matching DENY; if there is none, the last matching ALLOW. Apache Kafka logs the same ACL. */
function matching(acls: AclsOfPattern, keys: readonly string[], host: string, operation: AclOperation): IndexedAcl | undefined {
  let deny: IndexedAcl | undefined;
  let allow: IndexedAcl | undefined;
  for (const key of keys) {
    const some = acls.get(key);
    if (some === undefined) continue;
    for (const acl of some) {
      if (!isFor(acl, operation) || acl.range?.(host) === false) continue;
      if (!acl.isDeny) allow = allow === undefined || compareAcls(acl, allow) > 0 ? acl : allow;
      else if (deny === undefined || compareAcls(acl, deny) < 0) deny = acl;
    }
  }
  return deny ?? allow;
}

function isFor(acl: IndexedAcl, operation: AclOperation): boolean {
  if (acl.operation === operation || acl.operation === ALL_OPERATIONS) return true;
  return !acl.isDeny && IMPLIED_BY.get(operation)?.has(acl.operation) === true;
}

const isWildcard = ({ patternType, resourceName }: Acl): boolean =>
  patternType === PatternType.LITERAL && resourceName === WILDCARD;

function isOverridden({ patternType, resourceName }: Acl, denied: ReadonlySet<string>): boolean {
  if (patternType === PatternType.LITERAL && denied.has(`${PatternType.LITERAL}${resourceName}`)) return true;
  for (let length = 1; length <= resourceName.length; length++) {
    if (denied.has(`${PatternType.PREFIXED}${resourceName.slice(0, length)}`)) return true;
  }
  return false;
}

function levelOf(mayDo: boolean, kind: AuthorizationLogContext['kind']): 'INFO' | 'DEBUG' | 'TRACE' {
  if (kind === 'question') return 'TRACE';
  if (mayDo) return 'DEBUG';
  return kind === undefined ? 'INFO' : 'TRACE';
}

function shownRule(rule: Rule): string {
  if (typeof rule === 'string') return rule;
  const facts = {
    resourceType: findEnumName(ResourceType, rule.resourceType),
    resourceName: rule.resourceName,
    patternType: findEnumName(PatternType, rule.patternType),
    principal: rule.principal,
    host: rule.host,
    operation: rule.operation === ALL_OPERATIONS ? 'ALL' : findEnumName(AclOperation, rule.operation),
    permissionType: findEnumName(PermissionType, rule.permissionType),
  };
  const shown = Object.entries(facts).map(([name, value]) => `${name}=${value}`);
  return `MatchingAcl(acl=StandardAcl[${shown.join(', ')}])`;
}

const pascalCase = (name: string): string =>
  name
    .split('_')
    .map((word) => word.charAt(0) + word.slice(1).toLowerCase())
    .join('');

const STANDARD = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';

/** The authorizers of Apache Kafka 0.9 to 3.9, which stored ACLs in ZooKeeper. */
const OLDER: ReadonlySet<string> = new Set([
  'kafka.security.auth.SimpleAclAuthorizer',
  'kafka.security.authorizer.AclAuthorizer',
]);

export interface AuthorizerSettings {
  /** Principals in the format `<type>:<name>`. */
  readonly superUsers: ReadonlySet<string>;
  /** Whether everyone may access resources that have no ACL. */
  readonly allowsWithoutAcl: boolean;
}

/** `hasZooKeeper` is true if the broker imitates a release with ZooKeeper. Throws SettingsError. */
export function authorizerSettings(settings: Pick<BrokerConfigs, 'explicit'>, hasZooKeeper: boolean): AuthorizerSettings {
  const given = settings.explicit();
  const name = given.get('authorizer.class.name')?.trim() ?? '';
  if (name !== STANDARD && !(hasZooKeeper && OLDER.has(name))) {
    const why = OLDER.has(name)
      ? 'kept its ACLs in ZooKeeper, which Apache Kafka 4 no longer has, and works only with a release such as --like kafka:2.8'
      : 'cannot be loaded, since Blumfeld runs no Java';
    throw new SettingsError(`authorizer.class.name=${name} ${why}; set it to ${STANDARD}, or remove it to allow all requests`);
  }
  const superUsers = (given.get('super.users') ?? '')
    .split(';')
    .map((user) => user.trim())
    .filter((user) => user !== '');
  const wrong = superUsers.find((user) => !user.includes(':'));
  if (wrong !== undefined) {
    throw new SettingsError(
      `super.users has ${wrong}, where a type and a name are expected; write User:${wrong}, and a semicolon between several`,
    );
  }
  return {
    superUsers: new Set(superUsers),
    allowsWithoutAcl: given.get('allow.everyone.if.no.acl.found')?.trim().toLowerCase() === 'true',
  };
}
