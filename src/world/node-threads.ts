/** Threads through node:worker_threads: each runs one file of this program. */
import type { Port, Threads } from './threads.ts';

/** The module is loaded when the first thread starts, because loading it would delay the startup. */
const workerThreads = () => process.getBuiltinModule('node:worker_threads');

/** Each thread runs the file to which `urlOf` points. */
export const nodeThreads = (urlOf: () => URL): Threads => ({
  start: () => {
    const worker = new (workerThreads().Worker)(urlOf());
    let isEnding = false;
    return {
      post: (message, moved = []) => worker.postMessage(message, moved),
      onMessage: (listener) => void worker.on('message', listener),
      onEnd: (listener) => {
        const tell = (reason: Error): void => {
          if (!isEnding) listener(reason);
        };
        worker.on('error', tell);
        worker.on('exit', (code) => tell(new Error(`a thread ended with code ${code}`)));
      },
      end: async () => {
        isEnding = true;
        await worker.terminate();
      },
    };
  },
});

/** Called in a thread. Returns the port to the thread's parent. */
export function parentOfThread(): Port {
  const parent = workerThreads().parentPort;
  if (parent === null) throw new Error('this is not a worker thread');
  const rssAtStart = process.memoryUsage.rss();
  return {
    post: (message, moved = []) => parent.postMessage(message, moved),
    onMessage: (listener) => void parent.on('message', listener),
    heldBytes: () => {
      const heap = process.getBuiltinModule('node:v8').getHeapStatistics();
      // Node.js 26 does not count the memory of WebAssembly.
      return Math.max(heap.total_physical_size + heap.external_memory, process.memoryUsage.rss() - rssAtStart);
    },
  };
}
