/** What stops a broker or a cluster, besides a signal. */
import type { StateRecorder } from './state-file.ts';

/**
 * Calls `stop` on a stop request in the state file (on Windows), or when a detached process loses
 * that file. In all other cases, no code is loaded and no timer runs.
 */
export async function watchStateFile(
  recorder: StateRecorder,
  isDetached: boolean,
  stop: () => void,
): Promise<void> {
  if (process.platform === 'win32') {
    (await import('./stop-request.ts')).onStopRequest(recorder, stop);
  }
  if (isDetached) (await import('./detach.ts')).onStateLost(() => recorder.dataDirs, stop);
}
