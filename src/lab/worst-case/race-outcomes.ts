/**
 * Judges a race by the later requests of its client. An outcome outlives its request, so these functions get only short texts
 * and numbers, and no part of a request's memory.
 */
import type { ApiName } from '../../wire/generated/apis.ts';
import { LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';
import type { Part } from '../faults/parts.ts';
import type { Asked } from './delays.ts';
import { timestampOf } from './race-signs.ts';
import type { Outcome } from './races.ts';

/** The APIs that meet a delay at one broker, and may be retried at another. */
const OF_ANY_BROKER = /^(?:metadata|findCoordinator|apiVersions|describe(?!Groups|Transactions|Producers).*)$/;

export const LOST: Outcome = { suspicion: 'likely', evidence: 'With acks=0, it got no error, and the records are lost' };
export const SEPARATED: Outcome = { suspicion: 'possible', evidence: 'Both partitions had records at that time' };
const FETCHING: Outcome = { suspicion: 'unlikely', evidence: 'It has begun to fetch' };

interface Attempt extends Part {
  readonly api: ApiName;
  readonly hasFailed: boolean;
  /** Whether any request to the coordinator counts as a retry. */
  readonly isOfCoordinator: boolean;
  readonly isInCluster: boolean;
}

/** A request has failed, or has seen the former state. `pending` contains `step` until the delay is over. */
export function untilRetry(attempt: Attempt, step: object, pending: ReadonlySet<object>): Outcome {
  const { api, topic, partition, groupId, transactionalId, hasFailed } = attempt;
  if (api === 'produce' && !hasFailed)
    return { suspicion: 'possible', evidence: 'The broker handled the records as before the change' };
  const isRetry = (later: Asked): boolean => {
    if (later.groupId !== groupId || later.transactionalId !== transactionalId) return false;
    if (attempt.isOfCoordinator) return later.api !== 'findCoordinator';
    return later.api === api && (later.topic === undefined || (later.topic === topic && later.partition === partition));
  };
  /** Whether a request shows that another broker has answered the retry. */
  const hasAnswer = (later: Asked): boolean => {
    if (api === 'initProducerId') return later.api === 'produce';
    if (api === 'findCoordinator') return later.groupId === groupId && later.transactionalId === transactionalId;
    return later.topic === topic && later.partition !== undefined;
  };
  // An application may have used the former state before it asked again.
  const retried: Outcome = {
    suspicion: hasFailed || api === 'fetch' ? 'unlikely' : 'possible',
    evidence: 'It asked again after the delay',
  };
  const after = (parts: readonly Asked[]) => (!pending.has(step) && parts.some(isRetry) ? retried : undefined);
  if (attempt.isInCluster && (OF_ANY_BROKER.test(api) || (api === 'initProducerId' && transactionalId === undefined)))
    return {
      suspicion: 'possible',
      evidence: 'It may have asked another broker since',
      after: (parts) => after(parts) ?? (hasFailed && !pending.has(step) && parts.some(hasAnswer) ? retried : undefined),
    };
  // Clients also send these requests when their application has not asked for anything.
  const isRoutine = !hasFailed && (api === 'metadata' || api === 'apiVersions' || api === 'fetch');
  return { suspicion: isRoutine ? 'possible' : 'likely', evidence: 'It has not asked again since the delay', after };
}

export function untilAssignment(groupId: string | undefined): Outcome {
  const assigned: Outcome = {
    suspicion: 'possible',
    evidence: 'It got its partitions only after this wait',
    after: ([later]) => (later?.api === 'fetch' ? FETCHING : undefined),
  };
  return {
    suspicion: 'likely',
    evidence: 'It has not got its partitions',
    after: ([later]) => (later?.api === 'syncGroup' && later.groupId === groupId ? assigned : undefined),
  };
}

/** `writes`: the time of the latest write to each partition of this broker. */
export function untilFirstFetch(
  member: { readonly topics: ReadonlySet<string | undefined>; readonly startedAtMs: number },
  writes: ReadonlyMap<string, number>,
  step: object,
  pending: ReadonlySet<object>,
): Outcome {
  const after = (parts: readonly Asked[]): Outcome | undefined => {
    if (pending.has(step)) return undefined;
    for (const later of parts) {
      const { api, topic = '', partition = 0 } = later;
      if (!member.topics.has(topic)) continue;
      if (api === 'fetch') return FETCHING;
      const name = formatPartitionName(topic, partition);
      if ((writes.get(name) ?? -Infinity) >= member.startedAtMs && timestampOf(later) === LATEST_TIMESTAMP)
        return {
          suspicion: 'likely',
          evidence: `Records were written to ${name} during its start, and it then asked for the end of this partition`,
        };
    }
    return undefined;
  };
  return { suspicion: 'possible', evidence: 'It has not fetched from this broker since', after };
}
