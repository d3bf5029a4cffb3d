/**
 * Waits until a broker's copy of the metadata has all acknowledged changes. Blumfeld's control
 * interface promises such reads. So do imitated releases with ZooKeeper, whose brokers read
 * configs, ACLs and quotas directly from ZooKeeper.
 */
import { withTimeoutFallback } from '../../world/pause.ts';
import type { BrokerServices } from '../context.ts';

/**
 * After this time, for example without a controller, the broker responds with the metadata that it
 * has.
 */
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
