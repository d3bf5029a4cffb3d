/**
 * Writes commands for people to copy into a shell. Names of groups and users can contain any
 * characters.
 */

export const formatShellCommand = (...args: readonly string[]): string =>
  args.map(quoteShellArgument).join(' ');

const quoteShellArgument = (text: string): string =>
  /^[\w./:=@%+,-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
