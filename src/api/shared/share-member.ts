/**
 * Common parts of ShareFetch and ShareAcknowledge (KIP-932): validates the member, and groups the
 * results by topic.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { RequestContext } from '../context.ts';
import { isValidShareMemberId } from '../share-group-heartbeat.ts';
import { type LeaderHint, LeaderHints } from './leader-hints.ts';
import { isGroupProtocolEnabled } from './group-protocols.ts';

export interface ShareMember {
  readonly groupId: string;
  readonly memberId: string;
}

export function validateShareMember(
  { groupId, memberId }: { readonly groupId: string | null; readonly memberId: string | null },
  context: RequestContext,
): ShareMember | ErrorCode {
  if (!isGroupProtocolEnabled('share', context)) return ErrorCode.UNSUPPORTED_VERSION;
  if (groupId === null || memberId === null || !isValidShareMemberId(memberId)) {
    return ErrorCode.INVALID_REQUEST;
  }
  return { groupId, memberId };
}

interface ShareTopic<P> {
  readonly topicId: string;
  readonly partitions: (P & {
    readonly partitionIndex: number;
    readonly currentLeader: LeaderHint;
  })[];
}

interface SharePartitionResult {
  readonly topicPartition: {
    readonly topicId: string;
    readonly topic: string | undefined;
    readonly index: number;
  };
  readonly error: ErrorCode;
}

/**
 * Groups the results by topic, and adds the current leaders of partitions that this broker does not
 * lead.
 */
export function groupShareResultsByTopic<A extends SharePartitionResult, P>(
  results: readonly A[],
  toPartitionData: (result: A) => P,
  context: RequestContext,
) {
  const topicsById = new Map<string, ShareTopic<P>>();
  const leaderHints = new LeaderHints(context);

  for (const result of results) {
    const { topicId, topic, index } = result.topicPartition;
    const topicResponse: ShareTopic<P> = topicsById.get(topicId) ?? { topicId, partitions: [] };
    const hasLeaderMoved =
      result.error === ErrorCode.NOT_LEADER_OR_FOLLOWER ||
      result.error === ErrorCode.FENCED_LEADER_EPOCH;
    const currentLeader = hasLeaderMoved
      ? leaderHints.resolveLeader(topic ?? '', index)
      : NO_LEADER;

    topicResponse.partitions.push({
      ...toPartitionData(result),
      partitionIndex: index,
      currentLeader,
    });
    topicsById.set(topicId, topicResponse);
  }

  return { responses: [...topicsById.values()], nodeEndpoints: leaderHints.endpoints };
}

const NO_LEADER = { leaderId: 0, leaderEpoch: 0 };
