/** What the declaration of an option can say. `table.ts` has the declarations. */
import type { Environment } from '../../basics/environment.ts';
import type { TopicToCreate } from '../../broker/settings/environment.ts';
import type { Files } from '../../world/files.ts';
import type { OptionValidator } from './validators.ts';

export type CommandName = 'start' | 'cluster' | 'run' | 'check' | 'prove';

/** A function or a command that takes options. */
export type Taker = 'Broker.start' | 'Cluster.start' | CommandName;

export type NamedText = readonly [name: string, text: string];

/** What a flag may read besides its text. */
export interface Machine {
  readonly environment: Environment;
  readonly files: Files;
  warn(this: void, message: string): void;
}

/** Checks what a `blumfeld.json` from a clone says. Each function throws for what it refuses. */
export interface CloneRules {
  admitTopic(topic: TopicToCreate): TopicToCreate;
  admitSetting(setting: NamedText): NamedText;
  admitVariableNames(names: string): string;
  locateInput(path: string, flagUsage?: string): string;
  locateDirectory(path: string): string;
  locateReport(path: string): string;
}

export interface FlagText<T> {
  /** One sentence in Markdown. Links are relative to `docs/reference/`. */
  readonly text: string;
  readonly defaultText?: string;
  /** Converts the text of the flag or the variable, which errors call `name`. Default: as it is. */
  parse?(this: void, text: string, name: string, machine: Machine): T | undefined;
}

export interface FlagDeclaration<T> extends FlagText<T> {
  /** Default: the option's name, spelled as `kafka-defaults` is for `kafkaDefaults`. */
  readonly name?: string;
  /** Stands for the value in the help. Undefined for a switch. */
  readonly placeholder?: string;
  readonly isValueOptional?: boolean;
  readonly short?: string;
  readonly writesFile?: 'before-reading' | 'after-reading';
  /** Where a command differs. `check` has the flags of `run`. */
  readonly byCommand?: { readonly [Name in CommandName]?: FlagText<T> };
  /** For a text that is probably a mistake: the warning that follows the flag's name. */
  findMistake?(this: void, text: string): string | undefined;
  /** For a text that certainly does nothing: the words that follow "has no effect". */
  findNoEffect?(this: void, text: string, laterTexts: readonly string[]): string | undefined;
  /** Returns the flag's text for a value of another source. Default: the value as a string. */
  format?(this: void, value: T): string;
  /** Returns the flag's text without its secret. */
  redact?(this: void, value: T): string;
}

export type Trait =
  /** The restart guard refuses a start that leaves it out. */
  | 'protection'
  /** It selects the directory, concerns only the process, or creates what stays in the data. */
  | 'unrecorded'
  /** `--detach` does not compare it, or compares its effect under another name. */
  | 'uncompared'
  /** The file of `--write-settings` has its whole effect, or it only concerns the writing. */
  | 'written'
  | 'writtenForApacheKafka'
  /** No variable passes it on from `run` to the brokers that the tests start themselves. */
  | 'notForFixtures'
  /** A container of `--testcontainers` has one broker, with the listeners of its own variables. */
  | 'notForContainers'
  /** Beside `--testcontainers`, it gives the tests a way to the broker of `run`. */
  | 'reachesBroker';

/** `T` is the type of the value, or of one item if the option is a list. */
export interface Declaration<T> {
  readonly takers: readonly Taker[];
  readonly flag?: FlagDeclaration<T>;
  /** The commands among `takers` read this variable, unless `variableTakers` names others. */
  readonly variable?: string;
  readonly variableTakers?: readonly Taker[];
  readonly defaults?: { readonly [Name in Taker]?: T };
  /** Validates the value that a program or the top level of `blumfeld.json` gives. */
  readonly validator?: OptionValidator;
  /** Converts that value. For a list, converts one member of the object, which is called `name`. */
  convert?(this: void, value: never, name: string): T;
  /** Without this, the top level of `blumfeld.json` cannot have the option. */
  readonly file?: {
    /** Default: the text of the flag. */
    readonly text?: string;
    readonly schema: object;
    /** Who takes it from there besides `start` and `cluster`. */
    readonly alsoFor?: readonly CommandName[];
  };
  /** Without this, no section of that file can have the flag. It is the flag's type in JSON. */
  readonly section?: 'string' | 'number' | 'boolean';
  /** Refuses a value that a clone must not set. */
  admit?(this: void, value: T, rules: CloneRules): T;
  /** Resolves a path of the project's file. Only a command that uses the value calls it. */
  locate?(this: void, value: T, rules: CloneRules): T;
  /** For a list: a stronger source replaces only the items of the same name. */
  nameOf?(this: void, item: T): string;
  /** What else it replaces in weaker sources: options, or items such as `settings log.dirs`. */
  replaces?(this: void, value: T): readonly string[];
  /** What `--detach` compares, if not the value. Of an object it stores only a checksum. */
  toCompared?(this: void, value: T): unknown;
  /** Why `--detach` does not work with it. */
  readonly detachConflict?: string;
  readonly traits?: readonly Trait[];
}
