/**
 * Creates worker threads with access to the disk. Their entry point is next to this file, including
 * in the package.
 */
import { createNodeThreads } from '../../world/node/node-threads.ts';
import type { Threads } from '../../world/threads.ts';

export const createWorkerThreads = (): Threads =>
  createNodeThreads(() => new URL('./cleaner-main.js', import.meta.url));
