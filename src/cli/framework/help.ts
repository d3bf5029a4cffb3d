/** Writes help texts from the declarations of the commands. */
import type { CommandSyntax } from './arguments.ts';
import type { Flag } from './flags.ts';

/** The indentation of the descriptions of commands and flags. */
const INDENT = ' '.repeat(32);
const MAX_LINE_WIDTH = 130;

export function formatFlagUsage(name: string, flag: Flag): string {
  const { valuePlaceholder, optionalValuePlaceholder } = flag;
  if (optionalValuePlaceholder !== undefined) return `--${name}[=${optionalValuePlaceholder}]`;
  return valuePlaceholder === undefined ? `--${name}` : `--${name} ${valuePlaceholder}`;
}

export function formatFlagDescription({
  description,
  onlyForSubcommand,
  isRepeatable,
}: Flag): string {
  const prefix = onlyForSubcommand === undefined ? '' : `\`${onlyForSubcommand}\`: `;
  const suffix = isRepeatable === true ? '; may be repeated' : '';
  return `${prefix}${description}${suffix}`;
}

export const formatFlagDefault = (flag: Flag): string | undefined =>
  flag.defaultDescription ?? (flag.default && `\`${flag.default}\``);

/** Joins words to lines that begin with `indent`. */
function wrapWords(words: readonly string[], indent: string): string {
  const lines: string[] = [];
  for (const word of words) {
    const lastLine = lines.at(-1);
    if (lastLine === undefined || lastLine.length + word.length >= MAX_LINE_WIDTH) {
      lines.push(`${indent}${word}`);
    } else {
      lines[lines.length - 1] = `${lastLine} ${word}`;
    }
  }

  return `${lines.join('\n')}\n`;
}

/**
 * Formats a command or flag (`term`) with its description, which begins on the same line if there
 * is room.
 */
function formatHelpEntry(term: string, markdown: string): string {
  const plainText = markdown.replaceAll(/`|\[([^\]]*)\]\([^)]*\)/g, '$1');
  const wrappedText = wrapWords(plainText.split(' '), INDENT);
  return term.length < INDENT.length
    ? `${term}${wrappedText.slice(term.length)}`
    : `${term}\n${wrappedText}`;
}

function formatFlagEntry([name, flag]: [string, Flag]): string {
  const defaultText = formatFlagDefault(flag);
  const defaultSuffix = defaultText === undefined ? '' : ` (default: ${defaultText})`;
  return formatHelpEntry(
    `      ${formatFlagUsage(name, flag)}`,
    `${formatFlagDescription(flag)}${defaultSuffix}`,
  );
}

function formatCommandEntry(
  name: string,
  { positionalChoices = [], usage, description }: CommandSyntax,
): string {
  const choiceTexts = positionalChoices.map((words) => words.join('|'));
  const synopsis = [name, ...choiceTexts, usage].join(' ');
  return formatHelpEntry(`  blumfeld ${synopsis}`, description);
}

const formatNote = ({ note }: CommandSyntax): string =>
  note === undefined ? '' : `\n${wrapWords(note.split(' '), '')}`;

export function formatCommandHelp(name: string, command: CommandSyntax): string {
  const { flags, commonFlags = [] } = command;
  const entries = Object.entries(flags);
  const commonEntries = commonFlags
    .flatMap((commonName) => entries.filter(([flagName]) => flagName === commonName))
    .map(formatFlagEntry);
  const otherEntries = entries
    .filter(([flagName]) => !commonFlags.includes(flagName))
    .map(formatFlagEntry);

  const flagEntries =
    commonEntries.length === 0
      ? otherEntries
      : ['\n  Common options:\n', ...commonEntries, '\n  More options:\n', ...otherEntries];
  return [formatCommandEntry(name, command), ...flagEntries, formatNote(command)].join('');
}
