/** Waits until a fault has hit a request. */
import { formatCountWithNoun } from '../../basics/plural.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { FaultCondition, ConditionWatcher } from './condition.ts';

export function createFaultWatcher({ fault, hits = 1 }: FaultCondition): ConditionWatcher {
  if (typeof fault?.onHit !== 'function') {
    throw new Refusal(
      'invalid',
      'waitFor takes the fault that once() and similar functions return, as in { fault: held }',
    );
  }

  return {
    description: `the fault in ${fault.api} to hit ${formatCountWithNoun(hits, 'request')}`,
    check: () => {
      const awaitedHit = fault.hits[hits - 1];
      return awaitedHit === undefined
        ? { actualState: `it has hit ${formatCountWithNoun(fault.hits.length, 'request')}` }
        : { value: awaitedHit };
    },
    watch: (changeSignal) => fault.onHit(changeSignal.wake),
  };
}
