/**
 * DescribeAcls, versions 1 to 3 (KIP-140): returns the ACLs that match a filter, grouped by
 * resource. If no authorizer is configured, the error is SECURITY_DISABLED.
 *
 * If a field has the value 0 (UNKNOWN), the connection is closed, as in Apache Kafka.
 */
import { type Acl, compareAcls, matchesFilter } from '../wire/acl.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { assertNoUnknownAclValues } from './shared/acl-elements.ts';
import type { Handler } from './context.ts';

export const describeAcls: Handler<'describeAcls'> = (filter, { authorizer, image }) => {
  assertNoUnknownAclValues('DescribeAcls', [
    filter.patternTypeFilter,
    filter.resourceTypeFilter,
    filter.permissionType,
    filter.operation,
  ]);

  if (authorizer === undefined) {
    const errorMessage = 'No Authorizer is configured on the broker';
    return {
      throttleTimeMs: 0,
      errorCode: ErrorCode.SECURITY_DISABLED,
      errorMessage,
      resources: [],
    };
  }

  const matchingAcls = [...image.acls.values()]
    .filter((acl) => matchesFilter(acl, filter))
    .sort(compareAcls);
  return {
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    errorMessage: '',
    resources: groupAclsByResource(matchingAcls),
  };
};

type AccessControlEntry = Pick<Acl, 'principal' | 'host' | 'operation' | 'permissionType'>;

interface ResourceAcls extends Pick<Acl, 'resourceType' | 'resourceName' | 'patternType'> {
  readonly acls: AccessControlEntry[];
}

/** Groups ACLs by resource. The ACLs are sorted, so those of one resource are adjacent. */
function groupAclsByResource(acls: readonly Acl[]): ResourceAcls[] {
  const resources: ResourceAcls[] = [];

  for (const { resourceType, resourceName, patternType, ...entryFields } of acls) {
    const { principal, host, operation, permissionType } = entryFields;
    const lastResource = resources.at(-1);
    const entry = { principal, host, operation, permissionType };

    const isSameResource =
      lastResource?.resourceType === resourceType &&
      lastResource.resourceName === resourceName &&
      lastResource.patternType === patternType;
    if (isSameResource) {
      lastResource.acls.push(entry);
    } else {
      resources.push({ resourceType, resourceName, patternType, acls: [entry] });
    }
  }

  return resources;
}
