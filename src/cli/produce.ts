/** `blumfeld produce`: writes lines of standard input or arguments as records to a topic in any Kafka cluster. */
import type { KafkaClient } from '../client/kafka-client.ts';
import { topicsOf } from '../client/metadata.ts';
import { findClosestName } from '../basics/nearest-name.ts';
import { clientCommand, type Session } from './client/command.ts';
import { encoderOf, FORMAT_FLAGS, loadFormats, PARTS } from './client/data-formats.ts';
import { unescaped } from './client/escapes.ts';
import { EXIT, Failure } from './client/failure.ts';
import { JsonInput } from './client/json-input.ts';
import { warn } from './client/output.ts';
import { ACKS } from './client/producer-configs.ts';
import { type Encoder, type Encoders, IN_ONE_LINE, type ReadRecord } from './client/record-json.ts';
import { lineText, piecesOf, plainLine, TextLines } from './client/record-lines.ts';
import { type RecordSchemas, SCHEMA_FLAGS, schemasOf } from './client/record-schemas.ts';
import { type Pieces, RecordSender, type SenderOptions } from './client/record-sender.ts';
import { CR_PROBLEM, type SavedForm, watched } from './client/saved-form.ts';
import { canEncode, type DataFormat, isText } from '../registry/records/plain/data-format.ts';
import { CODEC_NAMES, type CompressionCodec } from '../wire/compression/codec.ts';
import { getErrorMessage } from '../basics/thrown.ts';
import { oneOf, repeated, single, toggle, type Values, wholeNumber } from './flags.ts';

const FLAGS = {
  key: single('KEY', 'key for all records'),
  'key-separator': single('TEXT', 'separates key and value in each line, such as `:` or `\\t`'),
  header: repeated('NAME=VALUE', 'header for all records'),
  partition: single('N', 'partition for all records', { parse: wholeNumber(0), otherwise: 'chosen by key' }),
  delimiter: single('TEXT', 'separates records; if it is empty, the whole input is one record', { default: '\\n' }),
  text: toggle('reads the input as a text file: UTF-8 or UTF-16, with any line ends; the records are UTF-8'),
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
  'from-decoded': toggle("with `--json`: encodes `decoded` by this cluster's schemas, instead of writing the bytes of a line"),
  now: toggle('with `--json`: gives the records the present time, instead of the `timestamp` of their lines'),
};

/** With `--json`, the lines contain all parts of their records. */
const PLAIN_FLAGS = ['key', 'key-separator', 'header'] as const;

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
    const prefersDecoded = values['from-decoded'];
    if (prefersDecoded && (!values.json || values.raw)) throw new Error('--from-decoded needs --json, and no --raw');
    for (const flag of values.json ? PLAIN_FLAGS : [])
      if ((values[flag]?.length ?? 0) > 0) warn(`--${flag} has no effect with --json; write it into the lines`);
    const readerWith = values.json ? undefined : plainReader(values);
    const schemasFor = schemasOf(values);
    const encodersFor = encodersOf(values, topic);
    return async (session) => {
      const schemas = schemasFor(session.client);
      const encoders = await encodersFor(schemas);
      const [input, lines] = records.length > 0 ? [[records.map((text) => Buffer.from(text))]] : inputOf(values, encoders);
      if (readerWith !== undefined) {
        const read = readerWith(encoders);
        return produce(session, options, records.length > 0 ? read : checking(values, encoders, read), input, lines);
      }
      const json = new JsonInput({ topic, encoders, schemas, prefersDecoded, keepsTimestamps: !values.now });
      const read: Read = (piece, number) => naming(`Line ${number}`, () => json.read(lineText(piece), number));
      const remediesForOld = ['add --now to write the present time'];
      return produce(session, { ...options, remediesForOld }, read, json.checked(input), lines);
    };
  },
});

function inputOf(values: Values<typeof FLAGS>, encoders: Encoders): readonly [Pieces, TextLines?] {
  const delimiter = unescaped(values.delimiter);
  const format = values['value-format'];
  // An empty line is a text, but no other value.
  const isJson = values.json || (encoders.value !== undefined && (format === undefined || !isText(format)));
  if (!isJson && !values.text)
    return [piecesOf(values.raw ? process.stdin : watched(process.stdin, delimiter, warnOfForm), delimiter)];
  const jsonKind = values.text ? 'json text' : 'json';
  const lines = new TextLines(delimiter, isJson ? jsonKind : 'text');
  return [lines.ofStream(process.stdin), lines];
}

function warnOfForm({ problem, isUnicode }: SavedForm): void {
  const advice = isUnicode ? 'add --text to read it as a text file' : 'save it as UTF-8';
  warn(`The input ${problem}; ${advice}, or add --raw if these bytes are intended`);
}

/** Looks for mistakes that only the lines of standard input show. */
function checking(values: Values<typeof FLAGS>, encoders: Encoders, read: Read): Read {
  // Only this format stores the white space around JSON.
  let keepsCr = !values.raw && values['value-format']?.name === 'json' && values.delimiter !== '';
  const keepsParts = !values.raw && encoders.value === undefined;
  let warnsOfEmpty = keepsParts;
  return (piece, number) => {
    if (values.text) naming(`Line ${number}`, () => plainLine(piece));
    if (keepsCr && piece.at(-1) === 0x0d) {
      keepsCr = false;
      warnOfForm({ problem: CR_PROBLEM, isUnicode: true });
    }
    if (warnsOfEmpty && piece.length === 0) {
      warnsOfEmpty = false;
      warn(`Line ${number} is empty, and becomes a record with an empty value; remove it, or add --raw if that is intended`);
    }
    if (number === 1 && keepsParts && /^\s*[[{]\s*$/.test(piece.toString()))
      warn(`Line 1 begins JSON with several lines, and each line becomes a record; ${IN_ONE_LINE}`);
    return read(piece, number);
  };
}

type Read = (piece: Buffer, number: number) => ReadRecord;

async function produce({ client }: Session, options: SenderOptions, read: Read, input: Pieces, lines?: TextLines): Promise<void> {
  const onMissing = (): Promise<void> => warnOfMissingTopic(client, options.topic);
  const sender = await RecordSender.open(client, { ...options, onMissing });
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
  const nearest = findClosestName(
    topic,
    (await topicsOf(client)).map(({ name }) => name),
  );
  const hint = nearest === undefined ? '' : `; did you mean ${nearest}?`;
  warn(`Topic ${topic} does not exist, so the broker is asked to create it${hint}`);
}

/** By default, the topic determines the subjects of its schemas. */
function encodersOf(values: Values<typeof FLAGS>, topic: string): (schemas?: RecordSchemas) => Promise<Encoders> {
  const formats = { key: formatOf(values, 'key'), value: formatOf(values, 'value') };
  return async (schemas) => {
    const loaded = await loadFormats(formats);
    const chosen = { key: loaded.key && encoderOf(loaded.key), value: loaded.value && encoderOf(loaded.value) };
    if (PARTS.every((part) => chosen[part] !== undefined)) return chosen;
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

/** `source` begins the sentence of an error. */
function naming<T>(source: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new Error(`${source} ${getErrorMessage(error)}`, { cause: error });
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
