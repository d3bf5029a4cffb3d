/**
 * Applies filters to a large record in a worker thread. The first record loads the code of the
 * filters.
 */
import { Refusal } from '../../wire/refusal.ts';
import type { Port } from '../../world/threads.ts';
import { serveWorkerRequests } from '../../world/work-thread.ts';
import type { FilterOutcome, FilterWork } from './record-filter.ts';

/** The kind of these messages to a worker thread. */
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
