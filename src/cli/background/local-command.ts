/** Writes a command that the user copies into a shell of this machine. */
import { formatShellCommand } from '../../basics/shell-command.ts';

/**
 * On Windows, uses double quotes, because cmd.exe passes apostrophes on. PowerShell and Git's bash
 * take them, too, and no path there can contain one.
 */
export function formatLocalCommand(args: readonly string[], platform = process.platform): string {
  if (platform !== 'win32') return formatShellCommand(...args);
  return args.map((text) => (/^[\w./:-]+$/.test(text) ? text : `"${text}"`)).join(' ');
}

export const formatStopCommand = (dataDir: string): string =>
  formatLocalCommand(['blumfeld', 'stop', '--data-dir', dataDir]);
