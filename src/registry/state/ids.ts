/**
 * The ids of one context: which versions have which id, and the highest id that was ever assigned.
 */
import type { SchemaVersion } from '../entities.ts';

export class SchemaIdIndex {
  /**
   * The highest id that was ever assigned. It does not decrease after a deletion, so that no id is
   * assigned twice.
   */
  highestId = 0;
  readonly #versionsById = new Map<number, Set<SchemaVersion>>();
  /**
   * The ids of each schema content. There may be several if schemas were imported from another
   * registry.
   */
  readonly #idsByGuid = new Map<string, Set<number>>();
  /**
   * The versions that had an id before a test reset the broker or restored a snapshot, by id and
   * subject. They are kept because clients may still use these ids. Those of one id have the same
   * GUID.
   */
  readonly #preResetVersionsById = new Map<number, Map<string, SchemaVersion>>();

  add(version: SchemaVersion): void {
    const { id, guid } = version;
    this.#dropPreResetVersions(version);
    this.#versionsById.getOrInsertComputed(id, () => new Set()).add(version);
    this.#idsByGuid.getOrInsertComputed(guid, () => new Set()).add(id);
    this.highestId = Math.max(this.highestId, id);
  }

  addPreResetVersion(version: SchemaVersion): void {
    this.#dropPreResetVersions(version);
    this.#preResetVersionsById
      .getOrInsertComputed(version.id, () => new Map())
      .set(version.subject, version);
    this.highestId = Math.max(this.highestId, version.id);
  }

  /**
   * Forgets the pre-reset version that the given one replaces. Forgets all pre-reset versions of
   * the id if they have another GUID, because an import may give the id to another schema.
   */
  #dropPreResetVersions({ id, subject, guid }: SchemaVersion): void {
    const versionBySubject = this.#preResetVersionsById.get(id);
    versionBySubject?.delete(subject);
    if (this.#getFirstPreResetVersion(id)?.guid !== guid) this.#preResetVersionsById.delete(id);
  }

  #getFirstPreResetVersion(id: number): SchemaVersion | undefined {
    return this.#preResetVersionsById.get(id)?.values().next().value;
  }

  getPreResetVersions(id: number): readonly SchemaVersion[] {
    return [...(this.#preResetVersionsById.get(id)?.values() ?? [])];
  }

  listPreResetVersions(): readonly SchemaVersion[] {
    return [...this.#preResetVersionsById.keys()].flatMap((id) => this.getPreResetVersions(id));
  }

  /**
   * Returns a version with this id, falling back to one from before a test reset the broker or
   * restored a snapshot.
   */
  resolve(id: number): SchemaVersion | undefined {
    return this.getFirstVersion(id) ?? this.#getFirstPreResetVersion(id);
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
