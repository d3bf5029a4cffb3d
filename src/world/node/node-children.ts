/**
 * Child processes of this program. They stop cleanly when the IPC channel to this process closes,
 * so they also end if this process dies. Outside Windows, signals that a terminal sends to this
 * process's group do not reach them.
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import { type ChildProcess, fork } from 'node:child_process';
import type { Environment } from '../../basics/environment.ts';
import { leaveDeletedWorkingDirectory } from './node-working-directory.ts';

/**
 * On Windows, each child of a detached process would otherwise open a console window. The option is
 * spread in, because the types of `fork` lack it.
 */
const HIDDEN_WINDOW = { windowsHide: true };

export interface ChildHandle {
  readonly pid: number;
  /**
   * The first line of the child's output; undefined if the process ended before it printed a line.
   */
  readonly readyLine: Promise<string | undefined>;
  /** The exit code, or the name of the signal that ended the process. */
  readonly exitStatus: Promise<number | string>;
  /** The text that the child wrote to standard error before it was ready. */
  readonly startupStderr: string;
  stop(): void;
  kill(): void;
}

export function forkChild(
  args: readonly string[],
  environment: Environment,
  stdin: 'ignore' | 'pipe' = 'ignore',
): ChildProcess {
  leaveDeletedWorkingDirectory();
  return fork(process.argv[1] ?? '', [...args], {
    env: environment,
    detached: process.platform !== 'win32',
    stdio: [stdin, 'pipe', 'pipe', 'ipc'],
    ...HIDDEN_WINDOW,
  });
}

/**
 * Runs this program in a child process with `args`. The child is ready when it prints its first
 * line to standard output. From then on, `onStderrLine` receives its lines of standard error: first
 * the earlier ones that `shouldForwardStartupLine` selects, then all later ones.
 */
export function startChild(
  args: readonly string[],
  environment: Environment,
  onStderrLine: (line: string) => void,
  shouldForwardStartupLine: (earlyLine: string) => boolean,
): ChildHandle {
  const child = forkChild(args, environment);
  let startupStderr = '';
  let isReady = false;

  const exitStatus = new Promise<number | string>((resolve) => {
    child.once('error', (error) => {
      startupStderr ||= error.message;
      resolve(1);
    });

    // Wait for the end of standard error. The child's `close` event is never emitted once this
    // process has closed the channel.
    const stderrClosed = new Promise<void>((done) => {
      child.stderr?.once('close', done);
    });
    child.once('exit', (code, signal) =>
      assertNeverRejects(stderrClosed.then(() => resolve(signal ?? code ?? 1))),
    );
  });

  const firstLine = new Promise<string | undefined>((resolve) => {
    forEachLine(child.stdout, (line) => {
      if (!isReady) {
        for (const earlyLine of startupStderr.split('\n').filter(shouldForwardStartupLine)) {
          onStderrLine(earlyLine);
        }
      }
      isReady = true;
      resolve(line);
    });
    assertNeverRejects(exitStatus.then(() => resolve(undefined)));
  });

  forEachLine(child.stderr, (line) => {
    if (isReady) onStderrLine(line);
    else startupStderr += `${line}\n`;
  });

  return {
    pid: child.pid ?? 0,
    readyLine: firstLine,
    exitStatus,
    get startupStderr() {
      return startupStderr;
    },
    stop: () => {
      if (child.connected) child.disconnect();
    },
    kill: () => {
      child.kill('SIGKILL');
    },
  };
}

function forEachLine(stream: ChildProcess['stdout'], onLine: (line: string) => void): void {
  let partialLine = '';
  stream?.setEncoding('utf8').on('data', (text: string) => {
    const lines = (partialLine + text).split('\n');
    partialLine = lines.pop() ?? '';
    for (const line of lines) onLine(line);
  });
}

/** Called in a child. Runs `stop` when the parent requests it or has ended. */
export function onParentDisconnect(stop: () => void): void {
  if (process.connected) process.once('disconnect', stop);
  else stop();
}

/**
 * Called in a child that has finished. Closes the channel, which would otherwise keep the process
 * alive.
 */
export function disconnectFromParent(): void {
  process.removeAllListeners('disconnect');
  if (process.connected) process.disconnect?.();
}
