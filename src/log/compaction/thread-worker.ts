/**
 * Runs in the compaction thread, one job after another. It waits if several reports are
 * unacknowledged, so that the event loop can throttle or abort it.
 */
import { type Files, StorageFailure } from '../../world/files.ts';
import type { Port } from '../../world/threads.ts';
import {
  type CompactionReport,
  type CompactionRequest,
  MAX_UNACKNOWLEDGED_REPORTS,
} from './thread-messages.ts';
import { SegmentCompactor } from './segment-compactor.ts';
import { getErrorMessage } from '../../basics/thrown.ts';

class Aborted extends Error {
  override readonly name = 'Aborted';
}

/**
 * The number of chunks that are read for each progress report. A report wakes the main thread,
 * which costs as much as reading a chunk.
 */
const READS_PER_REPORT = 4;

/** Runs the compaction jobs that arrive on `port`, until the thread is ended. */
export function serveCompaction(port: Port, files: Files): void {
  let readCount = 0;
  let unreportedBytes = 0;
  let unacknowledgedReports = 0;
  let isAborted = false;
  let resume = (): void => undefined;
  const postReport = (message: CompactionReport): void => port.post(message);

  const compactor = new SegmentCompactor(files, async (bytes) => {
    unreportedBytes += bytes;
    readCount++;
    if (readCount % READS_PER_REPORT !== 0) return;

    unacknowledgedReports++;
    postReport({ kind: 'progress', bytes: unreportedBytes });
    unreportedBytes = 0;

    while (unacknowledgedReports >= MAX_UNACKNOWLEDGED_REPORTS && !isAborted) {
      await new Promise<void>((resolve) => {
        resume = resolve;
      });
    }
    if (isAborted) throw new Aborted();
  });

  const runAndReport = (runJob: () => Promise<CompactionReport>): void => {
    isAborted = false;
    runJob().then(postReport, (error: unknown) => postReport(toFailureReport(error)));
  };

  port.onMessage((message) => {
    const request = message as CompactionRequest;
    switch (request.kind) {
      case 'acknowledgeProgress':
        unacknowledgedReports--;
        return resume();
      case 'abort':
        isAborted = true;
        return resume();
      case 'buildOffsetMap':
        return runAndReport(async () => ({
          kind: 'offsetMapBuilt',
          result: await compactor.buildOffsetMap(request.job),
        }));
      case 'clean':
        return runAndReport(async () => ({
          kind: 'cleaned',
          result: await compactor.clean(request.job),
        }));
    }
  });
}

function toFailureReport(error: unknown): CompactionReport {
  if (error instanceof Aborted) return { kind: 'aborted' };

  const message = getErrorMessage(error);
  if (!(error instanceof StorageFailure)) return { kind: 'failed', message };
  return { kind: 'failed', message, storage: { path: error.path, code: error.code } };
}
