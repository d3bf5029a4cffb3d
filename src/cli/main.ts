#!/usr/bin/env node
/** The `blumfeld` command. Each subcommand is loaded on demand. */
import { isFullDiskCode } from '../basics/full-disk.ts';
import {
  CLUSTER_NODE_COMMAND,
  CONTAINER_PROCESS_COMMAND,
  DETACHED_ARGS_VARIABLE,
  KAFKA_TOOL_NAMES,
} from './client-commands.ts';
import { loadAllCommands, COMMAND_LOADERS } from './commands.ts';

async function buildHelpText(): Promise<string> {
  return (await import('./framework/main-help.ts')).formatMainHelp();
}

async function main([command, ...args]: readonly string[]): Promise<number> {
  if (command === undefined) {
    process.stderr.write(await buildHelpText());
    return 1;
  }

  if (command === 'help' && COMMAND_LOADERS.has(args[0] ?? '')) {
    return main([...args.slice(0, 1), '--help']);
  }

  const loadCommand = COMMAND_LOADERS.get(command);
  if (loadCommand !== undefined) return (await loadCommand()).main(command, args);
  if (KAFKA_TOOL_NAMES.includes(command)) {
    return (await import('./client.ts')).runKafkaTool(command, args);
  }

  switch (command) {
    case CLUSTER_NODE_COMMAND:
      return (await import('./cluster/node.ts')).runClusterNode(args);
    case CONTAINER_PROCESS_COMMAND:
      return (await import('./container-process.ts')).runContainerProcess(
        args,
        await import('./client.ts'),
      );
    case 'cluster-fixture':
      return (await import('./cluster/fixture.ts')).CLUSTER_FIXTURE_COMMAND.main('cluster', args);
    case 'fixture':
      return (await import('./fixture.ts')).runFixtureCommand(args);
    case 'kafka-storage':
      return (await import('./kafka-storage/kafka-storage.ts')).runKafkaStorage(args);
    case 'completion':
      return (await import('./framework/completion.ts')).printCompletionScript(
        args,
        await loadAllCommands(),
      );
    case '--version':
    case '-v': {
      const { formatVersionLine } = await import('../library/version.ts');
      process.stdout.write(`${formatVersionLine()}\n`);
      return 0;
    }
    case '--licenses': {
      const { readLicenses } = await import('./licenses.ts');
      process.stdout.write(readLicenses());
      return 0;
    }
    case '--help':
    case '-h':
    case 'help':
      process.stdout.write(await buildHelpText());
      return 0;
    default: {
      const { findClosestName } = await import('../basics/nearest-name.ts');
      const names = [...COMMAND_LOADERS.keys(), 'completion', 'help'];
      const suggestion = command.endsWith('.properties')
        ? `start ${command}`
        : findClosestName(command, names);

      const hint = suggestion === undefined ? 'see' : `did you mean ${suggestion}? See`;
      process.stderr.write(`Unknown command ${command}; ${hint} blumfeld --help\n`);
      return 1;
    }
  }
}

/** Removes the variable, so that the nodes of a detached cluster read their own arguments. */
function takeArguments(): readonly string[] {
  const json = process.env[DETACHED_ARGS_VARIABLE];
  Reflect.deleteProperty(process.env, DETACHED_ARGS_VARIABLE);
  return json === undefined ? process.argv.slice(2) : (JSON.parse(json) as string[]);
}

/**
 * A script takes the exit code 0 of these commands for complete output, as in `status --env >
 * .env`. The commands that use `CommandOutput` check their output themselves.
 */
const PRINTING_COMMAND_PATTERN =
  /^(?:status|explain|dump|verify|init|completion|kafka-storage|help|-.*)$/;

const commandLine = takeArguments();
let hasLostOutput = false;

// Ignore other errors of stdout and stderr: a reader such as `head` may close a pipe early, and a
// broker must keep running if the disk for its output is full.
process.stderr.on('error', () => undefined);
process.stdout.on('error', ({ code, message }: NodeJS.ErrnoException) => {
  if (hasLostOutput || !isFullDiskCode(code)) return;
  if (!PRINTING_COMMAND_PATTERN.test(commandLine[0] ?? '')) return;

  hasLostOutput = true;
  process.stderr.write(`blumfeld: Standard output cannot be written: ${message}\n`);
  process.exitCode ||= 1;
});

void main(commandLine).then((exitCode) => {
  process.exitCode = exitCode || Number(hasLostOutput);
});
