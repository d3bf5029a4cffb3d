/**
 * Asks another process for a clean shutdown. On Windows, every signal kills at once. There, the
 * request is a line in the state file, which the process reads at intervals.
 */
import { tryOrUndefined } from '../../basics/thrown.ts';
import { startBackgroundTask } from '../../world/node/node-background-task.ts';
import { appendToExistingFile } from '../../world/node/node-append.ts';
import { getSystemErrorCode } from '../../world/node/node-failures.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { getStatePath, type StateRecorder } from './state-file.ts';

const STOP_LINE = 'stop\n';
const CHECK_INTERVAL_MS = 500;

export function requestStop(dataDir: string, pid: number): void {
  try {
    if (process.platform !== 'win32') process.kill(pid, 'SIGTERM');
    else appendToExistingFile(getStatePath(dataDir), STOP_LINE);
  } catch (error) {
    if (['ESRCH', 'ENOENT'].includes(getSystemErrorCode(error) ?? '')) return;
    throw new Error(
      `process ${pid} cannot be stopped (${getSystemErrorCode(error)}); stop it as the user who started it`,
      { cause: error },
    );
  }
}

function hasStopLine(dataDir: string): boolean {
  const text = tryOrUndefined(() => new NodeFiles().readFile(getStatePath(dataDir)).toString());
  return text?.includes(`\n${STOP_LINE}`) === true;
}

/** Polls the state files for the stop line. Only needed on Windows. */
export function onStopRequest(recorder: StateRecorder, stop: () => void): void {
  startBackgroundTask({
    intervalMs: CHECK_INTERVAL_MS,
    onInterval: () => {
      if (recorder.dataDirs.some(hasStopLine)) stop();
    },
    onExit: () => undefined,
  });
}
