/**
 * Parses command lines like Apache Kafka's tools: `--name value`, `--name=value`, `-name`, and
 * abbreviations such as `--nam`.
 */

import type { DeclaredOptionName, OptionKind, OptionKinds } from './tool-flags.ts';

/** An invalid command line. The message is printed together with the list of the tool's options. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

export class ToolOptions {
  readonly positionals: readonly string[];
  /** The values attached to options that take none, as in `--force=false`, by option name. */
  readonly valuesByFlag = new Map<string, string>();
  readonly #valuesByOption = new Map<string, string[]>();
  /** Options and their values, in the given order. */
  readonly #orderedOptions: (readonly [name: string, value: string])[] = [];

  /** Parses `args` by the declarations in `kinds`. Throws UsageError if they are invalid. */
  constructor(args: readonly string[], kinds: OptionKinds) {
    const remainingArgs = [...args];
    const positionals: string[] = [];

    for (let arg = remainingArgs.shift(); arg !== undefined; arg = remainingArgs.shift()) {
      const [, typedName, inlineValue] = /^--?([^=]+)(?:=([\s\S]*))?$/.exec(arg) ?? [];
      if (typedName === undefined) {
        positionals.push(arg);
        continue;
      }

      const [name, kind] = resolveOption(typedName, kinds);
      const values = this.#valuesByOption.get(name) ?? [];
      this.#valuesByOption.set(name, values);

      const takeNextValue = (): string | undefined =>
        remainingArgs[0] !== undefined && !isOption(remainingArgs[0], kinds)
          ? remainingArgs.shift()
          : undefined;
      const optionValue = kind === 'flag' ? undefined : (inlineValue ?? takeNextValue());
      this.#orderedOptions.push([name, optionValue ?? '']);
      if (kind === 'flag') {
        if (inlineValue !== undefined) this.valuesByFlag.set(name, inlineValue);
        continue;
      }

      if (optionValue !== undefined) {
        values.push(optionValue);
      } else if (kind !== 'optionalValue') {
        throw new UsageError(`Option ${name} requires an argument`);
      }

      if (kind === 'value' && values.length > 1) throw createMultipleValuesError(name);
      if (kind === 'lastValueWins') values.splice(0, values.length - 1);
      if (kind === 'values') {
        for (
          let extraValue = takeNextValue();
          extraValue !== undefined;
          extraValue = takeNextValue()
        ) {
          values.push(extraValue);
        }
      }
    }

    this.positionals = positionals;
  }

  has<Name extends string>(name: DeclaredOptionName<Name>): boolean {
    return this.#valuesByOption.has(name);
  }

  values<Name extends string>(name: DeclaredOptionName<Name>): readonly string[] {
    return this.#valuesByOption.get(name) ?? [];
  }

  /**
   * Returns the values of several options in the order of the command line. Flags have an empty
   * value.
   */
  getValuesInOrder<Name extends string>(
    ...names: readonly DeclaredOptionName<Name>[]
  ): readonly string[] {
    return this.#orderedOptions
      .filter(([name]) => names.some((candidate) => candidate === name))
      .map(([, value]) => value);
  }

  /** Throws UsageError if the option `name` is combined with one of the `conflictingNames`. */
  forbidTogether<Name extends string>(
    name: DeclaredOptionName<Name>,
    ...conflictingNames: readonly DeclaredOptionName<Name>[]
  ): void {
    if (!this.has(name)) return;

    const conflictingName = conflictingNames.find((candidate) => this.has(candidate));
    if (conflictingName !== undefined) {
      throw new UsageError(`Option "[${name}]" can't be used with option "[${conflictingName}]"`);
    }
  }

  /** The only value of the option. Throws UsageError if there are several. */
  value<Name extends string>(name: DeclaredOptionName<Name>): string | undefined {
    const [value, ...extraValues] = this.values(name);
    if (extraValues.length > 0) throw createMultipleValuesError(name);
    return value;
  }

  /** Parses an integer of 32 bits. Throws UsageError. */
  getInt<Name extends string>(name: DeclaredOptionName<Name>): number | undefined {
    return this.#parseInteger(name, (value) => value >= -(2 ** 31) && value < 2 ** 31);
  }

  /** Parses an integer within JavaScript's safe range. Throws UsageError. */
  getLong<Name extends string>(name: DeclaredOptionName<Name>): number | undefined {
    return this.#parseInteger(name, Number.isSafeInteger);
  }

  #parseInteger(name: string, isValid: (value: number) => boolean): number | undefined {
    const text = this.value(name);
    if (text === undefined) return undefined;
    if (!/^[+-]?\d+$/.test(text) || !isValid(Number(text))) {
      throw new UsageError(`Cannot parse argument '${text}' of option ${name}`);
    }
    return Number(text);
  }

  /** Parses options like `--property key=value`. If a key is repeated, the last value applies. */
  getKeyValuePairs<Name extends string>(
    ...names: readonly DeclaredOptionName<Name>[]
  ): ReadonlyMap<string, string> {
    const pairTexts = names.flatMap((name) => this.values(name));
    return new Map(pairTexts.map(splitKeyValuePair));
  }
}

function splitKeyValuePair(text: string): [key: string, value: string] {
  const equalsIndex = text.indexOf('=');
  if (equalsIndex < 0) return [text, ''];
  return [text.slice(0, equalsIndex), text.slice(equalsIndex + 1)];
}

const createMultipleValuesError = (name: string): UsageError =>
  new UsageError(`Found multiple arguments for option ${name}, but you asked for only one`);

/**
 * Whether an argument is an option, and not the value of the one before it. A negative number is a
 * value.
 */
const isOption = (arg: string, kinds: OptionKinds): boolean =>
  /^--[a-z]/.test(arg) || (arg.startsWith('-') && Object.hasOwn(kinds, arg.slice(1)));

/** Finds an option by its name or an unambiguous abbreviation. */
function resolveOption(
  typedName: string,
  kinds: OptionKinds,
): readonly [name: string, kind: Exclude<OptionKind, object>] {
  const names = Object.hasOwn(kinds, typedName)
    ? [typedName]
    : Object.keys(kinds).filter((candidate) => candidate.startsWith(typedName));
  const [name = '', ...otherMatches] = names;
  const kind = kinds[name];
  if (kind === undefined || otherMatches.length > 0) {
    throw new UsageError(`${typedName} is not a recognized option`);
  }

  if (typeof kind === 'string') return [name, kind];
  if ('aliasOf' in kind) return resolveOption(kind.aliasOf, kinds);
  throw new UsageError(`--${name} is not supported here; use ${kind.alternative}`);
}
