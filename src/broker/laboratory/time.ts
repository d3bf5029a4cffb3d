/** Moves the clock of brokers for tests. The clock waits for their disks, and client requests wait while it moves. */
import { createRequestGate } from '../../lab/gate.ts';
import type { Partitions } from '../../partition/partitions.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Clock } from '../../world/clock.ts';
import { MachineTime } from '../../world/machine-time.ts';
import { NodeClock } from '../../world/node-clock.ts';
import { VirtualClock } from '../../world/virtual-clock.ts';
import type { RunningBroker } from '../composition.ts';

export type Timed = Pick<RunningBroker, 'services' | 'intercept' | 'keepClients' | 'worstCase'>;

/** APIs between brokers. If these requests waited too, replication would stop, and writes with acks=all would hang. */
const OF_BROKERS: ReadonlySet<string> = new Set([
  'fetch',
  'listOffsets',
  'offsetForLeaderEpoch',
  'addPartitionsToTxn',
  'writeTxnMarkers',
]);

/** `passing`: APIs whose requests are handled even while the clock moves. */
export function timeOf(clock: Clock, brokers: () => readonly Timed[], passing: ReadonlySet<string> = new Set()): VirtualClock {
  const time = movable(clock, brokers, passing);
  time.beforeKeeping((ms) => brokers().forEach((broker) => broker.keepClients(ms)));
  return time;
}

function movable(clock: Clock, brokers: () => readonly Timed[], passing: ReadonlySet<string>): VirtualClock {
  if (clock instanceof VirtualClock) return clock;
  if (!(clock instanceof NodeClock)) throw new Error('this broker was started with a custom clock; move that clock directly');
  return new MachineTime(clock, {
    isBusy: () => brokers().some(({ services }) => isDiskBusy(services.partitions)),
    hold: () => {
      const { layer, open } = createRequestGate(({ servedApi }) => passing.has(servedApi.name));
      const removals = brokers().map((broker) => broker.intercept(layer));
      return () => {
        for (const remove of removals) remove();
        open();
      };
    },
  });
}

export const timeOfCluster = (clock: Clock, brokers: () => readonly Timed[]): VirtualClock => timeOf(clock, brokers, OF_BROKERS);

function isDiskBusy(partitions: Partitions): boolean {
  for (const partition of partitions.listAll()) {
    if (partition.failure !== ErrorCode.NONE) continue;
    const { log } = partition;
    if (log.writtenOffset < log.logEndOffset || log.compactionGate.isCompacting) return true;
  }
  return false;
}
