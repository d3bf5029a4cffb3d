/**
 * Creates worker threads with access to the disk. Their entry point is next to this file, including
 * in the package.
 */
import { locateModule } from '../../basics/module-url.ts';
import { createNodeThreads } from '../../world/node/node-threads.ts';
import type { Threads } from '../../world/threads.ts';

export const createWorkerThreads = (): Threads =>
  createNodeThreads(() => new URL(locateModule('cleaner-main', import.meta.url)));
