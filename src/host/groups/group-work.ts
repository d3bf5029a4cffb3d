/** Computations of consumer groups that would block the event loop for too long. */
import {
  type AssignmentJob,
  type ChangedAssignments,
  runAssignmentJob,
} from '../../machine/group/assignor/job.ts';
import { findPatternError, compileRe2Pattern } from '../../wire/re2-pattern.ts';
import type { Port } from '../../world/threads.ts';
import { serveWorkerRequests } from '../../world/work-thread.ts';

export type GroupWorkerTask =
  | { readonly kind: 'assign'; readonly job: AssignmentJob }
  | { readonly kind: 'check'; readonly expression: string }
  /**
   * Finds the topics whose names match `expression`. `topics` and the result contain one name per
   * line, because one long string is copied between threads faster than many short ones.
   */
  | { readonly kind: 'match'; readonly expression: string; readonly topics: string };

export interface GroupWorkerTaskResults {
  readonly assign: ChangedAssignments;
  /** The error in the expression; null if it is valid. */
  readonly check: string | null;
  readonly match: string;
}

/** The `kind` of the messages that carry a `GroupWorkerTask` to a worker thread. */
export const GROUP_WORK_MESSAGE_KIND = 'groupWork';

export function runGroupWorkerTask(
  work: GroupWorkerTask,
): GroupWorkerTaskResults[GroupWorkerTask['kind']] {
  switch (work.kind) {
    case 'assign':
      return runAssignmentJob(work.job);
    case 'check':
      return findPatternError(work.expression) ?? null;
    case 'match': {
      const pattern = compileRe2Pattern(work.expression);
      if (pattern === undefined) return '';
      return work.topics
        .split('\n')
        .filter((topic) => pattern.matches(topic))
        .join('\n');
    }
  }
}

/** Runs in the worker thread. `port` exchanges messages with the main thread. */
export const serveGroupWorkerTasks = (port: Port): void =>
  serveWorkerRequests(port, GROUP_WORK_MESSAGE_KIND, runGroupWorkerTask);
