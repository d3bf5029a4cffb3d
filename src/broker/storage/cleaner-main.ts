/**
 * Entry point of worker threads with access to the disk. It loads only the code that these threads
 * need.
 */
import { NodeFiles } from '../../world/node/node-files.ts';
import { getParentPort } from '../../world/node/node-threads.ts';
import { registerWorkerJobHandlers } from './thread.ts';

registerWorkerJobHandlers(getParentPort(), new NodeFiles());
