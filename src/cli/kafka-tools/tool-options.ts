/**
 * Parses command lines like Apache Kafka's tools: `--name value`, `--name=value`, `-name`, and abbreviations such as `--nam`.
 */

import type { Declared, OptionKind, OptionKinds } from './tool-flags.ts';

/** An error that is printed with the options of the tool. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

export class ToolOptions {
  /** Positional arguments. */
  readonly words: readonly string[];
  readonly #given = new Map<string, string[]>();
  /** Options and their values, in the given order. */
  readonly #order: (readonly [name: string, value: string])[] = [];

  /** Throws UsageError. */
  constructor(args: readonly string[], kinds: OptionKinds) {
    const waiting = [...args];
    const words: string[] = [];
    for (let arg = waiting.shift(); arg !== undefined; arg = waiting.shift()) {
      const [, written, inline] = /^--?([^=]+)(?:=([\s\S]*))?$/.exec(arg) ?? [];
      if (written === undefined) {
        words.push(arg);
        continue;
      }
      const [name, kind] = optionOf(written, kinds);
      const values = this.#given.get(name) ?? [];
      this.#given.set(name, values);
      const takeNext = (): string | undefined =>
        waiting[0] !== undefined && !isOption(waiting[0], kinds) ? waiting.shift() : undefined;
      const next = kind === 'flag' ? undefined : (inline ?? takeNext());
      this.#order.push([name, next ?? '']);
      if (kind === 'flag') continue;
      if (next !== undefined) values.push(next);
      else if (kind !== 'optional') throw new UsageError(`Option ${name} requires an argument`);
      if (kind === 'value' && values.length > 1) throw severalValues(name);
      if (kind === 'latest') values.splice(0, values.length - 1);
      if (kind === 'values') for (let more = takeNext(); more !== undefined; more = takeNext()) values.push(more);
    }
    this.words = words;
  }

  has<Name extends string>(name: Declared<Name>): boolean {
    return this.#given.has(name);
  }

  values<Name extends string>(name: Declared<Name>): readonly string[] {
    return this.#given.get(name) ?? [];
  }

  /** Returns the values of several options in the order of the command line. Flags have an empty value. */
  all<Name extends string>(...names: readonly Declared<Name>[]): readonly string[] {
    return this.#order.filter(([name]) => names.some((one) => one === name)).map(([, value]) => value);
  }

  /** Throws UsageError if the option `name` is combined with one of the `others`. */
  exclude<Name extends string>(name: Declared<Name>, ...others: readonly Declared<Name>[]): void {
    const other = this.has(name) ? others.find((one) => this.has(one)) : undefined;
    if (other !== undefined) throw new UsageError(`Option "[${name}]" can't be used with option "[${other}]"`);
  }

  /** The only value of the option. Throws UsageError if there are several. */
  value<Name extends string>(name: Declared<Name>): string | undefined {
    const [value, ...others] = this.values(name);
    if (others.length > 0) throw severalValues(name);
    return value;
  }

  /** Parses an integer of 32 bits. Throws UsageError. */
  int<Name extends string>(name: Declared<Name>): number | undefined {
    return this.#whole(name, (value) => value >= -(2 ** 31) && value < 2 ** 31);
  }

  /** Parses a longer integer. Throws UsageError. */
  long<Name extends string>(name: Declared<Name>): number | undefined {
    return this.#whole(name, Number.isSafeInteger);
  }

  #whole(name: string, isValid: (value: number) => boolean): number | undefined {
    const text = this.value(name);
    if (text === undefined) return undefined;
    if (!/^[+-]?\d+$/.test(text) || !isValid(Number(text)))
      throw new UsageError(`Cannot parse argument '${text}' of option ${name}`);
    return Number(text);
  }

  /** Parses options like `--property key=value`. If a key is repeated, the last value applies. */
  pairs<Name extends string>(...names: readonly Declared<Name>[]): ReadonlyMap<string, string> {
    return new Map(
      names
        .flatMap((name) => this.values(name))
        .map((text) => {
          const at = text.indexOf('=');
          return at < 0 ? [text, ''] : [text.slice(0, at), text.slice(at + 1)];
        }),
    );
  }
}

const severalValues = (name: string): UsageError =>
  new UsageError(`Found multiple arguments for option ${name}, but you asked for only one`);

/** Negative numbers are values, not options. */
const isOption = (arg: string, kinds: OptionKinds): boolean =>
  /^--[a-z]/.test(arg) || (arg.startsWith('-') && Object.hasOwn(kinds, arg.slice(1)));

/** Finds an option by its name or an unambiguous abbreviation. */
function optionOf(written: string, kinds: OptionKinds): readonly [name: string, kind: Exclude<OptionKind, object>] {
  const names = Object.hasOwn(kinds, written) ? [written] : Object.keys(kinds).filter((each) => each.startsWith(written));
  const [name = '', ...others] = names;
  const kind = kinds[name];
  if (kind === undefined || others.length > 0) throw new UsageError(`${written} is not a recognized option`);
  if (typeof kind === 'string') return [name, kind];
  if ('short' in kind) return optionOf(kind.short, kinds);
  throw new UsageError(`--${name} is not supported here; use ${kind.instead}`);
}
