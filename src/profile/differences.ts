/**
 * Compares a file with the profile that its cluster has now. Something that is missing on one side because of a gap is not
 * compared. A file without `topicPattern` describes a part of the cluster, so only the things that it names are compared.
 */
import type { NamedAcl } from '../admin/acls.ts';
import { compareStrings } from '../basics/compare-texts.ts';
import { tryParseJsonObjectOrArray } from '../basics/json.ts';
import { parseJson, printJson } from '../registry/formats/json-text.ts';
import type { Profile, ProfileQuota, ProfileSubject, ProfileTopic, ProfileVersion } from './profile.ts';
import { inOneLine } from './profile-text.ts';
import { NO_ANSWER } from './reading/gaps.ts';
import { inMilliseconds, settingsBehind } from './settings.ts';

type Value = string | number;

/** Null: this side does not have it. */
export interface Change {
  readonly what: string;
  readonly file: Value | null;
  readonly cluster: Value | null;
}

export interface Differences {
  readonly changes: Change[];
  /** With the reasons. */
  readonly notCompared: Map<string, string>;
  /** Whether a failed connection has kept a part of the file from being compared. */
  isInterrupted: boolean;
}

interface Comparison extends Differences {
  readonly file: Profile;
  readonly cluster: Profile;
  readonly isWhole: boolean;
}

const READABLE_NOW = 'the file lacks it, but it can be read now; write the profile again';

export function differencesOf(file: Profile, cluster: Profile): Differences {
  const c: Comparison = {
    file,
    cluster,
    isWhole: file.topicPattern !== undefined,
    changes: [],
    notCompared: new Map(cluster.unknown),
    isInterrupted: false,
  };
  // If the release is as doubtful as before, somebody who knows better may have corrected it.
  const doubt = cluster.unknown.get('release');
  if (doubt === undefined || (c.isWhole && doubt !== file.unknown.get('release')))
    compareStated(c, 'release', file.release, cluster.release);
  for (const [name, level] of file.features) compareStated(c, `features.${name}`, level, cluster.features.get(name));
  compareStated(c, 'brokers', file.brokers, cluster.brokers);
  if (file.unknown.has('settings') && !cluster.unknown.has('settings')) c.notCompared.set('settings', READABLE_NOW);
  for (const [name, value] of inMilliseconds(file.settings))
    compareStated(c, `settings.${name}`, value, cluster.settings.get(name));
  for (const [name, was, is] of pairs(file.topics, cluster.topics, c.isWhole)) compareTopic(c, `topics.${name}`, was, is);
  compareAcls(c);
  compareQuotas(c);
  compareSchemas(c);
  return { changes: c.changes, notCompared: c.notCompared, isInterrupted: c.isInterrupted };
}

function pairs<T>(file: ReadonlyMap<string, T> | undefined, cluster: ReadonlyMap<string, T> | undefined, hasAdditions = true) {
  const names = new Set([...(file?.keys() ?? []), ...((hasAdditions && cluster?.keys()) || [])]);
  return [...names].sort(compareStrings).map((name) => [name, file?.get(name), cluster?.get(name)] as const);
}

/** Whether a gap on either side prevents the comparison. `isStated`: the file has a value, perhaps one written by hand. */
function isSkipped(c: Comparison, what: string, isStated: boolean): boolean {
  const reason = c.cluster.unknown.get(what);
  if (reason === NO_ANSWER && !c.file.unknown.has(what)) c.isInterrupted = true;
  if (reason !== undefined) return true;
  if (isStated || !c.file.unknown.has(what)) return false;
  c.notCompared.set(what, READABLE_NOW);
  return true;
}

function compare(c: Comparison, what: string, file: Value | undefined, cluster: Value | undefined): void {
  if (file === cluster || ((file === undefined || cluster === undefined) && isSkipped(c, what, file !== undefined))) return;
  c.changes.push({ what, file: file ?? null, cluster: cluster ?? null });
}

/** For values that every cluster has, whether or not the file states them and the cluster shows them. */
function compareStated(c: Comparison, what: string, file: Value | undefined, cluster: Value | undefined): void {
  if (file === undefined) return;
  if (cluster !== undefined) return compare(c, what, file, cluster);
  const [section = ''] = what.split('.');
  if (!isSkipped(c, what, true) && !isSkipped(c, section, true)) c.notCompared.set(what, 'the cluster does not show the value');
}

const presence = (thing: object | undefined): string | undefined => thing && 'present';

function compareTopic(c: Comparison, what: string, file: ProfileTopic | undefined, cluster: ProfileTopic | undefined): void {
  if (file === undefined || cluster === undefined) return compare(c, what, presence(file), presence(cluster));
  compareStated(c, `${what}.partitions`, file.partitions, cluster.partitions);
  compareStated(c, `${what}.replicationFactor`, file.replicationFactor, cluster.replicationFactor);
  if (isSkipped(c, `${what}.configs`, file.configs.size > 0)) return;
  for (const [name, was, is] of pairs(file.configs, cluster.configs)) {
    const config = `${what}.configs.${name}`;
    const inherited =
      c.isWhole || c.cluster.unknown.has(config) ? undefined : c.cluster.settings.get(settingsBehind(name)[0]?.name ?? '');
    compare(c, config, was, is ?? inherited);
  }
}

const aclText = ({ principal, permissionType, operation, resourceType, resourceName, patternType, host }: NamedAcl): string =>
  `${principal} ${permissionType} ${operation} on ${resourceType} ${resourceName} (${patternType}, host ${host})`;

function compareAcls(c: Comparison): void {
  const file = c.file.acls;
  const cluster = c.cluster.acls;
  if ((file === undefined && !c.isWhole) || isSkipped(c, 'acls', file !== undefined)) return;
  if (file === undefined || cluster === undefined) return compare(c, 'acls', presence(file), presence(cluster));
  const principals = new Set(file.map(({ principal }) => principal));
  const byText = (acls: readonly NamedAcl[]) => new Map(acls.map((acl) => [aclText(acl), acl]));
  const relevant = cluster.filter(({ principal }) => c.isWhole || principals.has(principal));
  for (const [text, was, is] of pairs(byText(file), byText(relevant))) compare(c, `acls[${text}]`, presence(was), presence(is));
}

function compareQuotas(c: Comparison): void {
  const isStated = c.file.quotas.length > 0;
  if (!(isStated || c.isWhole) || isSkipped(c, 'quotas', isStated)) return;
  const byEntity = (quotas: readonly ProfileQuota[]) =>
    new Map(quotas.map(({ values, ...entity }) => [inOneLine(entity), values]));
  for (const [entity, file, cluster] of pairs(byEntity(c.file.quotas), byEntity(c.cluster.quotas), c.isWhole))
    for (const [name, was, is] of pairs(file, cluster)) compare(c, `quotas[${entity}].${name}`, was, is);
}

function compareSchemas(c: Comparison): void {
  const file = c.file.schemas;
  const cluster = c.cluster.schemas;
  if (file === undefined && cluster !== undefined) c.notCompared.set('schemas', 'the file has none');
  if (file === undefined || isSkipped(c, 'schemas', true)) return;
  if (cluster === undefined) return void c.notCompared.set('schemas', 'name the registry with --schema-registry');
  compareStated(c, 'schemas.compatibility', file.compatibility, cluster.compatibility);
  for (const [name, was, is] of pairs(file.subjects, cluster.subjects, c.isWhole))
    compareSubject(c, `schemas.subjects.${name}`, was, is);
}

function compareSubject(
  c: Comparison,
  what: string,
  file: ProfileSubject | undefined,
  cluster: ProfileSubject | undefined,
): void {
  if (file === undefined || cluster === undefined) return compare(c, what, presence(file), presence(cluster));
  compare(c, `${what}.compatibility`, file.compatibility, cluster.compatibility);
  const byNumber = ({ versions }: ProfileSubject) => new Map(versions.map((one) => [String(one.version), one]));
  for (const [version, was, is] of pairs(byNumber(file), byNumber(cluster))) {
    compare(c, `${what}.versions.${version}`, was && contentOf(was), is && contentOf(is));
    if (is !== undefined) compareStated(c, `${what}.versions.${version}.id`, was?.id, is.id);
  }
}

/** Registries change the layout of a schema. */
function contentOf({ schemaType, schema, references }: ProfileVersion): string {
  const text =
    tryParseJsonObjectOrArray(schema) === undefined
      ? schema.replaceAll(/\s+/g, ' ').trim()
      : printJson(parseJson(schema), { sorted: true });
  return [schemaType, text, ...references.map(inOneLine)].join(' ');
}
