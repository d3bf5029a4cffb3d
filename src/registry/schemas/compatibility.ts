/** Compares a schema with earlier versions of its subject, at the configured level. */
import type { Config, Level, SchemaVersion } from '../entities.ts';
import type { RegistryState } from '../state/registry-state.ts';
import { reservationProblems } from './field-validation.ts';
import type { Candidate } from './matching.ts';
import type { Parser } from './parsing.ts';

const DIFFERENT_TYPE = 'Incompatible because of different schema type';
/** Longer schemas are cut off in messages. */
const MAX_SHOWN_LENGTH = 10 * 1024;

type Direction = 'newReadsOld' | 'oldReadsNew';

const DIRECTIONS: Readonly<Record<string, readonly Direction[]>> = {
  BACKWARD: ['newReadsOld'],
  FORWARD: ['oldReadsNew'],
  FULL: ['oldReadsNew', 'newReadsOld'],
};

export interface Comparison {
  readonly candidate: Candidate;
  readonly config: Config;
  /** The versions to compare with, in ascending order. */
  readonly versions: readonly SchemaVersion[];
  readonly parser: Parser;
  readonly state: RegistryState;
}

/** Returns the reasons why the schema is incompatible. Stops at the first version with a difference. */
export async function incompatibilitiesOf(comparison: Comparison): Promise<readonly string[]> {
  const { candidate, config, versions } = comparison;
  const { compatibilityLevel = 'BACKWARD', compatibilityGroup: group, validateFields = false } = config;
  const groupOf = ({ metadata }: Pick<SchemaVersion, 'metadata'>): string | undefined =>
    group === undefined ? undefined : metadata?.properties?.[group];
  const comparable = versions.filter((version) => groupOf(version) === groupOf(candidate.content));
  const messages = [
    ...(validateFields ? reservationProblems(candidate.content, versions.at(-1)) : []),
    ...(await messagesOf(comparison, compatibilityLevel, comparable.toReversed())),
  ];
  if (messages.length === 0) return messages;
  return [...messages, `{validateFields: '${validateFields}', compatibility: '${compatibilityLevel}'}`];
}

async function messagesOf(
  comparison: Comparison,
  level: Level,
  newestFirst: readonly SchemaVersion[],
): Promise<readonly string[]> {
  const directions = DIRECTIONS[level.replace('_TRANSITIVE', '')] ?? [];
  if (directions.length === 0) return [];
  for (const version of level.endsWith('_TRANSITIVE') ? newestFirst : newestFirst.slice(0, 1)) {
    const messages = await differencesTo(version, directions, comparison);
    if (messages.length > 0) return messages;
  }
  return [];
}

async function differencesTo(
  version: SchemaVersion,
  directions: readonly Direction[],
  { candidate, config, parser, state }: Comparison,
): Promise<readonly string[]> {
  if (version.schemaType !== candidate.content.schemaType) return [DIFFERENT_TYPE];
  const stored = parser.stored(state, version);
  const policy = config.compatibilityPolicy === 'LENIENT' ? 'LENIENT' : 'STRICT';
  const all: string[] = [];
  for (const direction of directions) {
    const messages =
      direction === 'newReadsOld'
        ? await parser.incompatibilities(candidate.schema, stored, { reader: 'new', writer: 'old', policy })
        : await parser.incompatibilities(stored, candidate.schema, { reader: 'old', writer: 'new', policy });
    for (const message of messages) all.push(message);
    // With both directions, the older schema is shown once, at the end.
    if (messages.length > 0 && direction === directions.at(-1))
      all.push(`{oldSchemaVersion: ${version.version}}`, shown(version.schema));
  }
  return all;
}

const shown = (schema: string): string =>
  schema.length <= MAX_SHOWN_LENGTH
    ? `{oldSchema: '${schema}'}`
    : `{oldSchema: <truncated> '${schema.slice(0, MAX_SHOWN_LENGTH)}...'}`;
