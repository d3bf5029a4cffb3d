/** Repeated work that does not keep the process alive, and that the clocks of tests do not move. */
import timers from 'node:timers';

interface BackgroundTask {
  readonly intervalMs: number;
  readonly onInterval: () => void;
  /** Runs if the process exits before the task is cancelled. */
  readonly onExit: () => void;
}

/** Saved when the module loads, because test runners may replace timers by fake ones. */
const { clearInterval, setInterval } = timers;

/** The tasks share one listener for `exit`, because Node.js warns about more than ten. */
const runningTasks = new Set<BackgroundTask>();

/** Calls `onInterval` periodically, until the returned function cancels the task. */
export function startBackgroundTask(task: BackgroundTask): () => void {
  const timer = setInterval(task.onInterval, task.intervalMs).unref();
  if (runningTasks.size === 0) process.on('exit', notifyTasksOfExit);
  runningTasks.add(task);

  return () => {
    clearInterval(timer);
    runningTasks.delete(task);
    if (runningTasks.size === 0) process.removeListener('exit', notifyTasksOfExit);
  };
}

function notifyTasksOfExit(): void {
  for (const task of runningTasks) task.onExit();
}
