/**
 * Runs long computations of consumer groups in a worker thread, or on the event loop if there are
 * no threads.
 */
import type { Clock } from '../../world/clock.ts';
import type { Threads } from '../../world/threads.ts';
import { WorkThread } from '../../world/work-thread.ts';
import {
  runGroupWorkerTask,
  GROUP_WORK_MESSAGE_KIND,
  type GroupWorkerTask,
  type GroupWorkerTaskResults,
} from './group-work.ts';

export class GroupWorkerThread {
  readonly #thread: WorkThread<GroupWorkerTask, unknown> | undefined;

  constructor(threads: Threads | undefined, clock: Clock) {
    this.#thread = threads && new WorkThread(GROUP_WORK_MESSAGE_KIND, threads, clock);
  }

  /** Resolves with undefined if the thread fails or is ended. */
  async run<K extends GroupWorkerTask['kind']>(
    work: Extract<GroupWorkerTask, { kind: K }>,
  ): Promise<GroupWorkerTaskResults[K] | undefined> {
    const result =
      this.#thread === undefined ? runGroupWorkerTask(work) : await this.#thread.run(work);
    return result as GroupWorkerTaskResults[K] | undefined;
  }

  /** Ends the thread, even during a computation. */
  terminate(): void {
    this.#thread?.end();
  }
}
