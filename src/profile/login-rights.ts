/**
 * The operations that a user (the login with which a profile was read) may perform on a cluster, as
 * the cluster itself reports them (KIP-430).
 */
import type { AclWithEnumNames } from '../admin/acls.ts';
import { ResourceType, WILDCARD } from '../wire/acl.ts';

export type OperationName = AclWithEnumNames['operation'];

/**
 * The allowed operations by the name of a topic or group. A name that ends with `*` is a prefix.
 */
export type OperationsByName = ReadonlyMap<string, readonly OperationName[]>;

export interface LoginRights {
  /**
   * The allowed operations on the cluster resource. Undefined if the cluster does not report them.
   */
  readonly cluster?: readonly OperationName[] | undefined;
  readonly topics: OperationsByName;
  readonly groups: OperationsByName;
}

/**
 * The operations that every Kafka version reports in its bit field of authorized operations. For
 * any other operation, a bit that is not set does not mean that it is denied.
 */
export const REPORTED_OPERATIONS: Readonly<
  Record<'TOPIC' | 'GROUP' | 'CLUSTER', readonly OperationName[]>
> = {
  TOPIC: [
    'READ',
    'WRITE',
    'CREATE',
    'DELETE',
    'ALTER',
    'DESCRIBE',
    'DESCRIBE_CONFIGS',
    'ALTER_CONFIGS',
  ],
  GROUP: ['READ', 'DELETE', 'DESCRIBE'],
  CLUSTER: ['CREATE', 'ALTER', 'DESCRIBE', 'CLUSTER_ACTION', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS'],
};

export type ReportedResourceType = keyof typeof REPORTED_OPERATIONS;

export const UNCHECKED_RIGHTS_NOTE =
  'rights on transactional ids, and on groups that "rights" does not name, are NOT checked';

export const isNamePrefix = (name: string): boolean => name.endsWith(WILDCARD);

/**
 * Returns a function that finds the operations for a name: those of the entry with the exact name,
 * or else of the longest matching prefix.
 */
function createOperationsLookup(operationsByName: OperationsByName) {
  const prefixEntries = [...operationsByName]
    .filter(([name]) => isNamePrefix(name))
    .map(([name, operations]) => ({ prefix: name.slice(0, -1), operations }))
    .sort((a, b) => b.prefix.length - a.prefix.length);

  return (name: string): readonly OperationName[] | undefined =>
    operationsByName.get(name) ??
    prefixEntries.find(({ prefix }) => name.startsWith(prefix))?.operations;
}

/**
 * On the cluster, these operations override the rights on every topic. So they count as denied if
 * the rights on the cluster are unknown.
 */
const CLUSTER_OPERATIONS_ON_ALL_TOPICS: readonly OperationName[] = ['CREATE', 'DELETE'];

/**
 * Returns a function that lists the allowed operations on a resource. That function returns
 * undefined if the rights say nothing about `operation` on the resource.
 */
export function createRightsLookup(rights: LoginRights) {
  const findTopicOperations = createOperationsLookup(rights.topics);
  const findGroupOperations = createOperationsLookup(rights.groups);

  return (
    operation: OperationName,
    resourceType: ResourceType,
    name: string,
  ): readonly OperationName[] | undefined => {
    if (resourceType === ResourceType.TOPIC) return findTopicOperations(name);
    if (resourceType === ResourceType.GROUP && REPORTED_OPERATIONS.GROUP.includes(operation)) {
      return findGroupOperations(name);
    }
    if (resourceType !== ResourceType.CLUSTER) return undefined;

    // A login with every reported operation on the cluster has, in practice, the right ALL. So
    // allow the unreported operations, too.
    if (rights.cluster?.length === REPORTED_OPERATIONS.CLUSTER.length) return [operation];
    if (CLUSTER_OPERATIONS_ON_ALL_TOPICS.includes(operation)) return rights.cluster ?? [];
    return REPORTED_OPERATIONS.CLUSTER.includes(operation) ? rights.cluster : undefined;
  };
}
