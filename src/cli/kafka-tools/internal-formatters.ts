/** The formatters of `kafka-console-consumer` for Apache Kafka's internal topics. */
import { getOwnValue } from '../../basics/own-value.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import {
  readGroupRecord,
  readShareRecord,
  readTransactionRecord,
} from '../../wire/coordinator-record.ts';
import type { DecodedRecord } from '../../wire/decoded-record.ts';
import { formatCoordinatorJson } from './coordinator-json.ts';
import { formatGroupLine, formatOffsetLine, formatTransactionLine } from './coordinator-lines.ts';
import type { RecordFormatter } from './record-formatter.ts';
import { formatRemoteLogValue } from './remote-log-lines.ts';

/**
 * Formats one record of a coordinator's topic. Returns '' for a kind of record that this formatter
 * does not print.
 */
type CoordinatorFormat = (key: Buffer, value: Buffer | null) => string;

const createJsonFormat =
  (
    read: (key: Buffer, value: Buffer | null) => DecodedRecord | undefined,
    kinds?: RegExp,
  ): CoordinatorFormat =>
  (key, value) => {
    const record = read(key, value);
    if (record === undefined || kinds?.test(record.kind) === false) return '';
    return `${formatCoordinatorJson(record, key, value)}\n`;
  };

const JSON_FORMAT_BY_CLASS: Readonly<Record<string, CoordinatorFormat>> = {
  OffsetsMessageFormatter: createJsonFormat(readGroupRecord, /^(?:Legacy)?OffsetCommit$/),
  GroupMetadataMessageFormatter: createJsonFormat(readGroupRecord, /^GroupMetadata$/),
  ShareGroupMessageFormatter: createJsonFormat(readGroupRecord, /^ShareGroup/),
  TransactionLogMessageFormatter: createJsonFormat(readTransactionRecord),
  ShareGroupStateMessageFormatter: createJsonFormat(readShareRecord),
};

/**
 * The formats of the older formatter classes, in packages that begin with `kafka.`. Apache Kafka
 * 4.0 has removed them.
 */
const LINE_FORMAT_BY_CLASS: Readonly<Record<string, CoordinatorFormat>> = {
  OffsetsMessageFormatter: formatOffsetLine,
  GroupMetadataMessageFormatter: formatGroupLine,
  TransactionLogMessageFormatter: formatTransactionLine,
};

/**
 * Returns the formatter for an internal topic, or throws an Error for an unknown class.
 * `simpleName` is `className` without its package and outer class.
 */
export function createInternalFormatter(className: string, simpleName: string): RecordFormatter {
  if (simpleName === 'RemoteLogMetadataFormatter') {
    return withOffsetInErrors(({ partition, record: { offset, value } }, write) =>
      write(`partition: ${partition}, offset: ${offset}, value: ${formatRemoteLogValue(value)}\n`),
    );
  }

  const formats = className.startsWith('kafka.') ? LINE_FORMAT_BY_CLASS : JSON_FORMAT_BY_CLASS;
  const format = getOwnValue(formats, simpleName);
  if (format === undefined) {
    throw new Error(`The formatter ${className} is not supported; ${suggestRemedy(simpleName)}`);
  }

  return withOffsetInErrors(({ record: { key, value } }, write) => {
    if (key !== null) write(format(key, value));
  });
}

function withOffsetInErrors(format: RecordFormatter): RecordFormatter {
  return (consumerRecord, write) => {
    try {
      format(consumerRecord, write);
    } catch (error) {
      const { offset } = consumerRecord.record;
      const reason = getErrorMessage(error);
      throw new Error(`Could not read record at offset ${offset} due to: ${reason}`, {
        cause: error,
      });
    }
  };
}

const OUTER_CLASSES = ['GroupMetadataManager', 'TransactionLog', 'RemoteLogMetadataSerde'];

function suggestRemedy(simpleName: string): string {
  if (OUTER_CLASSES.includes(simpleName)) {
    return 'put the name in single quotes, or the shell removes the part from $ on';
  }

  const names = ['DefaultMessageFormatter', ...Object.keys(JSON_FORMAT_BY_CLASS)];
  return `use ${names.join(', ')}, or blumfeld consume for data with a schema`;
}
