/** AssignReplicasToDirs, version 0 (KIP-858): a broker reports the directories of its replicas. Only controllers serve it. */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler } from './context.ts';

export const assignReplicasToDirs: Handler<'assignReplicasToDirs'> = async (request, { controller, image }) => {
  const { brokerId, directories } = request;
  if (image.brokers.get(brokerId)?.epoch !== Number(request.brokerEpoch)) {
    const errorCode = controller.isActive ? ErrorCode.STALE_BROKER_EPOCH : ErrorCode.NOT_CONTROLLER;
    return { throttleTimeMs: 0, errorCode, directories: [] };
  }
  const assignments = directories.flatMap(({ id, topics }) =>
    topics.flatMap(({ topicId, partitions }) =>
      partitions.map(({ partitionIndex }) => ({ topicId, partitionIndex, directoryId: id })),
    ),
  );
  const errors = (await controller.submit('assignReplicasToDirs', { brokerId, assignments })).values();
  const answered = directories.map(({ id, topics }) => ({
    id,
    topics: topics.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        errorCode: errors.next().value ?? ErrorCode.UNKNOWN_SERVER_ERROR,
      })),
    })),
  }));
  return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, directories: answered };
};
