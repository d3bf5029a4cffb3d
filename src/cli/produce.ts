/** `blumfeld produce`: writes lines of standard input or arguments as records to a topic in any Kafka cluster. */
import type { KafkaClient } from '../client/kafka-client.ts';
import { topicsOf } from '../client/metadata.ts';
import { nearestName } from '../basics/nearest-name.ts';
import type { Command, Session, Values } from './client/command.ts';
import { unescaped } from './client/escapes.ts';
import { EXIT, Failure } from './client/failure.ts';
import { warn } from './client/output.ts';
import { ACKS, deliveryMsOf } from './client/producer-configs.ts';
import { type Encode, type Encoders, type ReadRecord, recordOfJson } from './client/record-json.ts';
import { JsonLines, lineText, piecesOf } from './client/record-lines.ts';
import { SCHEMA_OPTIONS, schemasOf } from './client/record-schemas.ts';
import { type Pieces, RecordSender, type SenderOptions } from './client/record-sender.ts';
import { CODEC_NAMES, type CompressionCodec } from '../wire/compression/codec.ts';
import { messageOf } from '../basics/thrown.ts';
import { PRODUCE_HELP } from './help.ts';

export const PRODUCE: Command = {
  help: PRODUCE_HELP,
  options: {
    key: { type: 'string' },
    'key-separator': { type: 'string' },
    header: { type: 'string', multiple: true },
    partition: { type: 'string' },
    delimiter: { type: 'string' },
    compression: { type: 'string' },
    acks: { type: 'string' },
    'key-schema': { type: 'string' },
    'value-schema': { type: 'string' },
    message: { type: 'string' },
    ...SCHEMA_OPTIONS,
  },
  action(values, [topic, ...records]) {
    if (topic === undefined) throw new Error('Which topic? Write blumfeld produce TOPIC');
    const compression = values.text('compression') ?? 'none';
    const codec = CODEC_NAMES.findIndex((name) => name === compression) as CompressionCodec | -1;
    if (codec === -1) throw new Error(`--compression ${compression} is not one of ${CODEC_NAMES.join(', ')}`);
    const acks = ACKS[values.text('acks') ?? 'all'];
    if (acks === undefined) throw new Error(`--acks ${values.text('acks')} is not one of all, 1, 0`);
    const options: SenderOptions = { topic, partition: values.count('partition', 0), codec, acks, isRoundRobin: true };
    const readerWith = values.has('json') ? jsonReader : plainReader(values);
    const encodersFor = encodersOf(values, topic);
    const delimiter = unescaped(values.text('delimiter') ?? '\\n');
    return async (session) => {
      const encoders = await encodersFor(session);
      const read = readerWith(encoders);
      if (records.length > 0) return produce(session, options, read, [records.map((text) => Buffer.from(text))]);
      if (!values.has('json') && encoders.value === undefined)
        return produce(session, options, read, piecesOf(process.stdin, delimiter));
      const lines = new JsonLines(delimiter);
      return produce(session, options, read, lines.ofStream(process.stdin), lines);
    };
  },
};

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
function encodersOf(values: Values, topic: string): (session: Session) => Promise<Encoders> {
  const schemasFor = schemasOf(values);
  return async ({ client }) => {
    const schemas = schemasFor(client);
    const isNamed = (values.text('key-schema') ?? values.text('value-schema')) !== undefined;
    if (!isNamed && (await schemas?.mayHaveSubjects(topic)) !== true) return {};
    const encoderOf = async (part: 'key' | 'value'): Promise<Encode | undefined> => {
      const given = values.text(`${part}-schema`);
      const subject = `${topic}-${part}`;
      const encode = await schemas?.encoder(given ?? subject, subject, part === 'value' ? values.text('message') : undefined);
      if (encode === undefined && given !== undefined) throw new Failure(`There is no schema ${given}`, EXIT.missing);
      return encode;
    };
    const [key, value] = await Promise.all([encoderOf('key'), encoderOf('value')]);
    return { key, value };
  };
}

const jsonReader =
  (encoders: Encoders): Read =>
  (piece, number) =>
    inLine(number, () => recordOfJson(lineText(piece), encoders));

function inLine<T>(number: number, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new Error(`Line ${number} ${messageOf(error)}`, { cause: error });
  }
}

function plainReader(values: Values): (encoders: Encoders) => Read {
  const given = values.text('key');
  const separator = unescaped(values.text('key-separator') ?? '');
  const headers = values.texts('header').map((text): [Buffer, Buffer] => {
    const at = text.indexOf('=');
    if (at < 1) throw new Error(`--header ${text} has no value; write NAME=VALUE`);
    return [Buffer.from(text.slice(0, at)), Buffer.from(text.slice(at + 1))];
  });
  return (encoders) => {
    // Data that begins with a zero byte is encoded already.
    const bytesOf = (part: 'key' | 'value', bytes: Buffer): Buffer =>
      bytes[0] === 0 ? bytes : (encoders[part]?.(lineText(bytes)) ?? bytes);
    const ofAll = given === undefined ? null : bytesOf('key', Buffer.from(given));
    return (piece, number) => {
      const at = separator.length === 0 ? -1 : piece.indexOf(separator);
      return inLine(number, () => ({
        key: at < 0 ? ofAll : bytesOf('key', piece.subarray(0, at)),
        value: bytesOf('value', at < 0 ? piece : piece.subarray(at + separator.length)),
        headers,
        timestamp: undefined,
      }));
    };
  };
}
