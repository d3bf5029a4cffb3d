/**
 * The worker thread's side of filtering large records. It imports the code of the filters only when
 * the first record arrives.
 */
import { Refusal } from '../../wire/refusal.ts';
import type { Port } from '../../world/threads.ts';
import { serveWorkerRequests } from '../../world/work-thread.ts';
import type { FilterOutcome, FilterWork } from './record-filter.ts';

/** Identifies filter jobs among the messages to the worker thread. */
export const FILTER_WORK_MESSAGE_KIND = 'filterWork';

export function serveRecordFilterWorkerJobs(port: Port): void {
  serveWorkerRequests(
    port,
    FILTER_WORK_MESSAGE_KIND,
    async (work: FilterWork, { inputs: inputBuffers }): Promise<FilterOutcome> => {
      try {
        return (await import('./record-filter.ts')).runRecordFilterJob(work, inputBuffers);
      } catch (failure) {
        return failure instanceof Refusal ? { refusal: failure.message } : { failure };
      }
    },
  );
}
