/**
 * Child processes of this program. They stop cleanly when the channel to this process closes, so they never outlive this process.
 * Signals that a terminal sends to this process's group do not reach them.
 */
import { type ChildProcess, fork } from 'node:child_process';
import type { Environment } from '../basics/environment.ts';

export interface Child {
  readonly pid: number;
  /** The first line of the child's output; undefined if the process ended before it printed a line. */
  readonly ready: Promise<string | undefined>;
  /** The exit code, or the name of the signal that ended the process. */
  readonly ended: Promise<number | string>;
  /** The text that the child wrote to standard error before it was ready. */
  readonly complaint: string;
  stop(): void;
  kill(): void;
}

/** `tell` receives each line that the child writes to standard error once it is ready, after the earlier ones that are kept. */
export function startChild(
  args: readonly string[],
  environment: Environment,
  tell: (line: string) => void,
  isKept: (earlyLine: string) => boolean,
): Child {
  const child = fork(process.argv[1] ?? '', [...args], {
    env: environment,
    detached: process.platform !== 'win32',
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
  });
  let complaint = '';
  let isReady = false;
  const ended = new Promise<number | string>((resolve) => {
    child.once('error', (error) => {
      complaint ||= error.message;
      resolve(1);
    });
    // Wait for the end of standard error. The child's `close` event is never emitted once this process has closed the channel.
    const silent = new Promise<void>((done) => void child.stderr?.once('close', done));
    child.once('exit', (code, signal) => void silent.then(() => resolve(signal ?? code ?? 1)));
  });
  const first = new Promise<string | undefined>((resolve) => {
    eachLine(child.stdout, (line) => {
      if (!isReady) for (const early of complaint.split('\n').filter(isKept)) tell(early);
      isReady = true;
      resolve(line);
    });
    void ended.then(() => resolve(undefined));
  });
  eachLine(child.stderr, (line) => {
    if (isReady) tell(line);
    else complaint += `${line}\n`;
  });
  return {
    pid: child.pid ?? 0,
    ready: first,
    ended,
    get complaint() {
      return complaint;
    },
    stop: () => void (child.connected && child.disconnect()),
    kill: () => void child.kill('SIGKILL'),
  };
}

function eachLine(stream: ChildProcess['stdout'], take: (line: string) => void): void {
  let rest = '';
  stream?.setEncoding('utf8').on('data', (text: string) => {
    const lines = (rest + text).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) take(line);
  });
}

/** Called in a child. Runs `stop` when the parent requests it or has ended. */
export function onParentGone(stop: () => void): void {
  if (process.connected) process.once('disconnect', stop);
  else stop();
}

/** Called in a child that has finished. Closes the channel, which would otherwise keep the process alive. */
export function leaveParent(): void {
  process.removeAllListeners('disconnect');
  if (process.connected) process.disconnect();
}
