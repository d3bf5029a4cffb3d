/**
 * The rights of the login that has read a cluster, as the cluster itself reports them (KIP-430).
 */
import type { AclWithEnumNames } from '../admin/acls.ts';
import { WILDCARD } from '../wire/acl.ts';

export type OperationName = AclWithEnumNames['operation'];

/** A name that ends with `*` is a prefix. */
export type OperationsByName = ReadonlyMap<string, readonly OperationName[]>;

export interface LoginRights {
  /** Undefined if the cluster does not report them. */
  readonly cluster?: readonly OperationName[] | undefined;
  readonly topics: OperationsByName;
  readonly groups: OperationsByName;
}

/** The operations that every release reports. Of the others, a missing bit says nothing. */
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

/** The entry with the exact name applies, or else the one with the longest prefix. */
export function createOperationsLookup(operationsByName: OperationsByName) {
  const prefixEntries = [...operationsByName]
    .filter(([name]) => isNamePrefix(name))
    .map(([name, operations]) => ({ prefix: name.slice(0, -1), operations }))
    .sort((a, b) => b.prefix.length - a.prefix.length);

  return (name: string): readonly OperationName[] | undefined =>
    operationsByName.get(name) ??
    prefixEntries.find(({ prefix }) => name.startsWith(prefix))?.operations;
}
