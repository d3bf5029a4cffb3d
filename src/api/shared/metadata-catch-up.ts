/**
 * Waits until a broker's copy of the metadata has all acknowledged changes. The control interface
 * promises this. So do brokers with ZooKeeper, which read and write configs, ACLs and quotas there.
 */
import { withTimeoutFallback } from '../../world/pause.ts';
import type { BrokerServices } from '../context.ts';

/** Without a controller, the broker still responds, with the metadata that it has. */
export const METADATA_CATCH_UP_TIMEOUT_MS = 3000;

/** Resolves with false if the broker has not caught up in time. */
export function waitForMetadataCatchUp({
  controller,
  clock,
}: Pick<BrokerServices, 'controller' | 'clock'>): Promise<boolean> | undefined {
  const catchUpPromise = controller.upToDate?.().then(() => true);
  if (catchUpPromise === undefined) return undefined;

  return withTimeoutFallback(
    clock.steady,
    METADATA_CATCH_UP_TIMEOUT_MS,
    catchUpPromise,
    false,
  ).catch(() => false);
}
