/**
 * Decides which records delete versions and subjects. A soft deletion hides a schema, and a
 * permanent deletion then removes it.
 */
import type { SchemaVersion } from '../entities.ts';
import {
  referenceExistsError,
  subjectSoftDeletedError,
  subjectNotSoftDeletedError,
  subjectNotFoundError,
  versionSoftDeletedError,
  versionNotSoftDeletedError,
  versionNotFoundError,
} from '../errors.ts';
import {
  HIGHEST_SCHEMA_IDS_RECORD_KEY,
  type RecordKey,
  serializeRecordKey,
} from '../state/record-key.ts';
import type { RegistryState } from '../state/registry-state.ts';
import type { NewRecord } from '../topic/schemas-topic.ts';
import { LATEST_VERSION } from './look-ups.ts';
import { type RegistryChange, buildSchemaRecord, buildVersionTombstones } from './registration.ts';
import { requireWritableSubject } from './settings.ts';

/**
 * Returns the records that delete one version, and its number. `version` may be `LATEST_VERSION`.
 */
export function deleteVersion(
  state: RegistryState,
  subject: string,
  version: number,
  isPermanent: boolean,
): RegistryChange<number> {
  const versions = state.getVersions(subject);
  const liveVersions = versions.filter(({ isDeleted }) => !isDeleted);
  const targetVersion =
    version === LATEST_VERSION
      ? liveVersions.at(-1)
      : versions.find((schemaVersion) => schemaVersion.version === version);

  if (versions.length === 0) throw subjectNotFoundError(subject);
  if (targetVersion === undefined) throw versionNotFoundError(version);
  if (!isPermanent && targetVersion.isDeleted) {
    throw versionSoftDeletedError(subject, targetVersion.version);
  }
  requireWritableSubject(state, subject);
  requireUnreferenced(state, targetVersion, isPermanent);

  if (!isPermanent) {
    return {
      records: [buildSchemaRecord({ ...targetVersion, isDeleted: true })],
      result: targetVersion.version,
    };
  }

  // A permanent deletion requires an earlier soft deletion, because Kafka records that were written
  // with the schema may become unreadable.
  if (!targetVersion.isDeleted) throw versionNotSoftDeletedError(subject, targetVersion.version);
  const isOnlyVersion = versions.length === 1;
  return {
    records: buildRemovalRecords(state, subject, [targetVersion], {
      removesSubject: isOnlyVersion,
    }),
    result: targetVersion.version,
  };
}

export function deleteSubject(
  state: RegistryState,
  subject: string,
  isPermanent: boolean,
): RegistryChange<readonly number[]> {
  const versions = state.getVersions(subject);
  const liveVersions = versions.filter(({ isDeleted }) => !isDeleted);
  if (versions.length === 0) throw subjectNotFoundError(subject);
  if (!isPermanent && liveVersions.length === 0) throw subjectSoftDeletedError(subject);
  requireWritableSubject(state, subject);

  const versionsToDelete = isPermanent ? versions : liveVersions;
  for (const schemaVersion of versionsToDelete) {
    requireUnreferenced(state, schemaVersion, isPermanent, subject);
    if (isPermanent && !schemaVersion.isDeleted) throw subjectNotSoftDeletedError(subject);
  }

  const versionNumbers = versionsToDelete.map(({ version }) => version);
  if (isPermanent) {
    return {
      records: buildRemovalRecords(state, subject, versions.toReversed(), { removesSubject: true }),
      result: versionNumbers,
    };
  }

  const value = JSON.stringify({ subject, version: versionNumbers.at(-1) });
  return {
    records: [{ key: serializeRecordKey({ keytype: 'DELETE_SUBJECT', subject }), value }],
    result: versionNumbers,
  };
}

/**
 * Refuses to delete a version that another schema refers to, because that schema could no longer be
 * parsed. Clients can still fetch a soft-deleted referrer by its id, so it prevents a permanent
 * deletion, too. Referrers in `deletedSubject` do not count, since that subject is deleted as a
 * whole.
 */
function requireUnreferenced(
  state: RegistryState,
  schemaVersion: SchemaVersion,
  isPermanent: boolean,
  deletedSubject?: string,
): void {
  const { subject, version } = schemaVersion;
  const referrers = state
    .listReferrers(subject, version)
    .filter(({ isDeleted }) => isPermanent || !isDeleted);

  if (referrers.some((referrer) => referrer.subject !== deletedSubject)) {
    throw referenceExistsError(subject, version);
  }
}

/**
 * Builds the tombstones for `versions`, and with `removesSubject` also for the subject's config and
 * mode. A record with the highest ids comes first, so that the removed ids are not assigned again.
 * Write all in one batch, so that a crash cannot separate them.
 */
export function buildRemovalRecords(
  state: RegistryState,
  subject: string,
  versions: readonly SchemaVersion[],
  { removesSubject }: { readonly removesSubject: boolean },
): readonly NewRecord[] {
  const settingKeys: readonly RecordKey[] = [
    ...(state.getMode(subject) === undefined ? [] : [{ keytype: 'MODE', subject } as const]),
    ...(state.getConfig(subject) === undefined ? [] : [{ keytype: 'CONFIG', subject } as const]),
  ];

  return [
    { key: HIGHEST_SCHEMA_IDS_RECORD_KEY, value: state.serializeHighestIds() },
    ...versions.flatMap((version) => buildVersionTombstones(state, version)),
    ...(removesSubject ? settingKeys : []).flatMap((key) => buildKeyTombstones(state, key)),
  ];
}

export const buildKeyTombstones = (state: RegistryState, key: RecordKey): readonly NewRecord[] =>
  state.listStoredKeySerializations(key).map((spelling) => ({ key: spelling, value: null }));
