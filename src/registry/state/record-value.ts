/** The values of records in the topic `_schemas`, with their fields in the order of Confluent's registry. */
import { metadataOf, ruleSetOf } from '../contracts.ts';
import { type Config, LEVELS, type Mode, MODES, POLICIES, type Reference, type SchemaVersion } from '../entities.ts';
import type { SchemaType } from '../formats/format.ts';
import { guidOf, hashOf } from '../guid.ts';
import { booleanOf, defined, integerOf, isObject, type Json, listOf, textOf } from '../json.ts';

const HASH_BYTES = 16;

export function schemaValue(one: Omit<SchemaVersion, 'guid' | 'timestamp'>): string {
  const { subject, version, id, schemaType, references, metadata, ruleSet, schema, isDeleted } = one;
  return JSON.stringify({
    subject,
    version,
    id,
    md5: hashOf(one).toString('base64'),
    schemaType,
    references: references.length === 0 ? undefined : references,
    metadata,
    ruleSet,
    schema,
    deleted: isDeleted,
  });
}

export function referencesOf(value: unknown): readonly Reference[] {
  return listOf(value).map((one) => {
    const { name, subject, version }: Json = isObject(one) ? one : {};
    return { name: textOf(name) ?? '', subject: textOf(subject) ?? '', version: integerOf(version) ?? 0 };
  });
}

/** Returns undefined if the value is not a schema. */
export function schemaIn(key: { readonly subject: string; readonly version: number }, value: unknown, timestamp: number) {
  if (!isObject(value)) return undefined;
  const [id, schema] = [integerOf(value['id']), textOf(value['schema'])];
  if (id === undefined || schema === undefined) return undefined;
  const content = {
    schemaType: (textOf(value['schemaType']) ?? 'AVRO') as SchemaType,
    references: referencesOf(value['references']),
    metadata: metadataOf(value['metadata']),
    ruleSet: ruleSetOf(value['ruleSet']),
    schema,
  };
  const stored = Buffer.from(textOf(value['md5']) ?? '', 'base64');
  const guid = guidOf(stored.length === HASH_BYTES ? stored : hashOf(content));
  const { subject, version } = key;
  return { subject, version, id, guid, ...content, timestamp, isDeleted: value['deleted'] === true } satisfies SchemaVersion;
}

/** The GUID is stored, because the references are no longer those from which it was computed. */
export function formerValue({ timestamp: _written, isDeleted, ...one }: SchemaVersion): string {
  return JSON.stringify({ former: { ...one, deleted: isDeleted } });
}

/** Returns undefined if the value is not a schema from before a reset or a restore. */
export function formerIn(value: unknown, timestamp: number): SchemaVersion | undefined {
  const former = isObject(value) ? value['former'] : undefined;
  if (!isObject(former)) return undefined;
  const found = schemaIn(
    { subject: textOf(former['subject']) ?? '', version: integerOf(former['version']) ?? 1 },
    former,
    timestamp,
  );
  return found && { ...found, guid: textOf(former['guid']) ?? found.guid };
}

const oneOf = <T extends string>(values: readonly T[], value: unknown): T | undefined => {
  const text = textOf(value)?.toUpperCase();
  return values.find((one) => one === text);
};

export const levelOf = (value: unknown): Config['compatibilityLevel'] => oneOf(LEVELS, value);
export const modeOf = (value: unknown): Mode | undefined => oneOf(MODES, value);

/** How each field of a config is read. The order is the one in records and responses. */
export const CONFIG_FIELDS: { readonly [K in keyof Config]-?: (value: unknown) => Config[K] | undefined } = {
  alias: textOf,
  aliasForDeks: textOf,
  normalize: booleanOf,
  validateFields: booleanOf,
  validateNewSchemas: booleanOf,
  validateRules: booleanOf,
  compatibilityLevel: levelOf,
  compatibilityPolicy: (value) => oneOf(POLICIES, value),
  compatibilityGroup: textOf,
  defaultMetadata: metadataOf,
  overrideMetadata: metadataOf,
  defaultRuleSet: ruleSetOf,
  overrideRuleSet: ruleSetOf,
};

export function configOf(value: Json): Config {
  return defined(Object.fromEntries(Object.entries(CONFIG_FIELDS).map(([name, read]) => [name, read(value[name])]))) as Config;
}
