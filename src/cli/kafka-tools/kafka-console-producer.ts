/** `kafka-console-producer`: Apache Kafka's ConsoleProducer with its line reader. */
import { propertiesIn } from '../client/client-config.ts';
import { producerConfigs } from '../client/producer-configs.ts';
import { javaLinesOf } from '../client/record-lines.ts';
import type { ReadRecord } from '../client/record-json.ts';
import { RecordSender } from '../client/record-sender.ts';
import { asJavaReads } from './java-text.ts';
import { tell, type Tool, type ToolCall } from './tool.ts';
import { UsageError } from './tool-options.ts';

/** The producer configs that options set. */
const OPTION_CONFIGS = {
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

export const KAFKA_CONSOLE_PRODUCER: Tool = {
  configOptions: ['producer.config', 'command-config'],
  propertyOptions: ['producer-property', 'command-property'],
  optionConfigs: OPTION_CONFIGS,
  async run(call) {
    const { client, options } = call;
    if (!options.has('bootstrap-server') && !options.has('broker-list'))
      throw new UsageError('Missing required argument "[bootstrap-server]"');
    const reader = options.value('line-reader');
    if (reader !== undefined && !reader.endsWith('LineMessageReader'))
      throw new Error(`The line reader ${reader} is not supported`);
    const config = options.value('reader-config');
    const properties = new Map([...propertiesIn(config), ...options.pairs('property', 'reader-property')]);
    const read = lineReader(properties);
    const topic = options.value('topic') ?? '';
    // As in Apache Kafka, only the option selects a codec, and not the config.
    const codec = options.has('compression-codec') ? (options.value('compression-codec') ?? 'gzip') : 'none';
    const sender = await RecordSender.open(client, {
      ...producerConfigs(new Map([...client.config.others, ['compression.type', codec]])),
      topic,
      partition: undefined,
      ...(options.has('sync') ? { isSync: true } : { onRefused: (record, why) => tellRefused(topic, record, why) }),
    });
    try {
      await sender.sendAll(linesOf(call), (line) => read(line.toString()));
    } finally {
      // Otherwise, a pending read keeps the process running after an error.
      process.stdin.destroy();
      await sender.close();
    }
    return 0;
  },
};

/** With `--sync`, each line is a request of its own. */
async function* linesOf({ options, out }: ToolCall): AsyncGenerator<readonly Buffer[]> {
  const hasPrompt = process.stdin.isTTY && out.isTerminal;
  if (hasPrompt) await out.write('>');
  for await (const lines of javaLinesOf(asJavaReads(process.stdin, 'Standard input', '\r\n'))) {
    if (options.has('sync')) for (const line of lines) yield [line];
    else yield lines;
    if (hasPrompt) await out.write('>');
  }
}

/** Logs rejected records and continues, like Java without `--sync`. */
function tellRefused(topic: string, { key, value }: ReadRecord, why: string): void {
  const sizeOf = (bytes: Buffer | null): string => (bytes === null ? 'null' : `${bytes.length} bytes`);
  tell(
    `ERROR Error when sending message to topic ${topic} with key: ${sizeOf(key)}, value: ${sizeOf(value)} with error: ${why}\n`,
  );
}

/** Parses a line as UTF-8, with the properties of Java's LineMessageReader. */
function lineReader(properties: ReadonlyMap<string, string>): (line: string) => ReadRecord {
  const is = (name: string): boolean => properties.get(name)?.trim().toLowerCase() === 'true';
  const of = (name: string, otherwise: string): string => properties.get(name) ?? otherwise;
  const [parsesKey, parsesHeaders, ignoresErrors] = [is('parse.key'), is('parse.headers'), is('ignore.error')];
  const [keySeparator, headersDelimiter] = [of('key.separator', '\t'), of('headers.delimiter', '\t')];
  const [headersSeparator, headerKeySeparator] = [of('headers.separator', ','), of('headers.key.separator', ':')];
  const nullMarker = properties.get('null.marker');
  const bytesOf = (text: string): Buffer | null => (text === nullMarker ? null : Buffer.from(text));
  let number = 0;

  /** Splits text at the first separator. */
  const split = (line: string, separator: string, what: string): readonly [string | undefined, string] => {
    const at = line.indexOf(separator);
    if (at >= 0) return [line.slice(0, at), line.slice(at + separator.length)];
    if (ignoresErrors) return [undefined, line];
    throw new Error(`No ${what} found on line number ${number}: '${line}'`);
  };
  const headerOf = (pair: string): [Buffer, Buffer | null] => {
    const at = pair.indexOf(headerKeySeparator);
    if (at < 0 && !ignoresErrors) throw new Error(`No header key separator found in pair '${pair}' on line number ${number}`);
    if (at < 0) return [Buffer.from(pair), null];
    const key = bytesOf(pair.slice(0, at));
    if (key === null) throw new Error(`Header keys should not be equal to the null marker '${nullMarker}' as they can't be null`);
    return [key, bytesOf(pair.slice(at + headerKeySeparator.length))];
  };
  return (line) => {
    number++;
    const [headers, rest] = parsesHeaders ? split(line, headersDelimiter, 'headers delimiter') : [undefined, line];
    const [key, value] = parsesKey ? split(rest, keySeparator, 'key separator') : [undefined, rest];
    return {
      key: key === undefined ? null : bytesOf(key),
      value: bytesOf(value),
      headers: headers === undefined || headers === nullMarker ? [] : headers.split(headersSeparator).map(headerOf),
      timestamp: undefined,
    };
  };
}
