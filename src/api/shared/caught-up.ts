/**
 * Waits until a broker's copy of the metadata has all acknowledged changes. The control interface promises this. So do brokers
 * with ZooKeeper, which read and write configs, ACLs and quotas there.
 */
import type { Services } from '../context.ts';

/** Without a controller, the broker still responds, with the metadata that it has. */
export const PATIENCE_MS = 3000;

/** Resolves with false if the broker has not caught up in time. */
export function caughtUp({ controller, clock }: Pick<Services, 'controller' | 'clock'>): Promise<boolean> | undefined {
  const upToDate = controller.upToDate?.();
  if (upToDate === undefined) return undefined;
  return new Promise((resolve) => {
    const timer = clock.steady.after(PATIENCE_MS, () => resolve(false));
    const end = (hasCaughtUp: boolean): void => {
      timer.cancel();
      resolve(hasCaughtUp);
    };
    upToDate.then(
      () => end(true),
      () => end(false),
    );
  });
}
