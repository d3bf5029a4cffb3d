/**
 * Compares the history of one client with the logs at the end of the run. Returns a sentence for each violation, and nothing if
 * the history is valid.
 */
import { type Commit, isAcknowledged, isCommitted, type Line, type Log, type Read } from './history.ts';

/** Checks that the client has given up on no record. */
export function faultsOfSends(lines: readonly Line[]): string[] {
  return lines.flatMap((line) =>
    line.op === 'write' && line.error !== undefined ? [`record ${line.value} has failed: ${line.error}`] : [],
  );
}

/**
 * Checks that every acknowledged record exists once, at its acknowledged offset, and that the numbers of the records increase
 * within each partition.
 */
export function faultsOfWrites(lines: readonly Line[], logs: readonly Log[]): string[] {
  const faults: string[] = [];
  const places = new Map<string, { partition: number; offset: number }>();
  for (const [partition, log] of logs.entries()) {
    let previous = -1;
    for (const [offset, value] of log.entries()) {
      if (value === undefined) continue;
      const at = `partition ${partition}, offset ${offset}`;
      const other = places.get(value);
      if (other !== undefined)
        faults.push(`${at}: record ${value} is at offset ${other.offset} of partition ${other.partition} too`);
      else if (Number(value) < previous) faults.push(`${at}: record ${value} stands behind ${previous}`);
      previous = Number(value);
      places.set(value, { partition, offset });
    }
  }
  for (const { value, partition, offset } of lines.filter(isAcknowledged)) {
    const place = places.get(value);
    if (place === undefined)
      faults.push(`record ${value} was acknowledged at offset ${offset} of partition ${partition} and is lost`);
    else if (place.partition !== partition || (offset >= 0 && place.offset !== offset))
      faults.push(`record ${value} is at offset ${place.offset} of partition ${place.partition}, not ${offset} of ${partition}`);
  }
  return faults;
}

/**
 * Checks that a committed transaction has all its records, an aborted one has none, and one whose commit has failed has all or
 * none. The visible records must also pass `faultsOfWrites`.
 */
export function faultsOfTransactions(lines: readonly Line[], logs: readonly Log[]): string[] {
  const visible = new Set(logs.flat());
  const faults = faultsOfWrites(
    lines.filter((line) => line.op === 'write' && visible.has(line.value)),
    logs,
  );
  for (const line of lines) {
    if (line.op !== 'transaction') continue;
    const { first, count, commits } = line;
    const found = Array.from({ length: count }, (_, index) => String(first + index)).filter((value) => visible.has(value)).length;
    const expected = commits && (found > 0 || isCommitted(line)) ? count : 0;
    if (found !== expected) faults.push(`the transaction from record ${first} has ${found} visible records, not ${expected}`);
  }
  return faults;
}

/**
 * Checks that the consumer has received the records of each partition in order, without a gap. After a rebalance it may go back
 * to an earlier offset, but not to one before a committed offset.
 */
export function faultsOfReads(lines: readonly Line[], logs: readonly Log[]): string[] {
  const faults: string[] = [];
  const next = logs.map(() => 0);
  const committed = logs.map(() => 0);
  const take = ({ partition, offset, value }: Read): void => {
    const at = `partition ${partition}, offset ${offset}`;
    const expected = next[partition] ?? 0;
    const floor = committed[partition] ?? 0;
    if (offset > expected) faults.push(`${at}: read where ${expected} was next`);
    if (offset < floor) faults.push(`${at}: read again after ${floor} had been committed`);
    if (logs[partition]?.[offset] !== value) faults.push(`${at}: read ${value}, and ${logs[partition]?.[offset]} is there`);
    next[partition] = offset + 1;
  };
  const keep = ({ offsets, error }: Commit): void => {
    if (error !== undefined) return;
    for (const [partition, offset] of Object.entries(offsets))
      committed[Number(partition)] = Math.max(committed[Number(partition)] ?? 0, offset);
  };
  // Sorts the events by time, because the test run has added its own events at the end.
  for (const line of [...lines].sort((a, b) => a.ms - b.ms)) {
    if (line.op === 'read') take(line);
    else if (line.op === 'commit') keep(line);
  }
  return faults;
}

/** Checks that the last record that the consumer has received from each partition is the partition's last one. */
export function faultsOfUnread(lines: readonly Line[], logs: readonly Log[]): string[] {
  return logs.flatMap((log, partition) => {
    const position =
      (lines.findLast((line): line is Read => line.op === 'read' && line.partition === partition)?.offset ?? -1) + 1;
    return position === log.length ? [] : [`partition ${partition}: read to ${position} of ${log.length}`];
  });
}

/**
 * Returns the longest time between two successive records of the same partition. The second record must have been read between
 * `fromMs` and `toMs`.
 */
export function longestGapMs(places: readonly { partition: number; ms: number }[], fromMs: number, toMs: number): number {
  const last = new Map<number, number>();
  let longest = 0;
  for (const { partition, ms } of places) {
    const before = last.get(partition);
    if (before !== undefined && ms > fromMs && ms <= toMs) longest = Math.max(longest, ms - before);
    last.set(partition, ms);
  }
  return longest;
}
