/**
 * Writes the schemas of a profile (the description of an imitated cluster) to the topic `_schemas`,
 * with their ids and versions. They are parsed only once, into a private RegistryState, so that a
 * reset of the broker only has to write records.
 */
import { getErrorMessage } from '../../basics/thrown.ts';
import { createInProcessClient, type LocalBroker } from '../../lab/own-broker.ts';
import { splitIntoSchemaBatches } from '../../lab/snapshots/former-schemas.ts';
import type { ProfileSchemas, ProfileSchemaVersion } from '../../profile/profile.ts';
import type { ProfileFile } from '../../profile/profile-file.ts';
import { type SchemaContent, MAX_REFERENCES, type SchemaVersion } from '../../registry/entities.ts';
import { SCHEMA_FORMATS } from '../../registry/formats/formats.ts';
import { formatGuid, hashSchemaContent } from '../../registry/guid.ts';
import { Registry } from '../../registry/registry.ts';
import { isInvalidSchemaError, SchemaParser } from '../../registry/schemas/parsing.ts';
import {
  buildNewSchemaContextRecords,
  buildSchemaRecord,
} from '../../registry/schemas/registration.ts';
import { changeConfig } from '../../registry/schemas/setting-changes.ts';
import { RegistryState } from '../../registry/state/registry-state.ts';
import { getSubjectContext, resolveRelativeSubject } from '../../registry/subject.ts';
import type { NewRecord } from '../../registry/topic/schemas-topic.ts';
import { SCHEMAS_TOPIC } from '../../wire/topic-name.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { VirtualClock } from '../../world/virtual-clock.ts';
import { withRealTimeTimerFallback } from '../../world/with-real-time.ts';

export interface SchemaImport {
  /**
   * One sentence for each schema that cannot be parsed. Another registry may have accepted it, so
   * it is stored as it is.
   */
  readonly warnings: readonly string[];
  /**
   * Writes the schemas and compatibility levels that the registry lacks. Resolves with a sentence
   * for each one in which the registry differs from the profile.
   */
  readonly write: (broker: LocalBroker) => Promise<readonly string[]>;
}

/**
 * Parses the profile's schemas, and gives an id to those that have none. Rejects with SettingsError
 * if they cannot be imported.
 */
export async function prepareSchemaImport(
  schemas: ProfileSchemas,
  { createErrorAtPath }: ProfileFile,
): Promise<SchemaImport> {
  const state = new RegistryState();
  const parser = new SchemaParser({ formats: SCHEMA_FORMATS, clock: new NodeClock() });
  const warnings: string[] = [];
  const versions: SchemaVersion[] = [];

  const subjectVersions = [...schemas.subjects].flatMap(([subject, profileSubject]) =>
    profileSubject.versions.map((profileVersion) => ({ subject, profileVersion })),
  );
  let highestId = subjectVersions.reduce(
    (highest, { profileVersion }) => Math.max(highest, profileVersion.id ?? 0),
    0,
  );
  const versionsOf = (subject: string): readonly ProfileSchemaVersion[] =>
    schemas.subjects.get(subject)?.versions ?? [];

  const addVersion = async (
    subject: string,
    profileVersion: ProfileSchemaVersion,
    depth: number,
  ): Promise<void> => {
    const { version, id: explicitId, ...rawContent } = profileVersion;
    if (state.getVersion(subject, version) !== undefined) return;

    const createError = (reason: string) =>
      createErrorAtPath(
        ['schemas', 'subjects', subject, 'versions', versionsOf(subject).indexOf(profileVersion)],
        reason,
      );
    if (depth > MAX_REFERENCES) {
      throw createError('the references of this schema form a cycle; remove one');
    }

    for (const reference of profileVersion.references) {
      const referencedSubject = resolveRelativeSubject(subject, reference.subject);
      const target = versionsOf(referencedSubject).findLast(
        (candidate) =>
          candidate !== profileVersion && [-1, candidate.version].includes(reference.version),
      );
      if (target !== undefined) await addVersion(referencedSubject, target, depth + 1);
    }

    let content: SchemaContent = rawContent;
    try {
      const parsedSchema = await parser.parse(state, subject, rawContent, { isRegistered: true });
      content = { ...parsedSchema.content, schema: parsedSchema.text };
    } catch (error) {
      if (explicitId === undefined || !isInvalidSchemaError(error)) {
        throw createError(getErrorMessage(error));
      }
      warnings.push(
        `version ${version} of ${subject} is stored, but cannot be compared with others: ${getErrorMessage(error)}`,
      );
    }

    const ids = state.getSchemaIdIndex(getSubjectContext(subject));
    let id = explicitId ?? ids.findIdByGuid(formatGuid(hashSchemaContent(content)));
    if (id === undefined) {
      highestId++;
      id = highestId;
    }
    state.apply({
      ...buildSchemaRecord({ subject, version, id, ...content, isDeleted: false }),
      timestamp: 0,
    });

    const storedVersion = state.getVersion(subject, version);
    if (storedVersion === undefined) {
      throw createError(
        `another schema of ${ids.getFirstVersion(id)?.subject} has the id ${id}; change one of the ids`,
      );
    }
    versions.push(storedVersion);
  };

  for (const { subject, profileVersion } of subjectVersions) {
    await addVersion(subject, profileVersion, 0);
  }
  return { warnings, write: (broker) => writeMissingSchemas(schemas, versions, broker) };
}

async function writeMissingSchemas(
  schemas: ProfileSchemas,
  versions: readonly SchemaVersion[],
  broker: LocalBroker,
): Promise<readonly string[]> {
  const { clock } = broker.services;
  const kafka = {
    ...createInProcessClient(broker),
    clock: clock instanceof VirtualClock ? withRealTimeTimerFallback(clock) : clock,
  };
  const registry = new Registry({ kafka, formats: [], topic: SCHEMAS_TOPIC });
  const state = await registry.readState();

  const missingRecords: NewRecord[] = [];
  const differences: string[] = [];
  for (const expectedVersion of versions) {
    const { subject, version, id, guid } = expectedVersion;
    const existingVersion = state.getVersion(subject, version);
    const versionWithSameId =
      existingVersion ?? state.getSchemaIdIndex(getSubjectContext(subject)).getFirstVersion(id);

    const hasOtherSchemaOrId =
      existingVersion !== undefined && (existingVersion.guid !== guid || existingVersion.id !== id);
    if (existingVersion?.isDeleted === true) {
      differences.push(`version ${version} of ${subject} is deleted`);
    } else if (hasOtherSchemaOrId) {
      differences.push(`version ${version} of ${subject} has another schema or id`);
    } else if (versionWithSameId !== undefined && versionWithSameId.guid !== guid) {
      differences.push(
        `version ${version} of ${subject} is missing, because ${versionWithSameId.subject} has its id ${id}`,
      );
    } else if (existingVersion === undefined) {
      missingRecords.push(
        ...buildNewSchemaContextRecords(state, subject),
        buildSchemaRecord(expectedVersion),
      );
    }
  }

  const emptyState = new RegistryState();
  // The entry without a subject has the level of the whole registry.
  for (const [subject, { compatibility }] of [[undefined, schemas] as const, ...schemas.subjects]) {
    const config = state.getConfig(subject);
    if (compatibility === undefined || config?.compatibilityLevel === compatibility) continue;

    if (config === undefined) {
      missingRecords.push(...changeConfig(emptyState, subject, { compatibility }).records);
    } else {
      const scope = subject ?? 'the registry';
      const actualLevel = config.compatibilityLevel ?? 'of all subjects';
      differences.push(`${scope} has the compatibility level ${actualLevel}, not ${compatibility}`);
    }
  }

  for (const records of splitIntoSchemaBatches(missingRecords)) {
    await registry.applyChange(() => ({ records, result: undefined }));
  }
  return differences;
}
