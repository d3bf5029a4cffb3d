/**
 * Limits the memory of responses that contain messages. The limits follow the size of the heap, so
 * that a response is refused only if it would endanger the process.
 */
import { constants } from 'node:buffer';
import { getHeapStatistics } from 'node:v8';
import type { KafkaRecord } from '../../wire/record.ts';
import { Refusal } from '../../wire/refusal.ts';

const MIB = 1024 * 1024;
const HEAP_BYTES = getHeapStatistics().heap_size_limit;
const MAX_LIST_BYTES = HEAP_BYTES / 2;
/**
 * The longest JSON text of a response. It is a small part of the heap, because a character may take
 * two bytes, and the text is copied once before it is sent.
 */
const MAX_JSON_LENGTH = Math.min(HEAP_BYTES / 12, constants.MAX_STRING_LENGTH - MIB);
/**
 * The most record bytes in one page. The limit is low because in JSON one byte may become six
 * characters.
 */
export const MAX_PAGE_BYTES = Math.min(HEAP_BYTES / 32, 256 * MIB);

/** The memory that the objects of a message and of a header take, without their contents. */
const MESSAGE_OVERHEAD_BYTES = 600;
const HEADER_OVERHEAD_BYTES = 300;
/**
 * A record that is decoded with its schema is estimated to take this many times the memory of its
 * bytes.
 */
const DECODED_SIZE_FACTOR = 4;

export function measureContentBytes({ key, value, headers }: KafkaRecord): number {
  let bytes = (key?.length ?? 0) + (value?.length ?? 0);
  for (const header of headers) bytes += header.key.length + (header.value?.length ?? 0);
  return bytes;
}

/**
 * Estimates the memory that a record takes in a list of messages, which holds its contents both as
 * text and as bytes.
 */
export function estimateMessageMemory(record: KafkaRecord, isDecoded = false): number {
  const overheadBytes = MESSAGE_OVERHEAD_BYTES + HEADER_OVERHEAD_BYTES * record.headers.length;
  const sizeFactor = isDecoded ? DECODED_SIZE_FACTOR : 1;
  return overheadBytes + 2 * measureContentBytes(record) * sizeFactor;
}

/**
 * The estimated memory of all lists of messages that are being read. It is global, because all
 * brokers of a process share its heap.
 */
let bytesOfAllLists = 0;

/** Counts the memory of one list of messages while it is read. */
export class MessageListMemoryTracker {
  readonly #topic: string;
  #bytes = 0;

  constructor(topic: string) {
    this.#topic = topic;
  }

  /**
   * Counts `bytes` more for this list. Throws a Refusal if all lists together exceed
   * MAX_LIST_BYTES.
   */
  add(bytes: number): void {
    this.#bytes += bytes;
    bytesOfAllLists += bytes;

    if (bytesOfAllLists > MAX_LIST_BYTES) {
      throw createTooLargeError(
        this.#topic,
        `${Math.floor(MAX_LIST_BYTES / MIB)} MiB of memory, the limit for messages that are read at once`,
      );
    }
  }

  /** Reduces the memory that is counted for this list to `bytes`. */
  shrinkTo(bytes: number): void {
    bytesOfAllLists += bytes - this.#bytes;
    this.#bytes = bytes;
  }
}

/** Throws a Refusal if the messages are too large for one response. */
export function assertMessagesFitInResponse(topic: string, messages: readonly unknown[]): void {
  let length = 0;
  for (const message of messages) {
    length += JSON.stringify(message).length + 1;
    if (length > MAX_JSON_LENGTH) {
      throw createTooLargeError(
        topic,
        `${Math.floor(MAX_JSON_LENGTH / MIB)} MiB as JSON, the limit for one response`,
      );
    }
  }
}

function createTooLargeError(topic: string, limitText: string): Refusal {
  return new Refusal(
    'conflict',
    `the messages of ${topic} need more than ${limitText}; read them in parts with partition, from and limit, ` +
      'or raise the limit with a larger heap: NODE_OPTIONS=--max-old-space-size=MEGABYTES',
  );
}
