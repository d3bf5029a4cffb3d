/**
 * The state of the registry, computed from the records of the topic `_schemas` in order. Nothing
 * else affects it, so every registry computes the same state from the same records.
 *
 * Invariants: of two different schemas with one id, the first wins. An id stays reserved after its
 * schema is deleted.
 */
import { tryParseJson } from '../../basics/json.ts';
import type {
  RegistryConfig,
  CompatibilityLevel,
  RegistryMode,
  SchemaReference,
  SchemaVersion,
} from '../entities.ts';
import { asInteger, isObject, asString } from '../json.ts';
import {
  getSubjectContext,
  DEFAULT_CONTEXT,
  GLOBAL_CONTEXT_PREFIX,
  parseIdFromSyntheticSubject,
  isSubjectInScope,
  parseSubject,
  toContextPrefix,
  resolveRelativeSubject,
} from '../subject.ts';
import { SchemaIdIndex } from './ids.ts';
import { parseRecordKey, type RecordKey, serializeRecordKey } from './record-key.ts';
import {
  parseConfig,
  parsePreResetSchemaValue,
  parseMode,
  parseSchemaValue,
} from './record-value.ts';

export interface StoredRecord {
  readonly key: string;
  /** Null for a tombstone. */
  readonly value: string | null;
  readonly timestamp: number;
}

/** The key of the settings of the default context. */
const DEFAULT_CONTEXT_KEY = '';

/** The versions of a subject by number, in ascending order. */
class SubjectVersions extends Map<number, SchemaVersion> {
  highestVersion: number;

  constructor(entries: Iterable<readonly [number, SchemaVersion]> = [], highestVersion = 0) {
    super(entries);
    this.highestVersion = highestVersion;
  }
}

export class RegistryState {
  /**
   * The fallback for configs that set no compatibility level, and for subjects to which no config
   * applies.
   */
  readonly defaults: RegistryConfig;
  /** Incremented when a version is replaced or removed while another version refers to it. */
  referenceGeneration = 0;
  readonly #versionsBySubject = new Map<string, SubjectVersions>();
  readonly #idsByContext = new Map<string, SchemaIdIndex>();
  readonly #configByScope = new Map<string, RegistryConfig>();
  readonly #modeByScope = new Map<string, RegistryMode>();
  readonly #contexts = new Set<string>();
  readonly #copiedSubjects = new Set<string>();
  /**
   * For each referenced version, the versions that refer to it. The key is its subject and number.
   */
  readonly #referrersByVersionKey = new Map<string, Set<SchemaVersion>>();
  /**
   * The other serializations of a key that occur in the topic, by its canonical serialization.
   * Other registries may order the fields differently, or add spaces.
   */
  readonly #spellingsByCanonicalKey = new Map<string, Set<string>>();

  constructor(defaultLevel: CompatibilityLevel = 'BACKWARD') {
    this.defaults = { compatibilityLevel: defaultLevel };
  }

  apply({ key: keyText, value: valueText, timestamp }: StoredRecord): void {
    const key = parseRecordKey(tryParseJson(keyText));
    if (key === undefined) return;
    this.#recordKeySpelling(key, keyText);

    const value = valueText === null ? undefined : tryParseJson(valueText);
    // A value that cannot be parsed must not act like a tombstone.
    if (valueText !== null && value === undefined) return;

    switch (key.keytype) {
      case 'SCHEMA':
        return this.#applySchema(key, value, timestamp);
      case 'CONFIG':
        if (isObject(value)) {
          this.#configByScope.set(key.subject ?? DEFAULT_CONTEXT_KEY, parseConfig(value));
        } else {
          this.#configByScope.delete(key.subject ?? DEFAULT_CONTEXT_KEY);
        }
        return;
      case 'MODE': {
        const mode = isObject(value) ? parseMode(value['mode']) : undefined;
        if (mode === undefined) this.#modeByScope.delete(key.subject ?? DEFAULT_CONTEXT_KEY);
        else this.#modeByScope.set(key.subject ?? DEFAULT_CONTEXT_KEY, mode);
        return;
      }
      case 'DELETE_SUBJECT':
        if (isObject(value)) {
          this.#softDeleteVersions(
            asString(value['subject']) ?? key.subject,
            asInteger(value['version']) ?? 0,
          );
        }
        return;
      case 'CLEAR_SUBJECT':
        if (isObject(value)) this.#purgeSoftDeleted(asString(value['subject']) ?? key.subject);
        return;
      case 'CONTEXT':
        if (isObject(value)) this.#contexts.add(key.context);
        else this.#contexts.delete(key.context);
        return;
      case 'NOOP':
        return this.#applyNoop(value, timestamp);
    }
  }

  /**
   * Applies the three kinds of NOOP values: a schema from before a test reset the broker, the
   * highest assigned ids, and the marker that a subject has been copied for `--test-name`.
   */
  #applyNoop(value: unknown, timestamp: number): void {
    const copiedSubject = isObject(value) ? asString(value['copiedSubject']) : undefined;
    if (copiedSubject !== undefined) this.#copiedSubjects.add(copiedSubject);

    for (const preResetVersion of parsePreResetSchemaValue(value, timestamp)) {
      const ids = this.#getOrCreateIds(getSubjectContext(preResetVersion.subject));
      ids.addPreResetVersion(preResetVersion);
    }

    for (const [context, id] of parseHighestIds(value)) {
      const ids = this.#getOrCreateIds(context);
      ids.highestId = Math.max(ids.highestId, id);
    }
  }

  #recordKeySpelling(key: RecordKey, keyText: string): void {
    const canonicalKey = serializeRecordKey(key);
    if (keyText === canonicalKey || key.keytype === 'NOOP') return;
    this.#spellingsByCanonicalKey.getOrInsertComputed(canonicalKey, () => new Set()).add(keyText);
  }

  #applySchema(
    key: { readonly subject: string; readonly version: number },
    value: unknown,
    timestamp: number,
  ): void {
    const ids = this.#getOrCreateIds(getSubjectContext(key.subject));
    const version = parseSchemaValue(key, value, timestamp);
    if (version === undefined && value !== undefined) return;

    if (version !== undefined) {
      const firstWithId = ids.getFirstVersion(version.id);
      ids.highestId = Math.max(ids.highestId, version.id);
      // Ignores a record that gives an id to another schema. Clients may have written records with
      // the first schema, so the id must keep its meaning.
      if (firstWithId !== undefined && firstWithId.schema !== version.schema) return;
    }

    const previousVersion = this.#versionsBySubject.get(key.subject)?.get(key.version);
    if (version !== undefined) this.#put(version);
    if (previousVersion !== undefined) this.#remove(previousVersion, version === undefined);
  }

  #put(version: SchemaVersion): void {
    const { subject, version: versionNumber } = version;
    const versions = this.#versionsBySubject.get(subject) ?? new SubjectVersions();
    const isInOrder = versions.has(versionNumber) || versionNumber > versions.highestVersion;
    versions.set(versionNumber, version);
    versions.highestVersion = Math.max(versions.highestVersion, versionNumber);

    if (isInOrder) {
      this.#versionsBySubject.set(subject, versions);
    } else {
      const sortedEntries = [...versions].sort(([a], [b]) => a - b);
      this.#versionsBySubject.set(
        subject,
        new SubjectVersions(sortedEntries, versions.highestVersion),
      );
    }

    this.#getOrCreateIds(getSubjectContext(subject)).add(version);
    for (const reference of version.references) {
      const versionKey = toVersionKey(subject, reference);
      this.#referrersByVersionKey.getOrInsertComputed(versionKey, () => new Set()).add(version);
    }
  }

  /** Removes a version from all indexes. `isRemovedForGood`: false if another value replaces it. */
  #remove(version: SchemaVersion, isRemovedForGood: boolean): void {
    const { subject, version: versionNumber } = version;
    if (this.listReferrers(subject, versionNumber).length > 0) this.referenceGeneration++;

    this.#getOrCreateIds(getSubjectContext(subject)).remove(version);
    for (const reference of version.references) {
      const versionKey = toVersionKey(subject, reference);
      const referrers = this.#referrersByVersionKey.get(versionKey);
      referrers?.delete(version);
      if (referrers?.size === 0) this.#referrersByVersionKey.delete(versionKey);
    }

    if (!isRemovedForGood) return;
    const versions = this.#versionsBySubject.get(subject);
    versions?.delete(versionNumber);
    if (versions?.size === 0) this.#versionsBySubject.delete(subject);
  }

  #softDeleteVersions(subject: string, maxVersion: number): void {
    for (const version of this.getVersions(subject)) {
      if (version.version > maxVersion || version.isDeleted) continue;
      this.#put({ ...version, isDeleted: true });
      this.#remove(version, false);
    }
  }

  #purgeSoftDeleted(scope: string): void {
    for (const subject of this.expandSubjectOrContext(scope)) {
      for (const version of this.getVersions(subject)) {
        if (version.isDeleted) this.#remove(version, true);
      }
    }
  }

  #getOrCreateIds(context: string): SchemaIdIndex {
    return this.#idsByContext.getOrInsertComputed(context, () => new SchemaIdIndex());
  }

  /** All versions of a subject in ascending order, including soft-deleted ones. */
  getVersions(subject: string): readonly SchemaVersion[] {
    return [...(this.#versionsBySubject.get(subject)?.values() ?? [])];
  }

  getVersion(subject: string, version: number): SchemaVersion | undefined {
    const versions = this.#versionsBySubject.get(subject);
    if (versions !== undefined) return versions.get(version);

    // Resolves a synthetic subject such as `__id-7` to the schema with that id. Schemas from before
    // a test reset the broker refer to each other in this way, because their subjects are gone.
    const id = parseIdFromSyntheticSubject(subject);
    if (id === undefined || version !== 1) return undefined;
    const schemaVersion = this.getSchemaIdIndex(getSubjectContext(subject)).resolve(id);
    return schemaVersion && { ...schemaVersion, subject, version, isDeleted: false };
  }

  /** All subjects, including those whose versions are all soft-deleted. */
  listSubjects(): readonly string[] {
    return [...this.#versionsBySubject.keys()];
  }

  /**
   * Whether all versions of a production subject were copied to this one, for a topic that
   * `--test-name` renames.
   */
  hasCopiedSubject(subject: string): boolean {
    return this.#copiedSubjects.has(subject);
  }

  /** The subject itself, or all subjects of a context. */
  expandSubjectOrContext(scope: string): readonly string[] {
    if (parseSubject(scope).name !== '') return this.#versionsBySubject.has(scope) ? [scope] : [];
    return this.listSubjects().filter((subject) => isSubjectInScope(scope, subject));
  }

  getSchemaIdIndex(context: string): Omit<SchemaIdIndex, 'add' | 'addPreResetVersion' | 'remove'> {
    return this.#idsByContext.get(context) ?? new SchemaIdIndex();
  }

  get hasAssignedIds(): boolean {
    return [...this.#idsByContext.values()].some(({ highestId }) => highestId > 0);
  }

  /**
   * The versions from before a test reset the broker or restored a snapshot, in all contexts. They
   * are kept because clients may still use their ids.
   */
  listPreResetVersions(): readonly SchemaVersion[] {
    return [...this.#idsByContext.values()].flatMap((ids) => ids.listPreResetVersions());
  }

  /**
   * Serializes the highest assigned id of each context, as the value of the NOOP record that keeps
   * ids from being assigned again. `otherValue` is the parsed value of another such record; the
   * higher id of the two counts.
   */
  serializeHighestIds(otherValue?: unknown): string {
    const highestIdByContext = new Map(
      [...this.#idsByContext].map(([context, { highestId }]) => [context, highestId]),
    );
    for (const [context, id] of parseHighestIds(otherValue)) {
      highestIdByContext.set(context, Math.max(highestIdByContext.get(context) ?? 0, id));
    }

    return JSON.stringify({ highestIds: Object.fromEntries(highestIdByContext) });
  }

  /** All contexts except the default one. */
  listContexts(): readonly string[] {
    return [...this.#contexts].sort();
  }

  hasContext(context: string): boolean {
    return context === DEFAULT_CONTEXT || this.#contexts.has(context);
  }

  /** The versions that refer to the given version, including soft-deleted ones. */
  listReferrers(subject: string, version: number): readonly SchemaVersion[] {
    return [...(this.#referrersByVersionKey.get(`${subject}\n${version}`) ?? [])];
  }

  /**
   * The config that is set for exactly this subject or context, without inheritance. Pass undefined
   * for the default context.
   */
  getConfig(subject: string | undefined): RegistryConfig | undefined {
    return this.#configByScope.get(subject ?? DEFAULT_CONTEXT_KEY);
  }

  getMode(subject: string | undefined): RegistryMode | undefined {
    return this.#modeByScope.get(subject ?? DEFAULT_CONTEXT_KEY);
  }

  listSubjectsWithMode(): readonly string[] {
    return [...this.#modeByScope.keys()].filter((subject) => subject !== DEFAULT_CONTEXT_KEY);
  }

  listSubjectConfigs(): readonly (readonly [subject: string, config: RegistryConfig])[] {
    return [...this.#configByScope].filter(([subject]) => subject !== DEFAULT_CONTEXT_KEY);
  }

  /** All spellings of a key in the topic. A deletion needs a tombstone for each of them. */
  listStoredKeySerializations(key: RecordKey): readonly string[] {
    const canonicalKey = serializeRecordKey(key);
    return [canonicalKey, ...(this.#spellingsByCanonicalKey.get(canonicalKey) ?? [])];
  }
}

function parseHighestIds(value: unknown): readonly (readonly [context: string, id: number])[] {
  const ids = isObject(value) ? value['highestIds'] : undefined;
  if (!isObject(ids)) return [];
  return Object.entries(ids).map(([context, id]) => [context, asInteger(id) ?? 0]);
}

const toVersionKey = (subject: string, reference: SchemaReference): string =>
  `${resolveRelativeSubject(subject, reference.subject)}\n${reference.version}`;

/**
 * The scopes whose settings can apply to a subject, from narrow to wide: the subject, its context,
 * the global context. Undefined stands for the default context.
 */
export function listSettingScopes(subject: string | undefined): readonly (string | undefined)[] {
  if (subject === undefined) return [undefined, GLOBAL_CONTEXT_PREFIX];
  const context = toContextPrefix(getSubjectContext(subject));
  return [...new Set([subject, context === '' ? undefined : context, GLOBAL_CONTEXT_PREFIX])];
}
