/** Identifies the original record of a dead letter from its headers, and restores this record. */
import { base64ToBytes } from '../../basics/browser-base64.ts';
import { numberInHeader } from '../../registry/records/plain/known-headers.ts';
import type { Message } from './message.ts';

export interface Origin {
  readonly topic: string;
  readonly partition: number | undefined;
  readonly offset: number | undefined;
}

interface Framework {
  /** Headers that the framework has added to the record. */
  readonly added: RegExp;
  /** Name of the header that contains the original topic. */
  readonly topic: string;
  readonly partition: string;
  readonly offset: string;
}

const named = (prefix: string, added: RegExp): Framework => ({
  added,
  topic: `${prefix}topic`,
  partition: `${prefix}partition`,
  offset: `${prefix}offset`,
});

const FRAMEWORKS: readonly Framework[] = [
  // Share groups (KIP-1191), Kafka Streams (KIP-1034), Kafka Connect (KIP-298), and Quarkus.
  named('__dlq.errors.', /^__dlq\.errors\./),
  named('__streams.errors.', /^__streams\.errors\./),
  named('__connect.errors.', /^__connect\.errors\./),
  named('dead-letter-', /^dead-letter-/),
  // Spring Kafka, and Spring Cloud Stream.
  named('kafka_dlt-original-', /^(?:kafka_(?:dlt|original|exception|backoff)-|retry_topic-)/),
  named('x-original-', /^x-(?:original|exception)-/),
];

const TEXT = new TextDecoder();

/** Returns undefined for a record that is not a dead letter. */
export function originOf({ headers }: Pick<Message, 'headers'>): Origin | undefined {
  for (const framework of FRAMEWORKS) {
    // If the record has also failed in retry topics, the first header names the topic to which it was produced.
    const textOf = (name: string): string => {
      const header = headers.find(({ key }) => key === name);
      return (header && headerText(header)) ?? '';
    };
    const topic = textOf(framework.topic);
    if (topic === '') continue;
    const numberOf = (name: string): number | undefined => (/^\d{1,15}$/.test(textOf(name)) ? Number(textOf(name)) : undefined);
    return { topic, partition: numberOf(framework.partition), offset: numberOf(framework.offset) };
  }
  return undefined;
}

/** The text that filters compare. */
export function headerText({ key, value }: Message['headers'][number]): string | null {
  if (value === null) return null;
  const bytes = base64ToBytes(value);
  return numberInHeader(key, bytes) ?? TEXT.decode(bytes);
}

/** The headers without those that describe the failure. */
export const originalHeaders = ({ headers }: Pick<Message, 'headers'>): Message['headers'] =>
  headers.filter(({ key }) => !FRAMEWORKS.some(({ added }) => added.test(key)));
