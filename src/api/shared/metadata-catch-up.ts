/**
 * Waits until a broker's copy of the metadata has all changes that the controller has acknowledged.
 * Blumfeld's control interface needs this for up-to-date reads. So do imitated releases with
 * ZooKeeper, whose brokers read configs, ACLs and quotas directly from ZooKeeper.
 */
import { withTimeoutFallback } from '../../world/pause.ts';
import type { BrokerServices } from '../context.ts';

/**
 * The longest wait for the metadata, for example without a controller. After it, the broker
 * responds with the metadata that it has.
 */
export const METADATA_CATCH_UP_TIMEOUT_MS = 3000;

/**
 * Resolves with true once the broker has caught up, and with false after a timeout or a failure.
 * Returns undefined if there is nothing to wait for.
 */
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
