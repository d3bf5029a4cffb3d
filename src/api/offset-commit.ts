/**
 * OffsetCommit, versions 2 to 10: stores the committed offsets of a group. Topics and partitions
 * must exist.
 *
 * Version 5 removes the retention time (KIP-211). Later versions add the leader epoch (6, KIP-320),
 * static members (7, KIP-345), member epochs (9, KIP-848) and topic ids (10).
 */
import type { Handler } from './context.ts';
import { toGroupClientInfo } from './shared/group-client.ts';
import { OffsetCommitTopics, createReadableTopicsFilter } from './shared/offset-topics.ts';

const TOPIC_IDS_FROM_VERSION = 10;

export const offsetCommit: Handler<'offsetCommit'> = async (request, context) => {
  const usesTopicIds = context.apiVersion >= TOPIC_IDS_FROM_VERSION;
  const { image, olderRelease } = context;
  const readableTopicsFilter = createReadableTopicsFilter(context, 'OffsetCommit');
  // Some imitated older releases check only that the topic exists, not the partition.
  const requestedTopics = new OffsetCommitTopics(
    request.topics,
    image,
    usesTopicIds,
    readableTopicsFilter,
    olderRelease?.behaviourFlags.checksOnlyTopics,
  );

  if (requestedTopics.existingTopics.length > 0) {
    const response = await context.groups.commitOffsets(
      { ...request, topics: requestedTopics.existingTopics },
      toGroupClientInfo(context),
    );

    // If no topic or partition was refused here, the coordinator's response is already complete.
    if (requestedTopics.areAllAccepted) {
      return { topics: response.topics.map((topic) => requestedTopics.withNameOrId(topic)) };
    }

    for (const topic of response.topics) {
      for (const { partitionIndex, errorCode } of topic.partitions) {
        requestedTopics.addPartitionResult(topic, partitionIndex, errorCode);
      }
    }
  }

  return { topics: requestedTopics.buildTopicResponses() };
};
