/** Reads the messages of a topic and follows new ones, for assertions without a client. */
import {
  MessageListMemoryTracker,
  estimateMessageMemory,
} from '../inspect/messages/response-memory.ts';
import { type Message, toMessage } from './messages/message.ts';
import {
  type RecordEntry,
  type Isolation,
  makeTimestampsMonotonic,
  readNewestRecords,
  type ReadablePartition,
  readRecords,
} from '../inspect/messages/records.ts';
import { Refusal } from '../wire/refusal.ts';
import { ClockTimeSlicer } from '../world/slices.ts';
import { tailRecords } from './messages/following.ts';
import {
  getRecordDecoder,
  getReadableTopicOrThrow,
  toPartitionIndexList,
  type InspectionSource,
} from './sources/source.ts';

export type { Message } from './messages/message.ts';

export interface MessagesOptions {
  /** Default: all partitions. */
  readonly partition?: number | undefined;
  /**
   * The first offset in each partition, or the timestamp of the first records. Default: the log
   * start offset.
   */
  readonly from?: number | Date | undefined;
  /** The offset after the last message to return. Default: the end of the log. */
  readonly to?: number | undefined;
  /**
   * Maximum number of messages: the first ones if `from` is given, otherwise the last ones.
   * Default: all messages.
   */
  readonly limit?: number | undefined;
  /** Default: `read_committed`. */
  readonly isolation?: Isolation | undefined;
  /** Also returns keys and values as JSON, by their schemas in the schema registry. */
  readonly decoded?: boolean | undefined;
}

export interface TailOptions extends Pick<MessagesOptions, 'partition' | 'isolation' | 'decoded'> {
  /** The first offset in each partition that exists at the start. Default: only new messages. */
  readonly from?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** A message with its estimated memory, and the time by which it is sorted. */
interface MessageEntry {
  readonly message: Message;
  readonly memoryBytes: number;
  timeMs: number;
}

/**
 * Returns messages sorted by timestamp, newest last. Messages of one partition stay in the order of
 * their offsets. Throws a Refusal if they need too much memory.
 */
export async function readTopicMessages(
  source: InspectionSource,
  topic: string,
  options: MessagesOptions = {},
): Promise<readonly Message[]> {
  validateMessagesOptions(options);
  const { partitions, refusal } = await getReadableTopicOrThrow(source, topic, options.partition);
  if (refusal !== undefined) throw refusal;
  return readPartitionMessages(partitions, source, topic, options);
}

export function validateMessagesOptions({
  limit = 0,
  isolation = 'read_committed',
  from,
}: MessagesOptions): void {
  if (!(limit >= 0)) {
    throw new Refusal('invalid', `limit takes a number of messages, not ${String(limit)}`);
  }

  if (isolation !== 'read_committed' && isolation !== 'read_uncommitted') {
    throw new Refusal(
      'invalid',
      `isolation is read_committed or read_uncommitted, not ${String(isolation)}`,
    );
  }

  const isFromValid = from instanceof Date ? !Number.isNaN(from.getTime()) : (from ?? 0) >= 0;
  if (!isFromValid) {
    throw new Refusal('invalid', `from is an offset or a Date, not ${String(from)}`);
  }
}

export async function readPartitionMessages(
  partitions: readonly ReadablePartition[],
  source: InspectionSource,
  topic: string,
  options: MessagesOptions,
) {
  const {
    limit = Number.POSITIVE_INFINITY,
    isolation = 'read_committed',
    from,
    to: endOffset = Number.POSITIVE_INFINITY,
  } = options;
  const timeSlicer = new ClockTimeSlicer(source.clock, { mayItemsBeSlow: true });
  const memoryTracker = new MessageListMemoryTracker(topic);

  const toEntry = (locatedRecord: RecordEntry): MessageEntry => {
    const memoryBytes = estimateMessageMemory(locatedRecord.record, options.decoded);
    memoryTracker.add(memoryBytes);
    return {
      message: toMessage(locatedRecord),
      memoryBytes,
      timeMs: locatedRecord.record.timestamp,
    };
  };

  const readEntries = async (partition: ReadablePartition): Promise<readonly MessageEntry[]> => {
    if (limit === 0) return [];
    if (from === undefined && limit !== Number.POSITIVE_INFINITY) {
      return readNewestRecords(partition, { to: endOffset, limit }, isolation, timeSlicer, toEntry);
    }

    const partitionEntries: MessageEntry[] = [];
    const range = { from: await resolveStartOffset(partition, from), to: endOffset };
    for await (const locatedRecord of readRecords(partition, range, isolation, timeSlicer)) {
      partitionEntries.push(toEntry(locatedRecord));
      if (partitionEntries.length >= limit) break;
    }
    return partitionEntries;
  };

  let entries: MessageEntry[] = [];
  const sortAndLimit = (): void => {
    entries.sort((a, b) => a.timeMs - b.timeMs);
    entries =
      from === undefined
        ? entries.slice(Math.max(0, entries.length - limit))
        : entries.slice(0, limit);
    memoryTracker.shrinkTo(entries.reduce((sum, { memoryBytes }) => sum + memoryBytes, 0));
  };

  try {
    // Reads one partition at a time, so that the memory depends on `limit` and not on the number of
    // partitions.
    for (const partition of partitions) {
      const partitionEntries = await readEntries(partition);
      makeTimestampsMonotonic(partitionEntries);
      for (const entry of partitionEntries) entries.push(entry);
      if (entries.length > limit) sortAndLimit();
    }

    sortAndLimit();
    const messages = entries.map(({ message }) => message);
    if (options.decoded === true) await decodeMessages(messages, topic, source);
    return messages;
  } finally {
    memoryTracker.shrinkTo(0);
  }
}

async function resolveStartOffset(
  { log }: ReadablePartition,
  from: number | Date | undefined,
): Promise<number> {
  if (!(from instanceof Date)) return from ?? 0;

  const firstMatch = await log.offsetForTimestamp(from.getTime());
  return firstMatch?.offset ?? Number.POSITIVE_INFINITY;
}

async function decodeMessages(
  messages: readonly Message[],
  topic: string,
  source: InspectionSource,
): Promise<void> {
  const records = messages.map(({ keyBytes: key, valueBytes: value, headerBytes: headers }) => ({
    key,
    value,
    headers,
  }));
  const decoder = await getRecordDecoder(source);
  const decodedRecords = await decoder.decoded(records, topic);

  for (const [index, decodedRecord] of decodedRecords.entries()) {
    if (decodedRecord !== undefined) {
      Object.assign(messages[index] ?? {}, { decoded: decodedRecord });
    }
  }
}

/**
 * Yields a topic's new messages. `waitForPendingWrites` waits until the writes that clients have
 * already completed are readable, so that they do not count as new. Records that arrive during that
 * wait do count as new.
 */
export async function* tailTopic(
  source: InspectionSource,
  topic: string,
  waitForPendingWrites: () => Promise<unknown>,
  options: TailOptions = {},
) {
  const readableTopic = await source.getTopic(topic, toPartitionIndexList(options.partition));
  const { partitions = [], partitionCount = 0 } = readableTopic ?? {};
  const endOffsetByPartition = new Map(
    partitions.map(({ index, log }) => [index, log.logEndOffset]),
  );
  // All records of a partition that is added later are new.
  const getMaxStartOffset = (index: number): number =>
    endOffsetByPartition.get(index) ?? (index < partitionCount ? Number.POSITIVE_INFINITY : 0);

  const signals = [options.signal, source.shutdownSignal];
  const signal = AbortSignal.any(signals.filter((optionalSignal) => optionalSignal !== undefined));
  if (!signal.aborted) await waitForPendingWrites();
  if (signal.aborted) return;

  const batches = tailRecords(source, topic, { ...options, getMaxStartOffset, signal });
  for await (const { records } of batches) {
    const messages = records.map(toMessage);
    if (options.decoded === true) await decodeMessages(messages, topic, source);
    yield* messages;
  }
}
