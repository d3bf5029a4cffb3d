/**
 * Gives `blumfeld prove` its access to this machine: it creates the folder of each run, and starts
 * the processes and brokers.
 */
import { basename, join, resolve } from 'node:path';
import { describeRecordedRisks } from '../../lab/needs-and-risks/recorded-risks.ts';
import type { Broker, BrokerSources } from '../../library/broker.ts';
import {
  KEEP_ALL_RECORDS_SETTINGS,
  type InstanceNumber,
  INSTANCE_NUMBERS,
  type ProofSetup,
} from '../../prove/setup.ts';
import type { Clock } from '../../world/clock.ts';
import type { Files } from '../../world/files.ts';
import { runInBackground } from '../../world/node/node-program.ts';
import { removeTemporaryDirectory, reserveTemporaryPath } from '../../world/node/node-temporary.ts';
import {
  prepareCallerCommand,
  readLastLines,
  runCheckCommand,
  runBeforeEachRunCommand,
} from './user-commands.ts';
import type { ProveOptions } from './options.ts';
import { buildApplicationEnvironment } from '../run/environment.ts';
import type { Environment } from '../../basics/environment.ts';
import { planRunPorts, type RunPorts } from './ports.ts';

const OUTPUT_FILE_BY_INSTANCE = { 1: 'output.log', 2: 'output-2.log' };
const SETTLE_TIME_MS = 1500;
/**
 * An application that has input left and commits nothing for this long counts as stuck. The time is
 * longer than the commit interval of Kafka Streams, and than the session timeout of a member that
 * has gone.
 */
const STUCK_TIMEOUT_MS = 60_000;

/**
 * A word of a command line that runs tests: `npm test`, `pytest`, `mvn verify`, `orders.spec.js`.
 */
const TEST_COMMAND_PATTERN =
  /(?:^|[^a-z])(?:tests?|specs?|e2e|verify|pytest|unittest|jest|vitest|mocha|rspec|phpunit|ctest|tox)(?:$|[^a-z])/i;

const DEFAULT_SETTINGS_SOURCE = {
  origin: 'default',
  values: new Map(Object.entries(KEEP_ALL_RECORDS_SETTINGS)),
};

/**
 * Returns the directory for the files of one instance of the application. Its name begins with a
 * dot, so that a `--check` command that lists the run's folder does not see it.
 */
const getInstanceDirectory = (folder: string, instance: InstanceNumber): string =>
  resolve(folder, `.instance-${instance}`);

interface MachineContext {
  readonly clock: Clock;
  readonly files: Files;
  readonly reportProgress: ProofSetup['reportProgress'];
  /** Aborting it stops `blumfeld prove`, with the abort reason as the error. */
  readonly abortController: AbortController;
}

export function createProofSetup(
  options: ProveOptions,
  { clock, files, abortController, reportProgress }: MachineContext,
  startBroker: (sources: BrokerSources) => Promise<Broker>,
): ProofSetup {
  const {
    command,
    input,
    ignoredFields,
    unorderedTopics,
    compareModeByTopic,
    seed,
    strikeCount,
    strikeAtFraction,
    keptRunsDirectory,
    beforeEachRunCommand,
    checkCommand,
    callerCommand,
    hidePasswords,
  } = options;

  const machineContext = { clock, files, signal: abortController.signal, hidePasswords };
  const portsByFolder = new Map<string, RunPorts>();
  const portsOf = (folder: string): RunPorts => {
    const ports = portsByFolder.get(folder);
    if (ports === undefined) throw new Error(`the run in ${folder} is not prepared`);
    return ports;
  };

  const buildRunEnvironment = (folder: string, instance: InstanceNumber = 1): Environment => ({
    ...process.env,
    ...portsOf(folder).directVariables,
    BLUMFELD_RUN_DIR: folder,
    BLUMFELD_INSTANCE_DIR: getInstanceDirectory(folder, instance),
    BLUMFELD_INSTANCE_PORT: portsOf(folder).instancePorts[instance - 1]?.toString(),
  });

  return {
    input,
    schemas: options.schemas,
    ignoredFields,
    unorderedTopics,
    comparisonModeByTopic: compareModeByTopic,
    seed,
    strikeCount,
    strikeAtFraction,
    excludedEventNames: options.excludedEventNames,
    outageMs: options.outageMs,
    settleTimeMs: SETTLE_TIME_MS,
    stuckTimeoutMs: STUCK_TIMEOUT_MS,
    isTestCommand: command.some((arg) => TEST_COMMAND_PATTERN.test(basename(arg))),
    clock,
    reportProgress,
    signal: abortController.signal,
    describeRecordedRisks,

    async startBroker(worstCase = false) {
      const broker = await startBroker({
        ...options.broker,
        sources: [DEFAULT_SETTINGS_SOURCE, ...options.broker.sources],
        requests: true,
        // If true, the broker takes each step as late as Apache Kafka may.
        worstCase,
      });

      try {
        await options.schemas.register(input, broker);
      } catch (error) {
        await broker.stop();
        throw error;
      }
      return broker;
    },

    async prepareRun(runName) {
      const folder =
        keptRunsDirectory === undefined
          ? reserveTemporaryPath(`blumfeld-prove-${process.pid}-${runName}`)
          : join(keptRunsDirectory, runName);

      // With `--keep`, the folder may hold files of an earlier `blumfeld prove`, which would affect
      // this run.
      await files.removeLater(folder);
      for (const instance of INSTANCE_NUMBERS) {
        files.makeDirectory(getInstanceDirectory(folder, instance));
      }

      portsByFolder.set(folder, await planRunPorts(options));

      if (beforeEachRunCommand !== undefined) {
        await runBeforeEachRunCommand(
          beforeEachRunCommand,
          buildRunEnvironment(folder),
          folder,
          machineContext,
        );
      }
      return folder;
    },

    launch: (broker, folder, instance = 1) =>
      runInBackground(
        command,
        buildApplicationEnvironment(broker, options, {
          ...buildRunEnvironment(folder, instance),
          ...portsOf(folder).forwardedVariables,
        }),
        join(folder, OUTPUT_FILE_BY_INSTANCE[instance]),
        (code) => {
          const problem = code === 'ENOENT' ? 'is not a command' : `cannot be run: ${code}`;
          abortController.abort(new Error(`${command[0]} ${problem}`));
        },
      ),

    runCheckCommand:
      checkCommand === undefined
        ? undefined
        : (broker, folder) =>
            runCheckCommand(
              checkCommand,
              buildApplicationEnvironment(broker, options, buildRunEnvironment(folder)),
              folder,
              machineContext,
            ),

    prepareCaller:
      callerCommand === undefined
        ? undefined
        : (broker, folder) => {
            const { callerRoute } = portsOf(folder);
            const environment = buildApplicationEnvironment(broker, options, {
              ...buildRunEnvironment(folder),
              BLUMFELD_INSTANCE_PORT: String(callerRoute.listenAddress.port),
            });
            return {
              ...callerRoute,
              ...prepareCallerCommand(callerCommand, environment, folder, machineContext),
            };
          },
    listDependencyRoutes: (folder) => portsOf(folder).dependencyRoutes,

    readOutputTail: (folder, instance = 1) =>
      hidePasswords(readLastLines(files, join(folder, OUTPUT_FILE_BY_INSTANCE[instance]))),
    getOutputSizeBytes: (folder) => files.stat(join(folder, OUTPUT_FILE_BY_INSTANCE[1]))?.size ?? 0,
    async removeRunFolder(folder) {
      if (keptRunsDirectory === undefined) await removeTemporaryDirectory(files, folder);
    },
  };
}
