/** Keeps the ACLs of a broker with users on. */
import type { SettingsSource } from '../../broker/settings/settings.ts';

const AUTHORIZER_SETTING = 'authorizer.class.name';

/**
 * With `--user`, ignores an empty variable for the authorizer, so that ACLs stay on. An empty
 * variable is often one that Compose could not fill in.
 */
export function withAuthorizerOfUsers(environmentSource: SettingsSource): SettingsSource {
  const { values, written, warnings = [] } = environmentSource;
  if (values.get(AUTHORIZER_SETTING)?.trim() !== '') return environmentSource;

  return {
    ...environmentSource,
    values: new Map([...values].filter(([name]) => name !== AUTHORIZER_SETTING)),
    warnings: [
      ...warnings,
      `${written?.get(AUTHORIZER_SETTING)} is empty, but ACLs apply because of --user; remove it, or turn them off with --override ${AUTHORIZER_SETTING}=`,
    ],
  };
}
