/**
 * Lets producers continue after a reset or a restore. A producer keeps its id, its epoch and its sequence numbers, and most
 * clients cannot recover if the broker has forgotten them or remembers older ones.
 */
import type { Services } from '../../api/context.ts';
import { EPOCH_BUMP_VERSION, NO_PARTITIONS, type Transaction } from '../../machine/transaction/transaction.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';

/** The state of a transactional id without its partitions, which is plain JSON. */
export interface FormerProducer extends Omit<Transaction, 'partitions'> {
  readonly transactionalId: string;
}

/** Resolves when `isDone` returns true. */
export type Until = (what: string, isDone: () => boolean | Promise<boolean>) => Promise<void>;

const ALL = { producerIds: new Set<number>(), states: undefined, durationMs: -1, matches: () => true };
const NOT_LOADED: readonly ErrorCode[] = [ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, ErrorCode.NOT_COORDINATOR];

/** The transactional ids that this broker coordinates. */
export async function formerProducers({ transactions }: Services, until: Until): Promise<readonly FormerProducer[]> {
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
    const isStillOpen = stored.state === 'CompleteAbort' && transactions.isInterrupted(transactionalId);
    return [{ transactionalId, ...stored, state: isStillOpen ? 'Ongoing' : stored.state }];
  });
  return (await Promise.all(described)).flat();
}

/** `former`: those of all brokers, because the coordinator of an id may be another broker now. */
export async function resumeProducers(services: Services, former: readonly FormerProducer[], until: Until): Promise<void> {
  const { transactions, partitions, nodeId } = services;
  // With transaction version 2, sequence numbers start at 0 in each transaction.
  const continuing = former.filter(({ state, clientVersion }) => state === 'Ongoing' || clientVersion < EPOCH_BUMP_VERSION);
  const epochs = new Map(continuing.map(({ producerId, producerEpoch }) => [producerId, producerEpoch]));
  for (const partition of partitions.all())
    if (partition.failure === ErrorCode.NONE) partition.log.producerState.allowGap(epochs);
  await Promise.all(
    former.map(({ transactionalId, ...state }) =>
      until(`loaded transactional id ${transactionalId}`, async () => {
        const coordinator = await transactions.topic.coordinatorOf(transactionalId);
        if (coordinator.nodeId !== nodeId) return true;
        return !NOT_LOADED.includes(await transactions.resume(transactionalId, { ...state, partitions: NO_PARTITIONS }));
      }),
    ),
  );
}
