/**
 * CreateAcls, versions 1 to 3 (KIP-140): stores ACLs in the metadata. If no authorizer is
 * configured, each ACL gets SECURITY_DISABLED.
 *
 * If a field has the value 0 (UNKNOWN), the connection is closed, as in Apache Kafka. If a field
 * has the value 1 (ANY), the whole request fails.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import { ACL_FILTER_ANY, PatternType } from '../wire/acl.ts';
import { NO_AUTHORIZER_MESSAGE, assertNoUnknownAclValues } from './shared/acl-elements.ts';
import type { Handler } from './context.ts';

export const createAcls: Handler<'createAcls'> = (request, context) => {
  const { creations } = request;
  for (const creation of creations) {
    assertNoUnknownAclValues('CreateAcls', [
      creation.resourcePatternType,
      creation.resourceType,
      creation.permissionType,
      creation.operation,
    ]);
  }

  const failAllCreations = (errorCode: ErrorCode, errorMessage: string | null) => {
    return { throttleTimeMs: 0, results: creations.map(() => ({ errorCode, errorMessage })) };
  };

  if (context.authorizer === undefined) {
    return failAllCreations(ErrorCode.SECURITY_DISABLED, NO_AUTHORIZER_MESSAGE);
  }

  const hasFilterOnlyValue = creations.some(
    ({ resourceType, resourcePatternType, permissionType, operation }) => {
      return (
        resourcePatternType === PatternType.MATCH ||
        [resourceType, resourcePatternType, permissionType, operation].includes(ACL_FILTER_ANY)
      );
    },
  );
  if (hasFilterOnlyValue) return failAllCreations(ErrorCode.UNKNOWN_SERVER_ERROR, null);

  const pendingResults = context.controller.submit('createAcls', request, context);
  return pendingResults.then((creationResults) => ({
    throttleTimeMs: 0,
    results: creationResults,
  }));
};
