/**
 * The lines that the formatters of Apache Kafka 3.9 print for the records of the coordinators.
 * Members and partitions keep their order in the record, while Apache Kafka prints them in the
 * order of a hash table.
 */
import { readGroupRecord, readTransactionRecord } from '../../wire/coordinator-record.ts';
import type { GroupMetadataValue } from '../../wire/generated/records/group-metadata.ts';
import type { OffsetCommitValue } from '../../wire/generated/records/offset-commit.ts';
import type { TransactionLogValue } from '../../wire/generated/records/transaction-log.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';
import { TRANSACTION_STATE_NAMES } from './coordinator-json.ts';

const formatScalaOption = (value: string | bigint | null): string =>
  value === null ? 'None' : `Some(${value})`;

export function formatOffsetLine(keyBytes: Buffer, valueBytes: Buffer | null): string {
  const record = readGroupRecord(keyBytes, valueBytes);
  if (record?.kind !== 'OffsetCommit' && record?.kind !== 'LegacyOffsetCommit') return '';

  const { key, value } = record;
  const text = value === null ? 'NULL' : formatOffset(value);
  return `[${key.group},${key.topic},${key.partition}]::${text}\n`;
}

function formatOffset(value: Partial<OffsetCommitValue>): string {
  const { leaderEpoch = -1, expireTimestamp = -1n } = value;
  const fields = [
    `offset=${value.offset}`,
    `leaderEpoch=${leaderEpoch === -1 ? 'Optional.empty' : `Optional[${leaderEpoch}]`}`,
    `metadata=${value.metadata}`,
    `commitTimestamp=${value.commitTimestamp}`,
    `expireTimestamp=${formatScalaOption(expireTimestamp === -1n ? null : expireTimestamp)}`,
  ];
  return `OffsetAndMetadata(${fields.join(', ')})`;
}

export function formatGroupLine(keyBytes: Buffer, valueBytes: Buffer | null): string {
  const record = readGroupRecord(keyBytes, valueBytes);
  if (record?.kind !== 'GroupMetadata') return '';

  const { key, value } = record;
  const version = valueBytes?.readInt16BE() ?? 0;
  return `${key.group}::${value === null ? 'NULL' : formatGroup(key.group, value, version)}\n`;
}

function formatGroup(groupId: string, group: GroupMetadataValue, version: number): string {
  const members = group.members.map((member) => {
    const memberFields = [
      `memberId=${member.memberId}`,
      `groupInstanceId=${formatScalaOption(member.groupInstanceId)}`,
      `clientId=${member.clientId}`,
      `clientHost=${member.clientHost}`,
      `sessionTimeoutMs=${member.sessionTimeout}`,
      `rebalanceTimeoutMs=${version === 0 ? member.sessionTimeout : member.rebalanceTimeout}`,
      `supportedProtocols=List(${group.protocol})`,
    ];
    return `${member.memberId} -> MemberMetadata(${memberFields.join(', ')})`;
  });

  const fields = [
    `groupId=${groupId}`,
    `generation=${group.generation}`,
    `protocolType=${formatScalaOption(group.protocolType === '' ? null : group.protocolType)}`,
    `currentState=${members.length === 0 ? 'Empty' : 'Stable'}`,
    `members=HashMap(${members.join(', ')})`,
  ];
  return `GroupMetadata(${fields.join(', ')})`;
}

export function formatTransactionLine(keyBytes: Buffer, valueBytes: Buffer | null): string {
  const record = readTransactionRecord(keyBytes, valueBytes);
  if (record === undefined) return `unknown::version=${keyBytes.readInt16BE()}\n`;

  const { transactionalId } = record.key;
  const text = record.value === null ? 'NULL' : formatTransaction(transactionalId, record.value);
  return `${transactionalId}::${text}\n`;
}

function formatTransaction(transactionalId: string, value: TransactionLogValue): string {
  const state = TRANSACTION_STATE_NAMES[value.transactionStatus];
  if (state === undefined) throw new Error(`unknown transaction state ${value.transactionStatus}`);

  const topics = state === 'Empty' ? [] : (value.transactionPartitions ?? []);
  const partitions = topics.flatMap(({ topic, partitionIds }) =>
    partitionIds.map((partition) => formatPartitionName(topic, partition)),
  );

  const fields = [
    `transactionalId=${transactionalId}`,
    `producerId=${value.producerId}`,
    `producerEpoch=${value.producerEpoch}`,
    `txnTimeoutMs=${value.transactionTimeoutMs}`,
    `state=${state}`,
    'pendingState=None',
    `topicPartitions=HashSet(${partitions.join(', ')})`,
    `txnStartTimestamp=${value.transactionStartTimestampMs}`,
    `txnLastUpdateTimestamp=${value.transactionLastUpdateTimestampMs}`,
  ];
  return `TransactionMetadata(${fields.join(', ')})`;
}
