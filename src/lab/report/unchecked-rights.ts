/**
 * The sentence with which the start and the report on a failed test say that the ACLs of a
 * profile's cluster do not apply.
 */
import type { Profile } from '../../profile/profile.ts';

export function getUncheckedAclWarnings(
  { acls, unknown: unknownSections }: Profile,
  hasAuthorizer: boolean,
): readonly string[] {
  // A profile describes a real cluster that the broker imitates.
  if (acls === undefined && unknownSections.has('acls')) {
    return [
      'rights are NOT checked, because the ACLs of the cluster are unknown; write "acls" into the profile',
    ];
  }

  if (acls === undefined || hasAuthorizer) return [];
  return ['rights are NOT checked, because authorizer.class.name is empty'];
}
