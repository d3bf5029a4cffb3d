/**
 * Compares a profile, the saved description of a cluster, with what that cluster has now. A value
 * that one side lacks because it could not be read (a gap, listed in `unknown`) is not compared. A
 * file without `topicPattern` describes a part of the cluster, so only the things that it names are
 * compared.
 */
import type { AclWithEnumNames } from '../admin/acls.ts';
import { compareStrings } from '../basics/compare-texts.ts';
import { tryParseJsonObjectOrArray } from '../basics/json.ts';
import { normalizeTimeSettingsToMs } from '../config/millisecond-settings.ts';
import { parseJson, printJson } from '../basics/json-text.ts';
import type { OperationName } from './login-rights.ts';
import {
  ALLOW_WITHOUT_ACL_SETTING,
  type Profile,
  type ProfileQuota,
  type ProfileSubject,
  type ProfileTopic,
  type ProfileSchemaVersion,
} from './profile.ts';
import { formatInlineJson } from './profile-text.ts';
import { NO_RESPONSE_REASON } from './reading/gaps.ts';
import { getBrokerSynonyms } from './settings.ts';

type ComparedValue = string | number;

/** A value that differs. `file` or `cluster` is null if that side lacks the value. */
export interface ProfileChange {
  /** The path of the value in the profile, such as `topics.orders.partitions`. */
  readonly what: string;
  readonly file: ComparedValue | null;
  readonly cluster: ComparedValue | null;
}

export interface ProfileDifferences {
  readonly changes: ProfileChange[];
  /** The paths that could not be compared, each with the reason. */
  readonly notCompared: Map<string, string>;
  /** Whether a failed connection has kept a part of the file from being compared. */
  isInterrupted: boolean;
}

interface Comparison extends ProfileDifferences {
  readonly file: Profile;
  readonly cluster: Profile;
  readonly coversWholeCluster: boolean;
}

const NOW_READABLE_REASON = 'the file lacks it, but it can be read now; write the profile again';

export function diffProfiles(file: Profile, cluster: Profile): ProfileDifferences {
  const comparison: Comparison = {
    file,
    cluster,
    coversWholeCluster: file.topicPattern !== undefined,
    changes: [],
    notCompared: new Map(cluster.unknown),
    isInterrupted: false,
  };

  // If the cluster's Kafka version (`release`) is uncertain, compare it only if the file describes
  // the whole cluster and had no such doubt, or another one. Otherwise a user may have entered the
  // right version by hand.
  const releaseGapReason = cluster.unknown.get('release');
  const shouldCompareRelease =
    releaseGapReason === undefined ||
    (comparison.coversWholeCluster && releaseGapReason !== file.unknown.get('release'));
  if (shouldCompareRelease) {
    compareIfSetInFile(comparison, 'release', file.release, cluster.release);
  }

  for (const [name, level] of file.features) {
    compareIfSetInFile(comparison, `features.${name}`, level, cluster.features.get(name));
  }
  compareIfSetInFile(comparison, 'brokers', file.brokers, cluster.brokers);

  if (file.unknown.has('settings') && !cluster.unknown.has('settings')) {
    comparison.notCompared.set('settings', NOW_READABLE_REASON);
  }
  for (const [name, value] of normalizeTimeSettingsToMs(file.settings)) {
    // A difference in this setting is not reported as a change if the user has filled it in by
    // hand, because the cluster's value is only inferred.
    if (
      name === ALLOW_WITHOUT_ACL_SETTING &&
      file.unknown.has(`settings.${name}`) &&
      cluster.settings.has(name)
    ) {
      if (value !== cluster.settings.get(name)) {
        comparison.notCompared.set(`settings.${name}`, NOW_READABLE_REASON);
      }
      continue;
    }
    compareIfSetInFile(comparison, `settings.${name}`, value, cluster.settings.get(name));
  }

  const topicPairs = pairByName(file.topics, cluster.topics, comparison.coversWholeCluster);
  for (const [name, fileValue, clusterValue] of topicPairs) {
    compareTopic(comparison, `topics.${name}`, fileValue, clusterValue);
  }

  compareGroups(comparison);
  compareAcls(comparison);
  compareRights(comparison);
  compareQuotas(comparison);
  compareSchemas(comparison);

  return {
    changes: comparison.changes,
    notCompared: comparison.notCompared,
    isInterrupted: comparison.isInterrupted,
  };
}

function pairByName<T>(
  file: ReadonlyMap<string, T> | undefined,
  cluster: ReadonlyMap<string, T> | undefined,
  shouldIncludeClusterOnly = true,
) {
  const names = new Set(file?.keys());
  if (shouldIncludeClusterOnly) {
    for (const name of cluster?.keys() ?? []) names.add(name);
  }

  return [...names]
    .sort(compareStrings)
    .map((name) => [name, file?.get(name), cluster?.get(name)] as const);
}

/**
 * Returns true if `path` cannot be compared: the cluster's value could not be read, or the file
 * lacks it because it could not be read then. Notes the latter, and a failed connection, in
 * `comparison`. `isSetInFile` says that the file has a value, perhaps one written by hand.
 */
function skipIfUnknown(comparison: Comparison, path: string, isSetInFile: boolean): boolean {
  const reason = comparison.cluster.unknown.get(path);
  if (reason === NO_RESPONSE_REASON && !comparison.file.unknown.has(path)) {
    comparison.isInterrupted = true;
  }
  if (reason !== undefined) return true;

  if (isSetInFile || !comparison.file.unknown.has(path)) return false;
  comparison.notCompared.set(path, NOW_READABLE_REASON);
  return true;
}

function compareValues(
  comparison: Comparison,
  path: string,
  fileValue: ComparedValue | undefined,
  clusterValue: ComparedValue | undefined,
): void {
  if (fileValue === clusterValue) return;
  const isMissingOnOneSide = fileValue === undefined || clusterValue === undefined;
  if (isMissingOnOneSide && skipIfUnknown(comparison, path, fileValue !== undefined)) return;

  comparison.changes.push({ what: path, file: fileValue ?? null, cluster: clusterValue ?? null });
}

/**
 * Compares a value that every cluster has. A file that omits the value, or a cluster that does not
 * show it, therefore counts as no change.
 */
function compareIfSetInFile(
  comparison: Comparison,
  path: string,
  fileValue: ComparedValue | undefined,
  clusterValue: ComparedValue | undefined,
): void {
  if (fileValue === undefined) return;
  if (clusterValue !== undefined) return compareValues(comparison, path, fileValue, clusterValue);

  const [section = ''] = path.split('.');
  if (!skipIfUnknown(comparison, path, true) && !skipIfUnknown(comparison, section, true)) {
    comparison.notCompared.set(path, 'the cluster does not show the value');
  }
}

const toPresenceMarker = (value: object | undefined): string | undefined => value && 'present';

function compareTopic(
  comparison: Comparison,
  path: string,
  fileTopic: ProfileTopic | undefined,
  clusterTopic: ProfileTopic | undefined,
): void {
  if (fileTopic === undefined || clusterTopic === undefined) {
    return compareValues(
      comparison,
      path,
      toPresenceMarker(fileTopic),
      toPresenceMarker(clusterTopic),
    );
  }

  compareIfSetInFile(
    comparison,
    `${path}.partitions`,
    fileTopic.partitions,
    clusterTopic.partitions,
  );
  compareIfSetInFile(
    comparison,
    `${path}.replicationFactor`,
    fileTopic.replicationFactor,
    clusterTopic.replicationFactor,
  );

  if (skipIfUnknown(comparison, `${path}.configs`, fileTopic.configs.size > 0)) return;
  for (const [name, fileValue, clusterValue] of pairByName(
    fileTopic.configs,
    clusterTopic.configs,
  )) {
    const configPath = `${path}.configs.${name}`;
    const inheritedValue =
      comparison.coversWholeCluster || comparison.cluster.unknown.has(configPath)
        ? undefined
        : comparison.cluster.settings.get(getBrokerSynonyms(name)[0]?.name ?? '');
    compareValues(comparison, configPath, fileValue, clusterValue ?? inheritedValue);
  }
}

const formatAcl = ({
  principal,
  permissionType,
  operation,
  resourceType,
  resourceName,
  patternType,
  host,
}: AclWithEnumNames): string =>
  `${principal} ${permissionType} ${operation} on ${resourceType} ${resourceName} (${patternType}, host ${host})`;

function compareAcls(comparison: Comparison): void {
  const fileAcls = comparison.file.acls;
  const clusterAcls = comparison.cluster.acls;
  if (fileAcls === undefined && !comparison.coversWholeCluster) return;
  if (skipIfUnknown(comparison, 'acls', fileAcls !== undefined)) return;
  if (fileAcls === undefined || clusterAcls === undefined) {
    return compareValues(
      comparison,
      'acls',
      toPresenceMarker(fileAcls),
      toPresenceMarker(clusterAcls),
    );
  }

  const principals = new Set(fileAcls.map(({ principal }) => principal));
  const indexByText = (acls: readonly AclWithEnumNames[]) =>
    new Map(acls.map((acl) => [formatAcl(acl), acl]));
  const relevantAcls = clusterAcls.filter(
    ({ principal }) => comparison.coversWholeCluster || principals.has(principal),
  );

  const aclPairs = pairByName(indexByText(fileAcls), indexByText(relevantAcls));
  for (const [text, fileValue, clusterValue] of aclPairs) {
    compareValues(
      comparison,
      `acls[${text}]`,
      toPresenceMarker(fileValue),
      toPresenceMarker(clusterValue),
    );
  }
}

/**
 * Compares the operations that the login may perform. Only the topics and groups that the file
 * names are compared, because groups come and go.
 */
function compareRights(comparison: Comparison): void {
  const { file, cluster, notCompared } = comparison;
  if (cluster.rights === undefined) {
    if (file.rights !== undefined) compareValues(comparison, 'rights', 'present', undefined);
    return;
  }

  // Skip the rights if the file has none and its ACLs were readable. An administrator may have
  // written that file, and sees more topics than this login.
  if (file.rights === undefined && !file.unknown.has('acls')) return;

  for (const name of file.topics.keys()) {
    if (cluster.rights.topics.get(name)?.length !== 0) continue;
    notCompared.delete(`topics.${name}`);
    if (!file.rights?.topics.has(name)) {
      compareValues(comparison, `topics.${name}`, 'present', 'hidden from the login');
    }
  }

  if (file.rights === undefined) {
    notCompared.set('rights', NOW_READABLE_REASON);
    return;
  }

  notCompared.set('rights.transactionalIds', 'no cluster reports them');

  const formatOperations = (operations: readonly OperationName[] | undefined) =>
    operations && (operations.join(' ') || 'none');
  compareIfSetInFile(
    comparison,
    'rights.cluster',
    formatOperations(file.rights.cluster),
    formatOperations(cluster.rights.cluster),
  );

  for (const member of ['topics', 'groups'] as const) {
    if (skipIfUnknown(comparison, `rights.${member}`, true)) continue;
    for (const [name, operations] of file.rights[member]) {
      compareIfSetInFile(
        comparison,
        `rights.${member}.${name}`,
        formatOperations(operations),
        formatOperations(cluster.rights[member].get(name)),
      );
    }
  }
}

function compareGroups(comparison: Comparison): void {
  const { file, cluster, coversWholeCluster } = comparison;
  if (file.groups === undefined) {
    if (coversWholeCluster && (cluster.groups?.size ?? 0) > 0) {
      comparison.notCompared.set('groups', NOW_READABLE_REASON);
    }
    return;
  }
  if (skipIfUnknown(comparison, 'groups', true)) return;

  for (const [groupId, fileGroup, clusterGroup] of pairByName(
    file.groups,
    cluster.groups,
    coversWholeCluster,
  )) {
    const path = `groups.${groupId}.configs`;
    if (skipIfUnknown(comparison, path, fileGroup !== undefined)) continue;
    if (
      fileGroup === undefined &&
      file.unknown.has('groups.others') &&
      !file.rights?.groups.has(groupId)
    ) {
      comparison.notCompared.set(path, NOW_READABLE_REASON);
      continue;
    }

    for (const [name, fileValue, clusterValue] of pairByName(
      fileGroup?.configs,
      clusterGroup?.configs,
    )) {
      compareValues(comparison, `${path}.${name}`, fileValue, clusterValue);
    }
  }
}

function compareQuotas(comparison: Comparison): void {
  const isSetInFile = comparison.file.quotas.length > 0;
  if (!isSetInFile && !comparison.coversWholeCluster) return;
  if (skipIfUnknown(comparison, 'quotas', isSetInFile)) return;

  const indexByEntity = (quotas: readonly ProfileQuota[]) =>
    new Map(quotas.map(({ values, ...entity }) => [formatInlineJson(entity), values]));
  const quotaPairs = pairByName(
    indexByEntity(comparison.file.quotas),
    indexByEntity(comparison.cluster.quotas),
    comparison.coversWholeCluster,
  );

  for (const [entity, file, cluster] of quotaPairs) {
    for (const [name, fileValue, clusterValue] of pairByName(file, cluster)) {
      compareValues(comparison, `quotas[${entity}].${name}`, fileValue, clusterValue);
    }
  }
}

function compareSchemas(comparison: Comparison): void {
  const fileSchemas = comparison.file.schemas;
  const clusterSchemas = comparison.cluster.schemas;
  if (fileSchemas === undefined && clusterSchemas !== undefined) {
    comparison.notCompared.set('schemas', 'the file has none');
  }
  if (fileSchemas === undefined || skipIfUnknown(comparison, 'schemas', true)) return;
  if (clusterSchemas === undefined) {
    comparison.notCompared.set('schemas', 'name the registry with --schema-registry');
    return;
  }

  compareIfSetInFile(
    comparison,
    'schemas.compatibility',
    fileSchemas.compatibility,
    clusterSchemas.compatibility,
  );

  const subjectPairs = pairByName(
    fileSchemas.subjects,
    clusterSchemas.subjects,
    comparison.coversWholeCluster,
  );
  for (const [name, fileValue, clusterValue] of subjectPairs) {
    compareSubject(comparison, `schemas.subjects.${name}`, fileValue, clusterValue);
  }
}

function compareSubject(
  comparison: Comparison,
  path: string,
  fileSubject: ProfileSubject | undefined,
  clusterSubject: ProfileSubject | undefined,
): void {
  if (fileSubject === undefined || clusterSubject === undefined) {
    return compareValues(
      comparison,
      path,
      toPresenceMarker(fileSubject),
      toPresenceMarker(clusterSubject),
    );
  }

  compareValues(
    comparison,
    `${path}.compatibility`,
    fileSubject.compatibility,
    clusterSubject.compatibility,
  );
  const indexByVersion = ({ versions }: ProfileSubject) =>
    new Map(versions.map((schemaVersion) => [String(schemaVersion.version), schemaVersion]));
  const versionPairs = pairByName(indexByVersion(fileSubject), indexByVersion(clusterSubject));

  for (const [version, fileValue, clusterValue] of versionPairs) {
    compareValues(
      comparison,
      `${path}.versions.${version}`,
      fileValue && normalizeSchemaContent(fileValue),
      clusterValue && normalizeSchemaContent(clusterValue),
    );
    if (clusterValue !== undefined) {
      compareIfSetInFile(
        comparison,
        `${path}.versions.${version}.id`,
        fileValue?.id,
        clusterValue.id,
      );
    }
  }
}

/** Returns the schema in a canonical form for comparison, because registries change its layout. */
function normalizeSchemaContent({ schemaType, schema, references }: ProfileSchemaVersion): string {
  const text =
    tryParseJsonObjectOrArray(schema) === undefined
      ? schema.replaceAll(/\s+/g, ' ').trim()
      : printJson(parseJson(schema), { sortsKeys: true });
  return [schemaType, text, ...references.map(formatInlineJson)].join(' ');
}
