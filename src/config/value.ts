/**
 * Parses and validates the text of one config as Kafka's ConfigDef does, by its type and valid
 * values in `protocol/configs.json`. Error messages are Kafka's, because people and tools read
 * them.
 */
import { formatJavaDouble } from '../basics/java-double.ts';
import type { ConfigFact } from '../wire/generated/configs.ts';
import { splitCommaList, findListConfigProblem, deduplicateListConfig } from './list.ts';

/** Integers are bigint: a LONG can exceed 2^53. */
export type ConfigValue = boolean | bigint | number | string | readonly string[] | null;

export type ConfigValueParseResult =
  | {
      readonly ok: true;
      readonly value: ConfigValue;
      /** The value as text, in the form that DescribeConfigs returns. */
      readonly displayValue: string | null;
    }
  | { readonly ok: false; readonly message: string };

const INTEGER_RANGES = {
  SHORT: [-(2n ** 15n), 2n ** 15n - 1n],
  INT: [-(2n ** 31n), 2n ** 31n - 1n],
  LONG: [-(2n ** 63n), 2n ** 63n - 1n],
} as const;

const INTEGER_PATTERN = /^[+-]?\d+$/;
const DOUBLE_PATTERN = /^[+-]?(?:NaN|Infinity|(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?[fFdD]?)$/;
const RANGE_PATTERN = /^\[(-?[\d.]+)?,?\.\.\.,?(-?[\d.]+)?\](?: or (-?\d+))?$/;
const CASE_INSENSITIVE_PREFIX = '(case insensitive) ';
const NON_EMPTY_STRING_RULE = 'non-empty string';
const ALLOWED_VALUES_PATTERN = /^\[(?!.*\.{3})([^\]:]+)\]$/;

const RESET_BY_DURATION_PATTERN =
  /^by_duration:P(?=\d|T\d)(\d+D)?(T(?=\d)(\d+H)?(\d+M)?(\d+(\.\d{1,9})?S)?)?$/;

/**
 * Parses and validates `text` for this config. Kafka drops duplicates in a list, but refuses them
 * in a dynamic broker config.
 */
export function parseConfigValue(
  definition: ConfigFact,
  text: string,
  duplicatePolicy: 'rejectDuplicates' | 'dropDuplicates' = 'dropDuplicates',
): ConfigValueParseResult {
  if (definition.type === 'CLASS' && !KNOWN_CLASS_PATTERN.test(text.trim())) {
    return {
      ok: false,
      message: formatInvalidValueError(definition.name, text, `Class ${text} could not be found.`),
    };
  }

  const typedValue = parseTypedValue(definition, text);
  const value =
    typeof typedValue === 'object' && duplicatePolicy === 'dropDuplicates'
      ? deduplicateListConfig(definition, typedValue)
      : typedValue;
  if (value === undefined) {
    const typeErrorMessage =
      definition.type === 'BOOLEAN'
        ? 'Expected value to be either true or false'
        : `Not a number of type ${definition.type}`;
    return { ok: false, message: formatInvalidValueError(definition.name, text, typeErrorMessage) };
  }

  const problem = findValueProblem(definition, value);
  return problem === null
    ? { ok: true, value, displayValue: formatValue(value) }
    : { ok: false, message: problem };
}

/**
 * The text that DescribeConfigs shows for a config, given the text that is set; the default if none
 * is set.
 */
export function toConfigDisplayValue(
  definition: ConfigFact,
  explicitValue: string | null | undefined,
): string | null {
  if (explicitValue === undefined || explicitValue === null) return definition.default ?? null;
  const parseResult = parseConfigValue(definition, explicitValue);
  return parseResult.ok ? parseResult.displayValue : explicitValue;
}

/** The value as Java prints it. */
function formatValue(value: ConfigValue): string | null {
  if (value === null) return null;
  if (typeof value === 'number') return formatJavaDouble(value);
  return typeof value === 'object' ? value.join(',') : String(value);
}

function parseTypedValue(
  definition: ConfigFact,
  text: string,
): Exclude<ConfigValue, null> | undefined {
  const trimmedText = text.trim();
  switch (definition.type) {
    case 'BOOLEAN': {
      const lowerCaseText = trimmedText.toLowerCase();
      if (lowerCaseText === 'true') return true;
      return lowerCaseText === 'false' ? false : undefined;
    }
    case 'SHORT':
    case 'INT':
    case 'LONG': {
      if (!INTEGER_PATTERN.test(trimmedText)) return undefined;
      const value = BigInt(trimmedText.startsWith('+') ? trimmedText.slice(1) : trimmedText);
      const [min, max] = INTEGER_RANGES[definition.type];
      return value < min || value > max ? undefined : value;
    }
    case 'DOUBLE':
      return DOUBLE_PATTERN.test(trimmedText) ? Number.parseFloat(trimmedText) : undefined;
    case 'LIST':
      return splitCommaList(text);
    case 'STRING':
    case 'CLASS':
    case 'PASSWORD':
      return trimmedText;
  }
}

/**
 * Apache Kafka's and Java's own classes are assumed to exist. Plug-in classes are assumed to be
 * missing.
 */
const KNOWN_CLASS_PATTERN = /^(?:org\.apache\.kafka|javax?)\.[\w.$]+$/;

function formatInvalidValueError(name: string, value: string, reason: string): string {
  return `Invalid value ${value} for configuration ${name}: ${reason}`;
}

function findValueProblem(
  definition: ConfigFact,
  value: Exclude<ConfigValue, null>,
): string | null {
  if (typeof value === 'object') {
    const allowedValues = ALLOWED_VALUES_PATTERN.exec(definition.valid ?? '')?.[1]?.split(', ');
    return findListConfigProblem(definition, value, allowedValues);
  }

  if (definition.valid === undefined) return null;
  if (typeof value === 'bigint' || typeof value === 'number') {
    return findNumberProblem(definition.name, definition.valid, value);
  }
  if (typeof value === 'string') return findStringProblem(definition.name, definition.valid, value);
  return null;
}

function findNumberProblem(
  name: string,
  validValues: string,
  value: bigint | number,
): string | null {
  const range = RANGE_PATTERN.exec(validValues);
  if (range === null) return null;

  const [, min, max, extraAllowedValue] = range;
  const displayValue = formatValue(value) ?? '';
  const isTooLow = min !== undefined && Number(value) < Number(min);
  const isTooHigh = max !== undefined && Number(value) > Number(max);

  if (extraAllowedValue !== undefined) {
    if (!(isTooLow || isTooHigh) || String(value) === extraAllowedValue) return null;
    return formatInvalidValueError(
      name,
      displayValue,
      `Value must be between ${min} and ${max} or equal to ${extraAllowedValue}`,
    );
  }

  if (isTooLow) return formatInvalidValueError(name, displayValue, `Value must be at least ${min}`);
  return isTooHigh
    ? formatInvalidValueError(name, displayValue, `Value must be no more than ${max}`)
    : null;
}

function findStringProblem(name: string, validValues: string, value: string): string | null {
  if (validValues === NON_EMPTY_STRING_RULE) {
    return value === '' ? formatInvalidValueError(name, value, 'String must be non-empty') : null;
  }

  if (validValues.startsWith(CASE_INSENSITIVE_PREFIX)) {
    const allowedValuesText = validValues.slice(CASE_INSENSITIVE_PREFIX.length);
    const names = ALLOWED_VALUES_PATTERN.exec(allowedValuesText)?.[1] ?? '';
    return names.split(', ').includes(value.toUpperCase())
      ? null
      : formatInvalidValueError(name, value, `String must be one of (case insensitive): ${names}`);
  }

  const allowedValues = ALLOWED_VALUES_PATTERN.exec(validValues)?.[1];
  if (allowedValues === undefined) {
    return name === 'share.auto.offset.reset' ? findResetStrategyProblem(name, value) : null;
  }
  return allowedValues.split(', ').includes(value)
    ? null
    : formatInvalidValueError(name, value, `String must be one of: ${allowedValues}`);
}

/** KIP-1106: a strategy may also be `by_duration:` and a non-negative ISO 8601 duration. */
function findResetStrategyProblem(name: string, value: string): string | null {
  if (value === 'earliest' || value === 'latest') return null;
  if (RESET_BY_DURATION_PATTERN.test(value)) return null;

  const rule =
    "The value must be either 'earliest', 'latest' or of the format 'by_duration:<PnDTnHnMn.nS>'.";
  return formatInvalidValueError(
    name,
    value,
    `Invalid value \`${value}\` for configuration ${name}. ${rule}`,
  );
}
