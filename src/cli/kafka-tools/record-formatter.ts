/** The default formatter of `kafka-console-consumer`, with its properties. */
import type { TopicRecord } from '../client/record-format.ts';
import { getOwnValue } from '../../basics/own-value.ts';

/** Implements Java's deserializers by name: the size of a value, and its text. */
const DESERIALIZERS: Readonly<
  Record<string, readonly [size: number, read: (bytes: Buffer) => unknown]>
> = {
  IntegerDeserializer: [4, (bytes) => bytes.readInt32BE()],
  LongDeserializer: [8, (bytes) => bytes.readBigInt64BE()],
  ShortDeserializer: [2, (bytes) => bytes.readInt16BE()],
  DoubleDeserializer: [8, (bytes) => bytes.readDoubleBE()],
  FloatDeserializer: [4, (bytes) => bytes.readFloatBE()],
  BooleanDeserializer: [1, (bytes) => bytes[0] === 1],
};

const PASS_THROUGH_DESERIALIZERS = [
  'StringDeserializer',
  'ByteArrayDeserializer',
  'BytesDeserializer',
  'ByteBufferDeserializer',
];

type BytesFormatter = (bytes: Buffer | null) => Buffer;

/** Throws an Error for an unsupported deserializer. */
export function createRecordFormatter(
  properties: ReadonlyMap<string, string>,
): (record: TopicRecord) => Buffer {
  const isEnabled = (name: string, defaultValue = false): boolean =>
    properties.has(name) ? properties.get(name)?.trim().toLowerCase() === 'true' : defaultValue;
  const getPropertyBytes = (name: string, defaultValue: string): Buffer =>
    Buffer.from(properties.get(name) ?? defaultValue);
  const nullLiteral = getPropertyBytes('null.literal', 'null');

  const createBytesFormatter = (recordField: string): BytesFormatter => {
    const name = properties.get(`${recordField}.deserializer`)?.split('.').at(-1);
    if (name === undefined || PASS_THROUGH_DESERIALIZERS.includes(name)) {
      return (bytes) => bytes ?? nullLiteral;
    }

    const deserializer = getOwnValue(DESERIALIZERS, name);
    if (deserializer === undefined) {
      const supportedNames = Object.keys(DESERIALIZERS).join(', ');
      throw new Error(`The deserializer ${name} is not supported; use ${supportedNames}`);
    }

    const [size, read] = deserializer;
    return (bytes) => {
      if (bytes === null) return nullLiteral;
      if (bytes.length !== size) throw new Error(`Size of data received by ${name} is not ${size}`);
      return Buffer.from(String(read(bytes)));
    };
  };

  const formatKey = createBytesFormatter('key');
  const formatValue = createBytesFormatter('value');
  const formatHeaderValue = createBytesFormatter('headers');
  const separator = getPropertyBytes('key.separator', '\t');
  const lineSeparator = getPropertyBytes('line.separator', '\n');
  const headersSeparator = getPropertyBytes('headers.separator', ',');

  const formatHeaders = ({ record: { headers } }: TopicRecord): Buffer => {
    if (headers.length === 0) return Buffer.from('NO_HEADERS');
    const formattedHeaders = headers.map(({ key, value }) =>
      Buffer.concat([Buffer.from(`${key}:`), formatHeaderValue(value)]),
    );
    return joinBuffers(formattedHeaders, headersSeparator);
  };

  const formatTimestamp = ({ record, isAppendTime }: TopicRecord): string => {
    if (record.timestamp < 0) return 'NO_TIMESTAMP';
    const timestampType = isAppendTime === true ? 'LogAppendTime' : 'CreateTime';
    return `${timestampType}:${record.timestamp}`;
  };

  const columnFormatters: ((record: TopicRecord) => Buffer)[] = [];
  if (isEnabled('print.timestamp')) {
    columnFormatters.push((record) => Buffer.from(formatTimestamp(record)));
  }
  if (isEnabled('print.partition')) {
    columnFormatters.push(({ partition }) => Buffer.from(`Partition:${partition}`));
  }
  if (isEnabled('print.offset')) {
    columnFormatters.push(({ record }) => Buffer.from(`Offset:${record.offset}`));
  }
  if (isEnabled('print.delivery')) columnFormatters.push(() => Buffer.from('Delivery:NOT_PRESENT'));
  if (isEnabled('print.epoch')) columnFormatters.push(() => Buffer.from('Epoch:NOT_PRESENT'));
  if (isEnabled('print.headers')) columnFormatters.push(formatHeaders);
  if (isEnabled('print.key')) columnFormatters.push(({ record }) => formatKey(record.key));
  if (isEnabled('print.value', true)) {
    columnFormatters.push(({ record }) => formatValue(record.value));
  }

  return (record) => {
    const columns = columnFormatters.map((formatColumn) => formatColumn(record));
    return Buffer.concat([joinBuffers(columns, separator), lineSeparator]);
  };
}

const joinBuffers = (parts: readonly Buffer[], separator: Buffer): Buffer =>
  Buffer.concat(parts.flatMap((part, index) => (index === 0 ? [part] : [separator, part])));
