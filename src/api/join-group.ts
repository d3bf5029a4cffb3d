/**
 * JoinGroup, versions 0 to 9: adds a member to a group. The response is sent when the join phase
 * ends. It contains the generation, and for the leader also the metadata of all members.
 *
 * Later versions add the rebalance timeout (version 1, KIP-62), required member ids (4, KIP-394),
 * static members (5, KIP-345), the protocol type (7, KIP-559), the reason (8, KIP-800), and static
 * leaders that skip the assignment (9, KIP-814).
 */
import type { Handler } from './context.ts';
import { toGroupClientInfo } from './shared/group-client.ts';

const REBALANCE_TIMEOUT_FROM_VERSION = 1;
const NULL_PROTOCOL_FROM_VERSION = 7;

export const joinGroup: Handler<'joinGroup'> = async (request, context) => {
  const { apiVersion } = context;
  const rebalanceTimeoutMs =
    apiVersion < REBALANCE_TIMEOUT_FROM_VERSION
      ? request.sessionTimeoutMs
      : request.rebalanceTimeoutMs;

  const response = await context.groups.joinGroup(
    { ...request, rebalanceTimeoutMs },
    toGroupClientInfo(context),
  );

  if (apiVersion >= NULL_PROTOCOL_FROM_VERSION) {
    return { ...response, protocolName: response.protocolName || null };
  }
  return { ...response, protocolName: response.protocolName ?? '' };
};
