/**
 * The description of a Kafka. Each source gives a list of entries: a program's options, the flags,
 * the variables, `blumfeld.json` and its sections. `mergeSources` makes one value of them.
 */
import { formatShellCommand } from '../../basics/shell-command.ts';
import type { SettingsSource } from '../../broker/settings/settings.ts';
import type {
  CommandName,
  Declaration,
  FlagDeclaration,
  Machine,
  Taker,
  Trait,
} from './declaration.ts';
import { OPTIONS } from './table.ts';
import { type PlainObject, validateOptions } from './validators.ts';
import { HIDDEN } from './values.ts';

export type OptionName = keyof typeof OPTIONS;

type ItemOf<Name extends OptionName> =
  (typeof OPTIONS)[Name] extends Declaration<infer T> ? T : never;

export type OptionValues = {
  readonly [Name in OptionName]: (typeof OPTIONS)[Name] extends { nameOf(item: never): string }
    ? readonly ItemOf<Name>[]
    : ItemOf<Name> | undefined;
};

export interface Origin {
  readonly kind: 'file' | 'section' | 'variable' | 'flag' | 'option';
  /** What messages call it, such as `--port`, `BLUMFELD_LIKE` or `run.port in blumfeld.json`. */
  readonly name: string;
  /** The text of a flag, as it was typed. */
  readonly text?: string | undefined;
}

/** What a source says of an option, or of one item of a list. */
export interface Entry {
  readonly option: OptionName;
  /** Undefined turns off what weaker sources say. */
  readonly value: unknown;
  readonly origin: Origin;
  /** Returns the final value. It may throw, but is called only if no stronger source replaces it. */
  readonly resolve?: () => unknown;
}

export interface Project {
  /** The absolute path of `blumfeld.json`. */
  readonly file: string;
  /** Its settings, also those that a flag replaces. */
  readonly describedSettings: SettingsSource;
  /** Its `brokers`, whatever the command makes of that. */
  readonly describedBrokerCount: number;
  /** Returns `dataDir`, or else this folder beside the file. Throws if it leads out of the project. */
  resolveDataDir(defaultName: string): string;
}

export interface Description {
  /** A path of the project's file is absolute here. */
  readonly values: OptionValues;
  /** The entries that apply, with their origins. Defaults have none. */
  readonly entries: readonly Entry[];
  readonly project?: Project | undefined;
}

export const getDeclaration = (option: OptionName) => OPTIONS[option] as Declaration<unknown>;

export const OPTION_NAMES = Object.keys(OPTIONS) as readonly OptionName[];

const optionsByTaker = new Map<Taker | undefined, [OptionName, Declaration<unknown>][]>();

export function listOptions(taker?: Taker): readonly [OptionName, Declaration<unknown>][] {
  const options =
    optionsByTaker.get(taker) ??
    (Object.entries(OPTIONS) as [OptionName, Declaration<unknown>][]).filter(
      (entry) => taker === undefined || entry[1].takers.includes(taker),
    );
  optionsByTaker.set(taker, options);
  return options;
}

export const hasTrait = (option: OptionName, trait: Trait): boolean =>
  getDeclaration(option).traits?.includes(trait) === true;

/** Every start asks for each name several times. */
const flagNames = new Map<OptionName, string>();

export function getFlagName(option: OptionName): string {
  const name =
    flagNames.get(option) ??
    getDeclaration(option).flag?.name ??
    option.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
  flagNames.set(option, name);
  return name;
}

export const findCommandFlag = ({ byCommand }: FlagDeclaration<unknown>, command: Taker) =>
  byCommand?.[(command === 'check' ? 'run' : command) as CommandName];

export const isOn = ({ value }: Entry): boolean => value !== undefined && value !== false;

export const findOrigin = ({ entries }: Description, option: OptionName): Origin | undefined =>
  entries.findLast((entry) => entry.option === option)?.origin;

/** Converts the text of a flag or a variable, which errors call `name`. */
export function parseText(
  taker: Taker,
  option: OptionName,
  text: string,
  name: string,
  machine: Machine,
): unknown {
  const { flag } = getDeclaration(option);
  if (flag === undefined) return text;
  if (flag.placeholder === undefined) return true;

  const parse = findCommandFlag(flag, taker)?.parse ?? flag.parse;
  return parse === undefined ? text : parse(text, name, machine);
}

/** Passes over the flags that are no options of a Kafka. */
export function readFlags(
  command: CommandName,
  givenFlags: readonly { readonly name: string; readonly value: string | undefined }[],
  machine: Machine,
): Entry[] {
  const options = listOptions(command);

  return givenFlags.flatMap(({ name, value: text }, index): Entry[] => {
    const option = options.find((entry) => getFlagName(entry[0]) === name)?.[0];
    if (option === undefined) return [];
    const isRepeated = givenFlags.slice(index + 1).some((later) => later.name === name);
    if (isRepeated && getDeclaration(option).nameOf === undefined) return [];

    const origin: Origin = { kind: 'flag', name: `--${name}`, text };
    return [
      { option, value: parseText(command, option, text ?? '', origin.name, machine), origin },
    ];
  });
}

/** An empty variable counts as not set. */
export const readVariables = (taker: Taker, machine: Machine): Entry[] =>
  listOptions(taker).flatMap(([option, declaration]): Entry[] => {
    const { variable } = declaration;
    const text = variable && machine.environment[variable];
    if (!variable || !text) return [];
    if (!(declaration.variableTakers?.includes(taker) ?? !taker.endsWith('.start'))) return [];

    const resolve = () => parseText(taker, option, text, variable, machine);
    return [{ option, value: text, origin: { kind: 'variable', name: variable }, resolve }];
  });

/** The value of each item of a list, by its name; or the one value of another option. */
export const listMembers = (
  option: OptionName,
  value: unknown,
): [name: string | undefined, value: unknown][] =>
  getDeclaration(option).nameOf === undefined
    ? [[undefined, value]]
    : Object.entries(value as PlainObject).filter(([, member]) => member !== undefined);

export function convertMember(option: OptionName, value: unknown, name = ''): unknown {
  const { convert } = getDeclaration(option);
  return convert === undefined ? value : convert(value as never, name);
}

/** Validates the options that a program gives. Throws SettingsError. */
export function readOptions(taker: Taker, rawOptions: PlainObject): Entry[] {
  const validators = Object.fromEntries(
    listOptions(taker).flatMap(([option, { validator }]) =>
      validator ? [[option, validator]] : [],
    ),
  );
  const validOptions = Object.entries(validateOptions(taker, rawOptions, validators));

  return (validOptions as [OptionName, unknown][]).flatMap(([option, value]) =>
    listMembers(option, value).map(
      ([name, member]): Entry => ({
        option,
        value: convertMember(option, member, name),
        origin: { kind: 'option', name: option },
      }),
    ),
  );
}

function getSubject({ option, value }: Entry): string {
  const { nameOf } = getDeclaration(option);
  return nameOf === undefined ? option : `${option} ${nameOf(value)}`;
}

/** Returns the entries that no later source replaces. */
export function selectEntries(sources: readonly (readonly Entry[])[]): Entry[] {
  const replaced = new Set<string>();
  let selected: Entry[] = [];

  for (const source of sources.toReversed()) {
    const kept = source.filter(
      (entry) => !replaced.has(entry.option) && !replaced.has(getSubject(entry)),
    );
    selected = [...kept, ...selected];

    for (const entry of kept) {
      const others = getDeclaration(entry.option).replaces?.(entry.value) ?? [];
      for (const subject of [getSubject(entry), ...others]) replaced.add(subject);
    }
  }
  return selected;
}

/** Later sources override earlier ones, and all override the defaults of `taker`. */
export function mergeSources(
  taker: Taker,
  sources: readonly (readonly Entry[])[],
  project?: Project,
): Description {
  const entries = selectEntries(sources).map(({ resolve, ...entry }) =>
    resolve === undefined ? entry : { ...entry, value: resolve() },
  );

  const values = Object.create(null) as Record<OptionName, unknown>;
  for (const option of OPTION_NAMES) {
    const { nameOf, defaults } = getDeclaration(option);
    values[option] = nameOf === undefined ? defaults?.[taker] : [];
  }
  for (const { option, value } of entries) {
    if (getDeclaration(option).nameOf === undefined) values[option] = value;
    else (values[option] as unknown[]).push(value);
  }
  return { values: values as OptionValues, entries, project };
}

/** Returns the flag for an entry as text for a shell, without secrets. */
export function formatShownFlag({ option, value, origin }: Entry): string {
  const { flag } = getDeclaration(option);
  if (value === false) return `--no-${getFlagName(option)}`;

  const isTyped = origin.kind === 'flag' || value === true;
  const givenText = isTyped ? origin.text : (flag?.format ?? String)(value);
  const text =
    flag?.redact?.(value) ??
    (givenText?.includes('@') ? givenText.replace(/\/\/.*@/s, `//${HIDDEN}@`) : givenText);

  const name = `--${getFlagName(option)}`;
  if (text === undefined) return name;
  return `${name}${flag?.isValueOptional ? '=' : ' '}${formatShellCommand(text)}`;
}
