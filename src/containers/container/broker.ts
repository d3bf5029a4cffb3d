/** Starts the broker of a container in this process, with the settings that the image would use. */
import { join } from 'node:path';
import { getErrorMessage } from '../../basics/thrown.ts';
import { hasMultipleControllers } from '../../broker/roles.ts';
import { withDerivedListeners } from '../../broker/settings/older-listeners.ts';
import { Settings, type SettingsSource } from '../../broker/settings/settings.ts';
import { DIRECTORY_SETTINGS } from '../../config/directory-settings.ts';
import { splitCommaList } from '../../config/list.ts';
import { INITIAL_REBALANCE_DELAY_SETTINGS } from '../../config/rebalance-delays.ts';
import { formatDelayExclusion } from '../../lab/worst-case/selection.ts';
import { Broker, type BrokerSources } from '../../library/broker.ts';
import { formatKafkaReadyLines } from '../../server/kafka-ready-lines.ts';
import { isLoopback, parseListenerConfigs } from '../../server/listener-config.ts';
import { createLogger } from '../../server/logger.ts';
import { SecurityProtocol } from '../../wire/security-protocol.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import type { CommandLine } from '../command-line.ts';
import { type Container, type ContainerServer, EXIT_CODE_AFTER } from './container.ts';
import { createUnsupportedError } from '../failures.ts';
import {
  describeIgnoredPropertiesFiles,
  findMissingVariable,
  listDefaultDataDirectories,
  listPropertiesFiles,
  withImagePresets,
} from '../image-presets.ts';
import { findImageScripts, selectRelease } from '../images.ts';
import type { RunOutcome } from '../run-outcome.ts';

export interface ServerContext {
  /**
   * The broker options that result from the flags of `blumfeld run`. Some of them also apply to the
   * brokers of containers.
   */
  readonly runBroker: BrokerSources;
  /**
   * If present, a container's own initial rebalance delay takes precedence over the one that
   * `blumfeld run` would set. Each delay that is kept in this way is added to the set, as
   * `name=value`.
   */
  readonly keptDelays?: Set<string>;
  /**
   * The images from `--testcontainers=IMAGE`, whose containers Blumfeld replaces with brokers,
   * besides the images that it knows.
   */
  readonly furtherImages: readonly string[];
  readonly commandLine: CommandLine;
  readonly listContainers: () => readonly Container[];
  /** Aborted when `blumfeld run` ends. */
  readonly signal: AbortSignal;
  /** Prints a warning to the user, but each message only once. */
  readonly warn: (message: string) => void;
  readonly outcome: RunOutcome;
}

/**
 * Warnings that the variables of the Testcontainers libraries always cause. They go only to the
 * container's log, and not to the user.
 */
const EXPECTED_WARNING_PATTERN =
  /no ZooKeeper|Apache Kafka has no such settings|may not have empty entries/;

export async function startContainerBroker(
  container: Container,
  context: ServerContext,
): Promise<ContainerServer> {
  const { runBroker, warn } = context;
  const { image } = container.member;
  const { sources, topics, formatting, clusterId } = readImageOptions(container, context);
  // Leave out the source `--data-dir`. It has the default directory of Blumfeld's own image, and
  // not that of the container's image.
  const ownSources = sources.filter(({ origin }) => origin !== '--data-dir');
  const values = new Map(ownSources.flatMap((source) => [...source.values]));
  const hasZooKeeper = values.has('zookeeper.connect');
  const like =
    runBroker.like ?? (await selectRelease(image, hasZooKeeper, warn, context.furtherImages));
  const settings = new Settings(withDerivedListeners(sources), { like });

  refuseCluster(container, settings, context);
  const dataDir = chooseDataDir(container, values);

  const missingVariable = findMissingVariable(image, container.variables, values);
  if (missingVariable !== undefined) {
    warn(`the real image ${image} would not start, because the container lacks ${missingVariable}`);
  }

  const { clientListeners, advertisedByListener } = parseListenerConfigs(settings);
  container.ports.unadvertisedPorts = clientListeners
    .filter(({ name }) => !advertisedByListener.has(name))
    .map(({ port }) => port);

  const clock = new NodeClock();
  const log = createLogger(clock, (line) => {
    container.log.write('stdout', line);
    const message = line.replace(/^\S+ \S+ /, '').trim();
    if (!EXPECTED_WARNING_PATTERN.test(message)) warn(`${image}: ${message}`);
  });

  const broker = await Broker.startFrom({
    ...(like && { like }),
    ...chooseRunSettings(values, context),
    kafkaDefaults: runBroker.kafkaDefaults === true,
    ...(runBroker.schemaRegistry?.schemas && {
      schemaRegistry: { ...runBroker.schemaRegistry, port: 0 },
    }),
    baseSources: [...sources.map(withoutDirectories), ...listChangedSettings(container)],
    topics: [...runBroker.topics, ...topics],
    formatting,
    ...(clusterId && { clusterId }),
    dataDir,
    // The data is always temporary: named volumes end with the run, too, and `chooseDataDir`
    // refuses bind mounts.
    isTemporaryPath: () => true,
    configuredFiles: container.files,
    world: { network: container.ports.createBrokerNetwork(() => container.buildOwnRoutes()) },
    log,
    logLevel: 'warn',
    onFatal: (reason) => {
      warn(`the broker of ${image} failed: ${reason.message}`);
      container.stop(EXIT_CODE_AFTER.failure).catch((error) => warn(getErrorMessage(error)));
    },
  });

  const readyLines = formatKafkaReadyLines(broker.nodeId, new Date(clock.now()));
  const title = `Blumfeld serves this container${like === undefined ? '' : `, like ${like}`}\n`;
  for (const line of [title, ...readyLines.split(/(?<=\n)/)]) container.log.write('stdout', line);
  if (!hasZooKeeper) return broker;
  return {
    stop: () => broker.stop(),
    zooKeeperBroker: {
      nodeId: broker.nodeId,
      findPlaintextPort: () => findPlaintextPort(settings),
    },
  };
}

function chooseRunSettings(
  containerValues: ReadonlyMap<string, string>,
  { runBroker, keptDelays }: ServerContext,
): Pick<BrokerSources, 'worstCase' | 'sources'> {
  const { worstCase = false } = runBroker;
  const overrides = runBroker.sources.filter(({ origin }) => origin === '--override');
  const ownDelays = [...containerValues].filter(
    ([name]) =>
      INITIAL_REBALANCE_DELAY_SETTINGS.includes(name) &&
      !overrides.some(({ values }) => values.has(name)),
  );
  if (keptDelays === undefined || ownDelays.length === 0) return { worstCase, sources: overrides };

  for (const [name, value] of ownDelays) keptDelays.add(`${name}=${value}`);
  return {
    // Exclude the rebalance delay from `--worst-case`. Otherwise the flags that a failure report
    // suggests for repeating the run would override the container's own delay.
    worstCase: worstCase && formatDelayExclusion(worstCase, 'rebalance'),
    sources: [{ origin: 'the container', values: new Map(ownDelays) }, ...overrides],
  };
}

const findPlaintextPort = (settings: Settings): number | undefined =>
  parseListenerConfigs(settings).clientListeners.find(
    ({ securityProtocol }) => securityProtocol === SecurityProtocol.PLAINTEXT,
  )?.port;

function listChangedSettings({ changedAdvertisedListeners }: Container): SettingsSource[] {
  if (changedAdvertisedListeners === undefined) return [];
  return [
    {
      origin: 'kafka-configs',
      values: new Map([['advertised.listeners', changedAdvertisedListeners]]),
    },
  ];
}

function readImageOptions(container: Container, context: ServerContext): BrokerSources {
  const { files, member, variables, hasImagePresets } = container;
  const image = findImageScripts(member.image);
  const propertiesFile = listPropertiesFiles(image).find((path) => files.isFile(path));
  const ignoredFiles = describeIgnoredPropertiesFiles(image, files);
  if (ignoredFiles !== undefined) context.warn(`the broker of ${member.image} ${ignoredFiles}`);

  const allVariables = hasImagePresets
    ? withImagePresets(member.image, variables, propertiesFile !== undefined)
    : variables;
  return context.commandLine.readStartOptions(propertiesFile, allVariables, files, image);
}

function withoutDirectories(source: SettingsSource): SettingsSource {
  const values = new Map(source.values);
  for (const name of DIRECTORY_SETTINGS) values.delete(name);
  return { ...source, values };
}

function refuseCluster(container: Container, settings: Settings, context: ServerContext): void {
  const zooKeeper = findSharedZooKeeper(container);
  const usesSameZooKeeper = (other: Container): boolean =>
    other !== container &&
    other.isRunning &&
    other.member.sharesNetworkWith(container.member) &&
    findSharedZooKeeper(other) === zooKeeper;

  const isNodeOfCluster =
    settings.list('process.roles').length === 1 ||
    hasMultipleControllers(settings) ||
    (zooKeeper !== undefined && context.listContainers().some(usesSameZooKeeper));
  if (isNodeOfCluster) throw createUnsupportedError('form one cluster of several containers');
}

function findSharedZooKeeper({ variables }: Container): string | undefined {
  const address = variables['KAFKA_ZOOKEEPER_CONNECT'] ?? variables['KAFKA_CFG_ZOOKEEPER_CONNECT'];
  return isLoopback(address?.split(':')[0] ?? '') ? undefined : address;
}

/**
 * Chooses the folder for the broker's data. If the image's data directory is on a named volume, the
 * data goes into that volume and lasts as long as it does. Otherwise it goes into the container's
 * folder.
 */
function chooseDataDir(
  { files, folder, member }: Container,
  values: ReadonlyMap<string, string>,
): string {
  const listDirectories = (name: string): readonly string[] =>
    splitCommaList(values.get(name) ?? '');
  const logDirs = listDirectories(values.has('log.dirs') ? 'log.dirs' : 'log.dir');
  const directories = logDirs.length > 0 ? logDirs : listDefaultDataDirectories(member.image);

  const boundPath = [...directories, ...listDirectories('metadata.log.dir')].find((path) =>
    files.isInBindMount(path),
  );
  if (boundPath !== undefined) {
    throw createUnsupportedError(`keep the data in a folder of this machine, at ${boundPath}`);
  }

  const writablePaths = directories.map((path) => files.toWritablePath(path));
  return writablePaths.find((path) => !path.startsWith(folder)) ?? join(folder, 'data');
}
