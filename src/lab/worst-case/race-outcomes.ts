/**
 * Judges a race by the later requests of its client. An outcome outlives its request, so these
 * functions get only short texts and numbers, and no part of a request's memory.
 */
import type { ApiName } from '../../wire/generated/apis.ts';
import { LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';
import type { MessageResource } from '../faults/message-resources.ts';
import type { RequestedResource } from './delays.ts';
import { getListOffsetsTimestamp } from './race-signs.ts';
import type { RaceOutcome } from './races.ts';

/** The APIs that meet a delay at one broker, and may be retried at another. */
const ANY_BROKER_API_PATTERN =
  /^(?:metadata|findCoordinator|apiVersions|describe(?!Groups|Transactions|Producers).*)$/;

// A race is a request that has met an injected delay. `suspicion` says how likely it is to have
// made a test fail.
export const RECORDS_LOST_OUTCOME: RaceOutcome = {
  suspicion: 'likely',
  evidence: 'With acks=0, it got no error, and the records are lost',
};

export const SPLIT_FETCH_OUTCOME: RaceOutcome = {
  suspicion: 'possible',
  evidence: 'Both partitions had records at that time',
};

const FETCH_STARTED_OUTCOME: RaceOutcome = {
  suspicion: 'unlikely',
  evidence: 'It has begun to fetch',
};

/** A request that has met a delay, with the topic, partition, group or transaction it names. */
interface Attempt extends MessageResource {
  readonly api: ApiName;
  readonly hasFailed: boolean;
  /** Whether any request to the coordinator counts as a retry. */
  readonly isCoordinatorRequest: boolean;
  readonly isInCluster: boolean;
}

/**
 * A request has failed, or has seen the former state. `pendingSteps` contains `step` until the
 * delay is over.
 */
export function createAwaitingRetryOutcome(
  attempt: Attempt,
  step: object,
  pendingSteps: ReadonlySet<object>,
): RaceOutcome {
  const { api, topic, partition, groupId, transactionalId, hasFailed } = attempt;
  if (api === 'produce' && !hasFailed) {
    return {
      suspicion: 'possible',
      evidence: 'The broker handled the records as before the change',
    };
  }

  const isRetry = (laterRequest: RequestedResource): boolean => {
    if (laterRequest.groupId !== groupId || laterRequest.transactionalId !== transactionalId) {
      return false;
    }
    if (attempt.isCoordinatorRequest) return laterRequest.api !== 'findCoordinator';

    const isSamePartition = laterRequest.topic === topic && laterRequest.partition === partition;
    return laterRequest.api === api && (laterRequest.topic === undefined || isSamePartition);
  };

  /** Whether a request shows that another broker has answered the retry. */
  const provesRetrySucceeded = (laterRequest: RequestedResource): boolean => {
    if (api === 'initProducerId') return laterRequest.api === 'produce';
    if (api === 'findCoordinator') {
      return laterRequest.groupId === groupId && laterRequest.transactionalId === transactionalId;
    }
    return laterRequest.topic === topic && laterRequest.partition !== undefined;
  };

  // An application may have used the former state before it asked again.
  const retriedOutcome: RaceOutcome = {
    suspicion: hasFailed || api === 'fetch' ? 'unlikely' : 'possible',
    evidence: 'It asked again after the delay',
  };
  const getNextOutcome = (resources: readonly RequestedResource[]) =>
    !pendingSteps.has(step) && resources.some(isRetry) ? retriedOutcome : undefined;

  const isIdempotentInit = api === 'initProducerId' && transactionalId === undefined;
  const mayRetryElsewhere =
    attempt.isInCluster && (ANY_BROKER_API_PATTERN.test(api) || isIdempotentInit);
  if (mayRetryElsewhere) {
    return {
      suspicion: 'possible',
      evidence: 'It may have asked another broker since',
      getNextOutcome: (resources) => {
        const nextOutcome = getNextOutcome(resources);
        if (nextOutcome !== undefined) return nextOutcome;

        const hasRetriedElsewhere =
          hasFailed && !pendingSteps.has(step) && resources.some(provesRetrySucceeded);
        return hasRetriedElsewhere ? retriedOutcome : undefined;
      },
    };
  }

  // Clients also send these requests when their application has not asked for anything.
  const isRoutine = !hasFailed && (api === 'metadata' || api === 'apiVersions' || api === 'fetch');
  return {
    suspicion: isRoutine ? 'possible' : 'likely',
    evidence: 'It has not asked again since the delay',
    getNextOutcome,
  };
}

export function createAwaitingAssignmentOutcome(groupId: string | undefined): RaceOutcome {
  const assignedOutcome: RaceOutcome = {
    suspicion: 'possible',
    evidence: 'It got its partitions only after this wait',
    getNextOutcome: ([laterRequest]) =>
      laterRequest?.api === 'fetch' ? FETCH_STARTED_OUTCOME : undefined,
  };

  return {
    suspicion: 'likely',
    evidence: 'It has not got its partitions',
    getNextOutcome: ([laterRequest]) =>
      laterRequest?.api === 'syncGroup' && laterRequest.groupId === groupId
        ? assignedOutcome
        : undefined,
  };
}

/** `lastWriteMsByPartition`: the time of the latest write to each partition of this broker. */
export function createAwaitingFetchOutcome(
  member: { readonly topics: ReadonlySet<string | undefined>; readonly startedAtMs: number },
  lastWriteMsByPartition: ReadonlyMap<string, number>,
  step: object,
  pendingSteps: ReadonlySet<object>,
): RaceOutcome {
  const getNextOutcome = (resources: readonly RequestedResource[]): RaceOutcome | undefined => {
    if (pendingSteps.has(step)) return undefined;

    for (const laterRequest of resources) {
      const { api, topic = '', partition = 0 } = laterRequest;
      if (!member.topics.has(topic)) continue;
      if (api === 'fetch') return FETCH_STARTED_OUTCOME;

      const name = formatPartitionName(topic, partition);
      const lastWriteMs = lastWriteMsByPartition.get(name) ?? -Infinity;
      const wasWrittenDuringStart = lastWriteMs >= member.startedAtMs;
      if (wasWrittenDuringStart && getListOffsetsTimestamp(laterRequest) === LATEST_TIMESTAMP) {
        return {
          suspicion: 'likely',
          evidence: `Records were written to ${name} during its start, and it then asked for the end of this partition`,
        };
      }
    }
    return undefined;
  };

  return {
    suspicion: 'possible',
    evidence: 'It has not fetched from this broker since',
    getNextOutcome,
  };
}
