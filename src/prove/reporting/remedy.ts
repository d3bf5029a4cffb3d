/**
 * Suggests a remedy for an application that has failed under an event (an injected failure). The
 * advice depends on the kind of defect, the event and the recorded requests.
 */
import { formatShellCommand } from '../../basics/shell-command.ts';
import type { OutputRecord } from '../comparing/comparison.ts';
import type { ProofEvent } from '../events/events.ts';
import { findRequestHitByFault, findSuspectRaces } from '../judging/evidence.ts';
import { isAbortMarker } from '../comparing/outputs.ts';
import {
  COMMIT_APIS,
  GROUP_MEMBERSHIP_APIS,
  isReadCommitted,
  findPersistentlyFailingRequests,
  getProduceFields,
} from '../running/requests.ts';
import { CHECK_OUTPUT_PSEUDO_TOPIC } from '../comparing/rows.ts';
import type { RunResult } from '../running/run.ts';
import { findTopicsWrittenAndRead } from '../comparing/side-topics.ts';
import { includesOutage, includesWeather } from '../events/strike.ts';
import { matchesNormalizedName } from '../comparing/topic-names.ts';
import type { Judgement } from '../judging/verdict.ts';
import { ACKS_ALL } from '../../wire/special-values.ts';

export function suggestRemedy(event: ProofEvent, judgement: Judgement, run: RunResult): string {
  const {
    halt: haltReason,
    lost: lostRecords,
    doubled: duplicates,
    wrong: wrongRecords,
  } = judgement;

  // In the event `worst-case`, the advice is that of the delay which most likely caused the
  // failure.
  const [race] = event.isWorstCase === true ? findSuspectRaces(run) : [];
  if (race !== undefined) return `${race.remedy}.`;

  const hitTopics = run.strikeHits.flatMap(
    ({ hit }) => findRequestHitByFault(run.requests, hit)?.topics ?? [],
  );
  const isResent =
    event.name === 'lost-answer' &&
    duplicates.some(({ topic }) =>
      hitTopics.some((hitTopic) => matchesNormalizedName(hitTopic, topic)),
    );

  // Failed tests get no advice on lost records, because they end early and so write fewer records
  // anyway.
  if (haltReason === undefined && run.isTest && run.exitCodes.at(-1) !== 0) {
    return isResent
      ? adviseOnResentWrite(run)
      : 'Probably a client gives up after one error: let it try again.';
  }

  // The errors of `more-partitions` are not mentioned, because that event itself refuses fetches
  // until the client looks for new partitions.
  if (haltReason !== undefined) {
    const errorTexts = event.name === 'more-partitions' ? [] : describePersistentErrors(run);
    return [...errorTexts, adviseOnHalt(event, run)].join(' ');
  }

  if (event.name === 'aborted-input') return adviseOnAbortedInput(judgement, run);

  const hasWeakAcks = event.name === 'leader-dies' && hasWriteWithoutAcksAll(run);
  if (run.calls !== undefined && lostRecords.length > 0 && !hasWeakAcks) {
    return 'Accept a call only after its record is acknowledged, or stored in an outbox that keeps it until then. Refuse the call if that fails.';
  }
  if (isDependencyEvent(event) && judgement.order.length === 0) {
    return adviseOnFailedCall(judgement, run);
  }

  // Equal numbers of lost and duplicated records suggest wrong values: one that equals another
  // expected value shows as a loss and a duplicate.
  const hasReplacedValues = lostRecords.length > 1 && lostRecords.length === duplicates.length;
  if (wrongRecords.length > 0 || hasReplacedValues) {
    return adviseOnWrongRecords(event, judgement, run);
  }
  if (lostRecords.length > 0) return adviseOnLostRecords(event, run);

  if (duplicates.length === 0 || judgement.order.length > 0) {
    return (
      'Write the records of a key one after the other, and let only one request be in flight unless the producer is idempotent. ' +
      `If their order does not matter, pass ${formatShellCommand('--ignore-order', judgement.order[0]?.topic ?? 'TOPIC')}.`
    );
  }

  if (judgement.replay !== undefined) {
    return 'Unless the service replays its input on purpose, let it continue at the committed offset of an assigned partition.';
  }
  if (duplicates.some(isRow)) {
    return 'Give each row or request the id of its record, and let the receiver skip ids that it knows.';
  }
  if (isResent) return adviseOnResentWrite(run);
  if (isOnlyProducer(run)) {
    return 'Give each record an id that stays the same when it is sent again, and let the readers skip ids that they know.';
  }
  return hasSent(run, 'TxnOffsetCommit')
    ? 'The application commits offsets in transactions. Probably a result is not in the same transaction as the offset of its input.'
    : 'Write in transactions that include the offsets, or let the readers skip records that they know.';
}

const isDependencyEvent = ({ strikePoints }: ProofEvent): boolean =>
  strikePoints[0]?.dependencyCall !== undefined;

function adviseOnFailedCall(
  { lost: lostRecords, wrong: wrongRecords }: Judgement,
  run: RunResult,
): string {
  const repeatAdvice =
    'A call that seems to have failed may have been carried out: store the id of the record in the same transaction as its effect, and skip known ids.';
  if (lostRecords.length + wrongRecords.length === 0) return repeatAdvice;

  const lossAdvice =
    'Probably the error of a call was ignored, its retries ran out, or the record was marked as done before its last step. ' +
    `Retry until the call succeeds, or end the process${isOnlyProducer(run) ? '' : ' before the commit'}.`;
  return lostRecords.length > 0
    ? lossAdvice
    : `${repeatAdvice} Also let no failed call skip its record.`;
}

const adviseOnResentWrite = (run: RunResult): string =>
  hasSent(run, 'InitProducerId')
    ? 'The application has an idempotent producer. Write all records with it, and leave retries to it: a record that the application sends again is a new one.'
    : 'Use an idempotent producer (enable.idempotence=true), which the broker recognizes when it sends a batch again.';

function adviseOnAbortedInput({ wrong: wrongRecords }: Judgement, run: RunResult): string {
  if (wrongRecords.some(({ found: actual }) => isAbortMarker(actual))) {
    return (
      `The client has delivered a transaction marker as a record, which no isolation.level allows. ${SWITCH_CLIENT_ADVICE} ` +
      'If aborted records do no harm, it is enough to skip markers: their key is the bytes 0 0 0 0 or 0 0 0 1, and their value has 6 bytes.'
    );
  }

  if (hasSent(run, 'ShareFetch')) {
    return 'The share group needs the config share.isolation.level=read_committed.';
  }

  const fetches = run.requests.filter(
    ({ api, topics }) =>
      api === 'Fetch' && topics.some((topic) => run.inputPartitionCountByTopic.has(topic)),
  );
  return fetches.length > 0 && fetches.every(isReadCommitted)
    ? `The consumer already asks for read_committed. Probably its client delivers aborted records or markers all the same, or the application expects offsets without gaps. ${SWITCH_CLIENT_ADVICE}`
    : 'Read with isolation.level=read_committed.';
}

/** Names the error that a service still gets at the end of its run, if there is one. */
export function describePersistentErrors({ requests }: RunResult): string[] {
  const failedRequests = findPersistentlyFailingRequests(requests);
  const [firstFailure] = failedRequests;
  if (firstFailure?.error === undefined) return [];

  const { api, topics, error } = firstFailure;
  const topicsText = topics.length === 0 ? '' : ` for ${topics.join(', ')}`;
  return [`The last ${failedRequests.length} ${api} requests${topicsText} got ${error}.`];
}

/**
 * Suggests committing offset + 1 if each partition is exactly one record behind. Only partitions
 * that got input count, because no other can be behind.
 */
export function adviseOnOffByOneCommit({
  remainingLag,
  inputPartitionCountByTopic,
}: RunResult): string[] {
  const lags = [...(remainingLag?.values() ?? [])].filter((lag) => lag > 0);
  const inputPartitionCount = [...inputPartitionCountByTopic.values()].reduce(
    (sum, count) => sum + count,
    0,
  );
  const isEachPartitionBehind = lags.length >= Math.max(1, inputPartitionCount);
  if (!isEachPartitionBehind || lags.some((lag) => lag !== 1)) return [];

  return [
    'Each partition stays exactly one record behind. Probably the offset of the processed record is committed: commit offset + 1.',
  ];
}

const SWITCH_CLIENT_ADVICE =
  'Use a client that supports transactions, or pass --without aborted-input if no producer of the input uses them.';

export const FLUSH_ADVICE =
  'Flush the producer before the process ends, and exit with an error if a record is left or has failed.';

const STALLED_PROCESS_ADVICE =
  'The process runs, but no longer works. End it if a Kafka client fails for good, so that it is started again.';

const CLIENT_DEFECT_ADVICE =
  'The client may have a defect, even in its latest release. ' +
  'Look for these faults under "Defects of clients" in the manual: docs/reference/prove-events.md#defects-of-clients';

const REASSIGNMENT_ADVICE =
  'After each rebalance, work on all assigned partitions, including new ones and those that were revoked before.';

const SUBSCRIBE_ADVICE =
  'Subscribe to the topic in a group (group.id) instead of assigning partitions by hand, so that it gets new partitions.';

const isRow = ({ topic }: OutputRecord): boolean => topic === CHECK_OUTPUT_PSEUDO_TOPIC;

function adviseOnHalt(event: ProofEvent, run: RunResult): string {
  const { name, hasUnreadableRecord, stopSignal } = event;
  if (name === 'tombstone') return 'Handle records whose value is null: they delete their key.';
  if (hasUnreadableRecord === true) {
    return 'Catch the error of the decoder, write such a record to a dead-letter topic, and go on.';
  }
  if (run.hasExhaustedRestarts) {
    return 'Each new process ends, too. What it printed probably names the cause.';
  }
  if (name === 'more-partitions') return adviseOnNewPartition(run);
  if (includesWeather(run.strikeHits)) return `${STALLED_PROCESS_ADVICE} ${CLIENT_DEFECT_ADVICE}`;
  if (name === 'second-instance') return `${STALLED_PROCESS_ADVICE} ${REASSIGNMENT_ADVICE}`;
  if (isDependencyEvent(event)) {
    return 'Probably the application keeps a broken connection, or its consumer has stopped at the error. Connect again, or end the process.';
  }

  const lastHeartbeat = run.requests.findLast(({ api }) => GROUP_MEMBERSHIP_APIS.includes(api));
  if (lastHeartbeat?.error === 'UNRELEASED_INSTANCE_ID') {
    return `The new process got UNRELEASED_INSTANCE_ID, because the old one still had its group.instance.id. ${STALLED_PROCESS_ADVICE}`;
  }

  const hitRequests = run.strikeHits.flatMap(
    ({ hit }) => findRequestHitByFault(run.requests, hit) ?? [],
  );
  const isDisconnected =
    stopSignal === undefined && hitRequests.some(({ durationMs }) => durationMs === undefined);
  if (!isDisconnected || findPersistentlyFailingRequests(run.requests).length > 0) {
    return STALLED_PROCESS_ADVICE;
  }

  return (
    `${STALLED_PROCESS_ADVICE} If a call hangs without an error, the client has not recovered from losing its only broker: ` +
    'try metadata.recovery.strategy=none if it has this setting, or end the process when it makes no progress.'
  );
}

function adviseOnNewPartition(run: RunResult): string {
  if (!hasMembers(run)) return SUBSCRIBE_ADVICE;

  const { newPartitionNames } = run.observations;
  const laggingNames = [...(run.remainingLag ?? [])].flatMap(([name, lag]) =>
    lag > 0 ? [name] : [],
  );
  if (laggingNames.some((name) => !newPartitionNames.includes(name))) {
    return `Partitions that were there before have stalled. ${REASSIGNMENT_ADVICE}`;
  }

  const hasSkippedRecords = newPartitionNames.some(
    (name) => (run.readStarts.find(({ partitionName }) => partitionName === name)?.offset ?? 0) > 0,
  );
  return hasSkippedRecords
    ? 'Probably the group starts at the end of new partitions: let it start at their beginning (auto.offset.reset=earliest).'
    : REASSIGNMENT_ADVICE;
}

function adviseProducerOnLostRecords({ stopSignal }: ProofEvent, run: RunResult): string {
  const markAdvice = 'Mark a record as sent only after the broker has acknowledged it.';
  if (stopSignal === 'SIGTERM') return `${markAdvice} Flush the producer at SIGTERM.`;
  if (stopSignal !== undefined || run.exitCodes.some((exitCode) => exitCode !== 0)) {
    return markAdvice;
  }

  return run.exitCodes.length > 0
    ? `The command succeeded, although records were not written. ${FLUSH_ADVICE}`
    : `Probably the error of a write was ignored, or its retries ran out. ${markAdvice}`;
}

function adviseOnLostRecords(event: ProofEvent, run: RunResult): string {
  const { name, hasUnreadableRecord, outage } = event;
  const hasProcessEnded = name === 'killed' || name === 'deployed' || run.exitCodes.length > 0;
  const hasCommits = run.requests.some(({ api }) => COMMIT_APIS.includes(api));

  if (name === 'leader-dies' && hasWriteWithoutAcksAll(run)) return 'Produce with acks=all.';
  if (isOnlyProducer(run)) return adviseProducerOnLostRecords(event, run);

  if (name === 'more-partitions' && !hasProcessEnded) return adviseOnNewPartition(run);
  if (hasUnreadableRecord === true && !hasProcessEnded) {
    return 'Good records are missing: probably the error ended their whole batch. Catch it for each record.';
  }

  if (hasProcessEnded && !hasCommits) {
    return 'Commit offsets in a group (group.id), so that a new process continues where the last one ended.';
  }
  if (hasProcessEnded) {
    const autoCommitAdvice = hasSent(run, 'OffsetCommit')
      ? ' If the client commits by itself, set enable.auto.commit=false, or enable.auto.offset.store=false in librdkafka.'
      : '';
    return (
      'Probably a record counted as done before its result was stored: its offset was committed, or its id was marked as seen. ' +
      `Wait for the write or the row first.${autoCommitAdvice}`
    );
  }

  if (name === 'second-instance' || name === 'session-ends') {
    return `Probably records in memory were dropped when their partition was revoked. Write them before the commit. ${REASSIGNMENT_ADVICE}`;
  }
  if (outage?.failsWrites === true && includesOutage(run.strikeHits)) {
    return (
      'Probably a record was skipped after an error, or when its retries ran out, as many error handlers do by default. ' +
      'Retry until the write succeeds, end the process before the commit, or write the record to a dead-letter topic.'
    );
  }

  const errorAdvice =
    'Handle the errors of each write before the commit: probably one was ignored, or came too late.';
  return includesWeather(run.strikeHits) ? `${errorAdvice} ${CLIENT_DEFECT_ADVICE}` : errorAdvice;
}

function adviseOnWrongRecords(
  { name }: ProofEvent,
  { wrong: wrongRecords, doubled: duplicates }: Judgement,
  run: RunResult,
): string {
  const topic = wrongRecords[0]?.found.topic;
  const countTopicRecords = (records: readonly OutputRecord[]): number =>
    records.filter((record) => record.topic === topic).length;
  const addedRecords = wrongRecords.flatMap(({ expected, found: actual }) =>
    expected === undefined ? [actual] : [],
  );

  const addedCount = countTopicRecords(addedRecords);
  const hasOnlyUnexpectedRecords =
    addedCount > 0 && addedCount + countTopicRecords(duplicates) === countTopicRecords(run.outputs);
  if (hasOnlyUnexpectedRecords) {
    return (
      `Good input has led to records in ${topic}. Probably a record that came again was taken for an error: treat it as done. ` +
      'If a write has failed instead, let the producer retry it before the service gives up. ' +
      `If these records do no harm, pass ${formatShellCommand('--compare', `${topic}=none`)}.`
    );
  }

  if (name === 'record-twice') {
    return 'Remember the ids of processed records, and skip those that come again. If producers never repeat a record, pass --without record-twice.';
  }

  if (isOnlyProducer(run)) {
    return 'Probably a record was built anew when it was sent again, or state in memory was lost. Store each record before you send it.';
  }

  const keepsStateInTopic = [...findTopicsWrittenAndRead(run)].some((readBackTopic) =>
    run.compactedTopics.has(readBackTopic),
  );
  if (keepsStateInTopic && !hasSent(run, 'EndTxn')) {
    return 'Probably a record was counted twice. Write state, results and offsets in one transaction (processing.guarantee=exactly_once_v2 in Kafka Streams).';
  }

  return (
    'Probably a record was counted twice or not at all, or a result in memory was lost. ' +
    'Store results and offsets together, or skip records that were processed before.'
  );
}

/** Whether the application only produces, so that advice on commits and offsets would not fit. */
const isOnlyProducer = (run: RunResult): boolean =>
  run.isProducer === true ||
  (run.inputPartitionCountByTopic.size === 0 &&
    !hasMembers(run) &&
    !['Fetch', ...COMMIT_APIS].some((api) => hasSent(run, api)));

const hasSent = ({ requests }: RunResult, apiName: string): boolean =>
  requests.some(({ api }) => api === apiName);

const hasWriteWithoutAcksAll = ({ requests }: RunResult): boolean =>
  requests.some((request) => (getProduceFields(request).acks ?? ACKS_ALL) !== ACKS_ALL);

const hasMembers = ({ requests }: RunResult): boolean =>
  requests.some(({ api }) => GROUP_MEMBERSHIP_APIS.includes(api));
