/** Concludes which writes were lost, and which clients gave up. */
import { findClosestName } from '../../basics/nearest-name.ts';
import { INJECTED_ERROR_REMEDY } from '../../inspect/explain/error-origins.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import { isMissingKeyReason, MISSING_KEY_REMEDY } from '../../inspect/explain/errors.ts';
import { createHarm, formatClient, type Harm, toList } from './harm.ts';
import type { LastError, ObservedPeriod, UnstoredWrite } from './observations.ts';
import { formatReason } from './refusals.ts';
import { getErrorRemedy } from './remedies.ts';
import { canBeRetriedBy, canStillBeStored, isRefusedForContent } from './write-tracker.ts';

const OUT_OF_ORDER = 'OUT_OF_ORDER_SEQUENCE_NUMBER';

/**
 * Finds refused or dropped writes that no retry has stored. `concurrentPeriods` holds `period`
 * itself and the overlapping periods of all brokers.
 */
export function findLostWrites(
  period: ObservedPeriod,
  concurrentPeriods: readonly ObservedPeriod[],
): readonly Harm[] {
  const storedRecordsByTopic = Map.groupBy(
    concurrentPeriods.flatMap(({ storedRecords }) => storedRecords),
    ({ topic }) => topic,
  );

  return period.unstoredWrites.flatMap((write) => {
    if (!canStillBeStored(write)) return describeLostWrite(write, write.recordCount, true);

    const storedRecords = storedRecordsByTopic.get(write.topic) ?? [];
    const laterBatches = storedRecords
      .flatMap(({ batches }) => batches)
      .filter(
        ({ monotonicMs, clientId }) =>
          monotonicMs > write.monotonicMs && canBeRetriedBy(write, clientId),
      );
    const storedHashes = new Set(laterBatches.flatMap(({ recordHashes }) => recordHashes));
    const lostCount = write.recordHashes?.filter((hash) => !storedHashes.has(hash)).length;
    if (lostCount === 0) return [];

    // `unhashedWriteAtMs` names no client. For this broker, `hasUncomparedRetry` is more exact.
    const uncomparedRecords = isRefusedForContent(write)
      ? storedRecords.filter((records) => !period.storedRecords.includes(records))
      : storedRecords;
    const mayBeStored =
      write.hasUncomparedRetry === true ||
      uncomparedRecords.some(({ unhashedWriteAtMs }) => unhashedWriteAtMs > write.monotonicMs) ||
      (lostCount === undefined && laterBatches.length > 0);
    const isCertain = !mayBeStored && !write.isHeld;
    const harm = describeLostWrite(write, lostCount ?? write.recordCount, isCertain);
    return hasRetriedWithoutMetadata(write, concurrentPeriods)
      ? {
          ...harm,
          mistake: 'a retry without metadata',
          evidence: `${harm.evidence}. The client sent it ${write.notLeaderAttempts?.count} times to this broker, and did not ask for metadata in between`,
          remedy:
            'After this error, a producer has to ask for metadata, and send the batch to the leader that it names',
        }
      : harm;
  });
}

function hasRetriedWithoutMetadata(
  { clientId, lastError, notLeaderAttempts }: UnstoredWrite,
  concurrentPeriods: readonly ObservedPeriod[],
): boolean {
  if (lastError !== 'NOT_LEADER_OR_FOLLOWER') return false;
  if (notLeaderAttempts === undefined || notLeaderAttempts.count < 2) return false;

  const { firstAtMs, lastAtMs } = notLeaderAttempts;
  return !concurrentPeriods
    .flatMap(({ metadataRequests }) => metadataRequests)
    .some(
      (requests) =>
        requests.clientId === clientId &&
        (requests.droppedAtMs > firstAtMs ||
          requests.timesAtMs.some((atMs) => firstAtMs < atMs && atMs < lastAtMs)),
    );
}

function describeLostWrite(write: UnstoredWrite, lostCount: number, isCertain: boolean): Harm {
  const { clientId, partitionName, error, lastError, isUnacknowledged } = write;
  const isOvertaken = lastError === OUT_OF_ORDER && error !== OUT_OF_ORDER;
  // If a retry got another error, the producer has got past the first one, so the last error is the
  // cause and no delay of `--worst-case` is blamed. A batch whose retries failed only because a
  // later batch overtook it keeps its first error.
  const cause =
    isOvertaken || error === lastError
      ? write
      : { ...write, worstCaseDelayName: undefined, error: lastError };

  const sentences = [describeRefusal(cause)];
  if (isUnacknowledged) {
    sentences.push('With acks=0, the producer got no error');
  } else if (isOvertaken) {
    sentences.push(`A later batch overtook it, so its retries got ${OUT_OF_ORDER}`);
  } else if (isCertain) {
    sentences.push('No retry has stored it');
  }
  if (!isCertain && !write.isHeld) {
    sentences.push(
      write.mistake === undefined
        ? 'The topic got too many records to look for a retry'
        : 'A later write of this client may have been a retry',
    );
  }

  const recordsText = formatCountWithNoun(lostCount, 'record');
  return createHarm(write, {
    kind: 'lost-write',
    isCertain,
    error: lastError,
    mistake: write.mistake,
    delays: toList(cause.worstCaseDelayName),
    ...(write.isInjected && { isInjected: true }),
    cause: `${formatClient(clientId)} ${isCertain ? 'lost' : 'may have lost'} ${recordsText} for ${partitionName}`,
    evidence: sentences.join('. '),
    remedy: isOvertaken
      ? 'Set max.in.flight.requests.per.connection=1, or wait for the result of the first send to a new partition'
      : chooseWriteRemedy(cause),
  });
}

function describeRefusal({
  error,
  lastError,
  reason,
  worstCaseDelayName,
  raceCause,
  isInjected,
}: UnstoredWrite): string {
  if (error === undefined) return 'An injected fault kept the batch from the log';
  if (worstCaseDelayName !== undefined && raceCause !== undefined) return raceCause;

  const reasonText = error === lastError ? formatReason(reason) : '';
  return `${isInjected ? 'An injected fault' : 'The broker'} refused the batch with ${error}${reasonText}`;
}

function chooseWriteRemedy({
  error,
  reason,
  worstCaseDelayName,
  isInjected,
  isUnacknowledged,
}: UnstoredWrite): string {
  if (error !== undefined && worstCaseDelayName === undefined && !isInjected) {
    return isMissingKeyReason(reason) ? MISSING_KEY_REMEDY : getErrorRemedy(error);
  }
  if (isUnacknowledged) return 'Set acks=all, so that the producer can retry';
  return 'Leave retries on, and wait for the result of each send or call flush(). If the producer does both, allow it more retries';
}

export function findAbandonedRequests(
  period: ObservedPeriod,
  concurrentPeriods: readonly ObservedPeriod[],
): readonly Harm[] {
  if (period.lastErrors.length === 0) return [];

  const attemptsByKey = Map.groupBy(
    concurrentPeriods.flatMap(({ attempts }) => attempts),
    ([key]) => key,
  );
  const wasRetried = ({ retryKeys, monotonicMs }: LastError): boolean =>
    retryKeys.some((key) =>
      attemptsByKey.get(key)?.some(([, attemptAtMs]) => attemptAtMs > monotonicMs),
    );

  // Groups the errors by request and topic, so that a request that failed for many partitions is
  // one harm.
  const errorsByRequest = Map.groupBy(
    period.lastErrors.filter((lastError) => !wasRetried(lastError)),
    ({ monotonicMs, topic, error }) => `${monotonicMs} ${topic} ${error}`,
  );
  const formerTopics = new Set(
    concurrentPeriods.flatMap(({ writtenTopics, deletedTopics }) => [
      ...writtenTopics,
      ...deletedTopics,
    ]),
  );
  const allWrittenTopics = concurrentPeriods.flatMap(({ writtenTopics }) => writtenTopics);
  return [...errorsByRequest.values()].flatMap(([lastError]) => {
    if (lastError === undefined) return [];

    // A topic that has existed gets no hint about its creation, because clients also refresh the
    // metadata of a deleted topic in the background.
    const hasExisted = lastError.hasTopic === true || formerTopics.has(lastError.topic ?? '');
    if (hasExisted) return describeLastError(lastError);
    if (lastError.isCreationForbidden) return describeForbiddenCreation(lastError);
    return lastError.error === 'UNKNOWN_TOPIC_OR_PARTITION' && !lastError.createsTopic
      ? describeUnwrittenTopic(lastError, allWrittenTopics)
      : describeLastError(lastError);
  });
}

/**
 * Adds a hint that no record has arrived for a missing topic. The first write would have created
 * the topic, so the mistake may be the producer's.
 */
function describeUnwrittenTopic(lastError: LastError, writtenTopics: readonly string[]): Harm {
  const harm = describeLastError(lastError);
  if (lastError.topic === undefined || harm.delays.length > 0) return harm;

  const similarTopic = findClosestName(lastError.topic, writtenTopics);
  const hint =
    similarTopic === undefined
      ? '; if a producer should have created it, check that it flushes'
      : `, but some were stored in ${similarTopic}`;
  return { ...harm, evidence: `${harm.evidence}. No record has arrived for this topic${hint}` };
}

const describeForbiddenCreation = (lastError: LastError): Harm => ({
  ...describeLastError(lastError),
  // The harm is uncertain for a client that outlived a reset, which may have deleted a topic that
  // the client does not need any more.
  isCertain: !lastError.wasConnectedBeforeReset,
  setting: 'auto.create.topics.enable=false',
  evidence: 'The topic does not exist, and the client expected the broker to create it',
  remedy:
    'Correct the name, or create the topic first: with an admin client, --topic NAME, or the topics of a fixture or profile',
});

function describeLastError(lastError: LastError): Harm {
  const { clientId, api, action, error, reason, count, worstCaseDelayName, raceCause, isInjected } =
    lastError;
  const result = isInjected ? `an injected ${error}` : `${error}${formatReason(reason)}`;

  return createHarm(lastError, {
    kind: 'gave-up',
    isCertain: !lastError.mayBeHarmless,
    api,
    error,
    delays: toList(worstCaseDelayName),
    cause: raceCause ?? `${formatClient(clientId)} ${action}, which failed with ${result}`,
    evidence:
      count === 1 ? 'It has not asked again' : `It has not asked again after ${count} attempts`,
    remedy: chooseRequestRemedy(lastError),
  });
}

function chooseRequestRemedy({
  raceRemedy,
  api,
  error,
  createsTopic,
  hasTopic,
  isInjected,
}: LastError): string {
  if (raceRemedy !== undefined) return raceRemedy;
  if (isInjected) return INJECTED_ERROR_REMEDY;
  if (createsTopic) {
    return 'With auto.create.topics.enable, the first request for a topic fails: create the topic first, or retry';
  }

  const hasAskedTooEarly =
    hasTopic === true && api === 'Metadata' && error === 'UNKNOWN_TOPIC_OR_PARTITION';
  return hasAskedTooEarly
    ? 'The broker learned of the topic only later: retry until it shows'
    : getErrorRemedy(error);
}
