/**
 * Finds client behaviour that is risky in production, such as writes without acks=all, in recorded
 * requests. Used by `prove` and the report on a failed test.
 */
import type { TopicReference } from '../../api/access/required-permissions.ts';
import { runToCompletion, type StepwiseTask } from '../../basics/stepwise.ts';
import type { RecordedRequest } from '../requests/recorded-request.ts';
import { RiskTracker, TrackedClient } from './risk-tracker.ts';
import { findRisks, formatRisks, isUsualInTests } from './risks.ts';

interface RecordedRiskOptions {
  readonly isTest: boolean;
  /** Gives topics with random names the same name in every run. */
  readonly normalizeTopicName?: ((topic: string) => string) | undefined;
}

/** Takes the requests of the brokers of one cluster, and returns a line for each kind of risk. */
export const describeRecordedRisks = (
  requests: readonly RecordedRequest[],
  options: RecordedRiskOptions,
): string[] => runToCompletion(describeRecordedRisksStepwise(requests, options));

export function* describeRecordedRisksStepwise(
  requests: readonly RecordedRequest[],
  { isTest, normalizeTopicName = (topic) => topic }: RecordedRiskOptions,
): StepwiseTask<string[]> {
  const notes = (yield* replayRequests(requests)).getNotes();
  const topics = new Set(requests.flatMap((request) => request.topics));

  const risks = findRisks([notes])
    .filter((risk) => !isTest || !isUsualInTests(risk))
    .map((risk) =>
      topics.has(risk.name) ? { ...risk, name: normalizeTopicName(risk.name) } : risk,
    );
  return [...formatRisks(risks), ...notes.gaps];
}

function* replayRequests(requests: readonly RecordedRequest[]): StepwiseTask<RiskTracker> {
  const tracker = new RiskTracker();
  const clientsByConnection = new Map<string, TrackedClient>();
  const topicsById = new Map<string, { readonly name: string }>();

  for (const recordedRequest of requests.toSorted((a, b) => a.timeMs - b.timeMs)) {
    const { api, request, clientId, nodeId, connectionId, annotations } = recordedRequest;
    if (typeof request !== 'object' || request === null) continue;

    for (const [id, name] of pairTopicIdsWithNames(request, recordedRequest.topics)) {
      topicsById.set(id, { name });
    }
    const client = clientsByConnection.getOrInsertComputed(
      `${nodeId} ${connectionId} ${clientId}`,
      () => new TrackedClient(clientId, topicsById),
    );
    const timeMs = tracker.advanceTime(recordedRequest.timeMs);

    if (annotations.produceSummary !== undefined) {
      tracker.trackProduce(client, request, annotations.produceSummary);
    } else if (api === 'Fetch') {
      tracker.trackFetch(client, request);
    } else if (api === 'OffsetCommit' || api === 'TxnOffsetCommit') {
      if (recordedRequest.error === 'NONE') tracker.trackCommit(client, request, timeMs);
    } else if (api === 'OffsetFetch') {
      const { response } = recordedRequest;
      if (response !== undefined) tracker.trackOffsetFetch(client, request, response as object);
    } else {
      tracker.trackRequest(client, api, request);
    }
    yield;
  }

  return tracker;
}

/**
 * Pairs the topic ids of a request with the recorded `names`, which have the same order. Returns
 * nothing if the counts differ, because `names` skips unknown ids.
 */
function pairTopicIdsWithNames(request: object, names: readonly string[]): [string, string][] {
  const { topics, topicData } = request as Record<string, readonly TopicReference[] | undefined>;
  const references = topicData ?? topics ?? [];
  const topicIds = new Set(
    references.flatMap(({ name, topic, topicId }) => (name || topic ? [] : (topicId ?? []))),
  );

  return topicIds.size === names.length
    ? [...topicIds].map((id, index) => [id, names[index] ?? ''])
    : [];
}
