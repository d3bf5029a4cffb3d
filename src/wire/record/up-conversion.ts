/**
 * Converts the message sets of Produce 0 to 2 (magic 0 and 1) to a record batch of magic 2. Loaded
 * only by brokers that act as an older release.
 *
 * - Adjacent plain messages become one batch. A compressed message keeps its codec, unless the
 *   topic sets another one. Offsets that the client has set are ignored. Records of magic 0 have no
 *   timestamp.
 * - A torn message at the end is ignored.
 *
 * Invariants: the input is not changed, and no input throws. The checks and their errors are those
 * of Apache Kafka 3.9's UnifiedLog.analyzeAndValidateRecords, LogValidator and DeepRecordsIterator.
 * Checks that exist for every batch, such as missing keys in compacted topics, are left to the
 * append.
 */
import { type CompressionCodec, decompress, LZ4, ZSTD } from '../compression/codec.ts';
import {
  compressionLevelOf,
  resolveTargetCodec,
  type TopicCompression,
} from '../compression/topic-compression.ts';
import { ErrorCode } from '../generated/errors.ts';
import { readLegacyKeyAndValue } from '../legacy-message-set.ts';
import {
  describeWrongChecksum,
  LENGTH_POSITION,
  LOG_OVERHEAD,
  MIN_BATCH_LENGTH,
  NO_TIMESTAMP,
  RecordBatch,
  readCompleteBatchSize,
  type TimestampType,
} from '../record-batch.ts';
import { buildBatch, type RecordDraft } from '../record-batch-builder.ts';
import { DEFAULT_MAX_DECOMPRESSED_BYTES } from '../record.ts';
import {
  type ConversionResult,
  runConversion,
  type ConversionRules,
  LATEST_CONVERSION_RULES,
  NO_RECORDS,
  decodeOrFailConversion,
  Refused,
} from './conversion.ts';

/** The configs of a topic that the conversion needs. */
export interface UpConversionTopicConfig extends TopicCompression {
  readonly maxMessageBytes: number;
  readonly messageTimestampType: TimestampType;
}

/**
 * Batches that already have magic 2 are returned unchanged. A set without a complete message
 * becomes an empty buffer.
 */
export function upConvertMessageSet(
  messageSet: Buffer,
  topic: UpConversionTopicConfig,
  rules = LATEST_CONVERSION_RULES,
): ConversionResult {
  return runConversion(() => {
    const maxCodec = rules.knowsZstd ? ZSTD : LZ4;
    const messages = parseOuterMessages(messageSet, topic.maxMessageBytes, maxCodec);
    const [firstMessage] = messages;
    if (firstMessage === undefined) return NO_RECORDS;
    if (firstMessage.magic >= 2) return messageSet;

    const sourceCodec = messages.findLast(({ codec }) => codec !== 0)?.codec ?? 0;
    const isMixed =
      messages.some(({ magic }) => magic !== firstMessage.magic) ||
      (sourceCodec !== 0 && messages.length > 1);
    if (isMixed) {
      const canConvert = rules.allowsMixedSets && messages.every(({ magic }) => magic < 2);
      if (!canConvert) {
        throw new Refused(
          ErrorCode.INVALID_RECORD,
          'The messages have different magics, or a compressed one is not alone',
        );
      }
    }

    const records = messages.flatMap((message) =>
      message.codec === 0
        ? toRecordDraft(message, message, topic, rules)
        : decodeCompressedMessage(message, topic, rules),
    );

    const codec = resolveTargetCodec(topic, sourceCodec) as CompressionCodec;
    const level = compressionLevelOf(topic);
    return buildBatch({
      baseOffset: 0,
      partitionLeaderEpoch: -1,
      records,
      codec,
      ...(level !== undefined && { level }),
    });
  });
}

/** The outer messages, with valid sizes and checksums. */
function parseOuterMessages(
  messageSet: Buffer,
  maxMessageBytes: number,
  maxCodec: CompressionCodec,
): RecordBatch[] {
  const messages: RecordBatch[] = [];
  for (let position = 0; ;) {
    const messageStart = position;
    const size = decodeOrFailConversion(ErrorCode.CORRUPT_MESSAGE, () =>
      readCompleteBatchSize(messageSet, messageStart),
    );
    if (size === undefined) return messages;

    const message = new RecordBatch(messageSet, position);
    if (size > maxMessageBytes) {
      throw new Refused(
        ErrorCode.MESSAGE_TOO_LARGE,
        `The message is ${size} bytes, but max.message.bytes is ${maxMessageBytes}`,
      );
    }
    if (!message.isValid) {
      throw new Refused(ErrorCode.CORRUPT_MESSAGE, describeWrongChecksum(message));
    }
    if (message.codec > maxCodec) {
      throw new Refused(
        ErrorCode.UNKNOWN_SERVER_ERROR,
        `The message states the compression type ${message.codec}, but only 0 to ${maxCodec} exist`,
      );
    }

    messages.push(message);
    position += size;
  }
}

/**
 * Checks an uncompressed message, and converts it to a record. `outerMessage` is the compressed
 * message that contains `message`, or else `message` itself.
 */
function toRecordDraft(
  message: RecordBatch,
  outerMessage: RecordBatch,
  topic: UpConversionTopicConfig,
  rules: ConversionRules,
): RecordDraft {
  if (message.magic !== outerMessage.magic) {
    throw new Refused(
      ErrorCode.INVALID_RECORD,
      `A message states the magic ${message.magic}, but its wrapper has ${outerMessage.magic}`,
    );
  }
  const { key, value } = decodeOrFailConversion(ErrorCode.UNKNOWN_SERVER_ERROR, () =>
    readLegacyKeyAndValue(message),
  );

  const isAppendTime = outerMessage.magic === 1 && outerMessage.timestampType === 'LogAppendTime';
  const timestamp = isAppendTime ? outerMessage.maxTimestamp : message.maxTimestamp;
  const isClientTimestampIgnored = topic.messageTimestampType === 'LogAppendTime';
  if (isAppendTime) {
    const isAllowed =
      !isClientTimestampIgnored && timestamp !== NO_TIMESTAMP && rules.allowsAppendTime;
    if (!isAllowed) {
      throw new Refused(
        ErrorCode.INVALID_TIMESTAMP,
        'The message states LogAppendTime, which only a broker may set',
      );
    }
  }

  if (timestamp < NO_TIMESTAMP) {
    throw new Refused(
      ErrorCode.UNKNOWN_SERVER_ERROR,
      `The message states the timestamp ${timestamp}, but the lowest is -1`,
    );
  }
  if (Number.isSafeInteger(timestamp)) return { key, value, timestamp };
  // The log cannot store a timestamp beyond 2^53.
  if (!isClientTimestampIgnored) {
    throw new Refused(
      ErrorCode.INVALID_TIMESTAMP,
      `The message states the timestamp ${timestamp}, which is beyond 2^53`,
    );
  }
  return { key, value, timestamp: NO_TIMESTAMP };
}

/** The records in a compressed message. */
function decodeCompressedMessage(
  wrapper: RecordBatch,
  topic: UpConversionTopicConfig,
  rules: ConversionRules,
): RecordDraft[] {
  const { value } = decodeOrFailConversion(ErrorCode.UNKNOWN_SERVER_ERROR, () =>
    readLegacyKeyAndValue(wrapper),
  );
  if (wrapper.codec === ZSTD || value === null) {
    throw new Refused(
      ErrorCode.INVALID_RECORD,
      value === null
        ? 'The value of a compressed message is null'
        : `zstd requires the magic 2, but the message has ${wrapper.magic}`,
    );
  }

  const ignoreHeaderChecksum = wrapper.codec === LZ4 && wrapper.magic === 0;
  const innerMessages = decodeOrFailConversion(ErrorCode.UNKNOWN_SERVER_ERROR, () =>
    parseInnerMessages(
      decompress(wrapper.codec, value, DEFAULT_MAX_DECOMPRESSED_BYTES, { ignoreHeaderChecksum }),
    ),
  );

  const lastMessage = innerMessages.at(-1);
  if (lastMessage === undefined) {
    throw new Refused(ErrorCode.INVALID_RECORD, 'A compressed message contains no whole message');
  }
  // The wrapper's offset must not be below that of its last message. 0 is allowed, because some
  // versions of librdkafka leave it at 0.
  const hasInvalidOffset = wrapper.baseOffset !== 0 && wrapper.baseOffset < lastMessage.baseOffset;
  if (wrapper.magic === 1 && hasInvalidOffset) {
    throw new Refused(
      ErrorCode.INVALID_RECORD,
      `The wrapper states the offset ${wrapper.baseOffset}, but its last message has ${lastMessage.baseOffset}`,
    );
  }

  return innerMessages.map((message) => {
    if (message.codec !== 0) {
      throw new Refused(
        ErrorCode.INVALID_RECORD,
        'A compressed message contains another compressed one',
      );
    }
    if (message.magic === wrapper.magic && !message.isValid) {
      throw new Refused(ErrorCode.CORRUPT_MESSAGE, describeWrongChecksum(message));
    }
    return toRecordDraft(message, wrapper, topic, rules);
  });
}

function parseInnerMessages(bytes: Buffer): RecordBatch[] {
  const messages: RecordBatch[] = [];
  for (let position = 0; bytes.length - position >= LOG_OVERHEAD;) {
    const length = bytes.readInt32BE(position + LENGTH_POSITION);
    if (length < MIN_BATCH_LENGTH) {
      throw new Refused(
        ErrorCode.CORRUPT_MESSAGE,
        `An inner message states the length ${length}, but the least is ${MIN_BATCH_LENGTH}`,
      );
    }
    if (length > bytes.length - position - LOG_OVERHEAD) break;

    messages.push(new RecordBatch(bytes, position));
    position += LOG_OVERHEAD + length;
  }

  return messages;
}
