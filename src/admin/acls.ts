/** Lists, creates and deletes ACLs. */
import {
  type Acl,
  AclOperation,
  ACL_OPERATION_ALL,
  ACL_FILTER_ANY,
  compareAcls,
  findEnumName,
  PatternType,
  PermissionType,
  ResourceType,
} from '../wire/acl.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Kafka } from '../client/kafka.ts';
import { throwOnErrorCode } from '../client/protocol-errors.ts';
import { Refusal } from '../wire/refusal.ts';

const OPERATIONS = { ALL: ACL_OPERATION_ALL, ...AclOperation };
const PATTERN_TYPES = { LITERAL: PatternType.LITERAL, PREFIXED: PatternType.PREFIXED };
const FIRST_VERSION_WITH_PATTERNS = 1;

const listNames = <T extends object>(idByName: T): (keyof T & string)[] =>
  Object.keys(idByName) as (keyof T & string)[];

/** The valid names for each part of an ACL. */
export const VALID_NAMES_BY_ACL_FIELD = {
  resourceType: listNames(ResourceType),
  patternType: listNames(PATTERN_TYPES),
  operation: listNames(OPERATIONS),
  permissionType: listNames(PermissionType),
};

export interface AclWithEnumNames {
  readonly resourceType: keyof typeof ResourceType;
  readonly resourceName: string;
  readonly patternType: keyof typeof PATTERN_TYPES;
  readonly principal: string;
  readonly host: string;
  readonly operation: keyof typeof OPERATIONS;
  readonly permissionType: keyof typeof PermissionType;
}

/** Returns undefined if the cluster has no authorizer. */
export async function listAcls(kafka: Kafka) {
  const supportsPatterns = await kafka.supportsApi('describeAcls', FIRST_VERSION_WITH_PATTERNS);
  const patternType = supportsPatterns ? ACL_FILTER_ANY : PatternType.LITERAL;

  const { errorCode, errorMessage, resources } = await kafka.sendToAnyBroker(
    'describeAcls',
    toRequestFilter({ patternType }),
  );
  if (errorCode === ErrorCode.SECURITY_DISABLED) return undefined;
  throwOnErrorCode('ACLs', 'cannot be listed', errorCode, errorMessage);

  const allAcls = resources.flatMap(({ acls, ...resource }) =>
    acls.map((acl): Acl => ({ ...resource, ...acl })),
  );
  return allAcls.sort(compareAcls).map((acl) => ({
    resourceType: findEnumName(ResourceType, acl.resourceType),
    resourceName: acl.resourceName,
    patternType: findEnumName(PATTERN_TYPES, acl.patternType),
    principal: acl.principal,
    host: acl.host,
    operation: findEnumName(OPERATIONS, acl.operation),
    permissionType: findEnumName(PermissionType, acl.permissionType),
  }));
}

export const toNumericAcl = ({
  resourceType,
  patternType,
  operation,
  permissionType,
  ...names
}: AclWithEnumNames): Acl => ({
  ...names,
  resourceType: ResourceType[resourceType],
  patternType: PATTERN_TYPES[patternType],
  operation: OPERATIONS[operation],
  permissionType: PermissionType[permissionType],
});

export const createAcl = (acl: AclWithEnumNames, kafka: Kafka): Promise<void> =>
  createAcls([toNumericAcl(acl)], kafka);

export async function deleteAcl(acl: AclWithEnumNames, kafka: Kafka): Promise<void> {
  const subject = `the ACL for ${acl.principal}`;
  const failureText = 'was not deleted';

  const deletedCount = await deleteMatchingAcls([toNumericAcl(acl)], kafka, subject, failureText);
  if (deletedCount === 0) {
    throw new Refusal(
      'missing',
      `${subject} ${failureText}: it does not exist; the list of ACLs has all`,
    );
  }
}

/** Omitted parts match everything. */
export type AclFilter = Partial<Acl>;

const toRequestFilter = ({
  resourceType,
  resourceName,
  patternType,
  principal,
  host,
  operation,
  permissionType,
}: AclFilter) => ({
  resourceTypeFilter: resourceType ?? ACL_FILTER_ANY,
  resourceNameFilter: resourceName ?? null,
  patternTypeFilter: patternType ?? ACL_FILTER_ANY,
  principalFilter: principal ?? null,
  hostFilter: host ?? null,
  operation: operation ?? ACL_FILTER_ANY,
  permissionType: permissionType ?? ACL_FILTER_ANY,
});

export async function listMatchingAcls(
  filter: AclFilter,
  kafka: Pick<Kafka, 'sendToAnyBroker'>,
): Promise<readonly Acl[]> {
  const { errorCode, errorMessage, resources } = await kafka.sendToAnyBroker(
    'describeAcls',
    toRequestFilter(filter),
  );
  throwOnErrorCode('ACLs', 'cannot be listed', errorCode, errorMessage);

  return resources
    .flatMap(({ acls, ...resource }) => acls.map((acl): Acl => ({ ...resource, ...acl })))
    .sort(compareAcls);
}

export async function createAcls(acls: readonly Acl[], kafka: Kafka): Promise<void> {
  const creations = acls.map(({ patternType, ...acl }) => ({
    ...acl,
    resourcePatternType: patternType,
  }));

  const { results } = await kafka.sendToController('createAcls', { creations });
  for (const [index, { errorCode, errorMessage }] of results.entries()) {
    throwOnErrorCode(
      `the ACL for ${acls[index]?.principal}`,
      'was not created',
      errorCode,
      errorMessage,
    );
  }
}

/** Returns the number of deleted ACLs. */
export async function deleteMatchingAcls(
  filters: readonly AclFilter[],
  kafka: Kafka,
  subject = 'ACLs',
  failureText = 'were not deleted',
): Promise<number> {
  const { filterResults } = await kafka.sendToController('deleteAcls', {
    filters: filters.map(toRequestFilter),
  });

  for (const { errorCode, errorMessage, matchingAcls } of filterResults) {
    for (const result of [{ errorCode, errorMessage }, ...matchingAcls]) {
      throwOnErrorCode(subject, failureText, result.errorCode, result.errorMessage);
    }
  }

  return filterResults.flatMap(({ matchingAcls }) => matchingAcls).length;
}

const OPERATIONS_BY_RESOURCE_TYPE: Readonly<
  Record<number, readonly (keyof typeof AclOperation)[]>
> = {
  [ResourceType.TOPIC]: [
    'READ',
    'WRITE',
    'CREATE',
    'DESCRIBE',
    'DELETE',
    'ALTER',
    'DESCRIBE_CONFIGS',
    'ALTER_CONFIGS',
  ],
  [ResourceType.GROUP]: ['READ', 'DESCRIBE', 'DELETE', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS'],
  [ResourceType.CLUSTER]: [
    'CREATE',
    'CLUSTER_ACTION',
    'DESCRIBE_CONFIGS',
    'ALTER_CONFIGS',
    'IDEMPOTENT_WRITE',
    'ALTER',
    'DESCRIBE',
  ],
  [ResourceType.TRANSACTIONAL_ID]: ['DESCRIBE', 'WRITE', 'TWO_PHASE_COMMIT'],
  [ResourceType.DELEGATION_TOKEN]: ['DESCRIBE'],
  [ResourceType.USER]: ['CREATE_TOKENS', 'DESCRIBE_TOKENS'],
};

/** The operations that ACLs for a resource type support. */
export const getSupportedOperations = (resourceType: number): readonly number[] =>
  (OPERATIONS_BY_RESOURCE_TYPE[resourceType] ?? []).map((name) => AclOperation[name]);
