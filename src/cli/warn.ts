/** Prints a warning on standard error, so that scripts keep their output. */
import { escapeMultilineText } from '../basics/control-characters.ts';

export const warn = (text: string): void =>
  void process.stderr.write(`blumfeld: ${escapeMultilineText(text)}\n`);
