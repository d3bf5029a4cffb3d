/** Derives the broker of `blumfeld start` from its description, a properties file and `KAFKA_...` variables. */
import { resolve } from 'node:path';
import type { Environment } from '../../basics/environment.ts';
import { createDataDirSource } from '../../broker/storage/data-dir-option.ts';
import {
  readEnvironmentSettings,
  parseTopicsFromEnvironment,
} from '../../broker/settings/environment.ts';
import {
  type KafkaImage,
  readClusterId,
  selectImageRules,
} from '../../broker/settings/image-rules.ts';
import { resolveConfigProviders } from '../../broker/settings/config-providers.ts';
import { withContainerImageSecurity } from '../../broker/security/image-security.ts';
import { DEFAULT_HOST_VARIABLE } from '../../library/default-host.ts';
import { isLoopback } from '../../server/listener-config.ts';
import { chooseDefaultHost, hasOwnListeners } from '../../broker/settings/default-listeners.ts';
import { requireBrokerProperties } from '../../broker/settings/foreign-files.ts';
import { withDerivedListeners } from '../../broker/settings/older-listeners.ts';
import { readSettingsFile } from '../../broker/settings/properties-file.ts';
import type { SettingsSource } from '../../broker/settings/settings.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { formatShellCommand } from '../../basics/shell-command.ts';
import { bracketIpv6Host } from '../../basics/host-and-port.ts';
import type { Files } from '../../world/files.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import type { ParsedArguments } from '../framework/arguments.ts';
import { withoutDirectorySettings } from '../../library/description/data-dirs.ts';
import { resolvePublishedAddress } from './container.ts';
import { findDataDirectory, buildVolumeWarnings } from '../../broker/settings/data-volumes.ts';
import { readNodeClockOffsetMs, readNodeControlFile } from '../cluster/node-control.ts';
import { readStorageFormatOptionsFromEnv } from './format-variables.ts';
import { withAuthorizerOfUsers } from './security-options.ts';
import {
  toBrokerOptions,
  toOwnRegistry,
  toSettingsSources,
  withoutUndefined,
} from '../../library/description/broker-sources.ts';
import {
  type Description,
  findOrigin,
  type OptionValues,
} from '../../library/description/description.ts';
import type { DescribedSources } from '../../library/options.ts';
import type { Flags } from '../framework/flags.ts';
import {
  getDefaultRegistryPort,
  listHostNames,
  readRegistryLogin,
  toControlConfig,
} from './control-options.ts';
import { createOptionFlags, describeArguments } from './described-command.ts';

const DEFAULT_DATA_DIR = './data';

/** The registry that a container or a profile with schemas brings. It gives way if its port is in use. */
export const toOptionalRegistry = (values: OptionValues) => ({
  port: getDefaultRegistryPort(values),
  isOptional: true,
});

export const START_FLAGS = createOptionFlags('start');

export type StartOptions = DescribedSources & {
  readonly clock: NodeClock;
  /**
   * The properties file of a manually restarted node of `blumfeld cluster`. The node writes the URL
   * of its HTTP control API to a file next to it, where the cluster's process reads it.
   */
  readonly clusterNodePropertiesFile: string | undefined;
};

/** For a broker that reads no `blumfeld.json`. */
export const parseStartOptions = (
  args: ParsedArguments<Flags>,
  environment: Environment,
  files?: Files,
  knownImage?: KafkaImage,
): StartOptions =>
  toStartOptions(
    describeArguments('start', args, environment, files),
    args.positionals,
    environment,
    files,
    knownImage,
  );

/**
 * The Docker images of Kafka differ in how they map variables to settings; with `knownImage`, only
 * that image's rules apply. Throws an Error whose message is one sentence.
 */
export function toStartOptions(
  description: Description,
  positionals: readonly string[],
  environment: Environment,
  files: Files = new NodeFiles(),
  knownImage?: KafkaImage,
): StartOptions {
  const { values, project } = description;
  const { port, forContainers, inContainer: isInContainer = false } = values;
  if (values.forApacheKafka && values.writeSettings === undefined) {
    throw new SettingsError('--for-apache-kafka needs --write-settings FILE');
  }

  if (forContainers && isInContainer) {
    throw new SettingsError(
      "--for-containers is for a broker on the host; leave it out, since other containers reach this one by the container's name",
    );
  }
  if (forContainers && values.writeSettings !== undefined) {
    throw new SettingsError(
      '--write-settings does not write the listener of --for-containers; give that flag to the start with the written file',
    );
  }

  const rules = selectImageRules(environment, positionals[0], knownImage);
  const variables = readEnvironmentSettings(environment, rules);
  const environmentSource = project ? withoutDirectorySettings(variables) : variables;
  const rawSources = collectSettingsSources(
    values.users.length === 0 ? environmentSource : withAuthorizerOfUsers(environmentSource),
    description,
    positionals,
    files,
  );
  const configuredSources = resolveConfigProviders(rawSources, environment, files);
  const publishedAddress =
    isInContainer || values.published !== undefined
      ? resolvePublishedAddress(values.published, environment)
      : undefined;

  let defaultHost = '';
  if (!isInContainer && values.host === undefined && !hasOwnListeners(configuredSources)) {
    defaultHost = forContainers
      ? 'localhost'
      : chooseDefaultHost(configuredSources, publishedAddress?.host);
  }

  const resolvedSources = withDerivedListeners(configuredSources, port, defaultHost);
  const sources = [...withContainerImageSecurity(resolvedSources, environment, files, rules)];
  if (values.host !== undefined) sources.push(createHostOverride(values.host, sources));
  if (defaultHost !== '') {
    sources.push({ ...createHostOverride(defaultHost, sources), isImplied: true });
  }

  const isTemporary = shouldUseTemporaryDir(values);
  const dataDir = isTemporary ? undefined : resolveDataDir(description, sources, files);
  if (dataDir !== undefined) sources.push(createDataDirSource(dataDir, '--data-dir', files));
  if (isInContainer) sources.push(buildVolumeWarnings(files, sources));

  const clusterId = values.clusterId ?? readClusterId(environment, rules);

  // In a container, the HTTP servers listen on all addresses, so that their ports can be published.
  const reach = {
    ...(isInContainer && !isLoopback(values.host ?? '') && { host: '' }),
    names: [...listHostNames(values), ...(publishedAddress ? [publishedAddress.host] : [])],
  };
  const control = toControlConfig(values);
  const schemaRegistry =
    toOwnRegistry(values, getDefaultRegistryPort(values)) ??
    (isInContainer && values.schemaRegistry === undefined ? toOptionalRegistry(values) : undefined);
  const [propertiesFile] = positionals;
  const nodeControl =
    propertiesFile === undefined ? undefined : readNodeControlFile(files, propertiesFile);

  // A manually restarted node of `blumfeld cluster` takes the access token of its control API from
  // the cluster, so that the cluster's process can still call it.
  const usesClusterToken = control && control.token === undefined && nodeControl !== undefined;
  const hasDefaultHost = environment[DEFAULT_HOST_VARIABLE] === 'true';

  // A restarted broker of `blumfeld cluster` goes on with the time of the other brokers.
  const clock = new NodeClock();
  if (nodeControl !== undefined && propertiesFile !== undefined) {
    clock.wallClockOffsetMs = readNodeClockOffsetMs(files, propertiesFile);
  }

  return {
    ...toBrokerOptions(description),
    sources: isTemporary ? sources.map(withoutDataDir) : sources,
    topics: [...parseTopicsFromEnvironment(environment), ...values.topics],
    clock,
    formatting: readStorageFormatOptionsFromEnv(environment),
    clusterNodePropertiesFile: usesClusterToken ? propertiesFile : undefined,
    ...withoutUndefined({
      clusterId,
      published: publishedAddress,
      hasDefaultHost: hasDefaultHost || undefined,
      control: control && { ...control, ...reach, token: control.token ?? nodeControl?.token },
      schemaRegistry: schemaRegistry && {
        ...schemaRegistry,
        ...reach,
        ...readRegistryLogin(environment),
        token: nodeControl?.token,
      },
    }),
  };
}

function collectSettingsSources(
  environmentSource: SettingsSource,
  description: Description,
  positionals: readonly string[],
  files: Files,
): SettingsSource[] {
  const straySettingName = positionals
    .find((text) => /^[a-z.]+=/.test(text) && files.stat(text) === undefined)
    ?.split('=')[0];
  if (straySettingName !== undefined) {
    throw new SettingsError(
      `${straySettingName} is not a properties file; write ${formatShellCommand('--override', `${straySettingName}=VALUE`)}`,
    );
  }

  const [propertiesFile, ...extraArgs] = positionals;
  if (extraArgs.length > 0) {
    throw new SettingsError(`One properties file is enough; what is ${extraArgs.join(' ')}?`);
  }

  const { ofProject, properties, overrides } = toSettingsSources(description);
  const fileSources =
    propertiesFile === undefined
      ? ofProject
      : [...ofProject, requireBrokerProperties(readSettingsFile(files, propertiesFile))];
  // In images of Apache Kafka the variables override the mounted file.
  return description.values.inContainer
    ? [...fileSources, environmentSource, properties, overrides]
    : [environmentSource, ...fileSources, properties, overrides];
}

/** Whether the data goes to a temporary directory. */
export function shouldUseTemporaryDir({ temporary = false, dataDir }: OptionValues): boolean {
  if (temporary && dataDir !== undefined) {
    throw new SettingsError(
      `--temporary deletes the data at the end; leave it out to keep the data in ${dataDir}`,
    );
  }
  return temporary;
}

/** Removes the data directory from the settings, so that the broker uses a temporary one. */
const withoutDataDir = (source: SettingsSource): SettingsSource => ({
  ...source,
  values: new Map([...source.values].filter(([name]) => name !== 'log.dirs' && name !== 'log.dir')),
});

/** Returns a settings source for `--host`, which replaces the host of every listener. */
function createHostOverride(host: string, sources: readonly SettingsSource[]): SettingsSource {
  const listeners =
    sources.findLast(({ values }) => values.has('listeners'))?.values.get('listeners') ??
    'PLAINTEXT://:9092';
  const address = bracketIpv6Host(host);
  const movedListeners = listeners.replaceAll(
    /:\/\/(?:\[[^\]]*\]|[^:,[]*):/g,
    () => `://${address}:`,
  );
  return { origin: '--host', values: new Map([['listeners', movedListeners]]) };
}

/** Returns undefined if only the settings name the data directory. */
function resolveDataDir(
  description: Description,
  sources: readonly SettingsSource[],
  files: Files,
): string | undefined {
  const { values, project } = description;
  if (findOrigin(description, 'dataDir')?.kind === 'flag') return values.dataDir;
  if (sources.some((source) => source.values.has('log.dirs') || source.values.has('log.dir'))) {
    return undefined;
  }

  if (project !== undefined) return project.resolveDataDir(DEFAULT_DATA_DIR);
  return values.inContainer
    ? findDataDirectory(files, resolve(DEFAULT_DATA_DIR))
    : DEFAULT_DATA_DIR;
}
