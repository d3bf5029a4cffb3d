/**
 * Lets the schema registry and `tail` wait while topics are replaced. They have no connection whose
 * requests could be held.
 */
import type { Dispatch } from '../../api/dispatching.ts';
import type { Partition } from '../../partition/partition.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { LocalBroker } from '../own-broker.ts';

const replacementByBroker = new WeakMap<
  LocalBroker['services'],
  { readonly completion: Promise<void>; readonly complete: () => void }
>();

const resetEndOffsetsByBroker = new WeakMap<LocalBroker['services'], WeakMap<Partition, number>>();
const resetEpochByPartition = new WeakMap<Partition, number>();
const resetNumbers = new WeakMap<LocalBroker['services'], number>();
let resetCount = 0;

/**
 * Marks the broker's topics as being replaced, so that in-process readers wait. The returned
 * function ends that, and notes each partition's end offset and leader epoch. Call it before
 * clients write again.
 */
export function beginTopicReplacement({ services }: LocalBroker): () => void {
  const { promise: completion, resolve: complete } = Promise.withResolvers<void>();
  replacementByBroker.set(services, { completion, complete });

  return () => {
    const endOffsets = new WeakMap<Partition, number>();
    resetEndOffsetsByBroker.set(services, endOffsets);
    resetCount++;
    resetNumbers.set(services, resetCount);

    services.partitions.visitAllLazily('state at reset', (partition) => {
      if (partition.unavailabilityError === ErrorCode.NONE) {
        endOffsets.set(partition, partition.log.logEndOffset);
      }
      resetEpochByPartition.set(partition, partition.leaderEpoch);
    });

    replacementByBroker.delete(services);
    complete();
  };
}

/**
 * Returns a promise for the end of the reset or restore in progress; undefined if there is none.
 */
export const getPendingTopicReplacement = (
  services: LocalBroker['services'],
): Promise<void> | undefined => replacementByBroker.get(services)?.completion;

/** The ends that the partitions had after the latest reset or restore. */
export const getEndOffsetsAtReset = (
  services: LocalBroker['services'],
): WeakMap<Partition, number> | undefined => resetEndOffsetsByBroker.get(services);

/**
 * Returns the end offset and leader epoch that a replica had after the latest reset or restore.
 * Undefined if the broker did not have this replica then.
 */
export function getReplicaStateAtReset(
  services: LocalBroker['services'],
  topic: string,
  index: number,
) {
  const partition = services.partitions.find(topic, index);
  if (partition === undefined) return undefined;

  const endOffset = getEndOffsetsAtReset(services)?.get(partition);
  return endOffset === undefined
    ? undefined
    : { index, endOffset, leaderEpoch: resetEpochByPartition.get(partition) ?? 0 };
}

/**
 * Returns the number of the broker's latest reset or restore, or 0. Later ones have higher numbers,
 * also across the brokers of this process.
 */
export const getResetNumber = (services: LocalBroker['services']): number =>
  resetNumbers.get(services) ?? 0;

export const endTopicReplacement = ({ services }: LocalBroker): void =>
  replacementByBroker.get(services)?.complete();

/**
 * Returns a view of the broker whose in-process requests wait during a reset, like those of
 * clients.
 */
export function withRequestsHeldDuringReset(broker: LocalBroker): LocalBroker {
  const { services, remoteBrokers } = broker;
  const getInternalDispatch = (): Dispatch => {
    const dispatch = broker.getInternalDispatch();
    return async (...request) => {
      await replacementByBroker.get(services)?.completion;
      return dispatch(...request);
    };
  };

  return { services, remoteBrokers, getInternalDispatch };
}
