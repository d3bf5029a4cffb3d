/** What stops a broker or a cluster, besides a signal. */
import type { StateRecorder } from './state-file.ts';

/** In the foreground, only Windows loads further code and needs a timer. */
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
