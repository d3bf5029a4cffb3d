/**
 * The periodic tasks of the active controller: fencing silent brokers, and electing leaders of
 * partitions.
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import type { MetadataLog } from '../../host/metadata/metadata-log.ts';
import type { Clock, Timer } from '../../world/clock.ts';
import type { StorageOptions } from './cluster-node.ts';
import { logElections } from './election-log.ts';

/** Sets up the periodic tasks, so that they run while this node is the active controller. */
export function runControllerTasks(
  { settings, world: { clock }, loggers }: StorageOptions,
  controller: MetadataLog,
): void {
  const log = loggers.getLogger('kafka.network.SocketServer');
  logElections(controller, log, () => controller.isActive);

  const scheduleWhileActive = (intervalMs: number, run: () => Promise<unknown>): void =>
    controller.runWhileActive(() => runPeriodically(clock, intervalMs, run));

  // Checks twice per heartbeat interval, so that a broker is fenced soon after its session has
  // expired.
  const intervalMs = Math.max(1, settings.int('broker.heartbeat.interval.ms') / 2);
  scheduleWhileActive(intervalMs, async () => {
    for (;;) {
      const { fencedBrokerId: brokerId } = await controller.submit('fenceStaleBroker', {
        intervalMs,
      });
      if (brokerId === undefined) return;
      log.warn(
        `broker ${brokerId} has sent no heartbeat for its session timeout and is fenced: other brokers lead its partitions`,
      );
    }
  });

  scheduleWhileActive(settings.long('unclean.leader.election.interval.ms'), () =>
    controller.submit('electUncleanLeaders', null),
  );
  if (settings.boolean('auto.leader.rebalance.enable')) {
    scheduleWhileActive(settings.long('leader.imbalance.check.interval.seconds') * 1000, () =>
      controller.submit('balanceLeaders', null),
    );
  }
}

/**
 * Repeats `run` until the returned function is called, or until `run` rejects because the
 * controller is no longer active.
 */
function runPeriodically(
  clock: Clock,
  intervalMs: number,
  run: () => Promise<unknown>,
): () => void {
  let timer: Timer | undefined;
  let isStopped = false;

  const scheduleNext = (): void => {
    if (isStopped) return;
    timer = clock.after(intervalMs, () =>
      assertNeverRejects(run().then(scheduleNext, () => undefined)),
    );
  };

  scheduleNext();
  return () => {
    isStopped = true;
    timer?.cancel();
  };
}
