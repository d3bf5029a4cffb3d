/** Compares the ACLs, quotas and dynamic broker configs of the metadata with those of a profile. */
import { toNumericAcl } from '../../admin/acls.ts';
import { toQuotaEntityComponents } from '../../admin/quotas.ts';
import type { BrokerServices } from '../../api/context.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import { formatTruncatedList } from '../../basics/shortened.ts';
import { synonymNames } from '../../config/sources.ts';
import { buildAclKey } from '../../machine/metadata/acl-operations.ts';
import { type MetadataImage, buildQuotaKey } from '../../machine/metadata/image.ts';
import { collectConfigAndAccessRecords } from '../../machine/metadata/image-records.ts';
import type { Profile } from '../../profile/profile.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';

const MOST_PRINCIPALS = 5;

/** Items of a CreateAcls request, each with its index in the profile. */
export function missingAcls({ acls = [] }: Profile, image: MetadataImage) {
  const known = new Set(Array.from(image.acls.values(), buildAclKey));
  return acls
    .map(toNumericAcl)
    .flatMap((acl, index) => (known.has(buildAclKey(acl)) ? [] : { ...acl, resourcePatternType: acl.patternType, index }));
}

/** Items of an AlterClientQuotas request, each with its index in the profile. */
export function missingQuotas({ quotas }: Profile, image: MetadataImage) {
  return quotas.flatMap((quota, index) => {
    const entity = toQuotaEntityComponents(quota);
    const known = image.clientQuotas.get(buildQuotaKey(entity))?.values;
    const ops = [...quota.values].flatMap(([key, value]) => (known?.has(key) === true ? [] : { key, value, remove: false }));
    return ops.length === 0 ? [] : { entity, ops, index };
  });
}

/** Returns the records to which a reset returns, and how the metadata differs from them. The metadata must lack nothing. */
export function administeredBy(profile: Profile, { image, settings }: Pick<BrokerServices, 'image' | 'settings'>) {
  const acls = profile.acls && new Set(profile.acls.map((acl) => buildAclKey(toNumericAcl(acl))));
  const quotas = new Map(profile.quotas.map((quota) => [buildQuotaKey(toQuotaEntityComponents(quota)), quota.values]));
  const names = new Set([...profile.settings.keys()].flatMap(synonymNames));
  const differences: string[] = [];
  const principals: string[] = [];
  const records = collectConfigAndAccessRecords(image).flatMap((record): MetadataRecordDraft[] => {
    const { kind, value } = record;
    if (kind === 'AccessControlEntryRecord' && acls?.has(buildAclKey(value)) === false) {
      principals.push(value.principal);
      return [];
    }
    if (kind === 'ClientQuotaRecord') {
      const wanted = quotas.get(buildQuotaKey(value.entity))?.get(value.key);
      const who = value.entity.map(({ entityType, entityName }) => `${entityType} ${entityName ?? '(default)'}`).join(', ');
      if (wanted !== value.value) differences.push(`${who} has ${value.key}=${value.value}, not ${wanted ?? 'unlimited'}`);
      return wanted === undefined ? [] : [{ kind, value: { ...value, value: wanted } }];
    }
    if (kind !== 'ConfigRecord' || value.resourceType !== ConfigResourceType.BROKER || !names.has(value.name)) return [record];
    const wanted = settings.explicit().get(value.name);
    if (wanted !== value.value) differences.push(`the dynamic config ${value.name}=${value.value} overrides the setting`);
    return wanted === undefined ? [] : [{ kind, value: { ...value, value: wanted } }];
  });
  if (principals.length > 0)
    differences.push(
      `it has ${formatCountWithNoun(principals.length, 'more ACL')} for ${formatTruncatedList([...new Set(principals)], MOST_PRINCIPALS)}`,
    );
  return { records, differences };
}
