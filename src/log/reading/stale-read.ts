/**
 * A read that waits for the disk is stale if records were removed or replaced meanwhile, or if the
 * log was closed. Neither its result nor its error then says anything about the log.
 */
import { StorageFailure } from '../../world/files.ts';
import { type LogState, recordDiskError, runDiskOperation } from '../log-state.ts';

/**
 * Passes the result of `pendingRead` to `complete`, or calls `restart` if the read is stale. Call
 * it synchronously after starting `pendingRead`. `restart` must repeat the whole read from its
 * start, so that no check is left out.
 */
export function completeUnlessStale<T, Result>(
  log: LogState,
  pendingRead: Promise<T>,
  complete: (value: T) => Result,
  restart: () => Result | Promise<Result>,
): Promise<Result> {
  const { reader, startOffset } = log;
  const { generation } = reader;
  const isStale = (): boolean =>
    !reader.isCurrentGeneration(generation) || log.startOffset !== startOffset;

  return pendingRead.then(
    (value) => (isStale() ? restart() : runDiskOperation(log, () => complete(value))),
    (error: unknown) => {
      if (isStale()) return restart();
      throw recordDiskError(log, error);
    },
  );
}

/** Runs `read` again until it ends without being stale. */
export async function repeatWhileStale<T>(log: LogState, read: () => Promise<T>): Promise<T> {
  requireOpen(log);
  return completeUnlessStale(
    log,
    runDiskOperation(log, read),
    (value) => value,
    () => repeatWhileStale(log, read),
  );
}

/** A read of a closed log must not open files again. */
export function requireOpen(log: LogState): void {
  if (log.isClosed) throw new StorageFailure('read', log.directory, 'closed');
}
