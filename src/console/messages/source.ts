/** Requests messages from the control interface: by page, one by one, or live. */
import type { MessageList } from '../../control/operations/messages.ts';
import { intersectMissingFields } from '../../inspect/filter/field-paths.ts';
import type { MessageFilterOptions } from '../../inspect/filter/message-filter.ts';
import { requestApi, encodeApiPath } from '../control-client.ts';
import { streamFromAllBrokers } from '../live-streams.ts';
import { hasRegistry } from '../schemas/registry.ts';
import { startsLikeConnectEnvelope } from './envelope.ts';
import { detectFormat } from './format.ts';
import {
  type RecordToProduce,
  type TopicWithFormats,
  type Message,
  RECORD_PARTS,
  findSchemaHeader,
} from './message.ts';
import type { MessageFilterResult } from './undecided.ts';

/** The selected topic and filters. */
export interface MessageQuery extends MessageFilterOptions, TopicWithFormats {
  readonly partition?: string | undefined;
  /**
   * `newest`, `earliest`, an offset, or a time in ISO 8601. A time without a zone is in the
   * browser's time zone.
   */
  readonly from: string;
  /** Whether the list also contains records of open and aborted transactions. */
  readonly isUncommitted?: boolean;
  /** Whether the list shows fields of the values, which it can read only in whole values. */
  readonly hasValueFieldColumns?: boolean;
}

type MessagePage = Omit<MessageList, 'messages' | 'missingFields'> &
  Pick<MessageFilterResult, 'messages' | 'missingFields'>;

interface MessageBatch {
  readonly messages: readonly Message[];
  /** Number of messages that the broker left out to keep the load of the live view small. */
  readonly skipped: number;
  /** Number of the skipped messages that were not compared with the filters. */
  readonly unsearched?: number;
  /** Number of records that were compared with the filters, if there are any. */
  readonly searched?: number;
}

/** By default, the broker truncates values to this size, which fills one line of the list. */
const PREVIEW_VALUE_BYTES = 384;
/**
 * The higher limit for the values of topics with schemas, because truncated values cannot be
 * decoded. Live streams also use it in place of MAX_FORMATTED_VALUE_BYTES.
 */
const MAX_SCHEMA_VALUE_BYTES = 8192;
/**
 * Limit for the values of a page if the user has chosen a format, whose values may be compressed
 * documents, or if the list needs whole values for field columns or Kafka Connect envelopes.
 */
const MAX_FORMATTED_VALUE_BYTES = 262_144;
const topicsWithSchemas = new Set<string>();
/** Topics with the JSON of Kafka Connect, in which a schema comes before the payload. */
const topicsWithEnvelopes = new Set<string>();

const needsLongValues = ({ topic, formats, hasValueFieldColumns }: MessageQuery): boolean =>
  formats?.value !== undefined || hasValueFieldColumns === true || topicsWithEnvelopes.has(topic);

const buildQueryParams = async (messageQuery: MessageQuery) => {
  const {
    partition,
    key,
    exactKey,
    value,
    header,
    where: filterExpression,
    isUncommitted,
  } = messageQuery;

  const partsWithFormat = RECORD_PARTS.filter((part) => messageQuery.formats?.[part] !== undefined);
  const filtersKeyOrValue = (key ?? exactKey ?? value ?? filterExpression) !== undefined;
  const needsDecoding = filtersKeyOrValue && (partsWithFormat.length > 0 || (await hasRegistry()));

  return {
    partition,
    key,
    exactKey,
    value,
    header,
    where: filterExpression,
    isolation: isUncommitted === true ? 'read_uncommitted' : undefined,
    // Ask the broker to also return the records that it cannot decode for the filters. The console
    // decodes and filters those itself.
    undecided: needsDecoding ? 'include' : undefined,
    // Tells the broker which parts (key, value) are in a format that the user has chosen.
    encoded: needsDecoding && partsWithFormat.length > 0 ? partsWithFormat.join() : undefined,
    bytes: 'base64',
  };
};

/**
 * Returns the size at which the broker is to truncate values. The result can grow after any
 * response that shows that the topic has schemas or Kafka Connect envelopes.
 */
export function getMaxValueBytes(messageQuery: MessageQuery, isLive: boolean): number {
  if (needsLongValues(messageQuery)) {
    return isLive ? MAX_SCHEMA_VALUE_BYTES : MAX_FORMATTED_VALUE_BYTES;
  }
  return topicsWithSchemas.has(messageQuery.topic) ? MAX_SCHEMA_VALUE_BYTES : PREVIEW_VALUE_BYTES;
}

async function applyClientSideFilters(
  messages: readonly Message[],
  messageQuery: MessageQuery,
): Promise<MessageFilterResult> {
  if (!messages.some(({ isUndecided }) => isUndecided)) return { messages, undecodable: [] };

  const { decodeAndFilterMessages } = await import('./undecided.ts');
  return decodeAndFilterMessages(messages, messageQuery);
}

interface PageOptions {
  readonly limit: number;
  readonly nextCursor: string | undefined;
  readonly signal: AbortSignal;
  /** Returns whole values. Otherwise, long values are truncated. */
  readonly includeFullValues?: boolean;
  /**
   * Accepts a page without the records of brokers that do not respond. Default: such a page is an
   * error.
   */
  readonly onUnresponsiveBrokers?: (ids: string) => void;
}

function throwBrokersUnresponsive(ids: string): never {
  throw new Error(
    `Broker ${ids} does not respond, so records may be missing. Try again when it is back`,
  );
}

/** Byte limit of a page whose values can be long. */
const MAX_PAGE_BYTES = 4_000_000;

export async function fetchMessagePage(
  messageQuery: MessageQuery,
  options: PageOptions,
): Promise<MessagePage & MessageFilterResult> {
  const { topic, from } = messageQuery;
  const { limit, nextCursor, signal, includeFullValues = false } = options;

  const startPosition = /^\d{4}-/.test(from) ? { fromTimeMs: new Date(from).getTime() } : { from };
  const query = await buildQueryParams(messageQuery);
  const requestsLongValues = needsLongValues(messageQuery);
  // Limit the page's bytes whenever values can be long. That includes `undecided`, because the
  // broker never truncates values that only the console can compare with the filters.
  const needsByteLimit = includeFullValues || requestsLongValues || query.undecided !== undefined;

  const page = await requestApi<MessagePage>(encodeApiPath`topics/${topic}/messages`, {
    query: {
      ...query,
      maxValueBytes: includeFullValues ? undefined : getMaxValueBytes(messageQuery, false),
      maxBytes: needsByteLimit ? MAX_PAGE_BYTES : undefined,
      ...startPosition,
      limit,
      next: nextCursor,
    },
    signal,
    onUnresponsiveBrokers: options.onUnresponsiveBrokers ?? throwBrokersUnresponsive,
  });

  if (!requestsLongValues && detectUnreadableTruncation(topic, page.messages)) {
    // The topic now has a higher limit for its values, so the same page is requested again.
    return fetchMessagePage(messageQuery, options);
  }

  const filterResult = await applyClientSideFilters(page.messages, messageQuery);
  return {
    ...page,
    ...filterResult,
    missingFields: intersectMissingFields([page.missingFields, filterResult.missingFields]),
  };
}

/**
 * Remembers the topic if its truncated values have a schema or a Kafka Connect envelope, and so
 * need a higher limit to be readable. Returns true if that was not known yet.
 */
function detectUnreadableTruncation(topic: string, messages: readonly Message[]): boolean {
  const previousTopicCount = topicsWithSchemas.size + topicsWithEnvelopes.size;

  for (const message of messages) {
    if (message.valueSize === undefined) continue;
    const { schema, text } = detectFormat(message.value, findSchemaHeader(message, 'value'), true);
    if (schema !== undefined) topicsWithSchemas.add(topic);
    else if (startsLikeConnectEnvelope(text)) topicsWithEnvelopes.add(topic);
  }

  return topicsWithSchemas.size + topicsWithEnvelopes.size > previousTopicCount;
}

/**
 * For each partition with older records, the offset at which a page of the newest messages has
 * stopped.
 */
export function parseCursorOffsets(nextCursor: string | undefined): ReadonlyMap<number, number> {
  // A cursor consists of `partition.offset` pairs, joined by underscores.
  const pairs = nextCursor?.split('_') ?? [];
  return new Map(pairs.map((pair) => pair.split('.').map(Number) as [number, number]));
}

export async function fetchFullMessage(
  topic: string,
  partition: number,
  offset: number,
): Promise<Message | undefined> {
  let unresponsiveBrokerIds: string | undefined;
  const { messages } = await requestApi<MessagePage>(encodeApiPath`topics/${topic}/messages`, {
    onUnresponsiveBrokers: (ids) => {
      unresponsiveBrokerIds = ids;
    },
    query: { partition, from: offset, limit: 1, bytes: 'base64', isolation: 'read_uncommitted' },
  });

  const message = messages.find((candidate) => candidate.offset === offset);
  if (message !== undefined) return message;

  // Throw if a broker did not respond. Callers take undefined to mean that the record is deleted,
  // and a missing response does not prove that.
  if (unresponsiveBrokerIds !== undefined) throwBrokersUnresponsive(unresponsiveBrokerIds);
  return undefined;
}

const toBytesField = (base64: string | null): { readonly base64: string } | null =>
  base64 === null ? null : { base64 };

export function produceRecord(
  topic: string,
  { key, value, headers, partition }: RecordToProduce,
): Promise<{ readonly partition: number; readonly offset: number }> {
  const encodedHeaders = headers.map((header) => ({
    key: header.key,
    value: toBytesField(header.value),
  }));
  const body = {
    key: toBytesField(key),
    value: toBytesField(value),
    headers: encodedHeaders,
    partition,
  };

  return requestApi(encodeApiPath`topics/${topic}/messages`, { method: 'POST', body });
}

interface LiveMessageBatch extends MessageBatch, MessageFilterResult {
  /**
   * Whether this is the empty batch with which a stream begins. A stream that is reopened after a
   * broker restart sends one again.
   */
  readonly isFirst: boolean;
}

export async function streamLiveMessages(
  messageQuery: MessageQuery,
  signal: AbortSignal,
  onBatch: (batch: LiveMessageBatch) => void,
): Promise<void> {
  const query = {
    ...(await buildQueryParams(messageQuery)),
    maxValueBytes: getMaxValueBytes(messageQuery, true),
  };

  const failureController = new AbortController();
  const combinedSignal = AbortSignal.any([signal, failureController.signal]);

  let processingChain = Promise.resolve();
  await streamFromAllBrokers<MessageBatch>(
    encodeApiPath`topics/${messageQuery.topic}/messages/live`,
    { query, signal: combinedSignal },
    (batch) => {
      const { messages, skipped, searched } = batch;
      if (!needsLongValues(messageQuery)) detectUnreadableTruncation(messageQuery.topic, messages);
      const isFirst = messages.length === 0 && skipped === 0 && searched === undefined;

      // Chain the batches to keep their order, because filtering is asynchronous.
      processingChain = processingChain.then(async () =>
        onBatch({ ...batch, ...(await applyClientSideFilters(messages, messageQuery)), isFirst }),
      );
      processingChain.catch(() => failureController.abort());
    },
  );

  // Rejects if messages could not be compared, so that the page shows why the live view has ended.
  await processingChain;
}
