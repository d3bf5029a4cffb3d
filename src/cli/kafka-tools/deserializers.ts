/** The deserializers of Apache Kafka's client, with the text that Java prints for their results. */
import { getOwnValue } from '../../basics/own-value.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import { Reader } from '../../wire/reader.ts';
import { getTextDecoding, type TextDecoding } from './java-charsets.ts';
import { formatDoubleLikeJava, formatFloatLikeJava } from './java-numbers.ts';

/**
 * Returns the text that Java would print for the bytes. Throws an Error for data that does not fit.
 */
export type Deserializer = (bytes: Buffer) => string;

export interface DeserializerConfig {
  /** The formatter's property that names the deserializer, such as `key.deserializer`. */
  readonly propertyName: string;
  readonly properties: ReadonlyMap<string, string>;
}

const SIZE_BY_TYPE = { Boolean: 1, Short: 2, Integer: 4, Long: 8, Float: 4, Double: 8, UUID: 36 };

const CREATOR_BY_TYPE: Readonly<Record<string, (config: DeserializerConfig) => Deserializer>> = {
  String: getConfiguredDecoding,
  Short: () => withSizeCheck('Short', (bytes) => String(bytes.readInt16BE())),
  Integer: () => withSizeCheck('Integer', (bytes) => String(bytes.readInt32BE())),
  Long: () => withSizeCheck('Long', (bytes) => String(bytes.readBigInt64BE())),
  Float: () => withSizeCheck('Float', (bytes) => formatFloatLikeJava(bytes.readFloatBE())),
  Double: () => withSizeCheck('Double', (bytes) => formatDoubleLikeJava(bytes.readDoubleBE())),
  Boolean: () => withSizeCheck('Boolean', formatBoolean),
  UUID: (config) => {
    const decode = getConfiguredDecoding(config);
    return (bytes) => normalizeUuid(decode(bytes));
  },
  Bytes: () => escapeBytes,
  ByteBuffer: () => (bytes) =>
    `java.nio.HeapByteBuffer[pos=0 lim=${bytes.length} cap=${bytes.length}]`,
  Void: () => () => {
    throw new Error('Data should be null for a VoidDeserializer.');
  },
  List: createListDeserializer,
};

/**
 * Creates the deserializer that the property names. Returns undefined if the bytes are to be
 * printed as they are. Throws an Error for an unsupported class.
 */
export function createDeserializer(config: DeserializerConfig): Deserializer | undefined {
  const className = config.properties.get(config.propertyName) ?? '';
  const [, type = ''] = /(?:^|\.)(\w+)Deserializer$/.exec(className) ?? [];

  // Print a byte array as it is. Java would print only an arbitrary identity such as `[B@1b6d3586`.
  if (className === '' || type === 'ByteArray') return undefined;

  const create = getOwnValue(CREATOR_BY_TYPE, type);
  if (create === undefined) {
    const names = Object.keys(CREATOR_BY_TYPE).map((name) => `${name}Deserializer`);
    throw new Error(
      `The deserializer ${className} is not supported; use ${names.join(', ')}, or blumfeld consume for data with a schema`,
    );
  }
  return create(config);
}

/**
 * Which configs a deserializer reads, `key` or `value`. As in Java, a deserializer of headers reads
 * those for values.
 */
const getSide = ({ propertyName }: DeserializerConfig): string =>
  propertyName === 'key.deserializer' ? 'key' : 'value';

/**
 * Reads the deserializer's charset. As in Java, its configs have the name of its own property as a
 * prefix, as in `key.deserializer.deserializer.encoding`.
 */
function getConfiguredDecoding(config: DeserializerConfig): TextDecoding {
  const { propertyName, properties } = config;
  const charset =
    properties.get(`${propertyName}.${getSide(config)}.deserializer.encoding`) ??
    properties.get(`${propertyName}.deserializer.encoding`);
  return getTextDecoding(charset ?? 'UTF-8');
}

function withSizeCheck(type: keyof typeof SIZE_BY_TYPE, format: Deserializer): Deserializer {
  const size = SIZE_BY_TYPE[type];
  return (bytes) => {
    if (bytes.length === size) return format(bytes);
    throw new Error(`Size of data received by ${type}Deserializer is not ${size}`);
  };
}

function formatBoolean(bytes: Buffer): string {
  const byte = bytes.readInt8();
  if (byte === 0 || byte === 1) return String(byte === 1);
  throw new Error(`Unexpected byte received by BooleanDeserializer: ${byte}`);
}

/** Escapes bytes as `\xNN`, except printable ASCII other than the backslash. */
const escapeBytes: Deserializer = (bytes) =>
  bytes.toString('latin1').replaceAll(/[^ -[\]-~]/g, (character) => {
    const digits = character.charCodeAt(0).toString(16).toUpperCase();
    return `\\x${digits.padStart(2, '0')}`;
  });

const UUID_GROUP_WIDTHS = [8, 4, 4, 4, 12];
const NON_NEGATIVE_LONG_PATTERN = /^\+?0*(?:[0-7][\da-f]{15}|[\da-f]{1,15})$/i;

/** Formats a UUID like Java, which accepts groups of any width, and keeps their last digits. */
function normalizeUuid(text: string): string {
  const groups = text.split('-');
  const isValid =
    text.length <= SIZE_BY_TYPE.UUID &&
    groups.length === UUID_GROUP_WIDTHS.length &&
    groups.every((group) => NON_NEGATIVE_LONG_PATTERN.test(group));
  if (!isValid) throw new Error('Error parsing data into UUID');

  const paddedGroups = UUID_GROUP_WIDTHS.map((width, index) =>
    (groups[index] as string).replace('+', '').padStart(width, '0').slice(-width),
  );
  return paddedGroups.join('-').toLowerCase();
}

const LIST_CLASS_PATTERN =
  /^java\.util\.(?:ArrayList|LinkedList|Vector|Stack|concurrent\.CopyOnWriteArrayList)$/;

function createListDeserializer(config: DeserializerConfig): Deserializer {
  const prefix = `${config.propertyName}.default.list.${getSide(config)}.serde`;
  if (!LIST_CLASS_PATTERN.test(config.properties.get(`${prefix}.type`) ?? '')) {
    throw new Error(`ListDeserializer needs the property ${prefix}.type=java.util.ArrayList`);
  }

  const serdeName = config.properties.get(`${prefix}.inner`) ?? '';
  const [, type = ''] = /\.Serdes\$(\w+)Serde$/.exec(serdeName) ?? [];
  const create = type === 'List' ? undefined : getOwnValue(CREATOR_BY_TYPE, type);
  if (create === undefined) {
    throw new Error(
      `ListDeserializer does not support '${serdeName}' as ${prefix}.inner; use a class such as org.apache.kafka.common.serialization.Serdes$StringSerde`,
    );
  }

  const formatEntry = create(config);
  // Java's ListSerializer does not treat Boolean as a type of fixed size, so each entry has its
  // size before it.
  const fixedSize = type === 'Boolean' ? undefined : getOwnValue(SIZE_BY_TYPE, type);

  return (bytes) => {
    try {
      const entries = readListEntries(new Reader(bytes), fixedSize);
      const texts = entries.map((entry) => (entry === null ? 'null' : formatEntry(entry)));
      return `[${texts.join(', ')}]`;
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      throw new Error(`Unable to deserialize into a List: ${error.message}`, { cause: error });
    }
  };
}

const CONSTANT_SIZE_STRATEGY = 0;
const VARIABLE_SIZE_STRATEGY = 1;

/**
 * Reads the entries of a list that Java's ListSerializer has written. If they have a constant size,
 * the indexes of the null entries come first, and then the other entries. Throws DecodeError.
 */
function readListEntries(reader: Reader, fixedSize: number | undefined): (Buffer | null)[] {
  const readSize = (minimum = 0): number => {
    const size = reader.int32();
    if (size >= minimum && size <= reader.end) return size;
    throw new DecodeError(`invalid size ${size}`, reader.position);
  };

  const readEntry = (size: number): Buffer | null => {
    if (size === -1) return null;
    if (size > reader.remaining) throw new DecodeError('an entry is cut off', reader.position);
    reader.position += size;
    return reader.buffer.subarray(reader.position - size, reader.position);
  };

  const strategy = reader.int8();
  if (strategy === VARIABLE_SIZE_STRATEGY) {
    return Array.from({ length: readSize() }, () => readEntry(readSize(-1)));
  }
  if (strategy !== CONSTANT_SIZE_STRATEGY || fixedSize === undefined) {
    throw new DecodeError(`the first byte ${strategy} does not fit the inner serde`, 0);
  }

  const nullIndexes = new Set(Array.from({ length: readSize() }, () => reader.int32()));
  return Array.from({ length: readSize() }, (_entry, index) =>
    nullIndexes.has(index) ? null : readEntry(fixedSize),
  );
}
