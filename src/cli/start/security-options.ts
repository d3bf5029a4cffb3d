/** Parses `--tls auto` and `--user` for the commands that start brokers. */
import type { Environment } from '../../basics/environment.ts';
import type { BrokerSources } from '../../broker/broker.ts';
import { decodeTextFile } from '../../basics/file-text.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { type Files, StorageFailure } from '../../world/files.ts';
import { repeated, single, type Values } from '../flags.ts';

export const SECURITY_FLAGS = {
  tls: single('auto', '[enables TLS](security.md) with a CA and certificates that the first start creates'),
  user: repeated('NAME[:PASSWORD]', 'user for SASL. Without PASSWORD, reads `BLUMFELD_PASSWORD_NAME`; `:@FILE` reads a file'),
};

/** Throws SettingsError, which never repeats a password. */
export function securityOptions(
  { tls, user }: Values<typeof SECURITY_FLAGS>,
  environment: Environment,
  files: Files,
): Pick<BrokerSources, 'tls' | 'users'> {
  if (tls !== undefined && tls !== 'auto')
    throw new SettingsError(
      `--tls takes only auto, which creates certificates, not ${tls}; set your own with ssl.keystore.location in the properties file`,
    );
  const users = new Map<string, string>();
  for (const text of user) {
    const [name, password] = userOf(text, environment, files);
    if (users.has(name)) throw new SettingsError(`--user ${name} is given twice; remove one`);
    users.set(name, password);
  }
  return { ...(tls === undefined ? {} : { tls }), ...(users.size === 0 ? {} : { users: Object.fromEntries(users) }) };
}

/** Parses `NAME:PASSWORD`, `NAME:@FILE`, or `NAME` with the password in an environment variable. */
function userOf(text: string, environment: Environment, files: Files): readonly [string, string] {
  const [, name = '', given] = /^([^:]*)(?::([\s\S]*))?$/.exec(text) ?? [];
  if (name === '') throw new SettingsError('--user has no name; write --user NAME or NAME:PASSWORD');
  const variable = `BLUMFELD_PASSWORD_${name.toUpperCase().replaceAll(/[^A-Z\d]/g, '_')}`;
  const password =
    given?.startsWith('@') === true ? passwordIn(given.slice(1), name, variable, files) : (given ?? environment[variable]);
  if (password !== undefined && password !== '') return [name, password];
  throw new SettingsError(`--user ${name} has no password; set ${variable}, or write --user ${name}:@FILE or ${name}:PASSWORD`);
}

/** Reads a password without the newline that editors and `echo` add. */
function passwordIn(file: string, name: string, variable: string, files: Files): string {
  try {
    return decodeTextFile(files.readFile(file)).replace(/\r?\n$/, '');
  } catch (error) {
    const code = error instanceof StorageFailure ? error.code : String(error);
    // The file name may be a password that starts with @, so the message does not show it.
    throw new SettingsError(
      `--user ${name}:@FILE names a file that cannot be read (${code}); a password that begins with @ belongs in ${variable}`,
    );
  }
}
