/**
 * Reads the ACLs and quotas of a cluster. ACLs that cannot be read are a gap, and never an empty
 * list.
 */
import { listAcls, type AclWithEnumNames } from '../../admin/acls.ts';
import { listQuotas } from '../../admin/quotas.ts';
import type { Kafka } from '../../client/kafka.ts';
import { ACL_SHAPE, QUOTA_SHAPE } from '../format.ts';
import type { ProfileQuota } from '../profile.ts';
import { AUTHORIZER_SETTINGS } from '../settings.ts';
import { type BrokerConfigs, usesNonApacheClass } from './brokers.ts';
import {
  tryParseWithShape,
  type ReasonByUnreadablePart,
  CANNOT_IMITATE_REASON,
  explainReadError,
} from './gaps.ts';

const IAM_GAP_REASON =
  "the login uses Amazon MSK's IAM, whose policies replace ACLs and cannot be read";

const CUSTOM_AUTHORIZER_GAP_REASON =
  "the authorizer is not Apache Kafka's, and may have rules other than ACLs";

export async function readAcls(
  kafka: Kafka,
  brokers: readonly BrokerConfigs[],
  usesIam: boolean,
  gaps: ReasonByUnreadablePart,
): Promise<AclWithEnumNames[] | undefined> {
  const describeResult = usesIam
    ? IAM_GAP_REASON
    : await listAcls(kafka).catch((error: unknown) =>
        explainReadError(error, 'DESCRIBE on the cluster'),
      );

  // Another authorizer may keep its rules elsewhere, so its lack of ACLs says nothing about who has
  // access.
  const hasCustomAuthorizer = usesNonApacheClass(brokers, 'authorizer.class.name');
  const aclsOrGapReason =
    hasCustomAuthorizer && (describeResult ?? []).length === 0
      ? CUSTOM_AUTHORIZER_GAP_REASON
      : describeResult;
  if (aclsOrGapReason === undefined) return undefined;

  gaps.set('topics', 'the cluster lists only those that the login may describe');
  if (typeof aclsOrGapReason === 'string') {
    gaps.set('acls', aclsOrGapReason);
    return undefined;
  }

  if (hasCustomAuthorizer) {
    gaps.set('authorizer', CUSTOM_AUTHORIZER_GAP_REASON);
  } else if (!brokers.some((configs) => configs.get('authorizer.class.name'))) {
    gaps.set('authorizer', "the cluster does not show whether it is Apache Kafka's");
  }

  for (const { name } of AUTHORIZER_SETTINGS) {
    if (brokers.some((configs) => typeof configs.get(name) === 'string')) continue;

    const reason = brokers.some((configs) => configs.has(name))
      ? 'it is set, but the cluster hides the value;'
      : 'the cluster does not show it; if it is set,';
    gaps.set(`settings.${name}`, `${reason} write it into "settings"`);
  }

  // A shape validates a value in a profile file, so this drops ACLs that no profile can hold.
  const acls = aclsOrGapReason.flatMap((acl) => tryParseWithShape(ACL_SHAPE, acl) ?? []);
  if (acls.length < aclsOrGapReason.length) {
    gaps.set('acls.others', 'some ACLs have resources or operations that Blumfeld does not know');
  }
  return acls;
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
