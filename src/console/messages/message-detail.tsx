/** Shows a complete record: key, value, headers and batch. */
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { TopicDescription } from '../../control/operations/topics.ts';
import { formatCountWithNoun, formatDateTime, getTimeZone } from '../formatting.ts';
import { DetailPanel } from '../parts/detail.tsx';
import { type FieldSelection, JsonTree } from '../parts/json-tree.tsx';
import { sanitizeText } from '../sanitize.ts';
import { isReadOnly } from '../served-as.ts';
import { isColumnSelected, toggleColumn } from './chosen-columns.tsx';
import { RecordContent } from './content.tsx';
import { findRecordFailure } from './dead-letter.ts';
import { FailureSummary } from './failure-summary.tsx';
import { buildColumnPath } from './field-columns.ts';
import { toEncodedContent, type RecordFormats, type Message, parseMessageId } from './message.ts';
import { showProduceDialog } from './produce-dialog.tsx';
import { ResendDeadLetterButton } from './send-back.tsx';
import { fetchFullMessage } from './source.ts';

interface MessageDetailProps {
  readonly topic: TopicDescription;
  /** Changes when the offset may have another record. */
  readonly logKey: string;
  readonly formats: RecordFormats;
  readonly id: string;
  /** The record from the list, whose value may be truncated. */
  readonly listedMessage: Message | undefined;
  onProduced(): void;
}

export function MessageDetail({
  topic: { name: topic, topicId, partitions },
  logKey,
  formats,
  id,
  listedMessage,
  onProduced,
}: MessageDetailProps): JSX.Element {
  const [message, setMessage] = useState(listedMessage);
  const [error, setError] = useState<Error | undefined>();
  const recordLocation = parseMessageId(id);
  const isComplete = message !== undefined && message.valueSize === undefined;
  const failure = message && findRecordFailure(topic, message);

  const { startOffset, endOffset, leaderEpoch } =
    partitions.find(({ partition }) => partition === recordLocation?.partition) ?? {};
  const { offset: openOffset = 0 } = recordLocation ?? {};
  const isInLog = openOffset >= (startOffset ?? 0) && openOffset < (endOffset ?? 0);
  const canUseListed = useRef(isComplete);

  useEffect(() => {
    const usesListed = canUseListed.current;
    canUseListed.current = false;
    if (recordLocation === undefined || usesListed) return;

    let isCancelled = false;
    const { partition, offset } = recordLocation;
    fetchFullMessage(topic, partition, offset).then(
      (fullMessage) => {
        if (isCancelled) return;
        const missingText = `Partition ${partition} no longer has a record at offset ${offset}`;
        setError(fullMessage === undefined ? new Error(missingText) : undefined);
        setMessage(fullMessage);
      },
      (caughtError: unknown) => {
        if (!isCancelled) setError(caughtError as Error);
      },
    );

    return () => {
      isCancelled = true;
    };
  }, [id, logKey, isInLog, leaderEpoch]);

  const produceAgain = (): void => {
    if (message === undefined) return;
    showProduceDialog({
      topic: { name: topic, partitions },
      title: `Produce this record to ${topic} again`,
      recordToCopy: message,
      formats,
      onProduced,
    });
  };

  const createFieldSelection = (part: 'key' | 'value' | 'headers'): FieldSelection => ({
    isChosen: (pathSegments) => isColumnSelected(buildColumnPath(part, pathSegments)),
    toggle: (pathSegments) => toggleColumn(topic, buildColumnPath(part, pathSegments)),
  });

  return (
    <DetailPanel
      label="Record"
      title={
        <>
          {recordLocation === undefined
            ? id
            : `Partition ${recordLocation.partition}, offset ${recordLocation.offset}`}
          {message !== undefined && (
            <small>{`${formatDateTime(message.timestamp)} ${getTimeZone()}`}</small>
          )}
        </>
      }
      actions={
        <button disabled={!isComplete} onClick={produceAgain}>
          Produce again
        </button>
      }
      error={error}
    >
      {message !== undefined && (
        <div class="detail-body">
          {failure !== undefined && (
            <FailureSummary failure={failure}>
              {isComplete && !isReadOnly && !failure.isRetry && (
                <ResendDeadLetterButton
                  topicId={topicId}
                  deadLetter={message}
                  failure={failure}
                  formats={formats}
                />
              )}
            </FailureSummary>
          )}
          {message.decoded !== undefined && (
            <section class="content">
              <h3>Decoded</h3>
              <JsonTree value={message.decoded} />
            </section>
          )}
          <RecordContent
            title="Key"
            encodedContent={toEncodedContent(message, 'key', { topic, formats })}
            fileName={`${topic}-${id}-key`}
            fieldSelection={createFieldSelection('key')}
          />
          <RecordContent
            title="Value"
            encodedContent={toEncodedContent(message, 'value', { topic, formats })}
            fileName={`${topic}-${id}`}
            fieldSelection={createFieldSelection('value')}
          />
          <section>
            <h3>
              {message.headers.length === 0
                ? 'No headers'
                : formatCountWithNoun(message.headers.length, 'header')}
            </h3>
            {message.headers.map((header, index) => (
              <RecordContent
                key={index}
                title={sanitizeText(header.key)}
                headerName={header.key}
                encodedContent={{ base64: header.value }}
                fileName={`${topic}-${id}-header-${index}`}
                fieldSelection={createFieldSelection('headers')}
              />
            ))}
          </section>
          <BatchDetails message={message} />
        </div>
      )}
    </DetailPanel>
  );
}

const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];

function BatchDetails({
  message: { batch, transaction },
}: {
  readonly message: Message;
}): JSX.Element {
  const { baseOffset, codec, leaderEpoch, producerId, producerEpoch, isTransactional } = batch;
  const details = {
    'Base offset of the batch': baseOffset,
    Compression: CODECS[codec] ?? codec,
    'Leader epoch': leaderEpoch,
    Producer: producerId < 0 ? 'not idempotent' : `${producerId}, epoch ${producerEpoch}`,
    Transaction: isTransactional ? (transaction ?? 'committed') : 'none',
  };

  return (
    <dl class="facts-list">
      {Object.entries(details).map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}
