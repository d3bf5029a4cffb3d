/** Runs the `blumfeld` command in a separate process, as users do. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { pathOfBundle, pathOfModule, urlOfModule } from './locations.ts';
import { endsWithThis } from './own-children.ts';

/** The bundled command that the npm package contains. */
const BUNDLED = pathOfBundle('main.cjs');
export const MAIN = existsSync(BUNDLED) ? BUNDLED : pathOfModule('src/cli/main.ts');

/** Flags of Node.js that end a command if it tries to reach another machine, a name server, or Docker's default socket. */
export const ONLY_THIS_MACHINE = ['--import', urlOfModule('test/support/only-this-machine.ts')];

/** The speed of the machine decides whether a broker logs these warnings, so tests do not see them. */
export const withoutSlowness = (log: string): string =>
  log.replaceAll(/^.*(?:the event loop computed for \d+ ms|this node is still stopping:) .*\n/gm, '');

export interface Ended {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface ChildBroker {
  readonly process: ChildProcess;
  /** Resolves with the line that the broker prints when it is ready. Rejects with the output if the process exits first. */
  readonly ready: Promise<string>;
  readonly ended: Promise<Ended>;
  port(): Promise<number>;
}

export function runCommand(
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
  cwd?: string,
  nodeFlags: readonly string[] = [],
  main = MAIN,
  descriptorLimit?: number,
): ChildBroker {
  const limited = descriptorLimit === undefined ? [] : ['sh', '-c', `ulimit -n ${descriptorLimit} && exec "$@"`, 'sh'];
  const [program = '', ...words] = [...limited, process.execPath, ...nodeFlags, main, ...args];
  const own = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(?:KAFKA|CLUSTER_ID)/.test(name)));
  const child = endsWithThis(
    spawn(program, words, {
      env: { ...own, ...environment },
      stdio: ['ignore', 'pipe', 'pipe'],
      ...(cwd === undefined ? {} : { cwd }),
    }),
  );
  let stdout = '';
  let unfinishedLine = '';
  let stderr = '';
  let isReady: (line: string) => void = () => undefined;
  let isNot: (error: Error) => void = () => undefined;
  const ready = new Promise<string>((resolve, reject) => {
    isReady = resolve;
    isNot = reject;
  });
  ready.catch(() => undefined);
  child.stdout.on('data', (chunk: Buffer) => {
    const text = chunk.toString();
    stdout += text;

    // A search of the whole output after each chunk would take quadratic time.
    const lines = `${unfinishedLine}${text}`.split('\n');
    unfinishedLine = lines.pop() ?? '';
    const readyLine = lines.find((line) => line.startsWith('blumfeld is ready'));
    if (readyLine !== undefined) isReady(readyLine);
  });
  child.stderr.on('data', (chunk: Buffer) => void (stderr += chunk.toString()));
  const ended = once(child, 'close').then(([code, signal]: unknown[]) => {
    isNot(new Error(`ended with ${String(code)} before it was ready: ${stderr}`));
    return { code: code as number | null, signal: signal as NodeJS.Signals | null, stdout, stderr: withoutSlowness(stderr) };
  });
  return { process: child, ready, ended, port: async () => Number(/:(\d+)[ ,]/.exec(await ready)?.[1]) };
}
