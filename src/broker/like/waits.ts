/**
 * Polling and retries for a broker that creates the topics, ACLs and configs of a profile at
 * startup.
 */
import type { BrokerServices } from '../../api/context.ts';
import { sleep } from '../../basics/sleep.ts';
import { ControllerUnavailable } from '../../host/metadata/controller.ts';
import { ERROR_NAMES, ErrorCode } from '../../wire/generated/errors.ts';
import { Refusal } from '../../wire/refusal.ts';

export const PROFILE_TIMEOUT_MS = 60_000;
const POLL_INTERVAL_MS = 10;
const RETRY_BACKOFF_MS = 100;
/**
 * One poll counts as at most this time towards the timeout. If it took longer, the machine may have
 * been suspended, and the other nodes with it.
 */
const MAX_STEP_MS = 10_000;

const isOutage = (errorCode: number | undefined): boolean =>
  errorCode === ErrorCode.REQUEST_TIMED_OUT || errorCode === ErrorCode.NOT_CONTROLLER;

/** Throws ControllerUnavailable if an error is caused by an outage, and not by the profile. */
export function throwIfControllerUnavailable(
  results: readonly { readonly errorCode: number }[],
): void {
  const failedResult = results.find(({ errorCode }) => isOutage(errorCode));
  if (failedResult !== undefined) {
    throw new ControllerUnavailable(
      `the controller answers with ${ERROR_NAMES.get(failedResult.errorCode)}`,
    );
  }
}

/**
 * Polls `isDone` until it is true, and resolves with true. Resolves with false after the timeout.
 */
export async function pollUntil(
  { clock }: BrokerServices,
  timeoutMs: number,
  isDone: () => boolean | Promise<boolean>,
): Promise<boolean> {
  let waitedMs = 0;
  for (;;) {
    const stepStartMs = clock.monotonic();
    if (await isDone()) return true;
    if (waitedMs >= timeoutMs) return false;

    await sleep(clock, POLL_INTERVAL_MS);
    waitedMs += Math.min(MAX_STEP_MS, clock.monotonic() - stepStartMs);
  }
}

/**
 * Repeats `create` during an outage. A failed request may take effect, so `create` must send only
 * what is missing.
 */
export async function retryDuringOutage(
  services: BrokerServices,
  resourceDescription: string,
  create: () => Promise<void>,
): Promise<void> {
  const { controller, clock, nodeId } = services;
  let reason = '';

  const attempt = async (): Promise<boolean> => {
    try {
      await create();
      return true;
    } catch (error) {
      // Only a controller that may be on another node has `forward`. A local or closed controller
      // will not recover, so do not retry.
      if (controller.forward === undefined || controller.isClosed) throw error;

      const isCausedByOutage =
        error instanceof ControllerUnavailable ||
        (error instanceof Refusal && isOutage(error.error?.errorCode));
      if (!isCausedByOutage) throw error;

      reason = error.message;
      await sleep(clock, RETRY_BACKOFF_MS);
      return false;
    }
  };

  if (!(await pollUntil(services, PROFILE_TIMEOUT_MS, attempt))) {
    throw new Error(
      `node ${nodeId} cannot create the ${resourceDescription} of its profile: ${reason}`,
    );
  }
}
