/**
 * Metadata and rule sets of data contracts. The registry stores and returns them, and clients
 * execute the rules. Tags, property names and other lists whose order has no meaning are sorted, so
 * that equal contracts give a schema the same GUID.
 */
import type { RegistryConfig, SchemaContent, SchemaMetadata, Rule, RuleSet } from './entities.ts';
import { invalidRuleSetError } from './errors.ts';
import {
  asBoolean,
  omitUndefined,
  asInteger,
  isObject,
  type JsonRecord,
  asArray,
  asString,
} from './json.ts';

const VERSION_PROPERTY = 'confluent:version';
const MAX_NAME_LENGTH = 256;
const MIGRATION_MODES = ['UPGRADE', 'DOWNGRADE', 'UPDOWN'];
const DATA_MODES = ['WRITE', 'READ', 'WRITEREAD'];

const toSortedStrings = (value: unknown): readonly string[] | undefined => {
  const texts = [...new Set(asArray(value).map(String))].sort();
  return texts.length === 0 ? undefined : texts;
};

function toSortedRecord<T>(
  value: unknown,
  parseValue: (rawValue: unknown) => T | undefined,
): Readonly<Record<string, T>> | undefined {
  if (!isObject(value)) return undefined;

  const entries = Object.entries(value).flatMap(([name, rawValue]) => {
    const parsedValue = parseValue(rawValue);
    return parsedValue === undefined ? [] : [[name, parsedValue] as const];
  });
  if (entries.length === 0) return undefined;

  entries.sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(entries);
}

const toScalarString = (value: unknown): string | undefined =>
  value === null || isObject(value) ? undefined : String(value);

export function parseSchemaMetadata(value: unknown): SchemaMetadata | undefined {
  if (!isObject(value)) return undefined;
  return omitUndefined({
    tags: toSortedRecord(value['tags'], toSortedStrings),
    properties: toSortedRecord(value['properties'], toScalarString),
    sensitive: toSortedStrings(value['sensitive']),
  });
}

function parseRule(value: unknown): Rule {
  const rule: JsonRecord = isObject(value) ? value : {};
  const readString = (name: string): string | undefined => asString(rule[name]) || undefined;

  return omitUndefined({
    name: readString('name') ?? '',
    doc: readString('doc'),
    kind: readString('kind')?.toUpperCase() ?? 'TRANSFORM',
    mode: readString('mode')?.toUpperCase() ?? 'WRITEREAD',
    type: readString('type'),
    tags: toSortedStrings(rule['tags']),
    params: toSortedRecord(rule['params'], toScalarString),
    expr: readString('expr'),
    onSuccess: readString('onSuccess'),
    onFailure: readString('onFailure'),
    disabled: asBoolean(rule['disabled']) === true,
  });
}

export function parseRuleSet(value: unknown): RuleSet | undefined {
  if (!isObject(value)) return undefined;

  const readRules = (name: string): readonly Rule[] | undefined => {
    const rules = asArray(value[name]).map(parseRule);
    return rules.length === 0 ? undefined : rules;
  };

  return omitUndefined({
    migrationRules: readRules('migrationRules'),
    domainRules: readRules('domainRules'),
    encodingRules: readRules('encodingRules'),
    enableAt: asString(value['enableAt']),
  });
}

/** Throws a RegistryError if a client could not execute the rules. */
export function validateRuleSet(ruleSet: RuleSet | undefined): RuleSet | undefined {
  const names = new Set<string>();

  const validateRules = (
    rules: readonly Rule[] = [],
    modes: readonly string[],
    category: string,
  ): void => {
    for (const rule of rules) {
      const problem = names.has(rule.name)
        ? `Found rule with duplicate name '${rule.name}'`
        : findRuleProblem(rule);
      if (problem !== undefined) throw invalidRuleSetError(problem);
      if (!modes.includes(rule.mode)) {
        throw invalidRuleSetError(`${category} rules can only be ${modes.join(', ')}`);
      }

      names.add(rule.name);
    }
  };

  validateRules(ruleSet?.migrationRules, MIGRATION_MODES, 'Migration');
  validateRules(ruleSet?.domainRules, DATA_MODES, 'Domain');
  validateRules(ruleSet?.encodingRules, DATA_MODES, 'Encoding');
  return ruleSet;
}

function findRuleProblem({
  name,
  type,
  mode,
  onSuccess = '',
  onFailure = '',
}: Rule): string | undefined {
  if (name === '') return 'Missing rule name';
  if (name.length > MAX_NAME_LENGTH) return 'Rule name too long';
  if (!/^[\p{L}_]/u.test(name)) return `Illegal initial character in rule name: ${name}`;
  if (!/^[\p{L}\p{Nd}_-]+$/u.test(name)) return `Illegal character in rule name: ${name}`;

  if (type === undefined) return 'Missing rule type';

  const hasMultipleActions = /,/.test(onSuccess + onFailure);
  if (hasMultipleActions && mode !== 'WRITEREAD' && mode !== 'UPDOWN') {
    return 'Multiple actions only valid with WRITEREAD and UPDOWN';
  }
  return undefined;
}

function mergeMetadata(
  base: SchemaMetadata | undefined,
  overrides: SchemaMetadata | undefined,
): SchemaMetadata | undefined {
  if (base === undefined || overrides === undefined) return overrides ?? base;
  return parseSchemaMetadata({
    tags: { ...base.tags, ...overrides.tags },
    properties: { ...base.properties, ...overrides.properties },
    sensitive: [...(base.sensitive ?? []), ...(overrides.sensitive ?? [])],
  });
}

function mergeRuleSets(
  base: RuleSet | undefined,
  overrides: RuleSet | undefined,
): RuleSet | undefined {
  if (base === undefined || overrides === undefined) return overrides ?? base;

  const mergeRules = (
    baseRules: readonly Rule[] = [],
    overridingRules: readonly Rule[] = [],
  ): readonly Rule[] | undefined => {
    const names = new Set(overridingRules.map(({ name }) => name));
    const rules = [...baseRules.filter(({ name }) => !names.has(name)), ...overridingRules];
    return rules.length === 0 ? undefined : rules;
  };

  return omitUndefined({
    migrationRules: mergeRules(base.migrationRules, overrides.migrationRules),
    domainRules: mergeRules(base.domainRules, overrides.domainRules),
    encodingRules: mergeRules(base.encodingRules, overrides.encodingRules),
    enableAt: overrides.enableAt ?? base.enableAt,
  });
}

type Contract = Pick<SchemaContent, 'metadata' | 'ruleSet'>;

/**
 * Merges the metadata and the rule set of a new schema from three layers, of which a later one
 * wins: the defaults in `config`; the schema's own values, or else those of the previous version;
 * the overrides in `config`.
 */
export function resolveMetadataAndRuleSet(
  contract: Contract,
  previousContract: Contract | undefined,
  config: RegistryConfig,
): Contract {
  const baseMetadata = mergeMetadata(
    config.defaultMetadata,
    contract.metadata ?? previousContract?.metadata,
  );
  const metadata = mergeMetadata(baseMetadata, config.overrideMetadata);

  const baseRuleSet = mergeRuleSets(
    config.defaultRuleSet,
    contract.ruleSet ?? previousContract?.ruleSet,
  );
  const ruleSet = mergeRuleSets(baseRuleSet, config.overrideRuleSet);

  return { metadata, ruleSet };
}

/** The version number that clients may store in the metadata. */
export const getSchemaVersionProperty = (
  metadata: SchemaMetadata | undefined,
): number | undefined => asInteger(metadata?.properties?.[VERSION_PROPERTY]);

export function withSchemaVersionProperty(
  metadata: SchemaMetadata | undefined,
  version: number | undefined,
): SchemaMetadata {
  const { [VERSION_PROPERTY]: _version, ...properties } = metadata?.properties ?? {};
  const updatedProperties =
    version === undefined ? properties : { ...properties, [VERSION_PROPERTY]: String(version) };
  return parseSchemaMetadata({ ...metadata, properties: updatedProperties }) ?? {};
}
