/** Reads the headers that frameworks add to dead letters and to the records of retry topics. */
import { base64ToBytes } from '../../basics/browser-base64.ts';
import { decodeNumericHeader } from '../../registry/records/plain/known-headers.ts';
import type { Message } from './message.ts';

export interface DeadLetterOrigin {
  readonly topic: string;
  readonly partition: number | undefined;
  readonly offset: number | undefined;
}

export interface RecordFailure {
  readonly origin: DeadLetterOrigin;
  /**
   * Whether the record is in a retry topic. The application consumes that topic itself, so a record
   * that is also sent back to its origin would be processed twice.
   */
  readonly isRetry: boolean;
  /** The innermost exception of the latest attempt. Empty if the headers name none. */
  readonly reason: string;
  readonly stackTrace: string;
  /**
   * Whether the framework leaves the original record's headers, and possibly its key and value, out
   * of the dead letter.
   */
  readonly isPartialCopy: boolean;
}

type FailedRecord = Pick<Message, 'headers' | 'timestamp'>;

interface DeadLetterConvention {
  /** Headers that the framework has added to the record. */
  readonly addedHeaderPattern: RegExp;
  /**
   * The prefix of the headers that tell where the record came from: `topic`, `partition` or
   * `offset` follows it.
   */
  readonly originPrefix: string;
  /** Whether each further failure puts its headers before the earlier ones. */
  readonly isNewestFirst?: boolean;
  readonly isPartialCopy?: boolean;
  isRetry?(topic: string, record: FailedRecord, stackTrace: string): boolean;
}

/**
 * The headers that each framework writes. The command `compat/run formats dead-letters` checks them
 * against the real frameworks.
 */
const DEAD_LETTER_CONVENTIONS: readonly DeadLetterConvention[] = [
  // Share groups (KIP-1191), Kafka Streams (KIP-1034), and Kafka Connect (KIP-298).
  { originPrefix: '__dlq.errors.', addedHeaderPattern: /^__dlq\.errors\./, isPartialCopy: true },
  { originPrefix: '__streams.errors.', addedHeaderPattern: /^__streams\.errors\./ },
  { originPrefix: '__connect.errors.', addedHeaderPattern: /^__connect\.errors\./ },
  // Quarkus, without and with retry topics. The name of a retry topic ends with its delay.
  {
    originPrefix: 'dead-letter-',
    addedHeaderPattern: /^(?:dead-letter|deserialization-failure)-/,
    isNewestFirst: true,
  },
  {
    originPrefix: 'delayed-retry-',
    addedHeaderPattern: /^delayed-retry-/,
    isNewestFirst: true,
    isRetry: (topic) => /_\d+$/.test(topic),
  },
  // Spring Kafka, without and with retry topics, and Spring Cloud Stream.
  { originPrefix: 'kafka_dlt-original-', addedHeaderPattern: /^kafka_dlt-/ },
  {
    originPrefix: 'kafka_original-',
    addedHeaderPattern: /^(?:kafka_(?:original|(?:key-)?exception|backoff)|retry_topic)-/,
    isRetry: isSpringRetry,
  },
  { originPrefix: 'x-original-', addedHeaderPattern: /^x-(?:original|exception)-/ },
];

const CLASS_HEADER_PATTERN = /exception(?:-fqcn|[.-]class[.-]name)?$/;
const MESSAGE_HEADER_PATTERN = /(?:message|reason)$/;
const STACK_TRACE_HEADER_PATTERN = /stacktrace$/;

const UTF8_DECODER = new TextDecoder();

/**
 * Reads the origin and the cause of the failure from the headers of a record of `topic`. Returns
 * undefined if the record is neither a dead letter nor a retry.
 */
export function findRecordFailure(topic: string, record: FailedRecord): RecordFailure | undefined {
  for (const convention of DEAD_LETTER_CONVENTIONS) {
    const addedHeaders = record.headers.filter(({ key }) =>
      convention.addedHeaderPattern.test(key),
    );
    const oldestFirst = convention.isNewestFirst ? addedHeaders.toReversed() : addedHeaders;
    const origin = findOrigin(oldestFirst, convention.originPrefix);
    if (origin === undefined) continue;

    const readLatest = (pattern: RegExp): string =>
      readHeaderText(oldestFirst.findLast(({ key }) => pattern.test(key)));
    const stackTrace = readLatest(STACK_TRACE_HEADER_PATTERN);
    const exceptionParts = [readLatest(CLASS_HEADER_PATTERN), readLatest(MESSAGE_HEADER_PATTERN)];

    return {
      origin,
      isRetry: convention.isRetry?.(topic, record, stackTrace) ?? false,
      reason: findRootCause(stackTrace) ?? exceptionParts.filter((part) => part !== '').join(': '),
      stackTrace,
      isPartialCopy: convention.isPartialCopy ?? false,
    };
  }

  return undefined;
}

/**
 * Reads the origin from the oldest headers, because the headers of later failures name retry
 * topics.
 */
function findOrigin(oldestFirst: Message['headers'], prefix: string): DeadLetterOrigin | undefined {
  const readText = (name: string): string =>
    readHeaderText(oldestFirst.find(({ key }) => key === prefix + name));
  const readNumber = (name: string): number | undefined =>
    /^\d{1,15}$/.test(readText(name)) ? Number(readText(name)) : undefined;

  const topic = readText('topic');
  if (topic === '') return undefined;
  return { topic, partition: readNumber('partition'), offset: readNumber('offset') };
}

/**
 * Returns the last "Caused by" of the stack trace. Frameworks wrap the application's exception, and
 * their headers for class and message describe only the wrapper.
 */
function findRootCause(stackTrace: string): string | undefined {
  const [, ...causes] = stackTrace.split('\nCaused by: ');
  return causes
    .at(-1)
    ?.split(/\n\t(?:at|\.\.\.) /)[0]
    ?.trim();
}

/**
 * Spring gives retries and dead letters the same headers, and applications may rename the topics.
 * So a record also counts as a retry if its back-off timestamp is later than its failure.
 */
function isSpringRetry(topic: string, record: FailedRecord, stackTrace: string): boolean {
  if (/-retry(?:-\d+)?$/.test(topic)) return true;

  // Prefer the time of the failure in the stack trace to the record's timestamp. A short back-off
  // ends before the record is written, so the retry would look like a dead letter.
  const thrownAt = /TimestampedException: Exception thrown at (\S+Z)/.exec(stackTrace)?.[1];
  const failedAtMs = thrownAt === undefined ? record.timestamp : Date.parse(thrownAt);
  const dueHeader = record.headers.findLast(({ key }) => key === 'retry_topic-backoff-timestamp');
  return dueHeader !== undefined && Number(readHeaderText(dueHeader)) > failedAtMs;
}

const readHeaderText = (header: Message['headers'][number] | undefined): string =>
  (header && decodeHeaderValue(header)) ?? '';

/** Returns a header's value as the text that filters compare. */
export function decodeHeaderValue({ key, value }: Message['headers'][number]): string | null {
  if (value === null) return null;
  const bytes = base64ToBytes(value);
  return decodeNumericHeader(key, bytes) ?? UTF8_DECODER.decode(bytes);
}

/** The headers without those that describe the failure. */
export const stripDeadLetterHeaders = ({ headers }: Pick<Message, 'headers'>): Message['headers'] =>
  headers.filter(
    ({ key }) =>
      !DEAD_LETTER_CONVENTIONS.some(({ addedHeaderPattern }) => addedHeaderPattern.test(key)),
  );
