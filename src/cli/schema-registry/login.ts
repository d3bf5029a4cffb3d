/**
 * Basic authentication of `blumfeld schema-registry`, configured as for Confluent's registry: `SCHEMA_REGISTRY_OPTS` names a JAAS
 * file. A section of this file names another file, with a line `user: password,role` for each user.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import { decodeTextFile } from '../../basics/file-text.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { clientRefused } from '../../registry/permissions.ts';
import type { Access } from '../../registry/registry-http.ts';
import { jaasSectionsOf } from '../../security/jaas.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Files } from '../../world/files.ts';
import type { RegistrySettings } from './settings.ts';

const OPTIONS = 'SCHEMA_REGISTRY_OPTS';
const JAAS_OPTION = /-Djava\.security\.auth\.login\.config=(\S+)/;
const MODULE = /\.PropertyFileLoginModule$/;
const USER = /^\s*([^#!\s:=][^:=]*?)\s*[:=]\s*(.*?)\s*$/;
const HIDDEN = /^(?:CRYPT|BCRYPT):/;

interface User {
  readonly password: string;
  readonly roles: readonly string[];
}

/** Returns undefined if clients do not have to log in. Throws SettingsError. */
export function loginIn(settings: RegistrySettings, files: Files): Access | undefined {
  const method = settings.get('authentication.method')?.toUpperCase() ?? 'NONE';
  if (method === 'NONE') return undefined;
  if (method !== 'BASIC') throw new SettingsError(`SCHEMA_REGISTRY_AUTHENTICATION_METHOD ${method} is not supported; use BASIC`);
  const roles = (settings.get('authentication.roles') ?? '*').split(',').map((role) => role.trim());
  const users = usersIn(settings, files);
  const isAllowed = (user: User): boolean => roles.some((role) => role === '*' || role === '**' || user.roles.includes(role));
  return {
    clientOf: ({ headers }) => {
      const encoded = /^Basic\s+(\S+)$/i.exec(headers['authorization'] ?? '')?.[1] ?? '';
      const [, name = '', password = ''] = /^([^:]*):([\s\S]*)$/.exec(Buffer.from(encoded, 'base64').toString()) ?? [];
      const user = users.get(name);
      const isRight = matches(password, user?.password ?? '');
      return user !== undefined && isRight && isAllowed(user) ? Promise.resolve(() => true) : Promise.reject(clientRefused());
    },
  };
}

function usersIn(settings: RegistrySettings, files: Files): ReadonlyMap<string, User> {
  const [, file] = JAAS_OPTION.exec(settings.get('opts') ?? '') ?? [];
  if (file === undefined)
    throw new SettingsError(`${OPTIONS} names no users; add -Djava.security.auth.login.config=FILE, a JAAS file`);
  const realm = settings.get('authentication.realm') ?? '';
  const module = jaasSectionsOf(textOf(file, OPTIONS, files), file)
    .get(realm)
    ?.find(({ className }) => MODULE.test(className));
  const users = module?.options.get('file');
  if (users === undefined)
    throw new SettingsError(
      `${file} has no PropertyFileLoginModule with an option file in a section ${realm}, which SCHEMA_REGISTRY_AUTHENTICATION_REALM names`,
    );
  const lines = textOf(users, file, files).split(/\r?\n/);
  return new Map(lines.flatMap((line) => userIn(line, users)));
}

function userIn(line: string, file: string): readonly (readonly [string, User])[] {
  const [, name, value = ''] = USER.exec(line) ?? [];
  if (name === undefined) return [];
  const [password = '', ...roles] = value.split(',').map((part) => part.trim());
  if (HIDDEN.test(password))
    throw new SettingsError(`${file}: the password of ${name} is encrypted; write it as plain text, MD5: or OBF:`);
  return [[name, { password: password.startsWith('OBF:') ? revealed(password.slice(4)) : password, roles }]];
}

function textOf(path: string, origin: string, files: Files): string {
  try {
    return decodeTextFile(files.readFile(path));
  } catch (error) {
    throw new SettingsError(`${path} (${origin}) cannot be read: ${getErrorMessage(error)}`);
  }
}

/**
 * Decodes a password that Jetty obfuscated. Four digits in base 36 combine a byte and the byte at the same distance from the
 * other end.
 */
function revealed(text: string): string {
  const bytes = (text.match(/U?[\da-z]{4}/g) ?? []).map((part) => {
    const number = Number.parseInt(part.replace('U', ''), 36);
    return part.startsWith('U') ? number >> 8 : ((number >> 8) + (number & 255) - 254) / 2;
  });
  return Buffer.from(bytes).toString();
}

const digest = (text: string, algorithm = 'sha256'): Buffer => createHash(algorithm).update(text).digest();

/** All digests have the same length, so that the comparison does not reveal the length of the password. */
function matches(given: string, expected: string): boolean {
  const isHashed = expected.startsWith('MD5:');
  const wanted = isHashed ? expected.slice(4).toLowerCase() : expected;
  return timingSafeEqual(digest(isHashed ? digest(given, 'md5').toString('hex') : given), digest(wanted));
}
