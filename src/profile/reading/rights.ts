/** Reads the ACLs and quotas of a cluster. ACLs that cannot be read are a gap, and never an empty list. */
import { listAcls, type NamedAcl } from '../../admin/acls.ts';
import { listQuotas } from '../../admin/quotas.ts';
import type { Kafka } from '../../client/kafka.ts';
import { ACL, QUOTA } from '../format.ts';
import type { ProfileQuota } from '../profile.ts';
import { AUTHORIZER_SETTINGS } from '../settings.ts';
import { type BrokerConfigs, hasPlugIn } from './brokers.ts';
import { accepted, type Gaps, NOT_IMITATED, reasonOf } from './gaps.ts';

const BY_IAM = "the login uses Amazon MSK's IAM, whose policies replace ACLs and cannot be read";
const BY_PLUG_IN = "the authorizer is not Apache Kafka's, and may have rules other than ACLs";

export async function readAcls(
  kafka: Kafka,
  brokers: readonly BrokerConfigs[],
  isIam: boolean,
  gaps: Gaps,
): Promise<NamedAcl[] | undefined> {
  const listed = isIam ? BY_IAM : await listAcls(kafka).catch((error: unknown) => reasonOf(error, 'DESCRIBE on the cluster'));
  const isForeign = hasPlugIn(brokers, 'authorizer.class.name');
  const found = isForeign && (listed ?? []).length === 0 ? BY_PLUG_IN : listed;
  if (found === undefined) return undefined;
  gaps.set('topics', 'the cluster lists only those that the login may describe');
  if (typeof found === 'string') {
    gaps.set('acls', found);
    return undefined;
  }
  if (isForeign) gaps.set('authorizer', BY_PLUG_IN);
  else if (!brokers.some((configs) => configs.get('authorizer.class.name')))
    gaps.set('authorizer', "the cluster does not show whether it is Apache Kafka's");
  for (const { name } of AUTHORIZER_SETTINGS) {
    if (brokers.some((configs) => typeof configs.get(name) === 'string')) continue;
    const why = brokers.some((configs) => configs.has(name))
      ? 'it is set, but the cluster hides the value;'
      : 'the cluster does not show it; if it is set,';
    gaps.set(`settings.${name}`, `${why} write it into "settings"`);
  }
  const acls = found.flatMap((acl) => accepted(ACL, acl) ?? []);
  if (acls.length < found.length) gaps.set('acls.others', 'some ACLs have resources or operations that Blumfeld does not know');
  return acls;
}

export async function readQuotas(kafka: Kafka, gaps: Gaps): Promise<ProfileQuota[]> {
  const found = await listQuotas(kafka).catch((error: unknown) => reasonOf(error, 'DESCRIBE_CONFIGS on the cluster'));
  if (typeof found === 'string') {
    gaps.set('quotas', found);
    return [];
  }
  return found.flatMap(({ entity, values }) => {
    const all = Object.entries(values);
    const known = all.filter(([name, value]) => accepted(QUOTA, { ...entity, values: { [name]: value } }) !== undefined);
    if (known.length < all.length) gaps.set('quotas.others', NOT_IMITATED);
    return known.length === 0 ? [] : { ...entity, values: new Map(known) };
  });
}
