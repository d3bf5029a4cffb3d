/**
 * Removes expired delegation tokens. Loaded only by a controller with a
 * `delegation.token.secret.key`.
 */
import type { Controller } from '../../host/metadata/controller.ts';
import type { BrokerConfigs } from '../../config/reader.ts';
import type { Clock, Timer } from '../../world/clock.ts';
import type { Logger } from '../../server/logger.ts';

export interface TokenExpiryOptions {
  readonly controller: Pick<Controller, 'submit'>;
  readonly settings: BrokerConfigs;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * Runs every `delegation.token.expiry.check.interval.ms`, until the returned function is called or
 * the controller fails.
 */
export function scheduleExpiredTokenRemoval({
  controller,
  settings,
  clock,
  log,
}: TokenExpiryOptions): () => void {
  const intervalMs = settings.long('delegation.token.expiry.check.interval.ms');
  let timer: Timer | undefined;
  let isStopped = false;

  const removeExpiredTokens = async (): Promise<void> => {
    for (const { tokenId, owner } of await controller.submit('removeExpiredTokens', null)) {
      log.info(`Delegation token expired for token: ${tokenId} for owner: ${owner}`);
    }
    scheduleNext();
  };

  const scheduleNext = (): void => {
    if (isStopped) return;
    // A failure ends the checks silently. It occurs only if the controller is no longer active.
    timer = clock.after(intervalMs, () => {
      removeExpiredTokens().catch(() => undefined);
    });
  };

  scheduleNext();
  return () => {
    isStopped = true;
    timer?.cancel();
  };
}
