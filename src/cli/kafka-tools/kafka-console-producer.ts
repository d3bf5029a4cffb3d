/** `kafka-console-producer`: Apache Kafka's ConsoleProducer with its line reader. */
import { readPropertiesFile } from '../client/client-config.ts';
import { parseProducerConfigs } from '../client/producer-configs.ts';
import { splitLinesLikeJava } from '../../library/records/record-lines.ts';
import type { InputRecord } from '../../library/records/record-json.ts';
import { RecordSender } from '../client/record-sender.ts';
import { decodeUtf8LikeJava } from './java-charsets.ts';
import { compileSeparator, splitLikeJava } from './separators.ts';
import { withEncodingWarning } from './java-text.ts';
import { printToStderr, type KafkaTool, type ToolInvocation } from './tool.ts';
import { UsageError } from './tool-options.ts';
import { readStandardInput } from '../../world/node/node-standard-input.ts';

/** The producer configs that options set. */
const CONFIG_BY_OPTION = {
  'batch-size': 'batch.size',
  'max-partition-memory-bytes': 'batch.size',
  'message-send-max-retries': 'retries',
  'retry-backoff-ms': 'retry.backoff.ms',
  timeout: 'linger.ms',
  'request-required-acks': 'acks',
  'request-timeout-ms': 'request.timeout.ms',
  'metadata-expiry-ms': 'metadata.max.age.ms',
  'max-block-ms': 'max.block.ms',
  'max-memory-bytes': 'buffer.memory',
  'socket-buffer-size': 'send.buffer.bytes',
};

export const KAFKA_CONSOLE_PRODUCER: KafkaTool = {
  configOptions: ['producer.config', 'command-config'],
  propertyOptions: ['producer-property', 'command-property'],
  configByOption: CONFIG_BY_OPTION,
  async run(invocation) {
    const { client, options } = invocation;
    if (!options.has('bootstrap-server') && !options.has('broker-list')) {
      throw new UsageError('Missing required argument "[bootstrap-server]"');
    }
    const readerClass = options.value('line-reader');
    if (readerClass !== undefined && !readerClass.endsWith('LineMessageReader')) {
      throw new Error(`The line reader ${readerClass} is not supported`);
    }

    const configFile = options.value('reader-config');
    const explicitProperties = options.getKeyValuePairs('property', 'reader-property');
    const properties = new Map([...readPropertiesFile(configFile), ...explicitProperties]);
    const parseLine = createLineParser(properties);

    // An explicit `topic` property wins over --topic, because Java's tool passes the option to its
    // reader as that property.
    const topic = explicitProperties.get('topic') ?? options.value('topic') ?? '';
    // As in Apache Kafka, only `--compression-codec` selects a codec. It overrides the config
    // `compression.type`, even when it is absent.
    const codec = options.has('compression-codec')
      ? (options.value('compression-codec') ?? 'gzip')
      : 'none';
    const sender = await RecordSender.open(client, {
      ...parseProducerConfigs(new Map([...client.config.properties, ['compression.type', codec]])),
      topic,
      partition: undefined,
      ...(options.has('sync')
        ? { isSync: true }
        : { onRejected: (record, reason) => logRejectedRecord(topic, record, reason) }),
    });

    try {
      await sender.sendAll(readInputLines(invocation), (line) =>
        parseLine(decodeUtf8LikeJava(line)),
      );
    } finally {
      // Close standard input, or a pending read keeps the process running after an error.
      process.stdin.destroy();
      await sender.close();
    }
    return 0;
  },
};

/**
 * Yields the lines of standard input in batches. With `--sync`, each line is its own batch, and so
 * its own request.
 */
async function* readInputLines({
  options,
  output,
}: ToolInvocation): AsyncGenerator<readonly Buffer[]> {
  const hasPrompt = process.stdin.isTTY && output.isTerminal;
  if (hasPrompt) await output.write('>');

  const input = withEncodingWarning(readStandardInput(), 'Standard input', '\r\n');
  for await (const lines of splitLinesLikeJava(input)) {
    if (options.has('sync')) {
      for (const line of lines) yield [line];
    } else {
      yield lines;
    }
    if (hasPrompt) await output.write('>');
  }
}

/** Logs rejected records and continues, like Java without `--sync`. */
function logRejectedRecord(topic: string, { key, value }: InputRecord, reason: string): void {
  const formatSize = (bytes: Buffer | null): string =>
    bytes === null ? 'null' : `${bytes.length} bytes`;
  printToStderr(
    `ERROR Error when sending message to topic ${topic} with key: ${formatSize(key)}, value: ${formatSize(value)} with error: ${reason}\n`,
  );
}

const DEFAULT_BY_SEPARATOR = {
  'key.separator': '\t',
  'headers.delimiter': '\t',
  'headers.separator': ',',
  'headers.key.separator': ':',
};

/** Pairs of properties that Java's reader could not tell apart if they were equal. */
const DISTINCT_PROPERTIES = [
  ['headers.delimiter', 'headers.separator'],
  ['headers.delimiter', 'headers.key.separator'],
  ['headers.separator', 'headers.key.separator'],
  ['null.marker', 'key.separator'],
  ['null.marker', 'headers.separator'],
  ['null.marker', 'headers.delimiter'],
  ['null.marker', 'headers.key.separator'],
] as const;

/**
 * Returns a function that splits a line into headers, key and value, by the properties of Java's
 * LineMessageReader.
 */
function createLineParser(properties: ReadonlyMap<string, string>): (line: string) => InputRecord {
  const isEnabled = (name: string): boolean =>
    properties.get(name)?.trim().toLowerCase() === 'true';
  const getSeparator = (name: keyof typeof DEFAULT_BY_SEPARATOR): string =>
    properties.get(name) ?? DEFAULT_BY_SEPARATOR[name];

  const parsesKey = isEnabled('parse.key');
  const parsesHeaders = isEnabled('parse.headers');
  const ignoresErrors = isEnabled('ignore.error');
  const keySeparator = getSeparator('key.separator');
  const headersDelimiter = getSeparator('headers.delimiter');
  const headersSeparator = getSeparator('headers.separator');
  const headerKeySeparator = getSeparator('headers.key.separator');
  const nullMarker = properties.get('null.marker');

  const headersPattern = compileSeparator('headers.separator', headersSeparator);
  for (const [first, second] of DISTINCT_PROPERTIES) {
    const firstValue = first === 'null.marker' ? nullMarker : getSeparator(first);
    if (firstValue === getSeparator(second)) {
      throw new Error(`${first} and ${second} may not be equal`);
    }
  }
  const patternHint = /^[|.$^]+$/.test(headersSeparator)
    ? `\nheaders.separator is a regular expression; write \\Q${headersSeparator}\\E for this text itself`
    : '';

  const toNullableBytes = (text: string): Buffer | null =>
    text === nullMarker ? null : Buffer.from(text);
  let lineNumber = 0;

  /** Splits text at the first separator. */
  const splitOnce = (
    line: string,
    separator: string,
    separatorName: string,
  ): readonly [string | undefined, string] => {
    const separatorIndex = line.indexOf(separator);
    if (separatorIndex >= 0) {
      return [line.slice(0, separatorIndex), line.slice(separatorIndex + separator.length)];
    }
    if (ignoresErrors) return [undefined, line];
    throw new Error(`No ${separatorName} found on line number ${lineNumber}: '${line}'`);
  };

  const parseHeader = (pair: string): [Buffer, Buffer | null] => {
    const separatorIndex = pair.indexOf(headerKeySeparator);
    if (separatorIndex < 0 && !ignoresErrors) {
      throw new Error(
        `No header key separator found in pair '${pair}' on line number ${lineNumber}${patternHint}`,
      );
    }
    if (separatorIndex < 0) return [Buffer.from(pair), null];

    const key = toNullableBytes(pair.slice(0, separatorIndex));
    if (key === null) {
      throw new Error(
        `Header keys should not be equal to the null marker '${nullMarker}' as they can't be null`,
      );
    }
    return [key, toNullableBytes(pair.slice(separatorIndex + headerKeySeparator.length))];
  };

  return (line) => {
    lineNumber++;
    const [headers, keyAndValue] = parsesHeaders
      ? splitOnce(line, headersDelimiter, 'headers delimiter')
      : [undefined, line];
    const [key, value] = parsesKey
      ? splitOnce(keyAndValue, keySeparator, 'key separator')
      : [undefined, keyAndValue];

    return {
      key: key === undefined ? null : toNullableBytes(key),
      value: toNullableBytes(value),
      headers:
        headers === undefined || headers === nullMarker
          ? []
          : splitLikeJava(headers, headersPattern).map(parseHeader),
      timestamp: undefined,
    };
  };
}
