/**
 * AlterPartitionReassignments, versions 0 and 1 (KIP-455, KIP-860): moves partitions to other
 * brokers.
 *
 * - A single node accepts only itself as replica, which changes nothing, since no other broker is
 *   registered.
 * - If the replicas are null, the reassignment is cancelled. If there is no reassignment, the error
 *   is NO_REASSIGNMENT_IN_PROGRESS.
 * - timeoutMs has no effect.
 */
import type { Handler } from './context.ts';

export const alterPartitionReassignments: Handler<'alterPartitionReassignments'> = async (
  request,
  context,
) => ({
  throttleTimeMs: 0,
  ...(await context.controller.submit('alterPartitionReassignments', request, context)),
});
