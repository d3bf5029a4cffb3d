#!/usr/bin/env node
/** The `blumfeld` command. Each subcommand is loaded on demand. */
import { CLIENT_COMMANDS, CLUSTER_NODE, KAFKA_TOOLS } from './client-commands.ts';
import { HELP } from './help.ts';

const COMMANDS = [
  'start',
  'cluster',
  'run',
  'prove',
  'dump',
  'verify',
  'export-quorum',
  'explain',
  'completion',
  'help',
  ...CLIENT_COMMANDS,
];

async function main(args: readonly string[]): Promise<number> {
  const [command, ...rest] = args;
  if (command !== undefined && [...CLIENT_COMMANDS, ...KAFKA_TOOLS].includes(command)) {
    const { client } = await import('./client.ts');
    return client(command, rest);
  }
  switch (command) {
    case 'start': {
      const { start } = await import('./start/start.ts');
      return start(rest);
    }
    case 'cluster': {
      const { cluster } = await import('./cluster/cluster.ts');
      return cluster(rest);
    }
    case CLUSTER_NODE: {
      const { clusterNode } = await import('./cluster/node.ts');
      return clusterNode(rest);
    }
    case 'run': {
      const { run } = await import('./run/run.ts');
      return run(rest);
    }
    case 'prove': {
      const { prove } = await import('./prove/prove.ts');
      return prove(rest);
    }
    case 'kafka-storage': {
      const { kafkaStorage } = await import('./kafka-storage/kafka-storage.ts');
      return kafkaStorage(rest);
    }
    case 'dump': {
      const { dump } = await import('./dump/dump.ts');
      return dump(rest);
    }
    case 'verify': {
      const { verify } = await import('./verify/verify.ts');
      return verify(rest);
    }
    case 'export-quorum': {
      const { exportQuorum } = await import('./export-quorum.ts');
      return exportQuorum(rest);
    }
    case 'explain': {
      const { explain } = await import('./explain.ts');
      return explain(rest);
    }
    case 'completion': {
      const { completion } = await import('./completion.ts');
      return completion(rest);
    }
    case '--version':
    case '-v': {
      const { version } = await import('../broker/version.ts');
      process.stdout.write(`blumfeld ${version()}\n`);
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
      process.stdout.write(HELP);
      return 0;
    case undefined:
      process.stderr.write(HELP);
      return 1;
    default: {
      const { nearestName } = await import('../basics/nearest-name.ts');
      const nearest = command.endsWith('.properties') ? `start ${command}` : nearestName(command, COMMANDS);
      const hint = nearest === undefined ? 'see' : `did you mean ${nearest}? See`;
      process.stderr.write(`Unknown command ${command}; ${hint} blumfeld --help\n`);
      return 1;
    }
  }
}

// A reader such as `head` may close the pipe early.
process.stdout.on('error', () => undefined);

void main(process.argv.slice(2)).then((code) => {
  process.exitCode = code;
});
