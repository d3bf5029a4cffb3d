/**
 * The records that keep ids valid after a test has reset the broker or restored a snapshot. A
 * former schema belongs to no subject. Its references name ids, because their subjects are gone, or
 * contain other schemas by now.
 */
import { tryParseJson } from '../../basics/json.ts';
import type { SchemaReference, SchemaVersion } from '../entities.ts';
import { serializePreResetSchemaKey, HIGHEST_SCHEMA_IDS_RECORD_KEY } from '../state/record-key.ts';
import { parsePreResetSchemaValue, serializePreResetSchemaValue } from '../state/record-value.ts';
import type { RegistryState } from '../state/registry-state.ts';
import { getSubjectContext, resolveRelativeSubject, toSyntheticSubjectForId } from '../subject.ts';
import type { NewRecord } from '../topic/schemas-topic.ts';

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

  const valueByKey = new Map(
    [...state.listPreResetVersions(), ...currentVersions].map((version) => [
      serializePreResetSchemaKey(version),
      serializePreResetSchemaValue(version),
    ]),
  );

  return [
    { key: HIGHEST_SCHEMA_IDS_RECORD_KEY, value: state.serializeHighestIds() },
    ...Array.from(valueByKey, ([key, value]) => ({ key, value })),
  ];
}

/**
 * The records that tell this state something new. If it has another schema with an id, that schema
 * keeps the id.
 */
export function selectRecordsMissingFromState(
  state: RegistryState,
  records: readonly NewRecord[],
): readonly NewRecord[] {
  return records.flatMap((record) => {
    const value = tryParseJson(record.value ?? '');
    // The timestamp, 0, plays no part in the comparison.
    const preResetVersion = parsePreResetSchemaValue(value, 0);
    if (preResetVersion === undefined) {
      const highestIdsJson = state.serializeHighestIds(value);
      const raisesHighestIds = highestIdsJson !== state.serializeHighestIds();
      return raisesHighestIds ? [{ ...record, value: highestIdsJson }] : [];
    }

    const ids = state.getSchemaIdIndex(getSubjectContext(preResetVersion.subject));
    const knownVersions = [
      ...ids.getVersions(preResetVersion.id),
      ...ids.getPreResetVersions(preResetVersion.id),
    ];
    const isKnownOrTaken = knownVersions.some(
      ({ subject, guid }) => subject === preResetVersion.subject || guid !== preResetVersion.guid,
    );
    return isKnownOrTaken ? [] : [record];
  });
}
