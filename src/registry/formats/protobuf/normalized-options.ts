/** Sorts options, merges the values of one extension, and writes names and numbers in one form. */
import { getOrAdd } from '../../../basics/map-entries.ts';
import type { Option, Value } from './file.ts';
import { type Entries, messageTypeOf } from './message-codec.ts';
import { merged } from './options-message.ts';
import type { DeclaredExtension, Scope } from './scope.ts';

const isMap = (value: Value | undefined): value is Entries => value instanceof Map;
const isList = (value: Value): value is readonly Value[] => Array.isArray(value);

/** `areBytes`: the options are those of a field of bytes, whose default value is not a number, even if it looks like one. */
export function normalizedOptions(options: readonly Option[], within: string, types: Scope, areBytes = false): Option[] {
  const byName = new Map<string, { readonly extension: DeclaredExtension | undefined; readonly all: Option[] }>();
  for (const option of options) {
    const [first, ...others] = option.path;
    const extension = first.isExtension ? types.extension(first.name, within) : undefined;
    const name = extension?.name ?? first.name;
    const value = others.reduceRight<Value>(
      (inner, part) => new Map([[part.isExtension ? `[${part.name}]` : part.name, inner]]),
      option.value,
    );
    const known = getOrAdd(byName, name, () => ({ extension, all: [] }));
    known.all.push(extension === undefined ? option : { path: [{ name, isExtension: true }], value });
  }
  const sorted = [...byName].sort(([a], [b]) => (a < b ? -1 : 1));
  return sorted.flatMap(([name, { extension, all }]) => {
    const isMerged = extension !== undefined && extension.field.label !== 'repeated';
    return (isMerged ? mergedOptions(all, extension, types) : all).map(({ path, value }) => ({
      path,
      value: areBytes && name === 'default' ? value : normalizedValue(value, within, types),
    }));
  });
}

function mergedOptions(options: readonly Option[], extension: DeclaredExtension, types: Scope): Option[] {
  const values = options.map(({ value }) => value);
  const last = options.slice(-1);
  if (!values.every(isMap)) return last;
  return last.map((option) => ({ ...option, value: merged(values, messageTypeOf(extension, types), types) }));
}

function normalizedValue(value: Value, within: string, types: Scope): Value {
  if (isList(value)) return value.map((one) => normalizedInner(one, within, types));
  return normalizedInner(value, within, types);
}

/** Inside of a value, a list of one item is the item itself. */
function normalizedInner(value: Value, within: string, types: Scope): Value {
  if (typeof value === 'string') return value;
  if (isList(value)) {
    const [first, ...others] = value.map((one) => normalizedInner(one, within, types));
    return first !== undefined && others.length === 0 ? first : [...(first === undefined ? [] : [first]), ...others];
  }
  if (!isMap(value)) return { word: normalizedWord(value.word) };
  const entries = [...value]
    .filter(([, one]) => !isList(one) || one.length > 0)
    .map(([name, one]): [string, Value] => {
      const extension = name.startsWith('[') ? types.extension(name.slice(1, -1), within) : undefined;
      return [extension === undefined ? name : `[${extension.name}]`, normalizedInner(one, within, types)];
    });
  return new Map(entries.sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Writes numbers in decimal. Unlike Confluent's registry, does not round them to three digits after the point. */
function normalizedWord(word: string): string {
  const [, sign, digits] = /^(-?)(0[0-7]+|0[xX][\da-fA-F]+|\d+)$/.exec(word) ?? [];
  if (digits !== undefined) return `${sign}${BigInt(/^0\d/.test(digits) ? `0o${digits.slice(1)}` : digits)}`;
  return /^-?\d*\.?\d+(?:[eE][+-]?\d+)?$/.test(word) ? withoutExponent(String(Number(word))) : word;
}

/** JavaScript writes numbers from 10^21 on with an exponent. */
function withoutExponent(number: string): string {
  const [, first, others = '', exponent] = /^(-?\d)(?:\.(\d+))?e\+(\d+)$/.exec(number) ?? [];
  return first === undefined ? number : `${first}${others.padEnd(Number(exponent), '0')}`;
}
