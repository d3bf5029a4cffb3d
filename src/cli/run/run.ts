/**
 * `blumfeld run`: runs a broker while another command runs. The command uses this terminal and gets
 * the broker's address in environment variables. `blumfeld run` exits with the exit status of the
 * command.
 */
import { escapeControlCharacters } from '../../basics/control-characters.ts';
import type { Environment } from '../../basics/environment.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { Broker } from '../../library/broker.ts';
import {
  type RunningProgram,
  runProgram,
  signalToExitStatus,
} from '../../world/node/node-program.ts';
import { type Description, isOn } from '../../library/description/description.ts';
import { defineCommand } from '../framework/command.ts';
import { createOptionFlags, describeCommand } from '../start/described-command.ts';
import type { TestcontainersSocket } from '../../containers/testcontainers.ts';
import {
  type CommandResult,
  type EndedRun,
  printContainerFailures,
  reportEndOfRun,
} from './ending.ts';
import {
  buildCommandEnvironment,
  buildFixtureVariables,
  type RunningKafka,
} from './environment.ts';
import { type RunOptions, splitAtCommand, toRunOptions } from './options.ts';
import { writeReportFile } from './report-file.ts';
import { createRunDirectories, type RunDirectories } from './summaries.ts';
import { refuseFlagsOfUnreachableBroker } from './unused-broker.ts';

/** This process forwards these signals to the command. */
const FORWARDED_SIGNALS = ['SIGTERM', 'SIGHUP'] as const;
/**
 * A terminal sends these signals to both processes. So this process forwards them only if it has no
 * terminal.
 */
const KEYBOARD_SIGNALS = ['SIGINT', 'SIGQUIT'] as const;

export const RUN_COMMAND = defineCommand({
  usage: '[options] -- COMMAND',
  description:
    "runs a command together with a temporary broker or cluster. `KAFKA_BOOTSTRAP_SERVERS` contains the broker's address, and " +
    '`SCHEMA_REGISTRY_URL` the URL of its schema registry. `KAFKA_SECURITY_PROTOCOL`, `KAFKA_SSL_CA_LOCATION` and ' +
    '`KAFKA_SASL_USERNAME`, `_PASSWORD` and `_MECHANISM` contain the login',
  flags: createOptionFlags('run'),
  commonFlags: ['testcontainers', 'like', 'worst-case', 'topic', 'env', 'brokers', 'report'],
  splitArgs: splitAtCommand,
  async run(args, name) {
    const description = await describeCommand('run', args);
    const directories = createRunDirectories(
      process.env['BLUMFELD_REPORT_DIR'],
      description.values.report !== undefined,
    );
    const endedRun = await runCommandWithKafka(description, args.positionals, name, directories);
    const { exitCode, hasCommandStarted } = endedRun;
    if (!hasCommandStarted) return exitCode;

    await reportEndOfRun(endedRun).catch((error: unknown) => {
      // Only print the error, so that `run` still exits with the command's exit code.
      process.stderr.write(
        `blumfeld: the report failed: ${escapeControlCharacters(getErrorMessage(error))}\n`,
      );
    });
    printContainerFailures(endedRun);
    return exitCode;
  },
});

export async function runCommandWithKafka(
  description: Description,
  command: readonly string[],
  name: string,
  directories: RunDirectories,
  furtherOptions: Pick<RunOptions, 'keepsRebalanceDelayOfContainers'> = {},
): Promise<EndedRun> {
  // The top level of the project's file is for other commands, too, so it need not have an effect here.
  const { values, entries } = description;
  const givenEntries = entries.filter((entry) => entry.origin.kind !== 'file' && isOn(entry));
  refuseFlagsOfUnreachableBroker(givenEntries);

  const options = {
    ...toRunOptions(name, description, command, process.env),
    ...furtherOptions,
  };
  const reportFile = values.report;
  // Empty the report file first, so that a wrong path fails before the tests, and an old report
  // cannot be taken for that of this run.
  if (reportFile) writeReportFile(reportFile, '');

  // The brokers in this process read from this variable where to write the
  // summaries of their clients' requests, for the report. Brokers that the tests start use the
  // same variable, with another directory.
  process.env['BLUMFELD_REPORT_DIR'] = directories.runBrokers.path;

  const isCluster = values.brokers !== undefined || values.controllers !== undefined;
  const result = await runWithBroker(
    options,
    buildFixtureVariables(options, directories.fixtures.path),
    async () =>
      isCluster ? (await import('./cluster.ts')).startCluster(description) : startBroker(options),
  );

  return { ...result, options, directories, givenEntries, reportFile };
}

const startBroker = ({ broker }: RunOptions): Promise<RunningKafka> =>
  Broker.startFrom({
    ...broker,
    onFatal: (reason) =>
      void process.stderr.write(`blumfeld: the broker failed: ${reason.message}\n`),
  });

async function runWithBroker(
  options: RunOptions,
  fixtureVariables: Environment,
  startKafka: () => Promise<RunningKafka>,
): Promise<CommandResult> {
  let socket: TestcontainersSocket | undefined;
  let broker: RunningKafka | undefined;
  let program: RunningProgram | undefined;
  let signalDuringStartup: NodeJS.Signals | undefined;

  const forwardSignal = (signal: NodeJS.Signals): void => {
    if (program === undefined) signalDuringStartup = signal;
    else program.signal(signal);
  };

  try {
    const isOnTerminal = process.stdin.isTTY || process.stdout.isTTY || process.stderr.isTTY;
    for (const signal of FORWARDED_SIGNALS) process.on(signal, forwardSignal);
    for (const signal of KEYBOARD_SIGNALS) {
      process.on(signal, (receivedSignal) => {
        if (!isOnTerminal || program === undefined) forwardSignal(receivedSignal);
      });
    }

    if (process.env['BLUMFELD_KAFKA']?.trim()) {
      process.stderr.write(
        'blumfeld: run starts Blumfeld; BLUMFELD_KAFKA applies only to the libraries for tests\n',
      );
    }
    if (options.furtherImages !== undefined) {
      const { serveContainers } = await import('./containers.ts');
      socket = await serveContainers(options);
    }
    broker = await startKafka();
    const containerVariables = options.broker.forContainers
      ? (await import('../start/container-recipe.ts')).announceToCommand(broker)
      : {};
    // If a signal arrives during startup, the command does not run.
    if (signalDuringStartup !== undefined) {
      return { exitCode: signalToExitStatus(signalDuringStartup), hasCommandStarted: false };
    }

    const [programName] = options.command;
    const environment = buildCommandEnvironment(broker, options, {
      ...process.env,
      ...fixtureVariables,
      ...socket?.variables,
      ...containerVariables,
    });
    let hasCommandStarted = true;
    program = runProgram(options.command, environment, (code) => {
      hasCommandStarted = false;
      const problem = code === 'ENOENT' ? 'is not a command' : `cannot be run: ${code}`;
      process.stderr.write(`blumfeld: ${programName} ${problem}\n`);
    });

    const exitCode = await program.exitCodePromise;
    return {
      exitCode,
      hasCommandStarted,
      containers: socket?.describeEnd(exitCode),
      containerDelays: socket && [...socket.keptDelays],
    };
  } finally {
    await Promise.all([socket?.close(), broker?.stop()]);
  }
}
