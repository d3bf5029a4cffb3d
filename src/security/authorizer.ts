/**
 * Apache Kafka's StandardAuthorizer for the ACLs in the metadata log. Loaded only if
 * `authorizer.class.name` selects it.
 *
 * A matching DENY overrides every ALLOW. If no ACL matches, access is denied. The exceptions are
 * resources that have no ACL at all: everyone may access them if `allow.everyone.if.no.acl.found`
 * is true.
 */
import { toNormalizedAddressKey } from '../basics/java-address.ts';
import type { BrokerConfigs } from '../config/reader.ts';
import { SettingsError } from '../config/settings-error.ts';
import {
  type Acl,
  AclOperation,
  ACL_OPERATION_ALL,
  compareAcls,
  type AuthorizationDenial,
  findEnumName,
  IMPLYING_OPERATIONS,
  type AuthorizationLogContext,
  PatternType,
  PermissionType,
  ResourceType,
  WILDCARD,
} from '../wire/acl.ts';
import type { Requester } from '../wire/requester.ts';
import {
  AclIndex,
  type AclsOfPattern,
  ANY_PRINCIPAL,
  toIndexedAcl,
  type IndexedAcl,
  toAclKey,
  MAX_CACHE_ENTRIES,
  ADDRESS_RANGE_KEY,
} from './acl-index.ts';

/**
 * Denied operations are logged at INFO, allowed ones at DEBUG, and checks that only filter results
 * at TRACE.
 */
export interface AuditLog {
  isLevelEnabled(level: 'INFO' | 'DEBUG' | 'TRACE'): boolean;
  info(message: string): void;
  debug(message: string): void;
}

export interface AuthorizerOptions extends AuthorizerSettings {
  readonly log: AuditLog;
  /**
   * Whether the broker imitates a Kafka release with ZooKeeper, whose AclAuthorizer answers
   * `allowsAny` more leniently.
   */
  readonly hasZooKeeper?: boolean;
}

type AuthorizationRule = IndexedAcl | 'SuperUser' | 'DefaultAllow' | 'DefaultDeny';

const isAllowed = (rule: AuthorizationRule): boolean =>
  typeof rule === 'string' ? rule !== 'DefaultDeny' : !rule.isDeny;

const aclOf = (rule: AuthorizationRule): Acl | undefined =>
  typeof rule === 'string' ? undefined : rule;

// Whether to tell the `onDenial` listener of a denial. Only those that make a request fail count:
// normal checks (`kind` is undefined), and those that are merely kept out of the log. Other checks
// only filter results.
const shouldReportDenial = (auditContext: AuthorizationLogContext | undefined): boolean =>
  auditContext?.kind === undefined || auditContext.kind === 'denialRefusesQuietly';

/** Principal and host of a requester, in the format of ACLs. */
interface AclIdentity {
  readonly principal: string;
  readonly host: string;
  /** The keys under which the index may contain ACLs for this requester. */
  readonly keys: readonly string[];
}

/**
 * Decides whether a requester may perform an operation on resources. Implements the interface
 * `Authorizer` of `src/api`.
 */
export class StandardAuthorizer {
  readonly allowsAll = false;
  readonly #options: AuthorizerOptions;
  readonly #aclsById = new Map<string, IndexedAcl>();
  readonly #indexByResourceType = new Map<number, AclIndex>();
  /** Cached decisions for resource names that match many patterns. Cleared when an ACL changes. */
  readonly #decisionCache = new Map<string, AuthorizationRule>();
  /**
   * Caches the formatted principal and host of each requester. A requester object lives as long as
   * its connection.
   */
  readonly #identities = new WeakMap<Requester, AclIdentity>();
  #onDenial: ((denial: AuthorizationDenial) => void) | undefined;

  constructor(options: AuthorizerOptions) {
    this.#options = options;
  }

  onDenial(listener: (denial: AuthorizationDenial) => void): void {
    this.#onDenial = listener;
  }

  /** Adds or replaces an ACL from the metadata. If `acl` is undefined, removes it. */
  put(id: string, acl: Acl | undefined): void {
    this.#decisionCache.clear();

    const previousAcl = this.#aclsById.get(id);
    if (previousAcl !== undefined) {
      this.#aclsById.delete(id);
      this.#indexByResourceType.get(previousAcl.resourceType)?.remove(previousAcl);
    }

    if (acl === undefined) return;
    const indexedAcl = toIndexedAcl(acl);
    this.#aclsById.set(id, indexedAcl);
    const index = this.#indexByResourceType.getOrInsertComputed(
      acl.resourceType,
      () => new AclIndex(),
    );
    index.add(indexedAcl);
  }

  allowed(
    requester: Requester,
    operation: AclOperation,
    resourceType: ResourceType,
    names: readonly string[],
    auditContext?: AuthorizationLogContext,
  ): ReadonlySet<string> {
    const identity = this.#getIdentity(requester);
    const allowedNames = new Set<string>();
    const { log } = this.#options;

    for (const name of new Set(names)) {
      const rule = this.#findRule(identity, operation, resourceType, name);
      const isGranted = isAllowed(rule);
      if (isGranted) {
        allowedNames.add(name);
      } else if (shouldReportDenial(auditContext)) {
        this.#onDenial?.({
          requester,
          operation,
          resourceType,
          name,
          apiName: auditContext?.apiName,
          matchedDenyAcl: aclOf(rule),
        });
      }

      const level = selectLogLevel(isGranted, auditContext?.kind);
      if (!log.isLevelEnabled(level)) continue;

      const count = names.reduce((sum, otherName) => (otherName === name ? sum + 1 : sum), 0);
      const resourceTypeName = toPascalCase(findEnumName(ResourceType, resourceType));
      const resource = `${resourceTypeName}:LITERAL:${name}`;
      const decision = isGranted ? 'Allowed' : 'Denied';
      const operationName = findEnumName(AclOperation, operation);
      const apiName = auditContext?.apiName ?? 'unknown';
      const message =
        `Principal = ${identity.principal} is ${decision} operation = ${operationName} ` +
        `from host = ${identity.host} on resource = ${resource} for request = ${apiName} ` +
        `with resourceRefCount = ${count} based on rule ${formatRule(rule)}`;

      if (level === 'INFO') log.info(message);
      else log.debug(message);
    }

    return allowedNames;
  }

  allowsAny(
    requester: Requester,
    operation: AclOperation,
    resourceType: ResourceType,
    auditContext?: AuthorizationLogContext,
  ): boolean {
    if (this.#hasAllowedResource(requester, operation, resourceType, auditContext)) return true;

    const identity = this.#getIdentity(requester);
    const denyAcl = aclOf(this.#findRule(identity, operation, resourceType, PROBE_RESOURCE_NAME));
    if (shouldReportDenial(auditContext)) {
      this.#onDenial?.({
        requester,
        operation,
        resourceType,
        name: undefined,
        apiName: auditContext?.apiName,
        matchedDenyAcl: denyAcl,
      });
    }
    return false;
  }

  /**
   * Whether the requester may perform the operation on at least one resource of this type. An ALLOW
   * does not count if a DENY applies to the same name or to a prefix of it.
   */
  #hasAllowedResource(
    requester: Requester,
    operation: AclOperation,
    resourceType: ResourceType,
    auditContext?: AuthorizationLogContext,
  ): boolean {
    const filterContext = {
      apiName: auditContext?.apiName ?? 'unknown',
      kind: 'optionalPermission',
    } as const;
    const allowedNames = this.allowed(
      requester,
      operation,
      resourceType,
      [PROBE_RESOURCE_NAME],
      filterContext,
    );
    if (allowedNames.size > 0) return true;

    const identity = this.#getIdentity(requester);
    const index = this.#indexByResourceType.get(resourceType);
    if (index === undefined) return false;

    const allowAcls: IndexedAcl[] = [];
    const deniedPatterns = new Set<string>();
    for (const key of identity.keys) {
      for (const acl of index.getAcls(key)) {
        if (acl.operation !== operation && acl.operation !== ACL_OPERATION_ALL) continue;
        if (acl.matchesAddress?.(identity.host) === false) continue;

        if (!acl.isDeny) allowAcls.push(acl);
        else if (isWildcard(acl)) return false;
        else deniedPatterns.add(`${acl.patternType}${acl.resourceName}`);
      }
    }

    // Imitates Kafka's AclAuthorizer for ZooKeeper. With allow.everyone.if.no.acl.found, it allows
    // the operation without checking that a resource without ACLs exists.
    if (this.#options.hasZooKeeper === true && this.#options.allowsWithoutAcl) return true;

    return allowAcls.some((acl) => isWildcard(acl) || !isOverridden(acl, deniedPatterns));
  }

  #getIdentity(requester: Requester): AclIdentity {
    const cachedIdentity = this.#identities.get(requester);
    if (cachedIdentity !== undefined) return cachedIdentity;

    const { principal, host } = requester;
    const principalName = `${principal.type}:${principal.name}`;
    const address = toNormalizedAddressKey(host);
    const keys = [principalName, ANY_PRINCIPAL].flatMap((name) =>
      [WILDCARD, address, ADDRESS_RANGE_KEY].map((aclHost) => toAclKey(name, aclHost)),
    );

    const identity = { principal: principalName, host: address, keys };
    this.#identities.set(requester, identity);
    return identity;
  }

  #findRule(
    identity: AclIdentity,
    operation: AclOperation,
    resourceType: ResourceType,
    name: string,
  ): AuthorizationRule {
    const { superUsers, allowsWithoutAcl } = this.#options;
    if (superUsers.has(identity.principal)) return 'SuperUser';

    const index = this.#indexByResourceType.get(resourceType);
    const patterns = index?.findMatchingPatterns(name) ?? [];
    if (patterns.length === 0) return allowsWithoutAcl ? 'DefaultAllow' : 'DefaultDeny';

    // Once a resource has an ACL, even one for someone else, it is no longer open to everyone.
    const keys = index?.filterKeysThatHaveAcls(identity.keys) ?? [];
    if (keys.length === 0) return 'DefaultDeny';
    if (patterns.length <= MAX_UNCACHED_PATTERNS) {
      return evaluatePatterns(patterns, keys, identity.host, operation);
    }

    // The key includes the length of the name, because names may contain any character, also the
    // separator.
    const key = `${operation},${resourceType},${identity.host},${name.length},${name}${identity.principal}`;
    let rule = this.#decisionCache.get(key);
    if (rule === undefined) {
      rule = evaluatePatterns(patterns, keys, identity.host, operation);
      if (this.#decisionCache.size >= MAX_CACHE_ENTRIES) this.#decisionCache.clear();
      this.#decisionCache.set(key, rule);
    }
    return rule;
  }
}

/** With this many patterns or fewer, a search costs less than caching the decision. */
const MAX_UNCACHED_PATTERNS = 4;

function evaluatePatterns(
  patterns: readonly AclsOfPattern[],
  keys: readonly string[],
  host: string,
  operation: AclOperation,
): AuthorizationRule {
  let matchedAcl: IndexedAcl | undefined;
  for (const acls of patterns) {
    matchedAcl = findMatchingAcl(acls, keys, host, operation) ?? matchedAcl;
    // An ALLOW must not end the search: a DENY in a later pattern overrides it.
    if (matchedAcl?.isDeny === true) return matchedAcl;
  }

  return matchedAcl ?? 'DefaultDeny';
}

/**
 * An arbitrary resource name that Apache Kafka's `authorizeByResourceType` checks first, to find
 * out whether the operation is allowed for every name.
 */
const PROBE_RESOURCE_NAME = 'hardcode';

/**
 * Returns the first matching DENY; if there is none, the last matching ALLOW. Apache Kafka logs the
 * same ACL.
 */
function findMatchingAcl(
  acls: AclsOfPattern,
  keys: readonly string[],
  host: string,
  operation: AclOperation,
): IndexedAcl | undefined {
  let denyAcl: IndexedAcl | undefined;
  let allowAcl: IndexedAcl | undefined;

  for (const key of keys) {
    const aclsWithKey = acls.get(key);
    if (aclsWithKey === undefined) continue;

    for (const acl of aclsWithKey) {
      if (!coversOperation(acl, operation) || acl.matchesAddress?.(host) === false) continue;

      if (acl.isDeny) {
        if (denyAcl === undefined || compareAcls(acl, denyAcl) < 0) denyAcl = acl;
      } else if (allowAcl === undefined || compareAcls(acl, allowAcl) > 0) {
        allowAcl = acl;
      }
    }
  }

  return denyAcl ?? allowAcl;
}

function coversOperation(acl: IndexedAcl, operation: AclOperation): boolean {
  if (acl.operation === operation || acl.operation === ACL_OPERATION_ALL) return true;
  return !acl.isDeny && IMPLYING_OPERATIONS.get(operation)?.has(acl.operation) === true;
}

const isWildcard = ({ patternType, resourceName }: Acl): boolean =>
  patternType === PatternType.LITERAL && resourceName === WILDCARD;

function isOverridden(
  { patternType, resourceName }: Acl,
  deniedPatterns: ReadonlySet<string>,
): boolean {
  const isLiteral = patternType === PatternType.LITERAL;
  if (isLiteral && deniedPatterns.has(`${PatternType.LITERAL}${resourceName}`)) return true;

  for (let length = 1; length <= resourceName.length; length++) {
    if (deniedPatterns.has(`${PatternType.PREFIXED}${resourceName.slice(0, length)}`)) return true;
  }
  return false;
}

function selectLogLevel(
  isGranted: boolean,
  kind: AuthorizationLogContext['kind'],
): 'INFO' | 'DEBUG' | 'TRACE' {
  if (kind === 'permissionQuery') return 'TRACE';
  if (isGranted) return 'DEBUG';
  return kind === undefined ? 'INFO' : 'TRACE';
}

function formatRule(rule: AuthorizationRule): string {
  if (typeof rule === 'string') return rule;

  const fields = {
    resourceType: findEnumName(ResourceType, rule.resourceType),
    resourceName: rule.resourceName,
    patternType: findEnumName(PatternType, rule.patternType),
    principal: rule.principal,
    host: rule.host,
    operation:
      rule.operation === ACL_OPERATION_ALL ? 'ALL' : findEnumName(AclOperation, rule.operation),
    permissionType: findEnumName(PermissionType, rule.permissionType),
  };

  const fieldTexts = Object.entries(fields).map(([name, value]) => `${name}=${value}`);
  return `MatchingAcl(acl=StandardAcl[${fieldTexts.join(', ')}])`;
}

const toPascalCase = (name: string): string =>
  name
    .split('_')
    .map((word) => word.charAt(0) + word.slice(1).toLowerCase())
    .join('');

const STANDARD_AUTHORIZER_CLASS = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';

/** The authorizers of Apache Kafka 0.9 to 3.9, which stored ACLs in ZooKeeper. */
const ZOOKEEPER_AUTHORIZER_CLASSES: ReadonlySet<string> = new Set([
  'kafka.security.auth.SimpleAclAuthorizer',
  'kafka.security.authorizer.AclAuthorizer',
]);

export interface AuthorizerSettings {
  /** Principals in the format `<type>:<name>`. */
  readonly superUsers: ReadonlySet<string>;
  /** Whether everyone may access resources that have no ACL. */
  readonly allowsWithoutAcl: boolean;
}

/**
 * Reads and validates `authorizer.class.name`, `super.users` and `allow.everyone.if.no.acl.found`.
 * With `hasZooKeeper`, the broker imitates a Kafka release with ZooKeeper, and accepts its
 * authorizer classes, too. Throws SettingsError.
 */
export function readAuthorizerSettings(
  settings: Pick<BrokerConfigs, 'explicit'>,
  { hasZooKeeper }: { readonly hasZooKeeper: boolean },
): AuthorizerSettings {
  const explicitConfigs = settings.explicit();
  const allowEveryoneText = explicitConfigs.get('allow.everyone.if.no.acl.found');
  const allowsWithoutAcl = allowEveryoneText?.trim().toLowerCase() === 'true';

  const name = explicitConfigs.get('authorizer.class.name')?.trim() ?? '';
  const isSupported =
    name === STANDARD_AUTHORIZER_CLASS || (hasZooKeeper && ZOOKEEPER_AUTHORIZER_CLASSES.has(name));
  if (!isSupported) {
    const reason = ZOOKEEPER_AUTHORIZER_CLASSES.has(name)
      ? 'kept its ACLs in ZooKeeper, which Apache Kafka 4 no longer has, and works only with a release such as --like kafka:2.8'
      : 'cannot be loaded, since Blumfeld runs no Java';
    const defaultRule = allowsWithoutAcl
      ? ' and allows all requests for resources without an ACL (allow.everyone.if.no.acl.found=true)'
      : '';
    throw new SettingsError(
      `authorizer.class.name=${name} ${reason}; set it to ${STANDARD_AUTHORIZER_CLASS}, which applies only ACLs and super.users${defaultRule}, or remove it to allow all requests`,
    );
  }

  const superUsers = (explicitConfigs.get('super.users') ?? '')
    .split(';')
    .map((user) => user.trim())
    .filter((user) => user !== '');
  const invalidUser = superUsers.find((user) => !user.includes(':'));
  if (invalidUser !== undefined) {
    throw new SettingsError(
      `super.users has ${invalidUser}, where a type and a name are expected; write User:${invalidUser}, and a semicolon between several`,
    );
  }

  return { superUsers: new Set(superUsers), allowsWithoutAcl };
}
