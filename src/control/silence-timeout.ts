/**
 * Limits how long a request with the header `Prefer: wait=SECONDS` waits for a node that is
 * suspended or cut off. Slow work is not limited: a request that takes long gives up only if its
 * node does not respond to a trivial probe either.
 */
import type { Clock } from '../world/clock.ts';
import { withTimeoutFallback } from '../world/pause.ts';

/** The time limit of one request, and the brokers that have exceeded it. */
export interface UnresponsiveNodeTimeout {
  readonly waitMs: number;
  /** Collects the ids of the brokers that the request has given up on. */
  readonly unresponsiveBrokerIds: Set<number>;
}

const PREFER_WAIT_PATTERN = /(?:^|,)\s*wait\s*=\s*"?([1-9]\d{0,3})"?\s*(?:[,;]|$)/i;

/**
 * Reads `wait=SECONDS` from the Prefer header, or uses `defaultSeconds`. As RFC 7240 demands, a
 * preference that is not understood is ignored.
 */
export function parseUnresponsiveNodeTimeout(
  preferHeader: string | undefined,
  defaultSeconds?: number,
): UnresponsiveNodeTimeout | undefined {
  const seconds = PREFER_WAIT_PATTERN.exec(preferHeader ?? '')?.[1] ?? defaultSeconds;
  return seconds === undefined
    ? undefined
    : { waitMs: 1000 * Number(seconds), unresponsiveBrokerIds: new Set() };
}

/**
 * The fraction of `waitMs` that each phase may take. One request may go through `pendingWork`,
 * `slowRequestThreshold` and `probeResponse`, so their sum is below 1.
 */
const TIMEOUT_FRACTIONS = {
  /**
   * The wait before the operation begins, until the brokers have finished the changes that they
   * have already acknowledged.
   */
  pendingWork: 0.2,
  /** Until a request counts as slow, and its node is probed. */
  slowRequestThreshold: 0.1,
  /** For the response to a probe. */
  probeResponse: 0.6,
  /** Between two probes. */
  probeInterval: 0.25,
  /** For the response of a group coordinator. */
  coordinatorResponse: 0.7,
};

/** Timeouts use real time, because tests can advance the clock of a broker. */
const REAL_CLOCK: Pick<Clock, 'after'> = {
  after: (delayMs, run) => {
    const signal = AbortSignal.timeout(Math.ceil(delayMs));
    const onTimeout = (): void => void run();
    signal.addEventListener('abort', onTimeout);
    return { cancel: () => signal.removeEventListener('abort', onTimeout) };
  },
};

/**
 * Settles as `work` does, or resolves with `fallback` after the fraction of `waitMs` that `phase`
 * may take.
 */
export const waitForFractionOfTimeout = <T>(
  phase: keyof typeof TIMEOUT_FRACTIONS,
  { waitMs }: UnresponsiveNodeTimeout,
  work: Promise<T>,
  fallback: T,
): Promise<T> => withTimeoutFallback(REAL_CLOCK, TIMEOUT_FRACTIONS[phase] * waitMs, work, fallback);

/**
 * The pending probes, which are trivial requests that show whether a node responds. HTTP requests
 * share them, so that only the first one has to wait to find out that a node is silent.
 */
export class SharedProbes<T> {
  readonly #pendingByKey = new Map<string, Promise<T | undefined>>();
  readonly #overdueKeys = new Set<string>();

  /**
   * Calls `send`, unless a probe of this node is already pending. Resolves with the response, or
   * with undefined if it does not arrive in time.
   */
  probe(
    nodeId: number,
    timeout: UnresponsiveNodeTimeout,
    send: () => Promise<T>,
  ): Promise<T | undefined> {
    const key = toProbeKey(nodeId, timeout);
    return this.#pendingByKey.getOrInsertComputed(key, async () => {
      const pendingResponse = send().finally(() => {
        this.#pendingByKey.delete(key);
        this.#overdueKeys.delete(key);
      });

      const response = await waitForFractionOfTimeout<T | undefined>(
        'probeResponse',
        timeout,
        pendingResponse,
        undefined,
      );

      // Mark the probe as overdue only if it is still pending. The mark is removed when the probe
      // ends, so a later mark would stay forever.
      if (response === undefined && this.#pendingByKey.has(key)) this.#overdueKeys.add(key);
      return response;
    });
  }

  isOverdue(nodeId: number, timeout: UnresponsiveNodeTimeout): boolean {
    return this.#overdueKeys.has(toProbeKey(nodeId, timeout));
  }
}

const toProbeKey = (nodeId: number, { waitMs }: UnresponsiveNodeTimeout): string =>
  `${nodeId} ${waitMs}`;

/**
 * Calls `isSilent` repeatedly while `work` is slow. Resolves with false when the work has ended,
 * and with true as soon as `isSilent` says that its node does not respond.
 */
export async function detectUnresponsiveNode(
  work: Promise<unknown>,
  timeout: UnresponsiveNodeTimeout,
  isSilent: () => Promise<boolean>,
): Promise<boolean> {
  const completion = Promise.allSettled([work]).then(() => true);
  let isComplete = await waitForFractionOfTimeout(
    'slowRequestThreshold',
    timeout,
    completion,
    false,
  );

  while (!isComplete) {
    const isUnresponsive = await Promise.race([completion.then(() => false), isSilent()]);
    if (isUnresponsive) return true;
    isComplete = await waitForFractionOfTimeout('probeInterval', timeout, completion, false);
  }

  return false;
}
