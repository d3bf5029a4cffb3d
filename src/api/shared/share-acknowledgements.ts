/**
 * The acknowledgements of ShareFetch and ShareAcknowledge. Source of the checks:
 * KafkaApis.handleAcknowledgements.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type {
  RequestContext,
  Request,
  ShareAcknowledgement,
  SharePartitions,
  TopicIdPartition,
} from '../context.ts';
import type { ShareMember } from './share-member.ts';

type AcknowledgeRequest = Pick<Request<'shareAcknowledge'>, 'topics' | 'isRenewAck'>;

type AcknowledgementBatch =
  AcknowledgeRequest['topics'][number]['partitions'][number]['acknowledgementBatches'][number];

export interface AcknowledgeResult {
  readonly topicPartition: TopicIdPartition;
  readonly error: ErrorCode;
  readonly message: string | null;
}

const MAX_ACKNOWLEDGE_TYPE_WITHOUT_RENEW = 3;
const RENEW_ACKNOWLEDGE_TYPE = 4;
const RENEW_FROM_VERSION = 2;

/**
 * Validates and applies the acknowledgements of a request. Resolves once the accepted ones are
 * persisted. Topics in `unreadableTopicNames` get TOPIC_AUTHORIZATION_FAILED.
 */
export async function applyShareAcknowledgements(
  member: ShareMember,
  request: AcknowledgeRequest,
  unreadableTopicNames: ReadonlySet<string>,
  sharePartitions: SharePartitions,
  context: RequestContext,
): Promise<readonly AcknowledgeResult[]> {
  const errorResults: AcknowledgeResult[] = [];
  const emptyResults: AcknowledgeResult[] = [];
  const validEntries: {
    readonly topicPartition: TopicIdPartition;
    readonly acknowledgements: readonly ShareAcknowledgement[];
  }[] = [];

  for (const { topicId, partitions } of request.topics) {
    const topic = context.image.topicsById.get(topicId)?.name;
    for (const { partitionIndex: index, acknowledgementBatches } of partitions) {
      const topicPartition = { topicId, topic, index };
      const acknowledgements = acknowledgementBatches.map(toShareAcknowledgement);

      let error: ErrorCode = ErrorCode.NONE;
      if (topic === undefined) {
        error = ErrorCode.UNKNOWN_TOPIC_ID;
      } else if (
        !areAcknowledgementsValid(acknowledgements, request.isRenewAck, context.apiVersion)
      ) {
        error = ErrorCode.INVALID_REQUEST;
      } else if (unreadableTopicNames.has(topic)) {
        error = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
      } else if (context.image.partition(topic, index) === undefined) {
        error = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
      }

      if (error !== ErrorCode.NONE) {
        errorResults.push({ topicPartition, error, message: null });
      } else if (acknowledgements.length === 0) {
        emptyResults.push({ topicPartition, error, message: null });
      } else {
        validEntries.push({ topicPartition, acknowledgements });
      }
    }
  }
  if (validEntries.length === 0) return errorResults;

  const pendingResults = validEntries.map(async ({ topicPartition, acknowledgements }) => {
    const failure = await sharePartitions.acknowledge(
      member.groupId,
      member.memberId,
      topicPartition,
      acknowledgements,
    );
    return {
      topicPartition,
      error: failure?.error ?? ErrorCode.NONE,
      message: failure?.message ?? null,
    };
  });

  const results = await Promise.all(pendingResults);
  return [...results, ...errorResults, ...emptyResults];
}

function toShareAcknowledgement({
  firstOffset,
  lastOffset,
  acknowledgeTypes,
}: AcknowledgementBatch): ShareAcknowledgement {
  return {
    firstOffset: Number(firstOffset),
    lastOffset: Number(lastOffset),
    types: acknowledgeTypes,
  };
}

function areAcknowledgementsValid(
  acknowledgements: readonly ShareAcknowledgement[],
  isRenewAck: boolean,
  apiVersion: number,
): boolean {
  const maxType =
    apiVersion >= RENEW_FROM_VERSION ? RENEW_ACKNOWLEDGE_TYPE : MAX_ACKNOWLEDGE_TYPE_WITHOUT_RENEW;

  let previousLastOffset = -1;
  return acknowledgements.every(({ firstOffset, lastOffset, types }) => {
    const isInOrder = firstOffset <= lastOffset && firstOffset >= previousLastOffset;
    previousLastOffset = lastOffset;

    // There is one type for the whole range, or one for each offset.
    const hasMatchingTypeCount =
      types.length === 1 || (types.length > 1 && lastOffset - firstOffset === types.length - 1);
    if (!isInOrder || !hasMatchingTypeCount) return false;

    return types.every(
      (type) => type >= 0 && type <= maxType && (type !== RENEW_ACKNOWLEDGE_TYPE || isRenewAck),
    );
  });
}
