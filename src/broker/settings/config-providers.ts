/**
 * `config.providers` (KIP-297, KIP-421): other settings may contain `${file:PATH:KEY}`,
 * `${directory:PATH:KEY}` and `${env:NAME}`, where `file`, `directory` and `env` are the configured
 * provider names. If no provider resolves a reference, its text is kept and a warning is logged.
 */
import { isAbsolute, normalize } from 'node:path';
import { readTextFile } from '../../basics/file-text.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Environment } from '../../basics/environment.ts';
import { splitCommaList } from '../../config/list.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { type Files, StorageFailure } from '../../world/files.ts';
import { parseProperties } from './properties.ts';
import type { SettingsSource } from './settings.ts';
import { InvalidConfigError } from '../../config/config-problem.ts';

/** Returns the value of a key; undefined if the key has no value. Throws SettingsError. */
type ConfigProvider = (path: string, key: string) => string | undefined;
type ProviderParameters = ReadonlyMap<string, string>;

const PROVIDERS_SETTING = 'config.providers';
const PROVIDER_PACKAGE_PREFIX = 'org.apache.kafka.common.config.provider.';
const SUPPORTED_PROVIDERS_TEXT = `FileConfigProvider, DirectoryConfigProvider or EnvVarConfigProvider of ${PROVIDER_PACKAGE_PREFIX.slice(0, -1)}`;
const SECRET_SETTING_PATTERN = /passw|jaas|secret|\.key$/i;
/** Java system property with the allowed provider classes. */
const ALLOWED_PROVIDERS_PROPERTY = 'org.apache.kafka.automatic.config.providers';
const REFERENCE_PATTERN = /\$\{([^}]*?):(?:([^}]*?):)?([^}]*?)\}/g;

/**
 * Replaces references by their values. Throws SettingsError, whose message never contains a
 * resolved value.
 */
export function resolveConfigProviders(
  sources: readonly SettingsSource[],
  environment: Environment,
  // The file system, which a caller of the library may have replaced.
  files: Files,
  onUnresolved?: (setting: string, warning: string) => void,
): readonly SettingsSource[] {
  const explicitSettings = new Map(sources.flatMap(({ values }) => [...values]));
  const names = splitCommaList(explicitSettings.get(PROVIDERS_SETTING) ?? '');
  if (names.length === 0) return sources;

  const allowedClasses = sources
    .findLast(({ systemProperties }) => systemProperties?.has(ALLOWED_PROVIDERS_PROPERTY))
    ?.systemProperties?.get(ALLOWED_PROVIDERS_PROPERTY);
  const providers = new Map(
    names.flatMap((name) => {
      const setting = `${PROVIDERS_SETTING}.${name}.class`;
      const className = explicitSettings.get(setting);
      if (className === undefined) return [];
      if (allowedClasses !== undefined && !splitCommaList(allowedClasses).includes(className)) {
        throw new SettingsError(
          `${className} is not allowed. Update System property '${ALLOWED_PROVIDERS_PROPERTY}' to allow ${className}`,
        );
      }

      const prefix = `${PROVIDERS_SETTING}.${name}.param.`;
      const parameters = new Map(
        [...explicitSettings].flatMap(([key, value]) =>
          key.startsWith(prefix) ? [[key.slice(prefix.length), value]] : [],
        ),
      );
      return [[name, createProvider(className, parameters, environment, files)] as const];
    }),
  );

  const explainUnresolved = (name: string): string => {
    if (providers.get(name) !== undefined) return 'its provider has no such value';

    const classSetting = `${PROVIDERS_SETTING}.${name}.class`;
    return `${classSetting}=${explicitSettings.get(classSetting)} is not supported; use ${SUPPORTED_PROVIDERS_TEXT}`;
  };

  return sources.map((source) => {
    const warnings = [...(source.warnings ?? [])];

    const resolveReferences = (setting: string, text: string): string =>
      text.replaceAll(
        REFERENCE_PATTERN,
        (reference, name: string, path: string | undefined, key: string) => {
          const value = providers.get(name)?.(path ?? '', key);
          if (value !== undefined) return value;
          if (!providers.has(name)) return reference;

          // An unresolved secret is an error. If the reference stayed as text, that text would be
          // the password, and anyone who can read the file would know it.
          if (SECRET_SETTING_PATTERN.test(setting) && explicitSettings.get(setting) === text) {
            throw new InvalidConfigError({
              configName: setting,
              description: `${setting} needs a value, but ${explainUnresolved(name)}`,
            });
          }

          const warning = `${setting}: ${reference} stays as it is: ${explainUnresolved(name)}`;
          onUnresolved?.(setting, warning);
          warnings.push(warning);
          return reference;
        },
      );

    const values = new Map(
      [...source.values].map(([setting, text]) => [setting, resolveReferences(setting, text)]),
    );
    return { ...source, values, warnings };
  });
}

/**
 * Creates one of Kafka's three built-in providers. Returns undefined for any other class. That is
 * no error here, because a file may declare a provider that none of its settings uses.
 */
function createProvider(
  className: string,
  parameters: ProviderParameters,
  environment: Environment,
  files: Files,
): ConfigProvider | undefined {
  switch (className.trim()) {
    case `${PROVIDER_PACKAGE_PREFIX}FileConfigProvider`:
      return createFileProvider(files, createPathFilter(parameters, files));
    case `${PROVIDER_PACKAGE_PREFIX}DirectoryConfigProvider`:
      return createDirectoryProvider(files, createPathFilter(parameters, files));
    case `${PROVIDER_PACKAGE_PREFIX}EnvVarConfigProvider`:
      return createEnvVarProvider(environment, parameters.get('allowlist.pattern'));
    default:
      return undefined;
  }
}

function createFileProvider(files: Files, isAllowed: (path: string) => boolean): ConfigProvider {
  const propertiesByPath = new Map<string, ReadonlyMap<string, string>>();
  return (path, key) => {
    if (path === '' || !isAllowed(path)) return undefined;

    const values = propertiesByPath.getOrInsertComputed(path, () =>
      parseProperties(
        readProvidedFile(files, path, `Could not read properties from file ${path}`),
        path,
      ),
    );
    return values.get(key);
  };
}

/**
 * Creates Kafka's DirectoryConfigProvider, whose keys are the file names in a directory. The value
 * is the whole content of the file, including a trailing newline.
 */
function createDirectoryProvider(
  files: Files,
  isAllowed: (path: string) => boolean,
): ConfigProvider {
  return (path, key) => {
    if (path === '' || key.includes('/') || !isAllowed(path)) return undefined;

    const file = `${path}/${key}`;
    if (files.stat(file)?.directory !== false) return undefined;
    return readProvidedFile(files, file, `Could not read file ${file} for property ${key}`);
  };
}

function createEnvVarProvider(environment: Environment, pattern = '.*'): ConfigProvider {
  const allowlistPattern = new RegExp(`^(?:${pattern})$`);
  return (path, key) => {
    if (path !== '') {
      throw new SettingsError(
        `Path is not supported for EnvVarConfigProvider, invalid value '${path}'`,
      );
    }
    return allowlistPattern.test(key) ? environment[key] : undefined;
  };
}

function readProvidedFile(files: Files, path: string, failureMessage: string): string {
  try {
    return readTextFile(files, path);
  } catch (error) {
    const reason = error instanceof StorageFailure ? error.code : getErrorMessage(error);
    throw new SettingsError(`${failureMessage}: ${reason}`);
  }
}

function createPathFilter(parameters: ProviderParameters, files: Files): (path: string) => boolean {
  const text = parameters.get('allowed.paths');
  if (text === undefined || text === '') return () => true;

  const allowedRoots = text.split(',').map((path) => normalize(path).replace(/(.)\/$/, '$1'));
  for (const path of allowedRoots) {
    if (!isAbsolute(path)) throw new SettingsError(`Path ${path} is not absolute`);
    if (files.stat(path) === undefined) throw new SettingsError(`Path ${path} does not exist`);
  }

  return (path) =>
    allowedRoots.some(
      (root) => root === '/' || normalize(path) === root || normalize(path).startsWith(`${root}/`),
    );
}
