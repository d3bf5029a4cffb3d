/**
 * The registry stores the tags in a schema's text, but neither edits nor searches them. It refuses
 * a request whose result would depend on editing or searching tags. Ignoring the request would be
 * unsafe, because rules encrypt fields by their tags.
 */
import type { SchemaContent, SchemaVersion } from '../entities.ts';
import { invalidSchemaError } from '../errors.ts';
import { asBoolean, isObject } from '../json.ts';
import { type InlineTag, listInlineTags } from '../schemas/inline-tags.ts';
import { getEffectiveMode, isImporting } from '../schemas/settings.ts';
import type { RouteRequest } from './route.ts';

const TAG_SYNTAX =
  'as "confluent:tags": ["PII"] in Avro and JSON Schema, or as [(confluent.field_meta).tags = "PII"] in Protobuf';

/**
 * Throws a RegistryError if `schemaTagsToAdd`, `schemaTagsToRemove` or `propagateSchemaTags` in the
 * request would change the schema's tags.
 */
export async function refuseTagChanges(
  request: RouteRequest,
  content: SchemaContent,
): Promise<void> {
  const { body } = request;
  if (listRequestedTags(body['schemaTagsToAdd']).length > 0) {
    throw invalidSchemaError(
      `This registry does not support schemaTagsToAdd; write the tags into the schema, ${TAG_SYNTAX}`,
    );
  }

  const tagsToRemove = listRequestedTags(body['schemaTagsToRemove']);
  const shouldPropagate = asBoolean(body['propagateSchemaTags']) === true;
  if (tagsToRemove.length === 0 && !shouldPropagate) return;

  const { registry, state, subject } = request;
  const latestVersion = state.getVersions(subject).findLast(({ isDeleted }) => !isDeleted);
  const previousTags = latestVersion === undefined ? [] : listInlineTags(latestVersion);
  // An empty text means the schema of the previous version.
  let newTags = previousTags;
  if (content.schema.trim() !== '') {
    const { text } = await registry.parser.parse(state, subject, content);
    newTags = listInlineTags({ schemaType: content.schemaType, schema: text });
  }

  const remainingTag = newTags.find(({ tag }) => tagsToRemove.includes(tag));
  if (remainingTag !== undefined) {
    throw invalidSchemaError(
      `This registry does not support schemaTagsToRemove; send the schema without the tags. It has ${describeTag(remainingTag)}`,
    );
  }

  // `propagateSchemaTags` does not apply to an import, which keeps each schema as it is.
  if (!shouldPropagate || isImporting(getEffectiveMode(state, subject))) return;

  const keptTags = new Set(newTags.map(describeTag));
  const lostTag = previousTags.map(describeTag).find((tag) => !keptTags.has(tag));
  if (lostTag !== undefined) {
    throw invalidSchemaError(
      `This registry does not support propagateSchemaTags, and the schema lacks ${lostTag}, which the latest version has; write the tags into the schema, ${TAG_SYNTAX}`,
    );
  }
}

/**
 * Throws a RegistryError if the query parameter `findTags` matches a tag of the schema, since this
 * registry cannot list the matches.
 */
export function refuseTagSearch({ query }: RouteRequest, version: SchemaVersion): void {
  const wantedTags = query.getAll('findTags').flatMap((tags) => tags.split(','));
  if (wantedTags.length === 0) return;

  const isWanted = ({ tag }: InlineTag) => wantedTags.includes('*') || wantedTags.includes(tag);
  if (listInlineTags(version).some(isWanted)) {
    throw invalidSchemaError(
      'This registry does not support findTags; leave it out, and read the tags in the text of the schema',
    );
  }
}

/**
 * The tags in `schemaTagsToAdd` or `schemaTagsToRemove`. Clients send null or an empty list if they
 * change no tags.
 */
const listRequestedTags = (entries: unknown): readonly unknown[] =>
  [entries ?? []].flat().flatMap((entry) => (isObject(entry) ? (entry['tags'] ?? []) : entry));

const describeTag = ({ path, tag }: InlineTag): string => `the tag ${tag} of ${path}`;
