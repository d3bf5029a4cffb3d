/**
 * Runs in the compaction thread, one job after another. It waits if several reports are unacknowledged, so that the event loop
 * can throttle or abort it.
 */
import { type Files, StorageFailure } from '../../world/files.ts';
import type { Port } from '../../world/threads.ts';
import { type CompactionReport, type CompactionRequest, UNANSWERED_REPORTS } from './thread-messages.ts';
import { SegmentCompactor } from './segment-compactor.ts';
import { messageOf } from '../../basics/thrown.ts';

class Aborted extends Error {
  override readonly name = 'Aborted';
}

/** Number of reads per report. A report wakes the main thread, which costs as much as a read. */
const READS_PER_REPORT = 4;

/** Runs until the thread is ended. */
export function serveCompaction(port: Port, files: Files): void {
  let reads = 0;
  let unreportedBytes = 0;
  let unanswered = 0;
  let isAborted = false;
  let resume = (): void => undefined;
  const report = (message: CompactionReport): void => port.post(message);
  const cleaner = new SegmentCompactor(files, async (bytes) => {
    unreportedBytes += bytes;
    if (++reads % READS_PER_REPORT !== 0) return;
    unanswered++;
    report({ kind: 'worked', bytes: unreportedBytes });
    unreportedBytes = 0;
    while (unanswered >= UNANSWERED_REPORTS && !isAborted) await new Promise<void>((resolve) => (resume = resolve));
    if (isAborted) throw new Aborted();
  });
  const answer = (work: () => Promise<CompactionReport>): void => {
    isAborted = false;
    work().then(report, (error: unknown) => report(failureOf(error)));
  };
  port.onMessage((message) => {
    const request = message as CompactionRequest;
    switch (request.kind) {
      case 'goOn':
        unanswered--;
        return resume();
      case 'abort':
        isAborted = true;
        return resume();
      case 'map':
        return answer(async () => ({ kind: 'mapped', result: await cleaner.mapDirtyPart(request.job) }));
      case 'clean':
        return answer(async () => ({ kind: 'cleaned', result: await cleaner.clean(request.job) }));
    }
  });
}

function failureOf(error: unknown): CompactionReport {
  if (error instanceof Aborted) return { kind: 'aborted' };
  const message = messageOf(error);
  if (!(error instanceof StorageFailure)) return { kind: 'failed', message };
  return { kind: 'failed', message, storage: { path: error.path, code: error.code } };
}
