/** Writes help texts from the declarations of the commands. */
import type { Syntax } from './arguments.ts';
import type { Flag, Flags } from './flags.ts';

/** Sentences begin in this column. */
const INDENT = ' '.repeat(32);
const WIDTH = 130;

/** The main help lists the flags of these commands. */
const IN_FULL = ['start', 'cluster', 'run'];

export const listedFlags = (flags: Flags): [string, Flag][] => Object.entries(flags).filter(([, flag]) => flag.isHidden !== true);

export const flagUsage = (name: string, { value }: Flag): string => (value === undefined ? `--${name}` : `--${name} ${value}`);

export function flagSentence({ about, of, isRepeatable }: Flag): string {
  return `${of === undefined ? '' : `\`${of}\`: `}${about}${isRepeatable === true ? '; may be repeated' : ''}`;
}

export const flagDefault = (flag: Flag): string | undefined => flag.otherwise ?? (flag.default && `\`${flag.default}\``);

/** Joins words to lines that begin with `indent`. */
function wrapped(words: readonly string[], indent: string): string {
  const lines: string[] = [];
  for (const word of words) {
    const last = lines.at(-1);
    if (last === undefined || last.length + word.length >= WIDTH) lines.push(`${indent}${word}`);
    else lines[lines.length - 1] = `${last} ${word}`;
  }
  return `${lines.join('\n')}\n`;
}

/** The sentence begins on the line of the term if there is room. */
function entry(term: string, markdown: string): string {
  const sentence = wrapped(markdown.replaceAll(/`|\[([^\]]*)\]\([^)]*\)/g, '$1').split(' '), INDENT);
  return term.length < INDENT.length ? `${term}${sentence.slice(term.length)}` : `${term}\n${sentence}`;
}

function flagEntry([name, flag]: [string, Flag]): string {
  const usual = flagDefault(flag);
  return entry(`      ${flagUsage(name, flag)}`, `${flagSentence(flag)}${usual === undefined ? '' : ` (default: ${usual})`}`);
}

function commandEntry(name: string, { choices = [], usage, about }: Syntax): string {
  return entry(`  blumfeld ${[name, ...choices.map((words) => words.join('|')), usage].join(' ')}`, about);
}

const noteOf = ({ note }: Syntax): string => (note === undefined ? '' : `\n${wrapped(note.split(' '), '')}`);

export function helpOf(name: string, command: Syntax): string {
  return `${commandEntry(name, command)}${listedFlags(command.flags).map(flagEntry).join('')}${noteOf(command)}`;
}

export function mainHelp(commands: ReadonlyMap<string, Syntax>): string {
  const shown = new Set<Flag>();
  const entries = [...commands].flatMap(([name, command]) => {
    const flags = IN_FULL.includes(name) ? listedFlags(command.flags) : [];
    const own = flags.filter(([, flag]) => !shown.has(flag));
    const shared = flags.filter(([, flag]) => shown.has(flag)).map((one) => `${flagUsage(...one)},`);
    for (const [, flag] of own) shown.add(flag);
    const above = shared.length === 0 ? '' : entry(wrapped(shared, '      ').replace(/,\n$/, ''), 'as above');
    return [commandEntry(name, command), ...own.map(flagEntry), above];
  });
  return `blumfeld: a broker with the protocol and the file formats of Apache Kafka

${entries.join('')}  blumfeld kafka-topics, kafka-console-consumer and so on
                                tools of Apache Kafka, with their flags
  blumfeld completion bash|zsh  prints a script for shell completion
  blumfeld --licenses           prints the licences of Blumfeld and of the software that it contains
  blumfeld --version
  blumfeld COMMAND --help
${[...commands.values()].map(noteOf).join('')}`;
}
