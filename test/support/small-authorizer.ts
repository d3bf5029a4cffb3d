/** An authorizer that allows only the operations in a short list. */
import type { Authorizer } from '../../src/api/authorizer.ts';
import { AclOperation, ResourceType } from '../../src/wire/acl.ts';

type Rule = readonly [keyof typeof ResourceType, string, ...(keyof typeof AclOperation)[]];

export function allowingOnly(...rules: readonly Rule[]): Authorizer {
  const may = (operation: AclOperation, resourceType: ResourceType, name?: string): boolean =>
    rules.some(([type, resource, ...operations]) => {
      const isMeant = ResourceType[type] === resourceType && (name === undefined || name === resource);
      return isMeant && operations.some((one) => AclOperation[one] === operation);
    });
  return {
    allowsAll: false,
    allowed: (_requester, operation, type, names) => new Set(names.filter((name) => may(operation, type, name))),
    allowsAny: (_requester, operation, type) => may(operation, type),
  };
}
