/** Sends the requests of a transactional producer in all versions of the protocol, and interprets the responses. */
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import type { Client, Role } from './client.ts';
import { modelOf, type Target, type TopicModel } from './cluster-model.ts';
import type { SentRecord } from './partition-model.ts';
import { atVersion } from './producer.ts';
import type { Attempt, Identity, TransactionalId } from './transaction-model.ts';
import type { Ending } from './transaction-log.ts';
import { Violation } from './violation.ts';

/**
 * In the `explicit` protocol, a producer adds each partition to the transaction before it writes to it, and keeps its epoch. In
 * the `implicit` protocol (KIP-890), a write adds the partition, and every EndTxn increases the epoch.
 */
export type Protocol = 'explicit' | 'implicit';

/** `again` means that the request failed but can be retried. `unknown` means that the broker may have processed the request. */
export type Outcome = 'done' | 'again' | 'refused' | 'unknown';

const AGAIN: ReadonlySet<number> = new Set([
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.CONCURRENT_TRANSACTIONS,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.MESSAGE_TOO_LARGE,
  // The leader could not verify the transaction with the coordinator, so it appended nothing.
  ErrorCode.NOT_ENOUGH_REPLICAS,
]);
const UNKNOWN: ReadonlySet<number> = new Set([
  // The leader may have appended the records, and then lost its leadership before they were committed.
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.REQUEST_TIMED_OUT,
  ErrorCode.KAFKA_STORAGE_ERROR,
]);
const REFUSED: ReadonlySet<number> = new Set([
  ErrorCode.INVALID_PRODUCER_EPOCH,
  ErrorCode.INVALID_PRODUCER_ID_MAPPING,
  ErrorCode.INVALID_TXN_STATE,
  ErrorCode.PRODUCER_FENCED,
  ErrorCode.TRANSACTION_ABORTABLE,
]);
const TIMEOUT_MS = 30_000;

function outcomeOf(errorCode: number | undefined, what: string): Outcome {
  if (errorCode === undefined) return 'unknown';
  if (errorCode === ErrorCode.NONE) return 'done';
  if (AGAIN.has(errorCode)) return 'again';
  if (UNKNOWN.has(errorCode)) return 'unknown';
  if (REFUSED.has(errorCode)) return 'refused';
  throw new Violation(`${what} returned error ${errorCode}`);
}

/** Combines the outcomes of several partitions into the worst one. */
export function worst(outcomes: readonly Outcome[]): Outcome {
  return (['refused', 'unknown', 'again'] as const).find((one) => outcomes.includes(one)) ?? 'done';
}

const coordinatorOf = ({ name }: TransactionalId): Role => ({ transactionalId: name });

export async function askForProducer(
  client: Client,
  id: TransactionalId,
  transactionTimeoutMs: number,
  expected: Identity | undefined,
): Promise<{ readonly outcome: Outcome; readonly identity: Identity }> {
  const apiVersion = client.random.between(expected === undefined ? 0 : 3, 5);
  const request = { transactionalId: id.name, transactionTimeoutMs, ...expected };
  const answer = await client.ask(coordinatorOf(id), 'initProducerId', apiVersion, request);
  const outcome = outcomeOf(answer?.errorCode, `${client.name}: InitProducerId`);
  return {
    outcome,
    identity: { producerId: Number(answer?.producerId ?? -1), producerEpoch: answer?.producerEpoch ?? -1 },
  };
}

export async function askToAdd(client: Client, { id, identity }: Attempt, targets: readonly Target[]): Promise<Outcome> {
  const v3AndBelowTopics = byTopic(targets, (target) => target).map(([{ name }, those]) => ({
    name,
    partitions: those.map(({ index }) => index),
  }));
  const request = {
    v3AndBelowTransactionalId: id.name,
    v3AndBelowProducerId: identity.producerId,
    v3AndBelowProducerEpoch: identity.producerEpoch,
    v3AndBelowTopics,
  };
  const answer = await client.ask(coordinatorOf(id), 'addPartitionsToTxn', client.random.between(0, 3), request);
  const errorCode = answer?.resultsByTopicV3AndBelow[0]?.resultsByPartition[0]?.partitionErrorCode;
  return outcomeOf(errorCode, `${client.name}: AddPartitionsToTxn`);
}

export async function askToAddOffsets(client: Client, { id, identity }: Attempt): Promise<Outcome> {
  const request = { transactionalId: id.name, ...identity, groupId: id.group };
  const answer = await client.ask(coordinatorOf(id), 'addOffsetsToTxn', client.random.between(0, 4), request);
  return outcomeOf(answer?.errorCode, `${client.name}: AddOffsetsToTxn`);
}

function byTopic<T>(all: readonly T[], targetOf: (one: T) => Target): readonly (readonly [TopicModel, readonly T[]])[] {
  const topics = [...new Set(all.map((one) => targetOf(one).topic))];
  return topics.map((topic) => [topic, all.filter((one) => targetOf(one).topic === topic)]);
}

export interface Batch {
  readonly target: Target;
  readonly records: readonly SentRecord[];
  readonly baseSequence: number;
}

interface Written {
  readonly batch: Batch;
  readonly outcome: Outcome;
  readonly baseOffset: number;
}

/** Writes batches to several partitions. Returns the outcome of each batch, and its offset if the write succeeded. */
export async function askToWrite(
  client: Client,
  protocol: Protocol,
  attempt: Attempt,
  batches: readonly Batch[],
): Promise<readonly Written[]> {
  const parts = await client.groupedByBroker(batches, ({ target }) => target);
  return (await Promise.all(parts.map((part) => writePart(client, protocol, attempt, part)))).flat();
}

async function writePart(
  client: Client,
  protocol: Protocol,
  { id, identity }: Attempt,
  batches: readonly Batch[],
): Promise<readonly Written[]> {
  const [first] = batches;
  if (first === undefined) return [];
  const apiVersion = protocol === 'implicit' ? client.version('produce', 12, 13) : client.version('produce', 3, 11);
  const request = {
    transactionalId: id.name,
    acks: -1,
    timeoutMs: TIMEOUT_MS,
    topicData: byTopic(batches, ({ target }) => target).map(([topic, those]) => ({
      name: topic.name,
      topicId: topic.id,
      partitionData: those.map((batch) => ({ index: batch.target.index, records: bytesOf(batch, identity) })),
    })),
  };
  const answer = await client.ask(first.target, 'produce', apiVersion, atVersion(request, apiVersion));
  return batches.map((batch) => {
    const { topic, index } = batch.target;
    const found = answer?.responses
      .find((one) => (apiVersion >= 13 ? one.topicId === topic.id : one.name === topic.name))
      ?.partitionResponses.find((one) => one.index === index);
    if (answer !== undefined && found === undefined) throw new Violation(`${client.name}: no answer for ${topic.name}-${index}`);
    // A replica that starts after deleted records may know only a producer's marker. As in Apache Kafka, it expects sequence 0.
    const isForgotten = found?.errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER && modelOf(batch.target).deletedTo > 0;
    const what = `${client.name}: Produce of sequence ${batch.baseSequence} to ${topic.name}-${index}`;
    const outcome = isForgotten && !client.world.isSingle ? 'unknown' : outcomeOf(found?.errorCode, what);
    return { batch, outcome, baseOffset: Number(found?.baseOffset ?? -1) };
  });
}

function bytesOf({ records, baseSequence }: Batch, identity: Identity): Buffer {
  return buildBatch({
    baseOffset: 0,
    partitionLeaderEpoch: -1,
    transactional: true,
    ...identity,
    baseSequence,
    records: records.map(({ key, value, timestamp }) => ({
      key: key === null ? null : Buffer.from(key),
      value: Buffer.from(value, 'latin1'),
      timestamp,
    })),
  });
}

export async function askToCommitOffsets(
  client: Client,
  protocol: Protocol,
  { id, identity }: Attempt,
  offsets: readonly { readonly target: Target; readonly offset: number; readonly metadata: string }[],
): Promise<Outcome> {
  const apiVersion = protocol === 'implicit' ? client.version('txnOffsetCommit', 5, 6) : client.random.between(0, 4);
  const topics = byTopic(offsets, ({ target }) => target).map(([topic, those]) => ({
    ...(apiVersion >= 6 ? { topicId: topic.id } : { name: topic.name }),
    partitions: those.map(({ target, offset, metadata }) => ({
      partitionIndex: target.index,
      committedOffset: offset,
      committedMetadata: metadata,
    })),
  }));
  const request = { transactionalId: id.name, ...identity, groupId: id.group, topics };
  const answer = await client.ask({ group: id.group }, 'txnOffsetCommit', apiVersion, request);
  if (answer === undefined) return 'unknown';
  const errors = answer.topics.flatMap(({ partitions }) => partitions.map(({ errorCode }) => errorCode));
  if (errors.length !== offsets.length)
    throw new Violation(`${client.name}: TxnOffsetCommit answers ${errors.length} partitions`);
  return worst(errors.map((errorCode) => outcomeOf(errorCode, `${client.name}: TxnOffsetCommit`)));
}

export async function askToEnd(
  client: Client,
  protocol: Protocol,
  { id, identity }: Attempt,
  ending: Ending,
): Promise<{ readonly outcome: Outcome; readonly identity: Identity }> {
  const apiVersion = protocol === 'implicit' ? 5 : client.random.between(0, 4);
  const request = { transactionalId: id.name, ...identity, committed: ending === 'Commit' };
  const answer = await client.ask(coordinatorOf(id), 'endTxn', apiVersion, request);
  const outcome = outcomeOf(answer?.errorCode, `${client.name}: EndTxn`);
  const { producerId = -1n, producerEpoch = -1 } = answer ?? {};
  return { outcome, identity: protocol === 'implicit' ? { producerId: Number(producerId), producerEpoch } : identity };
}
