/**
 * Collects the options of `blumfeld start` from environment variables, a properties file and flags. Flags override the other
 * sources.
 */
import { resolve } from 'node:path';
import type { Environment } from '../../basics/environment.ts';
import type { BrokerSources } from '../../broker/broker.ts';
import { MAX_WORST_CASE_SCALE, resolveWorstCaseOption, parseWorstCaseScale } from '../../broker/laboratory/worst-case-option.ts';
import { createDataDirSource } from '../../broker/storage/data-dir-option.ts';
import { readEnvironmentSettings, parseTopicSpec, parseTopicsFromEnvironment } from '../../broker/settings/environment.ts';
import { resolveConfigProviders } from '../../broker/settings/config-providers.ts';
import { withContainerImageSecurity } from '../../broker/security/image-security.ts';
import { LOG_LEVELS } from '../../server/logger.ts';
import { isLoopback } from '../../server/listener-config.ts';
import { withDerivedListeners } from '../../broker/settings/older-listeners.ts';
import { readSettingsFile } from '../../broker/settings/properties-file.ts';
import { Settings, type SettingsSource } from '../../broker/settings/settings.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { bracketIpv6Host } from '../../basics/host-and-port.ts';
import { NodeClock } from '../../world/node-clock.ts';
import { NodeFiles } from '../../world/node-files.ts';
import type { Arguments } from '../arguments.ts';
import { hostOf, oneOf, portOf, repeated, single, toggle, type Values } from '../flags.ts';
import { publishedOf } from './container.ts';
import { CONTROL_FLAGS, controlConfigOf, ownRegistryOf } from './control-options.ts';
import { dataDirectory, volumeWarnings } from './data-volumes.ts';
import { readNodeControl } from '../cluster/node-control.ts';
import { formattingOfEnvironment } from './format-variables.ts';
import { SECURITY_FLAGS, securityOptions } from './security-options.ts';

const DEFAULT_DATA_DIR = './data';

/** Flags of all commands that start brokers. */
export const BROKER_FLAGS = {
  topic: repeated('NAME[:PARTITIONS]', 'creates this topic at startup, if it does not exist'),
  override: repeated('KEY=VALUE', "sets one of Apache Kafka's settings"),
  like: single(
    'FILE',
    'behaves like the cluster of [this profile](profile.md), or like [a release](older-releases.md) from `kafka:0.11` to `kafka:4.4`',
    {
      otherwise: '`BLUMFELD_LIKE`, else Apache Kafka 4.4',
    },
  ),
  'like-production': toggle("uses Apache Kafka's defaults instead of [those for development](settings.md)"),
  ...SECURITY_FLAGS,
};

/** `blumfeld prove` lacks these flags. */
export const WORST_CASE_FLAGS = {
  'worst-case': toggle('takes each step as late as Apache Kafka may, so that races show every time', {
    otherwise: '`BLUMFELD_WORST_CASE`',
  }),
  'worst-case-scale': single(
    'FACTOR',
    `like \`--worst-case\`, and multiplies its delays by up to ${MAX_WORST_CASE_SCALE}; 0 turns it off`,
    { parse: parseWorstCaseScale },
  ),
};

/** Flags of `blumfeld start` and `blumfeld cluster`. */
export const NODE_FLAGS = {
  temporary: toggle('keeps the data in a new temporary directory, and deletes it at the end'),
  'stop-at-eof': toggle('also stops when standard input ends, and so with the program that started it'),
  requests: toggle('[records requests](testing.md#requests) from startup on, instead of from the first call that returns them'),
  ...BROKER_FLAGS,
  ...WORST_CASE_FLAGS,
  property: repeated('KEY=VALUE', 'like a line of a properties file: an unknown setting causes only a warning'),
  'log-level': single('LEVEL', '`error`, `warn`, `info` or `debug`', { parse: oneOf(LOG_LEVELS), default: 'warn' }),
  ...CONTROL_FLAGS,
};

/** The options of `Broker.start` that a flag of the same name sets. `blumfeld cluster` passes them on to its nodes. */
export function optionsOfFlags(
  values: Values<typeof BROKER_FLAGS> & Partial<Values<typeof WORST_CASE_FLAGS>> & { readonly requests?: boolean },
  environment: Environment,
) {
  // The variable is for the container image, whose users seldom set flags.
  const like = values.like ?? environment['BLUMFELD_LIKE'] ?? '';
  return {
    likeProduction: values['like-production'],
    ...(like === '' ? {} : { like }),
    ...resolveWorstCaseOption(values['worst-case-scale'] ?? (values['worst-case'] || undefined), environment),
    requests: values.requests === true,
  };
}

export const START_FLAGS = {
  port: single('N', 'port of the first listener; 0 selects a free port', { parse: portOf, otherwise: '`listeners`, else 9092' }),
  host: single('HOST', 'address or name of this machine for all listeners', { otherwise: '`listeners`, else all addresses' }),
  'data-dir': single('DIR', 'data directory', { otherwise: `\`log.dirs\` or \`log.dir\`, else \`${DEFAULT_DATA_DIR}\`` }),
  ...NODE_FLAGS,
  'ready-file': single('FILE', 'file that exists while the broker serves clients, with its addresses'),
  'in-container': toggle('behaves like [the image](image.md): variables override the file, and outside clients get `localhost`'),
  published: single('HOST[:PORT]', 'address to advertise to clients that connect through a published port of the container', {
    otherwise: '`localhost`, and the port to which the client connected',
  }),
  'write-settings': single('FILE', 'writes all settings to this properties file instead of starting a broker'),
};

export type StartOptions = BrokerSources & {
  readonly clock: NodeClock;
  /** The path of a file that exists while the broker serves clients. */
  readonly readyFile: string | undefined;
  /**
   * The properties file of a manually restarted node of `blumfeld cluster`. The cluster finds the node's control interface
   * through a file next to it.
   */
  readonly clusterFile: string | undefined;
  readonly isInContainer: boolean;
  readonly stopAtEof: boolean;
  /** If defined, the command writes the settings to this file and does not start a broker. */
  readonly settingsFile: string | undefined;
};

/** Throws an Error whose message is one sentence. */
export function startOptions({ values, positionals }: Arguments<typeof START_FLAGS>, environment: Environment): StartOptions {
  const { 'log-level': logLevel, 'like-production': likeProduction, port, 'in-container': isInContainer } = values;
  const files = new NodeFiles();
  const written = sourcesOf(environment, positionals, values, isInContainer);
  const given = resolveConfigProviders(written, environment, files);
  const sources = [...withContainerImageSecurity(withDerivedListeners(given, port), environment, files)];
  if (values.host !== undefined) sources.push(onHost(values.host, sources));
  const isTemporary = isTemporaryOf(values);
  const dataDir = isTemporary ? undefined : (values['data-dir'] ?? defaultDataDir(sources, likeProduction, isInContainer));
  if (dataDir !== undefined) sources.push(createDataDirSource(dataDir, '--data-dir', files));
  if (isInContainer) sources.push(volumeWarnings(files, sources));
  const clusterId = ['CLUSTER_ID', 'KAFKA_CLUSTER_ID', 'KAFKA_KRAFT_CLUSTER_ID'].map((name) => environment[name]).find(Boolean);
  const published = isInContainer || values.published !== undefined ? publishedOf(values.published ?? 'localhost') : undefined;
  const isExposed = isInContainer && !isLoopback(values.host ?? '');
  const control = controlConfigOf(values, environment, { isExposed, published });
  const [file] = positionals;
  const node = file === undefined ? undefined : readNodeControl(files, file);
  const { schemaRegistry } = ownRegistryOf(values, environment, { isInContainer, isExposed });
  // A manually restarted node of `blumfeld cluster` uses the token of the cluster.
  const ofCluster = control === undefined || control.token !== undefined ? undefined : node;
  return {
    sources: isTemporary ? sources.map(withoutDataDir) : sources,
    topics: [...parseTopicsFromEnvironment(environment), ...values.topic.map((text) => parseTopicSpec(text, '--topic'))],
    clock: new NodeClock(),
    logLevel,
    ...optionsOfFlags(values, environment),
    readyFile: values['ready-file'],
    isInContainer,
    stopAtEof: values['stop-at-eof'],
    settingsFile: values['write-settings'],
    formatting: formattingOfEnvironment(environment),
    ...securityOptions(values, environment, files),
    ...(schemaRegistry && { schemaRegistry: { ...schemaRegistry, ...(node && { token: node.token }) } }),
    ...(published === undefined ? {} : { published }),
    ...(port === undefined ? {} : { port }),
    ...(control === undefined ? {} : { control: ofCluster === undefined ? control : { ...control, token: ofCluster.token } }),
    clusterFile: ofCluster === undefined ? undefined : file,
    ...(clusterId === undefined ? {} : { clusterId }),
  };
}

function sourcesOf(
  environment: Environment,
  positionals: readonly string[],
  flags: SettingFlags,
  isInContainer: boolean,
): SettingsSource[] {
  // Parses the overrides first, because a stray argument may be part of a secret, which error messages must not show.
  const typed = sourcesOfFlags(flags);
  const files = new NodeFiles();
  const setting = positionals.find((text) => /^[a-z.]+=/.test(text) && files.stat(text) === undefined)?.split('=')[0];
  if (setting !== undefined) throw new SettingsError(`${setting} is not a properties file; write --override ${setting}=VALUE`);
  const [file, ...more] = positionals;
  if (more.length > 0) throw new SettingsError(`One properties file is enough; what is ${more.join(' ')}?`);
  const read = file === undefined ? [] : [readSettingsFile(files, file)];
  const variables = readEnvironmentSettings(environment);
  // In images of Apache Kafka the variables override the mounted file.
  return isInContainer ? [...read, variables, ...typed] : [variables, ...read, ...typed];
}

type SettingFlags = Pick<Values<typeof NODE_FLAGS>, 'property' | 'override'>;

export function sourcesOfFlags({ property, override }: SettingFlags): [properties: SettingsSource, overrides: SettingsSource] {
  return [{ ...sourceOfFlag('--property', property), isFound: true }, sourceOfFlag('--override', override)];
}

export const sourceOfFlag = (flag: string, texts: readonly string[]): SettingsSource => ({
  origin: flag,
  values: new Map(texts.map((text) => settingOf(text, flag))),
});

/** A malformed setting may contain a secret, so the error shows only its name. */
function settingOf(text: string, flag: string): [string, string] {
  const at = text.indexOf('=');
  if (at > 0) return [text.slice(0, at).trim(), text.slice(at + 1)];
  const name = /^[a-z]+(?:\.[a-z]+)+/.exec(text)?.[0];
  throw new SettingsError(`${flag} ${name === undefined ? '' : `${name} `}is not a setting; write KEY=VALUE`);
}

/** Whether the data goes to a temporary directory. */
export function isTemporaryOf(values: { readonly temporary: boolean; readonly 'data-dir': string | undefined }): boolean {
  if (values.temporary && values['data-dir'] !== undefined)
    throw new SettingsError(`--temporary deletes the data at the end; leave it out to keep the data in ${values['data-dir']}`);
  return values.temporary;
}

/** A broker without a data directory in its settings uses a temporary one. */
const withoutDataDir = (source: SettingsSource): SettingsSource => ({
  ...source,
  values: new Map([...source.values].filter(([name]) => name !== 'log.dirs' && name !== 'log.dir')),
});

/** Moves all listeners to one address. */
function onHost(host: string, sources: readonly SettingsSource[]): SettingsSource {
  const listeners = sources.findLast(({ values }) => values.has('listeners'))?.values.get('listeners') ?? 'PLAINTEXT://:9092';
  const address = bracketIpv6Host(hostOf(host));
  const values = new Map([['listeners', listeners.replaceAll(/:\/\/(?:\[[^\]]*\]|[^:,[]*):/g, () => `://${address}:`)]]);
  return { origin: '--host', values };
}

/**
 * Returns the default data directory, or undefined if the settings contain one. With --like-production, the default is Apache
 * Kafka's.
 */
function defaultDataDir(sources: readonly SettingsSource[], likeProduction: boolean, isInContainer: boolean): string | undefined {
  if (sources.some(({ values }) => values.has('log.dirs') || values.has('log.dir'))) return undefined;
  const usual = likeProduction ? (new Settings([]).list('log.dir')[0] ?? DEFAULT_DATA_DIR) : DEFAULT_DATA_DIR;
  return isInContainer ? dataDirectory(new NodeFiles(), resolve(usual)) : usual;
}
