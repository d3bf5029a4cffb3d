/**
 * The topics of an OffsetCommit or TxnOffsetCommit request, by name or by id. The coordinator
 * handles the existing topics. This class returns errors for the other topics.
 *
 * Invariants:
 * - Each topic is listed once in the response, however often the request contains it.
 * - A topic that is unknown, or that the requester may not read, is listed even if it has no
 *   partitions.
 * - Refused topics come first, in the order of the request.
 */
import { AclOperation, ResourceType } from '../../wire/acl.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import type { RequestContext } from '../context.ts';

interface NamedTopic {
  readonly name?: string;
  readonly topicId?: string;
}

interface RequestedTopic {
  readonly name: string;
  readonly topicId: string;
  readonly partitions: readonly { readonly partitionIndex: number }[];
}

interface TopicResponse {
  readonly name: string;
  readonly topicId: string;
  readonly partitions: { readonly partitionIndex: number; readonly errorCode: number }[];
}

type ReadableTopicsFilter = (names: readonly string[]) => ReadonlySet<string>;

/**
 * Returns a function that selects the topic names which the requester may read. Undefined if the
 * broker checks no ACLs.
 */
export function createReadableTopicsFilter(
  { authorizer, requester }: RequestContext,
  requestName: string,
): ReadableTopicsFilter | undefined {
  if (authorizer === undefined || authorizer.allowsAll) return undefined;
  return (names) =>
    authorizer.allowed(requester, AclOperation.READ, ResourceType.TOPIC, names, {
      apiName: requestName,
    });
}

export class OffsetCommitTopics<T extends RequestedTopic> {
  /** Existing topics with both name and id. Each contains only its existing partitions. */
  readonly existingTopics: T[] = [];
  readonly #usesTopicIds: boolean;
  readonly #acceptsAnyPartition: boolean;
  readonly #responsesByTopic = new Map<string, TopicResponse>();

  /**
   * `usesTopicIds` is true if requests and responses identify topics by id. With
   * `acceptsAnyPartition`, all partitions of existing topics count as existing.
   */
  constructor(
    requestedTopics: readonly T[],
    image: MetadataImage,
    usesTopicIds: boolean,
    filterReadable?: ReadableTopicsFilter,
    acceptsAnyPartition = false,
  ) {
    this.#usesTopicIds = usesTopicIds;
    this.#acceptsAnyPartition = acceptsAnyPartition;

    const names = requestedTopics.map(({ name, topicId }) =>
      usesTopicIds ? image.topicsById.get(topicId)?.name : name,
    );
    const readableNames = filterReadable?.(names.filter((name) => name !== undefined));

    for (const [i, requestedTopic] of requestedTopics.entries()) {
      const name = names[i];
      if (name === undefined || readableNames === undefined || readableNames.has(name)) {
        this.#classifyTopic(requestedTopic, image);
      } else {
        this.#rejectTopic({ ...requestedTopic, name }, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
      }
    }
  }

  #rejectTopic(topic: T, errorCode: ErrorCode): void {
    // The response lists the topic even if it has no partitions.
    this.#getOrAddTopicResponse(topic);
    for (const { partitionIndex } of topic.partitions) {
      this.addPartitionResult(topic, partitionIndex, errorCode);
    }
  }

  #classifyTopic(requestedTopic: T, image: MetadataImage): void {
    const topicImage = this.#usesTopicIds
      ? image.topicsById.get(requestedTopic.topicId)
      : image.topicsByName.get(requestedTopic.name);
    const topic = this.#usesTopicIds
      ? { ...requestedTopic, name: topicImage?.name ?? '' }
      : { ...requestedTopic, topicId: topicImage?.id ?? ZERO_UUID };

    const { UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION } = ErrorCode;
    if (topicImage === undefined) {
      return this.#rejectTopic(
        topic,
        this.#usesTopicIds ? UNKNOWN_TOPIC_ID : UNKNOWN_TOPIC_OR_PARTITION,
      );
    }

    const hasPartition = (index: number): boolean =>
      this.#acceptsAnyPartition || topicImage.partitions.has(index);
    const partitions = requestedTopic.partitions.filter(({ partitionIndex }) =>
      hasPartition(partitionIndex),
    );

    for (const { partitionIndex } of requestedTopic.partitions) {
      if (!hasPartition(partitionIndex)) {
        this.addPartitionResult(topic, partitionIndex, UNKNOWN_TOPIC_OR_PARTITION);
      }
    }
    if (partitions.length > 0) this.existingTopics.push({ ...topic, partitions });
  }

  get areAllAccepted(): boolean {
    return this.#responsesByTopic.size === 0;
  }

  #getOrAddTopicResponse({ name = '', topicId = ZERO_UUID }: NamedTopic): TopicResponse {
    const key = this.#usesTopicIds ? topicId : name;
    const topic = this.#responsesByTopic.get(key) ?? { name, topicId, partitions: [] };
    this.#responsesByTopic.set(key, topic);
    return topic;
  }

  addPartitionResult(topic: NamedTopic, partitionIndex: number, errorCode: number): void {
    this.#getOrAddTopicResponse(topic).partitions.push({ partitionIndex, errorCode });
  }

  buildTopicResponses() {
    return [...this.#responsesByTopic.values()].map((topic) => this.withNameOrId(topic));
  }

  /** Identifies the topic by name or by id, as the request does. */
  withNameOrId<P>({
    name = '',
    topicId = ZERO_UUID,
    partitions,
  }: NamedTopic & { readonly partitions: P }) {
    return this.#usesTopicIds ? { topicId, partitions } : { name, partitions };
  }
}
