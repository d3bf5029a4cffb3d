/** The flags of the commands that start brokers, and the description that these commands get. */
import type { Environment } from '../../basics/environment.ts';
import type { CommandName, Machine } from '../../library/description/declaration.ts';
import {
  type Description,
  findCommandFlag,
  getDeclaration,
  getFlagName,
  listOptions,
  mergeSources,
  type OptionName,
  readFlags,
  readVariables,
} from '../../library/description/description.ts';
import type { Files } from '../../world/files.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import type { ParsedArguments } from '../framework/arguments.ts';
import type { Flag, Flags } from '../framework/flags.ts';
import { IneffectiveFlag } from '../framework/ineffective-flags.ts';
import { warn } from '../framework/warn.ts';
import { findProjectFile, findProjectFileUnless, PROJECT_FLAGS } from '../project/location.ts';

type Arguments = Pick<ParsedArguments<Flags>, 'givenFlags' | 'positionals'>;

/** Commands share the object of a flag that they have alike, so the manual describes it once. */
const flagByText = new Map<string, Flag>();

function createFlag(command: CommandName, option: OptionName): Flag | undefined {
  const { flag, defaults, nameOf } = getDeclaration(option);
  if (flag === undefined) return undefined;

  const name = getFlagName(option);
  const { placeholder, short, writesFile, findMistake, findNoEffect } = flag;
  const { text, defaultText } = findCommandFlag(flag, command) ?? flag;

  const sharedFlag = flagByText.get(text) ?? {
    description: text,
    isRepeatable: nameOf !== undefined,
    valuePlaceholder: flag.isValueOptional ? undefined : placeholder,
    optionalValuePlaceholder: flag.isValueOptional ? placeholder : undefined,
    default:
      defaultText === undefined
        ? (defaults?.[command] as string | number | undefined)?.toString()
        : undefined,
    defaultDescription: defaultText,
    short,
    writesFile,
    findMistake(givenText, laterTexts) {
      const reason = findNoEffect?.(givenText, laterTexts);
      if (reason !== undefined) throw new IneffectiveFlag(name, reason);
      return findMistake?.(givenText);
    },
    // The value is in the description, because other sources may give it, too.
    read: () => undefined,
  };
  flagByText.set(text, sharedFlag);
  return sharedFlag;
}

export function createOptionFlags(command: CommandName): Flags {
  const flags: Record<string, Flag> = {};
  for (const [option] of listOptions(command)) {
    const flag = createFlag(command, option);
    if (flag !== undefined) flags[getFlagName(option)] = flag;
  }
  return Object.assign(flags, PROJECT_FLAGS);
}

const createMachine = (environment: Environment, files: Files = new NodeFiles()): Machine => ({
  environment,
  files,
  warn,
});

/** Describes a Kafka by the flags and variables alone. */
export function describeArguments(
  command: CommandName,
  { givenFlags }: Arguments,
  environment: Environment,
  files?: Files,
): Description {
  const machine = createMachine(environment, files);
  return mergeSources(command, [
    readVariables(command, machine),
    readFlags(command, givenFlags, machine),
  ]);
}

/** Also takes `blumfeld.json`. Without that file, its code is not loaded. */
export async function describeCommand(command: CommandName, args: Arguments): Promise<Description> {
  const findFlag = (name: string) => args.givenFlags.findLast((flag) => flag.name === name);
  const projectFlag = findFlag('project')?.value;

  // A properties file and a program with `--stop-at-eof` describe their broker themselves. So the
  // libraries and the nodes of a cluster do not read the project's file.
  const hasOwnDescription = args.positionals.length > 0 || findFlag('stop-at-eof') !== undefined;
  const file =
    command === 'start' || command === 'cluster'
      ? findProjectFileUnless(hasOwnDescription, projectFlag)
      : findProjectFile(projectFlag);
  if (file === undefined) return describeArguments(command, args, process.env);

  const { describeProject } = await import('../project/description.ts');
  const machine = createMachine(process.env);
  return describeProject(file, command, readFlags(command, args.givenFlags, machine), machine);
}
