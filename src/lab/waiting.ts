/** Waits until a condition holds, and checks it after each relevant change. */
import { escapeMultilineText } from '../basics/control-characters.ts';
import { isError, getErrorMessage } from '../basics/thrown.ts';
import { ChangeSignal } from '../inspect/change-signal.ts';
import { buildExplanation } from '../inspect/explain/cause.ts';
import { explainOpenTransactions } from '../inspect/explain/transaction.ts';
import { Refusal } from '../wire/refusal.ts';
import type { RunningBroker } from './broker-access.ts';
import {
  type CheckResult,
  type Condition,
  type Met,
  DEFAULT_TIMEOUT_MS,
  type WaitOptions,
  type ConditionWatcher,
} from './waiting/condition.ts';
import { explainReset, mergeResetExplanations } from './explain/reset.ts';
import type { TakeBufferedRequests } from './waiting/early-requests.ts';
import { createFaultWatcher } from './waiting/faults.ts';
import { createGroupWatcher } from './waiting/groups.ts';
import { createMessagesWatcher } from './waiting/messages.ts';
import { createRequestWatcher } from './waiting/requests.ts';
import { INTERNAL_TOPICS } from '../wire/topic-name.ts';
import type { Clock } from '../world/clock.ts';
import { withTimeoutFallback } from '../world/pause.ts';
import { tryReadInspectionSource, type InspectionSource } from './sources/source.ts';

/**
 * How often a condition that is a function is called, because no event reports when its result
 * changes.
 */
const POLL_INTERVAL_MS = 10;
/** How long an aborted wait still waits for the caller's condition function, which may hang. */
const ABORTED_FUNCTION_TIMEOUT_MS = 1000;
const STILL_RUNNING: CheckResult = { actualState: 'it has not returned' };

export async function waitFor<C extends Condition>(
  source: InspectionSource,
  condition: C,
  { timeoutMs = DEFAULT_TIMEOUT_MS, signal, takeEarlyRequests }: WaitOptions = {},
): Promise<Met<C>> {
  // Early requests are those that arrived after the call, while this module was still loading.
  const watcher = createConditionWatcher(source, condition, takeEarlyRequests);
  const changeSignal = new ChangeSignal();

  const startMs = source.clock.monotonic();
  let hasTimedOut = false;
  const endWait = (): void => {
    hasTimedOut = true;
    changeSignal.wake();
  };
  const timer = source.clock.after(timeoutMs, endWait);
  if (signal?.aborted === true) hasTimedOut = true;
  signal?.addEventListener('abort', endWait);

  const check = async (isLastCheck: boolean): Promise<CheckResult> => {
    // A function is not passed to `tryReadInspectionSource`, which gives up when a broker stops.
    // The function may stop a broker itself, and must not run twice at the same time.
    if (typeof condition === 'function') return checkUntilAborted(watcher, source.clock, signal);
    const result = await tryReadInspectionSource(source, async () => watcher.check(isLastCheck));
    return result instanceof Refusal ? { actualState: result.message } : result;
  };

  let unwatch: (() => void) | undefined;
  try {
    for (;;) {
      // Watch before checking, so that a change during the check is not missed.
      changeSignal.reset();
      unwatch?.();
      unwatch = watcher.watch?.(changeSignal);

      const isLastCheck = hasTimedOut;
      const result = await check(isLastCheck);
      if ('value' in result) return result.value as Met<C>;

      if (isLastCheck || result === STILL_RUNNING) {
        const waitedMs =
          signal?.aborted === true ? Math.round(source.clock.monotonic() - startMs) : timeoutMs;
        const openTransactionsText = await explainBlockingTransactions(source, watcher).catch(
          () => '',
        );
        const timeoutMessage = `waited ${waitedMs} ms for ${watcher.description}; ${result.actualState}`;
        const resetText = await describeResetEffects(source.getBrokers());
        const message = formatTimeoutError(resetText, timeoutMessage, openTransactionsText);
        throw new Refusal('timeout', message, undefined, {
          sawNothing: result.sawNothing,
          awaited: escapeMultilineText(watcher.description),
          actualState: escapeMultilineText(result.actualState),
        });
      }

      await withTimeoutFallback(
        source.clock,
        watcher.pollIntervalMs ?? source.pollIntervalMs,
        changeSignal.waitForChange(),
        undefined,
      );
    }
  } finally {
    timer.cancel();
    signal?.removeEventListener('abort', endWait);
    unwatch?.();
    watcher.dispose?.();
  }
}

async function checkUntilAborted(
  watcher: ConditionWatcher,
  clock: Clock,
  signal: AbortSignal | undefined,
): Promise<CheckResult> {
  const pendingCheck = Promise.resolve(watcher.check(false));
  if (signal === undefined) return pendingCheck;

  for (;;) {
    const result = await withTimeoutFallback(
      clock,
      ABORTED_FUNCTION_TIMEOUT_MS,
      pendingCheck,
      STILL_RUNNING,
    );
    if (result !== STILL_RUNNING || signal.aborted) return result;
  }
}

function formatTimeoutError(
  resetText: string,
  timeoutMessage: string,
  openTransactionsText: string,
): string {
  const timeoutLine =
    openTransactionsText === '' ? timeoutMessage : `${timeoutMessage}. ${openTransactionsText}`;
  const lines = [resetText, timeoutLine].filter((line) => line !== '');
  return escapeMultilineText(lines.join('\n'));
}

/** Names the open transactions in the topics on which the condition depends. */
async function explainBlockingTransactions(
  source: InspectionSource,
  watcher: ConditionWatcher,
): Promise<string> {
  const names = (await source.listTopicNames()).filter(
    (name) => !INTERNAL_TOPICS.has(name) && watcher.isBlockableByTransactionIn?.(name) === true,
  );

  const findBlockedPartitions = async (topic: string) =>
    ((await source.getTopic(topic))?.partitions ?? [])
      .map(({ index, log }) => ({
        topic,
        partition: index,
        stableOffset: log.lastStableOffset,
        endOffset: log.highWatermark,
      }))
      .filter(({ stableOffset, endOffset }) => stableOffset < endOffset);

  const blockedPartitions = await Promise.all(names.map(findBlockedPartitions));
  const causes = await explainOpenTransactions(blockedPartitions.flat(), source.kafka);
  return buildExplanation(causes).text;
}

async function describeResetEffects(brokers: readonly RunningBroker[]): Promise<string> {
  const results = await Promise.allSettled(brokers.map((broker) => explainReset(broker)));
  const explanations = results.flatMap((result) =>
    result.status === 'fulfilled' ? [result.value] : [],
  );
  return mergeResetExplanations(explanations).text;
}

function createConditionWatcher(
  source: InspectionSource,
  condition: Condition,
  takeEarlyRequests?: TakeBufferedRequests,
): ConditionWatcher {
  if (typeof condition === 'function') return createFunctionWatcher(condition);
  if (typeof condition !== 'object' || condition === null) throw createUnknownConditionError();

  if ('messages' in condition && typeof condition.topic === 'string') {
    return createMessagesWatcher(source, condition);
  }
  if ('group' in condition && typeof condition.group === 'string') {
    return createGroupWatcher(source, condition);
  }

  if (!('request' in condition) && !('fault' in condition)) throw createUnknownConditionError();
  source.assertWaitConditionSupported?.('request' in condition ? 'request' : 'fault');
  return 'request' in condition
    ? createRequestWatcher(source.getBrokers(), condition, takeEarlyRequests)
    : createFaultWatcher(condition);
}

function createUnknownConditionError(): Refusal {
  return new Refusal(
    'invalid',
    "waitFor takes { topic: 'orders', messages: 3 }, { group: 'billing', lag: 0 }, { request: 'Produce' }, { fault } or a function",
  );
}

function createFunctionWatcher(condition: () => unknown): ConditionWatcher {
  return {
    description: 'a function to return a true value',
    check: async () => {
      try {
        const result = await condition();
        if (result) return { value: result };

        const resultText = result === '' ? '""' : String(result);
        return { actualState: `it returned ${resultText}` };
      } catch (error) {
        if (isError(error) && error.name === 'NeedsBlumfeld') throw error;
        return { actualState: `it threw: ${getErrorMessage(error)}` };
      }
    },
    isBlockableByTransactionIn: () => true,
    pollIntervalMs: POLL_INTERVAL_MS,
  };
}
