/**
 * Lets producers continue after a reset or a restore. A producer keeps its id, its epoch and its sequence numbers, and most
 * clients cannot recover if the broker has forgotten them or remembers older ones.
 */
import type { BrokerServices } from '../../api/context.ts';
import { EPOCH_BUMP_VERSION, NO_PARTITIONS, type Transaction } from '../../machine/transaction/transaction.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';

/** The state of a transactional id without its partitions, which is plain JSON. */
export interface FormerProducer extends Omit<Transaction, 'partitions'> {
  readonly transactionalId: string;
  /** Whether its open transaction has lost records, and must not be committed. */
  readonly isInterrupted: boolean;
}

/** The latest write of an open transaction to a partition. */
export interface OpenWrite {
  readonly producerId: number;
  /** Tells this write from all others. */
  readonly mark: string;
}

/** Resolves when `isDone` returns true. */
export type Until = (what: string, isDone: () => boolean | Promise<boolean>) => Promise<void>;

const ALL = { producerIds: new Set<number>(), states: undefined, durationMs: -1, matches: () => true };
const NOT_LOADED: readonly ErrorCode[] = [ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, ErrorCode.NOT_COORDINATOR];

/** The transactional ids that this broker coordinates. */
export async function formerProducers({ transactions }: BrokerServices, until: Until): Promise<readonly FormerProducer[]> {
  let ids: readonly string[] = [];
  await until('loaded its transactions', async () => {
    const listed = await transactions.list(ALL);
    ids = listed.transactions.map(({ transactionalId }) => transactionalId);
    return listed.error !== ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
  });
  const described = ids.map(async (transactionalId) => {
    const { description } = await transactions.describe(transactionalId);
    if (description === undefined) return [];
    const { partitions: _deleted, ...stored } = description.transaction;
    const isInterrupted = transactions.isInterrupted(transactionalId);
    const isStillOpen = stored.state === 'CompleteAbort' && isInterrupted;
    return [{ transactionalId, ...stored, state: isStillOpen ? 'Ongoing' : stored.state, isInterrupted }];
  });
  return (await Promise.all(described)).flat();
}

/** The writes in the partitions that this broker leads. */
export function openWrites({ partitions }: BrokerServices): readonly OpenWrite[] {
  return Array.from(partitions.listAll()).flatMap((partition) => {
    if (!partition.isLeader) return [];
    const open = Array.from(partition.log.producerState.entries()).filter((one) => one.currentTxnFirstOffset >= 0);
    return open.map(({ producerId, currentTxnFirstOffset, lastBatch, lastTimestamp }) => ({
      producerId,
      mark: [producerId, partition.name, currentTxnFirstOffset, lastBatch?.lastSequence, lastTimestamp].join(' '),
    }));
  });
}

/** An open transaction stays whole only if the restored snapshot has exactly its writes. */
export function withLosses(
  producers: readonly FormerProducer[],
  before: readonly OpenWrite[],
  after: readonly OpenWrite[],
): readonly FormerProducer[] {
  const marksOf = (writes: readonly OpenWrite[], producerId: number): string =>
    writes
      .flatMap((one) => (one.producerId === producerId ? [one.mark] : []))
      .sort()
      .join();
  return producers.map((producer) => {
    if (producer.state !== 'Ongoing') return producer;
    const marks = marksOf(before, producer.producerId);
    return marks !== '' && marks === marksOf(after, producer.producerId) ? producer : { ...producer, isInterrupted: true };
  });
}

/** `former`: those of all brokers, because the coordinator of an id may be another broker now. */
export async function resumeProducers(services: BrokerServices, former: readonly FormerProducer[], until: Until): Promise<void> {
  const { transactions, partitions, nodeId } = services;
  // With transaction version 2, sequence numbers start at 0 in each transaction.
  const continuing = former.filter(({ state, clientVersion }) => state === 'Ongoing' || clientVersion < EPOCH_BUMP_VERSION);
  const epochs = new Map(continuing.map(({ producerId, producerEpoch }) => [producerId, producerEpoch]));
  for (const partition of partitions.listAll())
    if (partition.failure === ErrorCode.NONE) partition.log.producerState.allowSequenceGap(epochs);
  await Promise.all(
    former.map(({ transactionalId, isInterrupted, ...state }) =>
      until(`loaded transactional id ${transactionalId}`, async () => {
        const coordinator = await transactions.topic.coordinatorOf(transactionalId);
        if (coordinator.nodeId !== nodeId) return true;
        const transaction = { ...state, partitions: NO_PARTITIONS };
        return !NOT_LOADED.includes(await transactions.resume(transactionalId, transaction, isInterrupted));
      }),
    ),
  );
}
