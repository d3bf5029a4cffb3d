/**
 * Cleans up after threads that no hook ends. A runner calls no hooks for a file that fails to load,
 * or whose tests are all skipped.
 */
import { removeProcessDirectory } from '../../world/node/node-process-directory.ts';
import { getRealProcess } from '../../world/node/node-sandbox.ts';

interface OpenThread {
  readonly directory: string;
  end(): Promise<void>;
}

/**
 * The key under which the open threads are kept on `process`. A variable of this module would not
 * do, since Jest loads it again for each test file.
 */
const OPEN_THREADS_KEY = Symbol.for('blumfeld.openThreads');

/** Registers the thread for the cleanup, and returns the function to call when it has ended. */
export function trackOpenThread(thread: OpenThread): () => void {
  const realProcess: NodeJS.Process & { [OPEN_THREADS_KEY]?: Map<OpenThread, object> } =
    getRealProcess();
  const sandboxByThread = realProcess[OPEN_THREADS_KEY] ?? new Map<OpenThread, object>();

  if (realProcess[OPEN_THREADS_KEY] === undefined) {
    // The map is stored behind a getter, because Jest deep-copies the values of `process` for each
    // test file, and all files need the same map.
    Object.defineProperty(realProcess, OPEN_THREADS_KEY, { get: () => sandboxByThread });
    realProcess.once('exit', () => {
      for (const { directory } of sandboxByThread.keys()) removeProcessDirectory(directory);
    });
  }

  // End the threads of earlier test files. A process runs one Jest sandbox at a time, so those with
  // another `globalThis` are abandoned.
  for (const [earlierThread, sandbox] of sandboxByThread) {
    if (sandbox !== globalThis) void earlierThread.end();
  }

  sandboxByThread.set(thread, globalThis);
  return () => void sandboxByThread.delete(thread);
}
