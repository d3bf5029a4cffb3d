/** The default formatter of `kafka-console-consumer`, with its properties. */
import { getErrorMessage } from '../../basics/thrown.ts';
import type { ConsumerRecord } from '../../client/reader/fetched-records.ts';
import { createDeserializer } from './deserializers.ts';

type Write = (output: Buffer | string) => void;

/**
 * Formats one record by calling `write`. Throws an Error if it cannot be deserialized. As in Java,
 * the text written before the error is still printed.
 */
export type RecordFormatter = (record: ConsumerRecord, write: Write) => void;

type BytesFormatter = (bytes: Buffer | null) => Buffer | string;

/**
 * Creates the formatter from properties such as `print.key`. Throws an Error for an unsupported
 * deserializer.
 */
export function createRecordFormatter(
  properties: ReadonlyMap<string, string>,
  warn: (text: string) => void,
): RecordFormatter {
  const isEnabled = (name: string, defaultValue = false): boolean =>
    properties.has(name) ? properties.get(name)?.trim().toLowerCase() === 'true' : defaultValue;
  const getPropertyBytes = (name: string, defaultValue: string): Buffer =>
    Buffer.from(properties.get(name) ?? defaultValue);

  const formatKey = createBytesFormatter('key.deserializer', properties, warn);
  const formatValue = createBytesFormatter('value.deserializer', properties, warn);
  const formatHeaderValue = createBytesFormatter('headers.deserializer', properties, warn);
  const separator = getPropertyBytes('key.separator', '\t');
  const lineSeparator = getPropertyBytes('line.separator', '\n');
  const headersSeparator = getPropertyBytes('headers.separator', ',');

  const writeHeaders: RecordFormatter = ({ record: { headers } }, write) => {
    if (headers.length === 0) write('NO_HEADERS');
    for (const [index, { key, value }] of headers.entries()) {
      if (index > 0) write(headersSeparator);
      write(`${key}:`);
      write(formatHeaderValue(value));
    }
  };

  const columnByProperty: Readonly<Record<string, RecordFormatter>> = {
    'print.timestamp': (record, write) => write(formatTimestamp(record)),
    'print.partition': ({ partition }, write) => write(`Partition:${partition}`),
    'print.offset': ({ record }, write) => write(`Offset:${record.offset}`),
    // Java's tool gives its formatter neither the delivery count nor the epoch.
    'print.delivery': (_record, write) => write('Delivery:NOT_PRESENT'),
    'print.epoch': (_record, write) => write('Epoch:NOT_PRESENT'),
    'print.headers': writeHeaders,
    'print.key': ({ record }, write) => write(formatKey(record.key)),
    'print.value': ({ record }, write) => write(formatValue(record.value)),
  };
  const columns = Object.entries(columnByProperty)
    .filter(([name]) => isEnabled(name, name === 'print.value'))
    .map(([, writeColumn]) => writeColumn);

  return (record, write) => {
    for (const [index, writeColumn] of columns.entries()) {
      writeColumn(record, write);
      write(index === columns.length - 1 ? lineSeparator : separator);
    }
  };
}

function formatTimestamp({ record, isAppendTime, leaderEpoch }: ConsumerRecord): string {
  // Recognize message format 0, the only one without a timestamp type, by its lack of both a
  // timestamp and a leader epoch.
  if (record.timestamp === -1 && leaderEpoch === -1) return 'NO_TIMESTAMP';
  return `${isAppendTime ? 'LogAppendTime' : 'CreateTime'}:${record.timestamp}`;
}

/**
 * Creates the function that formats a key, value or header with the deserializer in `propertyName`.
 * As in Java, null is replaced with the text of `null.literal` before it is deserialized. That
 * surprises users, so a warning or error explains it.
 */
function createBytesFormatter(
  propertyName: string,
  properties: ReadonlyMap<string, string>,
  warn: (text: string) => void,
): BytesFormatter {
  const nullLiteral = properties.get('null.literal') ?? 'null';
  const nullBytes = Buffer.from(nullLiteral);
  const deserialize = createDeserializer({ propertyName, properties });
  if (deserialize === undefined) return (bytes) => bytes ?? nullBytes;

  const explanation = `as in Apache Kafka, ${propertyName} reads the text '${nullLiteral}' of null.literal in place of null`;
  let textOfNull: string | undefined;

  const formatNull = (): string => {
    try {
      const text = deserialize(nullBytes);
      if (text !== nullLiteral) warn(`Null is printed as ${text}: ${explanation}`);
      return text;
    } catch (error) {
      throw new Error(`${getErrorMessage(error)}: ${explanation}`, { cause: error });
    }
  };

  return (bytes) => (bytes === null ? (textOfNull ??= formatNull()) : deserialize(bytes));
}
