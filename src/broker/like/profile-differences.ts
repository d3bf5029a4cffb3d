/**
 * Compares the ACLs, quotas and dynamic configs in the broker's metadata with those of a profile,
 * the description of an imitated cluster.
 */
import { toNumericAcl } from '../../admin/acls.ts';
import { toQuotaEntityComponents } from '../../admin/quotas.ts';
import type { BrokerServices } from '../../api/context.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import { formatTruncatedList } from '../../basics/shortened.ts';
import { listSynonymNames } from '../../config/sources.ts';
import { buildAclKey } from '../../machine/metadata/acl-operations.ts';
import { type MetadataImage, buildQuotaKey } from '../../machine/metadata/image.ts';
import { collectConfigAndAccessRecords } from '../../machine/metadata/image-records.ts';
import type { Profile } from '../../profile/profile.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';

const MAX_LISTED_PRINCIPALS = 5;

/**
 * Returns the profile's ACLs that `image` lacks, as items of a CreateAcls request, each with its
 * index in the profile.
 */
export function findMissingAcls({ acls = [] }: Profile, image: MetadataImage) {
  const existingAclKeys = new Set(Array.from(image.acls.values(), buildAclKey));
  return acls
    .map(toNumericAcl)
    .flatMap((acl, index) =>
      existingAclKeys.has(buildAclKey(acl))
        ? []
        : { ...acl, resourcePatternType: acl.patternType, index },
    );
}

/**
 * Returns the profile's quota values that `image` lacks, as items of an AlterClientQuotas request,
 * each with its index in the profile.
 */
export function findMissingQuotas({ quotas }: Profile, image: MetadataImage) {
  return quotas.flatMap((quota, index) => {
    const entity = toQuotaEntityComponents(quota);
    const existingValues = image.clientQuotas.get(buildQuotaKey(entity))?.values;
    const ops = [...quota.values].flatMap(([key, value]) =>
      existingValues?.has(key) === true ? [] : { key, value, remove: false },
    );
    return ops.length === 0 ? [] : { entity, ops, index };
  });
}

/**
 * Returns the records of configs, quotas, ACLs and users that the broker's `reset()` restores: the
 * current ones, corrected to match the profile. Also returns a sentence for each difference. Call
 * this only after everything in the profile has been created.
 */
export function buildProfileAdminRecords(
  profile: Profile,
  { image, settings }: Pick<BrokerServices, 'image' | 'settings'>,
) {
  const profileAclKeys =
    profile.acls && new Set(profile.acls.map((acl) => buildAclKey(toNumericAcl(acl))));
  const quotaValuesByKey = new Map(
    profile.quotas.map((quota) => [buildQuotaKey(toQuotaEntityComponents(quota)), quota.values]),
  );
  const settingNames = new Set([...profile.settings.keys()].flatMap(listSynonymNames));

  const differences: string[] = [];
  const extraAclPrincipals: string[] = [];
  const records = collectConfigAndAccessRecords(image).flatMap((record): MetadataRecordDraft[] => {
    const { kind, value } = record;
    if (kind === 'AccessControlEntryRecord' && profileAclKeys?.has(buildAclKey(value)) === false) {
      extraAclPrincipals.push(value.principal);
      return [];
    }

    if (kind === 'ClientQuotaRecord') {
      const expectedValue = quotaValuesByKey.get(buildQuotaKey(value.entity))?.get(value.key);
      const entityText = value.entity
        .map(({ entityType, entityName }) => `${entityType} ${entityName ?? '(default)'}`)
        .join(', ');
      if (expectedValue !== value.value) {
        differences.push(
          `${entityText} has ${value.key}=${value.value}, not ${expectedValue ?? 'unlimited'}`,
        );
      }
      return expectedValue === undefined
        ? []
        : [{ kind, value: { ...value, value: expectedValue } }];
    }

    if (
      kind === 'ConfigRecord' &&
      value.resourceType === ConfigResourceType.GROUP &&
      profile.groups !== undefined
    ) {
      const expectedValue = profile.groups.get(value.resourceName)?.configs.get(value.name);
      if (expectedValue !== value.value) {
        differences.push(
          `group ${value.resourceName} has ${value.name}=${value.value}, not ${expectedValue ?? 'the default'}`,
        );
      }
      return expectedValue === undefined
        ? []
        : [{ kind, value: { ...value, value: expectedValue } }];
    }

    const overridesProfileSetting =
      kind === 'ConfigRecord' &&
      value.resourceType === ConfigResourceType.BROKER &&
      settingNames.has(value.name);
    if (!overridesProfileSetting) return [record];

    const expectedValue = settings.explicit().get(value.name);
    if (expectedValue !== value.value) {
      differences.push(`the dynamic config ${value.name}=${value.value} overrides the setting`);
    }
    return expectedValue === undefined ? [] : [{ kind, value: { ...value, value: expectedValue } }];
  });

  if (extraAclPrincipals.length > 0) {
    const aclCountText = formatCountWithNoun(extraAclPrincipals.length, 'more ACL');
    const principalList = formatTruncatedList(
      [...new Set(extraAclPrincipals)],
      MAX_LISTED_PRINCIPALS,
    );
    differences.push(`it has ${aclCountText} for ${principalList}`);
  }
  return { records, differences };
}
