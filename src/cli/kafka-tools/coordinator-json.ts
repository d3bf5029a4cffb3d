/**
 * The JSON that Apache Kafka's formatters print for the records of the coordinators. It has no line
 * ends, not even between records.
 */
import { printString } from '../../basics/json-text.ts';
import { getOwnValue } from '../../basics/own-value.ts';
import type { DecodedRecord } from '../../wire/decoded-record.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';

/** The names of the transaction states, indexed by the `transactionStatus` of a record. */
export const TRANSACTION_STATE_NAMES: readonly string[] = [
  'Empty',
  'Ongoing',
  'PrepareCommit',
  'PrepareAbort',
  'CompleteCommit',
  'CompleteAbort',
  'Dead',
  'PrepareEpochFence',
];

type OmissionRule = (value: unknown, version: number) => boolean;

const before =
  (firstVersion: number): OmissionRule =>
  (_value, version) =>
    version < firstVersion;

const ifEqualTo =
  (defaultValue: unknown): OmissionRule =>
  (value) =>
    value === defaultValue;

/**
 * When to leave a field out of the JSON. Blumfeld's decoders return every field, but Java omits
 * those that the record's version lacks, and tagged fields with their default value.
 */
const OMISSION_RULE_BY_FIELD: Readonly<Record<string, OmissionRule>> = {
  'OffsetCommit.leaderEpoch': before(3),
  'OffsetCommit.expireTimestamp': (_value, version) => version !== 1,
  'OffsetCommit.topicId': ifEqualTo(ZERO_UUID),
  'GroupMetadata.currentStateTimestamp': before(2),
  'GroupMetadata.groupInstanceId': before(3),
  'GroupMetadata.rebalanceTimeout': before(1),
  'TransactionLog.previousProducerId': ifEqualTo(-1n),
  'TransactionLog.nextProducerId': ifEqualTo(-1n),
  'TransactionLog.nextProducerEpoch': ifEqualTo(-1),
  'TransactionLog.clientTransactionVersion': ifEqualTo(0),
  'ShareSnapshot.deliveryCompleteCount': ifEqualTo(-1),
  'ShareUpdate.deliveryCompleteCount': ifEqualTo(-1),
  'ShareGroupTargetAssignmentMetadata.assignmentTimestamp': ifEqualTo(0n),
};

/**
 * Formats a decoded record as JSON. The record's type is read from the start of `keyBytes`, and its
 * version from that of `valueBytes`.
 */
export function formatCoordinatorJson(
  { kind, key, value }: DecodedRecord,
  keyBytes: Buffer,
  valueBytes: Buffer | null,
): string {
  const version = valueBytes?.readInt16BE() ?? 0;

  const formatField = ([name, fieldValue]: [string, unknown]): string[] => {
    const isOmitted = getOwnValue(OMISSION_RULE_BY_FIELD, `${kind}.${name}`);
    if (name === 'unknownTags' || isOmitted?.(fieldValue, version) === true) return [];
    if (name !== 'transactionStatus') return [`"${name}":${formatData(fieldValue)}`];

    const status = fieldValue as number;
    return [`"${name}":"${TRANSACTION_STATE_NAMES[status] ?? status}"`];
  };

  const formatData = (data: unknown): string => {
    if (typeof data === 'string') return printString(data);
    if (typeof data === 'bigint') return String(data);
    if (typeof data !== 'object' || data === null) return JSON.stringify(data);
    if (Buffer.isBuffer(data)) return `"${data.toString('base64')}"`;
    if (Array.isArray(data)) return `[${data.map(formatData).join()}]`;
    return `{${Object.entries(data).flatMap(formatField).join()}}`;
  };

  return formatData({
    key: { type: keyBytes.readInt16BE(), data: key },
    value: valueBytes === null ? null : { version, data: value },
  });
}
