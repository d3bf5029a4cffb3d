/**
 * The login modules that configure the users of each mechanism: finds them in settings, and formats
 * them as settings.
 */
import { SettingsError } from '../config/settings-error.ts';
import type { JaasModule } from './jaas.ts';

/** The mechanism of Amazon MSK's IAM login. */
export const IAM_MECHANISM = 'AWS_MSK_IAM';

export const LOGIN_MODULES = {
  PLAIN: 'org.apache.kafka.common.security.plain.PlainLoginModule',
  'SCRAM-SHA-256': 'org.apache.kafka.common.security.scram.ScramLoginModule',
  'SCRAM-SHA-512': 'org.apache.kafka.common.security.scram.ScramLoginModule',
  OAUTHBEARER: 'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule',
  AWS_MSK_IAM: 'software.amazon.msk.auth.iam.IAMLoginModule',
} as const;

type Mechanism = keyof typeof LOGIN_MODULES;

/**
 * The package of the JDK's own login modules, such as the one for Kerberos. They may appear in a
 * JAAS section, so they do not count as unknown.
 */
const JDK_MODULE_PREFIX = 'com.sun.security.auth.module.';
const KNOWN_MODULE_CLASSES: ReadonlySet<string> = new Set(Object.values(LOGIN_MODULES));

export const isSupportedSaslMechanism = (name: string): name is Mechanism =>
  Object.hasOwn(LOGIN_MODULES, name);

/**
 * Returns the login module of the mechanism. If there is none, but a module of an unknown class,
 * throws SettingsError, as Java does: no client could authenticate with that module.
 */
export function selectLoginModule(
  mechanism: string,
  modules: readonly JaasModule[],
  origin: string,
): JaasModule | undefined {
  if (!isSupportedSaslMechanism(mechanism)) return undefined;

  const expectedClass = LOGIN_MODULES[mechanism];
  const matchingModule = modules.find(({ className }) => className === expectedClass);
  if (matchingModule !== undefined) return matchingModule;

  const unknownModule = modules.find(
    ({ className }) =>
      !KNOWN_MODULE_CLASSES.has(className) && !className.startsWith(JDK_MODULE_PREFIX),
  );
  if (unknownModule === undefined) return undefined;

  throw new SettingsError(
    `${origin}: the login module ${unknownModule.className} does not exist here; ${mechanism} needs ${expectedClass}`,
  );
}

const USER_OPTION_PREFIX = 'user_';

/** Converts users and their passwords to options of a login module. */
export const toJaasUserOptions = (users: Iterable<readonly [string, string]>): [string, string][] =>
  [...users].map(([user, password]) => [USER_OPTION_PREFIX + user, password]);

/** Returns the passwords by user name. A module of another mechanism has no users. */
export function readJaasPasswordsByUser(
  module: JaasModule | undefined,
  mechanism: Mechanism,
): ReadonlyMap<string, string> {
  const passwordByUser = new Map<string, string>();
  if (module?.className !== LOGIN_MODULES[mechanism]) return passwordByUser;

  for (const [name, password] of module.options) {
    if (!name.startsWith(USER_OPTION_PREFIX)) continue;
    passwordByUser.set(name.slice(USER_OPTION_PREFIX.length), password);
  }
  return passwordByUser;
}

export const withoutJaasUsers = ({ className, options }: JaasModule): JaasModule => ({
  className,
  options: new Map([...options].filter(([name]) => !name.startsWith(USER_OPTION_PREFIX))),
});

/**
 * Returns the passwords by user name, for a mechanism whose users can come only from its login
 * module. Throws SettingsError if the module is missing.
 */
export function requirePasswordsByUser(
  module: JaasModule | undefined,
  mechanism: Mechanism,
  listenerName: string,
): ReadonlyMap<string, string> {
  if (module !== undefined) return readJaasPasswordsByUser(module, mechanism);

  const name = `listener.name.${listenerName.toLowerCase()}.${mechanism.toLowerCase()}.sasl.jaas.config`;
  throw new SettingsError(
    `Listener ${listenerName} offers ${mechanism}, but no users; set ${name}=${LOGIN_MODULES[mechanism]} required user_<name>="<password>"; (as in Apache Kafka, a sasl.jaas.config without this prefix does not count)`,
  );
}

/**
 * Formats a login module as the value of `sasl.jaas.config`. The names and values of options may
 * contain any characters.
 */
export function formatJaasConfig(
  className: string,
  options: Iterable<readonly [string, string]>,
): string {
  const optionTexts = [...options].map(([name, value]) => `${quote(name)}=${quote(value)}`);
  const words = [className, 'required', ...optionTexts];
  return `${words.join(' ')};`;
}

const ESCAPES: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r' };

function quote(text: string): string {
  const escapedText = text.replaceAll(
    /["\\\n\r]/g,
    (character) => ESCAPES[character] ?? `\\${character}`,
  );
  return `"${escapedText}"`;
}
