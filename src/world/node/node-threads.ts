/** Threads through node:worker_threads: each runs one file of this program. */
import type { Port, Threads } from '../threads.ts';
import { leaveDeletedWorkingDirectory } from './node-working-directory.ts';

/**
 * The module is loaded when the first thread starts, because loading it would delay the startup.
 */
const loadWorkerThreads = () => process.getBuiltinModule('node:worker_threads');

/** Each thread runs the file to which `getWorkerUrl` points. */
export const createNodeThreads = (getWorkerUrl: () => URL): Threads => ({
  start: () => {
    const { Worker } = loadWorkerThreads();
    leaveDeletedWorkingDirectory();
    const worker = new Worker(getWorkerUrl());
    let isEnding = false;

    return {
      post: (message, transferList = []) => worker.postMessage(message, transferList),
      onMessage: (listener) => {
        worker.on('message', listener);
      },
      onEnd: (listener) => {
        const reportFailure = (reason: Error): void => {
          if (!isEnding) listener(reason);
        };
        worker.on('error', reportFailure);
        worker.on('exit', (code) => reportFailure(new Error(`a thread ended with code ${code}`)));
      },
      end: async () => {
        isEnding = true;
        await worker.terminate();
      },
    };
  },
});

/** Called in a thread. Returns the port to the thread's parent. */
export function getParentPort(): Port {
  const parent = loadWorkerThreads().parentPort;
  if (parent === null) throw new Error('this is not a worker thread');

  const rssAtStart = process.memoryUsage.rss();
  return {
    post: (message, transferList = []) => parent.postMessage(message, [...transferList]),
    onMessage: (listener) => {
      parent.on('message', listener);
    },
    heldBytes: () => {
      const heap = process.getBuiltinModule('node:v8').getHeapStatistics();
      // Also considers the growth of the process's RSS, because the heap statistics of Node.js 26
      // leave out the memory of WebAssembly.
      return Math.max(
        heap.total_physical_size + heap.external_memory,
        process.memoryUsage.rss() - rssAtStart,
      );
    },
  };
}
