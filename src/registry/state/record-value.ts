/**
 * The values of records in the topic `_schemas`, with their fields in the order of Confluent's
 * registry.
 */
import { parseSchemaMetadata, parseRuleSet } from '../contracts.ts';
import {
  type RegistryConfig,
  COMPATIBILITY_LEVELS,
  type RegistryMode,
  REGISTRY_MODES,
  COMPATIBILITY_POLICIES,
  type SchemaReference,
  type SchemaVersion,
} from '../entities.ts';
import type { SchemaType } from '../formats/format.ts';
import { formatGuid, hashSchemaContent } from '../guid.ts';
import {
  asBoolean,
  omitUndefined,
  asInteger,
  isObject,
  type JsonRecord,
  asArray,
  asString,
} from '../json.ts';

const HASH_BYTES = 16;

export function serializeSchemaValue(
  schemaVersion: Omit<SchemaVersion, 'guid' | 'timestamp'>,
): string {
  const { subject, version, id, schemaType, references, metadata, ruleSet, schema, isDeleted } =
    schemaVersion;

  return JSON.stringify({
    subject,
    version,
    id,
    md5: hashSchemaContent(schemaVersion).toString('base64'),
    schemaType,
    references: references.length === 0 ? undefined : references,
    metadata,
    ruleSet,
    schema,
    deleted: isDeleted,
  });
}

export function parseReferences(value: unknown): readonly SchemaReference[] {
  return asArray(value).map((rawReference) => {
    const { name, subject, version }: JsonRecord = isObject(rawReference) ? rawReference : {};
    return {
      name: asString(name) ?? '',
      subject: asString(subject) ?? '',
      version: asInteger(version) ?? 0,
    };
  });
}

/** Returns undefined if the value is not a schema. */
export function parseSchemaValue(
  key: { readonly subject: string; readonly version: number },
  value: unknown,
  timestamp: number,
  storedGuid?: string,
) {
  if (!isObject(value)) return undefined;
  const id = asInteger(value['id']);
  const schema = asString(value['schema']);
  if (id === undefined || schema === undefined) return undefined;

  const content = {
    schemaType: (asString(value['schemaType']) ?? 'AVRO') as SchemaType,
    references: parseReferences(value['references']),
    metadata: parseSchemaMetadata(value['metadata']),
    ruleSet: parseRuleSet(value['ruleSet']),
    schema,
  };
  const storedHash = Buffer.from(asString(value['md5']) ?? '', 'base64');
  const guid =
    storedGuid ??
    formatGuid(storedHash.length === HASH_BYTES ? storedHash : hashSchemaContent(content));

  const { subject, version } = key;
  return {
    subject,
    version,
    id,
    guid,
    ...content,
    timestamp,
    isDeleted: value['deleted'] === true,
  } satisfies SchemaVersion;
}

/**
 * Serializes a schema whose id must stay valid after a test has reset the broker. `otherVersions`
 * are the same schema with the same id in other subjects. The GUID is stored, because it cannot be
 * computed again: the references have been rewritten to point to ids instead of subjects.
 */
export function serializePreResetSchemaValue(
  { timestamp: _timestamp, isDeleted, ...schemaVersion }: SchemaVersion,
  otherVersions: readonly SchemaVersion[],
): string {
  const others = otherVersions.map(({ subject, version, isDeleted: deleted }) => ({
    subject,
    version,
    deleted,
  }));
  return JSON.stringify({
    former: { ...schemaVersion, deleted: isDeleted },
    others: others.length === 0 ? undefined : others,
  });
}

/**
 * Reads a value of `serializePreResetSchemaValue`, and returns a version for each of its subjects.
 * Returns none for any other value.
 */
export function parsePreResetSchemaValue(
  value: unknown,
  timestamp: number,
): readonly SchemaVersion[] {
  const { former: rawVersion, others }: JsonRecord = isObject(value) ? value : {};
  if (!isObject(rawVersion)) return [];

  const guid = asString(rawVersion['guid']);
  const schemaVersion = parseSchemaValue({ subject: '', version: 1 }, rawVersion, timestamp, guid);
  if (schemaVersion === undefined) return [];

  return [rawVersion, ...asArray(others).filter(isObject)].map(({ subject, version, deleted }) => ({
    ...schemaVersion,
    subject: asString(subject) ?? '',
    version: asInteger(version) ?? 1,
    isDeleted: deleted === true,
  }));
}

const parseEnum = <T extends string>(values: readonly T[], value: unknown): T | undefined => {
  const text = asString(value)?.toUpperCase();
  return values.find((candidate) => candidate === text);
};

export const parseCompatibilityLevel = (value: unknown): RegistryConfig['compatibilityLevel'] =>
  parseEnum(COMPATIBILITY_LEVELS, value);

export const parseMode = (value: unknown): RegistryMode | undefined =>
  parseEnum(REGISTRY_MODES, value);

/** How each field of a config is read. The order is the one in records and responses. */
export const CONFIG_FIELD_PARSERS: {
  readonly [K in keyof RegistryConfig]-?: (value: unknown) => RegistryConfig[K] | undefined;
} = {
  alias: asString,
  aliasForDeks: asString,
  normalize: asBoolean,
  validateFields: asBoolean,
  validateNewSchemas: asBoolean,
  validateRules: asBoolean,
  compatibilityLevel: parseCompatibilityLevel,
  compatibilityPolicy: (value) => parseEnum(COMPATIBILITY_POLICIES, value),
  compatibilityGroup: asString,
  defaultMetadata: parseSchemaMetadata,
  overrideMetadata: parseSchemaMetadata,
  defaultRuleSet: parseRuleSet,
  overrideRuleSet: parseRuleSet,
};

export function parseConfig(value: JsonRecord): RegistryConfig {
  const entries = Object.entries(CONFIG_FIELD_PARSERS).map(([name, parseField]) => [
    name,
    parseField(value[name]),
  ]);
  return omitUndefined(Object.fromEntries(entries)) as RegistryConfig;
}
