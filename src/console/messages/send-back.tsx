/** Produces the record of a dead letter again, to the topic and partition it came from. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { getErrorMessage } from '../../basics/thrown.ts';
import { originalHeaders, originOf, type Origin } from './dead-letter.ts';
import type { Copy, Formats, Message } from './message.ts';
import { wholeMessage } from './source.ts';
import { Produce } from './produce-dialog.ts';
import { notify } from '../parts/change.tsx';

/** Renders nothing if the record is not a dead letter. */
export function SendBack({ letter, formats }: { readonly letter: Message; readonly formats: Formats }): JSX.Element | null {
  const [record, setRecord] = useState<Copy | undefined>();
  const origin = originOf(letter);
  if (origin === undefined) return null;
  const open = async (): Promise<void> => {
    try {
      setRecord(await originalOf(letter, origin));
    } catch (error) {
      notify(getErrorMessage(error));
    }
  };
  return (
    <>
      <button onClick={() => void open()}>Send back to {origin.topic}</button>
      {record !== undefined && (
        <Produce
          topic={{ name: origin.topic }}
          title={`Send this record back to ${origin.topic}`}
          again={record}
          formats={formats}
          onClose={() => setRecord(undefined)}
        />
      )}
    </>
  );
}

/** The dead letter has no copy of its record, and the original is deleted. */
export class LostRecord extends Error {}

/** Share groups write dead letters without key and value by default. Their record is still in the original topic. */
export async function originalOf(letter: Message, { topic, partition, offset }: Origin): Promise<Copy> {
  const headers = originalHeaders(letter);
  const isCopy = letter.key !== null || letter.value !== null || headers.length > 0;
  if (isCopy || partition === undefined || offset === undefined) {
    return { ...letter, headers, partition };
  }
  const original = await wholeMessage(topic, partition, offset);
  if (original !== undefined) return original;
  throw new LostRecord(`The dead letter has no copy of the record, and ${topic} no longer has a record at offset ${offset}`);
}
