/** The bit fields of authorized operations (KIP-430). */
import { AclOperation, ResourceType } from '../../wire/acl.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';

/** The value in a response if the request does not ask for authorized operations. */
export const AUTHORIZED_OPERATIONS_OMITTED = -2147483648;

const {
  READ,
  WRITE,
  CREATE,
  DELETE,
  ALTER,
  DESCRIBE,
  CLUSTER_ACTION,
  DESCRIBE_CONFIGS,
  ALTER_CONFIGS,
  IDEMPOTENT_WRITE,
} = AclOperation;

const OPERATIONS_BY_RESOURCE_TYPE: ReadonlyMap<ResourceType, readonly AclOperation[]> = new Map<
  ResourceType,
  readonly AclOperation[]
>([
  [
    ResourceType.TOPIC,
    [READ, WRITE, CREATE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS],
  ],
  [ResourceType.GROUP, [READ, DELETE, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS]],
  [
    ResourceType.CLUSTER,
    [CREATE, ALTER, DESCRIBE, CLUSTER_ACTION, DESCRIBE_CONFIGS, ALTER_CONFIGS, IDEMPOTENT_WRITE],
  ],
]);

/**
 * Bit fields with every operation. Handlers return these, and the ACL checks in `access/` replace
 * them by the operations that the authorizer allows.
 */
export const ALL_TOPIC_OPERATIONS = buildOperationsBitField(ResourceType.TOPIC);
export const ALL_GROUP_OPERATIONS = buildOperationsBitField(ResourceType.GROUP);
export const ALL_CLUSTER_OPERATIONS = buildOperationsBitField(ResourceType.CLUSTER);

/** Adds the operations to the groups that could be described, if the request asks for them. */
export function withGroupAuthorizedOperations<G extends { readonly errorCode?: number }>(
  groups: readonly G[],
  shouldIncludeOperations: boolean,
) {
  if (!shouldIncludeOperations) return groups;
  return groups.map((group) =>
    group.errorCode === ErrorCode.NONE
      ? { ...group, authorizedOperations: ALL_GROUP_OPERATIONS }
      : group,
  );
}

export function buildOperationsBitField(
  resourceType: ResourceType,
  isAllowed: (operation: AclOperation) => boolean = () => true,
): number {
  const allowedOperations = (OPERATIONS_BY_RESOURCE_TYPE.get(resourceType) ?? []).filter(isAllowed);
  return allowedOperations.reduce<number>((bitField, operation) => bitField | (1 << operation), 0);
}
