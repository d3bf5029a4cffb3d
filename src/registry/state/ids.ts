/**
 * The ids of one context: which versions have which id, and the highest id that was ever assigned.
 */
import { getOrAdd } from '../../basics/map-entries.ts';
import type { SchemaVersion } from '../entities.ts';

export class SchemaIdIndex {
  /** Never decreases, so that no id is assigned twice. */
  highestId = 0;
  readonly #versionsById = new Map<number, Set<SchemaVersion>>();
  /** Different ids can have the same content if they come from another registry. */
  readonly #idsByGuid = new Map<string, Set<number>>();
  /** The versions that had an id before a reset or a restore, one for each subject. */
  readonly #preResetVersionsById = new Map<number, readonly SchemaVersion[]>();

  add(version: SchemaVersion): void {
    const { id, guid } = version;
    this.#dropPreResetVersions(version);
    getOrAdd(this.#versionsById, id, () => new Set()).add(version);
    getOrAdd(this.#idsByGuid, guid, () => new Set()).add(id);
    this.highestId = Math.max(this.highestId, id);
  }

  addPreResetVersion(version: SchemaVersion): void {
    this.#dropPreResetVersions(version);
    this.#preResetVersionsById.set(version.id, [...this.getPreResetVersions(version.id), version]);
    this.highestId = Math.max(this.highestId, version.id);
  }

  /** An import may give the id to another schema. */
  #dropPreResetVersions({ id, subject, guid }: SchemaVersion): void {
    const remainingVersions = this.getPreResetVersions(id).filter(
      (version) => version.subject !== subject && version.guid === guid,
    );
    if (remainingVersions.length > 0) this.#preResetVersionsById.set(id, remainingVersions);
    else this.#preResetVersionsById.delete(id);
  }

  getPreResetVersions(id: number): readonly SchemaVersion[] {
    return this.#preResetVersionsById.get(id) ?? [];
  }

  listPreResetVersions(): readonly SchemaVersion[] {
    return [...this.#preResetVersionsById.values()].flat();
  }

  /** The schema that the id means, even if it is in no subject since a reset or a restore. */
  resolve(id: number): SchemaVersion | undefined {
    return this.getFirstVersion(id) ?? this.getPreResetVersions(id)[0];
  }

  remove(version: SchemaVersion): void {
    const versions = this.#versionsById.get(version.id);
    if (versions === undefined) return;
    versions.delete(version);
    if (versions.size > 0) return;

    this.#versionsById.delete(version.id);
    const idsWithSameGuid = this.#idsByGuid.get(version.guid);
    idsWithSameGuid?.delete(version.id);
    if (idsWithSameGuid?.size === 0) this.#idsByGuid.delete(version.guid);
  }

  /** All versions with this id, including soft-deleted ones. */
  getVersions(id: number): readonly SchemaVersion[] {
    return [...(this.#versionsById.get(id) ?? [])];
  }

  getFirstVersion(id: number): SchemaVersion | undefined {
    return this.#versionsById.get(id)?.values().next().value;
  }

  findIdByGuid(guid: string): number | undefined {
    return this.#idsByGuid.get(guid)?.values().next().value;
  }
}
