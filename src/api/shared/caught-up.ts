/**
 * Brokers with ZooKeeper read and write configs, ACLs and quotas there, so they show a change as soon as it is acknowledged. A
 * broker that imitates them first waits for its copy of the metadata.
 */
import type { Services } from '../context.ts';

/** Without a controller, the broker still responds, with the metadata that it has. */
const PATIENCE_MS = 3000;

export function caughtUp({ controller, clock }: Pick<Services, 'controller' | 'clock'>): Promise<void> | undefined {
  const upToDate = controller.upToDate?.();
  if (upToDate === undefined) return undefined;
  return new Promise((resolve) => {
    const timer = (clock.steady ?? clock).after(PATIENCE_MS, resolve);
    const end = (): void => {
      timer.cancel();
      resolve();
    };
    upToDate.then(end, end);
  });
}
