/**
 * Reads a given number of records. A log can only be read by size, so this reads repeatedly until
 * there are enough records.
 */
import type { LogReadResult, LogReadOptions } from '../../log/log-contract.ts';
import type { Log } from '../../log/log.ts';

/**
 * The byte limit of the first read, when the size of the records is not known yet. Also added as a
 * margin to the estimated size of later reads.
 */
const MIN_READ_BYTES = 64 * 1024;

export interface ReadRecordsOptions extends LogReadOptions {
  readonly fetchOffset: number;
  /**
   * Given that the log was read up to `nextOffset`, the number of further records that the member
   * could acquire.
   */
  countMissingRecords(nextOffset: number): number;
}

export function readRecords(
  log: Pick<Log, 'read'>,
  options: ReadRecordsOptions,
): LogReadResult | Promise<LogReadResult> {
  const emptyRead = { records: [], sizeInBytes: 0, nextOffset: options.fetchOffset };
  return continueReading(log, options, emptyRead, MIN_READ_BYTES);
}

function continueReading(
  log: Pick<Log, 'read'>,
  options: ReadRecordsOptions,
  previousRead: LogReadResult,
  targetReadBytes: number,
): LogReadResult | Promise<LogReadResult> {
  const { fetchOffset, readBound } = options;
  const remainingBytes = options.maxBytes - previousRead.sizeInBytes;
  const isFirstRead = previousRead.sizeInBytes === 0;

  const handleRead = (logRead: LogReadResult): LogReadResult | Promise<LogReadResult> => {
    const combinedRead = isFirstRead ? logRead : concatReads(previousRead, logRead);
    const missingRecordCount = options.countMissingRecords(combinedRead.nextOffset);
    if (missingRecordCount <= 0) return combinedRead;

    const isByteLimitReached =
      targetReadBytes >= remainingBytes || combinedRead.sizeInBytes >= options.maxBytes;
    if (isByteLimitReached) return combinedRead;

    const bytesPerRecord =
      combinedRead.sizeInBytes / Math.max(1, combinedRead.nextOffset - fetchOffset);
    // An empty read means that the next batch is larger than the limit.
    const nextReadBytes =
      logRead.sizeInBytes === 0
        ? 4 * targetReadBytes
        : MIN_READ_BYTES + Math.ceil(missingRecordCount * bytesPerRecord);
    return continueReading(log, options, combinedRead, nextReadBytes);
  };

  /**
   * If a later read fails, returns the records read so far. The next fetch then starts at the
   * failed offset and returns the error.
   */
  const handleFailure = (reason: unknown): LogReadResult => {
    if (isFirstRead) throw reason;
    return previousRead;
  };

  try {
    const maxBytes = Math.min(remainingBytes, targetReadBytes);
    const logRead = log.read(previousRead.nextOffset, {
      maxBytes,
      minOneBatch: options.minOneBatch && isFirstRead,
      readBound,
    });
    return logRead instanceof Promise
      ? logRead.then(handleRead, handleFailure)
      : handleRead(logRead);
  } catch (reason) {
    return handleFailure(reason);
  }
}

function concatReads(firstRead: LogReadResult, secondRead: LogReadResult): LogReadResult {
  return {
    records: [firstRead.records, secondRead.records].flat(),
    sizeInBytes: firstRead.sizeInBytes + secondRead.sizeInBytes,
    nextOffset: secondRead.nextOffset,
    // A transaction that appears in both reads is listed twice, which is harmless.
    abortedTransactions: [
      ...(firstRead.abortedTransactions ?? []),
      ...(secondRead.abortedTransactions ?? []),
    ],
  };
}
