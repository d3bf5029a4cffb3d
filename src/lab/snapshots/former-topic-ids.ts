/**
 * Lets clients use the ids that topics had before a reset or a restore, in every API. They continue with the new topic of the
 * same name, like clients that send names. Many would otherwise repeat their request for ever, without new metadata.
 */
import type { Dispatch, DispatchMiddleware } from '../../api/dispatching.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { type Place, PLACES } from '../../wire/generated/places.ts';
import type { RunningBroker } from '../broker-access.ts';
import { requestOf, responseOf, type Struct, withRequest } from '../decoding.ts';
import { answerWith } from './former-members.ts';
import { replacementIn } from './replacing.ts';

export const FRANZ_GO = 'kgo';
const NO_SESSION = { sessionId: 0, sessionEpoch: -1 };
/** The number of former topic ids that a broker remembers. Clients refresh their metadata after five minutes at the latest. */
const REMEMBERED_IDS = 1000;

const UNTRANSLATED: ReadonlySet<ApiName> = new Set<ApiName>([
  // Clients learn the new ids from these responses.
  'metadata',
  'consumerGroupHeartbeat',
  // These refer to records of the former topic. UNKNOWN_TOPIC_ID tells a consumer that its position is gone.
  'fetch',
  'shareFetch',
  'shareAcknowledge',
  // Only brokers send these, and they mean the former topic.
  'initializeShareGroupState',
  'readShareGroupState',
  'readShareGroupStateSummary',
  'writeShareGroupState',
  'deleteShareGroupState',
]);

/** For each broker: the ids of the topics that were created again, by their former ids. */
const translations = new WeakMap<RunningBroker['services'], ReadonlyMap<string, string>>();

/** Returns a function that finds the new topics with the same names, and maps the former ids to their ids. */
export function rememberIds({ services }: RunningBroker): () => void {
  const { image } = services;
  const current = Array.from(image.topicsById.keys(), (id): [string, string] => [id, id]);
  const names = [...(translations.get(services) ?? []), ...current]
    .slice(-REMEMBERED_IDS)
    .map(([former, id]) => ({ former, name: image.topicsById.get(id)?.name }));
  return () => {
    const pairs = names.flatMap(({ former, name }) => {
      const id = services.image.topicsByName.get(name ?? '')?.id;
      return id === undefined ? [] : [[former, id] as const];
    });
    translations.set(services, new Map(pairs));
  };
}

const hasIds = (places: readonly Place[], version: number): boolean =>
  places.some(
    ({ role, from, to, fields = [] }) => version >= from && version <= to && (role === 'topicId' || hasIds(fields, version)),
  );

function withIds(message: Struct, places: readonly Place[], idOf: (topicId: string) => string): Struct {
  const changed = { ...message };
  for (const { name, role, fields } of places) {
    const value = message[name];
    if (role === 'topicId' && typeof value === 'string') changed[name] = idOf(value);
    if (fields !== undefined && Array.isArray(value)) changed[name] = value.map((entry: Struct) => withIds(entry, fields, idOf));
  }
  return changed;
}

/** Install it as an outermost layer, so that faults also find the topics of these requests. */
export const formerTopicIds =
  ({ services }: RunningBroker): DispatchMiddleware =>
  (next) => {
    const translated: Dispatch = (head, connection, isLate) => {
      const { name } = head.servedApi;
      const formerIds = new Map<string, string>();
      const request = withIds(requestOf(head), PLACES[name].request, (topicId) => {
        const isKnown = services.image.topicsById.has(topicId);
        const newId = isKnown ? undefined : translations.get(services)?.get(topicId);
        if (newId !== undefined) formerIds.set(newId, topicId);
        return newId ?? topicId;
      });
      const isFetch = name === 'fetch';
      if (formerIds.size === 0 || (isFetch && Number(request['sessionEpoch']) > 0)) return next(head, connection, isLate);
      // Responses in a session contain topics that the request does not name.
      const answered = next(withRequest(head, isFetch ? { ...request, ...NO_SESSION } : request), connection, isLate);
      return Promise.resolve(answered).then(async (answer) => {
        if (answer === undefined) return answer;
        const response = await responseOf(head, answer);
        return answerWith(
          head,
          withIds(response, PLACES[name].response, (topicId) => formerIds.get(topicId) ?? topicId),
        );
      });
    };
    return (head, connection, isLate) => {
      const { name } = head.servedApi;
      // franz-go never changes the id that it knows for a topic name.
      const isWanted = !UNTRANSLATED.has(name) || (name === 'fetch' && connection.clientSoftwareName === FRANZ_GO);
      if (!isWanted || !hasIds(PLACES[name].request, head.apiVersion)) return next(head, connection, isLate);
      const replacement = replacementIn(services);
      if (replacement === undefined) return translated(head, connection, isLate);
      return replacement.then(() => translated(head, connection, isLate));
    };
  };
