/** Registers the schemas of copied records in the registry of the target. */
import type { SchemaRegistry, SubjectVersion } from '../../registry/client/schema-registry.ts';
import { partsOf, relativeTo } from '../../registry/subject.ts';
import { missingAsUndefined } from '../client/registry.ts';

interface Registered {
  readonly id: number;
  readonly version: number;
}

const { signal } = new AbortController();

const placeOf = (subject: string, version: number): string => `${version} ${subject}`;

/** Finds the ids and GUIDs of schemas in the target. */
export interface TargetSchemas {
  /**
   * Returns the id or the GUID of the same schema in the target. `subject` is the preferred one if several subjects have the
   * schema. Returns undefined if the target cannot have it.
   */
  idOf(id: number | string, subject: string): Promise<number | string | undefined>;
}

export class SchemaCopies implements TargetSchemas {
  readonly #from: SchemaRegistry;
  readonly #to: SchemaRegistry;
  /** The ids and GUIDs in the target by those in the source, and by the subject, which selects the context. */
  readonly #ids = new Map<string, Promise<number | string | undefined>>();
  /** By subject and version in the source. */
  readonly #versions = new Map<string, Promise<Registered>>();
  /** The live versions of each subject in the source. */
  readonly #subjects = new Map<string, Promise<readonly number[]>>();
  /** Subjects that the target did not have before. */
  readonly #created: string[] = [];
  /** Versions in the target that stay: it had them before, they are live in the source, or a schema refers to them. */
  readonly #staying = new Set<string>();
  /** The copies of versions that are soft-deleted in the source. */
  readonly #deleted = new Map<string, SubjectVersion>();

  constructor(from: SchemaRegistry, to: SchemaRegistry) {
    this.#from = from;
    this.#to = to;
  }

  /** Copies all versions of the schema's subject, because producers use the latest one. */
  idOf(id: number | string, subject: string): Promise<number | string | undefined> {
    const found = this.#ids.get(`${id} ${subject}`) ?? this.#copy(id, subject);
    this.#ids.set(`${id} ${subject}`, found);
    return found;
  }

  /** Gives the new subjects their compatibility levels, and soft-deletes what is soft-deleted in the source. */
  async finish(): Promise<void> {
    for (const [place, version] of this.#deleted) if (!this.#staying.has(place)) await this.#to.delete(version, false, signal);
    for (const subject of this.#created)
      await this.#to.setLevel(subject, (await this.#from.level(subject, signal)).level, signal);
  }

  async #copy(id: number | string, preferred: string): Promise<number | string | undefined> {
    const versions = () =>
      typeof id === 'number' ? this.#from.versionsOfRecord(id, preferred, signal) : this.#from.versionsWithGuid(id, signal);
    const all = (await missingAsUndefined(versions)) ?? [];
    const used = all.find(({ subject }) => partsOf(subject).name === preferred) ?? all[0];
    if (used === undefined) return undefined;
    const latest = (await this.#versionsOf(used.subject)).at(-1);
    if (latest !== undefined) await this.#registered(used.subject, latest);
    const copy = await this.#registered(used.subject, used.version);
    return typeof id === 'number' ? copy.id : this.#to.guidOf({ subject: used.subject, version: copy.version }, signal);
  }

  #registered(subject: string, version: number): Promise<Registered> {
    const place = placeOf(subject, version);
    const found = this.#versions.get(place) ?? this.#register(subject, version);
    this.#versions.set(place, found);
    return found;
  }

  /** Registers the earlier versions and the references first. */
  async #register(subject: string, version: number): Promise<Registered> {
    const earlier = (await this.#versionsOf(subject)).findLast((one) => one < version);
    if (earlier !== undefined) await this.#registered(subject, earlier);
    const content = await this.#from.content({ subject, version }, signal);
    const references = [];
    for (const one of content.references) {
      const other = relativeTo(subject, one.subject);
      const referenced = await this.#registered(other, one.version);
      this.#staying.add(placeOf(other, referenced.version));
      references.push({ ...one, version: referenced.version });
    }
    const copy = await this.#to.registerCopy(subject, { ...content, references }, signal);
    if ((await this.#versionsOf(subject)).includes(version)) this.#staying.add(placeOf(subject, copy.version));
    else this.#deleted.set(placeOf(subject, copy.version), { subject, version: copy.version });
    return copy;
  }

  #versionsOf(subject: string): Promise<readonly number[]> {
    const found = this.#subjects.get(subject) ?? this.#open(subject);
    this.#subjects.set(subject, found);
    return found;
  }

  /** The level of a new subject is NONE at first, because its versions may have been registered at different levels. */
  async #open(subject: string): Promise<readonly number[]> {
    const versions = await this.#from.versions(subject, signal);
    const existing = await missingAsUndefined(() => this.#to.versions(subject, signal));
    for (const { version } of existing ?? []) this.#staying.add(placeOf(subject, version));
    if (existing === undefined) {
      await this.#to.setLevel(subject, 'NONE', signal);
      this.#created.push(subject);
    }
    return versions.filter(({ isDeleted }) => !isDeleted).map(({ version }) => version);
  }
}
