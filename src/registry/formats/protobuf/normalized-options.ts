/** Sorts options, merges the values of one extension, and writes names and numbers in one form. */
import type { ProtoOption, ProtoValue } from './file.ts';
import { type MessageFields, parseIntegerLiteral, resolveMessageType } from './message-codec.ts';
import { mergeMessages } from './options-message.ts';
import type { DeclaredExtension, TypeScope } from './scope.ts';

const isMap = (value: ProtoValue | undefined): value is MessageFields => value instanceof Map;
const isList = (value: ProtoValue): value is readonly ProtoValue[] => Array.isArray(value);

/**
 * Returns the options sorted by name and in normalized form. Set `isBytesField` for the options of
 * a `bytes` field: its default value is left as it is, even if it looks like a number.
 */
export function normalizeOptions(
  options: readonly ProtoOption[],
  scopeName: string,
  types: TypeScope,
  isBytesField = false,
): ProtoOption[] {
  const groupsByName = new Map<
    string,
    { readonly extension: DeclaredExtension | undefined; readonly occurrences: ProtoOption[] }
  >();

  for (const option of options) {
    const [firstPart, ...otherParts] = option.path;
    const extension = firstPart.isExtension
      ? types.resolveExtension(firstPart.name, scopeName)
      : undefined;
    const name = extension?.name ?? firstPart.name;

    // `(a).b.c = 1` means the same as `(a) = { b: { c: 1 } }`.
    const value = otherParts.reduceRight<ProtoValue>(
      (innerValue, part) =>
        new Map([[part.isExtension ? `[${part.name}]` : part.name, innerValue]]),
      option.value,
    );

    const group = groupsByName.getOrInsertComputed(name, () => ({ extension, occurrences: [] }));
    group.occurrences.push(
      extension === undefined ? option : { path: [{ name, isExtension: true }], value },
    );
  }

  const sortedGroups = [...groupsByName].sort(([a], [b]) => (a < b ? -1 : 1));
  return sortedGroups.flatMap(([name, { extension, occurrences }]) => {
    const shouldMerge = extension !== undefined && extension.field.label !== 'repeated';
    const mergedOptions = shouldMerge
      ? mergeExtensionOptions(occurrences, extension, types)
      : occurrences;
    const isBytesDefault = isBytesField && name === 'default';
    return mergedOptions.map(({ path, value }) => ({
      path,
      value: isBytesDefault ? value : normalizeValue(value, scopeName, types),
    }));
  });
}

function mergeExtensionOptions(
  options: readonly ProtoOption[],
  extension: DeclaredExtension,
  types: TypeScope,
): ProtoOption[] {
  const values = options.map(({ value }) => value);
  const lastOptions = options.slice(-1);
  if (!values.every(isMap)) return lastOptions;

  return lastOptions.map((option) => ({
    ...option,
    value: mergeMessages(values, resolveMessageType(extension, types), types),
  }));
}

function normalizeValue(value: ProtoValue, scopeName: string, types: TypeScope): ProtoValue {
  if (isList(value)) return value.map((item) => normalizeNestedValue(item, scopeName, types));
  return normalizeNestedValue(value, scopeName, types);
}

/** Within the value of an option, a list of one item is replaced by that item. */
function normalizeNestedValue(value: ProtoValue, scopeName: string, types: TypeScope): ProtoValue {
  if (typeof value === 'string') return value;
  if (isList(value)) {
    const items = value.map((item) => normalizeNestedValue(item, scopeName, types));
    const [firstItem] = items;
    return firstItem !== undefined && items.length === 1 ? firstItem : items;
  }
  if (!isMap(value)) return { word: normalizeLiteral(value.word) };

  const entries = [...value]
    .filter(([, item]) => !isList(item) || item.length > 0)
    .map(([name, item]): [string, ProtoValue] => {
      const extension = name.startsWith('[')
        ? types.resolveExtension(name.slice(1, -1), scopeName)
        : undefined;
      const normalizedName = extension === undefined ? name : `[${extension.name}]`;
      return [normalizedName, normalizeNestedValue(item, scopeName, types)];
    });

  return new Map(entries.sort(([a], [b]) => (a < b ? -1 : 1)));
}

/**
 * Writes numbers in decimal. Unlike Confluent's registry, does not round them to three digits after
 * the point.
 */
function normalizeLiteral(literal: string): string {
  const [, sign, digits] = /^(-?)(0[xX][\da-fA-F]+|\d+)$/.exec(literal) ?? [];
  if (digits !== undefined) return `${sign}${parseIntegerLiteral(digits)}`;

  const isFloat = /^-?\d*\.?\d+(?:[eE][+-]?\d+)?$/.test(literal);
  return isFloat ? expandExponent(String(Number(literal))) : literal;
}

/** Writes `1e+21` with all its digits. JavaScript uses an exponent for numbers from 10^21 on. */
function expandExponent(number: string): string {
  const [, leadingDigit, fractionDigits = '', exponent] =
    /^(-?\d)(?:\.(\d+))?e\+(\d+)$/.exec(number) ?? [];
  return leadingDigit === undefined
    ? number
    : `${leadingDigit}${fractionDigits.padEnd(Number(exponent), '0')}`;
}
