/**
 * Declares command-line flags. The parser, the types of the values, the help, the shell completion
 * and the manual's tables are derived from these declarations.
 */
import type { FlagParser } from '../../config/flag-parsers.ts';

export {
  createChoiceParser,
  createIntegerParser,
  parseHost,
  parsePort,
} from '../../config/flag-parsers.ts';

interface FlagDetails {
  /** Describes what applies without the flag, if that is not a fixed value. */
  readonly defaultDescription?: string | undefined;
  /** The only subcommand on which the flag has an effect, or several with `|` between them. */
  readonly onlyForSubcommand?: string;
  /** The flag has an effect only beside one of these flags. */
  readonly onlyWith?: readonly string[];
  /** The flag has no effect beside any of these flags. */
  readonly notWith?: readonly string[];
  /** One letter, which stands for the flag after a single dash. */
  readonly short?: string | undefined;
  /** For an output file: whether it is written before or after the inputs are read. */
  readonly writesFile?: 'before-reading' | 'after-reading' | undefined;
  /**
   * For a value that is valid but probably a mistake, returns the text that follows the flag's name
   * in the warning. Throws an IneffectiveFlag if the value certainly has no effect.
   */
  readonly findMistake?: (text: string, laterTexts: readonly string[]) => string | undefined;
}

export interface Flag<T = unknown> extends FlagDetails {
  /** One sentence in Markdown. Links are relative to `docs/reference/`. */
  readonly description: string;
  /** Stands for the value in the help, such as `FILE`. Undefined if the flag takes no value. */
  readonly valuePlaceholder?: string | undefined;
  /** Like `valuePlaceholder`, for a value that may follow an equals sign. */
  readonly optionalValuePlaceholder?: string | undefined;
  readonly default?: string | undefined;
  readonly isRepeatable?: boolean;
  /** Computes the flag's value. `rawValues` has one item for each time that the flag is given. */
  read(rawValues: readonly string[], flag: string): T;
}

export type Flags = Readonly<Record<string, Flag>>;

/**
 * The parsed values by flag name. A value is parsed only when the command reads it, so an invalid
 * value of an unused flag is no error.
 */
export type FlagValues<F extends Flags> = {
  readonly [Name in keyof F]: ReturnType<F[Name]['read']>;
};

/** A flag without a value. */
export function booleanFlag(description: string, details: FlagDetails = {}): Flag<boolean> {
  return { ...details, description, read: (rawValues) => rawValues.length > 0 };
}

type SingleFlagValue<T, Default> = Default extends string ? T : T | undefined;

/** A flag with one value. If it is given several times, the last value applies. */
export function valueFlag<T = string, Default extends string | undefined = undefined>(
  valuePlaceholder: string,
  description: string,
  {
    parse = (text) => text as T,
    ...details
  }: FlagDetails & { readonly parse?: FlagParser<T>; readonly default?: Default } = {},
): Flag<NoInfer<SingleFlagValue<T, Default>>> {
  const read = (rawValues: readonly string[], flag: string): T | undefined => {
    const text = rawValues.at(-1) ?? details.default;
    return text === undefined ? undefined : parse(text, flag);
  };
  return { ...details, valuePlaceholder, description, read } as Flag<SingleFlagValue<T, Default>>;
}

/** A flag that may be repeated. */
export function repeatableFlag<T = string>(
  valuePlaceholder: string,
  description: string,
  {
    parse = (text) => text as T,
    ...details
  }: FlagDetails & { readonly parse?: FlagParser<T> } = {},
): Flag<readonly NoInfer<T>[]> {
  return {
    ...details,
    valuePlaceholder,
    description,
    isRepeatable: true,
    read: (rawValues, flag) => rawValues.map((text) => parse(text, flag)),
  };
}
