/** Reads partitions from given offsets without a group, which changes nothing on the brokers. */
import type { KafkaClient } from '../../client/kafka-client.ts';
import { type Topic, topicsOf } from '../../client/metadata.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { FetchResponsePartitionData } from '../../wire/generated/fetch.ts';
import { batchesOf, type RecordBatch, wholeBatches } from '../../wire/record-batch.ts';
import { recordsOf } from '../../wire/record.ts';
import { Refusal } from '../../wire/refusal.ts';
import { refusal } from './failure.ts';
import type { TopicRecord } from './record-format.ts';
import { offsetsOf } from './start-position.ts';

export const READ_UNCOMMITTED = 0;
export const READ_COMMITTED = 1;

const MAX_WAIT_MS = 500;
const MAX_BYTES = 16 * 1024 * 1024;
const PARTITION_MAX_BYTES = 1024 * 1024;
const RETRY_MS = 200;

/** Errors after a leader change or during an election. */
const MOVED: readonly number[] = [
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.LEADER_NOT_AVAILABLE,
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.UNKNOWN_LEADER_EPOCH,
  ErrorCode.REPLICA_NOT_AVAILABLE,
];

export interface ReaderOptions {
  /** The next offset of each partition. */
  readonly from: ReadonlyMap<number, number>;
  /** The offset at which to stop in each partition. If undefined, the reader continues with new records. */
  readonly until: ReadonlyMap<number, number> | undefined;
  readonly isolationLevel: number;
  /** How long a leader waits for new records. If none arrive in that time, an empty list is yielded. */
  readonly maxWaitMs?: number;
}

/** Yields the records of each partition in a Fetch response, in order. Throws Failure. */
export async function* recordsFrom(client: KafkaClient, topic: Topic, o: ReaderOptions): AsyncGenerator<TopicRecord[]> {
  const next = new Map(o.from);
  const isLeft = (partition: number): boolean =>
    o.until === undefined || (next.get(partition) ?? 0) < (o.until.get(partition) ?? 0);
  let now = topic;
  let deadline = client.deadline();
  for (let left = [...next.keys()]; (left = left.filter(isLeft)).length > 0; ) {
    let hasMoved = false;
    let isSilent = true;
    const leaders = [...byLeader(now, left)];
    const answers = leaders.map(([leader, partitions]) => fetch(client, leader, now.name, partitions, next, o));
    for (const answer of await Promise.allSettled(answers)) {
      if (answer.status === 'rejected') {
        if (!(answer.reason instanceof Refusal && answer.reason.kind === 'unavailable') || deadline.isOver())
          throw answer.reason as Error;
        hasMoved = true;
        continue;
      }
      for (const data of answer.value) {
        const { partitionIndex: partition, errorCode } = data;
        const position = next.get(partition) ?? 0;
        if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) {
          next.set(partition, (await offsetsOf(client, now, [partition], 'earliest')).get(partition) ?? position);
        } else if (MOVED.includes(errorCode) && !deadline.isOver()) {
          hasMoved = true;
        } else if (errorCode !== 0) {
          throw refusal(`Partition ${partition} of topic ${now.name}`, errorCode);
        } else {
          const read = readFrom(data, position, o.until?.get(partition) ?? Infinity);
          next.set(partition, read.next);
          if (read.records.length === 0) continue;
          isSilent = false;
          yield read.records.map((one) => ({ topic: now.name, partition, ...one }));
        }
      }
    }
    if (isSilent) yield [];
    if (hasMoved) {
      await client.pause(RETRY_MS);
      now = (await topicsOf(client, [now.name]))[0] ?? now;
    } else {
      deadline = client.deadline();
    }
  }
}

/** Partition numbers by leader. */
function byLeader(topic: Topic, partitions: readonly number[]): Map<number, number[]> {
  const groups = new Map<number, number[]>();
  for (const { partitionIndex, leaderId, errorCode } of topic.partitions) {
    if (!partitions.includes(partitionIndex)) continue;
    if (leaderId < 0)
      throw refusal(`Partition ${partitionIndex} of topic ${topic.name}`, errorCode || ErrorCode.LEADER_NOT_AVAILABLE);
    groups.set(leaderId, [...(groups.get(leaderId) ?? []), partitionIndex]);
  }
  return groups;
}

async function fetch(
  client: KafkaClient,
  leader: number,
  topic: string,
  partitions: readonly number[],
  next: ReadonlyMap<number, number>,
  { isolationLevel, maxWaitMs = MAX_WAIT_MS }: ReaderOptions,
): Promise<FetchResponsePartitionData[]> {
  const wanted = partitions.map((partition) => ({
    partition,
    fetchOffset: next.get(partition) ?? 0,
    partitionMaxBytes: PARTITION_MAX_BYTES,
  }));
  const { responses, errorCode } = await client.broker(leader, 'fetch', {
    maxWaitMs,
    minBytes: 1,
    maxBytes: MAX_BYTES,
    isolationLevel,
    topics: [{ topic, partitions: wanted }],
  });
  if (errorCode !== 0) throw refusal(`Topic ${topic}`, errorCode);
  return responses.flatMap((response) => response.partitions);
}

type ReadRecord = Pick<TopicRecord, 'record' | 'isAppendTime'>;

/** Returns the records, without control records and records of aborted transactions. */
function readFrom(
  { records: bytes, abortedTransactions }: FetchResponsePartitionData,
  position: number,
  until: number,
): { readonly records: ReadRecord[]; readonly next: number } {
  const records: ReadRecord[] = [];
  const aborted = (abortedTransactions ?? []).toSorted((a, b) => Number(a.firstOffset - b.firstOffset));
  const open = new Set<number>();
  let next = position;
  for (const batch of batchesOf(wholeBatches(bytes ?? Buffer.alloc(0)))) {
    while (aborted.length > 0 && Number(aborted[0]?.firstOffset) <= batch.lastOffset)
      open.add(Number(aborted.shift()?.producerId));
    next = Math.max(next, batch.lastOffset + 1);
    if (batch.isControl) open.delete(batch.producerId);
    else if (!(isTransactional(batch) && open.has(batch.producerId)))
      for (const record of recordsOf(batch))
        if (record.offset >= position && record.offset < until)
          records.push({ record, isAppendTime: batch.timestampType === 'LogAppendTime' });
  }
  return { records, next };
}

const isTransactional = (batch: RecordBatch): boolean => batch.magic === 2 && batch.isTransactional;
