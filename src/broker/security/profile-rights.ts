/**
 * Warns where the rights of clients on this broker may differ from their rights in the real cluster
 * that the broker imitates, which a profile describes.
 */
import type { AclWithEnumNames } from '../../admin/acls.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import { formatTruncatedList } from '../../basics/shortened.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import { getEnforcedRights, type Profile } from '../../profile/profile.ts';
import { getUncheckedAclWarnings } from '../../lab/failure-report/unchecked-rights.ts';
import { readAuthorizerSettings } from '../../security/authorizer.ts';
import { parseJaasModule } from '../../security/jaas.ts';
import { readJaasPasswordsByUser } from '../../security/login-modules.ts';
import { parseListenerConfigs } from '../../server/listener-config.ts';
import { WILDCARD } from '../../wire/acl.ts';
import { ANONYMOUS_PRINCIPAL } from '../../wire/principal.ts';
import { usesSasl, usesTls } from '../../wire/security-protocol.ts';

const MAX_LISTED_NAMES = 5;

export function* generateAclWarnings(
  profile: Profile,
  settings: BrokerConfigs,
  isInRun: boolean,
): Iterable<string> {
  const hasAuthorizer = settings.string('authorizer.class.name') !== '';
  // If the broker enforces the rights of the login with which the profile was read, other warnings
  // about the profile already say what stays unchecked.
  if (hasAuthorizer && getEnforcedRights(profile) !== undefined) return;
  yield* getUncheckedAclWarnings(profile, hasAuthorizer);

  const { acls } = profile;
  if (acls === undefined || !hasAuthorizer) return;

  if (profile.rights !== undefined) {
    yield '"rights" has no effect, because the profile has "acls"; remove one of them';
  }

  const starredNames = acls
    .filter(
      ({ resourceName, patternType }) =>
        resourceName.includes(WILDCARD) &&
        (resourceName !== WILDCARD || patternType === 'PREFIXED'),
    )
    .map(({ resourceName }) => JSON.stringify(resourceName));
  if (starredNames.length > 0) {
    const nameList = formatTruncatedList([...new Set(starredNames)], MAX_LISTED_NAMES);
    yield `the ACLs for ${nameList} match only names that contain the * itself; for a prefix, leave out the * and set "patternType" to "PREFIXED"`;
  }

  // Only `super.users` is needed here. `hasZooKeeper` makes the call accept ZooKeeper's authorizer
  // classes too, instead of throwing.
  const { superUsers } = readAuthorizerSettings(settings, { hasZooKeeper: true });
  const users = listClientUsers(settings).map((name) => `User:${name}`);
  const aclPrincipals = [...new Set(acls.map(({ principal }) => principal))];
  const principalsText =
    aclPrincipals.length === 0
      ? 'the profile has no ACLs'
      : `the ACLs name ${formatTruncatedList(aclPrincipals, MAX_LISTED_NAMES)}`;

  for (const user of users) {
    if (superUsers.has(user)) {
      yield `${user} is in super.users, so no ACL limits it`;
    } else if (aclPrincipals.includes(user)) {
      continue;
    } else if (user !== `User:${ANONYMOUS_PRINCIPAL.name}`) {
      yield `no ACL names ${user}; ${principalsText}`;
    } else {
      // Under `blumfeld run`, `--user` would not reach the brokers that tests start as fixtures,
      // and it is not known yet whether there are any. So suggest `blumfeld check` there.
      const remedy = isInRun
        ? 'blumfeld check --principal NAME compares the rights of tests without a login'
        : `add --user NAME:PASSWORD (in a test, the option users), or set super.users=${user} to allow everything`;
      yield `clients do not log in, and no ACL names ${user}; ${principalsText}; ${remedy}`;
    }
  }

  const applicableAcls = acls.filter(
    ({ principal }) => users.length === 0 || principal === 'User:*' || users.includes(principal),
  );
  yield* generateHostWarnings(applicableAcls, 'ALLOW', 'refused');
  yield* generateHostWarnings(applicableAcls, 'DENY', 'allowed');
}

function* generateHostWarnings(
  acls: readonly AclWithEnumNames[],
  permission: string,
  outcome: string,
): Iterable<string> {
  const hosts = acls.flatMap(({ host, permissionType }) =>
    permissionType === permission && host !== WILDCARD ? host : [],
  );
  if (hosts.length === 0) return;

  const names = formatTruncatedList([...new Set(hosts)], MAX_LISTED_NAMES);
  const aclCountText = formatCountWithNoun(hosts.length, `${permission} ACL`);
  yield `it has ${aclCountText} for certain hosts (${names}), so a client at another address may be ${outcome} only here; set "host" to "*" where the application runs on that host`;
}

/**
 * Returns the user names that clients have on the first listener. Empty if certificates, tokens or
 * stored credentials determine them.
 */
function listClientUsers(settings: BrokerConfigs): readonly string[] {
  const [listener] = parseListenerConfigs(settings).clientListeners;
  if (listener === undefined) return [];

  const getListenerSetting = (name: string) =>
    settings.explicit().get(`listener.name.${listener.name.toLowerCase()}.${name}`);
  if (!usesSasl(listener.securityProtocol)) {
    const clientAuth = getListenerSetting('ssl.client.auth') ?? settings.string('ssl.client.auth');
    return usesTls(listener.securityProtocol) && clientAuth !== 'none'
      ? []
      : [ANONYMOUS_PRINCIPAL.name];
  }

  const jaasConfig = getListenerSetting('plain.sasl.jaas.config');
  if (jaasConfig === undefined) return [];

  const loginModule = parseJaasModule(jaasConfig, 'sasl.jaas.config');
  return [...readJaasPasswordsByUser(loginModule, 'PLAIN').keys()];
}
