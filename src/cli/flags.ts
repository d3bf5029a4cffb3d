/** Declares flags. The parser, the types of the values, the help, the completion and the manual's tables come from them. */
import { SettingsError } from '../config/settings-error.ts';

/** Throws an Error whose message is one sentence. `flag` is the name with its dashes. */
type Parse<T> = (text: string, flag: string) => T;

interface Details {
  /** Describes what applies without the flag, if that is not a fixed value. */
  readonly otherwise?: string;
  /** The only subcommand on which the flag has an effect. */
  readonly of?: string;
  /** The flag is accepted, but not listed. */
  readonly isHidden?: boolean;
}

export interface Flag<T = unknown> extends Details {
  /** One sentence in Markdown. Links are relative to `docs/reference/`. */
  readonly about: string;
  /** Stands for the value in the help, such as `FILE`. Undefined if the flag takes no value. */
  readonly value?: string;
  readonly default?: string | undefined;
  readonly isRepeatable?: boolean;
  /** `texts` has one item for each time that the flag is given. */
  read(texts: readonly string[], flag: string): T;
}

export type Flags = Readonly<Record<string, Flag>>;

/** A value is parsed when the command reads it. So an invalid value is no error if the flag has no effect. */
export type Values<F extends Flags> = { readonly [Name in keyof F]: ReturnType<F[Name]['read']> };

/** A flag without a value. */
export function toggle(about: string, details: Details = {}): Flag<boolean> {
  return { ...details, about, read: (texts) => texts.length > 0 };
}

type Single<T, Default> = Default extends string ? T : T | undefined;

/** A flag with one value. If it is given several times, the last value applies. */
export function single<T = string, Default extends string | undefined = undefined>(
  value: string,
  about: string,
  { parse = (text) => text as T, ...details }: Details & { readonly parse?: Parse<T>; readonly default?: Default } = {},
): Flag<NoInfer<Single<T, Default>>> {
  const read = (texts: readonly string[], flag: string): T | undefined => {
    const text = texts.at(-1) ?? details.default;
    return text === undefined ? undefined : parse(text, flag);
  };
  return { ...details, value, about, read } as Flag<Single<T, Default>>;
}

/** A flag that may be repeated. */
export function repeated<T = string>(
  value: string,
  about: string,
  { parse = (text) => text as T, ...details }: Details & { readonly parse?: Parse<T> } = {},
): Flag<readonly NoInfer<T>[]> {
  return { ...details, value, about, isRepeatable: true, read: (texts, flag) => texts.map((text) => parse(text, flag)) };
}

/** Parses a whole number within these limits. */
export function wholeNumber(least = 1, most = Number.MAX_SAFE_INTEGER): Parse<number> {
  return (text, flag) => {
    const count = /^\d+$/.test(text) ? Number(text) : -1;
    if (count >= least && count <= most) return count;
    const range = most === Number.MAX_SAFE_INTEGER ? `${least} or more` : `${least} to ${most}`;
    throw new Error(`${flag} ${text} is not valid; use ${range}`);
  };
}

export function oneOf<Name extends string>(names: readonly Name[]): Parse<Name> {
  return (text, flag) => {
    const name = names.find((each) => each === text);
    if (name === undefined) throw new Error(`${flag} ${text} is not one of ${names.join(', ')}`);
    return name;
  };
}

export function portOf(text: string, flag = '--port'): number {
  const port = /^\d+$/.test(text) ? Number(text) : Number.NaN;
  if (!(port <= 65535)) throw new SettingsError(`${flag} ${text} is not a port; use 0 to 65535`);
  return port;
}

/** Returns the host without the brackets of an IPv6 address. */
export function hostOf(host: string): string {
  const plain = host.replace(/^\[(.*)\]$/, '$1');
  if (/^[\w.%:-]+$/.test(plain) && !/^[^:]*:\d+$/.test(plain)) return plain;
  throw new SettingsError(
    `--host ${host} is not an address; write a name or address of this machine, and set the port with --port`,
  );
}
