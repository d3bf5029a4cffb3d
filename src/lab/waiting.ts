/** Waits until a condition holds, and checks it after each relevant change. */
import { messageOf } from '../basics/thrown.ts';
import type { Clock } from '../world/clock.ts';
import { ChangeSignal } from '../inspect/change-signal.ts';
import { heldPartitions } from '../admin/transactions.ts';
import { explained } from '../inspect/explain/cause.ts';
import { openTransactions } from '../inspect/explain/transaction.ts';
import { Refusal } from '../wire/refusal.ts';
import type { RunningBroker } from './broker-access.ts';
import { type Condition, type Met, DEFAULT_TIMEOUT_MS, type WaitOptions, type Watched } from './waiting/condition.ts';
import { explainReset, resetsTogether } from './explain/reset.ts';
import { kafkaOf } from './own-broker.ts';
import type { TakeEarlyRequests } from './waiting/early-requests.ts';
import { faultCondition } from './waiting/faults.ts';
import { groupCondition } from './waiting/groups.ts';
import { messagesCondition } from './waiting/messages.ts';
import { requestCondition } from './waiting/requests.ts';

/** Functions are polled, because no event reports when their result changes. */
const POLL_INTERVAL_MS = 10;

/** `machine` is the machine's real clock, which measures the timeout. */
export async function waitFor<C extends Condition>(
  brokers: readonly RunningBroker[],
  machine: Clock,
  condition: C,
  { timeoutMs = DEFAULT_TIMEOUT_MS, signal, takeEarlyRequests }: WaitOptions = {},
): Promise<Met<C>> {
  const watched = watchedOf(brokers, machine, condition, takeEarlyRequests);
  const changes = new ChangeSignal();
  let isLate = false;
  const end = (): void => {
    isLate = true;
    changes.wake();
  };
  const timer = machine.after(timeoutMs, end);
  if (signal?.aborted === true) isLate = true;
  signal?.addEventListener('abort', end);
  try {
    for (;;) {
      changes.reset();
      watched.watch(changes);
      const isLast = isLate;
      const check = await watched.check(isLast);
      if ('met' in check) return check.met as Met<C>;
      if (isLast) {
        const held = await heldBack(brokers, watched);
        const waited = `waited ${timeoutMs} ms for ${watched.wanted}; ${check.instead}`;
        const lines = [await afterReset(brokers), held === '' ? waited : `${waited}. ${held}`];
        throw new Refusal('timeout', lines.filter((line) => line !== '').join('\n'));
      }
      await changes.changed();
    }
  } finally {
    timer.cancel();
    signal?.removeEventListener('abort', end);
    watched.end();
  }
}

/** Names the open transactions in the topics on which the condition depends. */
async function heldBack(brokers: readonly RunningBroker[], watched: Watched): Promise<string> {
  const found = await Promise.allSettled(
    brokers.map(async (running) => {
      const held = Array.from(running.services.partitions.all())
        .filter(({ isLeader, isInternal, topic }) => isLeader && !isInternal && watched.dependsOn?.(topic) === true)
        .filter(({ log }) => log.lastStableOffset < log.highWatermark)
        .map(({ topic, index }) => ({ topic, partition: index }));
      if (held.length === 0) return [];
      const kafka = kafkaOf(running);
      return openTransactions(await heldPartitions(held, kafka), kafka);
    }),
  );
  return explained(found.flatMap((one) => (one.status === 'fulfilled' ? one.value : []))).text;
}

async function afterReset(brokers: readonly RunningBroker[]): Promise<string> {
  const found = await Promise.allSettled(brokers.map((running) => explainReset(running)));
  return resetsTogether(found.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []))).text;
}

function watchedOf(brokers: readonly RunningBroker[], machine: Clock, condition: Condition, take?: TakeEarlyRequests): Watched {
  const all = brokers.map(({ services }) => services);
  if (typeof condition === 'function') return functionCondition(condition, machine);
  if (typeof condition !== 'object' || condition === null) throw unknownCondition();
  if ('messages' in condition && typeof condition.topic === 'string') return messagesCondition(all, condition);
  if ('group' in condition && typeof condition.group === 'string')
    return inAny(brokers.map((running) => groupCondition(running, condition, all.length === 1)));
  if ('request' in condition)
    return inAny(brokers.map((running) => requestCondition(running, condition, take?.(running.services))));
  if ('fault' in condition) return faultCondition(condition);
  throw unknownCondition();
}

function unknownCondition(): Refusal {
  return new Refusal(
    'invalid',
    "waitFor takes { topic: 'orders', messages: 3 }, { group: 'billing', lag: 0 }, { request: 'Produce' }, { fault } or a function",
  );
}

function inAny(watched: readonly Watched[]): Watched {
  return {
    wanted: watched[0]?.wanted ?? '',
    check: async (isLast) => {
      const results = await Promise.all(watched.map(async (one) => one.check(isLast)));
      const instead = results.filter((check) => 'instead' in check && !('isNothing' in check));
      return results.find((check) => 'met' in check) ?? instead[0] ?? results[0] ?? { instead: 'no broker is running' };
    },
    dependsOn: (topic) => watched.some((one) => one.dependsOn?.(topic) === true),
    watch: (changes) => watched.forEach((one) => one.watch(changes)),
    end: () => watched.forEach((one) => one.end()),
  };
}

function functionCondition(condition: () => unknown, machine: Clock): Watched {
  const timers = new Set<{ cancel(): void }>();
  return {
    wanted: 'a function to return a true value',
    check: async () => {
      try {
        const given = await condition();
        const isMet = given !== undefined && given !== null && given !== false && given !== 0 && given !== '';
        return isMet ? { met: given } : { instead: `it returned ${JSON.stringify(given) ?? 'undefined'}` };
      } catch (error) {
        return { instead: `it threw: ${messageOf(error)}` };
      }
    },
    dependsOn: () => true,
    watch: (changes) => {
      const timer = machine.after(POLL_INTERVAL_MS, () => {
        timers.delete(timer);
        changes.wake();
      });
      timers.add(timer);
    },
    end: () => timers.forEach((timer) => timer.cancel()),
  };
}
