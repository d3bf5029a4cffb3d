/**
 * Collects the options of `blumfeld start` from environment variables, a properties file and flags.
 * Flags override the other sources.
 */
import { resolve } from 'node:path';
import type { Environment } from '../../basics/environment.ts';
import type { BrokerSources } from '../../library/broker.ts';
import {
  MAX_WORST_CASE_SCALE,
  formatDelaySelection,
  parseDelaySelection,
} from '../../lab/worst-case/selection.ts';
import { resolveWorstCaseOption } from '../../library/laboratory/worst-case-option.ts';
import { createDataDirSource } from '../../broker/storage/data-dir-option.ts';
import {
  readEnvironmentSettings,
  parseTopicSpec,
  parseTopicsFromEnvironment,
} from '../../broker/settings/environment.ts';
import {
  type KafkaImage,
  readClusterId,
  selectImageRules,
} from '../../broker/settings/image-rules.ts';
import { resolveConfigProviders } from '../../broker/settings/config-providers.ts';
import { withContainerImageSecurity } from '../../broker/security/image-security.ts';
import { LOG_LEVELS } from '../../server/logger.ts';
import { DEFAULT_HOST_VARIABLE } from '../../library/default-host.ts';
import { isLoopback } from '../../server/listener-config.ts';
import { chooseDefaultHost, hasOwnListeners } from '../../broker/settings/default-listeners.ts';
import { requireBrokerProperties } from '../../broker/settings/foreign-files.ts';
import { withDerivedListeners } from '../../broker/settings/older-listeners.ts';
import { readSettingsFile } from '../../broker/settings/properties-file.ts';
import type { SettingsSource } from '../../broker/settings/settings.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { formatShellCommand } from '../../basics/shell-command.ts';
import { bracketIpv6Host, parseAddress } from '../../basics/host-and-port.ts';
import type { Files } from '../../world/files.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import type { ParsedArguments } from '../framework/arguments.ts';
import {
  parseHost,
  createChoiceParser,
  parsePort,
  optionalValueFlag,
  repeatableFlag,
  valueFlag,
  booleanFlag,
  type FlagValues,
} from '../framework/flags.ts';
import { withoutDirectorySettings } from '../background/data-dirs.ts';
import type { AppliedProject } from '../project/applied-project.ts';
import { PROJECT_FLAGS } from '../project/location.ts';
import { resolvePublishedAddress } from './container.ts';
import {
  CONTROL_FLAGS,
  parseControlConfig,
  parseBuiltInRegistryConfig,
} from './control-options.ts';
import { findDataDirectory, buildVolumeWarnings } from '../../broker/settings/data-volumes.ts';
import { readNodeClockOffsetMs, readNodeControlFile } from '../cluster/node-control.ts';
import { readStorageFormatOptionsFromEnv } from './format-variables.ts';
import { SECURITY_FLAGS, parseSecurityOptions, withAuthorizerOfUsers } from './security-options.ts';

const DEFAULT_DATA_DIR = './data';

/** Flags of all commands that start brokers. */
export const BROKER_FLAGS = {
  ...PROJECT_FLAGS,
  topic: repeatableFlag('NAME[:PARTITIONS]', 'creates this topic at startup, if it does not exist'),
  override: repeatableFlag('KEY=VALUE', "sets one of Apache Kafka's settings"),
  like: valueFlag(
    'FILE',
    'behaves like the cluster of [this profile](profile.md), or like [a release](older-releases.md) from `kafka:0.11` to `kafka:4.4`',
    {
      defaultDescription: '`BLUMFELD_LIKE`, else Apache Kafka 4.4',
    },
  ),
  'kafka-defaults': booleanFlag(
    "uses Apache Kafka's defaults instead of [those for development](settings.md); groups and transactions then need three brokers",
  ),
  ...SECURITY_FLAGS,
};

/**
 * The flags for `--worst-case`. They are not in `BROKER_FLAGS`, because `blumfeld prove` does not
 * take them.
 */
export const WORST_CASE_FLAGS = {
  'worst-case': optionalValueFlag(
    'DELAYS',
    'takes each step as late as Apache Kafka may, so that races show; [selects delays](worst-case.md#delays-by-name) such as `-coordinators,+commit`',
    {
      parse: (text, flag) => parseDelaySelection(text || true, flag),
      defaultDescription: '`BLUMFELD_WORST_CASE`',
    },
  ),
  'worst-case-scale': valueFlag(
    'FACTOR',
    `like \`--worst-case\`, and multiplies its delays by up to ${MAX_WORST_CASE_SCALE}; 0 turns it off`,
    {
      parse: parseDelaySelection,
      findMistake: (text) =>
        text === '' ? 'has an empty value, which turns the delays off; write a factor' : undefined,
    },
  ),
};

export const FOR_CONTAINERS_FLAG = optionalValueFlag(
  'HOST:PORT',
  'also serves [containers on this machine](../containers.md): at this address, or else at `host.docker.internal` and a port of their own',
  { parse: parseContainerAddress },
);

/** The host has to be a name, because containers get it from `extra_hosts`. */
function parseContainerAddress(text: string, flag: string): true | string {
  if (text === '') return true;

  const isValid =
    /^(?!localhost:)[a-z][\w.-]*:\d+$/i.test(text) && parseAddress(text) !== undefined;
  if (isValid) return text;
  throw new SettingsError(
    `${flag}=${text} is no address for containers; write the name and the port that they use, such as kafka:29092`,
  );
}

/** Flags of `blumfeld start` and `blumfeld cluster`. */
export const NODE_FLAGS = {
  temporary: booleanFlag('keeps the data in a new temporary directory, and deletes it at the end'),
  'stop-at-eof': booleanFlag(
    'also stops when standard input ends, and so with the program that started it',
  ),
  requests: booleanFlag(
    '[records requests](testing.md#requests) from startup on, instead of from the first call that returns them',
  ),
  'for-containers': FOR_CONTAINERS_FLAG,
  ...BROKER_FLAGS,
  ...WORST_CASE_FLAGS,
  property: repeatableFlag(
    'KEY=VALUE',
    'like a line of a properties file: an unknown setting causes only a warning',
  ),
  'log-level': valueFlag('LEVEL', '`error`, `warn`, `info` or `debug`', {
    parse: createChoiceParser(LOG_LEVELS),
    default: 'warn',
  }),
  ...CONTROL_FLAGS,
};

/**
 * The options of `Broker.start` that a flag of the same name sets. `blumfeld cluster` passes them
 * on to its nodes.
 */
export function parseNodeOptions(
  values: FlagValues<typeof BROKER_FLAGS> &
    Partial<FlagValues<typeof WORST_CASE_FLAGS>> & { readonly requests?: boolean },
  environment: Environment,
) {
  // BLUMFELD_LIKE is for the container image, whose users seldom set flags.
  const imitatedSystem = values.like ?? environment['BLUMFELD_LIKE'] ?? '';
  const delaySelection = values['worst-case'] ?? values['worst-case-scale'];
  const worstCaseFlag =
    delaySelection &&
    formatDelaySelection({
      ...delaySelection,
      scale: (values['worst-case-scale'] ?? delaySelection).scale,
    });

  return {
    kafkaDefaults: values['kafka-defaults'],
    ...(imitatedSystem === '' ? {} : { like: imitatedSystem }),
    ...resolveWorstCaseOption(worstCaseFlag, environment),
    requests: values.requests === true,
  };
}

export const START_FLAGS = {
  port: valueFlag('N', 'port of the first listener; 0 selects a free port', {
    parse: parsePort,
    defaultDescription: '`listeners`, else 9092',
  }),
  host: valueFlag(
    'HOST',
    'address or name of this machine for all listeners; `0.0.0.0` selects all',
    {
      defaultDescription:
        '`listeners`, else `localhost`, [unless the settings name another host](image.md#listeners)',
    },
  ),
  'data-dir': valueFlag('DIR', 'data directory', {
    defaultDescription: `\`log.dirs\` or \`log.dir\`, else \`${DEFAULT_DATA_DIR}\``,
  }),
  ...NODE_FLAGS,
  'ready-file': valueFlag(
    'FILE',
    'file that exists while the broker serves clients, with its addresses',
  ),
  'in-container': booleanFlag(
    'behaves like [the image](image.md): variables override the file, and outside clients get `localhost`',
  ),
  published: valueFlag(
    'HOST[:PORT]',
    'address to advertise to clients that connect through a published port of the container',
    {
      defaultDescription: '`localhost`, and the port to which the client connected',
      findMistake: (text) =>
        /^\d{1,5}$/.test(text)
          ? `takes ${text} for a host; for a port, write localhost:${text}`
          : undefined,
    },
  ),
  'write-settings': valueFlag(
    'FILE',
    'writes the settings to this properties file instead of starting a broker',
    { writesFile: 'after-reading' },
  ),
  'for-apache-kafka': booleanFlag(
    'with `--write-settings`: adds what [Apache Kafka needs](cluster.md#migrate-to-apache-kafka), and names what it ignores',
  ),
};

/** `BrokerSources` are the parsed options of a broker, with the sources of its settings. */
export type StartOptions = BrokerSources & {
  readonly clock: NodeClock;
  /** The path of a file that exists while the broker serves clients. */
  readonly readyFile: string | undefined;
  /**
   * The properties file of a manually restarted node of `blumfeld cluster`. The node writes the URL
   * of its HTTP control API to a file next to it, where the cluster's process reads it.
   */
  readonly clusterNodePropertiesFile: string | undefined;
  readonly isInContainer: boolean;
  readonly stopAtEof: boolean;
  /** If defined, the command writes the settings to this file and does not start a broker. */
  readonly settingsOutputFile: string | undefined;
  readonly isForApacheKafka: boolean;
};

/**
 * Parses the flags, the properties file and the environment. The Docker images of Kafka differ in
 * how they map variables to settings; with `knownImage`, only that image's rules apply. Throws an
 * Error whose message is one sentence.
 */
export function parseStartOptions(
  { values, positionals, project }: ParsedArguments<typeof START_FLAGS>,
  environment: Environment,
  files: Files = new NodeFiles(),
  knownImage?: KafkaImage,
): StartOptions {
  if (values['for-apache-kafka'] && values['write-settings'] === undefined) {
    throw new SettingsError('--for-apache-kafka needs --write-settings FILE');
  }

  const forContainers = values['for-containers'];
  if (forContainers && values['in-container']) {
    throw new SettingsError(
      "--for-containers is for a broker on the host; leave it out, since other containers reach this one by the container's name",
    );
  }
  if (forContainers && values['write-settings'] !== undefined) {
    throw new SettingsError(
      '--write-settings does not write the listener of --for-containers; give that flag to the start with the written file',
    );
  }

  const { 'log-level': logLevel, port, 'in-container': isInContainer } = values;
  const nodeOptions = parseNodeOptions(values, environment);

  const rules = selectImageRules(environment, positionals[0], knownImage);
  const variables = readEnvironmentSettings(environment, rules);
  const environmentSource = project ? withoutDirectorySettings(variables) : variables;
  const rawSources = collectSettingsSources(
    withAuthorizerOfUsers(environmentSource, values),
    positionals,
    values,
    isInContainer,
    files,
    project?.settings,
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
  const dataDir = isTemporary
    ? undefined
    : (values['data-dir'] ?? resolveDefaultDataDir(sources, isInContainer, files, project));
  if (dataDir !== undefined) sources.push(createDataDirSource(dataDir, '--data-dir', files));
  if (isInContainer) sources.push(buildVolumeWarnings(files, sources));

  const clusterId = project?.clusterId ?? readClusterId(environment, rules);

  const isReachableFromOutside = isInContainer && !isLoopback(values.host ?? '');
  const control = parseControlConfig(values, environment, {
    isExposed: isReachableFromOutside,
    publishedAddress,
  });
  const [propertiesFile] = positionals;
  const nodeControl =
    propertiesFile === undefined ? undefined : readNodeControlFile(files, propertiesFile);
  const { schemaRegistry } = parseBuiltInRegistryConfig(values, environment, {
    isInContainer,
    isExposed: isReachableFromOutside,
    publishedAddress,
  });

  // A manually restarted node of `blumfeld cluster` takes the access token of its control API from
  // the cluster, so that the cluster's process can still call it.
  const needsToken = control !== undefined && control.token === undefined;
  const usesClusterToken = needsToken && nodeControl !== undefined;
  const effectiveControl = usesClusterToken ? { ...control, token: nodeControl.token } : control;
  const hasDefaultHost =
    nodeControl?.hasDefaultHost ?? environment[DEFAULT_HOST_VARIABLE] === 'true';

  // A restarted broker of `blumfeld cluster` goes on with the time of the other brokers.
  const clock = new NodeClock();
  if (nodeControl !== undefined && propertiesFile !== undefined) {
    clock.wallClockOffsetMs = readNodeClockOffsetMs(files, propertiesFile);
  }

  return {
    sources: isTemporary ? sources.map(withoutDataDir) : sources,
    topics: [
      ...parseTopicsFromEnvironment(environment),
      ...values.topic.map((text) => parseTopicSpec(text, '--topic')),
    ],
    clock,
    logLevel,
    ...nodeOptions,
    readyFile: values['ready-file'],
    isInContainer,
    stopAtEof: values['stop-at-eof'],
    settingsOutputFile: values['write-settings'],
    isForApacheKafka: values['for-apache-kafka'],
    formatting: readStorageFormatOptionsFromEnv(environment),
    ...parseSecurityOptions(values, environment, files),
    ...(schemaRegistry && {
      schemaRegistry: { ...schemaRegistry, ...(nodeControl && { token: nodeControl.token }) },
    }),
    ...(publishedAddress === undefined ? {} : { published: publishedAddress }),
    ...(port === undefined ? {} : { port }),
    ...(hasDefaultHost ? { hasDefaultHost } : {}),
    ...(forContainers ? { forContainers } : {}),
    ...(effectiveControl === undefined ? {} : { control: effectiveControl }),
    clusterNodePropertiesFile: usesClusterToken ? propertiesFile : undefined,
    ...(clusterId === undefined ? {} : { clusterId }),
  };
}

function collectSettingsSources(
  environmentSource: SettingsSource,
  positionals: readonly string[],
  flags: SettingFlags,
  isInContainer: boolean,
  files: Files,
  projectSource: SettingsSource | undefined,
): SettingsSource[] {
  // Parses the overrides first, because a stray argument may be part of a secret, which error
  // messages must not show.
  const flagSources = parseSettingFlags(flags);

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

  const fileSources = [
    projectSource,
    propertiesFile === undefined
      ? undefined
      : requireBrokerProperties(readSettingsFile(files, propertiesFile)),
  ].filter((source) => source !== undefined);
  // In images of Apache Kafka the variables override the mounted file.
  return isInContainer
    ? [...fileSources, environmentSource, ...flagSources]
    : [environmentSource, ...fileSources, ...flagSources];
}

type SettingFlags = Pick<FlagValues<typeof NODE_FLAGS>, 'property' | 'override'>;

export function parseSettingFlags({
  property,
  override,
}: SettingFlags): [properties: SettingsSource, overrides: SettingsSource] {
  return [
    { ...parseFlagSettingsSource('--property', property), isFound: true },
    parseFlagSettingsSource('--override', override),
  ];
}

export const parseFlagSettingsSource = (
  flag: string,
  texts: readonly string[],
): SettingsSource => ({
  origin: flag,
  values: new Map(texts.map((text) => parseSetting(text, flag))),
});

/**
 * Parses `KEY=VALUE`. A malformed setting may contain a secret, so the error shows only its name.
 */
function parseSetting(text: string, flag: string): [string, string] {
  const equalsIndex = text.indexOf('=');
  if (equalsIndex > 0) return [text.slice(0, equalsIndex).trim(), text.slice(equalsIndex + 1)];

  const name = /^[a-z]+(?:\.[a-z]+)+/.exec(text)?.[0];
  const subject = name === undefined ? flag : `${flag} ${name}`;
  throw new SettingsError(`${subject} is not a setting; write KEY=VALUE`);
}

/** Whether the data goes to a temporary directory. */
export function shouldUseTemporaryDir(values: {
  readonly temporary: boolean;
  readonly 'data-dir': string | undefined;
}): boolean {
  if (values.temporary && values['data-dir'] !== undefined) {
    throw new SettingsError(
      `--temporary deletes the data at the end; leave it out to keep the data in ${values['data-dir']}`,
    );
  }
  return values.temporary;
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
  const address = bracketIpv6Host(parseHost(host));
  const movedListeners = listeners.replaceAll(
    /:\/\/(?:\[[^\]]*\]|[^:,[]*):/g,
    () => `://${address}:`,
  );
  return { origin: '--host', values: new Map([['listeners', movedListeners]]) };
}

/** Returns the default data directory, or undefined if the settings contain one. */
function resolveDefaultDataDir(
  sources: readonly SettingsSource[],
  isInContainer: boolean,
  files: Files,
  project: AppliedProject | undefined,
): string | undefined {
  if (sources.some(({ values }) => values.has('log.dirs') || values.has('log.dir'))) {
    return undefined;
  }

  if (project !== undefined) return project.resolveDataDir(DEFAULT_DATA_DIR);
  return isInContainer ? findDataDirectory(files, resolve(DEFAULT_DATA_DIR)) : DEFAULT_DATA_DIR;
}
