/** Describes the offsets of a share group: the start offset and the lag of each partition. */
import type { ApiTypes } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import type { GroupServices } from '../groups/group-services.ts';
import { fetchLatestOffsets } from '../groups/latest-offsets.ts';

export type OffsetsToDescribe = ApiTypes['describeShareGroupOffsets']['request']['groups'][number];

export type DescribedOffsets =
  ApiTypes['describeShareGroupOffsets']['responseDraft']['groups'][number];

type DescribeOffsetsRequest = {
  readonly [K in keyof OffsetsToDescribe]: OffsetsToDescribe[K] & {};
};

/** The response contains this value for an unknown offset or count. */
const UNKNOWN_VALUE = -1;

const buildUnknownOffsetResult = (partitionIndex: number) => ({
  partitionIndex,
  startOffset: UNKNOWN_VALUE,
  leaderEpoch: 0,
  errorCode: ErrorCode.NONE,
});

export async function describeShareOffsets(
  services: GroupServices,
  { groupId, topics }: DescribeOffsetsRequest,
): Promise<DescribedOffsets> {
  const { topicsByName } = services.image;
  const topicNameById = new Map<string, string>();
  const knownTopics = topics.flatMap(({ topicName, partitions }) => {
    const topicId = topicsByName.get(topicName)?.id;
    if (topicId === undefined) return [];
    topicNameById.set(topicId, topicName);
    return [
      { topicId, partitions: partitions.map((partition) => ({ partition, leaderEpoch: 0 })) },
    ];
  });
  const unknownTopics = topics
    .filter(({ topicName }) => !topicsByName.has(topicName))
    .map(({ topicName, partitions }) => ({
      topicName,
      topicId: ZERO_UUID,
      partitions: partitions.map(buildUnknownOffsetResult),
    }));
  if (knownTopics.length === 0) {
    return { groupId, topics: unknownTopics, errorCode: ErrorCode.NONE };
  }
  const { results } = await (await services.shareState()).readSummary({
    groupId,
    topics: knownTopics,
  });
  const canComputeLag = ({
    errorCode,
    startOffset,
    deliveryCompleteCount,
  }: (typeof results)[number]['partitions'][number]) =>
    errorCode === ErrorCode.NONE &&
    Number(startOffset) !== UNKNOWN_VALUE &&
    deliveryCompleteCount !== UNKNOWN_VALUE;
  const latestOffsetByPartition = await fetchLatestOffsets(
    services,
    results.flatMap(({ topicId, partitions }) =>
      partitions
        .filter(canComputeLag)
        .map(({ partition }) => ({ topic: topicNameById.get(topicId) ?? '', index: partition })),
    ),
  );
  const describedTopics = results.map(({ topicId, partitions }) => ({
    topicId,
    topicName: topicNameById.get(topicId) ?? '',
    partitions: partitions.map((state) => {
      const {
        partition: partitionIndex,
        errorCode,
        startOffset,
        leaderEpoch,
        deliveryCompleteCount,
      } = state;
      if (errorCode !== ErrorCode.NONE) return buildUnknownOffsetResult(partitionIndex);
      if (!canComputeLag(state)) return { partitionIndex, startOffset, leaderEpoch, errorCode };
      const latestOffset = latestOffsetByPartition.get(
        `${topicNameById.get(topicId) ?? ''}/${partitionIndex}`,
      );
      if (latestOffset === undefined || latestOffset.errorCode !== ErrorCode.NONE) {
        return {
          partitionIndex,
          startOffset: 0,
          leaderEpoch: 0,
          errorCode: latestOffset?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR,
        };
      }
      const lag = latestOffset.offset - Number(startOffset) - deliveryCompleteCount;
      return { partitionIndex, startOffset, leaderEpoch, lag, errorCode: ErrorCode.NONE };
    }),
  }));
  return { groupId, topics: [...describedTopics, ...unknownTopics], errorCode: ErrorCode.NONE };
}
