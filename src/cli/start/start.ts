/**
 * `blumfeld start`: collects the settings, runs one broker, prints one line when it is ready, and
 * stops cleanly on SIGTERM, SIGINT and SIGHUP.
 */
import { tryOrUndefined } from '../../basics/thrown.ts';
import { Broker } from '../../library/broker.ts';
import { parseListenerConfigs } from '../../server/listener-config.ts';
import { replaceUnresolvableHosts } from '../../broker/settings/older-listeners.ts';
import { SecurityProtocol, toProtocolName } from '../../wire/security-protocol.ts';
import type { Timer } from '../../world/clock.ts';
import { NodeFiles, shareNewDirectoriesWithGroup } from '../../world/node/node-files.ts';
import { checkHeldLocks } from '../../world/node/node-lock.ts';
import { isClusterNode } from '../../broker/roles.ts';
import { NodeNetwork } from '../../world/node/node-network.ts';
import { returnFreedMemory } from '../../world/node/node-system-calls.ts';
import { formatKafkaReadyLines } from '../../server/kafka-ready-lines.ts';
import {
  formatControlUrl,
  listChosenHttpPorts,
  readPort,
  readRegistryLogin,
} from './control-options.ts';
import { READY_EVENT } from '../client-commands.ts';
import { defineCommand } from '../framework/command.ts';
import {
  BROKER_COUNT_ENV_VARIABLE,
  readNodeClockOffsetMs,
  writeNodeControlFile,
} from '../cluster/node-control.ts';
import { isHiddenInContainer } from './container.ts';
import {
  type ChosenPorts,
  describeStart,
  recordStart,
  refuseLostProtections,
} from '../../library/description/last-start.ts';
import { findOpenAccess } from './open-access.ts';
import { type ReadyMessageInfo, formatReadyMessage } from './ready-message.ts';
import { onStdinEnd, onShutdownSignals } from '../framework/signals.ts';
import { START_FLAGS, type StartOptions, toOptionalRegistry, toStartOptions } from './options.ts';
import { withLoadedClusterProfile } from '../../library/like-option.ts';
import { checkReadyFile, removeReadyFile, writeReadyFile } from '../framework/ready-file.ts';
import { warn } from '../framework/warn.ts';
import { createDataDirSource } from '../../broker/storage/data-dir-option.ts';
import { listDataDirs } from '../../library/description/data-dirs.ts';
import { refuseForeignEntries } from '../../broker/storage/foreign-entries.ts';
import type { ParsedArguments } from '../framework/arguments.ts';
import { waitForAbandonedPort } from '../background/abandoned-port.ts';
import {
  getFirstPort,
  type OptionSummary,
  summarizeStartOptions,
} from '../background/option-summary.ts';
import { type ReadyState, StateRecorder } from '../background/state-file.ts';
import { type Description, findOrigin } from '../../library/description/description.ts';
import type { Flags } from '../framework/flags.ts';
import { formatDataDirAdvice } from '../project/location.ts';
import { describeCommand } from './described-command.ts';
import { watchStateFile } from '../background/stop-sources.ts';

/**
 * If a signal arrives or the disk fails during startup, the process waits this long for the startup
 * to complete, and then exits. The next startup recovers the logs, as after a crash.
 */
const START_GRACE_MS = 1000;

/**
 * Whether `make run` has started the broker. Messages then suggest make's variables instead of
 * flags.
 */
const isMakeRun = (): boolean => process.env['BLUMFELD_MAKE_RUN'] === 'true';

export const START_COMMAND = defineCommand({
  usage: '[server.properties] [options]',
  description: 'runs a broker until `blumfeld stop`, SIGTERM, SIGINT or SIGHUP',
  note:
    'Settings come from environment variables (KAFKA_LOG_RETENTION_MS, KAFKA_CFG_..., KAFKA_CREATE_TOPICS), then ' +
    'blumfeld.json or the properties file, then the options; later ones override earlier ones.',
  commonFlags: ['detach', 'host', 'port', 'data-dir', 'temporary', 'topic', 'override', 'like'],
  flags: START_FLAGS,
  async run(args) {
    const { description, parsedOptions } = await parseOptionsAndRemoveStaleReadyFile(args);
    if (parsedOptions === undefined) {
      return (await import('../cluster/cluster.ts')).runClusterForStart(
        description,
        args.positionals,
      );
    }

    const { values } = description;
    checkFilesOfUser(parsedOptions);
    if (values.inContainer) shareNewDirectoriesWithGroup();
    await waitForAbandonedPort(getFirstPort(parsedOptions));

    const brokerCountText =
      parsedOptions.clusterNodePropertiesFile === undefined
        ? process.env[BROKER_COUNT_ENV_VARIABLE]
        : '0';
    const edits = description.project && (await import('../project/edits/broker.ts'));
    const summarize = (): OptionSummary => {
      const summary = summarizeStartOptions(parsedOptions);
      return edits?.summarizeProject(summary, parsedOptions) ?? summary;
    };

    let logFile: string | undefined;
    if (values.detach) {
      const { detach } = await import('../background/detach.ts');
      const outcome = await detach({
        kind: 'broker',
        dataDirs: listDataDirs(parsedOptions.sources),
        description,
        loadProjectKafka:
          edits &&
          (async () => edits.describeBroker(await loadProfile(parsedOptions), args.positionals[0])),
        ...summarize(),
      });
      if (typeof outcome === 'number') return outcome;
      logFile = outcome;
    }

    const options = await (brokerCountText === undefined
      ? loadProfile(parsedOptions)
      : withLoadedClusterProfile({ ...parsedOptions, brokersOfCluster: Number(brokerCountText) }));

    if (values.writeSettings !== undefined) {
      const { writeSettings } = await import('../write-settings/write-settings.ts');
      const warnings = await writeSettings(values.writeSettings, options);
      for (const warning of warnings) warn(warning);
      return 0;
    }

    // The process of a cluster keeps one record for all its nodes.
    const [dataDir] = brokerCountText === undefined ? listDataDirs(options.sources) : [];
    const startRecord = describeStart(options, args.positionals[0]);
    const lastStart =
      dataDir === undefined ? undefined : refuseLostProtections(dataDir, startRecord);
    const hasFreePort = [options, options.schemaRegistry, options.control].some(
      (one) => one?.port === 0,
    );
    const optionsWithPorts =
      hasFreePort && lastStart?.ports
        ? await (await import('./last-ports.ts')).withLastPorts(options, lastStart.ports)
        : options;

    const { promise: fatalExit, resolve: signalFatalExit } = Promise.withResolvers<number>();
    const { promise: stopRequested, resolve: requestStop } = Promise.withResolvers<number>();
    const recorder = new StateRecorder('broker', logFile);
    let isStarted = false;
    let graceTimer: Timer | undefined;

    // Registered before the ready line is printed, because other programs may send signals as soon
    // as they read that line.
    const stop = (): void => {
      if (!isStarted) graceTimer ??= options.clock.after(START_GRACE_MS, () => process.exit());
      // A shutdown must not write its checkpoints into a directory that has just been replaced.
      checkHeldLocks();
      recorder.recordStopping();
      requestStop(0);
    };
    onShutdownSignals(stop);
    if (values.stopAtEof) onStdinEnd(stop);
    await watchStateFile(recorder, logFile !== undefined, stop);

    const sources = await replaceUnresolvableHosts(
      options.sources,
      (host) => new NodeNetwork().addressOf(host),
      options.like,
    );

    const onFatal = (): void => {
      // Exit after a grace period, because after a disk failure the startup may wait forever for a
      // write.
      if (!isStarted) graceTimer ??= options.clock.after(START_GRACE_MS, () => process.exit(1));
      signalFatalExit(1);
    };

    const finalOptions = { ...optionsWithPorts, sources, onFatal, ownsProcess: true };
    const broker = await recorder
      .recordStartup(
        () => edits?.startProjectBroker(finalOptions) ?? Broker.startFrom(finalOptions),
      )
      .catch(async (error: unknown) => {
        const { explainUsedPort } = await import('../background/used-port.ts');
        throw await explainUsedPort(error, options, description, isMakeRun());
      });
    isStarted = true;
    graceTimer?.cancel();

    try {
      const ports = listChosenPorts(broker, options);
      if (dataDir !== undefined) await recordStart(dataDir, { ...startRecord, ports }, warn);

      // If `graceTimer` is set, the broker was told to stop or has failed during startup, so
      // clients must not be told to connect.
      if (graceTimer === undefined) {
        const ready = { ...(await reportReady(broker, options)), ...summarize() };
        // A port note is a file that tells a later start which process has the port. A node of a
        // cluster writes none, because the cluster's process writes those for all nodes.
        const hasFixedPorts = options.port !== 0 && brokerCountText === undefined;
        recorder.recordReady(ready, hasFixedPorts);
        returnFreedMemory();
      }
      return await Promise.race([fatalExit, stopRequested]);
    } finally {
      recorder.recordStopping();
      removeReadyFile(values.readyFile);
      // A node of a cluster still hands its partitions over, since the other nodes keep their data.
      if (recorder.isDataDiscarded && !isClusterNode(broker.settings)) process.exit(0);
      await broker.stop();
    }
  },
});

function loadProfile(options: StartOptions): Promise<StartOptions> {
  const { values } = options.description;
  return withLoadedClusterProfile(
    options,
    values.schemaRegistry === false
      ? undefined
      : { ...toOptionalRegistry(values), ...readRegistryLogin(process.env) },
  );
}

/**
 * Removes a stale ready file even if the options are invalid. Otherwise, a script that waits for
 * the file would take the failure for a start. For a cluster, `parsedOptions` is undefined.
 */
async function parseOptionsAndRemoveStaleReadyFile(
  args: ParsedArguments<Flags>,
): Promise<{ description: Description; parsedOptions: StartOptions | undefined }> {
  let options: StartOptions | undefined;
  try {
    const description = await describeCommand('start', args);
    const isCluster = (description.values.brokers ?? 1) > 1;
    options = isCluster ? undefined : toStartOptions(description, args.positionals, process.env);
    return { description, parsedOptions: options };
  } finally {
    const findText = (name: string) =>
      args.givenFlags.findLast((flag) => flag.name === name)?.value;
    const readyFile = findText('ready-file');
    const dataDir = findText('data-dir') ?? 'data';
    const files = new NodeFiles();
    if (readyFile !== undefined && tryOrUndefined(() => files.stat(readyFile)) !== undefined) {
      const { removeStaleReadyFile } = await import('../background/stale-ready-file.ts');
      const sources = options?.sources ?? [createDataDirSource(dataDir, '--data-dir', files)];
      await removeStaleReadyFile(readyFile, sources);
    }
  }
}

/** Throws before anything is written, if the command would write among or over the user's files. */
function checkFilesOfUser({ description, sources }: StartOptions): void {
  const { readyFile, inContainer, writeSettings, tls } = description.values;
  if (readyFile !== undefined) checkReadyFile(readyFile);

  const dataDirSource = sources.find(({ origin }) => origin === '--data-dir');
  const isVolume = inContainer && description.project === undefined;
  const isDefaultDir = findOrigin(description, 'dataDir')?.kind !== 'flag' && !isVolume;
  const writesThere = writeSettings === undefined || tls !== undefined;
  const path = dataDirSource?.values.get('log.dirs');
  if (path !== undefined && isDefaultDir && writesThere) {
    const { project } = description;
    refuseForeignEntries(
      new NodeFiles(),
      path,
      project && (() => formatDataDirAdvice(project.file)),
    );
  }
}

function listChosenPorts(broker: Broker, options: StartOptions): ChosenPorts {
  const ports = listChosenHttpPorts(options, broker.schemaRegistryUrl, broker.controlUrl);
  if (options.port !== 0) return ports;

  const [address = ''] = broker.bootstrapServers.split(',');
  ports['broker'] = readPort(address);
  if (broker.containerBootstrapServers !== undefined && !hasContainerPort(options)) {
    ports['broker for containers'] = readPort(broker.containerBootstrapServers);
  }
  return ports;
}

const hasContainerPort = ({ forContainers }: StartOptions): boolean =>
  typeof forContainers === 'string' && forContainers.includes(':');

async function reportReady(
  broker: Broker,
  options: StartOptions,
): Promise<Omit<ReadyState, 'options'>> {
  const { description, clock, clusterNodePropertiesFile } = options;
  const { readyFile, inContainer: isInContainer } = description.values;
  const { controlUrl: url, controlToken: token } = broker;
  if (clusterNodePropertiesFile !== undefined && token !== undefined) {
    const files = new NodeFiles();
    await writeNodeControlFile(files, clusterNodePropertiesFile, { token, url });
    // Until now, the cluster's process could not tell this node of an advance.
    clock.wallClockOffsetMs = readNodeClockOffsetMs(files, clusterNodePropertiesFile);
  }
  await writeReadyFile(readyFile, broker.bootstrapServers);

  const containerRecipe = options.forContainers
    ? (await import('./container-recipe.ts')).formatContainerRecipe(broker)
    : '';
  const info = { ...collectReadyInfo(broker, options), projectFile: description.project?.file };
  process.stdout.write(formatReadyMessage(info, process.stdout.isTTY) + containerRecipe);
  if (isInContainer) {
    process.stdout.write(
      formatKafkaReadyLines(broker.settings.int('node.id'), new Date(clock.now())),
    );
  }

  (process as NodeJS.EventEmitter).emit(READY_EVENT);

  const settingsText = await formatBrokerClientSettings(broker, options);
  if (settingsText !== '') process.stdout.write(settingsText);

  const { bootstrapServers, containerBootstrapServers, controlUrl, schemaRegistryUrl } = info;
  return {
    addresses: { bootstrapServers, containerBootstrapServers, controlUrl, schemaRegistryUrl },
    message: { ...info, instructions: containerRecipe + settingsText },
    connection: describeConnection(broker),
  };
}

/** Takes a listener without security if there is one, and else the first. */
function describeConnection({ settings, bootstrapServers, caFile }: Broker) {
  const protocols = parseListenerConfigs(settings).clientListeners.map(
    (one) => one.securityProtocol,
  );
  const addresses = bootstrapServers.split(',');
  const index = Math.max(
    0,
    protocols.slice(0, addresses.length).indexOf(SecurityProtocol.PLAINTEXT),
  );

  const securityProtocol = toProtocolName(protocols[index] ?? SecurityProtocol.PLAINTEXT);
  return {
    bootstrapServers: addresses[index] ?? bootstrapServers,
    securityProtocol,
    caFile: securityProtocol.endsWith('SSL') ? caFile : undefined,
  };
}

/**
 * Formats the client settings that follow the ready message. Empty without `--tls` and `--user`.
 */
async function formatBrokerClientSettings(
  broker: Broker,
  { tls, users }: StartOptions,
): Promise<string> {
  if (tls === undefined && users === undefined) return '';
  const { formatClientSettings } = await import('./client-settings.ts');
  const listeners = parseListenerConfigs(broker.settings).clientListeners;
  const { bootstrapServers, caFile } = broker;
  const securityProtocol = listeners[0]?.securityProtocol ?? SecurityProtocol.PLAINTEXT;
  const userNames = Object.keys(users ?? {});
  const settingsText = formatClientSettings({
    bootstrapServers,
    securityProtocol,
    caFile,
    users: userNames,
    listeners,
  });
  return `\n${settingsText}`;
}

function collectReadyInfo(broker: Broker, options: StartOptions): ReadyMessageInfo {
  return {
    bootstrapServers: broker.bootstrapServers,
    containerBootstrapServers: broker.containerBootstrapServers,
    dataDirs: broker.dataDirs,
    startupMs: Math.round(options.clock.getProcessUptimeMs()),
    hasKafkaDefaults: options.kafkaDefaults === true,
    isReplicated: broker.settings.int('offsets.topic.replication.factor') > 1,
    delaysInitialRebalance: broker.settings.int('group.initial.rebalance.delay.ms') > 0,
    imitatedRelease: options.like,
    isHiddenInContainer: isHiddenInContainer(options.sources, new NodeFiles(), process.env),
    worstCase: options.worstCase,
    ...findOpenAccess(
      broker.settings,
      broker.schemaRegistryUrl === undefined ? undefined : options.schemaRegistry,
      broker.controlUrl === undefined ? undefined : options.control,
    ),
    ...(isMakeRun() && { localhostOption: 'make run HOST=localhost' }),
    controlUrl: formatControlUrl(broker, options.control),
    schemaRegistryUrl: broker.schemaRegistryUrl,
  };
}
