/**
 * Reads the subjects of a schema registry, with their ids and compatibility levels. Sends only GET
 * requests.
 */
import { RegistryRefusal } from '../../registry/client/registry-requests.ts';
import type { SchemaRegistry } from '../../registry/client/schema-registry.ts';
import { parseSubject, resolveRelativeSubject } from '../../registry/subject.ts';
import { COMPATIBILITY_LEVEL_SHAPE, SUBJECT_SHAPE } from '../format.ts';
import {
  CANNOT_IMITATE_REASON,
  type Profile,
  type ProfileSchemas,
  type ProfileSubject,
  type ProfileTopic,
} from '../profile.ts';
import { tryParseWithShape, type ReasonByUnreadablePart } from './gaps.ts';

const MAX_CONCURRENT_SUBJECTS = 8;
const { signal } = new AbortController();

const toGapPath = (subject: string): string => `schemas.subjects.${subject}`;

/** The topic of a subject such as `orders-value`. */
export const parseSubjectTopic = (subject: string): string | undefined =>
  /^(.+)-(?:key|value)$/.exec(parseSubject(subject).name)?.[1];

/**
 * Reads the selected subjects, and those to which they refer. What the registry refuses is noted in
 * `gaps`. Rejects if the registry cannot be reached.
 */
export async function readSchemas(
  registry: SchemaRegistry,
  isSelected: (subject: string) => boolean,
  gaps: ReasonByUnreadablePart,
): Promise<ProfileSchemas | undefined> {
  const allSubjects = await registry
    .listSubjects({ includesDeleted: false }, signal)
    .catch(createGapRecorder('schemas', gaps));
  if (allSubjects === undefined) return undefined;

  const pendingSubjects = allSubjects.map(({ subject }) => subject).filter(isSelected);
  const seenSubjects = new Set(pendingSubjects);
  const subjects = new Map<string, ProfileSubject>();

  const loadSubject = async (name: string): Promise<void> => {
    const subject = await readSubject(registry, name, gaps).catch(
      createGapRecorder(toGapPath(name), gaps),
    );
    if (subject === undefined) return;

    subjects.set(name, subject);
    for (const { subject: referencedSubject } of listReferences(name, subject)) {
      if (!seenSubjects.has(referencedSubject)) pendingSubjects.push(referencedSubject);
      seenSubjects.add(referencedSubject);
    }
  };

  while (pendingSubjects.length > 0) {
    const batch = pendingSubjects.splice(-MAX_CONCURRENT_SUBJECTS);
    await Promise.all(batch.map(loadSubject));
  }

  removeUnresolvedSubjects(subjects, gaps);
  return { compatibility: await readCompatibilityLevel(registry, undefined, gaps), subjects };
}

/**
 * Turns off the schema validation of topics whose schemas were not read. On a broker that imitates
 * the cluster, these topics would refuse schema ids that the cluster accepts. The config is kept if
 * the file to compare with, `expectedProfile`, has it.
 */
export function removeValidationWithoutSchemas(
  topics: Map<string, ProfileTopic>,
  schemas: ProfileSchemas | undefined,
  expectedProfile: Profile | undefined,
  gaps: ReasonByUnreadablePart,
): void {
  for (const [name, topic] of topics) {
    const configs = new Map(topic.configs);
    for (const part of ['key', 'value']) {
      const config = `confluent.${part}.schema.validation`;
      if (
        configs.get(config) !== 'true' ||
        expectedProfile?.topics.get(name)?.configs.has(config)
      ) {
        continue;
      }

      const usesRecordNames = configs
        .get(`confluent.${part}.subject.name.strategy`)
        ?.endsWith('RecordNameStrategy');
      const hasSchemas = usesRecordNames
        ? (schemas?.subjects.size ?? 0) > 0
        : schemas?.subjects.has(`${name}-${part}`);
      if (hasSchemas) continue;

      configs.delete(config);
      topics.set(name, { ...topic, configs });
      gaps.set(
        `topics.${name}.configs.${config}`,
        'validation is off, because no schemas of the topic were read; --schema-registry reads them',
      );
    }
  }
}

const createGapRecorder =
  (gapPath: string, gaps: ReasonByUnreadablePart) =>
  (error: unknown): undefined => {
    if (!(error instanceof RegistryRefusal) || error.kind === 'unavailable') throw error;

    const reason =
      error.kind === 'missing'
        ? 'the schema registry answers with status 404'
        : 'the schema registry refuses the request or the login; its URL takes a user and a password';
    gaps.set(gapPath, reason);
    return undefined;
  };

async function readCompatibilityLevel(
  registry: SchemaRegistry,
  subject: string | undefined,
  gaps: ReasonByUnreadablePart,
) {
  const parentPath = subject === undefined ? 'schemas' : toGapPath(subject);
  const gapPath = `${parentPath}.compatibility`;
  const compatibility = await registry
    .getCompatibilityLevel(subject, signal)
    .catch(createGapRecorder(gapPath, gaps));
  if (compatibility === undefined) return undefined;

  // Omit an inherited level, except for a subject in a registry context. That subject may inherit
  // the level of its context, which a profile does not store.
  const inheritsGlobalLevel =
    compatibility.isDefault && subject !== undefined && parseSubject(subject).name === subject;
  if (inheritsGlobalLevel) return undefined;

  const level = tryParseWithShape(COMPATIBILITY_LEVEL_SHAPE, compatibility.level);
  if (level === undefined) {
    gaps.set(gapPath, 'the schema registry shows no level that Blumfeld knows');
  }
  return level;
}

async function readSubject(
  registry: SchemaRegistry,
  subject: string,
  gaps: ReasonByUnreadablePart,
): Promise<ProfileSubject | undefined> {
  const versions = [];
  for (const { version, isDeleted } of await registry.listVersions(subject, signal)) {
    if (isDeleted) continue;
    const registeredSchema = await registry.getVersion(subject, version, signal);
    const { id, schemaType, schema, references } = registeredSchema;
    versions.push({ version, id, schemaType, schema, references });
  }

  const latestVersion = versions.at(-1);
  const content =
    latestVersion &&
    (await registry.getContent({ subject, version: latestVersion.version }, signal));
  if (content?.metadata || content?.ruleSet) {
    gaps.set(
      `${toGapPath(subject)}.rules`,
      'a profile leaves out metadata and rules, which may contain secrets',
    );
  }

  const compatibility = await readCompatibilityLevel(registry, subject, gaps);
  const profileSubject = tryParseWithShape(SUBJECT_SHAPE, { compatibility, versions });
  if (profileSubject === undefined) gaps.set(toGapPath(subject), CANNOT_IMITATE_REASON);
  return profileSubject;
}

const listReferences = (name: string, { versions }: ProfileSubject) =>
  versions.flatMap(({ references }) =>
    references.map(({ subject, version }) => ({
      subject: resolveRelativeSubject(name, subject),
      version,
    })),
  );

/**
 * Removes the subjects that refer to a schema that was not read, because a registry refuses a
 * schema without its references.
 */
function removeUnresolvedSubjects(
  subjects: Map<string, ProfileSubject>,
  gaps: ReasonByUnreadablePart,
): void {
  const initialCount = subjects.size;
  for (const [name, profileSubject] of subjects) {
    const isResolved = listReferences(name, profileSubject).every(({ subject, version }) =>
      subjects
        .get(subject)
        ?.versions.some((candidate) => version < 0 || candidate.version === version),
    );
    if (isResolved) continue;

    subjects.delete(name);
    gaps.set(toGapPath(name), 'a schema to which it refers could not be read');
  }

  // Repeat the check, because a subject that has passed it may refer to one that was removed
  // afterwards.
  if (subjects.size < initialCount) removeUnresolvedSubjects(subjects, gaps);
}
