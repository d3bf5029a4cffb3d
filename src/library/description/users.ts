/** Parses `--user`. No error repeats a password. */
import { InvalidText, readTextFile } from '../../basics/file-text.ts';
import { formatShellCommand } from '../../basics/shell-command.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { StorageFailure } from '../../world/files.ts';
import type { Machine, NamedText } from './declaration.ts';

export const getPasswordVariable = (user: string): string =>
  `BLUMFELD_PASSWORD_${user.toUpperCase().replaceAll(/[^A-Z\d]/g, '_')}`;

/** Parses `NAME:PASSWORD`, `NAME:@FILE`, or `NAME` with the password in an environment variable. */
export function parseUser(text: string, _flag: string, machine: Machine): NamedText {
  const [, name = '', passwordArg] = /^([^:]*)(?::([\s\S]*))?$/.exec(text) ?? [];
  if (name === '') {
    throw new SettingsError('--user has no name; write --user NAME or NAME:PASSWORD');
  }

  const variable = getPasswordVariable(name);
  const password =
    passwordArg?.startsWith('@') === true
      ? readPasswordFile(passwordArg.slice(1), name, machine)
      : (passwordArg ?? machine.environment[variable]);
  if (password !== undefined && password !== '') return [name, password];

  throw new SettingsError(
    `--user ${name} has no password; set ${variable}, or write --user ${formatShellCommand(`${name}:@FILE`)} or ${formatShellCommand(`${name}:PASSWORD`)}`,
  );
}

/** Reads a password without the line ends that editors and `echo` add. */
function readPasswordFile(file: string, name: string, { files, warn }: Machine): string {
  try {
    const password = readTextFile(files, file).replace(/(?<![\r\n])[\r\n]+$/, '');
    if (/[\r\n]/.test(password)) {
      warn(
        `--user ${name}:@FILE has several lines, which together are the password; keep only one`,
      );
    }
    return password;
  } catch (error) {
    if (error instanceof InvalidText) throw new SettingsError(`--user ${name}: ${error.message}`);

    const code = error instanceof StorageFailure ? error.code : String(error);
    // The file name may be a password that starts with @, so the message does not show it.
    throw new SettingsError(
      `--user ${name}:@FILE names a file that cannot be read (${code}); a password that begins with @ belongs in ${getPasswordVariable(name)}`,
    );
  }
}
