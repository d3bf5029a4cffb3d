/**
 * The commands that tests may run in a container: probes of its ports, Kafka's tools, and `echo`,
 * with which some libraries write their start script.
 */
import { getErrorMessage } from '../basics/thrown.ts';
import type { CommandLine } from './command-line.ts';
import type { ContainerFiles } from './container-files.ts';
import { startContainerProcess } from './container-process.ts';
import { type Container, createId } from './container.ts';
import { createUnsupportedError } from './failures.ts';
import { type ContainerConfig, listCommandWords, parseVariables } from './messages.ts';
import { Output } from './output.ts';
import { findZooKeeperStart } from './start-script.ts';
import {
  createUnknownStatementError,
  findEchoedText,
  findInlineScript,
  splitStatements,
  type Statement,
} from './statements.ts';
import {
  findNewAdvertisedListeners,
  replaceZooKeeperFlag,
  ZOOKEEPER_READY_LINE,
} from './zookeeper.ts';

/** Libraries take a shell's 126 and 127 for an image without a shell, and then skip their check. */
export const EXIT_CODE_OF_REFUSAL = 125;

const MAX_PROBE_LENGTH = 4096;
const PORT_PROBES = [
  {
    radix: 16,
    pattern: /cat \/proc\/net\/tcp\S* \| awk '\{print \$2\}' \| grep -i '?:(?:0\*)?([\da-f]+)'?/gi,
  },
  { radix: 16, pattern: /grep -i ':0\*([\da-f]+)' \/proc\/net\/tcp\*/gi },
  { radix: 10, pattern: /nc -v?zv?(?: -w ?\d+)? (?:localhost|127\.0\.0\.1) (\d+)/g },
  {
    radix: 10,
    pattern: /(?:\/bin\/(?:ba)?sh -c ')?<\/dev\/tcp\/(?:localhost|127\.0\.0\.1)\/(\d+)'?/g,
  },
];
/** What the libraries write between their probes. */
const PROBE_SYNTAX_PATTERN =
  /while true; do|exit 0 \|\| sleep [\d.]+; done|\|\| exit 1|true +&&|&&|\|\||[()\s]/g;

const PROPERTIES_FLAG_PATTERN = /^(?:-c|--(?:command|formatter|reader)-config|--\w+\.config)$/;

export class Exec {
  readonly id = createId();
  readonly output = new Output();
  readonly container: Container;
  readonly config: ContainerConfig;
  exitCode: number | null = null;
  isRunning = false;

  readonly #commandLine: CommandLine;

  constructor(container: Container, config: ContainerConfig, commandLine: CommandLine) {
    this.#commandLine = commandLine;
    this.container = container;
    this.config = config;
  }

  /** Never rejects. A refusal also goes to `warn`, because tests often ignore the exit code. */
  async run(warn: (message: string) => void): Promise<void> {
    this.isRunning = true;
    this.output.setOpen(true);

    try {
      const exitCode = await this.#runCommand(listCommandWords(this.config));
      this.exitCode = this.output.isTruncated ? EXIT_CODE_OF_REFUSAL : exitCode;
    } catch (error) {
      warn(getErrorMessage(error));
      this.output.write('stderr', `blumfeld: ${getErrorMessage(error)}\n`);
      this.exitCode = EXIT_CODE_OF_REFUSAL;
    }

    this.isRunning = false;
    this.output.setOpen(false);
  }

  async #runCommand(words: readonly string[]): Promise<number> {
    const script = findInlineScript(words);
    const ports = findProbedPorts(script ?? words.join(' '));
    if (ports.length > 0) return this.#probe(ports, script?.startsWith('while') === true);

    const statements: Statement[] = script === undefined ? [{ words }] : splitStatements(script);
    const zooKeeperPort = findZooKeeperStart(statements);
    if (zooKeeperPort !== undefined) return this.#standInForZooKeeper(zooKeeperPort);

    // All statements are checked first, so that a refused command has no effect.
    const steps = statements.map((statement) => this.#prepare(statement));

    let exitCode = 0;
    for (const [index, runStep] of steps.entries()) {
      if (exitCode === 0 || statements[index - 1]?.terminator !== '&&') exitCode = await runStep();
    }
    return exitCode;
  }

  async #standInForZooKeeper(port: number): Promise<number> {
    const { container } = this;
    container.zooKeeperPort = port;
    container.waiters.recheckAll();
    this.output.write('stdout', ZOOKEEPER_READY_LINE);

    await container.waiters.waitUntil(() => !container.isRunning);
    return container.exitCode;
  }

  async #probe(ports: readonly number[], repeats: boolean): Promise<number> {
    const { container } = this;
    const areOpen = (): boolean =>
      container.isServing &&
      ports.every((port) => container.ports.isListening(port) || port === container.zooKeeperPort);

    if (repeats) await container.waiters.waitUntil(() => areOpen() || !container.isRunning);
    return areOpen() ? 0 : 1;
  }

  #prepare(statement: Statement): () => Promise<number> {
    const { words, redirection, terminator } = statement;
    const echoedText = findEchoedText(statement);
    if (echoedText !== undefined) return () => this.#echo(echoedText, statement);

    const tool = words[0]?.split('/').at(-1)?.replace(/\.sh$/, '') ?? '';
    if (!this.#commandLine.toolNames.includes(tool) || this.container.kind !== 'broker') {
      throw createUnknownStatementError(words, `in ${this.container.member.image}`);
    }
    if (redirection !== undefined || terminator === '&') {
      throw createUnknownStatementError(words, `with a shell's ${redirection ? '>' : '&'}`);
    }
    if (tool === 'kafka-console-producer') {
      throw createUnsupportedError(`pass standard input to ${tool}`);
    }

    const broker = this.container.zooKeeperBroker;
    const args = replaceZooKeeperFlag(words.slice(1), broker);
    const listeners =
      tool === 'kafka-configs' && broker && findNewAdvertisedListeners(args, broker.nodeId);
    if (!listeners) return () => this.#runTool(tool, args);

    return async () => {
      await this.container.changeAdvertisedListeners(listeners);
      this.output.write('stdout', `Completed updating config for broker ${broker.nodeId}.\n`);
      return 0;
    };
  }

  async #echo(text: string, { redirection }: Statement): Promise<number> {
    if (redirection === undefined) {
      this.output.write('stdout', text);
      return 0;
    }

    const { path, isAppended } = redirection;
    await this.container.changeFiles((files) => {
      const formerText = isAppended && files.isFile(path) ? files.readFile(path).toString() : '';
      files.store(path, formerText + text);
    });
    return 0;
  }

  async #runTool(tool: string, args: readonly string[]): Promise<number> {
    const { container, output } = this;
    const { files, waiters } = container;
    container.requireRunning();

    const variables = { ...container.variables, ...parseVariables(this.config.Env) };
    const child = startContainerProcess(
      this.#commandLine,
      [tool, ...translateFileArgs(args, files)],
      { routes: container.buildOwnRoutes(), variables: files.translateVariables(variables) },
      (stream, bytes) => output.write(stream, bytes),
    );

    void waiters.waitUntil(() => !container.isRunning || !this.isRunning).then(() => child.kill());
    return child.exitCode;
  }
}

/** Empty unless the script consists of probes, and passes only if all its ports are open. */
function findProbedPorts(script: string): number[] {
  if (script.length > MAX_PROBE_LENGTH) return [];

  const portGroups: number[][] = [];
  const remainders = script.split('&&').map((alternatives) => {
    const ports: number[] = [];
    let remainder = alternatives;
    for (const { pattern, radix } of PORT_PROBES) {
      remainder = remainder.replaceAll(pattern, (_probe, port: string) => {
        ports.push(Number.parseInt(port, radix));
        return '';
      });
    }

    portGroups.push(ports);
    return remainder;
  });

  const hasOnlyProbes = remainders.join('&&').replaceAll(PROBE_SYNTAX_PATTERN, '') === '';
  const needsAllPorts = portGroups.every((ports) => new Set(ports).size <= 1);
  return hasOnlyProbes && needsAllPorts ? portGroups.flat() : [];
}

function translateFileArgs(args: readonly string[], files: ContainerFiles): string[] {
  const translate = (flag: string, value: string): string => {
    if (PROPERTIES_FLAG_PATTERN.test(flag)) return files.translatePropertiesFile(value);
    return /^--.*-file$/.test(flag) ? files.toHostPath(value) : value;
  };

  return args.map((arg, index) => {
    const [, flag, value = ''] = /^(--[^=]+)=(.*)$/s.exec(arg) ?? [];
    if (flag !== undefined) return `${flag}=${translate(flag, value)}`;
    return translate(args[index - 1] ?? '', arg);
  });
}
