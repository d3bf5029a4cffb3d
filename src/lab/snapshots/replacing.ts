/** Lets the schema registry and `tail` wait while topics are replaced. They have no connection whose requests could be held. */
import type { Dispatch } from '../../api/dispatching.ts';
import type { Partition } from '../../partition/partition.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { OwnBroker } from '../own-broker.ts';

const replacements = new WeakMap<OwnBroker['services'], { readonly ended: Promise<void>; readonly end: () => void }>();
const latestEnds = new WeakMap<OwnBroker['services'], WeakMap<Partition, number>>();
const latestEpochs = new WeakMap<Partition, number>();
const resetNumbers = new WeakMap<OwnBroker['services'], number>();
let resetCount = 0;

/** Returns a function that ends the wait. Call it before clients write again. */
export function startReplacing({ services }: OwnBroker): () => void {
  let end = (): void => undefined;
  const ended = new Promise<void>((resolve) => (end = resolve));
  replacements.set(services, { ended, end });
  return () => {
    const ends = new WeakMap<Partition, number>();
    latestEnds.set(services, ends);
    resetNumbers.set(services, ++resetCount);
    for (const partition of services.partitions.listAll()) {
      if (partition.failure === ErrorCode.NONE) ends.set(partition, partition.log.logEndOffset);
      latestEpochs.set(partition, partition.leaderEpoch);
    }
    replacements.delete(services);
    end();
  };
}

/** Returns undefined unless topics are being replaced. */
export const replacementIn = (services: OwnBroker['services']): Promise<void> | undefined => replacements.get(services)?.ended;

/** The ends that the partitions had after the latest reset or restore. */
export const endsAtReset = (services: OwnBroker['services']): WeakMap<Partition, number> | undefined => latestEnds.get(services);

/** Undefined unless the broker has had this replica since its latest reset or restore. */
export function replicaAtReset(services: OwnBroker['services'], topic: string, index: number) {
  const partition = services.partitions.find(topic, index);
  if (partition === undefined) return undefined;
  const endOffset = endsAtReset(services)?.get(partition);
  return endOffset === undefined ? undefined : { index, endOffset, leaderEpoch: latestEpochs.get(partition) ?? 0 };
}

/** A later reset or restore has a higher number, also in another broker of this process. */
export const resetNumberOf = (services: OwnBroker['services']): number => resetNumbers.get(services) ?? 0;

export const endReplacing = ({ services }: OwnBroker): void => replacements.get(services)?.end();

/** The same broker, whose own requests wait like those of clients. */
export function heldLikeClients(broker: OwnBroker): OwnBroker {
  const { services, elsewhere } = broker;
  const ownDispatch = (): Dispatch => {
    const dispatch = broker.ownDispatch();
    return async (...request) => {
      await replacements.get(services)?.ended;
      return dispatch(...request);
    };
  };
  return { services, elsewhere, ownDispatch };
}
