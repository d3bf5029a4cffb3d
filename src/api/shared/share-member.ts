/** Checks the group and topics of ShareFetch and ShareAcknowledge requests (KIP-932). */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Context } from '../context.ts';
import { isMemberId } from '../share-group-heartbeat.ts';
import { type LeaderHint, LeaderHints } from './leader-hints.ts';
import { serves } from './group-protocols.ts';

export interface ShareMember {
  readonly groupId: string;
  readonly memberId: string;
}

export function shareMemberOf(
  { groupId, memberId }: { readonly groupId: string | null; readonly memberId: string | null },
  context: Context,
): ShareMember | ErrorCode {
  if (!serves('share', context)) return ErrorCode.UNSUPPORTED_VERSION;
  if (groupId === null || memberId === null || !isMemberId(memberId)) return ErrorCode.INVALID_REQUEST;
  return { groupId, memberId };
}

interface ShareTopic<P> {
  readonly topicId: string;
  readonly partitions: (P & { readonly partitionIndex: number; readonly currentLeader: LeaderHint })[];
}

interface Answered {
  readonly place: { readonly topicId: string; readonly topic: string | undefined; readonly index: number };
  readonly error: ErrorCode;
}

/** Groups the results by topic, and adds the current leaders of partitions that this broker does not lead. */
export function byShareTopic<A extends Answered, P>(answers: readonly A[], dataOf: (answer: A) => P, context: Context) {
  const topics = new Map<string, ShareTopic<P>>();
  const hints = new LeaderHints(context);
  for (const answer of answers) {
    const { topicId, topic, index } = answer.place;
    const found: ShareTopic<P> = topics.get(topicId) ?? { topicId, partitions: [] };
    const isElsewhere = answer.error === ErrorCode.NOT_LEADER_OR_FOLLOWER || answer.error === ErrorCode.FENCED_LEADER_EPOCH;
    const currentLeader = isElsewhere ? hints.of(topic ?? '', index) : NO_LEADER;
    found.partitions.push({ ...dataOf(answer), partitionIndex: index, currentLeader });
    topics.set(topicId, found);
  }
  return { responses: [...topics.values()], nodeEndpoints: hints.endpoints };
}

const NO_LEADER = { leaderId: 0, leaderEpoch: 0 };
