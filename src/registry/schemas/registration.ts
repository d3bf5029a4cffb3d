/** Decides which records register a schema. */
import {
  resolveMetadataAndRuleSet,
  getSchemaVersionProperty,
  withSchemaVersionProperty,
} from '../contracts.ts';
import type { RegistryConfig, SchemaContent, SchemaVersion } from '../entities.ts';
import {
  incompatibleSchemaError,
  invalidSchemaError,
  operationNotPermittedError,
} from '../errors.ts';
import type { NewRecord } from '../topic/schemas-topic.ts';
import type { RegistryState } from '../state/registry-state.ts';
import { serializeSchemaValue } from '../state/record-value.ts';
import { serializeRecordKey } from '../state/record-key.ts';
import { getSubjectContext, DEFAULT_CONTEXT, toContextPrefix } from '../subject.ts';
import { findSubjectIncompatibilities } from './compatibility.ts';
import {
  type CandidateSchema,
  buildCandidateSchema,
  findExistingSchemaId,
  findMatchingVersion,
} from './matching.ts';
import type { SchemaParser } from './parsing.ts';
import {
  getEffectiveConfig,
  isImporting,
  requireModeAllowingRegistration,
  shouldValidateNewSchemas,
} from './settings.ts';

export interface Registration {
  readonly subject: string;
  /** An empty text means the schema of the previous version. */
  readonly content: SchemaContent;
  /**
   * The id that the client requests, which it does only when it imports a schema from another
   * registry.
   */
  readonly id: number | undefined;
  /**
   * The requested version number. 0 means the next one, unless any live version has the schema. -1
   * means the next one, unless the latest version has it.
   */
  readonly version: number;
  readonly shouldNormalize: boolean;
  /** Registers the schema even if it is incompatible. */
  readonly force: boolean;
}

export type RegisteredVersion = Omit<SchemaVersion, 'timestamp'>;

export interface RegistryChange<T> {
  readonly records: readonly NewRecord[];
  readonly result: T;
}

const hasDefaults = ({
  defaultMetadata,
  overrideMetadata,
  defaultRuleSet,
  overrideRuleSet,
}: RegistryConfig): boolean =>
  (defaultMetadata ?? overrideMetadata ?? defaultRuleSet ?? overrideRuleSet) !== undefined;

/**
 * Returns the version that already contains the schema, so that the registration changes nothing.
 */
export async function findExistingRegistration(
  state: RegistryState,
  registration: Registration,
  parser: SchemaParser,
): Promise<SchemaVersion | undefined> {
  const { subject, content, id, version, shouldNormalize } = registration;
  if (content.schema.trim() === '' || hasDefaults(getEffectiveConfig(state, subject))) {
    return undefined;
  }

  const liveVersions = state.getVersions(subject).filter(({ isDeleted }) => !isDeleted);
  const versionsToSearch = version === -1 ? liveVersions.slice(-1) : liveVersions.toReversed();
  if (versionsToSearch.length === 0) return undefined;

  const parsedSchema = await parser.parse(state, subject, content);
  const candidate = await buildCandidateSchema(
    parser,
    state,
    subject,
    parsedSchema,
    shouldNormalize,
  );
  const match = await findMatchingVersion(candidate, versionsToSearch, parser, state);
  if (match === undefined || (id !== undefined && id !== match.id)) return undefined;

  if (version <= 0) return match;

  // A client that names a version without an id means a new one, and has to learn that it is taken.
  if (id === undefined) return undefined;
  if (version === match.version) return match;
  return liveVersions.find(
    (existingVersion) =>
      existingVersion.version === version &&
      existingVersion.id === match.id &&
      existingVersion.guid === match.guid,
  );
}

export async function planRegistration(
  state: RegistryState,
  registration: Registration,
  parser: SchemaParser,
): Promise<RegistryChange<RegisteredVersion>> {
  const { subject, shouldNormalize } = registration;
  const mode = requireModeAllowingRegistration(state, subject, registration.id !== undefined);
  const config = getEffectiveConfig(state, subject);
  const allVersions = state.getVersions(subject);
  const liveVersions = allVersions.filter(({ isDeleted }) => !isDeleted);
  const nextVersion = (allVersions.at(-1)?.version ?? 0) + 1;

  const content = isImporting(mode)
    ? registration.content
    : completeContent(registration, liveVersions.at(-1), config, nextVersion);
  if (content.schema.trim() === '') throw invalidSchemaError('Empty schema');

  const isNew = registration.id === undefined && shouldValidateNewSchemas(config);
  const parsedSchema = await parser.parse(state, subject, content, {
    isNew,
    isRegistered: isImporting(mode),
  });
  const candidate = await buildCandidateSchema(
    parser,
    state,
    subject,
    parsedSchema,
    shouldNormalize && !isImporting(mode),
  );

  const existingId = findExistingSchemaId(state, subject, candidate);
  if (registration.version === 0) {
    const match = await findMatchingVersion(candidate, liveVersions.toReversed(), parser, state);
    if (match !== undefined && (registration.id === undefined || registration.id === match.id)) {
      return { records: [], result: match };
    }
  }

  if (!isImporting(mode) && !registration.force) {
    const messages = await findSubjectIncompatibilities({
      candidate,
      config,
      versions: liveVersions,
      parser,
      state,
    });
    if (messages.length > 0) throw incompatibleSchemaError(subject, messages);
  }

  const version = registration.version <= 0 ? nextVersion : registration.version;
  if (version !== nextVersion && !isImporting(mode)) {
    throw invalidSchemaError('Version is not one more than previous version');
  }

  const id =
    registration.id ??
    existingId ??
    state.getSchemaIdIndex(getSubjectContext(subject)).highestId + 1;
  requireSameContent(state, subject, id, candidate);
  const newVersion = {
    subject,
    version,
    id,
    guid: candidate.guid,
    ...candidate.content,
    isDeleted: false,
  };

  // Removes older soft-deleted versions with the same id, since the new version keeps that id
  // readable. A version that a schema refers to has to stay, because a reference names the version
  // number.
  const replacedVersions = allVersions.filter(
    (existingVersion) =>
      existingVersion.isDeleted &&
      existingVersion.id === id &&
      existingVersion.version < version &&
      state.listReferrers(subject, existingVersion.version).length === 0,
  );

  return {
    records: [
      ...buildNewSchemaContextRecords(state, subject),
      ...replacedVersions.flatMap((existingVersion) =>
        buildVersionTombstones(state, existingVersion),
      ),
      buildSchemaRecord(newVersion),
    ],
    result: newVersion,
  };
}

function completeContent(
  registration: Registration,
  previousVersion: SchemaVersion | undefined,
  config: RegistryConfig,
  nextVersion: number,
): SchemaContent {
  const { content, version } = registration;
  const { schema, schemaType, references } =
    content.schema.trim() === '' && previousVersion !== undefined ? previousVersion : content;
  const { metadata, ruleSet } = resolveMetadataAndRuleSet(content, previousVersion, config);
  const storesVersionInMetadata = version !== 0 || getSchemaVersionProperty(metadata) !== undefined;

  return {
    schema,
    schemaType,
    references,
    ruleSet,
    metadata: storesVersionInMetadata ? withSchemaVersionProperty(metadata, nextVersion) : metadata,
  };
}

/** Throws if the id already belongs to another schema. */
function requireSameContent(
  state: RegistryState,
  subject: string,
  id: number,
  { guid }: CandidateSchema,
): void {
  const context = getSubjectContext(subject);
  const existingSchema = state.getSchemaIdIndex(context).getFirstVersion(id);
  if (existingSchema !== undefined && existingSchema.guid !== guid) {
    throw operationNotPermittedError(
      `Overwrite new schema with id ${id} in context ${toContextPrefix(context)} is not permitted.`,
    );
  }
}

/** Returns the CONTEXT record to write if the subject's context is new, or else no records. */
export function buildNewSchemaContextRecords(
  state: RegistryState,
  subject: string,
): readonly NewRecord[] {
  const context = getSubjectContext(subject);
  if (state.hasContext(context) || context === DEFAULT_CONTEXT) return [];

  const value = JSON.stringify({ tenant: 'default', context });
  return [{ key: serializeRecordKey({ keytype: 'CONTEXT', context }), value }];
}

export const buildSchemaRecord = (
  version: Omit<SchemaVersion, 'guid' | 'timestamp'>,
): NewRecord => ({
  key: serializeRecordKey({
    keytype: 'SCHEMA',
    subject: version.subject,
    version: version.version,
  }),
  value: serializeSchemaValue(version),
});

/**
 * Writes a tombstone for each way in which the key was serialized in the topic. Compaction compares
 * keys byte for byte, so a missed one would bring the schema back.
 */
export const buildVersionTombstones = (
  state: RegistryState,
  { subject, version }: Pick<SchemaVersion, 'subject' | 'version'>,
): readonly NewRecord[] =>
  state
    .listStoredKeySerializations({ keytype: 'SCHEMA', subject, version })
    .map((key) => ({ key, value: null }));
