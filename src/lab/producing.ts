/**
 * Writes a record for a test, and checks the types of its arguments, which no compiler does for
 * JavaScript callers.
 */
import { produce, type ProducedRecordMetadata } from '../admin/producing.ts';
import type { Kafka } from '../client/kafka.ts';
import { Refusal } from '../wire/refusal.ts';
import { formatArgument } from './arguments.ts';

/** A string is written as UTF-8. */
export type RecordContent = string | Uint8Array | null;

export interface ProduceOptions {
  readonly key?: RecordContent | undefined;
  /** A list of values writes the header once for each value. */
  readonly headers?: Readonly<Record<string, RecordContent | readonly RecordContent[]>> | undefined;
  /** Default: the key selects it as in Java's client. Without a key, partition 0. */
  readonly partition?: number | undefined;
  /** Milliseconds since 1970. Default: now, by the broker's clock. */
  readonly timestamp?: number | undefined;
}

export function produceTestRecord(
  kafka: Kafka,
  topic: string,
  value: RecordContent,
  { key = null, headers = {}, partition, timestamp }: ProduceOptions = {},
): Promise<ProducedRecordMetadata> {
  for (const [name, number] of Object.entries({ partition, timestamp })) {
    if (number === undefined || (Number.isSafeInteger(number) && number >= 0)) continue;
    throw new Refusal(
      'invalid',
      `the ${name} of produce takes a whole number from 0 on, not ${formatArgument(number)}`,
    );
  }
  if (typeof headers !== 'object' || headers === null || Symbol.iterator in headers) {
    throw new Refusal('invalid', "the headers of produce take an object, such as { trace: 'a1' }");
  }

  const record = {
    key: toBytes('key', key),
    value: toBytes('value', value),
    headers: Object.entries(headers).flatMap(([name, contents]) =>
      [contents]
        .flat()
        .map((content) => ({ key: name, value: toBytes(`header ${name}`, content) })),
    ),
    partition,
    timestamp,
  };
  return produce(topic, record, kafka);
}

function toBytes(fieldName: string, content: unknown): Buffer | null {
  if (content === null) return null;
  if (typeof content === 'string') return Buffer.from(content);
  // Avoids `instanceof`, which is false for arrays that were created in a test runner's sandbox.
  if (ArrayBuffer.isView(content)) {
    return Buffer.from(content.buffer, content.byteOffset, content.byteLength);
  }

  throw new Refusal(
    'invalid',
    `the ${fieldName} of produce takes a string, bytes or null, not ${formatArgument(content)}; for example, produce('orders', JSON.stringify(order), { key: 'a' })`,
  );
}
