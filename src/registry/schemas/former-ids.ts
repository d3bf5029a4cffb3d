/**
 * The records that keep ids valid after a test has reset the broker or restored a snapshot. A former schema belongs to no
 * subject. Its references name ids, because their subjects are gone, or contain other schemas by now.
 */
import { tryParseJson } from '../../basics/json.ts';
import type { Reference, SchemaVersion } from '../entities.ts';
import { formerKey, HIGHEST_IDS_KEY } from '../state/record-key.ts';
import { formerIn, formerValue } from '../state/record-value.ts';
import type { RegistryState } from '../state/registry-state.ts';
import { contextOf, relativeTo, subjectOfId } from '../subject.ts';
import type { NewRecord } from '../topic/schemas-topic.ts';

export function referencesById(state: RegistryState, subject: string, references: readonly Reference[]): readonly Reference[] {
  return references.map((reference) => {
    const target = state.version(relativeTo(subject, reference.subject), reference.version);
    if (target === undefined) return reference;
    return { name: reference.name, subject: subjectOfId(contextOf(target.subject), target.id), version: 1 };
  });
}

/** Records for all ids that this state has assigned. */
export function formerRecords(state: RegistryState): readonly NewRecord[] {
  if (!state.hasAssignedIds) return [];
  const current = state
    .subjects()
    .flatMap((subject) => state.versions(subject))
    .map((one): SchemaVersion => ({ ...one, references: referencesById(state, one.subject, one.references) }));
  const values = new Map([...state.formerVersions(), ...current].map((one) => [formerKey(one), formerValue(one)]));
  return [{ key: HIGHEST_IDS_KEY, value: state.highestIds() }, ...Array.from(values, ([key, value]) => ({ key, value }))];
}

/** The records that tell this state something new. If it has another schema with an id, that schema keeps the id. */
export function missingOf(state: RegistryState, records: readonly NewRecord[]): readonly NewRecord[] {
  return records.flatMap((record) => {
    const value = tryParseJson(record.value ?? '');
    const former = formerIn(value, 0);
    if (former === undefined) {
      const highest = state.highestIds(value);
      return highest === state.highestIds() ? [] : [{ ...record, value: highest }];
    }
    const ids = state.ids(contextOf(former.subject));
    const known = [...ids.versions(former.id), ...ids.former(former.id)];
    return known.some(({ subject, guid }) => subject === former.subject || guid !== former.guid) ? [] : [record];
  });
}
