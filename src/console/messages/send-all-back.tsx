/**
 * Sends all dead letters of a topic back to the topics and partitions they came from, except those
 * sent back earlier.
 */
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { pluralize } from '../../basics/plural.ts';
import { ControlError } from '../control-client.ts';
import { formatNumber, formatCountWithNoun } from '../formatting.ts';
import { MutationForm, showToast } from '../parts/change.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { CheckboxField } from '../parts/fields.tsx';
import { ErrorAlert } from '../parts/states.tsx';
import { type TopicDialogProps, toTopicTarget } from '../topics/topic-target.ts';
import { findRecordFailure, type RecordFailure } from './dead-letter.ts';
import type { Message } from './message.ts';
import { LostRecord, restoreOriginalRecord } from './send-back.tsx';
import { forgetResentDeadLetters, loadSentBackCheck, markDeadLetterResent } from './sent-back.ts';
import { fetchMessagePage, produceRecord } from './source.ts';

/** Limits for one dialog, which keeps all of its dead letters in memory. */
const MAX_DEAD_LETTERS = 10_000;
const MAX_LOADED_BYTES = 100_000_000;
const PAGE_SIZE = 500;

/**
 * Resolves when the latest dialog has sent its last record, which may be after the dialog was
 * closed.
 */
let pendingSend = Promise.resolve();

export function ResendDeadLettersDialog({ topic, onClose }: TopicDialogProps): JSX.Element {
  const { name, topicId } = topic;
  const [searchResult, setSearchResult] = useState<DeadLetterSearchResult | undefined>();
  const [includeAlreadySent, setIncludeAlreadySent] = useState(false);
  const [sentCount, setSentCount] = useState(0);
  const finishedLetters = useRef(new Set<Message>());
  const deletedOriginalCount = useRef(0);
  const [error, setError] = useState<Error | undefined>();
  const unmountController = useRef(new AbortController());

  useEffect(() => () => unmountController.current.abort(), []);
  useEffect(() => {
    const searchController = new AbortController();
    const signal = AbortSignal.any([unmountController.current.signal, searchController.signal]);
    setSearchResult(undefined);

    // An earlier dialog may still be sending a record. A search before it has finished would list
    // that record again, and it would be sent twice.
    pendingSend
      .then(() =>
        findDeadLetters(
          name,
          includeAlreadySent ? () => false : loadSentBackCheck(topicId),
          signal,
        ),
      )
      .then(
        (result) => {
          if (!signal.aborted) setSearchResult(result);
        },
        (caughtError: unknown) => {
          if (!signal.aborted) setError(caughtError as Error);
        },
      );

    return () => searchController.abort();
  }, [name, topicId, includeAlreadySent]);

  const { deadLetters = [], hasMore = false, alreadySentCount = 0 } = searchResult ?? {};
  const deadLetterCount = deadLetters.length;

  const sendDeadLetters = async (): Promise<void> => {
    if (includeAlreadySent && sentCount === 0) forgetResentDeadLetters(topicId);

    const refusals: string[] = [];
    const previousByPartition = new Map<number, Message>();
    for (const { message, failure } of deadLetters) {
      const previous = previousByPartition.get(message.partition);
      previousByPartition.set(message.partition, message);
      // Submitting again after an error sends only the rest.
      if (finishedLetters.current.has(message)) continue;
      if (unmountController.current.signal.aborted) return;

      try {
        await produceRecord(failure.origin.topic, await restoreOriginalRecord(message, failure));
      } catch (caughtError) {
        if (isRefusalOfRecord(caughtError)) {
          refusals.push(
            `in partition ${message.partition} at offset ${message.offset}: ${caughtError.message}`,
          );
          continue;
        }
        if (!(caughtError instanceof LostRecord)) throw caughtError;
        deletedOriginalCount.current++;
      }

      // Mark the dead letter only after the request, so that it is offered again if the request
      // fails.
      markDeadLetterResent(topicId, message, previous);
      finishedLetters.current.add(message);
      setSentCount(finishedLetters.current.size);
    }

    if (refusals.length > 0) {
      const refusedText = formatCountWithNoun(refusals.length, 'record');
      throw new Error(`Kafka has refused ${refusedText}. The first is ${refusals[0]}`);
    }

    const lostText = formatCountWithNoun(deletedOriginalCount.current, 'record');
    const verb = pluralize(deletedOriginalCount.current, 'exists', 'exist');
    const lostRecordsNote =
      deletedOriginalCount.current === 0 ? '' : `. ${lostText} no longer ${verb}`;
    const sentText = formatCountWithNoun(deadLetterCount - deletedOriginalCount.current, 'record');
    showToast(`Sent ${sentText} back${lostRecordsNote}`);
  };

  const handleSubmit = (): Promise<void> => {
    const sendPromise = sendDeadLetters();
    pendingSend = sendPromise.catch(() => undefined);
    return sendPromise;
  };

  return (
    <Dialog title={`Send the dead letters of ${name} back`} onClose={onClose}>
      {error !== undefined && <ErrorAlert error={error} />}
      <MutationForm
        label={`Send ${formatCountWithNoun(deadLetterCount - sentCount, 'record')} back`}
        isDisabled={deadLetterCount === 0}
        target={toTopicTarget(topic)}
        onSubmit={handleSubmit}
        onClose={onClose}
      >
        {searchResult === undefined && error === undefined && (
          <p role="status">Searching for dead letters …</p>
        )}
        {searchResult !== undefined && <p>{describeSearchResult(searchResult)}</p>}
        {hasMore && (
          <p>
            These are the first {formatNumber(deadLetterCount)} dead letters. Open this dialog again
            to send the next ones.
          </p>
        )}
        {(alreadySentCount > 0 || includeAlreadySent) && (
          <CheckboxField
            isChecked={includeAlreadySent}
            isDisabled={sentCount > 0}
            onChange={setIncludeAlreadySent}
          >
            Also send the records that were sent back earlier
          </CheckboxField>
        )}
        {sentCount > 0 && (
          <p role="status">
            Sent {formatNumber(sentCount)} of {formatNumber(deadLetterCount)}
          </p>
        )}
      </MutationForm>
    </Dialog>
  );
}

/** Whether the error concerns only this record or its topic, so that others can still be sent. */
const isRefusalOfRecord = (error: unknown): error is ControlError =>
  error instanceof ControlError && error.status < 500 && error.status !== 401;

interface DeadLetter {
  readonly message: Message;
  readonly failure: RecordFailure;
}

interface DeadLetterSearchResult {
  readonly deadLetters: readonly DeadLetter[];
  /** Whether the topic may have more dead letters. */
  readonly hasMore: boolean;
  /** Number of dead letters that are left out because they were sent back earlier. */
  readonly alreadySentCount: number;
  readonly retryCount: number;
}

async function findDeadLetters(
  topic: string,
  wasSentBack: (message: Message) => boolean,
  signal: AbortSignal,
): Promise<DeadLetterSearchResult> {
  const deadLetters: DeadLetter[] = [];
  let nextCursor: string | undefined;
  let loadedBytes = 0;
  let alreadySentCount = 0;
  let retryCount = 0;

  do {
    const page = await fetchMessagePage(
      { topic, from: 'earliest' },
      { limit: PAGE_SIZE, nextCursor, signal, includeFullValues: true },
    );

    for (const message of page.messages) {
      const failure = findRecordFailure(topic, message);
      if (failure === undefined) continue;
      if (failure.isRetry) {
        retryCount++;
        continue;
      }
      if (wasSentBack(message)) {
        alreadySentCount++;
        continue;
      }
      deadLetters.push({ message, failure });
      loadedBytes += message.value?.length ?? 0;
    }

    nextCursor = page.next;
  } while (
    nextCursor !== undefined &&
    deadLetters.length < MAX_DEAD_LETTERS &&
    loadedBytes < MAX_LOADED_BYTES
  );

  return { deadLetters, hasMore: nextCursor !== undefined, alreadySentCount, retryCount };
}

function describeSearchResult({
  deadLetters,
  alreadySentCount,
  retryCount,
}: DeadLetterSearchResult): string {
  const alreadySentText = formatCountWithNoun(alreadySentCount, 'record');
  const verb = pluralize(alreadySentCount, 'was', 'were');
  const alreadySentNote =
    alreadySentCount === 0 ? '' : ` ${alreadySentText} ${verb} sent back earlier.`;
  const retryText = formatCountWithNoun(retryCount, 'record');
  const retryNote =
    retryCount === 0 ? '' : ` The application retries ${retryText} of this topic itself.`;
  const notes = alreadySentNote + retryNote;

  if (deadLetters.length > 0) {
    return `${describeOrigins(deadLetters)}. Each record goes to the partition it came from. The dead letters also stay in this topic.${notes}`;
  }
  if (alreadySentCount > 0) return `This topic has no new dead letters.${notes}`;
  if (retryCount > 0) return `This topic has no dead letters.${notes}`;
  return 'This topic has no dead letters: no record has headers that name its original topic.';
}

function describeOrigins(deadLetters: readonly DeadLetter[]): string {
  const countByTopic = new Map<string, number>();
  for (const { failure } of deadLetters) {
    const { topic } = failure.origin;
    countByTopic.set(topic, (countByTopic.get(topic) ?? 0) + 1);
  }

  return [...countByTopic]
    .map(([topic, records]) => `${formatCountWithNoun(records, 'record')} came from ${topic}`)
    .join(', ');
}
