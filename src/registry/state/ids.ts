/** The ids of one context: which versions have which id, and the highest id that was ever assigned. */
import { getOrAdd } from '../../basics/map-entries.ts';
import type { SchemaVersion } from '../entities.ts';

export class Ids {
  /** Never decreases, so that no id is assigned twice. */
  highest = 0;
  readonly #versions = new Map<number, Set<SchemaVersion>>();
  /** Different ids can have the same content if they come from another registry. */
  readonly #byGuid = new Map<string, Set<number>>();
  /** The versions that had an id before a reset or a restore, one for each subject. */
  readonly #former = new Map<number, readonly SchemaVersion[]>();

  add(version: SchemaVersion): void {
    const { id, guid } = version;
    this.#dropFormer(version);
    getOrAdd(this.#versions, id, () => new Set()).add(version);
    getOrAdd(this.#byGuid, guid, () => new Set()).add(id);
    this.highest = Math.max(this.highest, id);
  }

  addFormer(version: SchemaVersion): void {
    this.#dropFormer(version);
    this.#former.set(version.id, [...this.former(version.id), version]);
    this.highest = Math.max(this.highest, version.id);
  }

  /** An import may give the id to another schema. */
  #dropFormer({ id, subject, guid }: SchemaVersion): void {
    const rest = this.former(id).filter((one) => one.subject !== subject && one.guid === guid);
    if (rest.length > 0) this.#former.set(id, rest);
    else this.#former.delete(id);
  }

  former(id: number): readonly SchemaVersion[] {
    return this.#former.get(id) ?? [];
  }

  allFormer(): readonly SchemaVersion[] {
    return [...this.#former.values()].flat();
  }

  /** The schema that the id means, even if it is in no subject since a reset or a restore. */
  resolve(id: number): SchemaVersion | undefined {
    return this.first(id) ?? this.former(id)[0];
  }

  remove(version: SchemaVersion): void {
    const others = this.#versions.get(version.id);
    if (others === undefined) return;
    others.delete(version);
    if (others.size > 0) return;
    this.#versions.delete(version.id);
    const equal = this.#byGuid.get(version.guid);
    equal?.delete(version.id);
    if (equal?.size === 0) this.#byGuid.delete(version.guid);
  }

  /** All versions with this id, including soft-deleted ones. */
  versions(id: number): readonly SchemaVersion[] {
    return [...(this.#versions.get(id) ?? [])];
  }

  first(id: number): SchemaVersion | undefined {
    return this.#versions.get(id)?.values().next().value;
  }

  withGuid(guid: string): number | undefined {
    return this.#byGuid.get(guid)?.values().next().value;
  }
}
