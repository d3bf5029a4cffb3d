/** Runs the commands of docs/reference/cluster.md in a shell, with free ports for the addresses on the page. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { formatShellCommand } from '../../src/basics/shell-command.ts';
import { MAIN } from '../../test/support/child-broker.ts';
import { endsWithThis } from '../../test/support/own-children.ts';
import { flagsFor } from '../apache-kafka/java.ts';
import { freePort } from '../free-port.ts';

export const PAGE = 'docs/reference/cluster.md';
const LOG_END_LENGTH = 1500;
const ADDRESS_PATTERN = /\b(?:broker|controller)-\d:\d+/g;

/** Returns the code blocks between this heading and the next one. */
export function readBlocks(heading: string, count: number): readonly string[] {
  const sections = readFileSync(PAGE, 'utf8').split(/^##+ /m);
  const section = sections.find((text) => text.startsWith(`${heading}\n`)) ?? '';
  const blocks = [...section.matchAll(/```\w.*\n([^`]*)```/g)].map(([, block = '']) => block);
  if (blocks.length !== count) throw new Error(`${PAGE} has no section "${heading}" with ${count} blocks`);
  return blocks;
}

interface Server {
  readonly command: string;
  readonly log: string;
  hasEnded(): boolean;
  end(signal: NodeJS.Signals): Promise<unknown>;
}

/** The shell only reports the commands that start servers. This process starts them, so that none outlives it. */
function defineCommands(jars: string, toolJars: string): string {
  const java = (folder: string) =>
    formatShellCommand('java', ...flagsFor(folder).map((flag) => flag.replace('=compat/', `=${resolve('compat')}/`)));
  const blumfeld = formatShellCommand(process.execPath, MAIN);

  return `set -eo pipefail
    serve() { echo "SERVE \${*@Q}"; }
    blumfeld() {
      case $* in
        *--write-settings*) ${blumfeld} "$@" ;;
        start* | cluster*) serve ${blumfeld} "$@" --no-control ;;
        *) ${blumfeld} "$@" ;;
      esac
    }
    kafka-configs() { blumfeld kafka-configs "$@"; }
    kafka-server-start.sh() { serve ${java(jars)} kafka.Kafka "$2"; }
    kafka-storage.sh() { ${java(jars)} kafka.tools.StorageTool "$@"; }
    kafka-reassign-partitions.sh() { ${java(toolJars)} org.apache.kafka.tools.reassign.ReassignPartitionsCommand "$@"; }`;
}

export class ManualShell {
  readonly #folder: string;
  readonly #commands: string;
  readonly #portByAddress = new Map<string, number>();
  readonly #servers: Server[] = [];
  #startCount = 0;

  constructor(folder: string, jars: string, toolJars: string) {
    this.#folder = folder;
    this.#commands = defineCommands(jars, toolJars);
  }

  async portOf(address: string): Promise<number> {
    const port = this.#portByAddress.get(address) ?? (await freePort());
    this.#portByAddress.set(address, port);
    return port;
  }

  read(file: string): string {
    return readFileSync(join(this.#folder, file), 'utf8');
  }

  async write(file: string, text: string): Promise<void> {
    writeFileSync(join(this.#folder, file), await this.#replaceAddresses(text));
  }

  /** Returns the output. Servers may still be starting. */
  async run(commands: string): Promise<string> {
    await this.write('commands.sh', `${this.#commands}\n${commands}`);
    const { stdout, stderr } = await promisify(execFile)('bash', ['commands.sh'], { cwd: this.#folder });

    for (const [, command = ''] of stdout.matchAll(/^SERVE (.*)$/gm)) this.#start(command);
    return stdout + stderr;
  }

  assertRunning(): void {
    const server = this.#servers.find((candidate) => candidate.hasEnded());
    if (server !== undefined) throw new Error(`${server.command} has ended: ${this.readLog(server).slice(-LOG_END_LENGTH)}`);
  }

  /** By default, that of the server that has started last. */
  readLog(server = this.#servers.at(-1)): string {
    return server === undefined ? '' : this.read(server.log);
  }

  /** Brokers stop in the reverse order of their start, and before the controllers, which they need for that. */
  async stopAll(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const rankOf = ({ command }: Server) => Number(/controller[-\d]*\.properties/.test(command));
    const servers = this.#servers.splice(0).reverse();
    for (const server of servers.sort((a, b) => rankOf(a) - rankOf(b))) await server.end(signal);
  }

  #start(command: string): void {
    const log = `server-${++this.#startCount}.log`;
    const output = openSync(join(this.#folder, log), 'w');
    const child = endsWithThis(
      spawn('bash', ['-c', `exec ${command}`], { cwd: this.#folder, stdio: ['ignore', output, output] }),
    );
    closeSync(output);

    const ended = once(child, 'exit');
    const end = (signal: NodeJS.Signals) => {
      child.kill(signal);
      return ended;
    };
    this.#servers.push({ command, log, end, hasEnded: () => child.exitCode !== null });
  }

  async #replaceAddresses(text: string): Promise<string> {
    for (const [address] of text.matchAll(ADDRESS_PATTERN)) await this.portOf(address);
    return text.replaceAll(ADDRESS_PATTERN, (address) => `127.0.0.1:${this.#portByAddress.get(address)}`);
  }
}
