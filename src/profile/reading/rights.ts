/**
 * Reads the ACLs, the login's rights and the quotas of a cluster. If the ACLs cannot be read, or
 * something else may decide about access, the profile lists them as unknown (a gap), never as an
 * empty list. It then has the login's rights instead.
 */
import { listAcls, type AclWithEnumNames } from '../../admin/acls.ts';
import { listQuotas } from '../../admin/quotas.ts';
import type { Kafka } from '../../client/kafka.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { getBrokerResponseError, Refusal } from '../../wire/refusal.ts';
import { ACL_SHAPE, QUOTA_SHAPE } from '../format.ts';
import {
  CANNOT_IMITATE_REASON,
  ALLOW_WITHOUT_ACL_SETTING,
  type Profile,
  type ProfileQuota,
  UNCOVERED_RESOURCES_GAP,
} from '../profile.ts';
import { AUTHORIZER_SETTINGS } from '../settings.ts';
import { type AclEvidence, collectAclEvidence, mayDescribeAllTopics } from './acl-evidence.ts';
import { type BrokerConfigs, usesNonApacheClass } from './brokers.ts';
import { tryParseWithShape, type ReasonByUnreadablePart, explainReadError } from './gaps.ts';
import { withListedGroupIds } from './groups.ts';
import { buildLoginRights, type ObservedRights, observeOtherRights } from './observed-rights.ts';

const IAM_GAP_REASON =
  "the login uses Amazon MSK's IAM, whose policies replace ACLs and cannot be read";

const CUSTOM_AUTHORIZER_GAP_REASON =
  "the authorizer is not Apache Kafka's, and may have rules other than ACLs";

const UNEXPLAINED_GAP_REASON =
  'the listed ACLs do not explain what the login may do, so its own rights apply';

interface AccessReadingContext {
  readonly brokers: readonly BrokerConfigs[];
  readonly usesAwsIam: boolean;
  readonly principal: string;
  readonly topicRights: readonly ObservedRights[];
  readonly isTopicSelected: (topic: string) => boolean;
  readonly namedGroupIds: readonly string[];
  /**
   * The profile file to compare with. If it has ACLs or rights, the cluster's are returned even if
   * they would otherwise be left out.
   */
  readonly expectedProfile: Profile | undefined;
}

/**
 * Returns the cluster's ACLs, or the login's rights if the ACLs are unreadable or unreliable.
 * Returns neither for a cluster without an authorizer. Adds `allow.everyone.if.no.acl.found` to
 * `settings` if the login's rights reveal its value.
 */
export async function readAclsOrRights(
  kafka: Kafka,
  context: AccessReadingContext,
  settings: Map<string, string>,
  gaps: ReasonByUnreadablePart,
): Promise<Pick<Profile, 'acls' | 'rights'>> {
  const { brokers, usesAwsIam, expectedProfile } = context;
  let isListingRefused = false;
  const aclsOrGapReason = usesAwsIam
    ? IAM_GAP_REASON
    : await listAcls(kafka).catch((error: unknown) => {
        isListingRefused =
          error instanceof Refusal &&
          getBrokerResponseError(error)?.errorCode === ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
        return explainReadError(error, 'DESCRIBE on the cluster');
      });
  if (aclsOrGapReason === undefined && !usesNonApacheClass(brokers, AUTHORIZER_CLASS_SETTING)) {
    return {};
  }
  gaps.set('topics', 'the cluster lists only those that the login may describe');

  // Collect these gaps separately. They are added to `gaps` only if the result has the login's
  // rights.
  const rightsGaps: ReasonByUnreadablePart = new Map();
  const groupIds = await withListedGroupIds(
    kafka,
    context.namedGroupIds,
    'rights.groups.others',
    rightsGaps,
  );
  const observations = [
    ...context.topicRights,
    ...(await observeOtherRights(kafka, groupIds, rightsGaps)),
  ];

  let acls: AclWithEnumNames[] | undefined;
  if (Array.isArray(aclsOrGapReason)) {
    // Drop the ACLs that a profile file cannot hold, by validating each one as a file would.
    const validAcls = aclsOrGapReason.flatMap((acl) => tryParseWithShape(ACL_SHAPE, acl) ?? []);
    const evidence = collectAclEvidence(validAcls, observations, context.principal);

    if (expectedProfile?.acls !== undefined || areAclsReliable(validAcls, evidence, brokers)) {
      acls = validAcls;
      recordAuthorizerSettings(evidence, brokers, settings, gaps);

      const hasSeenAllTopics =
        evidence.explainsCoveredResources &&
        !usesNonApacheClass(brokers, AUTHORIZER_CLASS_SETTING) &&
        acls.length === aclsOrGapReason.length &&
        mayDescribeAllTopics(acls, context.principal);
      if (hasSeenAllTopics) gaps.delete('topics');

      if (acls.length < aclsOrGapReason.length) {
        gaps.set(
          'acls.others',
          'some ACLs have resources or operations that Blumfeld does not know',
        );
      }
    } else {
      gaps.set('acls', UNEXPLAINED_GAP_REASON);
    }
  } else {
    gaps.set('acls', aclsOrGapReason ?? CUSTOM_AUTHORIZER_GAP_REASON);
  }
  if (
    acls !== undefined &&
    expectedProfile?.rights === undefined &&
    !expectedProfile?.unknown.has('acls')
  ) {
    return { acls };
  }

  const mayHideTopics = Array.isArray(aclsOrGapReason)
    ? aclsOrGapReason.length > 0
    : isListingRefused;
  for (const [path, reason] of rightsGaps) gaps.set(path, reason);

  const options = {
    isTopicSelected: context.isTopicSelected,
    mayHideTopics,
    namedGroupIds: context.namedGroupIds,
    canDescribeBrokerConfigs: brokers.length > 0,
  };
  return { acls, rights: buildLoginRights(observations, options, gaps) };
}

const AUTHORIZER_CLASS_SETTING = 'authorizer.class.name';

const isListed = (brokers: readonly BrokerConfigs[], name: string): boolean =>
  brokers.some((configs) => configs.has(name));

const hasApacheAuthorizer = (brokers: readonly BrokerConfigs[]): boolean =>
  brokers.some((configs) => configs.get(AUTHORIZER_CLASS_SETTING)) &&
  !usesNonApacheClass(brokers, AUTHORIZER_CLASS_SETTING);

/**
 * Whether `allow.everyone.if.no.acl.found` is known not to be set. Only some Kafka versions list
 * the authorizer's settings that are set. A listed `super.users` shows that this one does, so a
 * missing setting is unset.
 */
const isAllowWithoutAclUnset = (brokers: readonly BrokerConfigs[]): boolean =>
  isListed(brokers, 'super.users') && !isListed(brokers, ALLOW_WITHOUT_ACL_SETTING);

function areAclsReliable(
  acls: readonly AclWithEnumNames[],
  evidence: AclEvidence,
  brokers: readonly BrokerConfigs[],
): boolean {
  // With Apache Kafka's authorizer, the listed ACLs decide. Its hidden settings concern only super
  // users, and resources without any ACL.
  if (hasApacheAuthorizer(brokers)) return acls.length > 0 || isAllowWithoutAclUnset(brokers);

  const explainsUncoveredResources =
    !evidence.wasAllowedWithoutAcl || inferAllowWithoutAcl(evidence) === true;
  return acls.length > 0 && evidence.explainsCoveredResources && explainsUncoveredResources;
}

function inferAllowWithoutAcl({
  wasAllowedWithoutAcl,
  wasRefusedWithoutAcl,
  wasRefused,
}: AclEvidence): boolean | undefined {
  // Infer the setting only if the login was refused something. A super user is allowed everything
  // with either value.
  return wasRefused && wasAllowedWithoutAcl !== wasRefusedWithoutAcl
    ? wasAllowedWithoutAcl
    : undefined;
}

function recordAuthorizerSettings(
  evidence: AclEvidence,
  brokers: readonly BrokerConfigs[],
  settings: Map<string, string>,
  gaps: ReasonByUnreadablePart,
): void {
  if (usesNonApacheClass(brokers, AUTHORIZER_CLASS_SETTING)) {
    gaps.set('authorizer', CUSTOM_AUTHORIZER_GAP_REASON);
  } else if (!hasApacheAuthorizer(brokers)) {
    gaps.set('authorizer', "the cluster does not show whether it is Apache Kafka's");
  }

  const allowsWithoutAcl =
    settings.get(ALLOW_WITHOUT_ACL_SETTING) ?? inferAllowWithoutAcl(evidence);
  // If the login was allowed something on a resource without any ACL,
  // `allow.everyone.if.no.acl.found` may be true. The login may also just be in `super.users`.
  const mayHaveAllowedLogin =
    evidence.explainsCoveredResources &&
    evidence.wasAllowedWithoutAcl &&
    !isAllowWithoutAclUnset(brokers);
  if (allowsWithoutAcl !== undefined) {
    settings.set(ALLOW_WITHOUT_ACL_SETTING, String(allowsWithoutAcl));
  } else if (isListed(brokers, ALLOW_WITHOUT_ACL_SETTING) || mayHaveAllowedLogin) {
    gaps.set(
      UNCOVERED_RESOURCES_GAP,
      `resources without any ACL are open to all, until "settings" has ${ALLOW_WITHOUT_ACL_SETTING}`,
    );
  }

  for (const { name } of AUTHORIZER_SETTINGS) {
    if (settings.has(name)) continue;

    const reason = isListed(brokers, name)
      ? 'it is set, but the cluster hides the value;'
      : 'the cluster does not show it; if it is set,';
    gaps.set(`settings.${name}`, `${reason} write it into "settings"`);
  }
}

export async function readQuotas(
  kafka: Kafka,
  gaps: ReasonByUnreadablePart,
): Promise<ProfileQuota[]> {
  const quotasOrGapReason = await listQuotas(kafka).catch((error: unknown) =>
    explainReadError(error, 'DESCRIBE_CONFIGS on the cluster'),
  );
  if (typeof quotasOrGapReason === 'string') {
    gaps.set('quotas', quotasOrGapReason);
    return [];
  }

  return quotasOrGapReason.flatMap(({ entity, values }) => {
    const entries = Object.entries(values);
    const supportedEntries = entries.filter(
      ([name, value]) =>
        tryParseWithShape(QUOTA_SHAPE, { ...entity, values: { [name]: value } }) !== undefined,
    );

    if (supportedEntries.length < entries.length) gaps.set('quotas.others', CANNOT_IMITATE_REASON);
    return supportedEntries.length === 0 ? [] : { ...entity, values: new Map(supportedEntries) };
  });
}
