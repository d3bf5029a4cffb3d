/**
 * The program of worker threads. Each thread handles the tasks that its owner sends.
 *
 * Compaction has its own threads. Large batches, the assignments of large groups, large schemas and
 * the console's filters have one thread each (`world/work-thread.ts`). Sizes and counts decide what
 * goes to a thread, and not a clock, so that simulations stay deterministic.
 */
import { serveGroupWorkerTasks } from '../../host/groups/group-work.ts';
import { serveRecordFilterWorkerJobs } from '../../inspect/filter/filter-work.ts';
import { serveRecordBatchWorkerJobs } from '../../log/appending/batch-work.ts';
import { serveCompaction } from '../../log/compaction/thread-worker.ts';
import { serveSchemaWork } from '../../registry/schemas/thread.ts';
import type { Files } from '../../world/files.ts';
import type { Port } from '../../world/threads.ts';

export function registerWorkerJobHandlers(port: Port, files: Files): void {
  // Each call listens for one kind of task on the thread's message port.
  serveCompaction(port, files);
  serveRecordBatchWorkerJobs(port);
  serveRecordFilterWorkerJobs(port);
  serveGroupWorkerTasks(port);
  serveSchemaWork(port);
}
