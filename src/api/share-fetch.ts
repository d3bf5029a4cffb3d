/**
 * ShareFetch, versions 1 and 2 (KIP-932): delivers records to a member of a share group. The member holds the records until it
 * acknowledges them, or until its acquisition locks expire.
 *
 * - A session remembers the member's partitions. Epoch 0 begins a session. Epoch -1 ends the session, and releases the records
 *   that the member has not yet acknowledged.
 * - A request may contain acknowledgements. The response waits until they are persisted, and waits for records like a Fetch.
 * - From version 2 on, acquire mode 1 returns no more records than requested (KIP-1206), and a request can renew acquisition
 *   locks instead of fetching records (KIP-1222).
 * - A client that exceeds its quota gets its records and is muted. Apache Kafka does not return the records, which stay locked.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import { writeShareFetchResponse } from '../wire/generated/share-fetch.ts';
import { Writer } from '../wire/writer.ts';
import type { Context, FetchedShare, Handler, Request, Response, SharePartitions, SharePlace, ShareSession } from './context.ts';
import { unreadableTopicsOf } from './access/fetch.ts';
import { refusalOf } from './refusals/table.ts';
import { type AcknowledgeAnswer, acknowledgeAll } from './shared/share-acknowledgements.ts';
import { byShareTopic, type ShareMember, shareMemberOf } from './shared/share-member.ts';
import { FINAL_EPOCH } from '../wire/special-values.ts';

const STRICT = 1;

export const shareFetch: Handler<'shareFetch'> = async (request, context) => {
  const refuse = (error: ErrorCode) => refusalOf('shareFetch', request, error, context.apiVersion);
  const member = shareMemberOf(request, context);
  if (typeof member === 'number') return refuse(member);
  const { groupId, memberId } = member;
  if (request.isRenewAck && asksForRecords(request)) return refuse(ErrorCode.INVALID_REQUEST);
  const shares = await context.sharePartitions();
  const partitions = placesOf(request.topics, ({ partitionIndex }) => partitionIndex, context);
  const hasAcknowledgements = request.topics.some((topic) =>
    topic.partitions.some((partition) => partition.acknowledgementBatches.length > 0),
  );
  const opened = shares.sessions.open({
    groupId,
    memberId,
    epoch: request.shareSessionEpoch,
    partitions,
    forgotten: placesOf(request.forgottenTopicsData, (index) => index, context),
    hasAcknowledgements,
    connection: context.connection,
  });
  if ('error' in opened) {
    // Delay the response, since clients retry immediately.
    if (opened.error === ErrorCode.SHARE_SESSION_LIMIT_REACHED) await waited(request.maxWaitMs, context);
    return refuse(opened.error);
  }
  const { session, isNew } = opened;
  const places = [...(session?.partitions.values() ?? [])];
  const unreadable = unreadableTopicsOf([...places, ...partitions], context);
  const acknowledging = hasAcknowledgements ? acknowledgeAll(member, request, unreadable, shares, context) : NONE_ACKNOWLEDGED;
  const isFetching = !request.isRenewAck && places.length > 0;
  if (isFetching && request.shareAcquireMode !== 0 && request.shareAcquireMode !== STRICT) {
    await acknowledging;
    return refuse(ErrorCode.UNKNOWN_SERVER_ERROR);
  }
  const fetching = isFetching
    ? fetchAll(member, request, rotated(places, request.shareSessionEpoch), unreadable, shares, context)
    : [];
  const fetched = await fetching;
  const acknowledged = await acknowledging;
  if (request.shareSessionEpoch === FINAL_EPOCH) void shares.release(groupId, memberId);
  const told = isNew || session === undefined ? fetched : fetched.filter((one) => isIncluded(session, one));
  return responseOf(told, acknowledged, shares.lockDurationMs(groupId), context);
};

function asksForRecords({ maxBytes, minBytes, maxRecords, maxWaitMs }: Request<'shareFetch'>): boolean {
  return maxBytes !== 0 || minBytes !== 0 || maxRecords !== 0 || maxWaitMs !== 0;
}

function placesOf<P>(
  topics: readonly { readonly topicId: string; readonly partitions: readonly P[] }[],
  indexOf: (partition: P) => number,
  { image }: Context,
): readonly SharePlace[] {
  return topics.flatMap(({ topicId, partitions }) => {
    const topic = image.topicsById.get(topicId)?.name;
    return partitions.map((partition) => ({ topicId, topic, index: indexOf(partition) }));
  });
}

/** Each request starts with a different partition, so that the limits do not starve any partition. */
function rotated<T>(places: readonly T[], epoch: number): readonly T[] {
  const first = epoch > 0 ? epoch % places.length : 0;
  return first === 0 ? places : [...places.slice(first), ...places.slice(0, first)];
}

async function fetchAll(
  member: ShareMember,
  request: Request<'shareFetch'>,
  places: readonly SharePlace[],
  unreadable: ReadonlySet<string>,
  shares: SharePartitions,
  context: Context,
): Promise<readonly FetchedShare[]> {
  const refused: FetchedShare[] = [];
  const interesting = places.filter((place) => {
    const { topic, index } = place;
    const refuse = (error: ErrorCode): boolean => refused.push({ place, error, acquired: [], records: [] }) < 0;
    if (topic === undefined) return refuse(ErrorCode.UNKNOWN_TOPIC_ID);
    if (unreadable.has(topic)) return refuse(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
    return context.image.partition(topic, index) === undefined ? refuse(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) : true;
  });
  const most = Math.min(request.maxBytes, context.configs.int('fetch.max.bytes'));
  const maxBytes = context.charge === undefined ? most : Math.min(most, Math.trunc(context.charge.maxFetchBytes));
  const fetched = await shares.fetch({
    ...member,
    partitions: interesting,
    isStrict: request.shareAcquireMode === STRICT,
    batchSize: request.batchSize,
    maxRecords: request.maxRecords,
    minBytes: Math.min(request.minBytes, maxBytes),
    maxBytes,
    maxWaitMs: request.maxWaitMs,
    connection: context.connection,
  });
  return [...fetched, ...refused];
}

/** Whether a later response has to include the partition. After an error, the next response includes it once more. */
function isIncluded(session: ShareSession, { place, error, records }: FetchedShare): boolean {
  const known = session.partitions.get(`${place.topicId}:${place.index}`);
  const isTold = records.length > 0 || error !== ErrorCode.NONE || known?.isInNextResponse === true;
  if (known !== undefined) known.isInNextResponse = error !== ErrorCode.NONE;
  return isTold;
}

function responseOf(
  fetched: readonly FetchedShare[],
  acknowledged: readonly AcknowledgeAnswer[],
  acquisitionLockTimeoutMs: number,
  context: Context,
): Response<'shareFetch'> {
  const nameOf = ({ topicId, index }: SharePlace): string => `${topicId}:${index}`;
  const acknowledgements = new Map(acknowledged.map((one) => [nameOf(one.place), one]));
  const others = new Set(acknowledgements.keys());
  for (const { place } of fetched) others.delete(nameOf(place));
  const answers = [
    ...fetched,
    ...acknowledged
      .filter(({ place }) => others.has(nameOf(place)))
      .map(({ place }) => ({ place, error: ErrorCode.NONE, acquired: [], records: [] })),
  ];
  const dataOf = ({ place, error, acquired, records }: FetchedShare) => {
    const acknowledgement = acknowledgements.get(nameOf(place));
    return {
      errorCode: error,
      acknowledgeErrorCode: acknowledgement?.error ?? ErrorCode.NONE,
      acknowledgeErrorMessage: acknowledgement?.message ?? null,
      records,
      acquiredRecords: acquired,
    };
  };
  const response = {
    errorCode: ErrorCode.NONE,
    acquisitionLockTimeoutMs,
    ...byShareTopic(answers, dataOf, context),
  };
  return { throttleTimeMs: throttleTimeOf(response, context), ...response };
}

function throttleTimeOf(response: Omit<Response<'shareFetch'>, 'throttleTimeMs'>, { charge, apiVersion }: Context): number {
  if (charge === undefined) return 0;
  const w = new Writer();
  writeShareFetchResponse(w, { throttleTimeMs: 0, ...response }, apiVersion);
  return charge.chargeDelivered(w.size);
}

function waited(delayMs: number, { partitions }: Context): Promise<void> {
  return new Promise((resolve) => void partitions.deadlines.after(delayMs, resolve));
}

const NONE_ACKNOWLEDGED: readonly AcknowledgeAnswer[] = [];
