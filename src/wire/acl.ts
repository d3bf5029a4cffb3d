/**
 * The fields of an ACL, and Kafka's ids of ACL operations, resource types, pattern types and
 * permissions.
 */
import { compareStrings } from '../basics/compare-texts.ts';
import type { Requester } from './requester.ts';

export const AclOperation = {
  READ: 3,
  WRITE: 4,
  CREATE: 5,
  DELETE: 6,
  ALTER: 7,
  DESCRIBE: 8,
  CLUSTER_ACTION: 9,
  DESCRIBE_CONFIGS: 10,
  ALTER_CONFIGS: 11,
  IDEMPOTENT_WRITE: 12,
  CREATE_TOKENS: 13,
  DESCRIBE_TOKENS: 14,
  TWO_PHASE_COMMIT: 15,
} as const;

export type AclOperation = (typeof AclOperation)[keyof typeof AclOperation];

const { READ, WRITE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS } = AclOperation;

/**
 * For each operation, the other operations that include it: an ALLOW for one of them also allows
 * the operation.
 */
export const IMPLYING_OPERATIONS: ReadonlyMap<number, ReadonlySet<number>> = new Map<
  number,
  ReadonlySet<number>
>([
  [DESCRIBE, new Set([READ, WRITE, DELETE, ALTER])],
  [DESCRIBE_CONFIGS, new Set([ALTER_CONFIGS])],
]);

export const ResourceType = {
  TOPIC: 2,
  GROUP: 3,
  CLUSTER: 4,
  TRANSACTIONAL_ID: 5,
  DELEGATION_TOKEN: 6,
  USER: 7,
} as const;

export type ResourceType = (typeof ResourceType)[keyof typeof ResourceType];

export const PatternType = { MATCH: 2, LITERAL: 3, PREFIXED: 4 } as const;

export const PermissionType = { DENY: 2, ALLOW: 3 } as const;

/** In a filter, matches any resource type, pattern type, operation or permission. */
export const ACL_FILTER_ANY = 1;

/** An ACL for this operation applies to all operations. */
export const ACL_OPERATION_ALL = 2;

/** Stands for any host. In a literal pattern, stands for any resource. */
export const WILDCARD = '*';

export const CLUSTER_RESOURCE_NAME = 'kafka-cluster';

export interface Acl {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly patternType: number;
  readonly principal: string;
  readonly host: string;
  readonly operation: number;
  readonly permissionType: number;
}

/** What the authorizer's log reports about a decision. */
export interface AuthorizationLogContext {
  /** Kafka's name of the request. */
  readonly apiName: string;
  /**
   * `optionalPermission`: the request can go on without the permission, so a denial is not an
   * unauthorized attempt. `permissionQuery`: the client only asked which operations are allowed
   * (KIP-430). `denialRefusesQuietly`: a denial refuses the client, but is logged like an expected
   * one. Undefined: the client named the resource in its request.
   */
  readonly kind?: 'optionalPermission' | 'permissionQuery' | 'denialRefusesQuietly';
}

/** A decision of the authorizer that refuses a client. */
export interface AuthorizationDenial {
  readonly requester: Requester;
  readonly operation: AclOperation;
  readonly resourceType: ResourceType;
  /** The name of the resource; undefined if any resource of the type would do. */
  readonly name: string | undefined;
  /** Kafka's name of the request. */
  readonly apiName: string | undefined;
  /** The DENY that has matched. Undefined if an ALLOW is missing. */
  readonly matchedDenyAcl?: Acl | undefined;
  /**
   * Set if the denial comes not from ACLs, but from the rights of a real cluster's login, which
   * were saved in the profile that this broker imitates.
   */
  readonly profileReason?: { readonly evidence: string; readonly remedy: string } | undefined;
}

/** The name of an id, as Kafka spells it in messages. */
export function findEnumName(idsByName: Readonly<Record<string, number>>, id: number): string {
  const entry = Object.entries(idsByName).find(([, candidateId]) => candidateId === id);
  return entry?.[0] ?? 'UNKNOWN';
}

/** The order in which Apache Kafka checks ACLs: a longer name comes before its prefixes. */
export function compareAcls(a: Acl, b: Acl): number {
  return (
    a.resourceType - b.resourceType ||
    compareStrings(b.resourceName, a.resourceName) ||
    a.patternType - b.patternType ||
    a.operation - b.operation ||
    compareStrings(a.principal, b.principal) ||
    compareStrings(a.host, b.host) ||
    a.permissionType - b.permissionType
  );
}

/** Selects ACLs. Null matches any text, and ACL_FILTER_ANY matches any number. */
export interface AclFilter {
  readonly resourceTypeFilter: number;
  readonly resourceNameFilter: string | null;
  readonly patternTypeFilter: number;
  readonly principalFilter: string | null;
  readonly hostFilter: string | null;
  readonly operation: number;
  readonly permissionType: number;
}

export function matchesFilter(acl: Acl, filter: AclFilter): boolean {
  return (
    matchesCode(filter.resourceTypeFilter, acl.resourceType) &&
    matchesPattern(acl, filter) &&
    (filter.principalFilter === null || filter.principalFilter === acl.principal) &&
    (filter.hostFilter === null || filter.hostFilter === acl.host) &&
    matchesCode(filter.operation, acl.operation) &&
    matchesCode(filter.permissionType, acl.permissionType)
  );
}

const matchesCode = (filterCode: number, actualCode: number): boolean =>
  filterCode === ACL_FILTER_ANY || filterCode === actualCode;

/**
 * MATCH selects all patterns that apply to the name. Other types select only the pattern with
 * exactly this name.
 */
function matchesPattern(
  { resourceName, patternType }: Acl,
  { patternTypeFilter, resourceNameFilter: name }: AclFilter,
): boolean {
  if (patternTypeFilter !== PatternType.MATCH) {
    const matchesName = (name ?? resourceName) === resourceName;
    return matchesCode(patternTypeFilter, patternType) && matchesName;
  }

  if (name === null || name === resourceName) return true;
  return patternType === PatternType.PREFIXED
    ? name.startsWith(resourceName)
    : resourceName === WILDCARD;
}
