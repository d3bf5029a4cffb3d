/**
 * Lets tests move the clock of brokers. The clock waits for their pending disk writes and
 * compactions, and client requests are held back while it moves.
 */
import { createRequestGate } from '../../lab/gate.ts';
import type { LogDirectory } from '../../log/directories/log-directory.ts';
import type { Clock } from '../../world/clock.ts';
import { MovableSystemClock } from '../../world/machine-time.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { VirtualClock } from '../../world/virtual-clock.ts';
import type { RunningBroker } from '../../broker/composition.ts';

export type ClockControlledBroker = Pick<
  RunningBroker,
  'services' | 'intercept' | 'extendClientTimeouts' | 'worstCase'
>;

/**
 * APIs between brokers. If these requests waited too, replication would stop, and writes with
 * acks=all would hang.
 */
const INTER_BROKER_APIS: ReadonlySet<string> = new Set([
  'fetch',
  'listOffsets',
  'offsetForLeaderEpoch',
  'addPartitionsToTxn',
  'writeTxnMarkers',
]);

/**
 * Returns the clock that tests advance: `clock` itself if it is virtual, or else a wrapper that
 * moves the system clock. While the wrapper moves, only requests of `exemptApis` are handled.
 */
export function createTestClock(
  clock: Clock,
  getBrokers: () => readonly ClockControlledBroker[],
  exemptApis: ReadonlySet<string> = new Set(),
): VirtualClock {
  const testClock = toAdvanceableClock(clock, getBrokers, exemptApis);
  // Runs before each advance with `keepMembers`, in which group members must not time out.
  testClock.beforeKeeping((ms) =>
    getBrokers().forEach((broker) => broker.extendClientTimeouts(ms)),
  );
  return testClock;
}

function toAdvanceableClock(
  clock: Clock,
  getBrokers: () => readonly ClockControlledBroker[],
  exemptApis: ReadonlySet<string>,
): VirtualClock {
  if (clock instanceof VirtualClock) return clock;
  if (!(clock instanceof NodeClock)) {
    throw new Error('this broker was started with a custom clock; move that clock directly');
  }

  return new MovableSystemClock(clock, {
    isBusy: () => getBrokers().some(({ services }) => services.logDirectories.some(isDiskBusy)),
    pauseRequests: () => {
      // The middleware holds requests back until `open` is called.
      const { middleware, open } = createRequestGate(({ servedApi }) =>
        exemptApis.has(servedApi.name),
      );
      const removeCallbacks = getBrokers().map((broker) => broker.intercept(middleware));
      return () => {
        for (const remove of removeCallbacks) remove();
        open();
      };
    },
  });
}

export const createClusterTestClock = (
  clock: Clock,
  getBrokers: () => readonly ClockControlledBroker[],
): VirtualClock => createTestClock(clock, getBrokers, INTER_BROKER_APIS);

function isDiskBusy(directory: LogDirectory): boolean {
  if (directory.failure !== undefined) return false;

  for (const log of directory.listActivePartitionLogs()) {
    if (log.writtenOffset < log.logEndOffset || log.compactionGate.isCompacting) return true;
  }
  return false;
}
