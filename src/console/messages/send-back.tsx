/** Produces the record of a dead letter again, to the topic and partition it came from. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { getErrorMessage } from '../../basics/thrown.ts';
import {
  stripDeadLetterHeaders,
  findDeadLetterOrigin,
  type DeadLetterOrigin,
} from './dead-letter.ts';
import type { RecordToProduce, RecordFormats, Message } from './message.ts';
import { fetchFullMessage } from './source.ts';
import { LazyProduceDialog } from './produce-dialog.ts';
import { showToast } from '../parts/change.tsx';

/** Renders nothing if the record is not a dead letter. */
export function ResendDeadLetterButton({
  deadLetter,
  formats,
}: {
  readonly deadLetter: Message;
  readonly formats: RecordFormats;
}): JSX.Element | null {
  const [record, setRecord] = useState<RecordToProduce | undefined>();
  const origin = findDeadLetterOrigin(deadLetter);
  if (origin === undefined) return null;

  const openDialog = async (): Promise<void> => {
    try {
      setRecord(await restoreOriginalRecord(deadLetter, origin));
    } catch (error) {
      showToast(getErrorMessage(error));
    }
  };

  return (
    <>
      <button onClick={() => void openDialog()}>Send back to {origin.topic}</button>
      {record !== undefined && (
        <LazyProduceDialog
          topic={{ name: origin.topic }}
          title={`Send this record back to ${origin.topic}`}
          recordToCopy={record}
          formats={formats}
          onClose={() => setRecord(undefined)}
        />
      )}
    </>
  );
}

/** The dead letter has no copy of its record, and the original is deleted. */
export class LostRecord extends Error {}

/**
 * Share groups write dead letters without key and value by default. Their record is still in the
 * original topic.
 */
export async function restoreOriginalRecord(
  deadLetter: Message,
  { topic, partition, offset }: DeadLetterOrigin,
): Promise<RecordToProduce> {
  const headers = stripDeadLetterHeaders(deadLetter);
  const containsRecord = deadLetter.key !== null || deadLetter.value !== null || headers.length > 0;
  if (containsRecord || partition === undefined || offset === undefined) {
    return { ...deadLetter, headers, partition };
  }

  const originalRecord = await fetchFullMessage(topic, partition, offset);
  if (originalRecord !== undefined) return originalRecord;

  throw new LostRecord(
    `The dead letter has no copy of the record, and ${topic} no longer has a record at offset ${offset}`,
  );
}
