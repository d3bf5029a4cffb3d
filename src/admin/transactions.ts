/** Describes transactions, finds those that block read_committed consumers, and aborts transactions. */
import { ErrorCode } from '../wire/generated/errors.ts';
import { groupedBy } from '../basics/grouped-by.ts';
import { LATEST_TIMESTAMP } from '../wire/list-offsets-timestamp.ts';
import type { Kafka } from '../client/kafka.ts';
import { topicsOf } from '../client/metadata.ts';
import { byTopic, offsetsAt, placeOf, type TopicPartition } from '../client/partition-offsets.ts';
import { askEachBroker, refuse } from '../client/refused.ts';

const OPEN = new Set(['Ongoing', 'PrepareCommit', 'PrepareAbort', 'PrepareEpochFence']);

export const isOpen = ({ transactionState }: { readonly transactionState: string }): boolean => OPEN.has(transactionState);

/**
 * Returns undefined if no broker knows the transactional id. Asks each broker, because FindCoordinator would create the topic
 * __transaction_state.
 */
export async function transactionOf(transactionalId: string, kafka: Kafka, brokerIds?: readonly number[]) {
  for (const nodeId of brokerIds ?? (await kafka.brokerIds())) {
    const answer = await kafka.broker(nodeId, 'describeTransactions', { transactionalIds: [transactionalId] });
    const found = answer.transactionStates.find(({ errorCode }) => errorCode === ErrorCode.NONE);
    if (found !== undefined) return { ...found, coordinator: nodeId };
  }
  return undefined;
}

export interface Held extends TopicPartition {
  /** The last stable offset, where the remaining records of the oldest open transaction begin. */
  readonly stableOffset: number;
  readonly endOffset: number;
}

/** Returns the partitions in which consumers with isolation.level=read_committed wait for a transaction. */
export async function heldPartitions(partitions: readonly TopicPartition[], kafka: Kafka): Promise<readonly Held[]> {
  const [stable, ends] = await Promise.all([
    offsetsAt(kafka, partitions, LATEST_TIMESTAMP, 'read_committed'),
    offsetsAt(kafka, partitions, LATEST_TIMESTAMP),
  ]);
  return partitions.flatMap(({ topic, partition }) => {
    const place = placeOf({ topic, partition });
    const [stableOffset, endOffset] = [stable.get(place), ends.get(place)];
    if (stableOffset === undefined || endOffset === undefined || stableOffset >= endOffset) return [];
    return [{ topic, partition, stableOffset, endOffset }];
  });
}

export interface OpenTransaction {
  /** Undefined if the transaction has ended in the meantime, or if the leader of the partition does not respond. */
  readonly producerId: bigint | undefined;
  readonly transaction: Awaited<ReturnType<typeof transactionOf>>;
  readonly held: readonly Held[];
}

/** Returns the transactions that hold back partitions, one for each producer. */
export async function transactionsHolding(held: readonly Held[], kafka: Kafka): Promise<readonly OpenTransaction[]> {
  if (held.length === 0) return [];
  const producers = await producersOf(held, kafka);
  const byProducer = groupedBy(held, (one) => producers.get(placeOf(one)));
  return Promise.all(
    [...byProducer].map(async ([producerId, of]) => {
      const transaction = producerId === undefined ? undefined : await transactionOfProducer(producerId, kafka);
      return { producerId, transaction, held: of };
    }),
  );
}

/** Producers of the oldest open transactions, by `placeOf`. Omits leaders that do not respond. */
async function producersOf(held: readonly Held[], kafka: Kafka): Promise<ReadonlyMap<string, bigint>> {
  const topics = await topicsOf(kafka, [...new Set(held.map(({ topic }) => topic))]);
  const leaderOf = ({ topic, partition }: Held): number =>
    topics.find(({ name }) => name === topic)?.partitions.find((one) => one.partitionIndex === partition)?.leaderId ?? -1;
  const found = new Map<string, bigint>();
  const byLeader = groupedBy(held, leaderOf);
  await askEachBroker(byLeader.keys(), async (leader) => {
    const led = byLeader.get(leader) ?? [];
    const wanted = byTopic(led).map(([name, of]) => ({ name, partitionIndexes: of.map(({ partition }) => partition) }));
    const answer = await kafka.broker(leader, 'describeProducers', { topics: wanted });
    for (const { name, partitions } of answer.topics)
      for (const { partitionIndex, activeProducers } of partitions) {
        const place = placeOf({ topic: name, partition: partitionIndex });
        const first = led.find((one) => placeOf(one) === place)?.stableOffset ?? -1;
        // If the first records of a transaction were deleted, it starts before the last stable offset.
        const holder = activeProducers.find(({ currentTxnStartOffset: start }) => start >= 0 && start <= first);
        if (holder !== undefined) found.set(place, holder.producerId);
      }
  });
  return found;
}

/** Asks all brokers of the cluster, since any of them may coordinate the transaction. Omits brokers that do not respond. */
async function transactionOfProducer(producerId: bigint, kafka: Kafka) {
  const { brokers } = await kafka.any('metadata', { topics: [] });
  const filters = { stateFilters: [], producerIdFilters: [producerId] };
  for (const { nodeId } of brokers) {
    const answer = await kafka.broker(nodeId, 'listTransactions', filters).catch(() => undefined);
    const [known] = answer?.transactionStates ?? [];
    if (known !== undefined) return transactionOf(known.transactionalId, kafka, [nodeId]);
  }
  return undefined;
}

/**
 * Aborts the open transaction of a producer, and fences the producer. Returns false if there is no open transaction. Works like
 * `fenceProducers` of Kafka's admin client: a new producer epoch ends the transaction of the previous one.
 */
export async function abortTransaction(transactionalId: string, kafka: Kafka): Promise<boolean> {
  const found = await transactionOf(transactionalId, kafka);
  if (found === undefined || !isOpen(found)) return false;
  const request = { transactionalId, transactionTimeoutMs: 1, producerId: -1n, producerEpoch: -1 };
  const { errorCode } = await kafka.broker(found.coordinator, 'initProducerId', request);
  // The coordinator writes the abort markers after this response.
  if (errorCode !== ErrorCode.CONCURRENT_TRANSACTIONS)
    refuse(`the transaction of ${transactionalId}`, 'was not aborted', errorCode);
  return true;
}
