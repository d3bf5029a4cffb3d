/**
 * The state of the registry, computed from the records of the topic `_schemas` in order. Nothing else affects it, so every
 * registry computes the same state from the same records.
 *
 * Invariants: of two different schemas with one id, the first wins. An id stays reserved after its schema is deleted.
 */
import { tryParseJson } from '../../basics/json.ts';
import { getOrAdd } from '../../basics/map-entries.ts';
import type { Config, Level, Mode, Reference, SchemaVersion } from '../entities.ts';
import { integerOf, isObject, textOf } from '../json.ts';
import { contextOf, DEFAULT_CONTEXT, GLOBAL_PREFIX, idInSubject, isWithin, partsOf, prefixOf, relativeTo } from '../subject.ts';
import { Ids } from './ids.ts';
import { keyOf, type RecordKey, textOfKey } from './record-key.ts';
import { configOf, formerIn, modeOf, schemaIn } from './record-value.ts';

export interface StoredRecord {
  readonly key: string;
  /** Null for a tombstone. */
  readonly value: string | null;
  readonly timestamp: number;
}

/** The key of the settings of the default context. */
const TOP = '';

/** The versions of a subject by number, in ascending order. */
class Versions extends Map<number, SchemaVersion> {
  last: number;

  constructor(entries: Iterable<readonly [number, SchemaVersion]> = [], last = 0) {
    super(entries);
    this.last = last;
  }
}

export class RegistryState {
  /** The config of subjects and contexts that have none. */
  readonly defaults: Config;
  readonly #subjects = new Map<string, Versions>();
  readonly #ids = new Map<string, Ids>();
  readonly #configs = new Map<string, Config>();
  readonly #modes = new Map<string, Mode>();
  readonly #contexts = new Set<string>();
  /** The versions that refer to a version, by subject and number. */
  readonly #referrers = new Map<string, Set<SchemaVersion>>();
  /** Keys that other registries have spelled differently, by the usual spelling. */
  readonly #spellings = new Map<string, Set<string>>();

  constructor(defaultLevel: Level = 'BACKWARD') {
    this.defaults = { compatibilityLevel: defaultLevel };
  }

  apply({ key: text, value: content, timestamp }: StoredRecord): void {
    const key = keyOf(tryParseJson(text));
    if (key === undefined) return;
    this.#remember(key, text);
    const value = content === null ? undefined : tryParseJson(content);
    if (content !== null && value === undefined) return;
    switch (key.keytype) {
      case 'SCHEMA':
        return this.#applySchema(key, value, timestamp);
      case 'CONFIG':
        if (isObject(value)) this.#configs.set(key.subject ?? TOP, configOf(value));
        else this.#configs.delete(key.subject ?? TOP);
        return;
      case 'MODE': {
        const mode = isObject(value) ? modeOf(value['mode']) : undefined;
        if (mode === undefined) this.#modes.delete(key.subject ?? TOP);
        else this.#modes.set(key.subject ?? TOP, mode);
        return;
      }
      case 'DELETE_SUBJECT':
        if (isObject(value)) this.#hide(textOf(value['subject']) ?? key.subject, integerOf(value['version']) ?? 0);
        return;
      case 'CLEAR_SUBJECT':
        if (isObject(value)) this.#clear(textOf(value['subject']) ?? key.subject);
        return;
      case 'CONTEXT':
        if (isObject(value)) this.#contexts.add(key.context);
        else this.#contexts.delete(key.context);
        return;
      case 'NOOP': {
        const former = formerIn(value, timestamp);
        if (former !== undefined) this.#idsIn(contextOf(former.subject)).addFormer(former);
        for (const [context, id] of highestIn(value)) this.#idsIn(context).highest = Math.max(this.#idsIn(context).highest, id);
      }
    }
  }

  #remember(key: RecordKey, text: string): void {
    const usual = textOfKey(key);
    if (text === usual || key.keytype === 'NOOP') return;
    getOrAdd(this.#spellings, usual, () => new Set()).add(text);
  }

  #applySchema(key: { readonly subject: string; readonly version: number }, value: unknown, timestamp: number): void {
    const ids = this.#idsIn(contextOf(key.subject));
    const version = schemaIn(key, value, timestamp);
    if (version === undefined && value !== undefined) return;
    if (version !== undefined) {
      const first = ids.first(version.id);
      ids.highest = Math.max(ids.highest, version.id);
      if (first !== undefined && first.schema !== version.schema) return;
    }
    const previous = this.#subjects.get(key.subject)?.get(key.version);
    if (version !== undefined) this.#put(version);
    if (previous !== undefined) this.#remove(previous, version === undefined);
  }

  #put(version: SchemaVersion): void {
    const { subject, version: number } = version;
    const versions = this.#subjects.get(subject) ?? new Versions();
    const isInOrder = versions.has(number) || number > versions.last;
    versions.set(number, version);
    versions.last = Math.max(versions.last, number);
    this.#subjects.set(
      subject,
      isInOrder
        ? versions
        : new Versions(
            [...versions].sort(([a], [b]) => a - b),
            versions.last,
          ),
    );
    this.#idsIn(contextOf(subject)).add(version);
    for (const reference of version.references) {
      const place = placeOf(subject, reference);
      getOrAdd(this.#referrers, place, () => new Set()).add(version);
    }
  }

  /** Removes a version from all indexes. `isGone`: false if another value replaces it. */
  #remove(version: SchemaVersion, isGone: boolean): void {
    const { subject, version: number } = version;
    this.#idsIn(contextOf(subject)).remove(version);
    for (const reference of version.references) {
      const place = placeOf(subject, reference);
      const referrers = this.#referrers.get(place);
      referrers?.delete(version);
      if (referrers?.size === 0) this.#referrers.delete(place);
    }
    if (!isGone) return;
    const versions = this.#subjects.get(subject);
    versions?.delete(number);
    if (versions?.size === 0) this.#subjects.delete(subject);
  }

  #hide(subject: string, until: number): void {
    for (const version of this.versions(subject)) {
      if (version.version > until || version.isDeleted) continue;
      this.#put({ ...version, isDeleted: true });
      this.#remove(version, false);
    }
  }

  #clear(scope: string): void {
    for (const subject of this.subjectsWithin(scope))
      for (const version of this.versions(subject)) if (version.isDeleted) this.#remove(version, true);
  }

  #idsIn(context: string): Ids {
    return getOrAdd(this.#ids, context, () => new Ids());
  }

  /** All versions of a subject in ascending order, including soft-deleted ones. */
  versions(subject: string): readonly SchemaVersion[] {
    return [...(this.#subjects.get(subject)?.values() ?? [])];
  }

  version(subject: string, version: number): SchemaVersion | undefined {
    const versions = this.#subjects.get(subject);
    if (versions !== undefined) return versions.get(version);
    const id = idInSubject(subject);
    const found = id === undefined || version !== 1 ? undefined : this.ids(contextOf(subject)).resolve(id);
    return found && { ...found, subject, version, isDeleted: false };
  }

  /** All subjects, including those whose versions are all soft-deleted. */
  subjects(): readonly string[] {
    return [...this.#subjects.keys()];
  }

  /** The subject itself, or all subjects of a context. */
  subjectsWithin(scope: string): readonly string[] {
    if (partsOf(scope).name !== '') return this.#subjects.has(scope) ? [scope] : [];
    return this.subjects().filter((subject) => isWithin(scope, subject));
  }

  ids(context: string): Omit<Ids, 'add' | 'addFormer' | 'remove'> {
    return this.#ids.get(context) ?? new Ids();
  }

  get hasAssignedIds(): boolean {
    return [...this.#ids.values()].some(({ highest }) => highest > 0);
  }

  /** The schemas from before a reset or a restore, in all contexts. */
  formerVersions(): readonly SchemaVersion[] {
    return [...this.#ids.values()].flatMap((ids) => ids.allFormer());
  }

  /** The value of the record that reserves all ids, also those of deleted schemas, and those that the value `other` reserves. */
  highestIds(other?: unknown): string {
    const all = new Map([...this.#ids].map(([context, { highest }]) => [context, highest]));
    for (const [context, id] of highestIn(other)) all.set(context, Math.max(all.get(context) ?? 0, id));
    return JSON.stringify({ highestIds: Object.fromEntries(all) });
  }

  /** All contexts except the default one. */
  contexts(): readonly string[] {
    return [...this.#contexts].sort();
  }

  hasContext(context: string): boolean {
    return context === DEFAULT_CONTEXT || this.#contexts.has(context);
  }

  /** The versions that refer to the given version, including soft-deleted ones. */
  referrers(subject: string, version: number): readonly SchemaVersion[] {
    return [...(this.#referrers.get(`${subject}\n${version}`) ?? [])];
  }

  /** The configuration of exactly this subject or context. Undefined: the default context. */
  config(subject: string | undefined): Config | undefined {
    return this.#configs.get(subject ?? TOP);
  }

  mode(subject: string | undefined): Mode | undefined {
    return this.#modes.get(subject ?? TOP);
  }

  subjectsWithMode(): readonly string[] {
    return [...this.#modes.keys()].filter((subject) => subject !== TOP);
  }

  subjectsWithConfig(): readonly (readonly [subject: string, config: Config])[] {
    return [...this.#configs].filter(([subject]) => subject !== TOP);
  }

  /** All spellings of a key in the topic. A deletion needs a tombstone for each of them. */
  spellings(key: RecordKey): readonly string[] {
    const usual = textOfKey(key);
    return [usual, ...(this.#spellings.get(usual) ?? [])];
  }
}

function highestIn(value: unknown): readonly (readonly [context: string, id: number])[] {
  const ids = isObject(value) ? value['highestIds'] : undefined;
  return isObject(ids) ? Object.entries(ids).map(([context, id]) => [context, integerOf(id) ?? 0]) : [];
}

const placeOf = (subject: string, reference: Reference): string =>
  `${relativeTo(subject, reference.subject)}\n${reference.version}`;

/** The scopes whose settings can apply to a subject, from narrow to wide: the subject, its context, all contexts. */
export function scopesOf(subject: string | undefined): readonly (string | undefined)[] {
  if (subject === undefined) return [undefined, GLOBAL_PREFIX];
  const context = prefixOf(contextOf(subject));
  return [...new Set([subject, context === '' ? undefined : context, GLOBAL_PREFIX])];
}
