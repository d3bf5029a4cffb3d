/**
 * Translates the ids that topics had before a reset or a restore in the requests of clients, except
 * for `UNTRANSLATED_APIS`. The clients continue with the new topic of the same name, like clients
 * that send names. Many would otherwise repeat their request for ever, without new metadata.
 */
import type { Dispatch, DispatchMiddleware } from '../../api/dispatching.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { type Place, PLACES } from '../../wire/generated/places.ts';
import type { RunningBroker } from '../broker-access.ts';
import {
  decodeRequestBody,
  decodeResponseBody,
  type Struct,
  withReplacedRequestBody,
} from '../decoding.ts';
import { encodeResponseToRequest } from './former-members.ts';
import { getPendingTopicReplacement } from './replacing.ts';

export const FRANZ_GO_SOFTWARE_NAME = 'kgo';
const NO_SESSION = { sessionId: 0, sessionEpoch: -1 };
/**
 * The number of former topic ids that a broker remembers. Old ones can be dropped, because clients
 * refresh their metadata after five minutes at the latest.
 */
const MAX_FORMER_TOPIC_IDS = 1000;

const UNTRANSLATED_APIS: ReadonlySet<ApiName> = new Set<ApiName>([
  // Clients learn the new ids from these responses.
  'metadata',
  'consumerGroupHeartbeat',
  // These requests refer to records of the former topic. UNKNOWN_TOPIC_ID tells a consumer that its
  // position is gone.
  'fetch',
  'shareFetch',
  'shareAcknowledge',
  // Only brokers send these requests, and they mean the former topic.
  'initializeShareGroupState',
  'readShareGroupState',
  'readShareGroupStateSummary',
  'writeShareGroupState',
  'deleteShareGroupState',
]);

/** For each broker: the ids of the topics that were created again, by their former ids. */
const idMappingsByBroker = new WeakMap<RunningBroker['services'], ReadonlyMap<string, string>>();

/**
 * Call this function before the topics are replaced, and the returned function afterwards. It maps
 * each former topic id to the id of the new topic with the same name.
 */
export function prepareOldToNewTopicIdMapping({ services }: RunningBroker): () => void {
  const { image } = services;
  const currentIdPairs = Array.from(image.topicsById.keys(), (id): [string, string] => [id, id]);
  const formerTopics = [...(idMappingsByBroker.get(services) ?? []), ...currentIdPairs]
    .slice(-MAX_FORMER_TOPIC_IDS)
    .map(([formerId, id]) => ({ formerId, name: image.topicsById.get(id)?.name }));

  return () => {
    const pairs = formerTopics.flatMap(({ formerId, name }) => {
      const id = services.image.topicsByName.get(name ?? '')?.id;
      return id === undefined ? [] : [[formerId, id] as const];
    });
    idMappingsByBroker.set(services, new Map(pairs));
  };
}

/**
 * Whether a message with these fields has a topic id in this version. A `Place` describes one
 * field.
 */
const hasTopicIdFields = (fieldDescriptors: readonly Place[], version: number): boolean =>
  fieldDescriptors.some(
    ({ role, from: minVersion, to: maxVersion, fields = [] }) =>
      version >= minVersion &&
      version <= maxVersion &&
      (role === 'topicId' || hasTopicIdFields(fields, version)),
  );

function mapTopicIds(
  message: Struct,
  fieldDescriptors: readonly Place[],
  mapId: (topicId: string) => string,
): Struct {
  const mappedMessage = { ...message };
  for (const { name, role, fields } of fieldDescriptors) {
    const value = message[name];
    if (role === 'topicId' && typeof value === 'string') mappedMessage[name] = mapId(value);
    if (fields !== undefined && Array.isArray(value)) {
      mappedMessage[name] = value.map((entry: Struct) => mapTopicIds(entry, fields, mapId));
    }
  }
  return mappedMessage;
}

/**
 * Replaces former topic ids in requests with the new ones, and the reverse in their responses.
 * Install it as an outermost layer, so that injected faults also find the topics of these requests.
 */
export const createTopicIdTranslationMiddleware =
  ({ services }: RunningBroker): DispatchMiddleware =>
  (next) => {
    const dispatchTranslated: Dispatch = (header, connection, isDuringShutdown) => {
      const { name } = header.servedApi;
      const formerIdByNewId = new Map<string, string>();
      const request = mapTopicIds(decodeRequestBody(header), PLACES[name].request, (topicId) => {
        const isKnown = services.image.topicsById.has(topicId);
        const newId = isKnown ? undefined : idMappingsByBroker.get(services)?.get(topicId);
        if (newId !== undefined) formerIdByNewId.set(newId, topicId);
        return newId ?? topicId;
      });

      const isFetch = name === 'fetch';
      if (formerIdByNewId.size === 0 || (isFetch && Number(request['sessionEpoch']) > 0)) {
        return next(header, connection, isDuringShutdown);
      }

      // A translated Fetch gets no session, because responses in a session contain topics that the
      // request does not name, whose ids could not be translated back.
      const translatedRequest = isFetch ? { ...request, ...NO_SESSION } : request;
      const pendingResponse = next(
        withReplacedRequestBody(header, translatedRequest),
        connection,
        isDuringShutdown,
      );

      return Promise.resolve(pendingResponse).then(async (encodedResponse) => {
        if (encodedResponse === undefined) return encodedResponse;
        const response = await decodeResponseBody(header, encodedResponse);
        const translatedResponse = mapTopicIds(
          response,
          PLACES[name].response,
          (topicId) => formerIdByNewId.get(topicId) ?? topicId,
        );
        return encodeResponseToRequest(header, translatedResponse);
      });
    };

    return (header, connection, isDuringShutdown) => {
      const { name } = header.servedApi;
      // Fetch is translated for franz-go, which never changes the id that it knows for a topic
      // name.
      const shouldTranslate =
        !UNTRANSLATED_APIS.has(name) ||
        (name === 'fetch' && connection.clientSoftwareName === FRANZ_GO_SOFTWARE_NAME);
      if (!shouldTranslate || !hasTopicIdFields(PLACES[name].request, header.apiVersion)) {
        return next(header, connection, isDuringShutdown);
      }

      // The new ids are known only when the replacement has ended.
      const pendingReplacement = getPendingTopicReplacement(services);
      if (pendingReplacement === undefined) {
        return dispatchTranslated(header, connection, isDuringShutdown);
      }
      return pendingReplacement.then(() =>
        dispatchTranslated(header, connection, isDuringShutdown),
      );
    };
  };
