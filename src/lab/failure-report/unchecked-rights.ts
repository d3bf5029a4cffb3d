/**
 * Returns a warning if this broker does not enforce the ACLs of the cluster that it imitates
 * (`--like FILE`). It is printed when the broker starts, and in the report on a failed test.
 */
import { UNCHECKED_RIGHTS_NOTE } from '../../profile/login-rights.ts';
import type { Profile } from '../../profile/profile.ts';

export function getUncheckedAclWarnings(
  { acls, rights, unknown: unknownSections }: Profile,
  hasAuthorizer: boolean,
): readonly string[] {
  if (acls === undefined && rights !== undefined && hasAuthorizer) return [UNCHECKED_RIGHTS_NOTE];

  const hasRules = acls !== undefined || rights !== undefined;
  if (!hasRules && unknownSections.has('acls')) {
    return [
      'rights are NOT checked, because the ACLs of the cluster are unknown; write "acls" into the profile',
    ];
  }

  if (!hasRules || hasAuthorizer) return [];
  return ['rights are NOT checked, because authorizer.class.name is empty'];
}
