/** Finds the version of a subject that contains a given schema. */
import { compareStrings } from '../../basics/compare-texts.ts';
import { completedContract, confluentVersionOf, withConfluentVersion } from '../contracts.ts';
import type { Config, Content, Reference, SchemaVersion } from '../entities.ts';
import { guidOf, hashOf } from '../guid.ts';
import type { RegistryState } from '../state/registry-state.ts';
import { contextOf } from '../subject.ts';
import { referencesById } from './former-ids.ts';
import type { Parsed, Parser } from './parsing.ts';

const areEqual = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);

const canonicalOf = ({ content }: Parsed, schema: string, normalize: boolean): Content => ({
  ...content,
  schema,
  references: normalize
    ? content.references.toSorted((a, b) => compareStrings(a.name, b.name) || a.version - b.version)
    : content.references,
});

/** A schema in the form in which it is stored. */
export interface Candidate extends Parsed {
  readonly guid: string;
}

export async function candidateOf(
  parser: Parser,
  state: RegistryState,
  subject: string,
  parsed: Parsed,
  normalize: boolean,
): Promise<Candidate> {
  const text = normalize ? await parser.normalized(parsed.schema) : parsed.text;
  const content = canonicalOf(parsed, text, normalize);
  const { schema } = normalize ? await parser.parse(state, subject, content) : parsed;
  return { content, schema, text, guid: guidOf(hashOf(content)) };
}

/**
 * The id of equal content in the same context, also in other subjects or before a reset. A GUID covers only the names of
 * references, which may have meant other schemas then.
 */
export function idOf(state: RegistryState, subject: string, { guid, content }: Candidate): number | undefined {
  const ids = state.ids(contextOf(subject));
  const isEqual = (former: SchemaVersion): boolean =>
    former.guid === guid && areEqual(former.references, referencesById(state, subject, content.references));
  return ids.withGuid(guid) ?? ids.allFormer().find(isEqual)?.id;
}

/**
 * Whether a client's schema is the stored one. The client may have inlined the referenced schemas, or omitted the version number
 * in the metadata.
 */
async function isSame(candidate: Candidate, version: SchemaVersion, parser: Parser, state: RegistryState): Promise<boolean> {
  const { content, schema, guid } = candidate;
  if (guid === version.guid) return true;
  if (content.schemaType !== version.schemaType) return false;
  if (!hasSameReferences(content.references, version.references)) return false;
  if (!areEqual(content.ruleSet, version.ruleSet) || !hasSameMetadata(content, version)) return false;
  return parser.areSame(schema, parser.stored(state, version));
}

const hasSameReferences = (given: readonly Reference[], stored: readonly Reference[]): boolean =>
  given.length === 0 || areEqual(given, stored);

function hasSameMetadata({ metadata }: Content, stored: SchemaVersion): boolean {
  const [given, kept] = [confluentVersionOf(metadata), confluentVersionOf(stored.metadata)];
  if ((given === undefined) === (kept === undefined)) return areEqual(metadata, stored.metadata);
  if (given !== undefined && given !== stored.version) return false;
  return areEqual(withConfluentVersion(metadata, undefined), withConfluentVersion(stored.metadata, undefined));
}

/** The versions that differ from a schema, with its GUID. Registrations search twice, but compare each version only once. */
export type Different = Map<SchemaVersion, string>;

/** `versions`: the versions to search, the preferred one first. */
export async function matching(
  candidate: Candidate,
  versions: readonly SchemaVersion[],
  parser: Parser,
  state: RegistryState,
  different: Different = new Map(),
): Promise<SchemaVersion | undefined> {
  const equal = versions.find(({ guid }) => guid === candidate.guid);
  if (equal !== undefined) return equal;
  for (const version of versions) {
    if (different.get(version) === candidate.guid) continue;
    if (await isSame(candidate, version, parser, state)) return version;
    different.set(version, candidate.guid);
  }
  return undefined;
}

export interface LookUp {
  readonly subject: string;
  readonly content: Content;
  readonly normalize: boolean;
  readonly isDeletedToo: boolean;
  readonly config: Config;
}

/** Finds the schema as the client sent it, or else with the metadata and rules that a registration would add. */
export async function lookUp(parser: Parser, state: RegistryState, wanted: LookUp): Promise<SchemaVersion | undefined> {
  const { subject, content, normalize, isDeletedToo, config } = wanted;
  const versions = state
    .versions(subject)
    .filter(({ isDeleted }) => isDeletedToo || !isDeleted)
    .toReversed();
  const find = async (one: Content): Promise<SchemaVersion | undefined> => {
    const candidate = await candidateOf(parser, state, subject, await parser.parse(state, subject, one), normalize);
    return matching(candidate, versions, parser, state);
  };
  const found = await find(content);
  const latest = versions.find(({ isDeleted }) => !isDeleted);
  if (found !== undefined || latest === undefined) return found;
  const completed = completedContract(content, latest, config);
  const isCompleted = !areEqual([completed.metadata, completed.ruleSet], [content.metadata, content.ruleSet]);
  return isCompleted ? find({ ...content, ...completed }) : undefined;
}
