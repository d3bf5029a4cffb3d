/**
 * ElectLeaders, versions 0 to 2 (KIP-460): elects preferred leaders, or any eligible replicas.
 *
 * - A partition that already has the requested leader gets ELECTION_NOT_NEEDED. If the request is
 *   for all partitions (null), the response omits such partitions.
 * - On a single node, a partition has no leader only if its log directory is offline. The error is
 *   then PREFERRED_LEADER_NOT_AVAILABLE or ELIGIBLE_LEADERS_NOT_AVAILABLE.
 * - timeoutMs has no effect.
 */
import type { Handler } from './context.ts';

export const electLeaders: Handler<'electLeaders'> = async (request, context) => ({
  throttleTimeMs: 0,
  ...(await context.controller.submit('electLeaders', request, context)),
});
