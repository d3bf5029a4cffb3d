/**
 * AssignReplicasToDirs, version 0 (KIP-858): a broker reports the directories of its replicas. Only
 * controllers serve it.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler } from './context.ts';

export const assignReplicasToDirs: Handler<'assignReplicasToDirs'> = async (
  request,
  { controller },
) => {
  const { brokerId, directories } = request;
  const brokerEpoch = Number(request.brokerEpoch);
  const isCurrentBroker = await controller.submit('isCurrentBroker', { brokerId, brokerEpoch });
  if (!isCurrentBroker) {
    return { throttleTimeMs: 0, errorCode: ErrorCode.STALE_BROKER_EPOCH, directories: [] };
  }

  const assignments = directories.flatMap(({ id, topics }) =>
    topics.flatMap(({ topicId, partitions }) =>
      partitions.map(({ partitionIndex }) => ({ topicId, partitionIndex, directoryId: id })),
    ),
  );
  const errorCodes = await controller.submit('assignReplicasToDirs', { brokerId, assignments });

  // There is one error code for each assignment, in the same order.
  const errors = errorCodes.values();
  const directoryResults = directories.map(({ id, topics }) => ({
    id,
    topics: topics.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        errorCode: errors.next().value ?? ErrorCode.UNKNOWN_SERVER_ERROR,
      })),
    })),
  }));
  return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, directories: directoryResults };
};
