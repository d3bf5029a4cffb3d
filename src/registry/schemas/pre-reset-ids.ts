/**
 * Builds the records that keep schema ids valid after a test has reset the broker or restored a
 * snapshot. A schema from before the reset is not listed under any subject. Its references name
 * ids, because the subjects that they named are gone, or contain other schemas by now.
 */
import { chunkBySize } from '../../basics/chunk-by-size.ts';
import { tryParseJson } from '../../basics/json.ts';
import type { SchemaReference, SchemaVersion } from '../entities.ts';
import { serializePreResetSchemaKey, HIGHEST_SCHEMA_IDS_RECORD_KEY } from '../state/record-key.ts';
import { parsePreResetSchemaValue, serializePreResetSchemaValue } from '../state/record-value.ts';
import type { RegistryState } from '../state/registry-state.ts';
import { getSubjectContext, resolveRelativeSubject, toSyntheticSubjectForId } from '../subject.ts';
import type { NewRecord } from '../topic/schemas-topic.ts';

/**
 * The limit for the total length of the subjects in one record. Keeps the record well below Kafka's
 * default limit for a batch.
 */
const MAX_SUBJECTS_LENGTH = 50_000;
/** An estimate of the JSON that each subject adds to a record, besides its name. */
const SUBJECT_OVERHEAD_LENGTH = 50;

export function toReferencesBySchemaId(
  state: RegistryState,
  subject: string,
  references: readonly SchemaReference[],
): readonly SchemaReference[] {
  return references.map((reference) => {
    const target = state.getVersion(
      resolveRelativeSubject(subject, reference.subject),
      reference.version,
    );
    if (target === undefined) return reference;

    return {
      name: reference.name,
      subject: toSyntheticSubjectForId(getSubjectContext(target.subject), target.id),
      version: 1,
    };
  });
}

/** Records for all ids that this state has assigned. */
export function buildIdPreservingRecords(state: RegistryState): readonly NewRecord[] {
  if (!state.hasAssignedIds) return [];

  const currentVersions = state
    .listSubjects()
    .flatMap((subject) => state.getVersions(subject))
    .map(
      (version): SchemaVersion => ({
        ...version,
        references: toReferencesBySchemaId(state, version.subject, version.references),
      }),
    );

  const versionByIdAndSubject = new Map(
    [...state.listPreResetVersions(), ...currentVersions].map((version) => [
      `${version.id} ${version.subject}`,
      version,
    ]),
  );

  return [
    { key: HIGHEST_SCHEMA_IDS_RECORD_KEY, value: state.serializeHighestIds() },
    ...buildSchemaRecords(versionByIdAndSubject.values()),
  ];
}

/**
 * Builds one record for each schema, which lists all its subjects, so that the text is not
 * repeated. Very many subjects are split over several records.
 */
function buildSchemaRecords(versions: Iterable<SchemaVersion>): readonly NewRecord[] {
  const versionsBySchema = new Map<string, SchemaVersion[]>();
  for (const version of versions) {
    const { subject, id, guid, schemaType, references } = version;
    const schemaKey = JSON.stringify([
      getSubjectContext(subject),
      id,
      guid,
      schemaType,
      references,
    ]);
    versionsBySchema.getOrInsertComputed(schemaKey, () => []).push(version);
  }

  const chunks = [...versionsBySchema.values()].flatMap((versionsOfSchema) => [
    ...chunkBySize(
      versionsOfSchema,
      MAX_SUBJECTS_LENGTH,
      ({ subject }) => subject.length + SUBJECT_OVERHEAD_LENGTH,
    ),
  ]);
  return chunks.map((chunk) => {
    const firstVersion = chunk[0] as SchemaVersion;
    const subjects = chunk.map(({ subject }) => subject);
    return {
      key: serializePreResetSchemaKey(firstVersion.id, subjects),
      value: serializePreResetSchemaValue(firstVersion, chunk.slice(1)),
    };
  });
}

/**
 * Selects the records from `buildIdPreservingRecords` that add something to `state`. A record is
 * dropped if `state` uses its id for another schema.
 */
export function selectRecordsMissingFromState(
  state: RegistryState,
  records: readonly NewRecord[],
): readonly NewRecord[] {
  if (!state.hasAssignedIds) return records;

  return records.flatMap((record) => {
    const value = tryParseJson(record.value ?? '');
    // The timestamp, 0, plays no part in the comparison.
    const versions = parsePreResetSchemaValue(value, 0);
    const [firstVersion] = versions;
    if (firstVersion === undefined) {
      const highestIdsJson = state.serializeHighestIds(value);
      const raisesHighestIds = highestIdsJson !== state.serializeHighestIds();
      return raisesHighestIds ? [{ ...record, value: highestIdsJson }] : [];
    }

    const { id, guid } = firstVersion;
    const ids = state.getSchemaIdIndex(getSubjectContext(firstVersion.subject));
    const knownVersions = [...ids.getVersions(id), ...ids.getPreResetVersions(id)];
    if (knownVersions.length === 0) return [record];
    if (knownVersions.some((version) => version.guid !== guid)) return [];

    const knownSubjects = new Set(knownVersions.map(({ subject }) => subject));
    return buildSchemaRecords(versions.filter(({ subject }) => !knownSubjects.has(subject)));
  });
}
