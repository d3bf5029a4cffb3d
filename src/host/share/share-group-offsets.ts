/** Describes the offsets of a share group: the start offset and the lag of each partition. */
import type { ApiTypes } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import type { GroupServices } from '../groups/group-services.ts';
import { fetchLatestOffsets, type LatestOffset } from '../groups/latest-offsets.ts';

export type OffsetsToDescribe = ApiTypes['describeShareGroupOffsets']['request']['groups'][number];

export type DescribedOffsets =
  ApiTypes['describeShareGroupOffsets']['responseDraft']['groups'][number];

type DescribeOffsetsRequest = {
  readonly [K in keyof OffsetsToDescribe]: NonNullable<OffsetsToDescribe[K]>;
};

type StateSummary =
  ApiTypes['readShareGroupStateSummary']['response']['results'][number]['partitions'][number];

type DescribedPartition = DescribedOffsets['topics'][number]['partitions'][number];

/** Stands for an unknown start offset or `deliveryCompleteCount`. */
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

  const persister = await services.shareState();
  const { results } = await persister.readSummary({ groupId, topics: knownTopics });

  const partitionsWithLag = results.flatMap(({ topicId, partitions }) =>
    partitions
      .filter(canComputeLag)
      .map(({ partition }) => ({ topic: topicNameById.get(topicId) ?? '', index: partition })),
  );
  const latestOffsetByPartition = await fetchLatestOffsets(services, partitionsWithLag);

  const describedTopics = results.map(({ topicId, partitions }) => {
    const topicName = topicNameById.get(topicId) ?? '';
    const describedPartitions = partitions.map((state) =>
      describePartition(topicName, state, latestOffsetByPartition),
    );
    return { topicId, topicName, partitions: describedPartitions };
  });
  return { groupId, topics: [...describedTopics, ...unknownTopics], errorCode: ErrorCode.NONE };
}

function canComputeLag({ errorCode, startOffset, deliveryCompleteCount }: StateSummary): boolean {
  return (
    errorCode === ErrorCode.NONE &&
    Number(startOffset) !== UNKNOWN_VALUE &&
    deliveryCompleteCount !== UNKNOWN_VALUE
  );
}

function describePartition(
  topicName: string,
  state: StateSummary,
  latestOffsetByPartition: ReadonlyMap<string, LatestOffset>,
): DescribedPartition {
  const { partition: partitionIndex, errorCode, startOffset, leaderEpoch } = state;
  if (errorCode !== ErrorCode.NONE) return buildUnknownOffsetResult(partitionIndex);
  if (!canComputeLag(state)) return { partitionIndex, startOffset, leaderEpoch, errorCode };

  const latestOffset = latestOffsetByPartition.get(`${topicName}/${partitionIndex}`);
  if (latestOffset === undefined || latestOffset.errorCode !== ErrorCode.NONE) {
    return {
      partitionIndex,
      startOffset: 0,
      leaderEpoch: 0,
      errorCode: latestOffset?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR,
    };
  }

  // Subtract the records after the start offset that are complete already: members acknowledge in
  // any order.
  const lag = latestOffset.offset - Number(startOffset) - state.deliveryCompleteCount;
  return { partitionIndex, startOffset, leaderEpoch, lag, errorCode: ErrorCode.NONE };
}
