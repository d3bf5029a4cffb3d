#!/usr/bin/env node
/** The `blumfeld` command. Each subcommand is loaded on demand. */
import { CLUSTER_NODE, KAFKA_TOOLS } from './client-commands.ts';
import { allCommands, COMMANDS } from './commands.ts';

async function help(): Promise<string> {
  const { mainHelp } = await import('./help.ts');
  const { manualLine } = await import('./manual.ts');
  return `${mainHelp(await allCommands())}\n${manualLine()}`;
}

async function main([command, ...rest]: readonly string[]): Promise<number> {
  if (command === undefined) {
    process.stderr.write(await help());
    return 1;
  }
  const load = COMMANDS.get(command);
  if (load !== undefined) return (await load()).main(command, rest);
  if (KAFKA_TOOLS.includes(command)) return (await import('./client.ts')).kafkaTool(command, rest);
  switch (command) {
    case CLUSTER_NODE:
      return (await import('./cluster/node.ts')).clusterNode(rest);
    case 'fixture':
      return (await import('./fixture.ts')).fixture(rest);
    case 'kafka-storage':
      return (await import('./kafka-storage/kafka-storage.ts')).kafkaStorage(rest);
    case 'completion':
      return (await import('./completion.ts')).completion(rest, await allCommands());
    case '--version':
    case '-v': {
      const { formatVersionLine } = await import('../broker/version.ts');
      process.stdout.write(`${formatVersionLine()}\n`);
      return 0;
    }
    case '--licenses': {
      const { licenses } = await import('./licenses.ts');
      process.stdout.write(licenses());
      return 0;
    }
    case '--help':
    case '-h':
    case 'help':
      process.stdout.write(await help());
      return 0;
    default: {
      const { findClosestName } = await import('../basics/nearest-name.ts');
      const names = [...COMMANDS.keys(), 'completion', 'help'];
      const nearest = command.endsWith('.properties') ? `start ${command}` : findClosestName(command, names);
      const hint = nearest === undefined ? 'see' : `did you mean ${nearest}? See`;
      process.stderr.write(`Unknown command ${command}; ${hint} blumfeld --help\n`);
      return 1;
    }
  }
}

// A reader such as `head` may close a pipe early, and a broker continues to run if the disk for its output is full.
for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);

void main(process.argv.slice(2)).then((code) => {
  process.exitCode = code;
});
