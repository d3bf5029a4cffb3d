/**
 * Common parts of the ACL APIs: the error message if no authorizer is configured, and the check for
 * unknown enum values.
 */
import { ProtocolViolation } from '../../wire/protocol-violation.ts';

export const NO_AUTHORIZER_MESSAGE = 'No Authorizer is configured.';

const UNKNOWN_ENUM_VALUE = 0;

/**
 * Refuses the value 0, which means UNKNOWN in resource types, pattern types, operations and
 * permissions.
 */
export function assertNoUnknownAclValues(apiName: string, enumValues: readonly number[]): void {
  if (enumValues.includes(UNKNOWN_ENUM_VALUE)) {
    throw new ProtocolViolation(
      `${apiName} has an element with the value ${UNKNOWN_ENUM_VALUE}, which is UNKNOWN`,
    );
  }
}
