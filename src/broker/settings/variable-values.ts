/**
 * The value that a variable gives its setting. The images write their variables into a properties
 * file, so Java resolves the escapes, and reads the bytes as ISO 8859-1.
 */
import { BROKER_CONFIGS_BY_NAME } from '../../config/sources.ts';
import { parseConfigValue } from '../../config/value.ts';
import { iterateProperties } from './properties.ts';
import { withoutListenerPrefix } from './settings.ts';

export interface VariableValue {
  readonly value: string;
  /**
   * The settings in the second and later lines of the variable, which Java reads as properties of
   * their own.
   */
  readonly furtherSettings: ReadonlyMap<string, string>;
  readonly warnings: readonly string[];
}

const NO_SETTINGS: ReadonlyMap<string, string> = new Map();

export const asWritten = (text: string): VariableValue => ({
  value: text,
  furtherSettings: NO_SETTINGS,
  warnings: [],
});

const SETTING_LINE_PATTERN = /^[a-z]+(?:\.[\w-]+)+\s*=/;

/**
 * Whether the value is a path or URL. Such a value is taken as written, so that backslashes of
 * Windows and non-ASCII names survive.
 */
export const isPath = (setting: string, text: string): boolean =>
  /\.(?:dirs?|file|location|paths?|url)$/.test(setting) || /\b[A-Za-z]:\\/.test(text);

/**
 * Settings of which only the first line counts. A further line would grant rights that Apache Kafka
 * does not grant.
 */
const ONE_LINE_SETTING_PATTERN = /^super\.users$|principal\.mapping\.rules$/;

/**
 * Matches each backslash escape. Captures the character if the escape has no meaning, so that it
 * only loses its backslash.
 */
const ESCAPE_PATTERN = /\\(?:[\\tnrfu\s"'=:#!]|(.))/g;

/**
 * Whether resolving the escapes changes a password in `text`. In a JAAS config only a double
 * backslash counts, since other escapes there are usually the whitespace between options.
 */
function changesPassword(setting: string, text: string): boolean {
  const escapes: readonly string[] = text.match(/\\./g) ?? [];
  if (setting.endsWith('jaas.config')) return escapes.includes('\\\\');
  return /password$|secret/.test(setting) && escapes.some((escape) => /.[\\tnrf]/.test(escape));
}

/**
 * Returns the value that Java would read if an image wrote `text` into a properties file, with
 * warnings where that changes it. `origin` names the variable in messages, which never show the
 * value. Throws SettingsError.
 */
export function readVariableValue(setting: string, text: string, origin: string): VariableValue {
  if (isPath(setting, text)) return asWritten(text);

  const warnings: string[] = [];
  const latin1Text = Buffer.from(text).toString('latin1');
  if (latin1Text !== text) {
    warnings.push(
      `${origin} is read as ISO 8859-1, as Java reads it; write \\uXXXX for non-ASCII characters`,
    );
  }
  if (changesPassword(setting, text)) {
    warnings.push(
      `a password in ${origin} changes, since a backslash starts an escape, as in a properties file; write \\u005c for a backslash`,
    );
  } else if ([...text.matchAll(ESCAPE_PATTERN)].some(([, character]) => character !== undefined)) {
    warnings.push(`${origin} loses a backslash, as in a properties file; double it to keep it`);
  }

  const [first, ...further] = iterateProperties(`=${latin1Text}`, origin);
  const firstLine = first?.value ?? '';
  const isInsideModule = setting.endsWith('jaas.config') && !firstLine.trimEnd().endsWith(';');
  if (further.every((property) => !isInsideModule && SETTING_LINE_PATTERN.test(property.text))) {
    const furtherSettings = new Map(further.map(({ name, value }) => [name, value]));
    return { value: firstLine, furtherSettings, warnings };
  }

  const remedy = 'end each line but the last with a backslash';
  if (ONE_LINE_SETTING_PATTERN.test(setting)) {
    warnings.push(`only the first line of ${origin} counts, as in Apache Kafka; ${remedy}`);
    return { value: firstLine, furtherSettings: NO_SETTINGS, warnings };
  }

  warnings.push(
    `Apache Kafka would not admit the clients that depend on the further lines of ${origin}, since it reads only the first; ${remedy}`,
  );
  const value = [firstLine, ...further.map((property) => property.text)].join('\n');
  return { value, furtherSettings: NO_SETTINGS, warnings };
}

/** Settings that may be empty, besides lists and those whose default is empty. */
const EMPTIABLE_SETTINGS: ReadonlySet<string> = new Set([
  'allow.everyone.if.no.acl.found',
  'broker.rack',
  'delegation.token.secret.key',
  'errors.deadletterqueue.topic.name.prefix',
  'ssl.endpoint.identification.algorithm',
  'ssl.principal.mapping.rules',
  'super.users',
]);

/**
 * Whether an empty variable sets the setting to the empty value. If not, the variable counts as not
 * set, because Apache Kafka would refuse that value.
 */
export function hasMeaningWhenEmpty(setting: string): boolean {
  const name = withoutListenerPrefix(setting);
  if (EMPTIABLE_SETTINGS.has(name)) return true;

  const definition = BROKER_CONFIGS_BY_NAME.get(name);
  if (definition === undefined) return false;
  if (definition.default === '') return true;
  return definition.type === 'LIST' && parseConfigValue(definition, '').ok;
}
