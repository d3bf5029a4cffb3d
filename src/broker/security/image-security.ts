/** Derives the security settings that the start scripts of the container images would write. */
import type { Environment } from '../../basics/environment.ts';
import { splitCommaList } from '../../config/list.ts';
import {
  parseSecurityProtocolMap,
  resolveListenerProtocols,
} from '../../config/listener-protocols.ts';
import { parseSystemProperties, type SystemProperties } from '../../security/java-options.ts';
import type { Files } from '../../world/files.ts';
import { selectImageRules } from '../settings/image-rules.ts';
import type { SettingsSource } from '../settings/settings.ts';
import { CLIENT_USER_VARIABLES } from './bitnami-users.ts';
import { readBitnamiTlsSettings, readSecrets } from './image-certificates.ts';
import { readLoginSettings } from './image-logins.ts';
import { ImageVariables } from './image-variables.ts';

type SettingValues = ReadonlyMap<string, string>;

/** Java gets the options of all these variables, and a later option wins. */
const JAVA_OPTION_VARIABLES = [
  'JAVA_TOOL_OPTIONS',
  'KAFKA_HEAP_OPTS',
  'KAFKA_JVM_PERFORMANCE_OPTS',
  'KAFKA_JMX_OPTS',
  'KAFKA_LOG4J_OPTS',
  'KAFKA_OPTS',
  'EXTRA_ARGS',
];

/**
 * Returns `givenSources` together with sources for the derived settings. Throws SettingsError,
 * whose message names the variable.
 */
export function withContainerImageSecurity(
  givenSources: readonly SettingsSource[],
  environment: Environment,
  files: Files,
  rules = selectImageRules(environment),
): readonly SettingsSource[] {
  const variables = new ImageVariables(environment, files, rules);
  const systemProperties = readSystemProperties(variables);
  const protocols = listUsedProtocols(mergeValues(givenSources));
  const selectListeners = (pattern: RegExp): string[] =>
    protocols.filter(([, protocol]) => pattern.test(protocol)).map(([name]) => name.toLowerCase());

  const tlsListeners = selectListeners(/SSL$/);
  const sources =
    tlsListeners.length > 0
      ? withCertificates(givenSources, tlsListeners, variables)
      : givenSources;

  const saslListeners = selectListeners(/^SASL/);
  const values =
    saslListeners.length > 0
      ? readLoginSettings(variables, saslListeners, mergeValues(sources), systemProperties)
      : new Map<string, string>();

  const warnings = [
    ...variables.listWarnings(),
    ...(saslListeners.length > 0 ? [] : describeUnusedUsers(variables)),
  ];
  if (values.size + systemProperties.size + warnings.length === 0) return sources;

  // The source with Java's system properties comes first, so that the same property in a properties
  // file overrides the one in KAFKA_OPTS.
  return [{ ...toSource(new Map()), systemProperties, warnings }, ...sources, toSource(values)];
}

const mergeValues = (sources: readonly SettingsSource[]): SettingValues =>
  new Map(sources.flatMap(({ values }) => [...values]));

/**
 * Returns pairs of listener name and security protocol. For a node that is only a broker, they
 * include the controllers' listener, to which it connects.
 */
function listUsedProtocols(settings: SettingValues): readonly (readonly [string, string])[] {
  const isBrokerOnly = settings.get('process.roles')?.trim() === 'broker';
  const controllerListeners = splitCommaList(
    settings.get('controller.listener.names')?.toUpperCase() ?? '',
  );
  const calledProtocols = [...parseSecurityProtocolMap(settings)].filter(
    ([name]) => isBrokerOnly && name === controllerListeners[0],
  );
  return [...resolveListenerProtocols(settings), ...calledProtocols];
}

/**
 * Wraps derived settings in a source. It has `isFound`, so that unknown names only cause warnings:
 * the values may be meant for another Kafka release.
 */
const toSource = (values: SettingValues): SettingsSource => ({
  origin: 'environment',
  values,
  isFound: true,
});

const readSystemProperties = (variables: ImageVariables): SystemProperties =>
  new Map(
    JAVA_OPTION_VARIABLES.flatMap((name) => [
      ...parseSystemProperties(readJavaOptions(name, variables)),
    ]),
  );

/**
 * Returns the Java options in the variable `name`. If `NAME_FILE` names an unreadable file, that is
 * an error only for `KAFKA_OPTS`, since the file might name the user's JAAS file. For the other
 * variables it is a warning.
 */
function readJavaOptions(name: string, variables: ImageVariables): string {
  return (
    (name === 'KAFKA_OPTS' ? variables.get(name) : variables.getDespiteMissingFile(name)) ?? ''
  );
}

function withCertificates(
  sources: readonly SettingsSource[],
  tlsListeners: readonly string[],
  variables: ImageVariables,
): readonly SettingsSource[] {
  const explicitSettings = mergeValues(sources);
  const { exported, extensions } = readSecrets(variables, explicitSettings);
  const settings = new Map([...extensions, ...explicitSettings, ...exported]);
  const bitnamiSettings = readBitnamiTlsSettings(variables, tlsListeners, settings);

  const completeSource = (source: SettingsSource): SettingsSource => {
    const isEnvironment = source.written !== undefined;
    const entries = [...source.values, ...(isEnvironment ? exported : [])].map(([name, value]) => {
      const copiedFile = name.endsWith('.location') && variables.findCopiedFile(value.trim());
      return [name, copiedFile || value] as const;
    });
    return { ...source, values: new Map(entries) };
  };

  const defaults = new Map([...bitnamiSettings, ...extensions, ...exported]);
  return [toSource(defaults), ...sources.map(completeSource)];
}

function describeUnusedUsers(variables: ImageVariables): readonly string[] {
  const names = variables.selectGiven(CLIENT_USER_VARIABLES);
  return names.length === 0
    ? []
    : [`clients do not authenticate: no listener has SASL; without effect: ${names.join(', ')}`];
}
