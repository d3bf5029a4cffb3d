/** Writes commands for people to copy into a shell. Names of groups and users can contain any characters. */

export const shellCommand = (...words: readonly string[]): string => words.map(shellWord).join(' ');

const shellWord = (text: string): string => (/^[\w./:=@%+,-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`);
