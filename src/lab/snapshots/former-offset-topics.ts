/**
 * Lets clients read and commit offsets with the ids that topics had before a reset. franz-go never changes the id that it knows
 * for a topic name. In a streams group, Kafka Streams repeats OffsetFetch with the former id, without new metadata.
 */
import type { Layer } from '../../api/dispatching.ts';
import type { RunningBroker } from '../broker-access.ts';
import { requestOf, responseOf, withRequest } from '../decoding.ts';
import { answerWith } from './former-members.ts';

const TOPIC_IDS_FROM_VERSION = 10;

/** OffsetCommit has its topics at the top, and OffsetFetch in its groups. Their responses have the same layout. */
interface WithTopics {
  readonly topics?: readonly { readonly topicId: string }[] | null;
  readonly groups?: readonly WithTopics[];
}

function withIds(message: WithTopics, idOf: (topicId: string) => string): WithTopics {
  if (message.groups !== undefined) return { ...message, groups: message.groups.map((group) => withIds(group, idOf)) };
  return { ...message, topics: message.topics?.map((topic) => ({ ...topic, topicId: idOf(topic.topicId) })) ?? null };
}

export const formerOffsetTopics =
  ({ services }: RunningBroker): Layer =>
  (next) =>
  (head, connection, isLate) => {
    const isAboutOffsets = head.served.name === 'offsetFetch' || head.served.name === 'offsetCommit';
    if (!isAboutOffsets || head.apiVersion < TOPIC_IDS_FROM_VERSION) return next(head, connection, isLate);
    const formerIds = new Map<string, string>();
    const request = withIds(requestOf(head), (topicId) => {
      const newId = services.partitions.newIds.get(topicId) ?? topicId;
      if (newId !== topicId) formerIds.set(newId, topicId);
      return newId;
    });
    if (formerIds.size === 0) return next(head, connection, isLate);
    return Promise.resolve(next(withRequest(head, { ...request }), connection, isLate)).then(async (answer) => {
      if (answer === undefined) return answer;
      const response = withIds(await responseOf(head, answer), (topicId) => formerIds.get(topicId) ?? topicId);
      return answerWith(head, response);
    });
  };
