/**
 * The controller's decision on AlterPartition, with which a leader reports its ISR (KIP-497,
 * KIP-841, KIP-903). Source: ReplicationControlManager.
 */
import type { Request, Response } from '../../wire/message-types.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { isBrokerActive } from './broker-image.ts';
import type { ControllerResult, ControllerContext } from './decision.ts';
import { buildPartitionChangeRecord } from './partition-change.ts';
import { applyPartitionChange, type PartitionImage, type TopicImage } from './topic-image.ts';

type PartitionRequest = Request<'alterPartition'>['topics'][number]['partitions'][number];
type PartitionResponse = Response<'alterPartition'>['topics'][number]['partitions'][number];

const ANY_EPOCH = -1n;

export function alterPartition(
  request: Request<'alterPartition'>,
  context: ControllerContext,
): ControllerResult<Response<'alterPartition'>> {
  const broker = context.image.brokers.get(request.brokerId);
  if (broker?.epoch !== Number(request.brokerEpoch)) {
    return {
      records: [],
      reply: { throttleTimeMs: 0, errorCode: ErrorCode.STALE_BROKER_EPOCH, topics: [] },
    };
  }

  const records: MetadataRecordDraft[] = [];
  const topics = request.topics.map(({ topicId, partitions }) => {
    const topic = context.image.topicsById.get(topicId);
    return {
      topicId,
      partitions: partitions.map((partitionRequest): PartitionResponse => {
        const { partitionIndex } = partitionRequest;
        if (topic === undefined) {
          return buildErrorResponse(partitionIndex, ErrorCode.UNKNOWN_TOPIC_ID);
        }
        return alterSinglePartition(request.brokerId, topic, partitionRequest, records, context);
      }),
    };
  });

  return { records, reply: { throttleTimeMs: 0, errorCode: ErrorCode.NONE, topics } };
}

function alterSinglePartition(
  brokerId: number,
  topic: TopicImage,
  partitionRequest: PartitionRequest,
  records: MetadataRecordDraft[],
  context: ControllerContext,
): PartitionResponse {
  const { partitionIndex } = partitionRequest;
  const partition = topic.partitions.get(partitionIndex);
  if (partition === undefined) {
    return buildErrorResponse(partitionIndex, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  }
  const error = validatePartitionRequest(brokerId, partition, partitionRequest, context);
  if (error !== ErrorCode.NONE) return buildErrorResponse(partitionIndex, error);

  const isr = partitionRequest.newIsrWithEpochs.map((member) => member.brokerId);
  const record = buildPartitionChangeRecord(context, topic, partition, {
    target: { isr, recovering: partitionRequest.leaderRecoveryState === 1 },
  });

  let updatedPartition = partition;
  if (record?.kind === 'PartitionChangeRecord') {
    records.push(record);
    updatedPartition = applyPartitionChange(partition, record.value);
    // The new ISR has completed a reassignment that moves the leadership to another broker. The
    // record stays valid, and the old leader has to read the new metadata.
    if (updatedPartition.leader !== brokerId) {
      return buildErrorResponse(partitionIndex, ErrorCode.NEW_LEADER_ELECTED);
    }
  }

  return {
    partitionIndex,
    errorCode: ErrorCode.NONE,
    leaderId: updatedPartition.leader,
    leaderEpoch: updatedPartition.leaderEpoch,
    isr: updatedPartition.isr,
    leaderRecoveryState: updatedPartition.recovering ? 1 : 0,
    partitionEpoch: updatedPartition.partitionEpoch,
  };
}

function buildErrorResponse(partitionIndex: number, errorCode: ErrorCode): PartitionResponse {
  return { partitionIndex, errorCode, leaderId: 0, leaderEpoch: 0, isr: [], partitionEpoch: 0 };
}

/**
 * Checks a leader's request to change the ISR of one partition. A higher epoch than this controller
 * knows gets NOT_CONTROLLER, because there must then be a newer controller.
 */
function validatePartitionRequest(
  brokerId: number,
  partition: PartitionImage,
  partitionRequest: PartitionRequest,
  { image }: ControllerContext,
): ErrorCode {
  const { leaderEpoch, partitionEpoch, newIsrWithEpochs } = partitionRequest;
  if (leaderEpoch > partition.leaderEpoch || partitionEpoch > partition.partitionEpoch) {
    return ErrorCode.NOT_CONTROLLER;
  }

  // Refuse a former leader, and a request that is based on an outdated ISR. Either could put a
  // replica into the ISR that lacks committed records.
  if (leaderEpoch < partition.leaderEpoch) return ErrorCode.FENCED_LEADER_EPOCH;
  if (brokerId !== partition.leader) return ErrorCode.INVALID_REQUEST;
  if (partitionEpoch < partition.partitionEpoch) return ErrorCode.INVALID_UPDATE_VERSION;

  const isr = newIsrWithEpochs.map((member) => member.brokerId);
  const hasOnlyDistinctReplicas =
    new Set(isr).size === isr.length && isr.every((broker) => partition.replicas.includes(broker));
  if (!hasOnlyDistinctReplicas || !isr.includes(partition.leader)) return ErrorCode.INVALID_REQUEST;

  const isRecovering = partitionRequest.leaderRecoveryState === 1;
  if (isRecovering && (isr.length > 1 || !partition.recovering)) return ErrorCode.INVALID_REQUEST;

  // Refuse a follower whose broker epoch has changed: it has restarted since the leader saw it
  // catch up, and may have lost records. In the ISR, it could be elected.
  const isEligible = newIsrWithEpochs.every(({ brokerId: member, brokerEpoch }) => {
    const broker = image.brokers.get(member);
    return (
      isBrokerActive(broker) && (brokerEpoch === ANY_EPOCH || broker?.epoch === Number(brokerEpoch))
    );
  });
  return isEligible ? ErrorCode.NONE : ErrorCode.INELIGIBLE_REPLICA;
}
