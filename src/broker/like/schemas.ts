/**
 * Writes the schemas of a profile to the topic `_schemas`, with their ids and versions. They are parsed only once, in a state of
 * their own, so that a reset only has to write records.
 */
import { getErrorMessage } from '../../basics/thrown.ts';
import { createInProcessClient, type LocalBroker } from '../../lab/own-broker.ts';
import { splitIntoSchemaBatches } from '../../lab/snapshots/former-schemas.ts';
import type { ProfileSchemas, ProfileVersion } from '../../profile/profile.ts';
import type { ProfileFile } from '../../profile/profile-file.ts';
import { type Content, MAX_REFERENCES, type SchemaVersion } from '../../registry/entities.ts';
import { FORMATS } from '../../registry/formats/formats.ts';
import { guidOf, hashOf } from '../../registry/guid.ts';
import { Registry } from '../../registry/registry.ts';
import { isInvalidSchema, Parser } from '../../registry/schemas/parsing.ts';
import { contextRecords, recordOf } from '../../registry/schemas/registration.ts';
import { changeConfig } from '../../registry/schemas/setting-changes.ts';
import { RegistryState } from '../../registry/state/registry-state.ts';
import { contextOf, relativeTo } from '../../registry/subject.ts';
import type { NewRecord } from '../../registry/topic/schemas-topic.ts';
import { SCHEMAS_TOPIC } from '../../wire/topic-name.ts';
import { NodeClock } from '../../world/node-clock.ts';
import { VirtualClock } from '../../world/virtual-clock.ts';
import { withRealTime } from '../../world/with-real-time.ts';

export interface SchemaImport {
  /** One sentence for each schema that cannot be parsed. Another registry may have accepted it, so it is stored as it is. */
  readonly warnings: readonly string[];
  /** Writes what the registry lacks. Resolves with what it has in another form. */
  readonly write: (broker: LocalBroker) => Promise<readonly string[]>;
}

/** Rejects with SettingsError. */
export async function schemaImportOf(schemas: ProfileSchemas, { errorAt }: ProfileFile): Promise<SchemaImport> {
  const state = new RegistryState();
  const parser = new Parser({ formats: FORMATS, clock: new NodeClock() });
  const warnings: string[] = [];
  const versions: SchemaVersion[] = [];
  const all = [...schemas.subjects].flatMap(([subject, own]) => own.versions.map((one) => ({ subject, one })));
  let highestId = all.reduce((highest, { one }) => Math.max(highest, one.id ?? 0), 0);
  const versionsOf = (subject: string): readonly ProfileVersion[] => schemas.subjects.get(subject)?.versions ?? [];
  const add = async (subject: string, one: ProfileVersion, depth: number): Promise<void> => {
    const { version, id: givenId, ...written } = one;
    if (state.version(subject, version) !== undefined) return;
    const errorOf = (why: string) => errorAt(['schemas', 'subjects', subject, 'versions', versionsOf(subject).indexOf(one)], why);
    if (depth > MAX_REFERENCES) throw errorOf('the references of this schema form a cycle; remove one');
    for (const reference of one.references) {
      const other = relativeTo(subject, reference.subject);
      const target = versionsOf(other).findLast((some) => some !== one && [-1, some.version].includes(reference.version));
      if (target !== undefined) await add(other, target, depth + 1);
    }
    let content: Content = written;
    try {
      const parsed = await parser.parse(state, subject, written, { isRegistered: true });
      content = { ...parsed.content, schema: parsed.text };
    } catch (error) {
      if (givenId === undefined || !isInvalidSchema(error)) throw errorOf(getErrorMessage(error));
      warnings.push(`version ${version} of ${subject} is stored, but cannot be compared with others: ${getErrorMessage(error)}`);
    }
    const ids = state.ids(contextOf(subject));
    const id = givenId ?? ids.withGuid(guidOf(hashOf(content))) ?? ++highestId;
    state.apply({ ...recordOf({ subject, version, id, ...content, isDeleted: false }), timestamp: 0 });
    const stored = state.version(subject, version);
    if (stored === undefined)
      throw errorOf(`another schema of ${ids.first(id)?.subject} has the id ${id}; change one of the ids`);
    versions.push(stored);
  };
  for (const { subject, one } of all) await add(subject, one, 0);
  return { warnings, write: (broker) => write(schemas, versions, broker) };
}

async function write(
  schemas: ProfileSchemas,
  versions: readonly SchemaVersion[],
  broker: LocalBroker,
): Promise<readonly string[]> {
  const { clock } = broker.services;
  const kafka = { ...createInProcessClient(broker), clock: clock instanceof VirtualClock ? withRealTime(clock) : clock };
  const registry = new Registry({ kafka, formats: [], topic: SCHEMAS_TOPIC });
  const state = await registry.current();
  const missing: NewRecord[] = [];
  const differences: string[] = [];
  for (const wanted of versions) {
    const { subject, version, id, guid } = wanted;
    const found = state.version(subject, version);
    const withId = found ?? state.ids(contextOf(subject)).first(id);
    if (found?.isDeleted === true) differences.push(`version ${version} of ${subject} is deleted`);
    else if (found !== undefined && (found.guid !== guid || found.id !== id))
      differences.push(`version ${version} of ${subject} has another schema or id`);
    else if (withId !== undefined && withId.guid !== guid)
      differences.push(`version ${version} of ${subject} is missing, because ${withId.subject} has its id ${id}`);
    else if (found === undefined) missing.push(...contextRecords(state, subject), recordOf(wanted));
  }
  const empty = new RegistryState();
  for (const [subject, { compatibility }] of [[undefined, schemas] as const, ...schemas.subjects]) {
    const config = state.config(subject);
    if (compatibility === undefined || config?.compatibilityLevel === compatibility) continue;
    if (config === undefined) missing.push(...changeConfig(empty, subject, { compatibility }).records);
    else
      differences.push(
        `${subject ?? 'the registry'} has the compatibility level ${config.compatibilityLevel ?? 'of all subjects'}, not ${compatibility}`,
      );
  }
  for (const records of splitIntoSchemaBatches(missing)) await registry.change(() => ({ records, answer: undefined }));
  return differences;
}
