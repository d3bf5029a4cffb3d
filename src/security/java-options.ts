/**
 * Reads Java system properties (`-Dname=value`) from JVM options, and finds the JAAS file that they
 * name.
 */
import { splitShellWords } from '../basics/shell-words.ts';

export type SystemProperties = ReadonlyMap<string, string>;

export const JAAS_FILE_PROPERTY = 'java.security.auth.login.config';

/** Returns the `-D` options of a command line. */
export function parseSystemProperties(options: string): SystemProperties {
  return new Map(
    splitShellWords(options).flatMap((arg) => {
      const [, name, value = ''] = /^-D([^=]+)(?:=([\s\S]*))?$/.exec(arg) ?? [];
      return name === undefined ? [] : [[name, value] as const];
    }),
  );
}

/**
 * Returns the path of the JAAS file. Strips the prefixes that Java also accepts: `file:` of a URL,
 * and a second `=`, which excludes Java's default files.
 */
export const findJaasFile = (systemProperties: SystemProperties): string | undefined =>
  systemProperties.get(JAAS_FILE_PROPERTY)?.replace(/^=?(?:file:(?:\/\/)?)?/, '');
