/** Finds the version of a subject that contains a given schema. */
import { compareStrings } from '../../basics/compare-texts.ts';
import {
  resolveMetadataAndRuleSet,
  getSchemaVersionProperty,
  withSchemaVersionProperty,
} from '../contracts.ts';
import type { RegistryConfig, SchemaContent, SchemaReference, SchemaVersion } from '../entities.ts';
import { formatGuid, hashSchemaContent } from '../guid.ts';
import type { RegistryState } from '../state/registry-state.ts';
import { getSubjectContext } from '../subject.ts';
import { toReferencesBySchemaId } from './pre-reset-ids.ts';
import type { ParsedSchemaContent, SchemaParser } from './parsing.ts';

const areEqual = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);

const toCanonicalContent = (
  { content }: ParsedSchemaContent,
  schema: string,
  shouldNormalize: boolean,
): SchemaContent => ({
  ...content,
  schema,
  references: shouldNormalize
    ? content.references.toSorted((a, b) => compareStrings(a.name, b.name) || a.version - b.version)
    : content.references,
});

/** A schema in the form in which it is stored. */
export interface CandidateSchema extends ParsedSchemaContent {
  readonly guid: string;
}

export async function buildCandidateSchema(
  parser: SchemaParser,
  state: RegistryState,
  subject: string,
  parsedSchema: ParsedSchemaContent,
  shouldNormalize: boolean,
): Promise<CandidateSchema> {
  const text = shouldNormalize ? await parser.normalize(parsedSchema.schema) : parsedSchema.text;
  const content = toCanonicalContent(parsedSchema, text, shouldNormalize);
  const { schema } = shouldNormalize ? await parser.parse(state, subject, content) : parsedSchema;
  return { content, schema, text, guid: formatGuid(hashSchemaContent(content)) };
}

/**
 * Returns the id that equal content already has in the subject's context: in any subject, or from
 * before a test reset the broker. For a schema from before a reset, the targets of its references
 * are compared, too: the GUID covers only their subjects and versions, which may have held other
 * schemas then.
 */
export function findExistingSchemaId(
  state: RegistryState,
  subject: string,
  { guid, content }: CandidateSchema,
): number | undefined {
  const ids = state.getSchemaIdIndex(getSubjectContext(subject));
  const isEqual = (preResetVersion: SchemaVersion): boolean =>
    preResetVersion.guid === guid &&
    areEqual(
      preResetVersion.references,
      toReferencesBySchemaId(state, subject, content.references),
    );
  return ids.findIdByGuid(guid) ?? ids.listPreResetVersions().find(isEqual)?.id;
}

/**
 * Whether all but the schema's text fits the stored version. The client may have inlined the
 * referenced schemas, or omitted the version number in the metadata.
 */
const hasSameAttributes = (content: SchemaContent, version: SchemaVersion): boolean =>
  content.schemaType === version.schemaType &&
  hasSameReferences(content.references, version.references) &&
  areEqual(content.ruleSet, version.ruleSet) &&
  hasSameMetadata(content, version);

const hasSameReferences = (
  requestReferences: readonly SchemaReference[],
  storedReferences: readonly SchemaReference[],
): boolean => requestReferences.length === 0 || areEqual(requestReferences, storedReferences);

function hasSameMetadata({ metadata }: SchemaContent, storedVersion: SchemaVersion): boolean {
  const requestVersionNumber = getSchemaVersionProperty(metadata);
  const storedVersionNumber = getSchemaVersionProperty(storedVersion.metadata);
  const isRequestNumbered = requestVersionNumber !== undefined;
  const isStoredNumbered = storedVersionNumber !== undefined;
  if (isRequestNumbered === isStoredNumbered) {
    return areEqual(metadata, storedVersion.metadata);
  }

  if (isRequestNumbered && requestVersionNumber !== storedVersion.version) return false;
  return areEqual(
    withSchemaVersionProperty(metadata, undefined),
    withSchemaVersionProperty(storedVersion.metadata, undefined),
  );
}

/**
 * Returns the first of `versions` with the candidate's GUID, or else the first with an equivalent
 * schema.
 */
export async function findMatchingVersion(
  candidate: CandidateSchema,
  versions: readonly SchemaVersion[],
  parser: SchemaParser,
  state: RegistryState,
): Promise<SchemaVersion | undefined> {
  const exactMatch = versions.find(({ guid }) => guid === candidate.guid);
  if (exactMatch !== undefined || versions.length === 0) return exactMatch;

  const identity = await parser.computeIdentity(candidate.schema);
  for (const version of versions) {
    const knownIdentity = parser.getKnownIdentity(state, version);
    if (knownIdentity !== undefined && knownIdentity !== identity) continue;
    if (!hasSameAttributes(candidate.content, version)) continue;

    const versionIdentity = knownIdentity ?? (await parser.computeVersionIdentity(state, version));
    if (versionIdentity === identity) return version;
  }
  return undefined;
}

export interface SchemaLookup {
  readonly subject: string;
  readonly content: SchemaContent;
  readonly shouldNormalize: boolean;
  readonly includesDeleted: boolean;
  readonly config: RegistryConfig;
}

/**
 * Finds the schema as the client sent it, or else with the metadata and rules that a registration
 * would add.
 */
export async function lookUpSchema(
  parser: SchemaParser,
  state: RegistryState,
  lookup: SchemaLookup,
): Promise<SchemaVersion | undefined> {
  const { subject, content, shouldNormalize, includesDeleted, config } = lookup;
  const versions = state
    .getVersions(subject)
    .filter(({ isDeleted }) => includesDeleted || !isDeleted)
    .toReversed();

  const findByContent = async (
    searchedContent: SchemaContent,
  ): Promise<SchemaVersion | undefined> => {
    const parsedSchema = await parser.parse(state, subject, searchedContent);
    const candidate = await buildCandidateSchema(
      parser,
      state,
      subject,
      parsedSchema,
      shouldNormalize,
    );
    return findMatchingVersion(candidate, versions, parser, state);
  };

  const match = await findByContent(content);
  const latestVersion = versions.find(({ isDeleted }) => !isDeleted);
  if (match !== undefined || latestVersion === undefined) return match;

  const fullContract = resolveMetadataAndRuleSet(content, latestVersion, config);
  const hasContractChanged = !areEqual(
    [fullContract.metadata, fullContract.ruleSet],
    [content.metadata, content.ruleSet],
  );
  return hasContractChanged ? findByContent({ ...content, ...fullContract }) : undefined;
}
