/** The thread of `watchdog.ts`. */
import { Session } from 'node:inspector';
import { parentPort, workerData } from 'node:worker_threads';

export interface WatchdogData {
  /** The number of the running step, or 0 outside of a simulation. */
  readonly step: Int32Array;
  /** Becomes 1 before the thread ends a step. Its message follows later. */
  readonly isEnded: Int32Array;
  readonly maxStepCpuMs: number;
}

const LOOK_EVERY_MS = 500;

const { step, isEnded, maxStepCpuMs } = workerData as WatchdogData;
let seenStep = 0;
let usageAtStep = process.cpuUsage();

/** Also drops the pending reactions of promises. The event loop of the main thread goes on. */
function endRunningCode(): void {
  Atomics.store(isEnded, 0, 1);

  const session = new Session();
  session.connectToMainThread();
  session.post('Runtime.terminateExecution', () => {
    session.disconnect();
    parentPort?.postMessage('ended', []);
  });
}

setInterval(() => {
  const runningStep = Atomics.load(step, 0);
  const { user, system } = process.cpuUsage(usageAtStep);
  const isSameStep = runningStep !== 0 && runningStep === seenStep;
  if (isSameStep && (user + system) / 1000 < maxStepCpuMs) return;

  if (isSameStep) endRunningCode();
  seenStep = runningStep;
  usageAtStep = process.cpuUsage();
}, LOOK_EVERY_MS);
