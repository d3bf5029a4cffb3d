/**
 * OffsetCommit and OffsetFetch, version 0. Kafka stores these offsets in ZooKeeper, without a
 * coordinator, and separately from the offsets of later versions. Blumfeld keeps them in memory. If
 * it imitates a release with KRaft, it refuses these requests.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { RequestContext, Handler, HandlerTable, OlderRelease } from '../context.ts';

const NO_OFFSET = -1;

export function createOlderOffsetHandlers({
  hasZooKeeper,
  behaviourFlags,
}: OlderRelease): Pick<HandlerTable, 'offsetCommit' | 'offsetFetch'> {
  const offsetsByKey = new Map<string, number>();

  /**
   * Returns the key in `offsetsByKey` for the group and partition, or an error code if the
   * partition cannot have offsets.
   */
  const buildOffsetKey = (
    groupId: string,
    topic: string,
    index: number,
    { image }: RequestContext,
  ): string | ErrorCode => {
    if (!hasZooKeeper) return ErrorCode.UNSUPPORTED_VERSION;

    const topicId = image.topicsByName.get(topic)?.id;
    if (topicId === undefined) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    // Some releases check only that the topic exists, and accept any partition index.
    if (!behaviourFlags.checksOnlyTopics && image.partition(topic, index) === undefined) {
      return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    }

    return JSON.stringify([groupId, topicId, index]);
  };

  const offsetCommit: Handler<'offsetCommit'> = ({ groupId, topics }, context) => ({
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex, committedOffset, committedMetadata }) => {
        const keyOrError = buildOffsetKey(groupId, name, partitionIndex, context);
        if (typeof keyOrError === 'number') return { partitionIndex, errorCode: keyOrError };
        const maxBytes = context.configs.int('offset.metadata.max.bytes');
        if (committedMetadata !== null && committedMetadata.length > maxBytes) {
          return { partitionIndex, errorCode: ErrorCode.OFFSET_METADATA_TOO_LARGE };
        }

        offsetsByKey.set(keyOrError, Number(committedOffset));
        return { partitionIndex, errorCode: ErrorCode.NONE };
      }),
    })),
  });

  const offsetFetch: Handler<'offsetFetch'> = ({ groupId, topics }, context) => ({
    topics: (topics ?? []).map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => {
        const keyOrError = buildOffsetKey(groupId, name, partitionIndex, context);
        const committedOffset =
          typeof keyOrError === 'string' ? offsetsByKey.get(keyOrError) : undefined;
        if (committedOffset !== undefined) {
          return { partitionIndex, committedOffset, metadata: '', errorCode: ErrorCode.NONE };
        }

        const errorCode =
          typeof keyOrError === 'number' ? keyOrError : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
        return { partitionIndex, committedOffset: NO_OFFSET, metadata: '', errorCode };
      }),
    })),
  });

  return { offsetCommit, offsetFetch };
}
