/** Registers the schemas of copied records in the registry of the target. */
import type { SchemaRegistry, SubjectVersion } from '../registry/client/schema-registry.ts';
import { formatSubject, parseSubject, resolveRelativeSubject } from '../registry/subject.ts';
import { ignoreNotFound } from '../registry/client/registry-requests.ts';

interface RegisteredVersion {
  readonly id: number;
  readonly version: number;
}

/**
 * The name of a subject in the source and in the target. The names differ if the URL of the target
 * names a context.
 */
interface CopiedSubject {
  readonly source: string;
  readonly target: string;
}

const { signal } = new AbortController();

const toVersionKey = (subject: string, version: number): string => `${version} ${subject}`;

const toSubjectKey = ({ source, target }: CopiedSubject): string => `${source}\n${target}`;

/** Finds the ids and GUIDs of schemas in the target. */
export interface TargetSchemas {
  /**
   * Returns the id or the GUID of the same schema in the target. `subject` is the preferred one if
   * several subjects have the schema. Returns undefined if the target cannot have it.
   */
  resolveTargetId(id: number | string, subject: string): Promise<number | string | undefined>;
}

/**
 * Lists the subject versions that have this schema. `subject` selects the registry context in which
 * an id is looked up.
 */
async function listSchemaVersions(
  registry: SchemaRegistry,
  id: number | string,
  subject: string,
): Promise<readonly SubjectVersion[]> {
  const versions = await ignoreNotFound(() =>
    typeof id === 'number'
      ? registry.listVersionsByRecordSchemaId(id, subject, signal)
      : registry.listVersionsByGuid(id, signal),
  );
  return versions ?? [];
}

const findSubjectVersion = (versions: readonly SubjectVersion[], name: string) =>
  versions.find(({ subject }) => parseSubject(subject).name === name);

/** Whether a version of the subject has this schema. */
export type SubjectMatcher = (id: number | string, subject: string) => Promise<boolean>;

export function createSubjectMatcher(
  getRegistry: () => Promise<SchemaRegistry | undefined>,
): SubjectMatcher {
  const matchByKey = new Map<string, Promise<boolean>>();

  return (id, subject) =>
    matchByKey.getOrInsertComputed(`${id} ${subject}`, async () => {
      const registry = await getRegistry();
      const versions = registry ? await listSchemaVersions(registry, id, subject) : [];
      return findSubjectVersion(versions, subject) !== undefined;
    });
}

export class SchemaCopier implements TargetSchemas {
  readonly #sourceRegistry: SchemaRegistry;
  readonly #targetRegistry: SchemaRegistry;
  /**
   * Caches `resolveTargetId`. The key is the source's id or GUID together with the subject, because
   * an id is unique only within a registry context.
   */
  readonly #targetIdBySourceKey = new Map<string, Promise<number | string | undefined>>();
  /**
   * The id and version that each copied version has in the target, by its subject and version in
   * the source.
   */
  readonly #copyByVersionKey = new Map<string, Promise<RegisteredVersion>>();
  /** The versions of each subject in the source that are not soft-deleted ("live"). */
  readonly #liveVersionsBySubject = new Map<string, Promise<readonly number[]>>();
  /** Subjects that the target did not have before. */
  readonly #createdSubjects: CopiedSubject[] = [];
  /**
   * The versions in the target that `finish` must not delete: the target had them before, they are
   * live in the source, or a schema refers to them.
   */
  readonly #retainedVersionKeys = new Set<string>();
  /** The copies of versions that are soft-deleted in the source. */
  readonly #softDeletedVersions = new Map<string, SubjectVersion>();

  constructor(sourceRegistry: SchemaRegistry, targetRegistry: SchemaRegistry) {
    this.#sourceRegistry = sourceRegistry;
    this.#targetRegistry = targetRegistry;
  }

  /**
   * Copies the schema to the target, and returns its id there. Also copies all live versions of its
   * subject, because producers use the latest one.
   */
  resolveTargetId(id: number | string, subject: string): Promise<number | string | undefined> {
    const sourceKey = `${id} ${subject}`;
    const targetId = this.#targetIdBySourceKey.get(sourceKey) ?? this.#copy(id, subject);
    this.#targetIdBySourceKey.set(sourceKey, targetId);
    return targetId;
  }

  /**
   * Gives the new subjects their compatibility levels, and soft-deletes what is soft-deleted in the
   * source.
   */
  async finish(): Promise<void> {
    for (const [versionKey, version] of this.#softDeletedVersions) {
      // Equal schemas share one version in the target, so this copy may also be a version that is
      // still needed.
      if (!this.#retainedVersionKeys.has(versionKey)) {
        await this.#targetRegistry.delete(version, { isPermanent: false }, signal);
      }
    }

    for (const { source, target } of this.#createdSubjects) {
      const { level } = await this.#sourceRegistry.getCompatibilityLevel(source, signal);
      await this.#targetRegistry.setCompatibilityLevel(target, level, signal);
    }
  }

  async #copy(id: number | string, preferredSubject: string): Promise<number | string | undefined> {
    const subjectVersions = await listSchemaVersions(this.#sourceRegistry, id, preferredSubject);
    const chosenVersion =
      findSubjectVersion(subjectVersions, preferredSubject) ?? subjectVersions[0];
    if (chosenVersion === undefined) return undefined;

    // Register the subject in the context that the target's URL names, because readers of the
    // target look for the id there.
    const { context, name } = parseSubject(chosenVersion.subject);
    const subject = {
      source: chosenVersion.subject,
      target: formatSubject({ context: this.#targetRegistry.context ?? context, name }),
    };

    const liveVersions = await this.#getLiveVersions(subject);
    const latestVersion = liveVersions.at(-1);
    if (latestVersion !== undefined) {
      await this.#ensureRegistered(subject, latestVersion);
    }

    const copy = await this.#ensureRegistered(subject, chosenVersion.version);
    if (typeof id === 'number') return copy.id;

    const targetVersion = { subject: subject.target, version: copy.version };
    return this.#targetRegistry.getGuid(targetVersion, signal);
  }

  #ensureRegistered(subject: CopiedSubject, version: number): Promise<RegisteredVersion> {
    const versionKey = toVersionKey(toSubjectKey(subject), version);
    const registration = this.#copyByVersionKey.get(versionKey) ?? this.#register(subject, version);
    this.#copyByVersionKey.set(versionKey, registration);
    return registration;
  }

  /**
   * Registers one version in the target, after the earlier live versions and the schemas that it
   * references.
   */
  async #register(subject: CopiedSubject, version: number): Promise<RegisteredVersion> {
    const liveVersions = await this.#getLiveVersions(subject);
    const previousVersion = liveVersions.findLast((candidate) => candidate < version);
    if (previousVersion !== undefined) await this.#ensureRegistered(subject, previousVersion);

    const content = await this.#sourceRegistry.getContent(
      { subject: subject.source, version },
      signal,
    );
    const references = [];
    for (const reference of content.references) {
      const referencedSubject = {
        source: resolveRelativeSubject(subject.source, reference.subject),
        target: resolveRelativeSubject(subject.target, reference.subject),
      };
      const referencedCopy = await this.#ensureRegistered(referencedSubject, reference.version);
      this.#retainedVersionKeys.add(toVersionKey(referencedSubject.target, referencedCopy.version));
      references.push({ ...reference, version: referencedCopy.version });
    }

    const copy = await this.#targetRegistry.registerCopy(
      subject.target,
      { ...content, references },
      signal,
    );
    const isLiveInSource = (await this.#getLiveVersions(subject)).includes(version);
    const copyKey = toVersionKey(subject.target, copy.version);
    if (isLiveInSource) this.#retainedVersionKeys.add(copyKey);
    else this.#softDeletedVersions.set(copyKey, { subject: subject.target, version: copy.version });

    return copy;
  }

  #getLiveVersions(subject: CopiedSubject): Promise<readonly number[]> {
    const subjectKey = toSubjectKey(subject);
    const liveVersions =
      this.#liveVersionsBySubject.get(subjectKey) ?? this.#prepareSubject(subject);
    this.#liveVersionsBySubject.set(subjectKey, liveVersions);
    return liveVersions;
  }

  /**
   * Returns the live versions in the source. A subject that is new in the target gets the
   * compatibility level NONE until `finish`, because its versions may have been registered under
   * different levels.
   */
  async #prepareSubject(subject: CopiedSubject): Promise<readonly number[]> {
    const versions = await this.#sourceRegistry.listVersions(subject.source, signal);
    const targetVersions = await ignoreNotFound(() =>
      this.#targetRegistry.listVersions(subject.target, signal),
    );
    for (const { version } of targetVersions ?? []) {
      this.#retainedVersionKeys.add(toVersionKey(subject.target, version));
    }

    if (targetVersions === undefined) {
      await this.#targetRegistry.setCompatibilityLevel(subject.target, 'NONE', signal);
      this.#createdSubjects.push(subject);
    }

    return versions.filter(({ isDeleted }) => !isDeleted).map(({ version }) => version);
  }
}
