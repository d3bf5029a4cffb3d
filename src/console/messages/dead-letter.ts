/** Identifies the original record of a dead letter from its headers, and restores this record. */
import { base64ToBytes } from '../../basics/browser-base64.ts';
import { decodeNumericHeader } from '../../registry/records/plain/known-headers.ts';
import type { Message } from './message.ts';

export interface DeadLetterOrigin {
  readonly topic: string;
  readonly partition: number | undefined;
  readonly offset: number | undefined;
}

interface DeadLetterConvention {
  /** Headers that the framework has added to the record. */
  readonly addedHeaderPattern: RegExp;
  /** Name of the header that contains the original topic. */
  readonly topicHeader: string;
  readonly partitionHeader: string;
  readonly offsetHeader: string;
}

const createConvention = (prefix: string, addedHeaderPattern: RegExp): DeadLetterConvention => ({
  addedHeaderPattern,
  topicHeader: `${prefix}topic`,
  partitionHeader: `${prefix}partition`,
  offsetHeader: `${prefix}offset`,
});

const DEAD_LETTER_CONVENTIONS: readonly DeadLetterConvention[] = [
  // Share groups (KIP-1191), Kafka Streams (KIP-1034), Kafka Connect (KIP-298), and Quarkus.
  createConvention('__dlq.errors.', /^__dlq\.errors\./),
  createConvention('__streams.errors.', /^__streams\.errors\./),
  createConvention('__connect.errors.', /^__connect\.errors\./),
  createConvention('dead-letter-', /^dead-letter-/),
  // Spring Kafka, and Spring Cloud Stream.
  createConvention(
    'kafka_dlt-original-',
    /^(?:kafka_(?:dlt|original|exception|backoff)-|retry_topic-)/,
  ),
  createConvention('x-original-', /^x-(?:original|exception)-/),
];

const UTF8_DECODER = new TextDecoder();

/** Returns undefined for a record that is not a dead letter. */
export function findDeadLetterOrigin({
  headers,
}: Pick<Message, 'headers'>): DeadLetterOrigin | undefined {
  for (const convention of DEAD_LETTER_CONVENTIONS) {
    // If the record has also failed in retry topics, the first header names the topic to which it
    // was produced.
    const readTextHeader = (name: string): string => {
      const header = headers.find(({ key }) => key === name);
      return (header && decodeHeaderValue(header)) ?? '';
    };

    const topic = readTextHeader(convention.topicHeader);
    if (topic === '') continue;

    const readNumberHeader = (name: string): number | undefined =>
      /^\d{1,15}$/.test(readTextHeader(name)) ? Number(readTextHeader(name)) : undefined;
    return {
      topic,
      partition: readNumberHeader(convention.partitionHeader),
      offset: readNumberHeader(convention.offsetHeader),
    };
  }

  return undefined;
}

/** The text that filters compare. */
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
