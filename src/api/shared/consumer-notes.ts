/**
 * Records the latest fetch and the latest assignment of each connection. The test library uses them
 * to tell whether a consumer has found its start positions, even if its fetch began before the test
 * asked.
 */
import type { FetchedPartition, RequestContext } from '../context.ts';

interface FetchNote {
  readonly timeMs: number;
  readonly partitions: readonly FetchedPartition[];
}

interface AssignmentNote {
  readonly timeMs: number;
  readonly memberId: string;
}

export const latestFetchByConnection = new WeakMap<object, FetchNote>();
export const latestAssignmentByConnection = new WeakMap<object, AssignmentNote>();

export function noteFetch(
  partitions: readonly FetchedPartition[],
  { connection, clock }: RequestContext,
): void {
  latestFetchByConnection.set(connection, { timeMs: clock.steady.now(), partitions });
}

export function noteAssignment(memberId: string, { connection, clock }: RequestContext): void {
  latestAssignmentByConnection.set(connection, { timeMs: clock.steady.now(), memberId });
}
