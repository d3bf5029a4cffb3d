/**
 * `blumfeld produce`: writes lines of standard input or arguments as records to a topic in any
 * Kafka cluster.
 */
import type { KafkaClient } from '../client/kafka-client.ts';
import { fetchTopics } from '../client/metadata.ts';
import { findClosestName } from '../basics/nearest-name.ts';
import { defineClientCommand, type CommandSession } from './client/command.ts';
import {
  createFormatEncoder,
  FORMAT_FLAGS,
  loadKeyAndValueFormats,
  RECORD_PARTS,
} from './client/data-formats.ts';
import { parseBackslashEscapes } from './client/escapes.ts';
import { EXIT_CODE, Failure } from './client/failure.ts';
import { JsonInput } from './client/json-input.ts';
import { warn } from './framework/warn.ts';
import { ACKS_BY_NAME } from './client/producer-configs.ts';
import {
  type RecordPartEncoder,
  type KeyValueEncoders,
  ONE_RECORD_PER_LINE_ADVICE,
  SPLIT_ARRAY_ADVICE,
  beginsArrayOfRecords,
  type InputRecord,
} from '../library/records/record-json.ts';
import {
  decodeUtf8Line,
  splitByDelimiter,
  requireValidTextLine,
  TextLineSplitter,
} from '../library/records/record-lines.ts';
import { type RecordSchemas, SCHEMA_FLAGS, createRecordSchemas } from './client/record-schemas.ts';
import { type RawRecordBatches, RecordSender, type SenderOptions } from './client/record-sender.ts';
import {
  assignTombstonesToPartitions,
  type Tombstone,
  warnUnlessCompacted,
} from './client/tombstones.ts';
import {
  CARRIAGE_RETURN_PROBLEM,
  type EncodingIssue,
  detectEncodingIssues,
} from './client/encoding-issues.ts';
import {
  canEncodeDataFormat,
  type DataFormat,
  isPlainTextFormat,
} from '../registry/records/plain/data-format.ts';
import { CODEC_NAMES, type CompressionCodec } from '../wire/compression/codec.ts';
import { getErrorMessage } from '../basics/thrown.ts';
import {
  createChoiceParser,
  repeatableFlag,
  valueFlag,
  booleanFlag,
  type FlagValues,
  createIntegerParser,
} from './framework/flags.ts';
import { IneffectiveFlag } from './framework/ineffective-flags.ts';
import { getOwnValue } from '../basics/own-value.ts';
import { formatShellCommand } from '../basics/shell-command.ts';
import { NodeFiles } from '../world/node/node-files.ts';
import { readStandardInput } from '../world/node/node-standard-input.ts';

/** With `--json`, each line contains all parts of its record. */
const NOT_WITH_JSON = { notWith: ['json'] };

const FLAGS = {
  key: valueFlag('KEY', 'key for all records', NOT_WITH_JSON),
  'key-separator': valueFlag('TEXT', 'separates key and value in each line, such as `:` or `\\t`', {
    notWith: ['json', 'tombstone'],
  }),
  header: repeatableFlag('NAME=VALUE', 'header for all records', NOT_WITH_JSON),
  partition: valueFlag('N', 'partition for all records', {
    parse: createIntegerParser(0),
    defaultDescription: 'chosen by key',
  }),
  partitioner: valueFlag(
    'CLIENT',
    'chooses partitions by key like `java`, or like `librdkafka` and kcat',
    {
      parse: createChoiceParser(['java', 'librdkafka'] as const),
      defaultDescription: '`java`',
      notWith: ['partition'],
    },
  ),
  tombstone: booleanFlag(
    '[deletes keys](produce.md#tombstones) in the partitions that have them: `--key`, each VALUE, or each line',
  ),
  delimiter: valueFlag('TEXT', 'separates records; if it is empty, the whole input is one record', {
    default: '\\n',
  }),
  text: booleanFlag(
    'reads the input as a text file: UTF-8 or UTF-16, with any line ends; the records are UTF-8',
  ),
  compression: valueFlag('TYPE', '`none`, `gzip`, `snappy`, `lz4` or `zstd`', {
    parse: createChoiceParser(CODEC_NAMES),
    default: 'none',
  }),
  acks: valueFlag(
    'all|1|0',
    'acknowledgement to wait for: all in-sync replicas, the leader, or none',
    { default: 'all' },
  ),
  ...FORMAT_FLAGS,
  'key-schema': valueFlag(
    'SUBJECT',
    'encodes JSON keys by the latest schema of this subject, or by the schema with this id',
    {
      defaultDescription: '`TOPIC-key`, if it exists',
      notWith: ['raw', 'key-format'],
    },
  ),
  'value-schema': valueFlag('SUBJECT', 'the same for values', {
    defaultDescription: '`TOPIC-value`, if it exists',
    notWith: ['raw', 'value-format', 'tombstone'],
  }),
  message: valueFlag('NAME', 'Protobuf message of the value', {
    defaultDescription: 'the first one of the schema',
    notWith: ['tombstone'],
  }),
  ...SCHEMA_FLAGS,
  json: booleanFlag('reads the output of `blumfeld consume --json`'),
  'from-decoded': booleanFlag(
    "with `--json`: encodes `decoded` by this cluster's schemas, instead of writing the bytes of a line",
    { onlyWith: ['json'], notWith: ['raw'] },
  ),
  now: booleanFlag(
    'with `--json`: gives the records the present time, instead of the `timestamp` of their lines',
    { onlyWith: ['json'] },
  ),
};

export const PRODUCE_COMMAND = defineClientCommand({
  usage: 'TOPIC [VALUE...]',
  description:
    'writes records to a topic of any Kafka cluster: each line of standard input, or each VALUE',
  commonFlags: ['bootstrap-server', 'key', 'key-separator', 'header', 'text', 'json'],
  flags: FLAGS,
  usesRegistry: (values) => !values.raw,
  createAction(values, [topic, ...args]) {
    if (topic === undefined) throw new Error('Which topic? Write blumfeld produce TOPIC');

    // Node.js has put this character in the place of such bytes, which are lost by now.
    if (JSON.stringify([args, values.key, values.header]).includes('\ufffd')) {
      throw new Error(
        'An argument is not valid UTF-8, or has the character U+FFFD; pass such records on standard input',
      );
    }

    const valueArgs = values.tombstone ? selectTombstoneKeys(values, args) : args;
    if (valueArgs.length > 0 && values.delimiter !== FLAGS.delimiter.default) {
      throw new IneffectiveFlag('delimiter', 'with a VALUE; pass the records on standard input');
    }
    const writeInput = values.tombstone ? produceTombstones : produce;

    const codec = CODEC_NAMES.indexOf(values.compression) as CompressionCodec;
    const acks = getOwnValue(ACKS_BY_NAME, values.acks);
    if (acks === undefined) throw new Error(`--acks ${values.acks} is not one of all, 1, 0`);
    const options: SenderOptions = {
      topic,
      partition: values.partition,
      partitioner: values.partitioner,
      codec,
      acks,
      isRoundRobin: true,
    };

    if (!values.raw) warnAboutFileNames(args);

    const createPlainParser = values.json ? undefined : createPlainParserFactory(values);
    const loadEncoders = createEncoderLoader(values, topic);

    return async (session) => {
      const schemas = values.raw ? undefined : createRecordSchemas(session);
      const encoders = await loadEncoders(schemas);
      if (values.message !== undefined && encoders.value === undefined) {
        throw new IneffectiveFlag(
          'message',
          `without a schema for the values of ${topic}; name one with --value-schema`,
        );
      }

      const [input, lineSplitter] =
        valueArgs.length > 0
          ? [[valueArgs.map((text) => Buffer.from(text))]]
          : openStdinInput(values, encoders);

      if (createPlainParser !== undefined) {
        const parseRecord = createPlainParser(encoders);
        const parseInput =
          valueArgs.length > 0 || values.tombstone
            ? parseRecord
            : withInputWarnings(values, encoders, parseRecord);
        return writeInput(session, options, parseInput, input, lineSplitter);
      }

      const jsonInput = new JsonInput({
        topic,
        encoders,
        schemas,
        shouldEncodeDecodedField: values['from-decoded'],
        keepsTimestamps: !values.now,
      });
      const parseRecord: InputParser = async (rawRecord, lineNumber) => {
        try {
          return await jsonInput.read(decodeUtf8Line(rawRecord), lineNumber);
        } catch (error) {
          throw prefixError(`Line ${lineNumber}`, error);
        }
      };

      const retentionAdvice = ['add --now to write the present time'];
      return writeInput(session, { ...options, retentionAdvice }, parseRecord, input, lineSplitter);
    };
  },
});

/**
 * Returns the keys for `--tombstone` from `--key` or the arguments. Empty if they are to be read
 * from standard input.
 */
function selectTombstoneKeys(
  values: FlagValues<typeof FLAGS>,
  args: readonly string[],
): readonly string[] {
  if (values.key !== undefined && args.length > 0) {
    throw new Error('A tombstone has only a key; write blumfeld produce TOPIC --tombstone KEY...');
  }
  return values.key === undefined ? args : [values.key];
}

function warnAboutFileNames(args: readonly string[]): void {
  // Also try `@FILE` without its `@`, because users of curl may expect that to read the file.
  const fileName = args
    .flatMap((arg) => (arg.startsWith('@') ? [arg, arg.slice(1)] : [arg]))
    .find(isExistingFile);
  if (fileName !== undefined) {
    warn(
      `${fileName} is a file, but its name is taken as the record; write < ${formatShellCommand(fileName)} for its lines, or add --raw if the name is intended`,
    );
  }
  if (args.includes('-')) {
    warn(
      '- is taken as the record; leave it out to read standard input, or add --raw if it is intended',
    );
  }
}

function isExistingFile(path: string): boolean {
  try {
    return new NodeFiles().stat(path)?.directory === false;
  } catch {
    // A value need not be a valid path: it may be too long, for example.
    return false;
  }
}

function openStdinInput(
  values: FlagValues<typeof FLAGS>,
  encoders: KeyValueEncoders,
): readonly [RawRecordBatches, TextLineSplitter?] {
  const delimiter = parseBackslashEscapes(values.delimiter);
  const part = values.tombstone ? 'key' : 'value';
  const format = values[`${part}-format`];
  // An empty line is a valid value as plain text. For values that are written as JSON, empty lines
  // are skipped.
  const hasJsonValues =
    encoders[part] !== undefined && (format === undefined || !isPlainTextFormat(format));
  const isJson = values.json || hasJsonValues;
  const input = readStandardInput();

  if (!isJson && !values.text) {
    const chunks = values.raw ? input : detectEncodingIssues(input, delimiter, warnAboutEncoding);
    return [splitByDelimiter(chunks, delimiter)];
  }

  const jsonKind = values.text ? 'json text' : 'json';
  const lineSplitter = new TextLineSplitter('The input', delimiter, isJson ? jsonKind : 'text');
  return [lineSplitter.readStream(input), lineSplitter];
}

function warnAboutEncoding({ problem, isUnicode }: EncodingIssue): void {
  const advice = isUnicode ? 'add --text to read it as a text file' : 'save it as UTF-8';
  warn(`The input ${problem}; ${advice}, or add --raw if these bytes are intended`);
}

/**
 * Wraps `parseRecord` for lines of standard input; values given as arguments do not need it. Warns
 * about likely mistakes, such as a trailing CR, an empty line, or JSON that spans several lines.
 * With --text, throws for a line that is not valid text.
 */
function withInputWarnings(
  values: FlagValues<typeof FLAGS>,
  encoders: KeyValueEncoders,
  parseRecord: RecordParser,
): RecordParser {
  // Warn about CR only for `--value-format json`, the only format that stores the white space
  // around the JSON.
  let shouldWarnAboutCarriageReturn =
    !values.raw && values['value-format']?.name === 'json' && values.delimiter !== '';
  const storesLinesVerbatim = !values.raw && encoders.value === undefined;
  let shouldWarnAboutEmptyLine = storesLinesVerbatim;

  return (rawRecord, lineNumber) => {
    if (values.text) withErrorPrefix(`Line ${lineNumber}`, () => requireValidTextLine(rawRecord));

    if (shouldWarnAboutCarriageReturn && rawRecord.at(-1) === 0x0d) {
      shouldWarnAboutCarriageReturn = false;
      warnAboutEncoding({ problem: CARRIAGE_RETURN_PROBLEM, isUnicode: true });
    }
    if (shouldWarnAboutEmptyLine && rawRecord.length === 0) {
      shouldWarnAboutEmptyLine = false;
      warn(
        `Line ${lineNumber} is empty, and becomes a record with an empty value; remove it, or add --raw if that is intended`,
      );
    }

    const isFirstOfLines = lineNumber === 1 && !values.raw && values.delimiter !== '';
    const acceptsAnyJson = storesLinesVerbatim || values['value-format']?.name === 'json';
    if (isFirstOfLines && acceptsAnyJson && beginsArrayOfRecords(rawRecord.toString())) {
      warn(`Line 1 begins a JSON array, and each line becomes a record; ${SPLIT_ARRAY_ADVICE}`);
    } else if (isFirstOfLines && storesLinesVerbatim && rawRecord.toString().trim() === '{') {
      warn(
        `Line 1 begins JSON with several lines, and each line becomes a record; ${ONE_RECORD_PER_LINE_ADVICE}`,
      );
    }

    return parseRecord(rawRecord, lineNumber);
  };
}

type RecordParser = (rawRecord: Buffer, lineNumber: number) => InputRecord;
/** A line of JSON may have to wait for the schema registry. */
type InputParser = (rawRecord: Buffer, lineNumber: number) => InputRecord | Promise<InputRecord>;

async function produce(
  { client }: CommandSession,
  options: SenderOptions,
  parseRecord: InputParser,
  input: RawRecordBatches,
  lineSplitter?: TextLineSplitter,
): Promise<void> {
  const onMissingTopic = (): Promise<void> => warnOfMissingTopic(client, options.topic);
  const sender = await RecordSender.open(client, { ...options, onMissingTopic });

  let shouldWarnAboutTombstone = sender.partitionCount > 1 && !hasChosenPartitions(options);
  const warnIfTombstone = (record: InputRecord, lineNumber: number): InputRecord => {
    if (shouldWarnAboutTombstone && record.key !== null && record.value === null) {
      shouldWarnAboutTombstone = false;
      warn(
        `Line ${lineNumber} is a tombstone, which misses its key if a client such as kcat chose another partition; add --tombstone to search for the key, or --partitioner java if Java's partition is right`,
      );
    }
    return record;
  };
  // Only a line of JSON can be a tombstone.
  const parseAndWarn: InputParser = (rawRecord, lineNumber) => {
    const record = parseRecord(rawRecord, lineNumber);
    return record instanceof Promise
      ? record.then((jsonRecord) => warnIfTombstone(jsonRecord, lineNumber))
      : record;
  };

  try {
    await sender.sendAll(input, parseAndWarn, lineSplitter);
  } catch (error) {
    // Close standard input, or a pending read keeps the process running.
    process.stdin.destroy();
    throw sender.addStoredLinesTo(error);
  } finally {
    await sender.close();
  }
}

const hasChosenPartitions = ({ partition, partitioner }: SenderOptions): boolean =>
  partition !== undefined || partitioner !== undefined;

/**
 * Writes the tombstones of `--tombstone`. Reads the whole input first, so that one pass through the
 * topic finds the partitions of all keys.
 */
async function produceTombstones(
  { client }: CommandSession,
  options: SenderOptions,
  parseRecord: InputParser,
  input: RawRecordBatches,
  lineSplitter?: TextLineSplitter,
): Promise<void> {
  // Fail if the topic does not exist. `RecordSender.open` would let the broker create a misspelt
  // one.
  await fetchTopics(client, [options.topic]);

  const tombstones: Tombstone[] = [];
  let lineNumber = 0;
  for await (const lines of input) {
    for (const line of lines) {
      lineNumber = lineSplitter?.getLineNumber(line, lineNumber) ?? lineNumber + 1;
      const record = await parseRecord(line, lineNumber);
      if (record.key === null || record.value !== null) {
        throw new Failure(
          `Line ${lineNumber} is no tombstone, so nothing was written; --tombstone takes only lines with a key and "value":null`,
        );
      }
      tombstones.push({ ...record, key: record.key });
    }
  }
  if (tombstones.length === 0) return warn('The input has no keys, so no tombstone was written');

  const records = hasChosenPartitions(options)
    ? tombstones
    : await assignTombstonesToPartitions(client, options.topic, tombstones);
  if (records.length === 0) return;

  const sender = await RecordSender.open(client, options);
  try {
    await sender.send(records);
    await sender.flush();
  } finally {
    await sender.close();
  }

  await warnUnlessCompacted(client, options.topic);
}

/**
 * Warns that the topic will be created, and suggests a similar existing one, because the name may
 * be misspelt.
 */
async function warnOfMissingTopic(client: KafkaClient, topic: string): Promise<void> {
  const topicNames = (await fetchTopics(client)).map(({ name }) => name);
  // The list may have this topic, because another client can create it at any moment.
  const otherNames = topicNames.filter((name) => name !== topic);
  const suggestion = findClosestName(topic, otherNames);
  const hint = suggestion === undefined ? '' : `; did you mean ${suggestion}?`;
  warn(`Topic ${topic} does not exist, so the broker is asked to create it${hint}`);
}

/**
 * Returns a function that loads the encoders for keys and values: by the flags, or else by the
 * subjects `TOPIC-key` and `TOPIC-value`.
 */
function createEncoderLoader(
  values: FlagValues<typeof FLAGS>,
  topic: string,
): (schemas?: RecordSchemas) => Promise<KeyValueEncoders> {
  const formats = { key: resolveFormat(values, 'key'), value: resolveFormat(values, 'value') };

  return async (schemas) => {
    const loadedFormats = await loadKeyAndValueFormats(formats);
    const formatEncoders = {
      key: loadedFormats.key && createFormatEncoder(loadedFormats.key),
      value: loadedFormats.value && createFormatEncoder(loadedFormats.value),
    };

    if (RECORD_PARTS.every((part) => formatEncoders[part] !== undefined)) return formatEncoders;
    const hasSchemaFlag = (values['key-schema'] ?? values['value-schema']) !== undefined;
    if (!hasSchemaFlag && (await schemas?.mayHaveSubjects(topic)) !== true) return formatEncoders;

    const createSchemaEncoder = async (
      part: 'key' | 'value',
    ): Promise<RecordPartEncoder | undefined> => {
      const requestedSchema = values[`${part}-schema`];
      const subject = `${topic}-${part}`;
      const encoder = await schemas?.createEncoder(
        requestedSchema ?? subject,
        subject,
        part === 'value' ? values.message : undefined,
      );
      if (encoder === undefined && requestedSchema !== undefined) {
        const hint = isExistingFile(requestedSchema)
          ? `; register this file with ${formatShellCommand('blumfeld', 'schema', 'register', subject, requestedSchema)}, and leave out --${part}-schema`
          : '';
        throw new Failure(`There is no schema ${requestedSchema}${hint}`, EXIT_CODE.notFound);
      }
      return encoder;
    };

    const [key, value] = await Promise.all(
      RECORD_PARTS.map(async (part) => formatEncoders[part] ?? createSchemaEncoder(part)),
    );
    return { key, value };
  };
}

function resolveFormat(
  values: FlagValues<typeof FLAGS>,
  part: 'key' | 'value',
): DataFormat | undefined {
  const format = values[`${part}-format`];
  if (format === undefined) return undefined;

  if (!canEncodeDataFormat(format) && !values.json) {
    throw new Error(
      `--${part}-format ${format.name} can only be read; name the schema's file, such as order.proto`,
    );
  }

  const { message } = values;
  if (part === 'key' || message === undefined) return format;
  if (format.name !== 'protobuf' || (format.message ?? message) !== message) {
    throw new Error(
      `--message ${message} contradicts --value-format; write ${formatShellCommand('--value-format', `FILE.proto#${message}`)}`,
    );
  }
  return { ...format, message };
}

/** Runs `action`, and puts `prefix` before the message of its error. */
function withErrorPrefix<T>(prefix: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    throw prefixError(prefix, error);
  }
}

const prefixError = (prefix: string, error: unknown): Error =>
  new Error(`${prefix} ${getErrorMessage(error)}`, { cause: error });

function createPlainParserFactory(
  values: FlagValues<typeof FLAGS>,
): (encoders: KeyValueEncoders) => RecordParser {
  const keyText = values.key;
  if (values['key-separator'] === '') {
    throw new Error('--key-separator is empty; write one, such as :');
  }
  const separator = parseBackslashEscapes(values['key-separator'] ?? '');
  const headers = values.header.map((text): [Buffer, Buffer] => {
    const separatorIndex = text.indexOf('=');
    if (separatorIndex < 1) throw new Error(`--header ${text} has no value; write NAME=VALUE`);
    return [
      Buffer.from(text.slice(0, separatorIndex)),
      Buffer.from(text.slice(separatorIndex + 1)),
    ];
  });

  return (encoders) => {
    const encodePart = (part: 'key' | 'value', bytes: Buffer): Buffer => {
      const encoder = encoders[part];
      if (encoder?.encodeText !== undefined) return encoder.encodeText(decodeUtf8Line(bytes));
      // Data that begins with a zero byte has the id of its schema already.
      if (encoder === undefined || bytes[0] === 0) return bytes;
      return encoder.encodeJson(decodeUtf8Line(bytes));
    };

    if (values.tombstone) {
      return (line, lineNumber) =>
        withErrorPrefix(`Key ${lineNumber}`, () => {
          if (values.text) requireValidTextLine(line);
          return { key: encodePart('key', line), value: null, headers, timestamp: undefined };
        });
    }

    const expectsKeys = separator.length > 0 && keyText === undefined;
    const defaultKey =
      keyText === undefined
        ? null
        : withErrorPrefix(`The key ${keyText}`, () => encodePart('key', Buffer.from(keyText)));

    return (rawRecord, lineNumber) => {
      const separatorIndex = separator.length === 0 ? -1 : rawRecord.indexOf(separator);
      const hasKey = separatorIndex >= 0;
      if (expectsKeys && !hasKey) {
        throw new Error(
          `Line ${lineNumber} lacks the key separator "${values['key-separator']}"; correct it, or use --json for records without a key`,
        );
      }

      try {
        const key = hasKey ? encodePart('key', rawRecord.subarray(0, separatorIndex)) : defaultKey;
        const rawValue = hasKey ? rawRecord.subarray(separatorIndex + separator.length) : rawRecord;
        return { key, value: encodePart('value', rawValue), headers, timestamp: undefined };
      } catch (error) {
        throw prefixError(`Line ${lineNumber}`, error);
      }
    };
  };
}
