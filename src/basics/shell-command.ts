/**
 * Writes commands for people to copy into a shell. Quotes the arguments that need it, because names
 * of groups and users can contain any characters.
 */

export const formatShellCommand = (...args: readonly string[]): string =>
  args.map(quoteShellArgument).join(' ');

function quoteShellArgument(text: string): string {
  if (/^[\w./:=@%+,-]+$/.test(text)) return text;

  // Nothing can be escaped inside single quotes, so they are closed around each apostrophe.
  const escapedText = text.replaceAll("'", `'\\''`);
  return `'${escapedText}'`;
}
