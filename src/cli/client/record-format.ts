/** Prints records in a format like kcat's: `%t [%p] at offset %o: key %k: %s\n`. */
import type { KafkaRecord, RecordHeader } from '../../wire/record.ts';
import { unescaped } from './escapes.ts';
import { shownBytes } from './output.ts';

export interface TopicRecord {
  readonly topic: string;
  readonly partition: number;
  readonly record: KafkaRecord;
  /** True if the broker set the timestamp (LogAppendTime). */
  readonly isAppendTime?: boolean;
  /** JSON for data with a schema or a chosen format. */
  readonly decoded?: TextsOfParts;
  /** The chosen formats by which the data was decoded. */
  readonly formats?: TextsOfParts;
  /** The text to print instead of that JSON. */
  readonly shown?: TextsOfParts;
  /** Why the data does not fit its chosen format. */
  readonly errors?: TextsOfParts;
}

export interface TextsOfParts {
  readonly key?: string | undefined;
  readonly value?: string | undefined;
}

/** The bytes of one field. */
type Field = (from: TopicRecord) => Buffer;

const text = (value: string | number): Buffer => Buffer.from(String(value));
const NOTHING = Buffer.alloc(0);

/** Encodes a length as a big-endian int32. */
function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

const lengthOf = (bytes: Buffer | null): number => bytes?.length ?? -1;

function joined(headers: readonly RecordHeader[]): Buffer {
  const parts = headers.flatMap(({ key, value }, i) => [text(`${i === 0 ? '' : ','}${key}=`), value ?? text('NULL')]);
  return Buffer.concat(parts);
}

const contentOf =
  (part: 'key' | 'value'): Field =>
  ({ record, decoded, shown }) => {
    const content = shown?.[part] ?? decoded?.[part];
    return content === undefined ? (record[part] ?? NOTHING) : text(content);
  };

const FIELDS: Readonly<Record<string, Field>> = {
  s: contentOf('value'),
  v: contentOf('value'),
  S: ({ record }) => text(lengthOf(record.value)),
  R: ({ record }) => int32(lengthOf(record.value)),
  k: contentOf('key'),
  K: ({ record }) => text(lengthOf(record.key)),
  T: ({ record }) => text(record.timestamp),
  h: ({ record }) => joined(record.headers),
  t: ({ topic }) => text(topic),
  p: ({ partition }) => text(partition),
  o: ({ record }) => text(record.offset),
};

const LETTERS = Object.keys(FIELDS).join(', %');

/** Prints the text of the format unchanged. On a terminal, it escapes control characters in the contents of records. */
export type RecordFormat = (from: TopicRecord, isTerminal: boolean) => Buffer;

/** Throws an Error that names an unknown letter. */
export function recordFormat(format: string): RecordFormat {
  const parts: (Buffer | Field)[] = [];
  for (const [all, letter] of format.matchAll(/%([\s\S]?)|[^%]+/g)) {
    if (letter === undefined) parts.push(unescaped(all));
    else if (letter === '%') parts.push(text('%'));
    else if (Object.hasOwn(FIELDS, letter)) parts.push(FIELDS[letter] as Field);
    else throw new Error(`--format does not support ${all}; use %${LETTERS} and %%`);
  }
  return (from, isTerminal) =>
    Buffer.concat(
      parts.map((part) => {
        if (Buffer.isBuffer(part)) return part;
        const bytes = part(from);
        return isTerminal ? text(shownBytes(bytes)) : bytes;
      }),
    );
}
