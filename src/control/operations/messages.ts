/** Reads the messages of topics, and follows new ones. */
import { isUtf8 } from 'node:buffer';
import { type Static, Type } from 'typebox';
import { sleep } from '../../basics/sleep.ts';
import { runAtLowPriority } from '../../lab/messages/low-priority.ts';
import { type TailBatchPart, tailRecords } from '../../lab/messages/following.ts';
import {
  getRecordDecoder,
  getReadableTopicOrThrow,
  type InspectionSource,
} from '../../lab/sources/source.ts';
import { readRecordPage } from '../../inspect/messages/pages.ts';
import type { RecordEntry } from '../../inspect/messages/records.ts';
import { toRedactedJson } from '../../inspect/redacted-json.ts';
import type { DecodedRecord } from '../../registry/records/record-decoder.ts';
import { decodeInternalOrControlRecord } from '../../wire/decoded-record.ts';
import { FILTER_WORK_MESSAGE_KIND } from '../../inspect/filter/filter-work.ts';
import {
  type RecordFilterOptions,
  createRecordFilter,
  needsClientSideFiltering,
} from '../../inspect/filter/record-filter.ts';
import { isRecordPartReadByFilters } from '../../inspect/filter/message-filter.ts';
import { defineInspectionOperation, defineInspectionStreamOperation } from '../operation.ts';
import { parseUnresponsiveNodeTimeout } from '../silence-timeout.ts';
import { type TimeSlicer, ClockTimeSlicer } from '../../world/slices.ts';

const Count = Type.Integer({ minimum: 0 });

const Bytes = Type.Union([Type.String(), Type.Null(), Type.Object({ base64: Type.String() })], {
  description: 'A string; binary data in base64. With `bytes=base64`, everything is in base64',
});

export const DECODE_RECORDS_PARAMETER = Type.Optional(
  Type.Boolean({
    description:
      'Also returns keys and values as JSON, by their schemas in the topic `_schemas`, where registries store them',
  }),
);

export const DecodedRecordSchema = Type.Object(
  {
    key: Type.Optional(Type.Unknown()),
    value: Type.Optional(Type.Unknown()),
    error: Type.Optional(Type.String()),
  },
  {
    description:
      'With `decoded=true`, if the key or value has a schema. Integers beyond 2^53 are strings. `error` is the reason if one of them cannot be decoded',
  },
);

export type Message = Static<typeof Message>;

export const Message = Type.Object({
  partition: Count,
  offset: Count,
  timestamp: Type.Integer({ description: 'In milliseconds since the Unix epoch' }),
  key: Bytes,
  value: Bytes,
  headers: Type.Array(Type.Object({ key: Type.String(), value: Bytes })),
  valueSize: Type.Optional(
    Type.Integer({ description: 'Size of the whole value, if `value` is truncated' }),
  ),
  decoded: Type.Optional(
    Type.Unknown({
      description:
        'For internal topics: the type of the record, with its decoded key and value. With `decoded=true`, see `GET wait`',
    }),
  ),
  transaction: Type.Optional(
    Type.Union([Type.Literal('open'), Type.Literal('aborted')], {
      description:
        'Only with `isolation=read_uncommitted`: why consumers with read_committed do not get the message',
    }),
  ),
  isUndecided: Type.Optional(
    Type.Boolean({
      description: 'Only with `undecided=include`: the filters need the decoded key or value',
    }),
  ),
  batch: Type.Object({
    baseOffset: Count,
    codec: Type.Integer({ description: '0: none, 1: gzip, 2: snappy, 3: lz4, 4: zstd' }),
    leaderEpoch: Type.Integer(),
    producerId: Type.Integer({ description: '-1 if there is none' }),
    producerEpoch: Type.Integer(),
    isTransactional: Type.Boolean(),
  }),
});

export type MessageList = Static<typeof MessageList>;

export const MessageList = Type.Object({
  messages: Type.Array(Message),
  next: Type.Optional(
    Type.String({
      description: 'The value of the parameter `next` for the next page; absent on the last page',
    }),
  ),
  searched: Type.Integer({ description: 'Number of records that were examined' }),
  missingFields: Type.Optional(
    Type.Array(
      Type.Object({
        field: Type.String(),
        nearest: Type.Optional(
          Type.String({ description: 'A field of the records with a similar name' }),
        ),
      }),
      {
        description:
          'The fields in `where` that no examined record has. Absent if no record was compared with `where`',
      },
    ),
  ),
});

const FILTER_PARAMETERS = {
  topic: Type.String(),
  partition: Type.Optional(
    Type.String({
      pattern: '^\\d+(,\\d+)*$',
      description: 'One or more partitions, separated by commas. Default: all',
    }),
  ),
  key: Type.Optional(
    Type.String({ description: 'Only messages whose key contains this text, ignoring case' }),
  ),
  exactKey: Type.Optional(Type.String({ description: 'Only messages with exactly this key' })),
  value: Type.Optional(
    Type.String({ description: 'Only messages whose value contains this text, ignoring case' }),
  ),
  header: Type.Optional(
    Type.String({ description: 'Only messages with this text in the key or value of a header' }),
  ),
  where: Type.Optional(
    Type.String({
      description:
        'Only messages for which this expression is true, such as `value.total > 100 && headers.source == "web"`. ' +
        'It can read `key`, `value`, `headers`, `partition`, `offset` and `timestamp`, with the fields of JSON objects. ' +
        'A path through an array matches any item',
    }),
  ),
  isolation: Type.Optional(
    Type.Union([Type.Literal('read_committed'), Type.Literal('read_uncommitted')]),
  ),
  maxValueBytes: Type.Optional(Type.Integer({ minimum: 1 })),
  bytes: Type.Optional(Type.Union([Type.Literal('text'), Type.Literal('base64')])),
  decoded: DECODE_RECORDS_PARAMETER,
  undecided: Type.Optional(
    Type.Literal('include', {
      description:
        'Also returns the messages that only a client with their schema can compare with the filters. They have `isUndecided`',
    }),
  ),
  encoded: Type.Optional(
    Type.String({
      pattern: '^(key|value|key,value)$',
      description:
        'With `undecided=include`: the parts that only the client can decode in all messages, because it knows their format',
    }),
  ),
};

interface MessageFormatOptions {
  readonly maxValueBytes?: number | undefined;
  readonly bytes?: 'text' | 'base64' | undefined;
  readonly decoded?: boolean | undefined;
}

const DEFAULT_PAGE_LIMIT = 500;
/**
 * The live stream sends at most this many JSON lines per second and broker, each with at most
 * MAX_MESSAGES_PER_LINE messages. People cannot read more than this, and programs can use a
 * consumer.
 */
const LINES_PER_SECOND = 4;
const MAX_MESSAGES_PER_LINE = 100;
/**
 * The live stream compares at most this many new records with the filters for one line, and skips
 * the others.
 */
const MAX_FILTERED_MESSAGES = 5000;
/**
 * The live stream pauses so that reading takes about this share of the time at most, but for no
 * longer than MAX_PAUSE_MS. Sending the messages takes about the same time again.
 */
const MAX_READ_TIME_FRACTION = 0.02;
const MAX_PAUSE_MS = 2000;
/**
 * The live stream of a cluster waits this long for a broker that does not respond, and then
 * continues without it.
 */
const SILENCE_TIMEOUT_SECONDS = 3;

export const MESSAGE_OPERATIONS = [
  defineInspectionOperation({
    method: 'GET',
    path: 'topics/{topic}/messages',
    summary: 'Read the messages of a topic',
    description:
      'Without `from`, returns the latest messages, newest last. `from=newest` returns them newest first, and `next` continues backward. ' +
      '`from=earliest`, an offset or `fromTimeMs` reads forward from there, to the end that the topic had at the first page. ' +
      'With a filter, a page ends after 50,000 examined records, even if it has few messages or none: continue with `next`. ' +
      'A page also ends when its messages have a 32nd of the size of the heap, or 256 MiB.',
    isMutating: false,
    parameters: {
      ...FILTER_PARAMETERS,
      from: Type.Optional(Type.String({ pattern: '^(newest|earliest|\\d+)$' })),
      fromTimeMs: Type.Optional(Type.Integer()),
      next: Type.Optional(Type.String()),
      limit: Type.Optional(
        Type.Integer({
          minimum: 1,
          maximum: 10_000,
          description: `Default: ${DEFAULT_PAGE_LIMIT}`,
        }),
      ),
      maxBytes: Type.Optional(
        Type.Integer({
          minimum: 1,
          description: 'Ends the page when its keys and values have this number of bytes',
        }),
      ),
    },
    example: { parameters: { topic: 'orders' } },
    responseSchema: MessageList,
    run: (source, { parameters }) =>
      runAtLowPriority(source, (timeSlicer) => listMessages(source, parameters, timeSlicer)),
  }),
  defineInspectionStreamOperation({
    method: 'GET',
    path: 'topics/{topic}/messages/live',
    summary: 'Stream new messages of a topic',
    description:
      'The first line has no messages and shows that the stream has started. ' +
      `Sends at most ${LINES_PER_SECOND} lines a second with the ${MAX_MESSAGES_PER_LINE} newest messages each, and fewer while the broker is busy. ` +
      'A cluster sends such lines for each broker, with the partitions that it leads. ' +
      '`skipped` is the number of messages that were left out. ' +
      '`unsearched` is the number of those that may or may not match the filters, if there are any. ' +
      'With filters, `searched` is the number of records that were examined, and a line may have no match.',
    isMutating: false,
    parameters: FILTER_PARAMETERS,
    example: { parameters: { topic: 'orders' } },
    responseSchema: Type.Object({
      messages: Type.Array(Message),
      skipped: Count,
      unsearched: Type.Optional(Count),
      searched: Type.Optional(Count),
    }),
    run: (source, { parameters, signal }) => streamLiveMessages(source, parameters, signal),
    runAcrossBrokers: async (_brokers, input, createSource) => {
      const {
        parameters,
        signal,
        timeout = parseUnresponsiveNodeTimeout(undefined, SILENCE_TIMEOUT_SECONDS),
      } = input;
      const source = await createSource({ ...input, timeout });

      // Validate the filter and the topic first, because a stream that has begun cannot report an
      // error.
      createFilterForSource(source, parameters);
      const partitions = parsePartitions(parameters.partition);
      await getReadableTopicOrThrow(source, parameters.topic, partitions);

      const pollingSource = { ...source, pollIntervalMs: 1000 / LINES_PER_SECOND };
      const brokerIds = await source.kafka.listBrokerIds();
      return streamLiveMessages(pollingSource, parameters, signal, brokerIds);
    },
  }),
];

/**
 * Creates the record filter. If the source is a broker, large records are filtered in its worker
 * thread, so that the filter delays no clients. Other sources have no clients to delay.
 */
const createFilterForSource = (source: InspectionSource, filterOptions: RecordFilterOptions) =>
  createRecordFilter(
    filterOptions,
    source.getBrokers()[0]?.services.getWorkerThread(FILTER_WORK_MESSAGE_KIND),
  );

async function listMessages(
  source: InspectionSource,
  parameters: PageParameters & MessageFormatOptions,
  timeSlicer: TimeSlicer,
) {
  const { from, fromTimeMs } = parameters;
  const isForward = fromTimeMs !== undefined || (from !== undefined && from !== 'newest');

  const {
    records,
    next: nextCursor,
    searched: searchedCount,
    missingFields,
  } = await readRequestedPage(source, parameters, isForward, timeSlicer);

  const messages: Message[] = [];
  const decodedRecords = await decodeIfRequested(records, parameters, source);
  for (const [index, recordEntry] of records.entries()) {
    messages.push(toMessageJson(recordEntry, parameters, decodedRecords[index]));
    if (timeSlicer.shouldYield()) await timeSlicer.yieldToEventLoop();
  }

  const isNewestLast = from === undefined && !isForward;
  return {
    messages: isNewestLast ? messages.toReversed() : messages,
    next: nextCursor,
    searched: searchedCount,
    missingFields,
  };
}

/**
 * Yields the lines of the live stream, each with the newest matching messages. `brokerIds` is set
 * if the source is a whole cluster. Each line then names the leader of its records in `broker`.
 */
async function* streamLiveMessages(
  source: InspectionSource,
  parameters: RecordFilterOptions &
    MessageFormatOptions &
    Pick<PageParameters, 'partition' | 'isolation'>,
  signal: AbortSignal,
  brokerIds?: readonly number[],
): AsyncGenerator<{
  messages: Message[];
  skipped: number;
  unsearched?: number;
  searched?: number;
  broker: number | undefined;
}> {
  const { clock } = source;
  const partition = parsePartitions(parameters.partition);
  const hasFilter = createFilterForSource(source, parameters) !== undefined;
  const maxRecordsPerPart = hasFilter ? MAX_FILTERED_MESSAGES : MAX_MESSAGES_PER_LINE;
  const shouldGroupByLeader = brokerIds !== undefined;
  // True if the source is one broker of a cluster, which streams only the partitions that it leads.
  const isTailedPerBroker =
    !shouldGroupByLeader && source.getBrokers()[0]?.remoteBrokers !== undefined;

  const buildLine = async ({ records, skippedCount, leaderId }: TailBatchPart) => {
    // Create a new filter for each line. A filter's worker thread ends when its broker stops, but
    // this stream continues after a restart.
    const matches = createFilterForSource(source, parameters)?.matches;
    const matchingRecords: RecordEntry[] = [];
    const timeSlicer = new ClockTimeSlicer(clock, { mayItemsBeSlow: true });
    for (const recordEntry of records) {
      const isMatch = (await matches?.(recordEntry)) ?? true;
      if (isMatch) matchingRecords.push(recordEntry);
      if (timeSlicer.shouldYield()) await timeSlicer.yieldToEventLoop();
    }

    const newestRecords = matchingRecords.slice(-MAX_MESSAGES_PER_LINE);
    const decodedRecords = await decodeIfRequested(newestRecords, parameters, source);
    const messages = newestRecords.map((recordEntry, index) =>
      toMessageJson(recordEntry, parameters, decodedRecords[index]),
    );

    const omittedCount = skippedCount + matchingRecords.length - messages.length;
    const undecidedRecords = matchingRecords
      .slice(0, -MAX_MESSAGES_PER_LINE)
      .filter(({ record }) => needsClientSideFiltering(record, parameters));
    const unsearchedCount = matches === undefined ? 0 : skippedCount + undecidedRecords.length;

    return {
      messages,
      skipped: omittedCount,
      ...(unsearchedCount > 0 ? { unsearched: unsearchedCount } : {}),
      ...(hasFilter ? { searched: records.length - undecidedRecords.length } : {}),
      broker: leaderId,
    };
  };

  const batches = tailRecords(source, parameters.topic, {
    partition,
    isolation: parameters.isolation,
    signal,
    maxRecordsPerPart,
    shouldGroupByLeader,
    isTailedPerBroker,
  });
  for await (const { parts: recordGroups, readDurationMs } of batches) {
    if (recordGroups.length === 0) {
      for (const broker of brokerIds ?? [undefined]) yield { messages: [], skipped: 0, broker };
      continue;
    }

    const startedMs = clock.monotonic();
    const lines = await Promise.all(recordGroups.map(buildLine));
    const spentMs = readDurationMs + clock.monotonic() - startedMs;
    yield* lines;

    const pauseMs = Math.max(1000 / LINES_PER_SECOND, spentMs / MAX_READ_TIME_FRACTION);
    await sleep(clock, Math.min(MAX_PAUSE_MS, pauseMs));
  }
}

const parsePartitions = (partition: string | undefined): readonly number[] | undefined =>
  partition?.split(',').map(Number);

type PageParameters = RecordFilterOptions & {
  readonly partition?: string | undefined;
  readonly from?: string | undefined;
  readonly fromTimeMs?: number | undefined;
  readonly next?: string | undefined;
  readonly limit?: number | undefined;
  readonly maxBytes?: number | undefined;
  readonly isolation?: 'read_committed' | 'read_uncommitted' | undefined;
};

async function readRequestedPage(
  source: InspectionSource,
  parameters: PageParameters,
  isForward: boolean,
  timeSlicer: TimeSlicer,
) {
  const {
    topic,
    partition,
    from,
    fromTimeMs,
    next: nextCursor,
    limit = DEFAULT_PAGE_LIMIT,
    maxBytes,
    isolation = 'read_committed',
  } = parameters;

  const { partitions } = await getReadableTopicOrThrow(source, topic, parsePartitions(partition));
  const filter = createFilterForSource(source, parameters);

  const page = await readRecordPage({
    partitions,
    isNewestFirst: !isForward,
    isReverseOfForwardOrder: from === undefined && !isForward,
    getStartOffset: async ({ log }) => {
      if (fromTimeMs === undefined) return from === 'earliest' ? 0 : Number(from);
      const firstMatch = await log.offsetForTimestamp(fromTimeMs);
      return firstMatch?.offset ?? log.logEndOffset;
    },
    cursor: nextCursor,
    limit,
    maxBytes,
    isolation,
    timeSlicer,
    matches: filter?.matches,
  });

  return { ...page, missingFields: filter?.fieldTracker?.missingFields };
}

async function decodeIfRequested(
  records: readonly RecordEntry[],
  { decoded: shouldDecode, topic }: MessageFormatOptions & { readonly topic: string },
  source: InspectionSource,
): Promise<readonly (DecodedRecord | undefined)[]> {
  if (shouldDecode !== true) return [];

  const decoder = await getRecordDecoder(source);
  const encodedRecords = records.map(({ record }) => record);
  return decoder.decoded(encodedRecords, topic);
}

function toMessageJson(
  { partition, record, batch, transaction }: RecordEntry,
  parameters: RecordFilterOptions & MessageFormatOptions,
  schemaDecodedRecord: DecodedRecord | undefined,
): Message {
  const { topic, maxValueBytes = Number.POSITIVE_INFINITY, bytes: bytesEncoding } = parameters;
  // Records of internal topics, such as `__consumer_offsets`, are decoded here. For other topics
  // the result is undefined.
  const internalRecord = decodeInternalOrControlRecord(topic, { isControl: false }, record);
  const decodedRecord =
    internalRecord === undefined ? schemaDecodedRecord : toRedactedJson('fetch', internalRecord);

  const { offset, timestamp, key, value, headers } = record;
  const isUndecided = needsClientSideFiltering(record, parameters);
  // Truncate a long value, unless the client must decode it to apply the filter itself.
  const isTruncated =
    value !== null &&
    value.length > maxValueBytes &&
    !(isUndecided && isRecordPartReadByFilters(parameters, 'value'));

  const encodeBytes = (buffer: Buffer | null): Message['key'] => {
    if (buffer === null) return null;
    if (bytesEncoding === 'base64') return buffer.toString('base64');
    return isUtf8(buffer) ? buffer.toString() : { base64: buffer.toString('base64') };
  };

  const { baseOffset, codec, partitionLeaderEpoch, producerId, producerEpoch, isTransactional } =
    batch;
  return {
    partition,
    offset,
    timestamp,
    key: encodeBytes(key),
    value: encodeBytes(isTruncated ? value.subarray(0, maxValueBytes) : value),
    headers: headers.map((header) => ({
      key: header.key,
      value: encodeBytes(header.value),
    })),
    ...(isTruncated ? { valueSize: value.length } : {}),
    ...(decodedRecord === undefined ? {} : { decoded: decodedRecord }),
    ...(transaction === undefined ? {} : { transaction }),
    ...(isUndecided ? { isUndecided } : {}),
    batch: {
      baseOffset,
      codec,
      leaderEpoch: partitionLeaderEpoch,
      producerId,
      producerEpoch,
      isTransactional,
    },
  };
}
