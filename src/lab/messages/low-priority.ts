/** Slows a long read while the broker serves clients. */
import { sleep } from '../../basics/sleep.ts';
import type { InspectionSource } from '../sources/source.ts';
import { type TimeSlicer, ClockTimeSlicer } from '../../world/slices.ts';

/**
 * While clients are busy, the read runs for `BUSY_SLICE_MS` at a time, which hardly delays a
 * request, and gets `EVENT_LOOP_SHARE` of the event loop. Its whole cost is higher, because it also
 * reads files and leaves garbage. `compat/console` measures it.
 */
const BUSY_SLICE_MS = 2;
const EVENT_LOOP_SHARE = 0.02;
const PAUSE_MS = BUSY_SLICE_MS / EVENT_LOOP_SHARE;
/**
 * Clients count as busy from this many requests during one pause. Idle consumers send only a few
 * requests a second, and stay below it.
 */
const BUSY_REQUEST_THRESHOLD = 3;

/**
 * Runs `work` at full speed while clients send hardly any requests. Otherwise, pauses after each
 * slice, so that clients keep almost their whole rate.
 */
export async function runAtLowPriority<T>(
  source: InspectionSource,
  work: (timeSlicer: TimeSlicer) => Promise<T>,
): Promise<T> {
  let requestCount = 0;
  let lastSeenRequestCount = 0;
  let isBusy = false;
  const interceptorRemovers = source.getBrokers().map((broker) =>
    broker.intercept((next) => (header, connection, isDuringShutdown) => {
      requestCount++;
      return next(header, connection, isDuringShutdown);
    }),
  );

  const timeSlicer = new ClockTimeSlicer(source.clock, {
    sliceMs: BUSY_SLICE_MS,
    mayItemsBeSlow: true,
  });
  const yieldToClients = async (): Promise<void> => {
    await timeSlicer.yieldToEventLoop();
    if (requestCount === lastSeenRequestCount && !isBusy) return;

    const requestCountBeforePause = requestCount;
    await sleep(source.clock, PAUSE_MS);
    isBusy = requestCount - requestCountBeforePause >= BUSY_REQUEST_THRESHOLD;
    lastSeenRequestCount = requestCount;
    await timeSlicer.yieldToEventLoop();
  };

  try {
    return await work({
      shouldYield: (itemCount) => timeSlicer.shouldYield(itemCount),
      yieldToEventLoop: yieldToClients,
    });
  } finally {
    for (const remove of interceptorRemovers) remove();
  }
}
