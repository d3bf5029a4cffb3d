/**
 * Entry point of all the broker's worker threads, which run compaction and the other heavy tasks in
 * `thread.ts`. It gives them the real file system, and loads only the code that they need.
 */
import { NodeFiles } from '../../world/node/node-files.ts';
import { getParentPort } from '../../world/node/node-threads.ts';
import { registerWorkerJobHandlers } from './thread.ts';

registerWorkerJobHandlers(getParentPort(), new NodeFiles());
