/** Produces the record of a dead letter again, to the topic and partition it came from. */
import type { JSX } from 'preact';
import { getErrorMessage } from '../../basics/thrown.ts';
import { stripDeadLetterHeaders, type RecordFailure } from './dead-letter.ts';
import type { RecordToProduce, RecordFormats, Message } from './message.ts';
import { loadSentBackCheck, markDeadLetterResent } from './sent-back.ts';
import { fetchFullMessage } from './source.ts';
import { showProduceDialog } from './produce-dialog.tsx';
import { showToast } from '../parts/change.tsx';

const SENT_BACK_WARNING =
  'This browser has sent this dead letter back already. Consumers would get it once more.';

export function ResendDeadLetterButton({
  topicId,
  deadLetter,
  failure,
  formats,
}: {
  readonly topicId: string;
  readonly deadLetter: Message;
  readonly failure: RecordFailure;
  readonly formats: RecordFormats;
}): JSX.Element {
  const { origin } = failure;

  const openDialog = async (): Promise<void> => {
    try {
      showProduceDialog({
        topic: { name: origin.topic },
        title: `Send this record back to ${origin.topic}`,
        recordToCopy: await restoreOriginalRecord(deadLetter, failure),
        warning: loadSentBackCheck(topicId)(deadLetter) ? SENT_BACK_WARNING : undefined,
        formats,
        onProduced: () => markDeadLetterResent(topicId, deadLetter),
      });
    } catch (error) {
      showToast(getErrorMessage(error));
    }
  };

  return (
    <button aria-label={`Send back to ${origin.topic}`} onClick={() => void openDialog()}>
      Send back
    </button>
  );
}

/** Thrown if a dead letter has no copy of its record, and the original is deleted. */
export class LostRecord extends Error {}

/**
 * Rebuilds the record that failed. If the dead letter is not a full copy, the record is fetched
 * from its original topic. Share groups, for example, never copy a record's headers, and by default
 * not its key and value either.
 */
export async function restoreOriginalRecord(
  deadLetter: Message,
  { origin: { topic, partition, offset }, isPartialCopy }: RecordFailure,
): Promise<RecordToProduce> {
  const copy = { ...deadLetter, headers: stripDeadLetterHeaders(deadLetter), partition };
  const hasContent = copy.key !== null || copy.value !== null || copy.headers.length > 0;
  if ((hasContent && !isPartialCopy) || partition === undefined || offset === undefined) {
    return copy;
  }

  const originalRecord = await fetchFullMessage(topic, partition, offset);
  if (hasContent) {
    // Use the fetched record only if its key and value match, because a topic that was created
    // again has another record at this offset.
    const isSameRecord = originalRecord?.key === copy.key && originalRecord.value === copy.value;
    return isSameRecord ? originalRecord : copy;
  }
  if (originalRecord !== undefined) return originalRecord;

  throw new LostRecord(
    `The dead letter has no copy of the record, and ${topic} no longer has a record at offset ${offset}`,
  );
}
