/** Lets franz-go fetch with the ids that topics had before a reset. It never changes the id that it knows for a topic name. */
import type { Layer } from '../../api/dispatching.ts';
import type { FetchRequest, FetchResponse } from '../../wire/generated/fetch.ts';
import type { RunningBroker } from '../broker-access.ts';
import { requestOf, responseOf, withRequest } from '../decoding.ts';
import { answerWith } from './former-members.ts';

export const FRANZ_GO = 'kgo';
const NO_SESSION = { sessionId: 0, sessionEpoch: -1 };

export const formerTopicIds =
  ({ services }: RunningBroker): Layer =>
  (next) =>
  (head, connection, isLate) => {
    if (head.served.name !== 'fetch' || connection.clientSoftwareName !== FRANZ_GO) return next(head, connection, isLate);
    const request = requestOf(head) as unknown as FetchRequest;
    const newIdOf = (topicId: string): string => services.partitions.newIds.get(topicId) ?? topicId;
    if (request.sessionEpoch > 0 || request.topics.every(({ topicId }) => newIdOf(topicId) === topicId))
      return next(head, connection, isLate);
    const formerIds = new Map(request.topics.map(({ topicId }) => [newIdOf(topicId), topicId]));
    const topics = request.topics.map((topic) => ({ ...topic, topicId: newIdOf(topic.topicId) }));
    // Responses in a session contain topics that the request does not name.
    return Promise.resolve(next(withRequest(head, { ...request, ...NO_SESSION, topics }), connection, isLate)).then(
      async (answer) => {
        if (answer === undefined) return answer;
        const response = (await responseOf(head, answer)) as unknown as FetchResponse;
        const responses = response.responses.map((topic) => ({
          ...topic,
          topicId: formerIds.get(topic.topicId) ?? topic.topicId,
        }));
        return answerWith(head, { ...response, responses });
      },
    );
  };
