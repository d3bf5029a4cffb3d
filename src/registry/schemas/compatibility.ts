/** Compares a schema with earlier versions of its subject, at the configured level. */
import type { RegistryConfig, CompatibilityLevel, SchemaVersion } from '../entities.ts';
import type { RegistryState } from '../state/registry-state.ts';
import { findReservedFieldProblems } from './field-validation.ts';
import type { CandidateSchema } from './matching.ts';
import type { SchemaParser } from './parsing.ts';

const DIFFERENT_TYPE_MESSAGE = 'Incompatible because of different schema type';
/** Longer schemas are cut off in messages. */
const MAX_SHOWN_LENGTH = 10 * 1024;

type Direction = 'newReadsOld' | 'oldReadsNew';

const DIRECTIONS_BY_LEVEL: Readonly<Record<string, readonly Direction[]>> = {
  BACKWARD: ['newReadsOld'],
  FORWARD: ['oldReadsNew'],
  FULL: ['oldReadsNew', 'newReadsOld'],
};

export interface CompatibilityCheck {
  readonly candidate: CandidateSchema;
  readonly config: RegistryConfig;
  /** The versions to compare with, in ascending order. */
  readonly versions: readonly SchemaVersion[];
  readonly parser: SchemaParser;
  readonly state: RegistryState;
}

/**
 * Returns the reasons why the schema is incompatible. Stops at the first version with a difference.
 */
export async function findSubjectIncompatibilities(
  comparison: CompatibilityCheck,
): Promise<readonly string[]> {
  const { candidate, config, versions } = comparison;
  const {
    compatibilityLevel = 'BACKWARD',
    compatibilityGroup: groupPropertyName,
    validateFields = false,
  } = config;

  const groupOf = ({ metadata }: Pick<SchemaVersion, 'metadata'>): string | undefined =>
    groupPropertyName === undefined ? undefined : metadata?.properties?.[groupPropertyName];
  const comparableVersions = versions.filter(
    (version) => groupOf(version) === groupOf(candidate.content),
  );

  const fieldProblems = validateFields
    ? findReservedFieldProblems(candidate.content, versions.at(-1))
    : [];
  const incompatibilities = await compareWithVersions(
    comparison,
    compatibilityLevel,
    comparableVersions.toReversed(),
  );
  const messages = [...fieldProblems, ...incompatibilities];
  if (messages.length === 0) return messages;

  return [
    ...messages,
    `{validateFields: '${validateFields}', compatibility: '${compatibilityLevel}'}`,
  ];
}

async function compareWithVersions(
  comparison: CompatibilityCheck,
  level: CompatibilityLevel,
  versionsNewestFirst: readonly SchemaVersion[],
): Promise<readonly string[]> {
  const directions = DIRECTIONS_BY_LEVEL[level.replace('_TRANSITIVE', '')] ?? [];
  if (directions.length === 0) return [];

  const isTransitive = level.endsWith('_TRANSITIVE');
  const versionsToCompare = isTransitive ? versionsNewestFirst : versionsNewestFirst.slice(0, 1);
  for (const version of versionsToCompare) {
    const messages = await compareWithVersion(version, directions, comparison);
    if (messages.length > 0) return messages;
  }
  return [];
}

async function compareWithVersion(
  version: SchemaVersion,
  directions: readonly Direction[],
  { candidate, config, parser, state }: CompatibilityCheck,
): Promise<readonly string[]> {
  if (version.schemaType !== candidate.content.schemaType) return [DIFFERENT_TYPE_MESSAGE];

  const storedSchema = parser.toParserInput(state, version);
  const policy = config.compatibilityPolicy === 'LENIENT' ? 'LENIENT' : 'STRICT';

  const allMessages: string[] = [];
  for (const direction of directions) {
    const messages =
      direction === 'newReadsOld'
        ? await parser.findIncompatibilities(candidate.schema, storedSchema, {
            reader: 'new',
            writer: 'old',
            policy,
          })
        : await parser.findIncompatibilities(storedSchema, candidate.schema, {
            reader: 'old',
            writer: 'new',
            policy,
          });
    for (const message of messages) allMessages.push(message);

    // Appends the old schema only after the last direction, so that FULL does not list it twice. It
    // is omitted if that direction has no differences.
    if (messages.length > 0 && direction === directions.at(-1)) {
      allMessages.push(`{oldSchemaVersion: ${version.version}}`, formatOldSchema(version.schema));
    }
  }

  return allMessages;
}

const formatOldSchema = (schema: string): string =>
  schema.length <= MAX_SHOWN_LENGTH
    ? `{oldSchema: '${schema}'}`
    : `{oldSchema: <truncated> '${schema.slice(0, MAX_SHOWN_LENGTH)}...'}`;
