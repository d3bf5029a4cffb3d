/** `blumfeld produce`: writes lines of standard input or arguments as records to a topic in any Kafka cluster. */
import type { KafkaClient } from '../client/kafka-client.ts';
import { topicsOf } from '../client/metadata.ts';
import { nearestName } from '../basics/nearest-name.ts';
import { clientCommand, type Session } from './client/command.ts';
import { encoderOf, FORMAT_FLAGS, loadFormats, PARTS } from './client/data-formats.ts';
import { unescaped } from './client/escapes.ts';
import { EXIT, Failure } from './client/failure.ts';
import { warn } from './client/output.ts';
import { ACKS, deliveryMsOf } from './client/producer-configs.ts';
import { type Encoder, type Encoders, type ReadRecord, recordOfJson } from './client/record-json.ts';
import { JsonLines, lineText, piecesOf } from './client/record-lines.ts';
import { SCHEMA_FLAGS, schemasOf } from './client/record-schemas.ts';
import { type Pieces, RecordSender, type SenderOptions } from './client/record-sender.ts';
import { canEncode, type DataFormat, isText } from '../registry/records/plain/data-format.ts';
import { CODEC_NAMES, type CompressionCodec } from '../wire/compression/codec.ts';
import { messageOf } from '../basics/thrown.ts';
import { oneOf, repeated, single, toggle, type Values, wholeNumber } from './flags.ts';

const FLAGS = {
  key: single('KEY', 'key for all records'),
  'key-separator': single('TEXT', 'separates key and value in each line, such as `:` or `\\t`'),
  header: repeated('NAME=VALUE', 'header for all records'),
  partition: single('N', 'partition for all records', { parse: wholeNumber(0), otherwise: 'chosen by key' }),
  delimiter: single('TEXT', 'separates records; if it is empty, the whole input is one record', { default: '\\n' }),
  compression: single('TYPE', '`none`, `gzip`, `snappy`, `lz4` or `zstd`', { parse: oneOf(CODEC_NAMES), default: 'none' }),
  acks: single('all|1|0', 'acknowledgement to wait for: all in-sync replicas, the leader, or none', { default: 'all' }),
  ...FORMAT_FLAGS,
  'key-schema': single('SUBJECT', 'encodes JSON keys by the latest schema of this subject, or by the schema with this id', {
    otherwise: '`TOPIC-key`, if it exists',
  }),
  'value-schema': single('SUBJECT', 'the same for values', { otherwise: '`TOPIC-value`, if it exists' }),
  message: single('NAME', 'Protobuf message of the value', { otherwise: 'the first one of the schema' }),
  ...SCHEMA_FLAGS,
  json: toggle('reads the output of `blumfeld consume --json`'),
};

export const PRODUCE = clientCommand({
  usage: 'TOPIC [VALUE...]',
  about: 'writes records to a topic of any Kafka cluster: each line of standard input, or each VALUE',
  flags: FLAGS,
  action(values, [topic, ...records]) {
    if (topic === undefined) throw new Error('Which topic? Write blumfeld produce TOPIC');
    const codec = CODEC_NAMES.indexOf(values.compression) as CompressionCodec;
    const acks = ACKS[values.acks];
    if (acks === undefined) throw new Error(`--acks ${values.acks} is not one of all, 1, 0`);
    const options: SenderOptions = { topic, partition: values.partition, codec, acks, isRoundRobin: true };
    const readerWith = values.json ? jsonReader : plainReader(values);
    const encodersFor = encodersOf(values, topic);
    const delimiter = unescaped(values.delimiter);
    const valueFormat = values['value-format'];
    return async (session) => {
      const encoders = await encodersFor(session);
      const read = readerWith(encoders);
      if (records.length > 0) return produce(session, options, read, [records.map((text) => Buffer.from(text))]);
      // An empty line is a text, but no other value.
      if (!values.json && (encoders.value === undefined || (valueFormat !== undefined && isText(valueFormat))))
        return produce(session, options, read, piecesOf(process.stdin, delimiter));
      const lines = new JsonLines(delimiter);
      return produce(session, options, read, lines.ofStream(process.stdin), lines);
    };
  },
});

type Read = (piece: Buffer, number: number) => ReadRecord;

async function produce({ client }: Session, options: SenderOptions, read: Read, input: Pieces, lines?: JsonLines): Promise<void> {
  const onMissing = (): Promise<void> => warnOfMissingTopic(client, options.topic);
  const sender = await RecordSender.open(client, { ...options, onMissing, deliveryMs: deliveryMsOf(client.config.others) });
  try {
    await sender.sendAll(input, read, (line) => lines?.numberOf(line));
  } catch (error) {
    // Otherwise, a pending read keeps the process running.
    process.stdin.destroy();
    throw error;
  } finally {
    await sender.close();
  }
}

/** Suggests a similar topic, because most brokers create a topic even for a misspelt name. */
async function warnOfMissingTopic(client: KafkaClient, topic: string): Promise<void> {
  const nearest = nearestName(
    topic,
    (await topicsOf(client)).map(({ name }) => name),
  );
  const hint = nearest === undefined ? '' : `; did you mean ${nearest}?`;
  warn(`Topic ${topic} does not exist, so the broker is asked to create it${hint}`);
}

/** By default, the topic determines the subjects of its schemas. */
function encodersOf(values: Values<typeof FLAGS>, topic: string): (session: Session) => Promise<Encoders> {
  const schemasFor = schemasOf(values);
  const formats = { key: formatOf(values, 'key'), value: formatOf(values, 'value') };
  return async ({ client }) => {
    const loaded = await loadFormats(formats);
    const chosen = { key: loaded.key && encoderOf(loaded.key), value: loaded.value && encoderOf(loaded.value) };
    if (PARTS.every((part) => chosen[part] !== undefined)) return chosen;
    const schemas = schemasFor(client);
    const isNamed = (values['key-schema'] ?? values['value-schema']) !== undefined;
    if (!isNamed && (await schemas?.mayHaveSubjects(topic)) !== true) return chosen;
    const bySchema = async (part: 'key' | 'value'): Promise<Encoder | undefined> => {
      const given = values[`${part}-schema`];
      const subject = `${topic}-${part}`;
      const encoder = await schemas?.encoder(given ?? subject, subject, part === 'value' ? values.message : undefined);
      if (encoder === undefined && given !== undefined) throw new Failure(`There is no schema ${given}`, EXIT.missing);
      return encoder;
    };
    const [key, value] = await Promise.all(PARTS.map(async (part) => chosen[part] ?? bySchema(part)));
    return { key, value };
  };
}

function formatOf(values: Values<typeof FLAGS>, part: 'key' | 'value'): DataFormat | undefined {
  const format = values[`${part}-format`];
  if (format === undefined) return undefined;
  if (values[`${part}-schema`] !== undefined) throw new Error(`Use either --${part}-format or --${part}-schema`);
  if (!canEncode(format) && !values.json)
    throw new Error(`--${part}-format ${format.name} can only be read; name the schema's file, such as order.proto`);
  const { message } = values;
  if (part === 'key' || message === undefined) return format;
  if (format.name !== 'protobuf' || (format.message ?? message) !== message)
    throw new Error(`--message ${message} contradicts --value-format; write --value-format FILE.proto#${message}`);
  return { ...format, message };
}

const jsonReader =
  (encoders: Encoders): Read =>
  (piece, number) =>
    naming(`Line ${number}`, () => recordOfJson(lineText(piece), encoders));

/** `source` begins the sentence of an error. */
function naming<T>(source: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new Error(`${source} ${messageOf(error)}`, { cause: error });
  }
}

function plainReader(values: Values<typeof FLAGS>): (encoders: Encoders) => Read {
  const given = values.key;
  const separator = unescaped(values['key-separator'] ?? '');
  const headers = values.header.map((text): [Buffer, Buffer] => {
    const at = text.indexOf('=');
    if (at < 1) throw new Error(`--header ${text} has no value; write NAME=VALUE`);
    return [Buffer.from(text.slice(0, at)), Buffer.from(text.slice(at + 1))];
  });
  return (encoders) => {
    const bytesOf = (part: 'key' | 'value', bytes: Buffer): Buffer => {
      const encoder = encoders[part];
      if (encoder?.ofText !== undefined) return encoder.ofText(lineText(bytes));
      // Data that begins with a zero byte has the id of its schema already.
      return encoder === undefined || bytes[0] === 0 ? bytes : encoder.ofJson(lineText(bytes));
    };
    const ofAll = given === undefined ? null : naming(`The key ${given}`, () => bytesOf('key', Buffer.from(given)));
    return (piece, number) => {
      const at = separator.length === 0 ? -1 : piece.indexOf(separator);
      return naming(`Line ${number}`, () => ({
        key: at < 0 ? ofAll : bytesOf('key', piece.subarray(0, at)),
        value: bytesOf('value', at < 0 ? piece : piece.subarray(at + separator.length)),
        headers,
        timestamp: undefined,
      }));
    };
  };
}
