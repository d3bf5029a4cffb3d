/**
 * DeleteAcls, versions 1 to 3 (KIP-140): removes the ACLs that match the filters. If no authorizer
 * is configured, each filter gets SECURITY_DISABLED.
 *
 * If a field has the value 0 (UNKNOWN), the connection is closed, as in Apache Kafka.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import { NO_AUTHORIZER_MESSAGE, assertNoUnknownAclValues } from './shared/acl-elements.ts';
import type { Handler } from './context.ts';

export const deleteAcls: Handler<'deleteAcls'> = (request, context) => {
  const { filters } = request;
  for (const filter of filters) {
    assertNoUnknownAclValues('DeleteAcls', [
      filter.patternTypeFilter,
      filter.resourceTypeFilter,
      filter.permissionType,
      filter.operation,
    ]);
  }

  if (context.authorizer === undefined) {
    const result = {
      errorCode: ErrorCode.SECURITY_DISABLED,
      errorMessage: NO_AUTHORIZER_MESSAGE,
      matchingAcls: [],
    };
    return { throttleTimeMs: 0, filterResults: filters.map(() => result) };
  }

  const pendingResults = context.controller.submit('deleteAcls', request, context);
  return pendingResults.then((results) => ({ throttleTimeMs: 0, filterResults: results }));
};
